# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_server OPTIMIZE 2 FOLDERS journal+objects api+scheduler kubernetes/reading kubernetes/acting
  COLD service+views+http+routes kubernetes+kubernetes/ports+kubernetes/leading kubernetes/provisioning
  LINK tessera_output tessera_runtime tsl::robin_map)
target_link_libraries(tessera_server PRIVATE nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::RE2 PkgConfig::ZSTD
  PkgConfig::RAPIDJSON PkgConfig::SQLITE PkgConfig::SPDLOG PkgConfig::PROMETHEUS PkgConfig::MICROHTTPD PkgConfig::GNUTLS
  PkgConfig::CURL ZLIB::ZLIB TBB::tbb)
target_compile_definitions(tessera_server PUBLIC TESSERA_VERSION="${PROJECT_VERSION}")
