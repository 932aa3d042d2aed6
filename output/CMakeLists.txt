# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_output OPTIMIZE 2 FOLDERS json COLD text+views+html LINK tessera_ingest tessera_actors)
# Smaller code lets the program start, and report its error, within an address space of 50 MB.
target_compile_options(tessera_output_cold PRIVATE $<$<CONFIG:Release>:-Os>)
target_link_libraries(tessera_output PRIVATE nlohmann_json::nlohmann_json PkgConfig::YAML)
tessera_embed(tessera_output chart_js ${CHART_JS})
tessera_embed(tessera_output style_css ${CMAKE_CURRENT_SOURCE_DIR}/html/style.css)
foreach(file index.html icon.svg page.css details.js dom.js main.js painter.js queues.js racks.js requests.js workloads.js)
  string(MAKE_C_IDENTIFIER page_${file} name)
  tessera_embed(tessera_output ${name} ${CMAKE_CURRENT_SOURCE_DIR}/html/ui/${file})
endforeach()
