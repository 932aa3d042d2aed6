# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_model FOLDERS .+document+codec COLD verify LINK tessera_solver)
