# SPDX-License-Identifier: Apache-2.0
# The simulator is a library of its own, so that benchmarks link without the command line.
tessera_library(tessera_simulate OPTIMIZE 2 FOLDERS simulate+simulate/tune LINK tessera_output)
target_link_libraries(tessera_simulate PRIVATE nlohmann_json::nlohmann_json Boost::headers)
foreach(mix mixed locality llm sweep pretraining campaign)
  tessera_embed(tessera_simulate mix_${mix} ${CMAKE_SOURCE_DIR}/examples/mixes/${mix}.yaml)
endforeach()

# The commands leave the work to the libraries, so they are optimized for size. They are a library, so that tests reach their parts. The program is main.cpp and that library.
tessera_library(tessera_app OPTIMIZE s FOLDERS console+daemon+client+loadtest+.+commands LINK tessera_server tessera_simulate CLI11::CLI11)
get_target_property(sources tessera_app SOURCES)
list(FILTER sources EXCLUDE REGEX "/main[.]cpp$")
set_target_properties(tessera_app PROPERTIES SOURCES "${sources}")
target_link_libraries(tessera_app PRIVATE PkgConfig::SYSTEMD Boost::headers)
tessera_embed(tessera_app gang_crd ${CMAKE_SOURCE_DIR}/deploy/chart/crds/gangs.yaml)
tessera_embed(tessera_app pod_group_crd ${CMAKE_SOURCE_DIR}/deploy/crds/podgroups.yaml)
tessera_embed(tessera_app pod_group_rules ${CMAKE_SOURCE_DIR}/deploy/crds/podgroup-rules.yaml)
tessera_embed(tessera_app interface_crd ${CMAKE_SOURCE_DIR}/deploy/crds/resourceinterfaces.yaml)

add_executable(tessera main.cpp)
target_link_libraries(tessera PRIVATE tessera_warnings tessera_app tessera_malloc)
# Leaves out unused code and folds equal functions, so that the program starts under a low limit on its address space.
link_optimized_first(tessera tessera_runtime tessera_server tessera_output tessera_simulate)
target_link_options(tessera PRIVATE LINKER:--gc-sections $<$<BOOL:${TESSERA_HAS_GOLD}>:LINKER:--icf=safe>)
