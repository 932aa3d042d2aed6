# SPDX-License-Identifier: Apache-2.0
"""A Job of high priority takes a rack from two of low priority."""

from cluster_case import ClusterCase
from harness.manifests import QUEUE, job, manifest, preempting_queue, template


class Preemption(ClusterCase):
    def add_queue(self):
        for each in preempting_queue(self.namespace, 100):
            self.create(each)

    def test_pods_are_released_after_those_of_the_victims_even_by_a_new_leader(self):
        self.add_rack("a", 4)
        self.add_queue()
        leader = self.serve()
        self.until("a leader", leader.leads)
        self.serve()
        victims = [self.add_job(name, 1, "suspend") for name in ("a", "c")]
        for victim in victims:
            self.running(victim, 1)
        # A third victim has a disruption budget at first, and is slow to terminate.
        slow = manifest("v1", "Pod", "b", self.namespace, **template("b", "bind", level=None))
        slow["metadata"]["labels"][QUEUE] = "main"
        slow["spec"]["terminationGracePeriodSeconds"] = 600
        [slow] = self.running(self.create(slow), 1)
        self.kubelets.slow.add(slow["metadata"]["uid"])
        spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": "b"}}}
        budget = self.add("policy/v1", "PodDisruptionBudget", "keep", spec=spec)
        self.until("the budget", lambda: self.fresh(budget)["status"]["currentHealthy"] == 1)
        # Tessera has two watches, so it could otherwise hear of the next Job before the budget.
        self.until("a ready pod", lambda: self.gang(slow, "Admitted")["status"]["ready"] == "1/1")

        high = self.add_job("high", 4, "gate", queue="main", priorityClassName="urgent")
        self.gang(high, "Waiting", "TopologyFit")
        self.api.patch(budget, {"spec": {"minAvailable": 0}})
        self.assertRegex(self.event(high, "Preempting")["note"], "job-a.*job-c")
        self.assertIn("high", self.event(victims[1], "Preempted")["note"])
        self.gang(victims[0], "Waiting")
        leader.process.kill()
        small = self.add_job("small", 1, "gate", queue="main")
        self.gang(small, "Waiting")
        self.gang(high, "Waiting", "Preempting")
        self.assert_none_released(high)

        self.kubelets.remove(slow)
        self.kubelets.finish(self.running(high, 4))
        for victim in victims:
            self.running(victim, 1)

    def test_an_elastic_gang_loses_only_the_pods_that_are_needed(self):
        self.add_rack("a", 4)
        self.add_queue()
        self.serve()
        # Without Kueue's topology annotation, the Job is read by KAI's rules, which have a minimum.
        elastic = job(self.namespace, "elastic", 4, "gate", queue="main", level=None)
        elastic["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": "1"}
        elastic["spec"]["backoffLimit"] = 10
        elastic = self.create(elastic)
        before = {pod["metadata"]["uid"] for pod in self.running(elastic, 4)}

        high = self.add_job("high", 2, "gate", queue="main", priorityClassName="urgent")
        started = self.running(high, 2)
        self.assertIn("2 pods", self.event(elastic, "Preempted")["note"])
        self.assertLess({pod["metadata"]["uid"] for pod in self.running(elastic, 2)}, before)
        self.kubelets.finish(started)
        self.running(elastic, 4)

    def serve_patient(self, longest):
        profile = {"name": "patient", "extends": "goodput", "preemption": {"maxPatience": longest}}
        return self.serve(
            settings={"profiles": [profile], "profileRules": [{"profile": "patient"}]}
        )

    def test_a_patient_preemptor_evicts_nobody_if_room_comes_free_in_time(self):
        self.add_rack("a", 4)
        self.add_queue()
        self.serve_patient("2h")
        ends, stays = (self.add_job(name, 2, "suspend") for name in ("ends", "stays"))
        pods, kept = self.running(ends, 2), self.running(stays, 2)
        high = self.add_job("high", 2, "gate", queue="main", priorityClassName="urgent")
        self.gang(high, "Waiting", "Patience")
        self.kubelets.finish(pods)
        self.running(high, 2)
        self.assertCountEqual(
            [pod["metadata"]["uid"] for pod in self.running(stays, 2)],
            [pod["metadata"]["uid"] for pod in kept],
        )

        hurried = self.add_job("hurried", 2, "gate", queue="main", priorityClassName="urgent")
        self.gang(hurried, "Waiting", "Patience")
        self.api.patch(hurried, {"metadata": {"annotations": {"tessera.dev/max-patience": "0s"}}})
        self.running(hurried, 2)

    def test_a_patient_preemptor_evicts_when_its_patience_ends(self):
        self.add_rack("a", 2)
        self.add_queue()
        self.serve_patient("6s")
        low = self.add_job("low", 2, "suspend")
        self.running(low, 2)
        high = self.add_job("high", 2, "gate", queue="main", priorityClassName="urgent")
        self.assertIn("queuedAt", self.gang(high, "Waiting", "Patience")["status"]["requeueState"])
        self.running(high, 2)
        self.assertIn("high", self.event(low, "Preempted")["note"])

    def test_a_job_that_grows_evicts_a_lower_priority(self):
        self.add_rack("a", 3)
        self.add_queue()
        self.serve()
        low = self.add_job("low", 2, "suspend")
        self.running(low, 2)
        high = self.add_job("high", 1, "gate", queue="main", priorityClassName="urgent")
        [first] = self.running(high, 1)
        self.api.patch(high, {"spec": {"parallelism": 2, "completions": 2}})
        self.assertIn(
            first["metadata"]["uid"], [pod["metadata"]["uid"] for pod in self.running(high, 2)]
        )
        self.gang(low, "Waiting")
