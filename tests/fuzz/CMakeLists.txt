# SPDX-License-Identifier: Apache-2.0
# One libFuzzer program a *_fuzz.cpp (clang only). To run one, with a folder of your own for what it finds:
#   <program> -max_total_time=60 <folder> tests/fuzz/corpus/<program>
file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cpp)
foreach(source IN LISTS targets)
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(${name} PRIVATE tessera_warnings tessera_server)
endforeach()

# The fuzzer is guided by the branches of the code under test. AddressSanitizer's runtime has the counters' symbols,
# which every other program that links these libraries then needs.
if(TESSERA_SANITIZE MATCHES address)
  foreach(library tessera_topology tessera_model tessera_reader tessera_ingest tessera_ingest_cold tessera_server
      tessera_server_cold)
    target_compile_options(${library} PRIVATE -fsanitize=fuzzer-no-link)
  endforeach()
endif()
