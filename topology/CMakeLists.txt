# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_topology FOLDERS text+nodes .)
target_link_libraries(tessera_topology PRIVATE Boost::headers)
