# SPDX-License-Identifier: Apache-2.0
# tests/CMakeLists.txt builds the first group once more, with planted bugs.
tessera_library(tessera_actors LINK tessera_config
  FOLDERS capacity+quota+planner+planner/evaluation+planner/policies+planner/repair+cycle
  queues+gangs+slots+cache+flavors+engine preemption+timeline+fair_use COLD feasibility+explain)

# The CAF actors are a library of their own, so that most tests link without CAF.
tessera_library(tessera_runtime OPTIMIZE 2 FOLDERS runtime LINK tessera_actors CAF::core)
target_link_libraries(tessera_runtime PRIVATE OpenSSL::Crypto)
if(TESSERA_SANITIZE AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
  target_compile_options(tessera_runtime PUBLIC -fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/.ci/sanitizer-ignorelist)
endif()
