# SPDX-License-Identifier: Apache-2.0
"""Runs jobs through examples/runner. The argument is the program."""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TESSERA = sys.argv.pop()
EXAMPLE = Path("examples/runner")
COMMAND = """[sh, -c, 'echo "rank $RANK runs on $NODE"']"""
QUEUE = {"kueue.x-k8s.io/queue-name": "gpu"}


def template_of(*containers):
    resources = {"limits": {"nvidia.com/gpu": 1}}
    all_containers = [
        {"name": name, "command": ["sh", "-c", f"echo $JOB $RANK {name}"], "resources": resources}
        for name in containers
    ]
    return {"spec": {"containers": all_containers}}


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return str(probe.getsockname()[1])


class Runner(unittest.TestCase):
    def setUp(self):
        signal.signal(signal.SIGALRM, lambda *_: self.fail("the test hangs"))
        signal.alarm(60)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.address, port = "127.0.0.1:" + free_port(), free_port()
        config = (EXAMPLE / "config.yaml").read_text().replace("7280", port)
        config += f"server: {{address: '{self.address}', metricsAddress: ''}}"
        (folder / "config").write_text(config)
        self.lines = self.start(
            sys.executable, EXAMPLE / "runner.py", "http://" + self.address, port
        )
        log = self.start(TESSERA, "serve", f"--config={folder}/config", f"--data-dir={folder}/data")
        next(line for line in log if "ready at" in line)
        self.ask("apply", "-f", "examples/gb200/cluster")

    def start(self, *command):
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        process = self.enterContext(subprocess.Popen(command, **options))
        self.addCleanup(process.terminate)
        return map(str.strip, process.stdout)

    def ask(self, *words, text=None):
        return subprocess.check_output([TESSERA, *words, "-s", self.address], input=text, text=True)

    def submit(self, command):
        self.apply((EXAMPLE / "hello.yaml").read_text().replace(COMMAND, command))

    def apply(self, text):
        self.ask("apply", "-f", "-", text=text)
        self.assertEqual(next(self.lines), "admit hello")

    def apply_object(self, version, kind, spec):
        metadata = {"name": "hello", "namespace": "ml", "labels": QUEUE}
        self.apply(
            json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
        )

    def ends_as(self, condition, kind="job"):
        self.assertEqual(next(self.lines), "end hello")
        self.assertIn(condition, self.ask("get", kind + "/hello", "-n", "ml"))
        self.assertIn("Finished", self.ask("get", "workloads", "-n", "ml"))

    def test_a_job_runs_to_its_end(self):
        self.submit(COMMAND)
        for rank, line in enumerate(sorted(next(self.lines) for _ in range(2))):
            self.assertRegex(line, f"rank {rank} runs on .")
        self.ends_as("Complete")

    def test_every_completion_and_container_of_a_jobset_runs(self):
        workers = {"parallelism": 2, "completions": 3, "template": template_of("a")}
        jobs = [
            {"name": "w", "replicas": 2, "template": {"spec": workers}},
            {"name": "w-0", "template": {"spec": {"template": template_of("b", "c")}}},
        ]
        self.apply_object("jobset.x-k8s.io/v1alpha2", "JobSet", {"replicatedJobs": jobs})
        expected = [f"hello-w-{job} {rank} a" for job in range(2) for rank in range(3)]
        expected += ["hello-w-0-0 0 b", "hello-w-0-0 0 c"]
        self.assertCountEqual([next(self.lines) for _ in expected], expected)
        self.ends_as("Complete", "jobset")

    def test_another_kind_is_refused_and_gives_its_nodes_back(self):
        replicas = {"Master": {"replicas": 1, "template": template_of("pytorch")}}
        self.apply_object("kubeflow.org/v1", "PyTorchJob", {"pytorchReplicaSpecs": replicas})
        self.assertIn("cannot run a PyTorchJob", next(self.lines))
        self.assertEqual(next(self.lines), "evict hello")

    def test_one_failed_pod_fails_the_job(self):
        self.submit("[sh, -c, 'test $RANK = 0 && tail -f /dev/null']")
        self.ends_as("Failed")

    def test_an_evicted_job_is_stopped_and_starts_again(self):
        self.submit("[sh, -c, 'echo $$; exec tail -f /dev/null']")
        processes = [int(next(self.lines)) for _ in range(2)]
        self.ask("suspend", "job/hello", "-n", "ml")
        self.assertEqual(next(self.lines), "evict hello")
        self.ask("resume", "job/hello", "-n", "ml")
        self.assertEqual(next(self.lines), "admit hello")
        self.assertFalse([each for each in processes if os.path.exists(f"/proc/{each}")])
        self.assertNotIn(int(next(self.lines)), processes)
        self.assertNotIn(int(next(self.lines)), processes)

    def test_a_job_without_a_program_gives_its_nodes_back(self):
        self.submit("[no-such-program]")
        self.assertIn("cannot start", next(self.lines))
        self.assertEqual(next(self.lines), "evict hello")


unittest.main()
