# SPDX-License-Identifier: Apache-2.0
"""Two replicas and their Lease."""

import signal
import subprocess

from cluster_case import ClusterCase
from harness.programs import environment, tessera_binary
from harness.replica import LEASE


class Failover(ClusterCase):
    def leader_and_standby(self):
        leader = self.serve()
        self.until("a leader", leader.leads)
        standby = self.serve()
        self.assertEqual(standby.metrics()["tessera_kubernetes_leader"], 0)
        return leader, standby

    def test_standby_keeps_the_bookings_of_a_killed_leader(self):
        self.add_rack("a", 3)
        leader, standby = self.leader_and_standby()
        first = self.add_job("first", 2, "gate")
        pods = self.running(first, 2)
        term = self.gang(first, "Admitted")["status"]["term"]
        leader.process.kill()

        second = self.add_job("second", 2, "bind")
        self.assertGreater(self.gang(second, "Waiting")["status"]["term"], term)
        self.assertTrue(standby.leads())
        self.assert_none_released(second)
        self.assertCountEqual(self.running(first, 2), pods)
        self.kubelets.finish(pods)
        self.running(second, 2)

    def test_standby_names_the_leader_and_does_not_double_its_gauges(self):
        self.add_rack("a", 3)
        leader, standby = self.leader_and_standby()
        job = self.add_job("train", 2, "bind")
        pod = self.running(job, 2)[0]
        self.assertEqual(self.event(job, "Admitted")["type"], "Normal")
        self.assertIn(pod["spec"]["nodeName"], self.event(pod, "Scheduled")["note"])
        self.assertIn("is admitted with 2 pods", leader.process.log.read_text())
        holder = self.api.get(LEASE)["spec"]["holderIdentity"]
        self.until("the standby to know the leader", lambda: standby.state()["leader"] == holder)
        for replica, role in ((leader, "leader"), (standby, "standby")):
            self.assertEqual(replica.state()["role"], role)
            command = [tessera_binary(), "get", "nodes", "--server", replica.addresses["address"]]
            shown = subprocess.run(command, env=environment(), capture_output=True, text=True)
            self.assertEqual(shown.stderr.count(f"the leader is {holder}"), int(replica is standby))
            names = " ".join(replica.metrics())
            for gauge in ("tessera_free_slots", "tessera_pending_workloads"):
                self.assertEqual(gauge in names, replica is leader, gauge)

    def test_deposed_leader_exits_with_5(self):
        leader, standby = self.leader_and_standby()
        leader.process.child.send_signal(signal.SIGSTOP)
        self.until("the standby to lead", standby.leads)
        leader.process.child.send_signal(signal.SIGCONT)
        self.assertEqual(leader.process.child.wait(60), 5)
        self.assertEqual(standby.stop(), 0)
        self.assertFalse(self.api.get(LEASE)["spec"].get("holderIdentity"))
