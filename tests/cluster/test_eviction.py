# SPDX-License-Identifier: Apache-2.0
"""Stopping a gang with spec.active."""

from cluster_case import ClusterCase
from harness.manifests import is_running


class Eviction(ClusterCase):
    def test_inactive_job_is_suspended_and_starts_again_when_active(self):
        self.add_rack("a", 2)
        self.serve()
        job = self.add_job("train", 2, "bind")
        self.running(job, 2)
        gang = self.api.patch(self.gang(job, "Admitted"), {"spec": {"active": False}})
        self.assertNotIn("admission", self.gang(job, "Waiting", "Inactive")["status"])
        self.assertTrue(self.fresh(job)["spec"]["suspend"])

        self.kubelets.finish(self.running(self.add_job("other", 2, "bind"), 2))
        self.api.patch(gang, {"spec": {"active": True}})
        self.running(job, 2)
        self.assertFalse(self.fresh(job)["status"].get("failed"))

    def test_disruption_budget_delays_an_eviction(self):
        self.add_rack("a", 1)
        replica = self.serve()
        pod = self.add_pod("server", "bind")
        self.running(pod, 1)
        spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": "server"}}}
        budget = self.add("policy/v1", "PodDisruptionBudget", "keep", spec=spec)
        self.until("the budget", lambda: self.fresh(budget)["status"]["currentHealthy"] == 1)
        self.api.patch(self.gang(pod, "Admitted"), {"spec": {"active": False}})
        rival = self.add_pod("rival", "bind")

        def refusals():
            return sum(count for name, count in replica.metrics().items() if 'code="429"' in name)

        self.until("a refused eviction", lambda: refusals() >= 1)
        self.gang(pod, "Evicting")
        self.gang(rival, "Waiting")
        self.assertTrue(is_running(self.fresh(pod)))
        self.assert_none_released(rival)

        self.api.patch(budget, {"spec": {"minAvailable": 0}})
        self.running(rival, 1)
        self.assertEqual(self.pods(pod), [])
