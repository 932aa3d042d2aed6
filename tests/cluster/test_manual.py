# SPDX-License-Identifier: Apache-2.0
"""Runs each `tessera` command of the README and the guides, and checks its effect.

Examples that show their output are compared in tests/app/readme_test.cpp.
"""

import json
import re
import tempfile
import unittest
from pathlib import Path

from cluster_case import OPTIONAL_DEFINITIONS, ClusterCase
from harness import manifests, manual, polling
from harness.programs import free_port
from harness.replica import fetch

# The tests of test_delegation.py check these, since they need a stand-in for Kueue.
CHECKED_ELSEWHERE = "kubectl tessera delegate"
WAITS = 7


class ManualCase(unittest.TestCase):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.shell = manual.Shell(self.folder)

    def manual(self, start, changes=None, code=0):
        return self.shell.run(self.shell.command(start, changes), code)

    def background(self, start, changes=None):
        process = self.shell.start(self.shell.command(start, changes))
        self.addCleanup(process.kill)
        return process

    def await_server(self):
        polling.until("the server", lambda: fetch(self.shell.port, "/readyz")[0] == 200)

    def on_our_port(self):
        return {"tessera serve ": f"tessera serve --address 127.0.0.1:{self.shell.port} "}

    def text(self, name):
        return (self.folder / name).read_text()

    def items(self, command):
        return json.loads(self.shell.run(f"{command} -o json"))["items"]


class Coverage(unittest.TestCase):
    def test_every_documented_command_has_a_check(self):
        starts = re.findall(
            r'self\.(?:manual|background)\(\s*"([^"]+)"', Path(__file__).read_text()
        )
        checked = {
            each for start in [*starts, CHECKED_ELSEWHERE] for each in manual.matching(start)
        }
        ours = re.compile(r"(^|^kubectl |\| |\$\()tessera ")
        self.assertEqual(set(filter(ours.search, manual.documented())) - checked, set())


class Files(ManualCase):
    def test_a_profile_is_checked_and_used(self):
        self.assertIn("valid", self.manual("tessera config check"))
        self.assertRegex(self.manual("tessera schedule --config"), "pretrain .* 32/32 .* Placed")

    def test_the_examples_are_valid(self):
        self.assertIn("objects are valid", self.manual("tessera validate"))

    def test_verify_accepts_the_answer_and_refuses_a_changed_one(self):
        self.manual("tessera schedule -C examples/trees")
        self.manual("tessera verify")
        (self.folder / "answer").write_text(self.text("answer").rstrip().rpartition("\n")[0])
        self.manual("tessera verify", code=12)

    def test_a_patient_gang_says_when_it_will_evict(self):
        shown = self.manual("tessera explain job/urgent", code=WAITS)
        self.assertIn("It will evict at 2026-01-01T11:00:00Z at the latest.", shown)

    def test_slurm_jobs_are_placed_and_explained(self):
        options = self.manual("tessera schedule -C examples/slurm")
        self.assertIn("--nodelist=", options)
        changes = {"-C site": "-C examples/slurm/cluster", "$script": "examples/slurm/train.sbatch"}
        submitted = self.manual("sbatch $(tessera", changes | {"sbatch $(": "echo $("})
        self.assertEqual(submitted.split()[:-1], options.split())
        self.assertIn("is waiting", self.manual("tessera explain pretrain", code=WAITS))
        self.assertIn("rack", self.manual("tessera topology show -C"))

    def test_a_long_job_is_simulated(self):
        self.manual("tessera generate cluster --racks 48 --queues")
        few = {"5200": "100", "--seeds 4": "--seeds 2"}
        table = self.manual("tessera simulate -C cluster.jsonl --mix pretraining", few)
        self.assertIn("TRAINING", table)
        self.assertIn("<canvas", self.text("long-jobs.html"))

    def test_a_cohort_that_reclaims_is_simulated(self):
        self.manual("tessera generate cluster --racks 480", {"480": "30"})
        self.assertEqual(self.text("cohort.jsonl").count("reclaimWithinCohort"), 30)
        report = self.manual("tessera simulate -C cohort.jsonl", {"2000": "200"})
        self.assertIn("200 gangs", report)

    def test_generated_input_is_simulated_and_tuned(self):
        self.manual("tessera generate cluster --racks 48 >", {"48": "8"})
        self.assertEqual(self.text("cluster.jsonl").count('"Node"'), 8 * 18)
        self.manual("tessera generate trace -C cluster", {"96000": "600"})
        self.manual("tessera tune -C cluster")
        self.assertIn("<canvas", self.text("tune.html"))
        few = {"--seeds": "--gangs 200 --seeds"}
        self.manual("tessera simulate -C cluster.jsonl --mix mixed", few)
        self.assertIn("spread", self.text("compare.html"))
        (self.folder / "jobs.csv").write_text("submit_time,duration,gpu_num\n0,60,8\n5,60,4\n")
        self.assertRegex(self.manual("tessera simulate -C cluster.jsonl --trace"), "2 gangs")

    def test_a_token_is_printed_and_only_its_hash_is_stored(self):
        token = self.manual("tessera token create alice --role").strip()
        self.assertIn("alice", self.text("tessera-tokens"))
        self.assertNotIn(token, self.text("tessera-tokens"))
        self.manual("tessera token create alice --tokens-file")
        self.assertEqual(len(self.text("alice.token").strip()), len(token))
        self.assertIn("alice", self.text("tokens"))


class Server(ManualCase):
    def setUp(self):
        super().setUp()
        self.shell.env["TESSERA_SERVER"] = f"127.0.0.1:{self.shell.port}"
        self.server = self.background("tessera serve --data-dir /tmp/tessera &", self.on_our_port())
        self.await_server()
        self.manual("tessera apply -f examples/gb200/cluster")
        self.manual("tessera apply -f examples/gb200/jobs")

    def hosts(self):
        return self.shell.run("tessera get workloads -A -o wide | grep -o 'gb-r[^ ]*'")

    def test_workloads_are_listed_and_described_by_the_same_names(self):
        self.assertRegex(self.manual("tessera get workloads"), "job-sweep +gpu .* Waits")
        self.assertRegex(self.manual("kubectl -s"), "jobset-pretrain +gpu .* Placed")
        described = self.manual("tessera describe")
        self.assertIn("job/sweep is waiting", described)
        self.assertRegex(described, r"queue +gpu \(ClusterQueue research,")
        by_workload = "tessera explain wl job-sweep -s $TESSERA_SERVER"
        self.assertIn("job/sweep is waiting", self.shell.run(by_workload, WAITS))
        wide = self.shell.run("tessera get workloads -A -o wide")
        self.assertRegex(wide, "job-sweep +gpu .* job/sweep +research")

    def test_a_drain_moves_nothing_if_it_is_undone(self):
        before = self.hosts()
        self.manual("tessera drain gb-r01-n05")
        self.assertRegex(self.shell.run("tessera get nodes -o wide"), "gb-r01-n05 .*fan swap")
        self.assertIn("jobset/pretrain", self.manual("tessera drain rack/nvl-1 --evict --dry-run"))
        self.assertNotIn('tessera.dev/drain"', json.dumps(self.items("tessera get nodes")))
        self.manual("tessera drain rack/nvl-1 --evict --grace")
        self.assertEqual(json.dumps(self.items("tessera get nodes")).count('"value": "600"'), 18)
        self.manual("tessera uncordon")
        for node in self.items("tessera get nodes")[:18]:
            self.assertNotRegex(json.dumps(node), "tessera.dev/drain|unschedulable")
        self.assertEqual(self.hosts(), before)

    def test_a_backup_restores_the_admissions(self):
        before = self.hosts()
        self.manual("tessera snapshot save")
        self.manual("tessera snapshot load")
        self.server.kill()
        restored = self.on_our_port() | {"/tessera &": "/tessera-restored &"}
        self.background("tessera serve --data-dir /tmp/tessera &", restored)
        self.await_server()
        self.assertEqual(self.hosts(), before)

    def test_an_exported_history_is_simulated(self):
        ours = {"kubectl": f"kubectl -s http://127.0.0.1:{self.shell.port}"}
        self.manual("kubectl get nodes,topologies", ours)
        self.manual("kubectl get workloads -A -o json", ours)
        few = {"--windows 6": "--windows 3"}  # This history has four jobs.
        self.assertIn("general", self.manual("tessera simulate -C cluster.json ", few))


class Load(ManualCase):
    def test_load_tests_report_and_leave_nothing(self):
        self.shell.env["TESSERA_SERVER"] = f"127.0.0.1:{self.shell.port}"
        self.background("tessera serve --data-dir /tmp/tessera-load", self.on_our_port())
        self.await_server()
        short = {"loadtest": "loadtest --duration 1s --warmup 0s --hold 0s", " --duration 10s": ""}
        self.assertIn("200 offered", self.manual("tessera loadtest --rate 200", short))
        self.assertIn("Latency by percentile", self.text("load.html"))
        small = short | {"5556": "50", "000": "00"}
        self.assertIn("900 nodes", self.manual("tessera loadtest --racks 5556 --rate", small))
        mix = self.text("examples/loadtest/mix.yaml")
        (self.folder / "small.yaml").write_text(mix.replace("5000", "5"))
        full = {"5556": "20", "10000": "200", "30s": "0s", "20s": "1s"}
        full["examples/loadtest/mix.yaml"] = "small.yaml"
        self.assertIn("priority 1000", self.manual("tessera loadtest --racks 5556 --queues", full))
        self.assertIn("ramp from 100 to 2000", self.manual("tessera loadtest --rate 1000", small))
        self.assertEqual(self.items("tessera get nodes"), [])

        killed = self.background("tessera loadtest --rate 200", {"10s": "1h"})
        node = polling.until("a test node", lambda: self.items("tessera get nodes"))[0]
        polling.until("a test Job", lambda: self.items("tessera get jobs -A"))
        killed.kill()
        run = node["metadata"]["labels"]["tessera.dev/loadtest"]
        self.manual("tessera loadtest --cleanup", {"RUN": run})
        self.assertEqual(self.items("tessera get nodes"), [])


class Tutorial(ManualCase):
    def test_a_tuned_profile_is_reloaded(self):
        self.shell.env["TESSERA_SERVER"] = f"127.0.0.1:{self.shell.port}"
        self.manual("tessera generate cluster --racks 24")
        self.manual("tessera generate trace -C /tmp/", {"72000": "48000"})
        self.manual("tessera config view >")
        self.background("tessera serve --config /tmp/", self.on_our_port())
        self.await_server()
        self.assertIn("TIME TO ADMISSION", self.manual("tessera loadtest -C", {"30s": "1s"}))
        self.assertIn("Gangs that wait", self.text("before.html"))
        aim = "minimise: {metric: totalWaitSeconds, percentile: 95, where: {gpus: '>64'}}"
        (self.folder / "aim.yaml").write_text(aim)
        few = {"--out": "--runs 7 --objective aim.yaml --out"}
        self.assertIn("is recommended; use it", self.manual("tessera tune -C /tmp/", few))
        self.manual("cp /tmp/tuned.yaml")
        self.manual("tessera reload")
        self.assertEqual(json.loads(fetch(self.shell.port, "/-/settings")[1])["profile"], "tuned")


class Runner(ManualCase):
    def test_a_job_runs_to_its_end(self):
        port, config = str(free_port()), "examples/runner/config.yaml"
        (self.folder / "config").write_text(self.text(config).replace("7280", port))
        ours = self.on_our_port() | {config: f"{self.folder}/config"}
        self.background("tessera serve --config examples/runner", ours)
        changes = {" 7280": f" {port}", "examples": f"{self.folder}/examples"}
        runner = self.background("python3 examples/runner", changes)
        self.await_server()
        server = f"-s 127.0.0.1:{self.shell.port}"
        self.manual("tessera apply -f examples/gb200/cluster -f", {"apply": f"apply {server}"})
        polling.until("the end", lambda: "end hello" in runner.log.read_text())
        self.assertIn("rank 1 runs on", runner.log.read_text())


class Live(ManualCase, ClusterCase):
    """One rack of three nodes. Job `first` holds two of them, so Job `train` waits."""

    def setUp(self):
        super().setUp()
        self.shell.changes["-n ml"] = f"-n {self.namespace}"
        (self.folder / ".kube/config").symlink_to(self.plane.admin_kubeconfig)
        self.rack = self.add_rack("a", 3)

    def schedule_jobs(self):
        self.serve()
        self.running(self.add_job("first", 2, "gate"), 2)
        return self.gang(self.add_job("train", 2, "gate"), "Waiting", "TopologyFit")

    def test_the_cluster_is_shown(self):
        self.schedule_jobs()
        shown = self.manual("tessera rackmap --live")
        self.assertIn(self.rack, shown)
        self.assertEqual(self.manual("kubectl tessera rackmap"), shown)
        self.assertRegex(
            self.manual("tessera rackmap --live --by"), f"{self.rack} .* 2 .*job/first"
        )
        self.manual("kubectl get nodes,pods")
        self.assertEqual(self.manual("tessera rackmap -C dump.json"), shown)
        self.assertRegex(self.manual("tessera topology show --live"), f"rack +{self.rack} +3 ")
        self.assertRegex(self.manual("kubectl tessera get gangs"), "job-first-.* Admitted")
        self.assertRegex(self.manual("kubectl tessera top"), f"{manifests.GPU} +8 ")
        self.assertIn("is Waiting (TopologyFit)", self.manual("kubectl tessera describe"))

    def test_a_waiting_job_is_explained(self):
        gang = self.schedule_jobs()["metadata"]["name"]
        remedy = "It would start if job/first finishes."
        self.assertIn(remedy, self.manual("tessera explain job/train -n ml --live", code=WAITS))
        self.assertIn(remedy, self.manual("kubectl tessera explain", code=WAITS))
        by_gang = {"job/train": f"gang {gang}"}
        self.assertIn(remedy, self.manual("kubectl tessera explain", by_gang, WAITS))
        with_queues = self.manual("tessera explain job/train -n ml --live -C", code=WAITS)
        self.assertIn("TopologyFit", with_queues)  # The scheduler does not have these queues.

    def test_a_job_is_tried_without_being_created(self):
        job = manifests.job(self.namespace, "trial", 3, "gate")
        (self.folder / "job.yaml").write_text(json.dumps(job))
        self.assertIn(self.rack, self.manual("tessera schedule --live -f job.yaml"))
        too_large = "tessera schedule --live -f examples/gb200/jobs/pretrain.yaml"
        self.assertIn("Never", self.shell.run(too_large, 6))
        self.assertEqual(self.api.items(self.path("batch/v1", "Job")), [])

    def test_the_definitions_are_installed(self):
        self.assertEqual(self.manual("tessera install-crds").count(" created\n"), 2)
        for name in OPTIONAL_DEFINITIONS:
            self.use_definition(name)

    def test_an_observer_follows_the_cluster(self):
        self.background("tessera serve --kubeconfig", self.on_our_port())
        self.await_server()
        watch = self.background("tessera rackmap --server")
        self.until("the first map", lambda: self.rack in watch.log.read_text())
        later = self.add_rack("b", 1)
        self.until("the new rack", lambda: later in watch.log.read_text())

    def test_a_standalone_server_mirrors_the_nodes(self):
        self.shell.env["TESSERA_SERVER"] = f"127.0.0.1:{self.shell.port}"
        self.background("tessera serve --data-dir /tmp/tessera 2>", self.on_our_port())
        self.await_server()
        pipeline = self.background("kubectl get nodes -w")
        self.until("three nodes", lambda: len(self.items("tessera get nodes")) == 3)
        pipeline.kill()
        self.api.delete(self.created.pop())
        self.manual("kubectl get nodes -o json")
        self.assertEqual(len(self.items("tessera get nodes")), 2)
