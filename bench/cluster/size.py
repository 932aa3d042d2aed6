# SPDX-License-Identifier: Apache-2.0
"""The row `size`: a start, a failover and a restart among GB200 trays."""

import os
import time

from harness.control_plane import control_plane
from harness.manifests import definition, preempting_queue
from harness.replica import Replica
from proxy import proxied_kubeconfig
from stage import ELECTION, GANG_SIZE, NAMESPACE, Stage

MIB = 2**20


def start(stage: Stage, replica: Replica, kubeconfig: str, name: str) -> None:
    """The processor time includes a scrape and thus the explaining engine."""
    began = time.monotonic()
    replica.serve("--kubeconfig", kubeconfig, leaderElection=ELECTION).wait_until_ready(1800)
    seconds = time.monotonic() - began
    replica.metrics()
    stage.wait_until_idle(replica.process)
    cpu, peak = replica.process.cpu_seconds(), replica.process.peak_mib()
    print(f"  {name:9}{seconds:6.1f} s, {cpu:6.2f} s of processor time, peak RSS {peak:.0f} MiB")


def fail_over(stage: Stage, leader: Replica, standby: Replica) -> None:
    before, began = standby.process.cpu_seconds(), time.monotonic()
    with stage.stopwatch(GANG_SIZE, "gate") as released:
        leader.process.child.terminate()
        stage.add_gangs(1, "gate", "main")
        seconds = released(standby.process).last - began
    peak = os.wait4(leader.process.child.pid, 0)[2].ru_maxrss / 1024
    stage.wait_until_idle(standby.process)
    cpu = standby.process.cpu_seconds() - before
    share = f"{100 * cpu / before:.1f} % of a start"
    print(f"  failover {seconds:6.1f} s, {cpu:6.2f} s of processor time, {share}")
    volume = sum(file.stat().st_size for file in (leader.folder / "data").iterdir()) / MIB
    print(f"  with a snapshot, peak RSS {peak:.0f} MiB and a volume of {volume:.0f} MiB")


def add_queue(stage: Stage) -> None:
    *of_kueue, _ = preempting_queue(NAMESPACE, GANG_SIZE)
    for item in of_kueue:
        scope = "Namespaced" if "namespace" in item["metadata"] else "Cluster"
        stage.api.create(definition(item["apiVersion"], item["kind"], scope))
    stage.plane.client("kubectl", "wait", "--for=condition=Established", "crd", "--all")
    for item in of_kueue:
        stage.api.create(item)


def size(trays: int) -> None:
    print(f"size: {trays} nodes with 100 labels, two ResourceSlices and eight DaemonSet pods each")
    with control_plane() as plane:
        stage = Stage(plane, 0)
        add_queue(stage)
        with proxied_kubeconfig(plane, trays) as kubeconfig, Replica(plane) as leader:
            start(stage, leader, str(kubeconfig), "leader")
            with Replica(plane) as standby:
                start(stage, standby, str(kubeconfig), "standby")
                fail_over(stage, leader, standby)
                start(stage, leader, str(kubeconfig), "restart")
