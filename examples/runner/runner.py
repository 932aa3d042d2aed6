#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the pods of the Jobs and JobSets that a standalone server admits, as local processes.

Usage: runner.py SERVER_URL PORT
Whoever may submit a Job can run any command as you, so use it only on your own machine.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from urllib.error import HTTPError

KINDS = {
    "Job": ("batch/v1", "Complete"),
    "JobSet": ("jobset.x-k8s.io/v1alpha2", "Completed"),
}


class Slot:
    """Runs one pod after the other on its node, until their Job has no completion left."""

    def __init__(self, job: str, template: Any, node: str, ranks: Iterator[int]) -> None:
        self.job, self.node, self.ranks = job, node, ranks
        self.containers = template["spec"]["containers"]
        self.processes: list[subprocess.Popen[bytes]] = []
        if "initContainers" in template["spec"]:
            raise ValueError("this runner cannot run initContainers")
        for container in self.containers:
            if not shutil.which(container["command"][0]):
                raise ValueError("there is no program " + container["command"][0])

    def advance(self) -> str:
        """Starts the next pod if it is time. Returns Running, Failed or Done."""
        codes = [process.poll() for process in self.processes]
        if any(codes) or None in codes:
            return "Failed" if any(codes) else "Running"
        if (rank := next(self.ranks, None)) is None:
            return "Done"
        self.processes = []
        for container in self.containers:
            variables = {each["name"]: each.get("value", "") for each in container.get("env", [])}
            variables |= {"JOB": self.job, "RANK": str(rank), "NODE": self.node}
            command = container["command"] + container.get("args", [])
            self.processes.append(
                subprocess.Popen(command, env=os.environ | variables, start_new_session=True)
            )
        return "Running"


running: dict[str, tuple[str, list[Slot]]] = {}  # by path: the condition of success, and the slots
handled: set[str] = set()


def call(path: str, patch: object = None) -> Any:
    request = urllib.request.Request(sys.argv[1] + path, method="PATCH" if patch else "GET")
    request.add_header("Content-Type", "application/merge-patch+json")
    request.data = json.dumps(patch).encode() if patch else None
    with urllib.request.urlopen(request, timeout=30) as response:
        return json.load(response)


def job_specs(owner: Any) -> dict[str, Any]:
    """Returns the spec of the Job, or of each child Job of the JobSet, by its name."""
    name, spec = owner["metadata"]["name"], owner["spec"]
    if owner["kind"] == "Job":
        return {name: spec}
    is_in_order = spec.get("startupPolicy", {}).get("startupPolicyOrder") == "InOrder"
    if is_in_order or any("dependsOn" in each for each in spec["replicatedJobs"]):
        raise ValueError("this runner cannot start Jobs in order")
    return {
        f"{name}-{each['name']}-{replica}": each["template"]["spec"]
        for each in spec["replicatedJobs"]
        for replica in range(each.get("replicas", 1))
    }


def start(path: str, success: str) -> None:
    specs = job_specs(call(path))
    ranks = {
        job: iter(range(spec.get("completions", spec.get("parallelism", 1))))
        for job, spec in specs.items()
    }
    slots = []
    for pod in call(path + "/pods")["items"]:
        job = pod["name"].rpartition("-")[0]
        slots.append(Slot(job, specs[job]["template"], pod.get("node", ""), ranks[job]))
    running[path] = (success, slots)


def stop(path: str) -> None:
    for slot in running.pop(path, ("", []))[1]:
        for process in slot.processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()


def follow(effect: Any) -> None:
    metadata = effect["workload"]["metadata"]
    owner = metadata.get("ownerReferences", [metadata])[0]
    kind, is_admitted = owner.get("kind", "Workload"), effect["what"] == "admit"
    print(effect["what"], owner["name"], flush=True)
    if kind in KINDS:
        version, success = KINDS[kind]
        path = f"/apis/{version}/namespaces/{metadata['namespace']}/{kind.lower()}s/{owner['name']}"
        stop(path)  # A second admit means that the hosts have changed.
        if is_admitted:
            start(path, success)
    elif is_admitted:
        raise ValueError(f"this runner cannot run a {kind}")


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        effect = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            if effect["id"] not in handled:
                follow(effect)
            handled.add(effect["id"])
            self.send_response_only(204)
        except (KeyError, ValueError, HTTPError) as error:
            print("the job cannot start:", repr(error), flush=True)
            self.send_response_only(422)
            self.send_header("Tessera-Retry", "never")
        self.end_headers()


class Runner(HTTPServer):
    def service_actions(self) -> None:
        """Reports each job that has ended. If the server is away, the next call tries again."""
        for path, (success, slots) in list(running.items()):
            states = {slot.advance() for slot in slots}
            if "Failed" in states or "Running" not in states:
                condition = {"type": "Failed" if "Failed" in states else success, "status": "True"}
                with contextlib.suppress(OSError):
                    call(path + "/status", {"status": {"conditions": [condition]}})
                    stop(path)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt):
        Runner(("127.0.0.1", int(sys.argv[2])), Receiver).serve_forever(0.2)
    for path in list(running):
        stop(path)
