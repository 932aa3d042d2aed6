# SPDX-License-Identifier: Apache-2.0
"""KubeRay. A cluster has one worker group."""

import itertools
from collections import defaultdict

from cluster_case import RAY, name_of
from harness.manifests import child, is_running, template

from .objects import add_pod, by_name, ensure, is_live, label, owned, random_name, stop

REPLICA = "ray.io/worker-group-replica-index"


def reconcile_ray(api, namespace):
    for kind, reconcile in (
        ("RayJob", reconcile_job),
        ("RayService", reconcile_service),
        ("RayCluster", reconcile_cluster),
    ):
        for each in by_name(api, RAY, kind, namespace).values():
            reconcile(api, each)


def reconcile_cluster(api, cluster):
    """One lost host replaces its whole replica, which takes the lowest free index."""
    spec, pods = cluster["spec"], list(filter(is_live, owned(api, cluster).values()))
    if spec.get("suspend"):
        stop(api, pods)
        return
    [group] = spec["workerGroupSpecs"]
    replicas = defaultdict(list)
    for pod in pods:
        replicas[label(pod, REPLICA)].append(pod)
    labels = {"ray.io/cluster": name_of(cluster), "ray.io/group": "headgroup"}
    if not replicas.pop(None, None):
        add_pod(api, cluster, spec["headGroupSpec"]["template"], labels)
    unwanted = set(group.get("scaleStrategy", {}).get("workersToDelete", []))
    for index, hosts in list(replicas.items()):
        if len(set(map(name_of, hosts)) - unwanted) < group["numOfHosts"]:
            stop(api, replicas.pop(index))
    while len(replicas) > group["replicas"]:
        stop(api, replicas.popitem()[1])
    free = (index for index in map(str, itertools.count()) if index not in replicas)
    for index in itertools.islice(free, group["replicas"] - len(replicas)):
        for host in range(group["numOfHosts"]):
            own = {
                "ray.io/group": group["groupName"],
                REPLICA: index,
                "ray.io/replica-host-index": str(host),
            }
            add_pod(api, cluster, group["template"], labels | own)


def is_ready(api, cluster):
    pods = owned(api, cluster).values()
    return pods and all(map(is_running, pods))


def add_cluster(api, owner, spec):
    labels = owner["metadata"].get("labels", {})
    return name_of(
        api.create(child(owner, RAY, "RayCluster", random_name(owner), {"spec": spec}, labels))
    )


def reconcile_job(api, job):
    """A resumed job gets a new cluster. Its submitter comes when that is ready, without a gate."""
    spec, clusters = job["spec"], list(owned(api, job, RAY, "RayCluster").values())
    if not spec.get("shutdownAfterJobFinishes") and (
        spec.get("suspend") or spec.get("ttlSecondsAfterFinished")
    ):
        api.patch(job, {"status": {"jobDeploymentStatus": "ValidationFailed"}})
    elif spec.get("suspend"):
        stop(api, [*clusters, *owned(api, job, "batch/v1", "Job").values()])
    elif not clusters:
        api.patch(
            job, {"status": {"rayClusterName": add_cluster(api, job, spec["rayClusterSpec"])}}
        )
    elif is_ready(api, clusters[0]):
        default = template(name_of(job), "plain", gpus=0, level=None)
        submitter = {"spec": {"template": spec.get("submitterPodTemplate", default)}}
        ensure(api, child(job, "batch/v1", "Job", name_of(job), submitter, {}))


def reconcile_service(api, service):
    """A cluster gets the suspend field only at its creation. A new version gets a new cluster."""
    config, clusters = (
        service["spec"]["rayClusterConfig"],
        owned(api, service, RAY, "RayCluster").values(),
    )
    current = [
        each for each in clusters if each["spec"].get("rayVersion") == config.get("rayVersion")
    ]
    if service["spec"].get("suspend"):
        stop(api, clusters)
    elif not current:
        api.patch(
            service,
            {
                "status": {
                    "pendingServiceStatus": {"rayClusterName": add_cluster(api, service, config)}
                }
            },
        )
    elif is_ready(api, current[0]):
        api.patch(
            service,
            {
                "status": {
                    "activeServiceStatus": {"rayClusterName": name_of(current[0])},
                    "pendingServiceStatus": None,
                }
            },
        )
        stop(api, (each for each in clusters if each not in current))
