# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_config OPTIMIZE 1 FOLDERS . LINK tessera_model)
