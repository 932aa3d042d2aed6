# SPDX-License-Identifier: Apache-2.0
"""Two replicas and their Lease."""

import signal

from cluster_case import ClusterCase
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

    def test_deposed_leader_exits_with_5(self):
        leader, standby = self.leader_and_standby()
        leader.process.child.send_signal(signal.SIGSTOP)
        self.until("the standby to lead", standby.leads)
        leader.process.child.send_signal(signal.SIGCONT)
        self.assertEqual(leader.process.child.wait(60), 5)
        self.assertEqual(standby.stop(), 0)
        self.assertFalse(self.api.get(LEASE)["spec"].get("holderIdentity"))
