# SPDX-License-Identifier: Apache-2.0
"""JobSet, and Kubeflow Trainer, which makes a JobSet for each TrainJob."""

from cluster_case import JOBSET, TRAINER, name_of
from harness.api import MERGE_PATCH, path_of
from harness.manifests import child, manifest, node_of

from .objects import by_name, ensure, has_condition, owned, stop, with_metadata

JOBSET_KEY = "jobset.sigs.k8s.io/"
EXCLUSIVE = "alpha.jobset.sigs.k8s.io/exclusive-topology"


def reconcile_jobsets(api, namespace):
    """A failed Job restarts all Jobs. A completed Job stays completed through a suspension."""
    for jobset in by_name(api, JOBSET, "JobSet", namespace).values():
        jobs = owned(api, jobset, "batch/v1", "Job")
        # Before Kubernetes 1.31, a Job at its backoffLimit gets only the second condition.
        failures = ("FailureTarget", "Failed")
        if any(has_condition(job, each) for job in jobs.values() for each in failures):
            stop(api, jobs.values())
            continue
        for replicated in jobset["spec"]["replicatedJobs"]:
            earlier = [
                jobs.get(f"{name_of(jobset)}-{each['name']}-0", {})
                for each in replicated.get("dependsOn", [])
            ]
            if all(has_condition(job, "Complete") for job in earlier):
                for index in range(replicated["replicas"]):
                    reconcile_child(api, jobset, child_job(jobset, replicated, index))


def reconcile_child(api, jobset, wanted):
    """With exclusive topology, no follower is created until the first pod is bound."""
    size = wanted["spec"]["parallelism"]
    if EXCLUSIVE in jobset["metadata"].get("annotations", {}):
        wanted["spec"]["parallelism"] = 1
    job = ensure(api, wanted)
    if job["spec"]["parallelism"] < size and any(map(node_of, owned(api, job).values())):
        api.patch(job, {"spec": {"parallelism": size}})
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
    """A child Job exists while its owner is suspended, and gets the gates when it is resumed."""
    if job["spec"]["suspend"] == wanted["suspend"] or has_condition(job, "Complete"):
        return
    change = {"suspend": wanted["suspend"]}
    if not wanted["suspend"]:
        api.call("PATCH", f"{path_of(job)}/status", {"status": {"startTime": None}}, MERGE_PATCH)
        mutable = ("schedulingGates", "nodeSelector", "tolerations")
        change["template"] = {"spec": {key: wanted["template"]["spec"].get(key) for key in mutable}}
    api.patch(job, {"spec": change})


def reconcile_train_jobs(api, namespace):
    """The JobSet is created while the job is suspended, and keeps the runtime of that time."""
    runtimes = by_name(api, TRAINER, "TrainingRuntime", namespace)
    for name, job in by_name(api, TRAINER, "TrainJob", namespace).items():
        suspend = {"suspend": job["spec"]["suspend"]}
        runtime = runtimes[job["spec"]["runtimeRef"]["name"]]["spec"]["template"]["spec"]
        jobset = ensure(api, child(job, JOBSET, "JobSet", name, {"spec": runtime | suspend}, {}))
        pods = {
            each["name"]: each["template"]["spec"]["template"]
            for each in jobset["spec"]["replicatedJobs"]
        }
        for patch in job["spec"].get("runtimePatches", []):
            for each in patch["trainingRuntimeSpec"]["template"]["spec"]["replicatedJobs"]:
                pods[each["name"]]["spec"] |= each["template"]["spec"]["template"]["spec"]
        api.patch(jobset, {"spec": jobset["spec"] | suspend})
        children = owned(api, jobset, "batch/v1", "Job").values()
        api.patch(
            job,
            {
                "status": {
                    "jobsStatus": [{"active": each["status"].get("active", 0)} for each in children]
                }
            },
        )


def trainer_policy():
    """Rejects a change of runtimePatches unless the job stays suspended and no Job is active."""
    version, name = "admissionregistration.k8s.io/v1", "trainer"
    rule = {
        "apiGroups": ["trainer.kubeflow.org"],
        "apiVersions": ["*"],
        "operations": ["UPDATE"],
        "resources": ["trainjobs"],
    }
    allowed = (
        "object.spec.?runtimePatches == oldObject.spec.?runtimePatches || object.spec.suspend"
        " && object.?status.jobsStatus.orValue([]).all(job, job.active == 0)"
    )
    policy = {
        "matchConstraints": {"resourceRules": [rule]},
        "validations": [{"expression": allowed}],
    }
    binding = {"policyName": name, "validationActions": ["Deny"]}
    return [
        manifest(version, "ValidatingAdmissionPolicy", name, spec=policy),
        manifest(version, "ValidatingAdmissionPolicyBinding", name, spec=binding),
    ]
