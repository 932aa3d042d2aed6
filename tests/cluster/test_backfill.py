# SPDX-License-Identifier: Apache-2.0
"""A stream of small Jobs does not starve a Job that needs two racks."""

from cluster_case import ClusterCase
from harness.manifests import job


class Backfill(ClusterCase):
    def add_limited(self, name, size, seconds, **pods):
        made = job(self.namespace, name, size, "gate", **pods)
        made["spec"]["activeDeadlineSeconds"] = seconds
        return self.create(made)

    def serve_backfill(self):
        config = self.plane.kubeconfig("backfill", {"token": self.plane.token("tessera")})
        return self.serve("--kubeconfig", str(config), "--profile", "backfill")

    def test_small_jobs_use_reserved_hosts_only_if_they_end_in_time(self):
        self.add_rack("a", 9)
        self.add_rack("b", 9)
        leader = self.serve_backfill()
        self.until("a leader", leader.leads)
        first = self.running(self.add_limited("first", 2, 3600), 2)
        large = self.add_limited("large", 18, 600, level=None)

        def start():
            gangs = self.gangs(large)
            return gangs and gangs[0].get("status", {}).get("requeueState", {}).get("startsAt")

        promised = self.until("a start time", start)
        table = self.plane.client("kubectl", "get", "gangs", "-n", self.namespace)
        self.assertRegex(table, f"START.*\\n(.*\\n)*job-large.* {promised} ")

        self.serve_backfill()
        leader.process.kill()
        stream = [self.add_limited(f"long-{i}", 1, 7200) for i in range(3)]
        for each in stream:
            self.gang(each, "Waiting", "Reserved")
        short = self.running(self.add_limited("short", 1, 600), 1)
        self.assertEqual(start(), promised)

        self.kubelets.finish(first + short)
        pods = self.running(large, 18)
        self.assert_none_released(stream[0])
        self.kubelets.finish(pods)
        for each in stream:
            self.running(each, 1)
