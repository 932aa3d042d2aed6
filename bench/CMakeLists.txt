# SPDX-License-Identifier: Apache-2.0
find_package(benchmark REQUIRED)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_executable(tessera_bench ${sources})
set_target_properties(tessera_bench PROPERTIES UNITY_BUILD OFF)
target_link_libraries(tessera_bench PRIVATE tessera_warnings tessera_server tessera_simulate benchmark::benchmark tessera_malloc)

# The server has a program of its own: its rows start processes, and each takes a minute.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/serve/*.cpp)
add_executable(serve_bench ${sources})
target_compile_options(serve_bench PRIVATE -O1)
target_link_libraries(serve_bench PRIVATE tessera_folder_flags tessera_app tessera_malloc)
