# SPDX-License-Identifier: Apache-2.0
# The parsers are a library of their own, because they lose 6 % without -O3.
tessera_library(tessera_reader FOLDERS reader LINK tessera_config)
target_link_libraries(tessera_reader PRIVATE nlohmann_json::nlohmann_json PkgConfig::RAPIDJSON PkgConfig::YAML ZLIB::ZLIB)

tessera_library(tessera_ingest OPTIMIZE 2 LINK tessera_reader
  FOLDERS fields+annotations+rules+objects+workloads drafts+kinds+kinds/declared+kinds/failures+groups link+load devices COLD slurm tables)
target_link_libraries(tessera_ingest PRIVATE nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::RE2 Boost::headers ${CSV_LIBRARY})

# The registry calls register_NAME() of each other file NAME.cpp of kinds/.
file(GLOB kinds CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/kinds kinds/*.cpp)
list(REMOVE_ITEM kinds registry.cpp)
list(TRANSFORM kinds REPLACE "(.*)[.]cpp" "TESSERA_KIND(\\1)")
list(JOIN kinds " " kinds)
set_source_files_properties(kinds/registry.cpp PROPERTIES COMPILE_DEFINITIONS "TESSERA_KIND_FILES=${kinds}")
