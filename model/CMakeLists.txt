# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_model FOLDERS . document codec verify LINK tessera_solver)
target_link_libraries(tessera_model PRIVATE nlohmann_json::nlohmann_json)
