# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_solver FOLDERS gang counting choice index search packing trees lowering replace LINK tessera_topology)
target_link_libraries(tessera_solver PRIVATE TBB::tbb)
# Some loops of the search lose a tenth where they start in the middle of a cache line, and other code moves them there.
target_compile_options(tessera_solver PRIVATE -falign-functions=64 -falign-loops=32)

# Each kernel is compiled alone: for its own instructions, and since all kernels give their parts the same names.
file(GLOB kernels CONFIGURE_DEPENDS counting/*kernel*.cpp)
set_source_files_properties(${kernels} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
