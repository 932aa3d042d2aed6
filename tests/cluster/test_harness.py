# SPDX-License-Identifier: Apache-2.0
"""The other tests mean little unless the simulated kubelets notice overbooking."""

from cluster_case import ClusterCase


class Harness(ClusterCase):
    def test_kubelets_notice_an_overbooked_node(self):
        node = f"{self.add_rack('a', 1)}-n01.node"
        first = self.add_job("first", 1, "plain", gpus=3)
        self.kubelets.finish(self.running(first, 1))
        self.running(self.add_job("second", 1, "plain", gpus=3), 1)
        self.assertEqual(self.kubelets.overbooked, {})
        self.add_pod("intruder", "plain", gpus=2, nodeName=node)
        self.until("the overbooking", lambda: self.kubelets.overbooked == {node: "intruder"})
        self.kubelets.overbooked.clear()
