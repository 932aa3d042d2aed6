# SPDX-License-Identifier: Apache-2.0
"""A Kubernetes control plane on loopback, for the cluster tests, the demo and the benchmark."""
