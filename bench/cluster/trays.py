# SPDX-License-Identifier: Apache-2.0
"""The objects that a GB200 tray brings: its Node, two ResourceSlices and eight DaemonSet pods."""

import uuid

from harness import manifests
from harness.api import Json

LABELS = 100
DAEMON_SETS = 8
DRIVERS = {
    "gpu.nvidia.com": ["gpu"] * manifests.GPUS_PER_NODE,
    "compute-domain.nvidia.com": ["channel", "daemon"],
}


def uid_of(name: str) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_DNS, name))


def host_of(tray: int) -> str:
    return "i-0" + uid_of(str(tray)).replace("-", "")[-16:]


def stored(item: Json, name: str) -> Json:
    """Adds what an API server adds."""
    item["metadata"].update(
        name=name, uid=uid_of(name), resourceVersion="1", creationTimestamp="2026-06-01T12:00:00Z"
    )
    return item


def node(tray: int, _: int) -> Json:
    (item,) = manifests.rack(f"r{tray // manifests.NODES_PER_RACK}", 1)
    labels = item["metadata"]["labels"]
    labels[manifests.HOST] = host_of(tray)
    for number in range(len(labels), LABELS):
        labels[f"feature.node.kubernetes.io/kernel-config.{number}"] = "true"
    return stored(item, host_of(tray))


def resource_slice(tray: int, part: int) -> Json:
    host, driver = host_of(tray), list(DRIVERS)[part]
    devices = []
    for number, kind in enumerate(DRIVERS[driver]):
        attributes = {"type": {"string": kind}, "uuid": {"string": uid_of(f"{host}{number}")}}
        devices.append({"name": f"{kind}-{number}", "attributes": attributes})
    pool = {"name": host, "generation": 1, "resourceSliceCount": 1}
    spec = {"nodeName": host, "driver": driver, "pool": pool, "devices": devices}
    item = manifests.manifest("resource.k8s.io/v1", "ResourceSlice", "", spec=spec)
    return stored(item, f"{host}-{driver}")


def daemon_pod(tray: int, part: int) -> Json:
    name = f"daemon-{part}"
    owner = manifests.manifest("apps/v1", "DaemonSet", name, "kube-system", metadata={"uid": name})
    body = manifests.template(name, "plain", 0, None, nodeName=host_of(tray))
    body["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "50m", "memory": "200Mi"}}
    item = manifests.child(owner, "v1", "Pod", "", body, {"pod-template-generation": "1"})
    return stored(item | {"status": {"phase": "Running"}}, f"{name}-{tray:06}")


# For the path of each list, this gives the objects per tray and the function that makes one.
COLLECTIONS = {
    "/api/v1/nodes": (1, node),
    "/apis/resource.k8s.io/v1/resourceslices": (len(DRIVERS), resource_slice),
    "/api/v1/pods": (DAEMON_SETS, daemon_pod),
}
