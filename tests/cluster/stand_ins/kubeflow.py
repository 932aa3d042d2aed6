# SPDX-License-Identifier: Apache-2.0
"""The Training Operator and the MPI Operator."""

from cluster_case import KUBEFLOW, name_of
from harness.manifests import child

from .jobset import follow_suspension
from .objects import by_name, ensure, has_condition, is_live, owned, stop, with_metadata

KEY = "training.kubeflow.org/"


def role_labels(job, role, index):
    return {
        KEY + "job-name": name_of(job),
        KEY + "job-role": role,
        KEY + "replica-type": role,
        KEY + "replica-index": str(index),
    }


def reconcile_workers(api, job, workers, first_index=0):
    """Pod names are fixed, so a new pod comes only after the old one is gone."""
    if job["spec"]["runPolicy"]["suspend"]:
        stop(api, filter(is_live, owned(api, job).values()))
        return
    for number in range(workers["replicas"]):
        labels = role_labels(job, "worker", first_index + number)
        ensure(
            api,
            child(job, "v1", "Pod", f"{name_of(job)}-worker-{number}", workers["template"], labels),
        )


def end(api, job, condition):
    api.patch(job, {"status": {"conditions": [{"type": condition, "status": "True"}]}})


def reconcile_tf_jobs(api, namespace):
    """A terminating pod fails the job for good unless the job is suspended."""
    for job in by_name(api, KUBEFLOW, "TFJob", namespace).values():
        if not job["spec"]["runPolicy"]["suspend"] and not all(
            map(is_live, owned(api, job).values())
        ):
            end(api, job, "Failed")
        elif not has_condition(job, "Failed"):
            reconcile_workers(api, job, job["spec"]["tfReplicaSpecs"]["Worker"])


def reconcile_mpi_jobs(api, namespace):
    """The launcher is a Job that exists during suspension. The workers outlive the job."""
    for name, job in by_name(api, KUBEFLOW, "MPIJob", namespace).items():
        roles = job["spec"]["mpiReplicaSpecs"]
        template = with_metadata(roles["Launcher"]["template"], role_labels(job, "launcher", 0), {})
        spec = {"suspend": job["spec"]["runPolicy"]["suspend"], "template": template}
        launcher = ensure(
            api, child(job, "batch/v1", "Job", f"{name}-launcher", {"spec": spec}, {})
        )
        follow_suspension(api, launcher, spec)
        if has_condition(launcher, "Complete"):
            end(api, job, "Succeeded")
        else:
            reconcile_workers(
                api, job, roles["Worker"], int(job["spec"].get("runLauncherAsWorker", 0))
            )
