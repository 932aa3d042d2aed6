# SPDX-License-Identifier: Apache-2.0
"""The row `latency`: from the creation of a Job to the binding of its last pod."""

import statistics
import time

from harness.manifests import job
from harness.polling import until
from harness.programs import Process
from harness.replica import Replica
from stage import ELECTION, JOBS, NAMESPACE, PODS, Stage

SIZES = (16, 64)
REPEATS = 5


def median_ms(stage: Stage, way: str, size: int, *others: Process) -> float:
    """The first Job warms the caches and is not counted."""
    seconds = []
    for number in range(1 + REPEATS):
        stage.wait_until_idle(*others)
        with stage.stopwatch(size, way) as result:
            created = time.monotonic()
            stage.api.create(job(NAMESPACE, f"{way}-{size}-{number}", size, way, gpus=1))
            seconds.append(result(*others).last - created)

    def empty() -> bool:
        stage.api.delete(PODS)
        return not stage.api.items(PODS)

    stage.api.delete(JOBS)
    until("the pods to go", empty)
    return 1000 * statistics.median(seconds[1:])


def latency(stage: Stage) -> None:
    print(f"latency: a Job from its creation to its last binding, median of {REPEATS}")
    stage.plane.start_controllers()
    stage.plane.start_scheduler()
    alone = {size: median_ms(stage, "plain", size) for size in SIZES}
    for size in SIZES:
        print(f"  {size} pods, kube-scheduler alone {alone[size]:6.0f} ms")
    with Replica(stage.plane).serve(leaderElection=ELECTION) as replica:
        process = replica.wait_until_ready().process
        for size in SIZES:
            before = process.cpu_seconds()
            ours = median_ms(stage, "suspend", size, process)
            each = 1000 * (process.cpu_seconds() - before) / (size * (1 + REPEATS))
            print(
                f"  {size} pods, suspended, Tessera   {ours:6.0f} ms, {ours / alone[size]:.2f}"
                f" times (target 2); {each:.2f} ms of processor time a pod, deletion included"
            )
    stage.plane.stop("kube-scheduler")
    stage.plane.stop("kube-controller-manager")
    stage.clear()
