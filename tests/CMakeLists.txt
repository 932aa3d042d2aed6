# SPDX-License-Identifier: Apache-2.0
find_package(GTest REQUIRED)
include(GoogleTest)

# Folders of tests are joined into sources of 2,000 to 4,000 lines. These files are compiled alone, because they use the same
# names as a neighbor.
foreach(alone actors/cycle/lifecycle_test app/command_test app/json_test app/schedule_test)
  set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/${alone}.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endforeach()

# Tests run in the source folder and name files from there, so that the compiler cache serves every clone.
file(RELATIVE_PATH binary_dir ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
add_library(tessera_test_flags INTERFACE)
target_compile_definitions(tessera_test_flags INTERFACE
  TESSERA_TEST_DATA="tests/data" TESSERA_SOURCE_DIR="." TESSERA_BINARY="${binary_dir}/app/tessera")
target_compile_options(tessera_test_flags INTERFACE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
target_link_libraries(tessera_test_flags INTERFACE tessera_folder_flags GTest::gtest_main GTest::gmock
  nlohmann_json::nlohmann_json ZLIB::ZLIB)

# Seconds a test may take; the long ones over the index take minutes under a sanitizer.
set(test_timeout 600)
if(TESSERA_SANITIZE)
  set(test_timeout 1500)
endif()

# tessera_tests(NAME FOLDERS folder... LINK library...): every source of these folders as the program NAME_tests, each
# test known to ctest.
function(tessera_tests name)
  cmake_parse_arguments(arg "" "" "FOLDERS;LINK" ${ARGN})
  folder_sources(sources ${arg_FOLDERS})
  set_property(GLOBAL APPEND PROPERTY tessera_test_files ${sources})
  add_executable(${name}_tests ${sources})
  set_target_properties(${name}_tests PROPERTIES UNITY_BUILD_MODE GROUP)
  target_link_libraries(${name}_tests PRIVATE tessera_test_flags ${arg_LINK})
  gtest_discover_tests(${name}_tests WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS ${name} TIMEOUT ${test_timeout})
endfunction()

folder_sources(support support support/trees)
# engine_*: around the engine behind actors; the others do without the actor runtime.
set(engine_support ${support})
list(FILTER engine_support INCLUDE REGEX "/engine_[a-z_]+\\.cpp$")
list(FILTER support EXCLUDE REGEX "/engine_[a-z_]+\\.cpp$")
add_library(tessera_test_support STATIC ${support})
set_target_properties(tessera_test_support PROPERTIES UNITY_BUILD_MODE GROUP)
target_link_libraries(tessera_test_support PUBLIC tessera_test_flags tessera_output)

add_library(tessera_engine_test_support STATIC ${engine_support})
set_target_properties(tessera_engine_test_support PROPERTIES UNITY_BUILD_MODE GROUP)
target_link_libraries(tessera_engine_test_support PUBLIC tessera_test_support tessera_runtime tessera_simulate)

tessera_tests(topology FOLDERS topology/text+topology/nodes+topology LINK tessera_topology)
tessera_tests(solver FOLDERS solver/counting+solver/choice+solver/index+solver/search+solver/trees LINK tessera_test_support)
tessera_tests(model FOLDERS model/document+model/codec+model/verify+model LINK tessera_test_support)
tessera_tests(config FOLDERS config LINK tessera_ingest)
# The tests of output/ read their input with the helpers of these.
tessera_tests(ingest LINK tessera_test_support
  FOLDERS ingest/reader+ingest/fields+ingest/annotations+ingest/rules+ingest/objects
  ingest/workloads+ingest/drafts+ingest/kinds+ingest/kinds/declared+ingest/groups
  ingest/devices+ingest/link+ingest/slurm+ingest/tables+ingest/load output/text+output/json+output/views)
tessera_tests(actors LINK tessera_test_support tessera_simulate
  FOLDERS actors/capacity+actors/quota+actors/queues+actors/gangs+actors/cache+actors/slots
  actors/flavors+actors/planner+actors/planner/policies+actors/cycle+actors/preemption+actors/timeline actors/explain+actors/engine)
tessera_tests(runtime FOLDERS actors/runtime LINK tessera_engine_test_support)
tessera_tests(server FOLDERS server/scheduler server/journal+server/objects+server/service+server/views+server/http+server/kubernetes
  LINK tessera_engine_test_support tessera_server tessera_malloc PkgConfig::SQLITE)
folder_sources(cluster_model server/simulation)
add_library(tessera_cluster_model STATIC ${cluster_model})
set_target_properties(tessera_cluster_model PROPERTIES UNITY_BUILD_MODE GROUP)
target_link_libraries(tessera_cluster_model PUBLIC tessera_test_flags tessera_server)
tessera_tests(simulation FOLDERS server/simulation/checks LINK tessera_cluster_model tessera_malloc)
# The folders that ask for planted bugs, once more with them. They are whole groups: where a group is one source, the linker
# would else take a second copy from the libraries.
# A sanitizer has nothing to find there that it does not find in the folders themselves.
if(NOT TESSERA_SANITIZE)
  set(planner ../actors/planner+../actors/planner/evaluation+../actors/planner/policies+../actors/planner/repair)
  folder_sources(planted_sources ../actors/capacity+../actors/quota+${planner}+../actors/cycle ../actors/runtime)
  add_library(tessera_planted OBJECT ${planted_sources})
  set_target_properties(tessera_planted PROPERTIES UNITY_BUILD_MODE GROUP)
  target_compile_definitions(tessera_planted PUBLIC TESSERA_PLANTED_BUGS)
  target_link_libraries(tessera_planted PUBLIC tessera_test_flags tessera_runtime)
  tessera_tests(planted FOLDERS planted LINK tessera_planted tessera_engine_test_support)
  target_compile_options(tessera_planted PRIVATE -O1)
  target_compile_options(planted_tests PRIVATE -O0)
endif()
tessera_tests(app FOLDERS app+app/console+app/loadtest app/simulate+app/trees app/daemon LINK tessera_engine_test_support tessera_app)
# `tessera serve` with failpoints, on a disk that can lose its power.
folder_sources(crash_sources support/crash)
add_executable(crash_server ${crash_sources})
target_compile_options(crash_server PRIVATE -O1)
target_link_libraries(crash_server PRIVATE tessera_folder_flags tessera_app PkgConfig::SQLITE)
target_compile_definitions(app_tests PRIVATE TESSERA_CRASH_SERVER="${binary_dir}/tests/crash_server")
add_dependencies(app_tests tessera crash_server)

# To optimize tests takes longer than to run them. Only those with loops of their own are optimized, and lightly.
set(plain model_tests config_tests ingest_tests actors_tests runtime_tests server_tests simulation_tests app_tests)
set(looping topology_tests solver_tests tessera_test_support tessera_engine_test_support tessera_cluster_model)
foreach(target IN LISTS plain looping)
  if(target IN_LIST plain OR TESSERA_SANITIZE_LIGHTLY)
    target_compile_options(${target} PRIVATE -O0)
  else()
    target_compile_options(${target} PRIVATE -O1)
  endif()
  # Less to compile: AddressSanitizer's checks as calls, and UBSan in the libraries only.
  if(TESSERA_SANITIZE MATCHES address AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
    target_compile_options(${target} PRIVATE -fsanitize-address-outline-instrumentation -fno-sanitize=undefined)
  endif()
endforeach()

foreach(name solver model ingest actors runtime)
  link_optimized_first(${name}_tests)
endforeach()
foreach(name server app)
  link_optimized_first(${name}_tests tessera_server)
endforeach()
link_optimized_first(simulation_tests tessera_server tessera_cluster_model)

# A test that no program holds would pass for ever.
file(GLOB_RECURSE test_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
get_property(held GLOBAL PROPERTY tessera_test_files)
list(REMOVE_ITEM test_files ${held})
if(test_files AND NOT TESSERA_SANITIZE)
  message(FATAL_ERROR "no tessera_tests() names the folder of ${test_files}")
endif()

if(TESSERA_FUZZ)
  add_subdirectory(fuzz)
endif()
