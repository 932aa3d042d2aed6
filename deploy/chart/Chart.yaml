# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: tessera
description: A topology-aware gang scheduler
type: application
version: 0.10.0
appVersion: 0.10.0
# Scheduling gates and ValidatingAdmissionPolicy are stable from 1.30.
kubeVersion: ">=1.30.0-0"
