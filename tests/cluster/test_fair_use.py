# SPDX-License-Identifier: Apache-2.0
"""Teams take turns by their past use, which a ConfigMap keeps."""

import json

from cluster_case import KUEUE, ClusterCase, name_of
from harness import chart, manifests, polling
from harness.control_plane import SYSTEM
from stand_ins import kueue

LEDGER = f"/api/v1/namespaces/{SYSTEM}/configmaps/tessera-usage"
SETTINGS = {"admissionFairSharing": {"usageSamplingInterval": "1ms"}}
WEIGHTS = {"small": 1, "large": 3}


class FairUse(ClusterCase):
    def setUp(self):
        self.addCleanup(lambda: self.api.patch(self.api.get(LEDGER), {"data": None}))
        super().setUp()
        self.add_rack("a", 1)
        self.add_rack("b", 1)
        objects = manifests.preempting_queue(self.namespace, gpus=8)[:3]
        objects[2]["spec"]["admissionScope"] = {"admissionMode": "UsageBasedAdmissionFairSharing"}
        for item in objects:
            self.create(item)
        for team, weight in WEIGHTS.items():
            spec = {"clusterQueue": "team", "fairSharing": {"weight": str(weight)}}
            self.add(KUEUE, "LocalQueue", team, spec=spec)

    def submit(self, team, number):
        job = manifests.job(self.namespace, f"{team}-{number}", 2, "suspend", level=None)
        job["metadata"]["labels"]["kueue.x-k8s.io/queue-name"] = team
        return self.create(job)

    def seconds_of(self, leader, team):
        labels = f'{{kind="LocalQueue",queue="{self.namespace}/{team}"}}'
        return leader.metrics().get("tessera_queue_gpu_seconds_total" + labels, 0) / 8

    def stored(self):
        items = json.loads(self.tessera("usage", "-qo", "json"))["items"]
        return {each["name"].rpartition("/")[2]: each for each in items}

    def finish_at(self, leader, job, seconds):
        """Ends the job when its team has held the racks for that long in all."""
        pods, team = self.running(job, 2), name_of(job).partition("-")[0]
        self.until(f"{seconds} s of {team}", lambda: self.seconds_of(leader, team) >= seconds)
        self.kubelets.finish(pods)

    def test_teams_take_turns_by_weight_and_the_order_survives_a_killed_leader(self):
        leader = self.serve(settings=SETTINGS)
        self.running(first := self.submit("small", 0), 2)
        self.gang(second := self.submit("small", 1), "Waiting")
        self.gang(large := self.submit("large", 0), "Waiting")
        self.finish_at(leader, first, 10)
        self.running(large, 2)
        used = self.seconds_of(leader, "small")
        # This queue keeps the racks during the failover, so that the others' use stands still.
        self.add(KUEUE, "LocalQueue", "other", spec={"clusterQueue": "team"})
        self.gang(other := self.submit("other", 0), "Waiting")
        self.finish_at(leader, large, 1.5 * used)
        self.running(other, 2)
        self.gang(large := self.submit("large", 1), "Waiting")
        polling.until("the next write", lambda: self.stored().get("other", {}).get("gpuHours"), 120)
        leader.process.kill()

        leader = self.serve(settings=SETTINGS)
        self.until("the earlier use", lambda: self.seconds_of(leader, "small") == used)
        told = self.tessera("explain", "job/small-1", "-n", self.namespace, code=7)
        self.assertIn(f"with 20 % of the weight. {self.namespace}/large goes first,", told)
        self.assertIn("RECENT USE", self.tessera("top"))
        self.finish_at(leader, other, 0)
        self.running(large, 2)
        self.gang(self.submit("large", 2), "Waiting")
        self.finish_at(leader, large, 3.1 * used)
        self.running(second, 2)

    def test_the_queue_can_be_delegated_and_an_upgrade_keeps_the_ledger(self):
        self.define(kueue.workload_definition())
        leader = self.serve(settings=SETTINGS)
        self.assertEqual(self.until("the first write", self.stored)["large"]["weightShare"], 0.75)
        self.assertIn("delegated to tessera", self.tessera("delegate", "team"))
        leader.stop()
        data = self.api.get(LEDGER)["data"]
        flags = ("--reset-then-reuse-values", "--no-hooks")
        self.plane.client("helm", "upgrade", "tessera", chart.CHART, "-n", SYSTEM, *flags)
        self.assertEqual(self.api.get(LEDGER)["data"], data)
