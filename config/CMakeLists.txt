# SPDX-License-Identifier: Apache-2.0
tessera_library(tessera_config OPTIMIZE s FOLDERS . LINK tessera_model)
