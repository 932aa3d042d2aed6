# SPDX-License-Identifier: Apache-2.0
"""The cluster that a row measures, and the stopwatch for its pods."""

import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager
from dataclasses import dataclass

from flood import create_all, flood
from harness import chart, manifests
from harness.api import Json, collection_path
from harness.control_plane import ControlPlane
from harness.polling import pause, until
from harness.programs import Process
from harness.replica import LEASE

NAMESPACE = "bench"
PODS = collection_path("v1", "Pod", NAMESPACE)
JOBS = collection_path("batch/v1", "Job", NAMESPACE)
GANGS = collection_path("tessera.dev/v1alpha1", "Gang", NAMESPACE)
GANG_SIZE = 16
METADATA_ONLY = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
# A saturated API server must not cost the leader its Lease.
ELECTION = {"leaseDuration": "60s", "retryPeriod": "2s"}


@dataclass
class Releases:
    """When the first and the last pod were released, on the clock of time.monotonic."""

    first: float
    last: float
    count: int

    def per_second(self) -> float:
        return (self.count - 1) / (self.last - self.first)


class Stage:
    """No kubelet runs, and the controllers and kube-scheduler run only where a row starts them."""

    def __init__(self, plane: ControlPlane, nodes: int) -> None:
        self.plane = plane
        self.api = plane.api
        chart.install(plane)
        plane.add_namespace(NAMESPACE)
        numbers = range(nodes // manifests.NODES_PER_RACK)
        racks = [manifests.rack(f"r{number:03}", zone=f"zone-{number // 8}") for number in numbers]
        create_all(self.api, (node for rack in racks for node in rack))
        self.nodes: list[str] = [node["metadata"]["name"] for rack in racks for node in rack]

    def add_gangs(self, count: int, way: str, queue: str | None = None) -> None:
        """Creates Jobs and their pods, of one GPU each, as the Job controller would."""
        names = (f"gang-{number}" for number in range(count))
        create_all(
            self.api, (manifests.job(NAMESPACE, n, GANG_SIZE, way, queue, gpus=1) for n in names)
        )
        pods = []
        for job in self.api.items(JOBS):
            job |= {"apiVersion": "batch/v1", "kind": "Job"}
            for index in range(GANG_SIZE):
                name, labels = f"{job['metadata']['name']}-{index}", {manifests.INDEX: str(index)}
                pods.append(
                    manifests.child(job, "v1", "Pod", name, job["spec"]["template"], labels)
                )
        create_all(self.api, pods)

    def clear(self) -> None:
        for path in (JOBS, GANGS, LEASE):
            self.api.delete(path)
        names = [pod["metadata"]["name"] for pod in self.api.items(PODS)]
        flood(self.api, (("DELETE", f"{PODS}/{name}", {"gracePeriodSeconds": 0}) for name in names))

    def wait_until_idle(self, *others: Process) -> None:
        """Waits until the control plane and `others` use less than a fifth of a core."""
        processes = [*self.plane.processes.values(), *others]

        def idle() -> bool:
            before = sum(process.cpu_seconds() for process in processes)
            pause(0.3)
            return sum(process.cpu_seconds() for process in processes) - before < 0.06

        until("an idle control plane", idle, 120)

    @contextmanager
    def stopwatch(self, count: int, way: str) -> Iterator[Callable[..., Releases]]:
        """Watches from now on. The function that it yields waits for `count` releases, and
        fails if one of the processes that it is given ends.

        Every contender is timed by this same watch, which asks for metadata only to stay cheap.
        """
        version = self.api.get(f"{PODS}?limit=1")["metadata"]["resourceVersion"]
        query = "timeoutSeconds=300"
        if way != "gate":
            query += "&fieldSelector=spec.nodeName!%3D"

        def released(pod: Json) -> bool:
            return way != "gate" or manifests.GATE["name"] in pod["metadata"].get("annotations", {})

        def watch() -> Releases:
            times: dict[str, float] = {}
            seen, deadline = version, time.monotonic() + 300
            # The API server ends a watch whose reader falls behind.
            while time.monotonic() < deadline:
                for event in self.api.watch(PODS, f"{query}&resourceVersion={seen}", METADATA_ONLY):
                    metadata = event["object"]["metadata"]
                    seen = metadata["resourceVersion"]
                    if released(event["object"]):
                        times.setdefault(metadata["uid"], time.monotonic())
                    if len(times) == count:
                        return Releases(min(times.values()), max(times.values()), count)
            raise RuntimeError(f"only {len(times)} of {count} pods were released")

        pool = ThreadPoolExecutor(1)
        watched = pool.submit(watch)
        pool.shutdown(wait=False)

        def result(*processes: Process) -> Releases:
            while not wait([watched], timeout=1).done:
                for process in processes:
                    process.require_alive()
            return watched.result()

        yield result
