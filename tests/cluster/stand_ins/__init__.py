# SPDX-License-Identifier: Apache-2.0
"""Stand-ins for the controllers of workload kinds.

Each copies the behavior of its controller that matters to a scheduler. A call reconciles once.
"""
