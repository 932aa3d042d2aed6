# SPDX-License-Identifier: Apache-2.0
"""The three ways into Tessera, and workloads of Kubernetes' own kinds."""

from cluster_case import KUEUE, ClusterCase
from harness import manifests
from harness.manifests import GATE, INDEX, node_of, template


class Jobs(ClusterCase):
    def starts_in_the_rack_that_fits(self, way):
        self.add_rack("small", 3)
        large = self.add_rack("large", 4)
        self.serve()
        job = self.add_job("train", 4, way)
        pods = self.running(job, 4)
        self.assert_racks(pods, large)
        by_rank = sorted(pods, key=lambda pod: int(pod["metadata"]["labels"][INDEX]))
        self.assertEqual(list(map(node_of, by_rank)), sorted(map(node_of, pods)))
        status = self.gang(job, "Admitted")["status"]
        self.assertEqual((status["pods"], status["racks"]), (4, 1))
        self.assertEqual([each["count"] for each in status["admission"]["podSetAssignments"]], [4])
        return job

    def test_gated_job_starts_in_one_rack(self):
        self.starts_in_the_rack_that_fits("gate")

    def test_job_with_our_scheduler_name_starts_in_one_rack(self):
        self.starts_in_the_rack_that_fits("bind")

    def test_suspended_job_is_resumed_with_the_gate(self):
        job = self.fresh(self.starts_in_the_rack_that_fits("suspend"))
        self.assertEqual(job["spec"]["template"]["spec"]["schedulingGates"], [GATE])

    def test_waiting_job_starts_when_another_finishes(self):
        self.add_rack("a", 3)
        self.serve()
        first = self.add_job("first", 2, "bind")
        pods = self.running(first, 2)
        second = self.add_job("second", 2, "gate")
        status = self.gang(second, "Waiting")["status"]
        self.assertNotIn("admission", status)
        self.assert_none_released(second)
        self.kubelets.finish(pods)
        self.running(second, 2)
        self.gang(first, "Finished")

    def test_job_with_more_completions_than_parallelism_runs_them_all(self):
        rack = self.add_rack("a", 2)
        self.serve()
        job = manifests.job(self.namespace, "waves", 2, "gate")
        job["spec"]["completions"] = 5
        job = self.create(job)

        def complete():
            pods = list(filter(manifests.is_running, self.pods(job)))
            self.assertLessEqual(set(map(manifests.rack_of, pods)), {rack})
            self.kubelets.finish(pods)
            return self.fresh(job)["status"].get("succeeded") == 5

        self.until("five completions", complete)
        self.gang(job, "Finished")

    def test_deployment_starts_and_grows(self):
        self.add_rack("a", 3)
        self.serve()
        pods = template("web", "gate", level=None, restartPolicy="Always")
        spec = {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": pods}
        deployment = self.add("apps/v1", "Deployment", "web", spec=spec)
        self.running(deployment, 2)
        self.api.patch(deployment, {"spec": {"replicas": 3}})
        self.running(deployment, 3)

    def test_pod_without_requests_gets_a_node(self):
        self.add_rack("a", 1)
        self.serve()
        for way in ("gate", "bind"):
            self.running(self.add_pod(way, way, gpus=0), 1)

    def test_unreadable_job_is_reported_and_stops_no_other(self):
        self.add_rack("a", 4)
        self.serve()
        bad = manifests.job(self.namespace, "bad", 2, "gate")
        bad["spec"]["template"]["metadata"]["annotations"] |= {
            "kueue.x-k8s.io/podset-slice-required-topology": manifests.HOST,
            "kueue.x-k8s.io/podset-slice-size": "several",
        }
        bad = self.create(bad)
        self.running(self.add_job("good", 2, "gate"), 2)
        self.assertIn(
            "podset-slice-size", self.gang(bad, "Waiting", "Invalid")["status"]["message"]
        )
        self.event(bad, "Invalid")
        self.assert_none_released(bad)

    def test_suspended_job_is_left_to_kueue(self):
        self.create(manifests.definition(KUEUE, "Workload"))
        workloads = self.path(KUEUE, "Workload")
        self.addCleanup(self.remove_kind, self.created[-1], workloads)
        self.until("Kueue's Workloads", lambda: self.api.code("GET", workloads) == 200)
        self.add_rack("a", 2)
        self.serve()
        suspended = self.add_job("of-kueue", 1, "suspend")
        self.running(self.add_job("later", 1, "gate"), 1)
        self.assertTrue(self.fresh(suspended)["spec"]["suspend"])

    def remove_kind(self, definition, collection):
        self.api.delete(definition)
        self.until("the kind to go", lambda: self.api.code("GET", collection) == 404)
