# SPDX-License-Identifier: Apache-2.0
# The commands are a library, so that tests reach their parts. The program is main.cpp and that library.
room_sources(sources app/console app/http app/server app/client app app/verbs)
list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
add_library(tessera_app STATIC ${sources})
set_target_properties(tessera_app PROPERTIES UNITY_BUILD_MODE GROUP)
target_link_libraries(tessera_app PRIVATE tessera_room_flags PUBLIC tessera_ingest tessera_actors CLI11::CLI11)
target_link_libraries(tessera_app PRIVATE PkgConfig::MICROHTTPD PkgConfig::GNUTLS PkgConfig::CURL PkgConfig::SYSTEMD OpenSSL::Crypto)
# Flags are read once in a command, but optimizing that code would take half of this library's build.
target_compile_options(tessera_app PRIVATE $<$<CONFIG:Release>:-O1>)
if(TESSERA_SANITIZE)
  target_compile_options(tessera_app PRIVATE -O0)
endif()
target_compile_definitions(tessera_app PRIVATE TESSERA_VERSION="${PROJECT_VERSION}")

add_executable(tessera main.cpp)
target_link_libraries(tessera PRIVATE tessera_warnings tessera_app tessera_malloc)
