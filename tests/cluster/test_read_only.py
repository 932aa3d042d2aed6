# SPDX-License-Identifier: Apache-2.0
"""The commands that read a live cluster, and observe mode."""

import json
import subprocess
from pathlib import Path

from cluster_case import GANGS, ClusterCase
from harness import manifests
from harness.api import path_of
from harness.programs import ROOT, environment, find, tessera_binary
from harness.replica import LEASE


class ReadOnly(ClusterCase):
    def setUp(self):
        super().setUp()
        self.rack = self.add_rack("a", 3)
        self.kubeconfig = str(
            self.plane.kubeconfig("observer", {"token": self.plane.token("observer")})
        )
        self.requests = self.requests_from_now("observer")

    def assert_only_reads(self):
        verbs = {request["verb"] for request in self.requests()}
        self.assertIn("list", verbs)
        self.assertLessEqual(verbs, {"get", "list", "watch"})

    def output(self, *command, code=0, **env):
        env = environment({"HOME": str(self.plane.folder), **env})
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def test_commands_read_the_cluster_of_a_kubeconfig(self):
        self.add_job("giant", 4, "suspend")
        request = self.queue_file(manifests.job(self.namespace, "new", 2, "suspend"))

        def tessera(*arguments, code=0):
            source = ["--kubeconfig", self.kubeconfig, "--context", "local"]
            return self.output(tessera_binary(), *arguments, *source, code=code)

        self.assertIn(self.rack, tessera("rackmap"))
        self.assertIn(self.rack, tessera("topology", "show"))
        self.assertIn("giant", tessera("explain", "job/giant", "-n", self.namespace, code=6))
        tessera("schedule", "-f", request, code=8)  # This user cannot read the chart's queue files.
        pods = tessera("schedule", "-f", request, "-o", "pods", "--ignore-quota")
        self.assertIn(f"{self.rack}-n0", pods)
        self.assert_only_reads()

    def test_compare_keeps_the_topology_requests_of_jobs_with_gangs(self):
        self.add_rack("b", 4)
        self.serve()
        for name, size in (("first", 2), ("second", 3)):
            self.running(self.add_job(name, size, "gate"), size)
        shown = self.output(tessera_binary(), "compare", "--kubeconfig", self.kubeconfig, "-ojson")
        racks = [
            each["racks"]
            for each in json.loads(shown)["workloads"]
            if each["workload"].startswith(self.namespace + "/")
        ]
        self.assertEqual(racks, [{"observed": 1, "default": 1}] * 2)
        self.assert_only_reads()

    def test_live_and_the_kubectl_plugin_use_the_current_context(self):
        env = {"KUBECONFIG": self.kubeconfig}
        self.assertIn(self.rack, self.output(tessera_binary(), "rackmap", "--live", **env))
        plugins = self.plane.folder / "plugins"
        plugins.mkdir()
        (plugins / "kubectl-tessera").symlink_to(tessera_binary())
        shown = self.output(find("kubectl"), "tessera", "rackmap", PATH=str(plugins), **env)
        self.assertIn(self.rack, shown)
        self.assert_only_reads()

    def test_live_uses_the_service_account_of_a_pod_without_a_kubeconfig(self):
        account = self.replica().mount_account(self.plane.token("observer"))
        self.assertIn(self.rack, self.output(tessera_binary(), "rackmap", "--live", **account))

    def test_the_plugin_shows_the_gangs_and_the_use_of_queues(self):
        queues = (ROOT / "examples/kubernetes/queues.yaml").read_text()
        file = self.plane.folder / f"{self.namespace}-queues.yaml"
        file.write_text(queues.replace("namespace: ml", f"namespace: {self.namespace}"))
        self.serve(queueFiles=[str(file)])
        self.running(self.add_job("first", 2, "suspend", queue="gpu"), 2)
        second = self.add_job("second", 2, "suspend", queue="gpu")
        waiting = self.gang(second, "Waiting", "TopologyFit")
        plugin = self.plane.folder / f"{self.namespace}-kubectl-tessera"
        plugin.symlink_to(tessera_binary())
        config = json.loads(Path(self.kubeconfig).read_text())
        config["contexts"][0]["context"]["namespace"] = self.namespace
        Path(self.kubeconfig).write_text(json.dumps(config))

        def tessera(*arguments, code=0):
            return self.output(plugin, *arguments, code=code, KUBECONFIG=self.kubeconfig)

        self.assertRegex(tessera("get", "gangs"), r"job-first\S* +Admitted +gpu +2")
        self.assertEqual(json.loads(tessera("get", "jobs", "-ojson"))["items"][0]["kind"], "Job")
        self.assertIn(waiting["status"]["message"], tessera("describe", "job", "second"))
        self.assertRegex(tessera("top"), r"research +1 +0 .*nvidia.com/gpu +8 ")
        self.assertRegex(tessera("top"), r"gpu +0 +1 .*TopologyFit 1")
        tessera("describe", "job/absent", code=4)

        env = environment({"KUBECONFIG": self.kubeconfig})
        command = [plugin, "get", "gangs", "--watch", "--timeout=60s"]
        with subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True) as watch:
            self.assertIn("PHASE", watch.stdout.readline())
            self.api.call("DELETE", path_of(second), {"propagationPolicy": "Background"})
            self.assertIn("job-second", next(line for line in watch.stdout if "(deleted)" in line))
            watch.kill()
        self.assert_only_reads()

    def test_observer_books_only_bound_pods_and_writes_nothing(self):
        replica = self.serve("--kubeconfig", self.kubeconfig, "--mode", "observe")

        def free_nodes():
            samples = replica.metrics().items()
            return sum(value for name, value in samples if name.startswith("tessera_free_slots"))

        self.until("three free nodes", lambda: free_nodes() == 3)
        gated = self.add_job("gated", 1, "gate")
        suspended = self.add_job("suspended", 1, "suspend")
        self.until("the gated pod", lambda: self.pods(gated))
        self.running(self.add_job("plain", 2, "plain"), 2)
        self.until("one free node", lambda: free_nodes() == 1)
        self.assertEqual(replica.stop(), 0)

        self.assert_only_reads()
        self.assert_none_released(gated)
        self.assertTrue(self.fresh(suspended)["spec"]["suspend"])
        self.assertEqual(self.api.items(self.path(GANGS, "Gang")), [])
        self.assertEqual(self.api.code("GET", LEASE), 404)
