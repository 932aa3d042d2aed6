# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_config FOLDERS . LINK tessera_model)
