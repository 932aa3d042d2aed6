# SPDX-License-Identifier: Apache-2.0
"""Builds nodes and workloads, and reads pods."""

from typing import Any

from .api import Json, plural

ZONE = "topology.kubernetes.io/zone"
RACK = "nvidia.com/gpu.clique"
HOST = "kubernetes.io/hostname"
GPU = "nvidia.com/gpu"
GPUS_PER_NODE = 4
NODES_PER_RACK = 18
GATE = {"name": "tessera.dev/gang"}
QUEUE = "kueue.x-k8s.io/queue-name"
REQUIRED = "kueue.x-k8s.io/podset-required-topology"
INDEX = "batch.kubernetes.io/job-completion-index"

# What each way into Tessera adds to a pod's spec. "plain" pods belong to kube-scheduler.
WAYS: dict[str, Json] = {
    "gate": {"schedulingGates": [GATE]},
    "bind": {"schedulerName": "tessera"},
    "suspend": {},
    "plain": {},
}


def manifest(
    api_version: str, kind: str, name: str, namespace: str | None = None, **fields: Any
) -> Json:
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    metadata |= fields.pop("metadata", {})
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def rack(name: str, size: int = NODES_PER_RACK, zone: str = "zone-a", **spec: Any) -> list[Json]:
    """A node's name differs from its hostname label, so that mixing them up shows."""
    resources = {"cpu": "144", "memory": "960Gi", "pods": "110", GPU: str(GPUS_PER_NODE)}
    ready = {"type": "Ready", "status": "True"}
    status = {"capacity": resources, "allocatable": resources, "conditions": [ready]}
    nodes = []
    for number in range(1, size + 1):
        host = f"{name}-n{number:02}"
        metadata = {"labels": {ZONE: zone, RACK: name, HOST: host}}
        nodes.append(
            manifest("v1", "Node", f"{host}.node", metadata=metadata, spec=spec, status=status)
        )
    return nodes


def template(
    app: str, way: str, gpus: int = GPUS_PER_NODE, level: str | None = RACK, **spec: Any
) -> Json:
    """A pod template with the label `app`. Without GPUs the pod requests nothing at all."""
    resources = {"requests": {"cpu": "8"}, "limits": {GPU: str(gpus)}} if gpus else {}
    container = {"name": "main", "image": "example.invalid/app", "resources": resources}
    return {
        "metadata": {"labels": {"app": app}, "annotations": {REQUIRED: level} if level else {}},
        "spec": {"containers": [container], "restartPolicy": "Never", **WAYS[way], **spec},
    }


def job(
    namespace: str, name: str, size: int, way: str, queue: str | None = None, **pods: Any
) -> Json:
    """An indexed Job. `pods` are arguments of `template`."""
    queue = queue or ("main" if way == "suspend" else None)
    spec = {
        "parallelism": size,
        "completions": size,
        "completionMode": "Indexed",
        "backoffLimit": 0,
        "suspend": way == "suspend",
        "template": template(name, way, **pods),
    }
    metadata = {"labels": {QUEUE: queue} if queue else {}}
    return manifest("batch/v1", "Job", name, namespace, metadata=metadata, spec=spec)


def deployment(namespace: str, name: str, replicas: int) -> Json:
    """A Deployment whose gated pods are in the queue `main`."""
    pods = template(name, "gate", level=None, restartPolicy="Always")
    pods["metadata"]["labels"][QUEUE] = "main"
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pods}
    return manifest("apps/v1", "Deployment", name, namespace, spec=spec)


def budget(namespace: str, app: str, min_available: int) -> Json:
    spec = {"minAvailable": min_available, "selector": {"matchLabels": {"app": app}}}
    return manifest("policy/v1", "PodDisruptionBudget", app, namespace, spec=spec)


def preempting_queue(namespace: str, gpus: int) -> list[Json]:
    """The LocalQueue `main` with all its parts, and the PriorityClass `urgent`, which preempts."""
    quotas = [{"name": "cpu", "nominalQuota": "10000"}, {"name": GPU, "nominalQuota": str(gpus)}]
    group = {"coveredResources": ["cpu", GPU], "flavors": [{"name": "gb", "resources": quotas}]}
    preemption = {"withinClusterQueue": "LowerPriority"}
    queue = {"namespaceSelector": {}, "resourceGroups": [group], "preemption": preemption}
    levels = [{"nodeLabel": label} for label in (RACK, HOST)]
    flavor = {"nodeLabels": {ZONE: "zone-a"}, "topologyName": "racks"}
    kueue = "kueue.x-k8s.io/v1beta2"
    return [
        manifest(kueue, "Topology", "racks", spec={"levels": levels}),
        manifest(kueue, "ResourceFlavor", "gb", spec=flavor),
        manifest(kueue, "ClusterQueue", "team", spec=queue),
        manifest(kueue, "LocalQueue", "main", namespace, spec={"clusterQueue": "team"}),
        manifest("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=1000),
    ]


def child(owner: Json, api_version: str, kind: str, name: str, body: Json, labels: Json) -> Json:
    """An object that `owner` controls, made from a template `body` and further labels."""
    reference = {key: owner[key] for key in ("apiVersion", "kind")} | {"controller": True}
    reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
    given = body.get("metadata", {})
    metadata = given | {"labels": given.get("labels", {}) | labels, "ownerReferences": [reference]}
    namespace = owner["metadata"]["namespace"]
    return manifest(api_version, kind, name, namespace, metadata=metadata, spec=body["spec"])


def definition(api_version: str, kind: str, scope: str = "Namespaced") -> Json:
    """A CustomResourceDefinition without validation."""
    group, version = api_version.split("/")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": scope,
        "names": {"kind": kind, "plural": plural(kind)},
        "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
    }
    name = f"{plural(kind)}.{group}"
    metadata = {"annotations": {"api-approved.kubernetes.io": "unapproved, only for tests"}}
    return manifest(
        "apiextensions.k8s.io/v1", "CustomResourceDefinition", name, metadata=metadata, spec=spec
    )


def node_of(pod: Json) -> str:
    return str(pod["spec"].get("nodeName", ""))


def rack_of(pod: Json) -> str:
    return node_of(pod).rpartition("-n")[0]


def has_ended(pod: Json) -> bool:
    return pod["status"]["phase"] in ("Succeeded", "Failed")


def is_running(pod: Json) -> bool:
    return pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]


def is_released(pod: Json) -> bool:
    gated = GATE in pod["spec"].get("schedulingGates", [])
    return bool(node_of(pod)) or not (gated or pod["spec"]["schedulerName"] == "tessera")
