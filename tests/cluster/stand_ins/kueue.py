# SPDX-License-Identifier: Apache-2.0
"""Kueue without its scheduler, for Jobs whose pods each fill a node."""

from cluster_case import KUEUE, name_of
from harness.api import MERGE_PATCH, path_of
from harness.manifests import HOST, INDEX, QUEUE, RACK, child, definition

from .objects import by_name, ensure, has_condition, label, owned

GATE = {"name": "kueue.x-k8s.io/topology"}
WORKLOAD = "kueue.x-k8s.io/workload"


def workload_definition():
    made = definition(KUEUE, "Workload")
    made["spec"]["versions"][0]["subresources"] = {"status": {}}
    return made


def hosts_of(workload):
    """Decodes the assignment of the only pod set. Its last level is the host."""
    [assignment] = workload["status"]["admission"]["podSetAssignments"]
    hosts = []
    for part in assignment["topologyAssignment"]["slices"]:
        values = part["valuesPerLevel"][-1]
        each = values.get("individual", {"roots": [values.get("universal")]})
        hosts += [each.get("prefix", "") + root + each.get("suffix", "") for root in each["roots"]]
    return hosts


def reconcile_jobs(api, namespace):
    for job in by_name(api, "batch/v1", "Job", namespace).values():
        workload = ensure(api, workload_of(job))
        status = workload.get("status", {})
        if has_condition(job, "Complete"):
            if not has_condition(workload, "Finished"):
                add_condition(api, workload, "Finished")
        elif "admission" not in status:
            set_status(api, workload, {"resourceRequests": [{"name": "main"}]})
        elif not has_condition(workload, "Admitted"):
            add_condition(api, workload, "Admitted")
        else:
            start(api, job, workload)


def workload_of(job):
    pods = {"name": "main", "count": job["spec"]["parallelism"]}
    pods |= {"template": job["spec"]["template"], "topologyRequest": {"required": RACK}}
    spec = {"queueName": label(job, QUEUE), "podSets": [pods]}
    return child(job, KUEUE, "Workload", f"of-{name_of(job)}", {"spec": spec}, {})


def set_status(api, workload, status):
    version = {"resourceVersion": workload["metadata"]["resourceVersion"]}
    change = {"metadata": version, "status": status}
    api.code("PATCH", f"{path_of(workload)}/status", change, MERGE_PATCH)


def add_condition(api, workload, name):
    conditions = [*workload["status"]["conditions"], {"type": name, "status": "True"}]
    set_status(api, workload, {"conditions": conditions})


def start(api, job, workload):
    if job["spec"]["suspend"]:
        template = {
            "metadata": {"annotations": {WORKLOAD: name_of(workload)}},
            "spec": {"schedulingGates": [GATE]},
        }
        api.patch(job, {"spec": {"suspend": False, "template": template}})
    for pod in owned(api, job).values():
        if GATE in pod["spec"].get("schedulingGates", []):
            host = hosts_of(workload)[int(label(pod, INDEX))]
            api.patch(pod, {"spec": {"schedulingGates": [], "nodeSelector": {HOST: host}}})
