# SPDX-License-Identifier: Apache-2.0
"""LeaderWorkerSet."""

import uuid

from cluster_case import LWS, name_of
from harness.manifests import child, is_running

from .objects import by_name, ensure, is_live, label, owned, stop, with_metadata

LWS_KEY = "leaderworkerset.sigs.k8s.io/"
REPLACEMENT_GATE = {"name": LWS_KEY + "group-replacement"}
_revisions = {}  # by the uid of the set and the group


def reconcile_leader_worker_sets(api, namespace):
    """One StatefulSet owns the leaders, and each leader owns a StatefulSet of workers.

    Workers are created only once their leader runs, as with startupPolicy LeaderReady. That is the
    hardest order for a gang scheduler. The pods are created here, because they need the labels that
    LWS's webhook adds. A group keeps its first revision, as it does below a partition, unless
    the set has a rolloutStrategy. It restarts as a whole when it loses a pod.
    """
    for newest in by_name(api, LWS, "LeaderWorkerSet", namespace).values():
        groups = newest["spec"]["replicas"]
        leaders = ensure(api, stateful_set(newest, newest, groups, {LWS_KEY + "worker-index": "0"}))
        if "rolloutStrategy" in newest["spec"]:
            groups = roll(api, newest, leaders)
        has_random_keys = newest["spec"].get("groupIdentity") == "Hash"
        for group in random_keys(api, newest) if has_random_keys else range(groups):
            lws = _revisions.setdefault((newest["metadata"]["uid"], group), newest)
            pod = lws_pod(lws, leaders, group, 0)
            if has_random_keys:
                gates = [*pod["spec"]["schedulingGates"], REPLACEMENT_GATE]
                pod["spec"] = pod["spec"] | {"schedulingGates": gates}
            leader = ensure(api, pod)
            lift_gate(api, newest, leader)
            if is_running(leader):
                reconcile_workers(api, lws, leader, group)


def pods_of(api, lws):
    pods = by_name(api, "v1", "Pod", lws["metadata"]["namespace"]).values()
    return [pod for pod in pods if label(pod, LWS_KEY + "name") == name_of(lws)]


def lift_gate(api, lws, leader):
    """A new leader waits until the group that it replaces is gone."""
    gates = leader["spec"].get("schedulingGates", [])
    if REPLACEMENT_GATE in gates and all(map(is_live, pods_of(api, lws))):
        others = [each for each in gates if each != REPLACEMENT_GATE]
        api.patch(leader, {"spec": {"schedulingGates": others}})


def roll(api, lws, leaders):
    """Updates one group at a time beside the surge. Returns how many groups should exist."""
    spec, uid = lws["spec"], lws["metadata"]["uid"]
    count, pods = spec["replicas"], pods_of(api, lws)
    with_surge = count + spec["rolloutStrategy"]["rollingUpdateConfiguration"]["maxSurge"]
    old = [n for n in range(count) if _revisions.get((uid, n), lws)["spec"] != spec]
    running = sum(map(is_running, pods))
    is_steady = running == len(pods) == with_surge * spec["leaderWorkerTemplate"]["size"]
    own = owned(api, leaders)
    surge = [own[name] for name in own if int(name.rpartition("-")[2]) >= count]
    if is_steady and old:
        _revisions[uid, old[-1]] = lws
        stop(api, [own[f"{name_of(lws)}-{old[-1]}"]])
    elif is_steady:
        stop(api, surge)
    groups = with_surge if old or any(map(is_running, surge)) and not is_steady else count
    api.patch(leaders, {"spec": {"replicas": groups}})
    return groups


def random_keys(api, lws):
    """A group gets a new key as soon as its leader is being deleted."""
    pods = filter(is_live, pods_of(api, lws))
    leaders = [pod for pod in pods if label(pod, LWS_KEY + "worker-index") == "0"]
    keys = [label(pod, LWS_KEY + "group-index") for pod in leaders]
    return keys + ["k" + uuid.uuid4().hex[:7] for _ in range(len(keys), lws["spec"]["replicas"])]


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
