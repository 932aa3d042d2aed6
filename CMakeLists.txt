# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 4.4)
project(tessera VERSION 0.10.0 LANGUAGES CXX)

option(TESSERA_TESTS "Build the tests" ON)
option(TESSERA_BENCH "Build the benchmarks" OFF)
option(TESSERA_WERROR "Treat warnings as errors; on in every preset but release" OFF)
option(TESSERA_FUZZ "Build the fuzz targets (clang only)" OFF)
set(TESSERA_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")
option(TESSERA_SANITIZE_LIGHTLY "Build for the sanitizers in half the time (clang only)" OFF)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/actors/cmake)

# conda-forge's cross compiler is one release behind its native compiler.
set(oldest_gcc 16)
if(CMAKE_CROSSCOMPILING)
  set(oldest_gcc 15)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
  message(FATAL_ERROR "Tessera needs GCC ${oldest_gcc}, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "Remove ${CMAKE_BINARY_DIR} and run make, which finds or installs a newer one.")
endif()

# Debian's own C++ runtime is too old. Programs use the one of GCC, even if clang compiles them.
set(gcc ${CMAKE_CXX_COMPILER})
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(gcc g++)
  execute_process(COMMAND ${gcc} -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  add_compile_options(--gcc-install-dir=${gcc_folder})
  add_link_options(--gcc-install-dir=${gcc_folder})
endif()
execute_process(COMMAND ${gcc} -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE libstdcxx OUTPUT_STRIP_TRAILING_WHITESPACE
  COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${libstdcxx} libstdcxx)
cmake_path(GET libstdcxx PARENT_PATH gcc_runtime)
set(CMAKE_BUILD_RPATH ${gcc_runtime})

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(TBB REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(tsl-robin-map REQUIRED)
find_package(CLI11 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Boost REQUIRED)  # only its headers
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
find_library(CSV_LIBRARY csv REQUIRED)
find_file(CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js REQUIRED)

if(TESSERA_SANITIZE)
  add_compile_options(-fsanitize=${TESSERA_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${TESSERA_SANITIZE})
endif()
# These checks of UBSan stand at each use of a pointer. AddressSanitizer finds most of what they find.
if(TESSERA_SANITIZE_LIGHTLY)
  add_compile_options(-fno-sanitize=null,alignment,vptr,pointer-overflow,object-size,function
    -fsanitize-address-outline-instrumentation)
endif()
# Decisions must be those of x86-64, where char is signed and the compiler fuses no multiplication with an addition.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  add_compile_options(-fsigned-char -ffp-contract=off $<$<CXX_COMPILER_ID:GNU>:-Wno-psabi>)
endif()
# gold links faster, but Debian 13 does not install it.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=gold TESSERA_HAS_GOLD)
if(TESSERA_HAS_GOLD)
  add_link_options(-fuse-ld=gold)
endif()

add_library(tessera_warnings INTERFACE)
target_compile_options(tessera_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror=switch $<$<BOOL:${TESSERA_WERROR}>:-Werror>)
target_include_directories(tessera_warnings INTERFACE ${CMAKE_SOURCE_DIR})

# Programs use jemalloc in place of the C library's allocator. The thread that frees a message is not the thread that made
# it: with the C library's allocator that takes a part of the engine's time, and oneTBB's allocator keeps 10 bytes a gang
# for ever (docs/reference/performance.md, BM_EngineMonths). Not under a sanitizer, which brings an allocator of its own.
add_library(tessera_malloc INTERFACE)
if(NOT TESSERA_SANITIZE)
  target_link_libraries(tessera_malloc INTERFACE PkgConfig::JEMALLOC)
  target_link_options(tessera_malloc INTERFACE LINKER:--no-as-needed)
endif()

# For folders that are compiled as one source. g++ inlines more there, and then warns without cause that the value of an
# empty std::optional is used (its bug 80635).
add_library(tessera_folder_flags INTERFACE)
target_link_libraries(tessera_folder_flags INTERFACE tessera_warnings)
if(CMAKE_UNITY_BUILD)
  target_compile_options(tessera_folder_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()

# folder_sources(OUT folder...): every .cpp of these folders, which are relative to the calling CMakeLists.txt. Where
# CMAKE_UNITY_BUILD is on, a folder is compiled as one source, so that its headers are read once. Folders that are joined
# with a plus sign share one source.
function(folder_sources out)
  set(sources)
  foreach(group IN LISTS ARGN)
    string(REPLACE + ";" folders ${group})
    list(TRANSFORM folders APPEND /*.cpp)
    list(TRANSFORM folders REPLACE "^[.]/" "")
    file(GLOB more CONFIGURE_DEPENDS ${folders})
    list(APPEND sources ${more})
    string(MAKE_C_IDENTIFIER ${group} name)
    set_source_files_properties(${more} PROPERTIES UNITY_GROUP ${name})
  endforeach()
  set(${out} ${sources} PARENT_SCOPE)
endfunction()

# tessera_library(NAME FOLDERS folder... LINK library... [OPTIMIZE level] [COLD folder...]): these folders as one static library. A library
# links only the libraries below it, so code that calls a library above it fails to link. OPTIMIZE replaces -O3 in a
# release build, for code that is not hot enough to pay for the longer compilation. COLD folders run once in a command, or
# on request, and get -O1.
function(tessera_library name)
  cmake_parse_arguments(arg "" "OPTIMIZE" "FOLDERS;COLD;LINK" ${ARGN})
  folder_sources(sources ${arg_FOLDERS})
  add_library(${name} STATIC ${sources})
  set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  target_link_libraries(${name} PRIVATE tessera_folder_flags PUBLIC ${arg_LINK})
  if(arg_OPTIMIZE)
    target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-O${arg_OPTIMIZE}>)
  endif()
  # To optimize the other libraries takes longer than to run their tests.
  if(TESSERA_SANITIZE_LIGHTLY AND NOT name MATCHES "topology|solver")
    target_compile_options(${name} PRIVATE -O0)
  endif()
  if(arg_COLD)
    folder_sources(sources ${arg_COLD})
    add_library(${name}_cold OBJECT ${sources})
    set_target_properties(${name}_cold PROPERTIES UNITY_BUILD_MODE GROUP
      INCLUDE_DIRECTORIES $<TARGET_PROPERTY:${name},INCLUDE_DIRECTORIES>
      COMPILE_DEFINITIONS $<TARGET_PROPERTY:${name},COMPILE_DEFINITIONS>
      COMPILE_OPTIONS "$<TARGET_PROPERTY:${name},COMPILE_OPTIONS>;$<$<CONFIG:Release>:-O1>")
    # The copied include directories do not say which are system directories, such as that of a CAF outside /usr.
    target_link_libraries(${name}_cold PRIVATE ${arg_LINK})
    target_sources(${name} PRIVATE $<TARGET_OBJECTS:${name}_cold>)
  endif()
endfunction()

# link_optimized_first(PROGRAM [library...]): puts the engine, the readers and these libraries before the program's own objects.
# The linker keeps the first copy of each template, such as the members of std::string, so a lightly optimized object would
# otherwise slow all libraries down. The program must link the libraries as usual too.
function(link_optimized_first program)
  set(libraries tessera_solver tessera_topology tessera_model tessera_reader tessera_actors tessera_ingest ${ARGN})
  list(TRANSFORM libraries REPLACE ".+" "$<TARGET_FILE:\\0>")
  target_link_options(${program} PRIVATE LINKER:--whole-archive ${libraries} LINKER:--no-whole-archive)
endfunction()

# tessera_embed(TARGET NAME FILE): gives the target a function tessera::embedded::NAME(), which returns the bytes of the file.
function(tessera_embed target name file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes ${bytes})
  file(CONFIGURE OUTPUT ${name}.cpp @ONLY CONTENT [[
#include <string_view>
namespace tessera::embedded {
std::string_view @name@() {
  static const unsigned char kBytes[] = {@bytes@};
  return {reinterpret_cast<const char*>(kBytes), sizeof kBytes};
}
}
]])
  target_sources(${target} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
endfunction()

foreach(folder topology solver model config ingest actors output server app deploy)
  add_subdirectory(${folder})
endforeach()
if(TESSERA_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(TESSERA_BENCH)
  add_subdirectory(bench)
elseif(TESSERA_TESTS)
  add_subdirectory(bench EXCLUDE_FROM_ALL)  # CI compiles and lints the benchmarks in this build.
endif()
