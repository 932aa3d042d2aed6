# SPDX-License-Identifier: Apache-2.0
"""LeaderWorkerSet."""

from cluster_case import LWS, name_of
from harness.manifests import child, is_running

from .objects import by_name, ensure, owned, stop, with_metadata

LWS_KEY = "leaderworkerset.sigs.k8s.io/"
_revisions = {}  # by the uid of the set and the group


def reconcile_leader_worker_sets(api, namespace):
    """One StatefulSet owns the leaders, and each leader owns a StatefulSet of workers.

    Workers are created only once their leader runs, as with startupPolicy LeaderReady. That is the
    hardest order for a gang scheduler. The pods are created here, because they need the labels that
    LWS's webhook adds. A group keeps its first revision, as it does below a partition, and restarts
    as a whole when it loses a pod.
    """
    for newest in by_name(api, LWS, "LeaderWorkerSet", namespace).values():
        groups = newest["spec"]["replicas"]
        leaders = ensure(api, stateful_set(newest, newest, groups, {LWS_KEY + "worker-index": "0"}))
        for group in range(groups):
            lws = _revisions.setdefault((newest["metadata"]["uid"], group), newest)
            leader = ensure(api, lws_pod(lws, leaders, group, 0))
            if is_running(leader):
                reconcile_workers(api, lws, leader, group)


def reconcile_workers(api, lws, leader, group):
    count, namespace = lws["spec"]["leaderWorkerTemplate"]["size"] - 1, lws["metadata"]["namespace"]
    if workers := owned(api, leader, "apps/v1", "StatefulSet").get(name_of(leader)):
        if len(owned(api, workers)) < count:
            stop(api, [leader])
    elif name_of(leader) not in by_name(api, "apps/v1", "StatefulSet", namespace) and not any(
        name.startswith(name_of(leader) + "-") for name in by_name(api, "v1", "Pod", namespace)
    ):
        workers = api.create(
            stateful_set(lws, leader, count, {LWS_KEY + "group-index": str(group)})
        )
        for index in range(count):
            api.create(lws_pod(lws, workers, group, index + 1))


def stateful_set(lws, owner, replicas, selector):
    labels = selector | {LWS_KEY + "name": name_of(lws)}
    spec = {
        "replicas": replicas,
        "ordinals": {"start": 0 if owner is lws else 1},
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": labels},
        "template": with_metadata(lws_template(lws), labels, {}),
    }
    return child(owner, "apps/v1", "StatefulSet", name_of(owner), {"spec": spec}, labels)


def lws_template(lws):
    return lws["spec"]["leaderWorkerTemplate"]["workerTemplate"]


def lws_pod(lws, owner, group, index):
    """The subgroup size must divide the group size, so the leader is in subgroup 0."""
    shape = lws["spec"]["leaderWorkerTemplate"]
    subgroup_size = shape.get("subGroupPolicy", {}).get("subGroupSize", shape["size"])
    ordinal = index or group
    labels = {
        LWS_KEY + "name": name_of(lws),
        LWS_KEY + "group-index": str(group),
        LWS_KEY + "worker-index": str(index),
        LWS_KEY + "subgroup-index": str(index // subgroup_size),
        "apps.kubernetes.io/pod-index": str(ordinal),
    }
    annotations = lws["metadata"].get("annotations", {}) | {
        LWS_KEY + "size": str(shape["size"]),
        LWS_KEY + "subgroup-size": str(subgroup_size),
    }
    template = with_metadata(lws_template(lws), labels, annotations)
    return child(owner, "v1", "Pod", f"{name_of(owner)}-{ordinal}", template, {})
