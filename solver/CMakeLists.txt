# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_solver FOLDERS gang counting choice index search packing trees lowering replace LINK tessera_topology)
target_link_libraries(tessera_solver PRIVATE TBB::tbb)
find_file(HIGHWAY_HEADER highway.h PATH_SUFFIXES hwy REQUIRED)  # Only its headers are used.
# Some loops of the search lose a tenth where they start in the middle of a cache line, and other code moves them there.
target_compile_options(tessera_solver PRIVATE -falign-functions=64 -falign-loops=32)

# Each kernel is compiled alone, since the scalar ones use the same names and the vector ones include their own file.
file(GLOB kernels CONFIGURE_DEPENDS counting/*kernel*.cpp)
set_source_files_properties(${kernels} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  # Highway marks its NEON functions with this extension, and g++ inlines them only into code that has it too. Nothing uses it.
  set_source_files_properties(counting/vector_kernels.cpp PROPERTIES COMPILE_OPTIONS -march=armv8-a+crypto)
endif()
