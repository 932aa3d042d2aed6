# SPDX-License-Identifier: Apache-2.0
"""Pods of kube-scheduler that are meant to yield to a gang."""

from cluster_case import ClusterCase, uids
from harness import manifests


class Yielding(ClusterCase):
    def test_successors_of_placeholders_leave_the_room_to_the_gang(self):
        self.add_rack("a", 4)
        self.create(manifests.manifest("scheduling.k8s.io/v1", "PriorityClass", "idle", value=-10))
        spare = manifests.deployment(self.namespace, "spare", 4)
        spare["spec"]["template"] = manifests.template(
            "spare", "plain", level=None, restartPolicy="Always", priorityClassName="idle"
        )
        before = self.running(self.create(spare), 4)
        self.serve()
        requests = self.requests_from_now("tessera")
        self.running(self.add_job("train", 3, "gate"), 3)
        self.assertLess(uids(self.running(spare, 1)), uids(before))
        self.assertEqual(sum("/eviction" in str(each) for each in requests()), 3)
