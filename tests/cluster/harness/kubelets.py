# SPDX-License-Identifier: Apache-2.0
"""Simulates the kubelets of all nodes."""

import queue
import threading
from collections import defaultdict
from collections.abc import Iterable

from .api import STRATEGIC_PATCH, UNREACHABLE, Api, ApiError, Json
from .manifests import GPU, GPUS_PER_NODE, has_ended, node_of


class Kubelets:
    """Starts bound pods and removes terminating ones. A pod runs until `finish` is called.

    A pod that is bound to a node without enough free GPUs fails, as it would under a real kubelet,
    and `overbooked` maps the node to that pod. One watch shows all pods in the order of their
    changes, so even a brief overbooking is seen.
    """

    def __init__(self, api: Api) -> None:
        self.overbooked: dict[str, str] = {}
        self.capacity: dict[str, int] = {}  # These nodes have an unusual number of GPUs.
        self.slow: set[str] = set()  # Pods with these uids terminate only when `remove` is called.
        self._api = api
        self._lock = threading.RLock()
        self._pods: dict[str, Json] = {}
        self._gpus: dict[str, dict[str, int]] = defaultdict(dict)  # by node and pod uid
        self._writes: queue.Queue[tuple[Json, str]] = queue.Queue()
        self._stopped = threading.Event()

    def __enter__(self) -> Kubelets:
        for loop in (self._follow, self._write):
            threading.Thread(target=loop, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()

    def pods(self, namespace: str, app: str | None = None) -> list[Json]:
        """Returns the pods that have not ended, optionally only those with that label `app`."""
        with self._lock:
            pods = [pod for pod in self._pods.values() if not has_ended(pod)]
        pods = [pod for pod in pods if pod["metadata"]["namespace"] == namespace]
        return [pod for pod in pods if app in (None, pod["metadata"].get("labels", {}).get("app"))]

    def finish(self, pods: Iterable[Json]) -> None:
        for pod in pods:
            self._writes.put((pod, "Succeeded"))

    def remove(self, pod: Json) -> None:
        self._writes.put((pod, "Gone"))

    def _follow(self) -> None:
        while not self._stopped.is_set():
            try:
                listed = self._api.get("/api/v1/pods")
                self._replace(listed["items"])
                query = f"resourceVersion={listed['metadata']['resourceVersion']}"
                for event in self._api.watch("/api/v1/pods", query):
                    seen = self._forget if event["type"] == "DELETED" else self._update
                    with self._lock:
                        seen(event["object"])
            except (ApiError, ValueError, *UNREACHABLE):
                self._stopped.wait(0.2)

    def _replace(self, pods: list[Json]) -> None:
        """A list has no order of events, so it frees GPUs before it takes any."""
        live = {pod["metadata"]["uid"] for pod in pods if not has_ended(pod)}
        with self._lock:
            for uid in self._pods.keys() - live:
                self._forget(self._pods[uid])
            for pod in pods:
                self._update(pod)

    def _forget(self, pod: Json) -> None:
        self._pods.pop(pod["metadata"]["uid"], None)
        self._gpus[node_of(pod)].pop(pod["metadata"]["uid"], None)

    def _update(self, pod: Json) -> None:
        uid, node = pod["metadata"]["uid"], node_of(pod)
        before, self._pods[uid] = self._pods.get(uid), pod
        if not node:
            return
        if has_ended(pod):
            self._gpus[node].pop(uid, None)
        elif not (before and node_of(before)):
            self._admit(pod)
        if uid in self.slow:
            return
        if pod["metadata"].get("deletionGracePeriodSeconds") or (
            "deletionTimestamp" in pod["metadata"] and not has_ended(pod)
        ):
            self.remove(pod)

    def _admit(self, pod: Json) -> None:
        limits = (each["resources"].get("limits", {}) for each in pod["spec"]["containers"])
        wanted, held = sum(int(limit.get(GPU, 0)) for limit in limits), self._gpus[node_of(pod)]
        if sum(held.values()) + wanted > self.capacity.get(node_of(pod), GPUS_PER_NODE):
            self.overbooked[node_of(pod)] = pod["metadata"]["name"]
            self._writes.put((pod, "Failed"))
        else:
            held[pod["metadata"]["uid"]] = wanted
            self._writes.put((pod, "Running"))

    def _write(self) -> None:
        """One thread writes, so the phases of a pod arrive in order."""
        while True:
            pod, phase = self._writes.get()
            meta = pod["metadata"]
            path = f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}"
            identity = {"uid": meta["uid"]}
            if not has_ended(self._pods.get(meta["uid"], pod)):
                ready = {"type": "Ready", "status": str(phase == "Running")}
                status = {"phase": "Failed" if phase == "Gone" else phase, "conditions": [ready]}
                self._retry("PATCH", f"{path}/status", {"metadata": identity, "status": status})
            if phase == "Gone":
                self._retry("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": identity})

    def _retry(self, method: str, path: str, body: Json) -> None:
        media = STRATEGIC_PATCH if method == "PATCH" else "application/json"
        while self._api.code(method, path, body, media) in (0, 429, 500, 503, 504):
            if self._stopped.wait(0.2):
                return
