# SPDX-License-Identifier: Apache-2.0
"""A JobSet restarts all its ranks beside a backlog.

JOBSET_CONTROLLER may name the program of the real controller, which then replaces the stand-in.
"""

import json
import os

from cluster_case import JOBSET, ClusterCase, name_of, uids
from harness import manifests
from harness.api import MERGE_PATCH, STRATEGIC_PATCH, path_of
from harness.manifests import QUEUE, is_running, node_of
from harness.programs import Process, free_port
from stand_ins import jobset

FAULT = [{"key": "example.com/xid", "effect": "NoSchedule"}]


class Restarts(ClusterCase):
    def setUp(self):
        super().setUp()
        if program := os.environ.get("JOBSET_CONTROLLER"):
            self.start_controller(program)
        else:
            self.stand_ins.append(jobset.reconcile_jobsets)
        for each in manifests.preempting_queue(self.namespace, 400):
            self.create(each)

    def start_controller(self, program):
        """It needs a status subresource, and serves webhooks although nothing calls them."""
        definition = manifests.definition(JOBSET, "JobSet")
        (version,) = definition["spec"]["versions"]
        self.api.patch(
            definition, {"spec": {"versions": [version | {"subresources": {"status": {}}}]}}
        )
        self.addCleanup(self.api.patch, definition, {"spec": {"versions": [version]}})
        folder = self.plane.folder
        settings = {
            "apiVersion": "config.jobset.x-k8s.io/v1alpha1",
            "kind": "Configuration",
            "health": {"healthProbeBindAddress": "0"},
            "metrics": {"bindAddress": "0"},
            "leaderElection": {"leaderElect": False},
            "webhook": {"host": "127.0.0.1", "port": free_port(), "certDir": str(folder)},
            "internalCertManagement": {"enable": False},
        }
        (folder / "jobset.json").write_text(json.dumps(settings))
        environment = {"KUBECONFIG": str(self.plane.admin_kubeconfig)}
        process = Process([program, "--config=jobset.json"], folder / "jobset.log", environment)
        self.addCleanup(process.kill)

    def train_beside_backlog(self, trays, size):
        """Returns the running pods of the JobSet."""
        self.add_rack("a", trays)
        self.serve(settings={"profileRules": [{"profile": "goodput"}]})
        job = manifests.job(self.namespace, "train", size, "gate", priorityClassName="urgent")
        del job["spec"]["suspend"]
        spec = {
            "replicatedJobs": [{"name": "ranks", "replicas": 1, "template": {"spec": job["spec"]}}],
            "failurePolicy": {"maxRestarts": 10},
            "successPolicy": {"operator": "All"},
            "network": {"enableDNSHostnames": False},
        }
        self.train = self.add(
            JOBSET, "JobSet", "train", metadata={"labels": {QUEUE: "main"}}, spec=spec
        )
        pods = self.running(self.train, size)
        self.backlog = [self.add_job(f"small-{i}", 1, "suspend") for i in range(4)]
        self.gang(self.backlog[-1], "Waiting")
        return pods

    def backlog_nodes(self):
        return {node_of(pod) for job in self.backlog for pod in self.pods(job) if is_running(pod)}

    def set_taints(self, node, taints):
        self.api.call("PATCH", f"/api/v1/nodes/{node}", {"spec": {"taints": taints}}, MERGE_PATCH)

    def fail_pod(self, pod):
        path = f"{self.path('v1', 'Pod')}/{name_of(pod)}/status"
        self.api.call("PATCH", path, {"status": {"phase": "Failed"}}, STRATEGIC_PATCH)

    def await_restart(self, old):
        self.until("the old pods to go", lambda: not uids(old) & uids(self.pods(self.train)))

    def admitted_at(self):
        return self.gang(self.train, "Admitted")["status"]["admission"]["admittedAt"]

    def test_jobset_preempts_for_the_spare_when_a_tray_fails(self):
        old = self.train_beside_backlog(4, 3)
        self.until("a Job on the spare", self.backlog_nodes)
        admitted, expected = self.admitted_at(), {*map(node_of, old[1:]), *self.backlog_nodes()}
        self.set_taints(node_of(old[0]), FAULT)
        self.fail_pod(old[0])
        self.await_restart(old)
        self.assertEqual(set(map(node_of, self.running(self.train, 3))), expected)
        self.assertEqual(self.admitted_at(), admitted)

    def test_jobset_keeps_its_rack_until_the_tray_returns(self):
        old = self.train_beside_backlog(3, 3)
        admitted = self.admitted_at()
        self.set_taints(node_of(old[0]), FAULT)
        self.fail_pod(old[0])
        self.await_restart(old)
        path = path_of(self.gang(self.train, "Admitted", "NodeHealth"))
        self.until("a recorded restart", lambda: "restarts" in self.api.get(path)["status"])
        self.assertEqual(self.backlog_nodes(), set())
        self.assert_none_released(self.train)
        self.set_taints(node_of(old[0]), [])
        self.running(self.train, 3)
        self.assertEqual(self.admitted_at(), admitted)

    def test_rank_that_had_succeeded_gets_a_slot_again(self):
        old = self.train_beside_backlog(3, 3)
        admitted = self.admitted_at()
        self.kubelets.finish(old[:1])
        self.until("a Job on the freed tray", self.backlog_nodes)
        self.fail_pod(old[1])
        self.await_restart(old)
        self.running(self.train, 3)
        self.assertEqual(self.admitted_at(), admitted)
