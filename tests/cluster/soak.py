# SPDX-License-Identifier: Apache-2.0
"""Runs random Jobs with preemption and backfill while nodes, the leader and the API server fail.

Small Jobs always wait, and a service with a disruption budget runs beside the Jobs.
"""

import argparse
import random
import signal
import sys
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass

from harness import chart, manifests
from harness.api import STRATEGIC_PATCH, ApiError, Json, collection_of, collection_path, path_of
from harness.control_plane import ControlPlane, control_plane
from harness.kubelets import Kubelets
from harness.polling import pause, until
from harness.programs import tessera_binary
from harness.replica import Replica

NAMESPACE = "soak"
GANGS = collection_path("tessera.dev/v1alpha1", "Gang", NAMESPACE)
RACKS, RACK_SIZE = 4, 8
MOST_JOBS = 24  # These ask for twice the cluster, so some wait long enough to get a reservation.
# Kubernetes' own controllers can take a minute to recover from a restart of the API server.
STALL_SECONDS = 180
DEPOSED = 5
BACKLOG = 2  # This many Jobs of one pod always wait.
SERVICE_PODS = 4
UNREACHABLE = {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}
COUNTS = ["gangs", "pods", "kills", "pauses", "restarts", "node failures", "reboots"]
EVENTS = ["Preempted", "Reserved", "NodeReplaced", "NodeFailures", "EvictionCancelled"]
FAULTS = ["overbooked nodes", "half-released gangs", "gangs that fit but never started"]


@dataclass
class Gang:
    path: str
    size: int
    seconds: float  # how long it runs
    started: float | None = None


class Soak:
    def __init__(self, plane: ControlPlane, kubelets: Kubelets, seed: int) -> None:
        self.plane = plane
        self.kubelets = kubelets
        self.random = random.Random(seed)
        self.counts: Counter[str] = Counter()
        self.gangs: dict[str, Gang] = {}
        self.replicas: list[Replica] = []
        self.paused: dict[Replica, float] = {}  # when each continues
        self.failed_nodes: dict[str, float] = {}  # This holds the time at which each returns.
        self.tainted_nodes: dict[str, float] = {}  # Each loses its taint at this time.

    def submit(self, largest: int = RACK_SIZE) -> None:
        """Every Job fits an empty rack, so every Job must start in the end."""
        name, size = f"job-{self.counts['gangs']}", self.random.randint(1, largest)
        way = self.random.choice(["gate", "bind", "suspend"])
        job = manifests.job(
            NAMESPACE, name, size, way, "main", gpus=self.random.choice([1, 2, 4, 4])
        )
        job["spec"]["backoffLimit"] = 1000
        if self.random.random() < 0.2:
            job["spec"]["template"]["spec"]["priorityClassName"] = "urgent"
        seconds = self.random.uniform(2, 20)
        if self.random.random() < 0.8:
            limit = str(round(seconds) + 2)
            job["metadata"]["labels"]["kueue.x-k8s.io/max-exec-time-seconds"] = limit
        self.plane.api.create(job)
        self.gangs[name] = Gang(path_of(job), size, seconds)
        self.counts.update(gangs=1, pods=size)

    def refill_backlog(self) -> None:
        waiting = sum(gang.size == 1 and gang.started is None for gang in self.gangs.values())
        if waiting < BACKLOG:
            self.submit(largest=1)

    def cancel(self) -> None:
        self.plane.api.delete(self.gangs.pop(self.random.choice(list(self.gangs))).path)

    def succeeded(self, gang: Gang) -> int:
        return int(self.plane.api.get(gang.path)["status"].get("succeeded", 0))

    def finish_due_gangs(self) -> bool:
        """Only a gang that runs whole can finish. Returns whether a Job has completed.

        The Job controller does not count a pod that succeeds while it is being deleted. Its rank
        runs again, so a Job is followed until the controller has counted all ranks.
        """
        before = len(self.gangs)
        for name, gang in list(self.gangs.items()):
            is_due = gang.started is not None and time.monotonic() > gang.started + gang.seconds
            left = gang.size - (self.succeeded(gang) if is_due else 0)
            pods = list(filter(manifests.is_running, self.kubelets.pods(NAMESPACE, name)))
            if left == 0:
                expiry = {"spec": {"ttlSecondsAfterFinished": 10}}
                self.plane.api.call("PATCH", self.gangs.pop(name).path, expiry, STRATEGIC_PATCH)
            elif len(pods) == left:
                gang.started = gang.started or time.monotonic()
                if is_due:
                    self.kubelets.finish(pods)
        return len(self.gangs) < before

    def keep_two_replicas(self) -> None:
        """A new replica has an empty data folder, like a new pod."""
        for replica in list(self.replicas):
            if replica in self.paused and time.monotonic() > self.paused[replica]:
                replica.process.child.send_signal(signal.SIGCONT)
                del self.paused[replica]
            if replica.process.child.poll() in (DEPOSED, -signal.SIGKILL):
                self.replicas.remove(replica)
            else:
                replica.process.require_alive()
        while len(self.replicas) < 2:
            replica = Replica(self.plane)
            config = self.plane.kubeconfig(
                replica.folder.name, {"token": self.plane.token("tessera")}
            )
            self.replicas.append(replica.serve(f"--kubeconfig={config}", "--profile=backfill"))

    def set_ready(self, node: str, status: str) -> None:
        body = {"status": {"conditions": [{"type": "Ready", "status": status}]}}
        self.plane.api.call("PATCH", f"/api/v1/nodes/{node}/status", body, STRATEGIC_PATCH)

    def set_taints(self, node: str, *taints: Json) -> None:
        self.plane.api.patch(manifests.manifest("v1", "Node", node), {"spec": {"taints": taints}})

    def fail_node(self) -> None:
        """Marks a node that is in use as unreachable, and deletes its pods.

        Half of these nodes reboot, and keep their taint for a moment after they are ready again.
        """
        pods = list(filter(manifests.is_running, self.kubelets.pods(NAMESPACE)))
        if not pods:
            return
        node = manifests.node_of(self.random.choice(pods))
        self.set_ready(node, "Unknown")
        self.failed_nodes[node] = time.monotonic() + self.random.uniform(5, 40)
        if self.random.random() < 0.5:
            self.set_taints(node, UNREACHABLE)
            self.tainted_nodes[node] = self.failed_nodes[node] + self.random.uniform(1, 5)
            self.counts["reboots"] += 1
        for pod in pods:
            if manifests.node_of(pod) == node:
                self.plane.api.delete(path_of(pod | {"apiVersion": "v1", "kind": "Pod"}))
        self.counts["node failures"] += 1

    def repair_nodes(self) -> None:
        for node, due in list(self.failed_nodes.items()):
            if time.monotonic() > due:
                self.set_ready(node, "True")
                del self.failed_nodes[node]
        for node, due in list(self.tainted_nodes.items()):
            if time.monotonic() > due:
                self.set_taints(node)
                del self.tainted_nodes[node]

    def reactivate_gangs(self) -> None:
        """A fault can delay a gang past its time limit, and Tessera may then deactivate it."""
        with suppress(ApiError):  # Gangs are not served just after a restart of the API server.
            for gang in self.plane.api.items(GANGS):
                if not gang["spec"]["active"]:
                    self.plane.api.patch(gang, {"spec": {"active": True}})

    def disturb(self) -> None:
        """Submits a Job first, so that the fault tends to hit a gang that is being released."""
        [fault] = self.random.choices(["kills", "pauses", "restarts"], [5, 5, 1])
        leaders = [each for each in self.replicas if each not in self.paused and each.leads()]
        if not leaders:
            return
        self.submit()
        pause(self.random.uniform(0, 0.2))
        if fault == "kills":
            leaders[0].process.kill()
        elif fault == "pauses":
            leaders[0].process.child.send_signal(signal.SIGSTOP)
            self.paused[leaders[0]] = time.monotonic() + self.random.uniform(1, 8)
        else:
            self.plane.stop("kube-apiserver")
            self.plane.start_apiserver()
        self.counts[fault] += 1

    def run(self, seconds: float) -> None:
        end, next_fault = time.monotonic() + seconds, time.monotonic() + 10
        while time.monotonic() < end:
            self.keep_two_replicas()
            self.repair_nodes()
            self.reactivate_gangs()
            self.finish_due_gangs()
            self.refill_backlog()
            if sum(gang.size > 1 for gang in self.gangs.values()) < MOST_JOBS:
                self.submit()
            elif self.random.random() < 0.03:
                self.cancel()
            if self.random.random() < 0.02:
                self.fail_node()
            if time.monotonic() > next_fault:
                self.disturb()
                next_fault = time.monotonic() + self.random.uniform(5, 25)
            pause(0.5)

    def settle(self) -> None:
        """Lets the remaining gangs finish, and counts those that do not."""
        progress = time.monotonic()
        while self.gangs and time.monotonic() < progress + STALL_SECONDS:
            self.keep_two_replicas()
            self.repair_nodes()
            self.reactivate_gangs()
            if self.finish_due_gangs():
                progress = time.monotonic()
            pause(0.5)
        for name, gang in self.gangs.items():
            released = sum(map(manifests.is_released, self.kubelets.pods(NAMESPACE, name)))
            print(f"{name} is stuck with {released} of {gang.size} pods released")
            for command in (["describe", "job", name], ["get", "pods", f"-ljob-name={name}"]):
                print(self.plane.client("kubectl", *command, "-n", NAMESPACE))
            self.counts[FAULTS[1] if 0 < released < gang.size else FAULTS[2]] += 1
        if self.gangs:
            print(self.plane.client("kubectl", "get", "gangs", "-owide", "-n", NAMESPACE))
        for node, pod in self.kubelets.overbooked.items():
            print(f"{pod} overbooked {node}")
        self.counts[FAULTS[0]] = len(self.kubelets.overbooked)
        events = self.plane.api.items(collection_path("v1", "Event", NAMESPACE))
        self.counts.update(event["reason"] for event in events)


def add_queue(plane: ControlPlane) -> None:
    for item in manifests.preempting_queue(NAMESPACE, RACKS * RACK_SIZE * manifests.GPUS_PER_NODE):
        if item["kind"] != "PriorityClass":
            scope = "Namespaced" if "namespace" in item["metadata"] else "Cluster"
            plane.api.create(manifests.definition(item["apiVersion"], item["kind"], scope))
        create_once_served(plane, item)


def create_once_served(plane: ControlPlane, item: Json) -> None:
    until(item["kind"], lambda: plane.api.code("POST", collection_of(item), item) // 100 == 2)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    tessera_binary()
    print(f"Soaking for {options.minutes:g} minutes with seed {options.seed}.", flush=True)
    with control_plane() as plane, Kubelets(plane.api) as kubelets:
        chart.install(plane)
        plane.start_controllers()
        plane.start_scheduler()
        plane.add_namespace(NAMESPACE)
        add_queue(plane)
        for number in range(RACKS):
            for node in manifests.rack(f"rack-{number}", RACK_SIZE):
                plane.api.create(node)
        service = plane.api.create(manifests.deployment(NAMESPACE, "web", SERVICE_PODS))
        plane.api.create(manifests.budget(NAMESPACE, "web", SERVICE_PODS - 1))
        soak = Soak(plane, kubelets, options.seed)
        try:
            soak.run(60 * options.minutes)
            plane.api.delete(path_of(service))  # It may have a pod in every rack.
            # After a restart of the API server, the Job controller can miss the creation of a
            # pod that is then deleted. It creates no other pod until it is restarted too.
            plane.stop("kube-controller-manager")
            plane.start_controllers()
            soak.settle()
        finally:
            for replica in soak.replicas:
                replica.stop()
    for name in COUNTS + EVENTS + FAULTS:
        print(f"{soak.counts[name]:6}  {name}")
    return int(any(soak.counts[name] for name in FAULTS))


if __name__ == "__main__":
    sys.exit(main())
