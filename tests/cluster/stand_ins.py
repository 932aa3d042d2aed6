# SPDX-License-Identifier: Apache-2.0
"""Stand-ins for the controllers of JobSet and LeaderWorkerSet. Each call reconciles once."""

from cluster_case import JOBSET, LWS, name_of
from harness.api import MERGE_PATCH, collection_path, path_of
from harness.manifests import child, is_running

JOBSET_KEY = "jobset.sigs.k8s.io/"
LWS_KEY = "leaderworkerset.sigs.k8s.io/"


def by_name(api, api_version, kind, namespace):
    items = api.items(collection_path(api_version, kind, namespace))
    return {name_of(item): item | {"apiVersion": api_version, "kind": kind} for item in items}


def with_metadata(template, labels, annotations):
    given = template.get("metadata", {})
    added = {"labels": labels, "annotations": annotations}
    return template | {"metadata": {key: given.get(key, {}) | added[key] for key in added}}


def reconcile_jobsets(api, namespace):
    """Child Jobs exist while the JobSet is suspended, and get its gates when it is resumed."""
    jobs = by_name(api, "batch/v1", "Job", namespace)
    for jobset in by_name(api, JOBSET, "JobSet", namespace).values():
        for replicated in jobset["spec"]["replicatedJobs"]:
            for index in range(replicated["replicas"]):
                wanted = child_job(jobset, replicated, index)
                job = jobs.get(name_of(wanted))
                if not job:
                    api.create(wanted)
                elif job["spec"]["suspend"] != wanted["spec"]["suspend"]:
                    follow_suspension(api, job, wanted["spec"])


def child_job(jobset, replicated, index):
    labels = {
        JOBSET_KEY + "jobset-name": name_of(jobset),
        JOBSET_KEY + "replicatedjob-name": replicated["name"],
        JOBSET_KEY + "replicatedjob-replicas": str(replicated["replicas"]),
        JOBSET_KEY + "job-index": str(index),
    }
    spec = replicated["template"]["spec"]
    spec = spec | {
        "suspend": jobset["spec"].get("suspend", False),
        "template": with_metadata(spec["template"], labels, labels),
    }
    name = f"{name_of(jobset)}-{replicated['name']}-{index}"
    return child(jobset, "batch/v1", "Job", name, {"spec": spec}, labels)


def follow_suspension(api, job, wanted):
    change = {"suspend": wanted["suspend"]}
    if not wanted["suspend"]:
        api.call("PATCH", f"{path_of(job)}/status", {"status": {"startTime": None}}, MERGE_PATCH)
        mutable = ("schedulingGates", "nodeSelector", "tolerations")
        change["template"] = {"spec": {key: wanted["template"]["spec"].get(key) for key in mutable}}
    api.patch(job, {"spec": change})


def reconcile_leader_worker_sets(api, namespace):
    """One StatefulSet owns the leaders, and each leader owns a StatefulSet of workers.

    Workers are created only once their leader runs, as with startupPolicy LeaderReady. That is the
    hardest order for a gang scheduler. The pods are created here, because they need the labels that
    LWS's webhook adds.
    """
    existing = {
        "StatefulSet": by_name(api, "apps/v1", "StatefulSet", namespace),
        "Pod": by_name(api, "v1", "Pod", namespace),
    }

    def ensure(item):
        return existing[item["kind"]].get(name_of(item)) or api.create(item)

    for lws in by_name(api, LWS, "LeaderWorkerSet", namespace).values():
        groups, size = lws["spec"]["replicas"], lws["spec"]["leaderWorkerTemplate"]["size"]
        leaders = ensure(stateful_set(lws, lws, groups, {LWS_KEY + "worker-index": "0"}))
        for group in range(groups):
            leader = ensure(lws_pod(lws, leaders, group, 0))
            if is_running(leader):
                selector = {LWS_KEY + "group-index": str(group)}
                workers = ensure(stateful_set(lws, leader, size - 1, selector))
                for index in range(1, size):
                    ensure(lws_pod(lws, workers, group, index))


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
    subgroup_size, ordinal = shape["subGroupPolicy"]["subGroupSize"], index or group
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
