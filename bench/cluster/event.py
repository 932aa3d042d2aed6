# SPDX-License-Identifier: Apache-2.0
"""The row `event`: the processor time for a change of one pod, in a small and a large gang."""

from flood import create_all, flood
from harness import manifests
from harness.api import MERGE_PATCH, Json
from harness.polling import pause, until
from harness.replica import Replica
from stage import ELECTION, GANGS, NAMESPACE, PODS, Stage

SIZES = (100, 10_000)
EVENTS = 2000


def status(ready: bool) -> Json:
    return {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}]}}


def ready_column(stage: Stage) -> str:
    return str(stage.api.items(GANGS)[0]["status"].get("ready"))


def milliseconds_per_event(stage: Stage, size: int) -> float:
    job = stage.api.create(manifests.job(NAMESPACE, "gang", size, "bind", gpus=0, level=None))
    template = job["spec"]["template"]
    pods = (
        manifests.child(job, "v1", "Pod", f"gang-{rank}", template, {manifests.INDEX: str(rank)})
        for rank in range(size)
    )
    create_all(stage.api, pods)
    paths = [f"{PODS}/gang-{rank}/status" for rank in range(size)]
    with (
        stage.stopwatch(size, "bind") as released,
        Replica(stage.plane).serve(leaderElection=ELECTION) as replica,
    ):
        released(replica.process)
        flood(stage.api, (("PATCH", path, status(True)) for path in paths))
        until("ready pods", lambda: ready_column(stage) == f"{size}/{size}", 120)
        stage.wait_until_idle(replica.process)
        before = replica.process.cpu_seconds()
        for number in range(EVENTS):
            path, body = paths[number // 2 % size], status(number % 2 == 1)
            stage.api.call("PATCH", path, body, MERGE_PATCH)
            pause(0.005)  # Events that arrive together would share their cost.
        stage.wait_until_idle(replica.process)
        seconds = replica.process.cpu_seconds() - before
    stage.clear()
    return 1000 * seconds / EVENTS


def event(stage: Stage) -> None:
    print(f"event: {EVENTS} changes of a pod's readiness in a running gang")
    costs = [milliseconds_per_event(stage, size) for size in SIZES]
    for size, cost in zip(SIZES, costs, strict=True):
        print(f"  {size:5} pods      {cost:7.2f} ms of processor time for each")
    print(f"  ratio           {costs[1] / costs[0]:7.2f} times the small gang (target 2)")
