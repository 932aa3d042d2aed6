# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(tessera VERSION 0.1.3 LANGUAGES CXX)

option(TESSERA_TESTS "Build the tests" ON)
option(TESSERA_BENCH "Build the benchmarks" OFF)
option(TESSERA_FUZZ "Build the fuzz targets (clang only)" OFF)
set(TESSERA_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")
option(TESSERA_SANITIZE_LIGHTLY "Build for the sanitizers in half the time (clang only)" OFF)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/actors/cmake)

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(TBB REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(tl-expected REQUIRED)
find_package(tsl-robin-map REQUIRED)
find_package(CLI11 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Boost REQUIRED)  # Boost.Graph is header-only here
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
find_package(CAF 0.17 REQUIRED)
find_package(OpenSSL REQUIRED)
pkg_check_modules(RAPIDJSON REQUIRED IMPORTED_TARGET RapidJSON)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(SPDLOG REQUIRED IMPORTED_TARGET spdlog)
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET gnutls)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

if(TESSERA_SANITIZE)
  add_compile_options(-fsanitize=${TESSERA_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${TESSERA_SANITIZE})
endif()
# These checks of UBSan stand at each use of a pointer. AddressSanitizer finds most of what they find.
if(TESSERA_SANITIZE_LIGHTLY)
  add_compile_options(-fno-sanitize=null,alignment,vptr,pointer-overflow,object-size,function
    -fsanitize-address-outline-instrumentation)
endif()
# gold comes with binutils, and links faster.
add_link_options(-fuse-ld=gold)

add_library(tessera_warnings INTERFACE)
target_compile_options(tessera_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror
  # g++ 12 warns of overlapping copies in `"x" + std::string` without cause (its bug 105651).
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)
target_include_directories(tessera_warnings INTERFACE ${CMAKE_SOURCE_DIR})

# Programs use jemalloc in place of the C library's allocator. The thread that frees a message is not the thread that made
# it: with the C library's allocator that takes a part of the engine's time, and oneTBB's allocator keeps 10 bytes a gang
# for ever (docs/performance.md, BM_EngineMonths). Not under a sanitizer, which brings an allocator of its own.
add_library(tessera_malloc INTERFACE)
if(NOT TESSERA_SANITIZE)
  target_link_libraries(tessera_malloc INTERFACE PkgConfig::JEMALLOC)
  target_link_options(tessera_malloc INTERFACE LINKER:--no-as-needed)
endif()

# For rooms that are compiled as one source. g++ 12 inlines more there, and then warns without cause that the value of an
# empty std::optional is used (its bug 80635).
add_library(tessera_room_flags INTERFACE)
target_link_libraries(tessera_room_flags INTERFACE tessera_warnings)
if(CMAKE_UNITY_BUILD)
  target_compile_options(tessera_room_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()

# room_sources(OUT folder...): every .cpp of these folders, not of folders below them. Where CMAKE_UNITY_BUILD is on, a
# folder is compiled as one source, so that its headers are read once (docs/building.md).
function(room_sources out)
  set(sources)
  foreach(folder IN LISTS ARGN)
    file(GLOB more CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*.cpp)
    list(APPEND sources ${more})
    string(REPLACE / _ group ${folder})
    set_source_files_properties(${more} PROPERTIES UNITY_GROUP ${group})
  endforeach()
  set(${out} ${sources} PARENT_SCOPE)
endfunction()

# tessera_library(NAME FOLDERS folder... LINK library...): these folders as one static library. Each library links only
# the libraries below it (docs/architecture.md), so code that calls a library above it fails to link.
function(tessera_library name)
  cmake_parse_arguments(arg "" "" "FOLDERS;LINK" ${ARGN})
  room_sources(sources ${arg_FOLDERS})
  add_library(${name} STATIC ${sources})
  set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  target_link_libraries(${name} PRIVATE tessera_room_flags PUBLIC ${arg_LINK})
endfunction()

# The rooms of a library, bottom up, as .ci/check-layout has them.
set(solver_rooms solver/gang solver/counting solver/choice solver/index solver/search solver/packing solver/trees solver/lowering)
set(core_rooms actors/records actors/records/text actors/capacity actors/quota actors/queues actors/gangs actors/books actors/flavors actors/planner actors/cycle
  actors/shortage actors/explain actors/engine actors/verify)
set(ingest_rooms ingest/fields ingest/annotations ingest/rules ingest/objects ingest/workloads ingest/drafts ingest/kinds
  ingest/kinds/declared ingest/groups ingest/link ingest/live ingest/slurm ingest/load ingest/text ingest/encode ingest/views ingest/api)

# Each kernel is compiled alone: for its own instructions, and since all kernels give their parts the same names.
file(GLOB kernels CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/solver/counting/*kernel*.cpp)
set_source_files_properties(${kernels} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

tessera_library(tessera_topology FOLDERS topology/text topology/nodes topology LINK tl::expected)
target_link_libraries(tessera_topology PRIVATE Boost::headers)
tessera_library(tessera_reader FOLDERS ingest/values ingest/reader LINK tessera_topology)
target_link_libraries(tessera_reader PRIVATE PkgConfig::YAML nlohmann_json::nlohmann_json ZLIB::ZLIB)
tessera_library(tessera_solver FOLDERS ${solver_rooms} LINK tessera_topology)
target_link_libraries(tessera_solver PRIVATE TBB::tbb)
# Some loops of the search lose a tenth where they start in the middle of a cache line, and other code moves them there.
target_compile_options(tessera_solver PRIVATE -falign-functions=64 -falign-loops=32)
tessera_library(tessera_config FOLDERS config LINK tessera_topology tessera_reader)
tessera_library(tessera_core FOLDERS ${core_rooms} LINK tessera_topology tessera_solver tessera_config)
target_link_libraries(tessera_core PRIVATE nlohmann_json::nlohmann_json)
tessera_library(tessera_ingest FOLDERS ${ingest_rooms} LINK tessera_reader tessera_solver tessera_core tsl::robin_map)
target_link_libraries(tessera_ingest PRIVATE nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::YAML PkgConfig::RE2 PkgConfig::ZSTD
  PkgConfig::RAPIDJSON Boost::headers)
# -O2 keeps the build of `make demo` short. No decision is made here.
target_compile_options(tessera_ingest PRIVATE $<$<CONFIG:Release>:-O2>)
# The registry calls register_NAME() of each other file NAME.cpp of ingest/kinds.
file(GLOB kinds CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}/ingest/kinds ingest/kinds/*.cpp)
list(REMOVE_ITEM kinds registry.cpp)
list(TRANSFORM kinds REPLACE "(.*)[.]cpp" "TESSERA_KIND(\\1)")
list(JOIN kinds " " kinds)
set_source_files_properties(ingest/kinds/registry.cpp PROPERTIES COMPILE_DEFINITIONS "TESSERA_KIND_FILES=${kinds}")
tessera_library(tessera_actors FOLDERS actors/store actors/scheduler actors/service actors/runtime actors/runtime/server
  LINK tessera_core tessera_ingest CAF::core)
target_link_libraries(tessera_actors PRIVATE OpenSSL::Crypto PkgConfig::SQLITE PkgConfig::SPDLOG PkgConfig::PROMETHEUS ZLIB::ZLIB
  nlohmann_json::nlohmann_json)
# -O2 keeps the build short. The work is done in the libraries below.
target_compile_options(tessera_actors PRIVATE $<$<CONFIG:Release>:-O2>)
if(TESSERA_SANITIZE AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
  target_compile_options(tessera_actors PUBLIC -fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/.ci/sanitizer-ignorelist)
endif()
# To optimize these takes longer than the tests that CI runs on them.
if(TESSERA_SANITIZE_LIGHTLY)
  foreach(library tessera_config tessera_core tessera_ingest tessera_actors)
    target_compile_options(${library} PRIVATE -O0)
  endforeach()
endif()

add_subdirectory(app)
if(TESSERA_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(TESSERA_BENCH)
  add_subdirectory(bench)
endif()
