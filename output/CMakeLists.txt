# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_output OPTIMIZE 2 FOLDERS json COLD text+views+html LINK tessera_ingest tessera_actors)
target_link_libraries(tessera_output PRIVATE nlohmann_json::nlohmann_json PkgConfig::YAML)
tessera_embed(tessera_output chart_js ${CHART_JS})
