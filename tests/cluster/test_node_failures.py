# SPDX-License-Identifier: Apache-2.0
"""Nodes that fail under a running gang. The tests do what the node lifecycle controller would."""

from cluster_case import ClusterCase, name_of
from harness import manifests
from harness.api import STRATEGIC_PATCH
from harness.manifests import INDEX, node_of


def by_rank(pods):
    return {int(pod["metadata"]["labels"][INDEX]): pod for pod in pods}


class NodeFailures(ClusterCase):
    def start(self, size, way):
        job = manifests.job(self.namespace, "train", size, way)
        job["spec"]["backoffLimit"] = 6
        self.job = self.create(job)
        return by_rank(self.running(self.job, size))

    def set_ready(self, pod, status):
        body = {"status": {"conditions": [{"type": "Ready", "status": status}]}}
        self.api.call("PATCH", f"/api/v1/nodes/{node_of(pod)}/status", body, STRATEGIC_PATCH)

    def end(self, pod):
        self.api.delete(f"{self.path('v1', 'Pod')}/{pod['metadata']['name']}")
        uid = pod["metadata"]["uid"]
        self.until("the pod to go", lambda: uid not in str(self.pods(self.job)))

    def check_two_failures(self, way, kills_leader):
        rack = self.add_rack("a", 18)
        self.add_rack("b", 18)
        leader = self.serve()
        self.until("a leader", leader.leads)
        self.serve()
        old = self.start(16, way)
        spares = {f"{rack}-n17.node", f"{rack}-n18.node"}
        for rank in (3, 11):
            self.set_ready(old[rank], "Unknown")
        self.end(old[3])
        self.assertRegex(self.event(self.job, "NodeReplaced")["note"], "train-3 .*n04.* to .*n17")
        if kills_leader:
            leader.process.kill()
        self.end(old[11])
        new = by_rank(self.running(self.job, 16))
        self.assertEqual({node_of(new.pop(rank)) for rank in (3, 11)}, spares)
        self.assertEqual(new, {rank: old[rank] for rank in new})
        self.assertIn(f"{rack}-n", str(self.gang(self.job, "Admitted")["status"]))

    def test_two_pods_move_to_the_spare_trays(self):
        self.check_two_failures("gate", kills_leader=False)

    def test_leader_is_killed_between_the_two(self):
        self.check_two_failures("bind", kills_leader=True)

    def test_gang_waits_for_a_node_that_returns(self):
        self.add_rack("a", 2)
        self.serve()
        old = self.start(2, "gate")
        self.set_ready(old[1], "False")
        self.end(old[1])
        self.gang(self.job, "Admitted", "NodeHealth")
        self.set_ready(old[1], "True")
        new = by_rank(self.running(self.job, 2))
        self.assertEqual((new[0], node_of(new[1])), (old[0], node_of(old[1])))

    def test_pod_of_a_cordoned_node_moves_when_it_has_ended(self):
        rack = self.add_rack("a", 3)
        self.serve()
        old = self.start(2, "bind")
        cordon = {"spec": {"unschedulable": True}}
        self.api.call("PATCH", f"/api/v1/nodes/{node_of(old[0])}", cordon, STRATEGIC_PATCH)
        self.end(old[0])
        new = by_rank(self.running(self.job, 2))
        self.assertEqual((node_of(new[0]), new[1]), (f"{rack}-n03.node", old[1]))

    def test_pod_leaves_a_node_with_a_listed_condition(self):
        rack = self.add_rack("a", 3)
        broken = {"type": "AcceleratedHardwareReady", "status": "False"}
        self.serve(unhealthyNodeConditions=[broken])
        old = self.start(2, "gate")
        body = {"status": {"conditions": [broken]}}
        self.api.call("PATCH", f"/api/v1/nodes/{node_of(old[0])}/status", body, STRATEGIC_PATCH)
        self.end(old[0])
        new = by_rank(self.running(self.job, 2))
        self.assertEqual((node_of(new[0]), new[1]), (f"{rack}-n03.node", old[1]))

    def test_pod_on_a_dead_node_is_deleted_by_force(self):
        rack = self.add_rack("a", 3)
        settings = {"forceDeleteStuckPods": True}
        self.grant_permissions_for(settings)
        self.serve(**settings)
        job = manifests.job(self.namespace, "train", 2, "gate", terminationGracePeriodSeconds=1)
        job["spec"] |= {"backoffLimit": 6, "podReplacementPolicy": "Failed"}
        annotations = job["spec"]["template"]["metadata"]["annotations"]
        annotations["kueue.x-k8s.io/safe-to-forcefully-delete"] = "true"
        self.job = self.create(job)
        old = by_rank(self.running(self.job, 2))
        self.kubelets.slow.add(old[0]["metadata"]["uid"])
        self.set_ready(old[0], "Unknown")
        taints = [{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]
        path = f"/api/v1/nodes/{node_of(old[0])}"
        self.api.call("PATCH", path, {"spec": {"taints": taints}}, STRATEGIC_PATCH)
        self.api.delete(f"{self.path('v1', 'Pod')}/{name_of(old[0])}")
        self.until("the repair", lambda: self.gang(self.job, "Admitted")["status"].get("lostNode"))

        def is_gone():
            return name_of(old[0]) not in map(name_of, self.api.items(self.path("v1", "Pod")))

        self.until("the forced deletion", is_gone, 120)
        self.assertIn(node_of(old[0]), self.event(old[0], "ForcefullyDeleted")["note"])
        new = by_rank(self.running(self.job, 2))
        self.assertEqual((node_of(new[0]), new[1]), (f"{rack}-n03.node", old[1]))
