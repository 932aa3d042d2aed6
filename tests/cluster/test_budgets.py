# SPDX-License-Identifier: Apache-2.0
"""One disruption budget covers several gangs."""

from cluster_case import LWS, ClusterCase
from harness import manifests
from stand_ins.lws import reconcile_leader_worker_sets


def uids(pods):
    return {pod["metadata"]["uid"] for pod in pods}


class SharedBudget(ClusterCase):
    def setUp(self):
        super().setUp()
        self.add_rack("a", 4)
        for each in manifests.preempting_queue(self.namespace, 100):
            self.create(each)
        self.serve()

    def add_budget(self, min_available):
        budget = self.create(manifests.budget(self.namespace, "web", min_available))
        self.until("the budget", lambda: self.fresh(budget)["status"]["disruptionsAllowed"])
        return budget

    def add_urgent(self, size):
        return self.add_job("high", size, "gate", queue="main", priorityClassName="urgent")

    def assert_waits_for_the_budget(self, service, allowed):
        """The Job needs twice as many evictions as the budget first allows."""
        pods = self.running(service, 4)
        budget = self.add_budget(4 - allowed)
        high = self.add_urgent(2 * allowed)
        name = f"budget {self.namespace}/web"
        self.until(name, lambda: name in self.gang(high, "Waiting")["status"]["message"])
        self.assertEqual(uids(self.running(service, 4)), uids(pods))
        self.api.patch(budget, {"spec": {"minAvailable": 4 - 2 * allowed}})
        self.running(high, 2 * allowed)

    def test_the_pods_of_a_deployment_are_judged_together(self):
        web = self.create(manifests.deployment(self.namespace, "web", 4))
        self.assert_waits_for_the_budget(web, 1)

    def test_the_replicas_of_a_leader_worker_set_are_judged_together(self):
        self.stand_ins.append(reconcile_leader_worker_sets)
        pods = manifests.template("web", "gate", level=None, restartPolicy="Always")
        spec = {"replicas": 2, "leaderWorkerTemplate": {"size": 2, "workerTemplate": pods}}
        metadata = {"labels": {manifests.QUEUE: "main"}}
        web = self.add(LWS, "LeaderWorkerSet", "web", metadata=metadata, spec=spec)
        self.assert_waits_for_the_budget(web, 2)

    def test_another_victim_makes_up_the_rest(self):
        low = self.add_job("low", 1, "suspend")
        self.running(low, 1)
        web = self.create(manifests.deployment(self.namespace, "web", 3))
        pods = self.running(web, 3)
        self.add_budget(2)
        self.running(self.add_urgent(2), 2)
        self.assertLess(uids(self.running(web, 2)), uids(pods))
        self.gang(low, "Waiting")
