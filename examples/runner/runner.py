#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the pods of the Jobs that a standalone server admits, as processes of this machine.

Usage: runner.py SERVER_URL PORT
Whoever may submit a Job can run any command as you, so use it only on your own machine.
"""

import contextlib
import json
import os
import signal
import subprocess
import sys
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

running: dict[str, list[subprocess.Popen[bytes]]] = {}  # The keys are the paths of Jobs.
handled: set[str] = set()


def call(path: str, patch: object = None) -> Any:
    request = urllib.request.Request(sys.argv[1] + path, method="PATCH" if patch else "GET")
    request.add_header("Content-Type", "application/merge-patch+json")
    request.data = json.dumps(patch).encode() if patch else None
    with urllib.request.urlopen(request, timeout=30) as response:
        return json.load(response)


def start(job: str) -> None:
    container = call(job)["spec"]["template"]["spec"]["containers"][0]
    command = container["command"] + container.get("args", [])
    for pod in call(job + "/pods")["items"]:
        variables = os.environ | {"RANK": str(pod["rank"]), "NODE": pod.get("node", "")}
        process = subprocess.Popen(command, env=variables, start_new_session=True)
        running.setdefault(job, []).append(process)


def stop(job: str) -> None:
    for process in running.pop(job, []):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def follow(effect: Any) -> None:
    metadata = effect["workload"]["metadata"]
    owner = metadata.get("ownerReferences", [metadata])[0]
    job = f"/apis/batch/v1/namespaces/{metadata['namespace']}/jobs/{owner['name']}"
    print(effect["what"], owner["name"], flush=True)
    if owner.get("kind") == "Job":
        stop(job)  # A second admit means that the hosts have changed.
        if effect["what"] == "admit":
            start(job)


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        effect = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            if effect["id"] not in handled:
                follow(effect)
            handled.add(effect["id"])
            self.send_response_only(204)
        except (KeyError, FileNotFoundError, PermissionError, urllib.error.HTTPError) as error:
            print("the job cannot start:", repr(error), flush=True)
            self.send_response_only(422)
            self.send_header("Tessera-Retry", "never")
        self.end_headers()


class Runner(HTTPServer):
    def service_actions(self) -> None:
        """Reports each Job that has ended. If the server is away, the next call tries again."""
        for job, processes in list(running.items()):
            codes = [process.poll() for process in processes]
            if any(codes) or None not in codes:
                condition = {"type": "Failed" if any(codes) else "Complete", "status": "True"}
                with contextlib.suppress(OSError):
                    call(job + "/status", {"status": {"conditions": [condition]}})
                    stop(job)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt):
        Runner(("127.0.0.1", int(sys.argv[2])), Receiver).serve_forever(0.2)
    for path in list(running):
        stop(path)
