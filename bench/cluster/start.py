# SPDX-License-Identifier: Apache-2.0
"""The row `start`: from the start of the process to /readyz, on a cluster full of pods."""

import re
import time
from urllib.parse import quote

from flood import create_all
from harness.api import Api
from harness.manifests import manifest, template
from harness.replica import Replica
from stage import ELECTION, NAMESPACE, Stage

PODS_PER_NODE = 10
MOST_PODS = 50_000


def read_pages(api: Api, path: str) -> None:
    """Lists in pages of 500, as Tessera does, without parsing the items."""
    token = b""
    while True:
        page = api.send("GET", f"{path}?limit=500&continue={quote(token)}")
        if not (more := re.search(rb'"continue":"([^"]+)"', page)):
            return
        token = more[1]


def start(stage: Stage) -> None:
    """It leaves its pods behind, so it is the last row."""
    nodes = (stage.nodes * PODS_PER_NODE)[:MOST_PODS]
    print(f"start: {len(nodes)} bound pods")
    pods = (template("web", "plain", gpus=0, level=None, nodeName=node) for node in nodes)
    named = (manifest("v1", "Pod", f"web-{i}", NAMESPACE, **pod) for i, pod in enumerate(pods))
    create_all(stage.api, named)
    stage.wait_until_idle()
    began = time.monotonic()
    for path in ("/api/v1/nodes", "/api/v1/pods"):
        read_pages(stage.api, path)
    lists = time.monotonic() - began
    print(f"  plain lists     {lists:7.2f} s")
    stage.wait_until_idle()
    began = time.monotonic()
    with Replica(stage.plane).serve(leaderElection=ELECTION) as replica:
        process = replica.wait_until_ready().process
        ready, cpu = time.monotonic() - began, process.cpu_seconds()
        print(f"  Tessera ready   {ready:7.2f} s, with {cpu:.2f} s of processor time")
        print(f"  ratio           {ready / lists:7.2f} times the lists (target 1.5)")
        stage.wait_until_idle(process)
        print(f"  peak RSS        {process.peak_mib():7.0f} MiB (target 500)")
