# SPDX-License-Identifier: Apache-2.0
"""A protected Job is submitted again after smaller ones have taken its rack."""

from cluster_case import ClusterCase
from harness.api import path_of
from harness.manifests import preempting_queue
from harness.replica import LEASE

SETTINGS = {
    "profiles": [{"name": "small", "extends": "general", "replacement": {"protectedGpus": 8}}],
    "profileRules": [{"profile": "small"}],
}


class Successors(ClusterCase):
    def test_only_the_same_run_gets_the_rack_back_even_from_a_new_leader(self):
        self.add_rack("a", 2)
        for each in preempting_queue(self.namespace, 100):
            self.create(each)
        leader = self.serve(settings=SETTINGS)
        self.until("a leader", leader.leads)
        self.serve(settings=SETTINGS)
        first = self.add_job("train", 2, "suspend")
        self.until("ready pods", lambda: self.gang(first, "Admitted")["status"]["ready"] == "2/2")
        backlog = [self.add_job(name, 1, "suspend") for name in ("a", "b")]
        self.api.delete(path_of(first))
        for job in backlog:
            self.running(job, 1)

        def handovers():
            return self.api.get(LEASE)["metadata"]["annotations"].get("tessera.dev/handovers", "")

        self.until("the handover on the Lease", lambda: "train" in handovers())
        leader.process.kill()
        other = self.add_job("other", 2, "suspend")
        self.gang(other, "Waiting", "TopologyFit")
        for job in backlog:
            self.running(job, 1)

        self.running(self.add_job("train", 2, "suspend"), 2)
        for job in backlog:
            self.assertIn("train", self.event(job, "Preempted")["note"])
        self.assert_none_released(other)
