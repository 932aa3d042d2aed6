# SPDX-License-Identifier: Apache-2.0
"""The rows `bind` and `gate`: pods released a second, when all of them exist beforehand."""

from flood import Request, flood
from harness.api import Json
from harness.control_plane import SYSTEM
from harness.manifests import GATE, GPUS_PER_NODE, NODES_PER_RACK, manifest
from harness.replica import Replica
from stage import ELECTION, GANG_SIZE, PODS, Stage

MOST_GANGS = 125


def gang_count(stage: Stage) -> int:
    per_rack = NODES_PER_RACK * GPUS_PER_NODE // GANG_SIZE
    return min(MOST_GANGS, len(stage.nodes) // NODES_PER_RACK * per_rack)


def release_request(pod: Json, node: str, way: str) -> Request:
    """The request that Tessera sends to release a pod."""
    name = pod["metadata"]["name"]
    metadata = {key: pod["metadata"][key] for key in ("name", "uid", "resourceVersion")}
    metadata["annotations"] = {GATE["name"]: "ceiling"}
    if way == "bind":
        return "POST", f"{PODS}/{name}/binding", {"metadata": metadata, "target": {"name": node}}
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    affinity = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    spec = {"schedulingGates": None, "affinity": {"nodeAffinity": affinity}}
    return "PATCH", f"{PODS}/{name}", {"metadata": metadata, "spec": spec}


def ceiling(stage: Stage, way: str) -> float:
    stage.add_gangs(gang_count(stage), way)
    pods = stage.api.items(PODS)
    nodes = (stage.nodes[index // GPUS_PER_NODE] for index in range(len(pods)))
    requests = [release_request(pod, node, way) for pod, node in zip(pods, nodes, strict=True)]
    stage.wait_until_idle()
    with stage.stopwatch(len(pods), way) as result:
        flood(stage.api, requests)
        rate = result().per_second()
    stage.clear()
    return rate


def kube_scheduler(stage: Stage) -> float:
    stage.add_gangs(gang_count(stage), "plain")
    stage.wait_until_idle()
    with stage.stopwatch(gang_count(stage) * GANG_SIZE, "plain") as result:
        stage.plane.start_scheduler()
        rate = result().per_second()
    stage.plane.stop("kube-scheduler")
    stage.clear()
    return rate


def tessera(stage: Stage, way: str) -> float:
    """Tessera starts as a standby, so that its start and its releases are charged separately."""
    count = gang_count(stage) * GANG_SIZE
    stage.add_gangs(gang_count(stage), way)
    held = {"holderIdentity": "bench", "leaseDurationSeconds": 600}
    lease = manifest("coordination.k8s.io/v1", "Lease", "tessera", SYSTEM, spec=held)
    stage.api.create(lease)
    with Replica(stage.plane).serve(leaderElection=ELECTION) as replica:
        process = replica.wait_until_ready().process
        stage.wait_until_idle(process)
        start_cpu = process.cpu_seconds()
        with stage.stopwatch(count, way) as result:
            stage.api.patch(lease, {"spec": {"holderIdentity": ""}})
            rate = result(process).per_second()
        stage.wait_until_idle(process)
        each = 1000 * (process.cpu_seconds() - start_cpu) / count
        print(f"  Tessera         {rate:7.0f} pods/s, peak RSS {process.peak_mib():.0f} MiB")
        print(f"  processor time  {each:7.2f} ms a pod (target 1), and {start_cpu:.2f} s to start")
    stage.clear()
    return rate


def bind(stage: Stage) -> None:
    print(f"bind: {gang_count(stage)} gangs of {GANG_SIZE} pods with schedulerName: tessera")
    print(f"  kube-scheduler  {(baseline := kube_scheduler(stage)):7.0f} pods/s")
    print(f"  ceiling         {(most := ceiling(stage, 'bind')):7.0f} bindings/s")
    rate = tessera(stage, "bind")
    print(f"  ratio           {rate / baseline:7.2f} times kube-scheduler (target 3)")
    print(f"  ratio           {100 * rate / most:7.0f} % of the ceiling (target 80)")


def gate(stage: Stage) -> None:
    print(f"gate: {gang_count(stage)} gangs of {GANG_SIZE} pods with the scheduling gate")
    print(f"  ceiling         {(most := ceiling(stage, 'gate')):7.0f} patches/s")
    rate = tessera(stage, "gate")
    print(f"  ratio           {100 * rate / most:7.0f} % of the ceiling (target 80)")
