# SPDX-License-Identifier: Apache-2.0
"""Workloads beside stand-ins that behave as their controllers do."""

from cluster_case import (
    APP_WRAPPER,
    GANGS,
    GROVE,
    JOBSET,
    KUBEFLOW,
    LWS,
    POD_GANGS,
    RAY,
    SPARK,
    TRAINER,
    ClusterCase,
    name_of,
    uids,
)
from harness import manifests
from harness.api import MERGE_PATCH, path_of
from harness.manifests import QUEUE, RACK, child, is_running, node_of, rack_of, template
from stand_ins import app_wrapper, grove, jobset, kubeflow, lws, ray
from stand_ins.objects import add_pod, by_name, label, owned, stop

QUEUED = {"labels": {QUEUE: "main"}}


class ControllerCase(ClusterCase):
    """Each test has two racks of two nodes."""

    def start(self, *stand_ins):
        self.racks = [self.add_rack(name, 2) for name in "ab"]
        self.stand_ins += stand_ins
        return self.serve()

    def hold(self, owner):
        """Evicts the gang, and returns a function that queues it again."""
        gang = self.api.patch(self.gang(owner, "Admitted"), {"spec": {"active": False}})
        self.gang(owner, "Waiting", "Inactive")
        return lambda: self.api.patch(gang, {"spec": {"active": True}})

    def replaced(self, owner, old, count):
        self.until("the old pods to go", lambda: not uids(old) & uids(self.pods(owner)))
        return self.running(owner, count)

    def delete_pod(self, pod):
        self.api.delete(f"{self.path('v1', 'Pod')}/{name_of(pod)}")

    def assert_free_nodes(self, count):
        self.running(self.add_job("other", count, "gate", level=None), count)


class Ray(ControllerCase):
    def setUp(self):
        super().setUp()
        self.server = self.start(ray.reconcile_ray)

    @staticmethod
    def cluster(way, replicas=1, **group):
        workers = template("ray", way, level=None)
        workers["metadata"]["annotations"] = {
            "kueue.x-k8s.io/podset-slice-required-topology": RACK,
            "kueue.x-k8s.io/podset-slice-size": "2",
        }
        group |= {"groupName": "gpu", "replicas": replicas, "numOfHosts": 2, "template": workers}
        return {
            "enableInTreeAutoscaling": True,
            "headGroupSpec": {"template": template("ray", way, gpus=0, level=None)},
            "workerGroupSpecs": [group],
        }

    def made_cluster(self, owner):
        [cluster] = owned(self.api, owner, RAY, "RayCluster").values()
        return cluster

    def test_the_autoscaler_resizes_the_cluster_of_a_job(self):
        job = self.add(RAY, "RayJob", "ray", spec={"rayClusterSpec": self.cluster("gate", 0)})
        first = self.running(job, 2)
        self.assertIn("submitterPodTemplate", self.event(job, "Bypassed")["note"])
        cluster = self.made_cluster(job)
        self.api.patch(cluster, {"spec": self.cluster("gate", 2)})
        idle = [pod for pod in self.running(job, 6) if label(pod, ray.REPLICA) == "0"]
        strategy = {"workersToDelete": list(map(name_of, idle))}
        self.api.patch(cluster, {"spec": self.cluster("gate", 1, scaleStrategy=strategy)})
        self.assert_racks(self.running(self.add_job("a", 2, "gate"), 2), rack_of(idle[0]))
        self.api.patch(cluster, {"spec": self.cluster("gate", 0)})
        self.assert_free_nodes(2)
        self.assertEqual(uids(self.running(job, 2)), uids(first))

    def test_a_job_grows_while_its_submitter_runs_outside_the_flavor(self):
        self.server.stop()
        outside = self.add_rack("cpu", 1, zone="zone-b")
        self.serve(queueFiles=[self.queue_file(*manifests.preempting_queue(self.namespace, 16))])
        term = {"matchExpressions": [{"key": RACK, "operator": "In", "values": [outside]}]}
        preferred = [{"weight": 100, "preference": term}]
        affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}}
        spec = {
            "rayClusterSpec": self.cluster("gate"),
            "submitterPodTemplate": template("ray", "plain", gpus=0, level=None, affinity=affinity),
        }
        head = spec["rayClusterSpec"]["headGroupSpec"]["template"]
        for pod in (head, spec["submitterPodTemplate"]):
            pod["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "1"}}
        job = self.add(RAY, "RayJob", "ray", metadata=QUEUED, spec=spec)
        first = self.running(job, 4)
        self.assertIn(outside, map(rack_of, first))
        self.event(job, "Bypassed")
        self.api.patch(self.made_cluster(job), {"spec": self.cluster("gate", 2)})
        self.assertLess(uids(first), uids(self.running(job, 6)))

    def test_a_job_is_suspended_only_if_kuberay_allows_it(self):
        job = self.add(RAY, "RayJob", "ray", spec={"rayClusterSpec": self.cluster("gate")})
        for allowed in (False, True):
            self.api.patch(job, {"spec": {"shutdownAfterJobFinishes": allowed}})
            self.running(job, 4)
            resume = self.hold(job)
            self.assertEqual(self.fresh(job)["spec"].get("suspend", False), allowed)
            resume()
        self.running(job, 4)

    def test_a_submitter_without_the_gate_counts_as_ready(self):
        self.server.stop()
        self.serve(settings={"waitForPodsReady": {"timeout": "60s", "recoveryTimeout": "5s"}})
        job = self.add(
            RAY, "RayJob", "ray", spec={"rayClusterSpec": self.cluster("gate", minReplicas=1)}
        )
        before = self.running(job, 4)
        # The eviction of a later gang shows that the timeout has passed.
        later = self.add_job("later", 1, "gate")
        self.until("its start", lambda: self.gang(later, "Admitted")["status"]["ready"] == "1/1")
        [pod] = owned(self.api, later).values()
        unready = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
        self.api.call("PATCH", f"{path_of(pod)}/status", unready, MERGE_PATCH)
        self.event(later, "PodsReadyTimeout")
        self.assertEqual(uids(self.pods(job)), uids(before))

    def test_workers_are_reported_after_all_templates_have_lost_the_gate(self):
        cluster = self.add(RAY, "RayCluster", "ray", spec=self.cluster("gate"))
        self.running(cluster, 3)
        spec = self.cluster("plain", 2)
        spec["headGroupSpec"]["template"]["spec"]["schedulingGates"] = None
        self.api.patch(cluster, {"spec": spec})
        self.gang(cluster, "Admitted", "Bypassed")

    def test_a_rejected_job_gives_its_nodes_back(self):
        spec = {"rayClusterSpec": self.cluster("gate", 2), "ttlSecondsAfterFinished": 9}
        self.add(RAY, "RayJob", "ray", spec=spec)
        self.assert_free_nodes(4)

    def test_each_cluster_of_a_service_is_a_gang(self):
        spec = {"rayClusterConfig": self.cluster("suspend") | {"suspend": True}}
        service = self.add(RAY, "RayService", "ray", metadata=QUEUED, spec=spec)
        self.running(service, 3)
        self.hold(self.made_cluster(service))()
        old = self.running(service, 3)
        self.api.patch(service, {"spec": {"rayClusterConfig": {"rayVersion": "3"}}})
        self.replaced(service, old, 3)
        self.api.patch(service, {"spec": {"suspend": True}})
        self.assert_free_nodes(4)

    def test_a_service_that_an_earlier_version_held_stays_inactive(self):
        self.server.stop()
        service = self.add(
            RAY, "RayService", "ray", spec={"rayClusterConfig": self.cluster("gate")}
        )
        self.until("the pods", lambda: self.pods(service))
        self.create(child(service, GANGS, "Gang", "old", {"spec": {"active": False}}, {}))
        self.serve()
        self.assertFalse(
            self.gang(self.made_cluster(service), "Waiting", "Inactive")["spec"]["active"]
        )
        self.assert_none_released(service)


class Kubeflow(ControllerCase):
    def test_a_job_is_resumed_only_when_its_old_pods_are_gone(self):
        self.start(kubeflow.reconcile_tf_jobs)
        roles = {"Worker": {"replicas": 2, "template": template("tf", "suspend")}}
        job = self.add(
            KUBEFLOW,
            "TFJob",
            "tf",
            metadata=QUEUED,
            spec={"runPolicy": {"suspend": True}, "tfReplicaSpecs": roles},
        )
        old = self.running(job, 2)
        # The finalizer holds the moment at which a kubelet has ended the pod but not removed it.
        slow = self.api.patch(
            owned(self.api, job)["tf-worker-0"], {"metadata": {"finalizers": ["example.com/slow"]}}
        )
        try:
            self.hold(job)()
            self.assertIn(
                "tf-worker-0", self.gang(job, "Admitted", "Terminating")["status"]["message"]
            )
        finally:
            self.api.patch(slow, {"metadata": {"finalizers": None}})
        self.replaced(job, old, 2)

    def test_the_workers_of_a_finished_mpi_job_keep_their_nodes(self):
        self.start(kubeflow.reconcile_mpi_jobs)
        roles = {
            role: {"replicas": count, "template": template("mpi", "suspend")}
            for role, count in (("Launcher", 1), ("Worker", 2))
        }
        spec = {
            "runPolicy": {"suspend": True},
            "runLauncherAsWorker": True,
            "mpiReplicaSpecs": roles,
        }
        job = self.add(KUBEFLOW, "MPIJob", "mpi", metadata=QUEUED, spec=spec)
        self.kubelets.finish(pod for pod in self.running(job, 3) if "launcher" in name_of(pod))
        self.gang(job, "Finished")
        self.gang(self.add_job("large", 3, "gate", level=None), "Waiting", "TopologyFit")
        self.assert_free_nodes(2)

    def test_a_train_job_stays_the_gang_and_keeps_its_first_runtime(self):
        for each in jobset.trainer_policy():
            self.create(each)
        self.start(jobset.reconcile_train_jobs, jobset.reconcile_jobsets)

        def runtime(pods):
            nodes = manifests.job(self.namespace, "train", pods, "plain", level=None)["spec"]
            return {
                "template": {
                    "spec": {
                        "replicatedJobs": [
                            {"name": "node", "replicas": 1, "template": {"spec": nodes}}
                        ]
                    }
                }
            }

        first = self.add(TRAINER, "TrainingRuntime", "torch", spec=runtime(2))
        metadata = QUEUED | {"annotations": {"kai.scheduler/topology-required-placement": RACK}}
        spec = {"suspend": True, "runtimeRef": {"kind": "TrainingRuntime", "name": "torch"}}
        job = self.add(TRAINER, "TrainJob", "train", metadata=metadata, spec=spec)
        old = self.running(job, 2)
        self.api.patch(first, {"spec": runtime(9)})
        self.hold(job)()
        self.assertEqual(len(set(map(rack_of, self.replaced(job, old, 2)))), 1)


class Restarts(ControllerCase):
    def assert_moves_whole(self, owner):
        old = self.running(owner, 2)
        self.api.patch(
            manifests.manifest("v1", "Node", node_of(old[0])), {"spec": {"unschedulable": True}}
        )
        self.delete_pod(old[0])
        self.assert_racks(self.replaced(owner, old, 2), *set(self.racks) - {rack_of(old[0])})

    def test_an_old_replica_keeps_its_size_and_requests_in_another_rack(self):
        self.start(lws.reconcile_leader_worker_sets)

        def spec(size, gpus):
            pods = template("llm", "gate", gpus, restartPolicy="Always")
            return {"replicas": 1, "leaderWorkerTemplate": {"size": size, "workerTemplate": pods}}

        llm = self.add(LWS, "LeaderWorkerSet", "llm", spec=spec(2, 4))
        self.running(llm, 2)
        self.api.patch(llm, {"spec": spec(3, 1)})
        self.assert_moves_whole(llm)

    def test_an_exclusive_jobset_restarts_in_another_rack(self):
        self.start(jobset.reconcile_jobsets)
        pods = manifests.job(self.namespace, "set", 2, "gate", level=None)["spec"]
        spec = {"replicatedJobs": [{"name": "node", "replicas": 1, "template": {"spec": pods}}]}
        self.assert_moves_whole(
            self.add(
                JOBSET,
                "JobSet",
                "set",
                metadata={"annotations": {jobset.EXCLUSIVE: RACK}},
                spec=spec,
            )
        )

    def test_a_completed_job_of_a_jobset_is_not_waited_for(self):
        self.start(jobset.reconcile_jobsets)
        jobs = [
            {
                "name": name,
                "replicas": 1,
                "template": {"spec": manifests.job(self.namespace, "set", size, "gate")["spec"]},
            }
            for name, size in (("prepare", 1), ("node", 2))
        ]
        jobs[1]["dependsOn"] = [{"name": "prepare", "status": "Complete"}]
        stages = self.add(JOBSET, "JobSet", "set", spec={"replicatedJobs": jobs})
        self.kubelets.finish(self.running(stages, 1))
        old = self.running(stages, 2)
        self.hold(stages)()
        self.replaced(stages, old, 2)


class OtherKinds(ControllerCase):
    def test_each_job_of_an_app_wrapper_gets_a_rack(self):
        self.start(app_wrapper.reconcile_app_wrappers)
        for way in ("gate", "plain"):
            jobs = [
                manifests.job(self.namespace, way, 2, way) | {"metadata": {"name": way + name}}
                for name in "xy"
            ]
            spec = {"suspend": way == "plain", "components": [{"template": job} for job in jobs]}
            wrapper = self.add(APP_WRAPPER, "AppWrapper", way, metadata=QUEUED, spec=spec)
            pods = self.running(wrapper, 4)
            self.assertEqual(len({(label(pod, "job-name"), rack_of(pod)) for pod in pods}), 2)
            self.assertTrue(
                all("tessera.dev/gang" in pod["metadata"]["annotations"] for pod in pods)
            )
            self.api.delete(path_of(wrapper))

    @staticmethod
    def cliques(way, gpus=4):
        clique = {
            "name": "worker",
            "labels": {"app": "serve"},
            "spec": {"replicas": 2, "podSpec": template("serve", way, gpus)["spec"]},
        }
        group = {"name": "model", "cliqueNames": ["worker"], "replicas": 2, "minAvailable": 1}
        return {"template": {"cliques": [clique], "podCliqueScalingGroups": [group]}}

    def test_grove_drops_the_gate_and_the_gang_says_so(self):
        self.start(grove.reconcile_clique_sets)
        self.running(self.add(GROVE, "PodCliqueSet", "serve", spec=self.cliques("gate")), 4)
        base = by_name(self.api, POD_GANGS, "PodGang", self.namespace)["serve-0"]
        self.assertRegex(self.event(base, "Bypassed")["note"], "tessera.dev/gang.*addGate")
        self.gang(base, "Admitted", "Bypassed")

    def test_grove_replaces_pods_with_larger_ones(self):
        self.start(grove.reconcile_clique_sets)
        serve = self.add(GROVE, "PodCliqueSet", "serve", spec=self.cliques("bind", 3))
        old = self.running(serve, 4)
        self.api.patch(serve, {"spec": self.cliques("bind")})
        for pod in old:
            self.delete_pod(pod)
            self.replaced(serve, [pod], 4)

    def test_a_pod_whose_gate_is_removed_by_hand_gets_an_event(self):
        self.start()
        pod = self.add_pod("large", "gate", gpus=8)
        self.gang(pod, "Waiting")
        self.api.patch(pod, {"spec": {"schedulingGates": None}})
        self.assertIn("tessera.dev/gang", self.event(pod, "Bypassed")["note"])

    def test_spark_gets_slots_for_the_executors_that_its_driver_adds(self):
        self.start()
        pods = template("spark", "gate", level=None)
        spec = {
            "dynamicAllocation": {"enabled": True},
            "driver": {"template": pods},
            "executor": {"template": pods},
        }
        spark = self.add(SPARK, "SparkApplication", "spark", spec=spec)
        driver = add_pod(self.api, spark, pods, {"spark-role": "driver"})
        self.running(spark, 1)
        executors = [add_pod(self.api, driver, pods, {"spark-role": "executor"}) for _ in range(3)]
        self.running(spark, 4)
        stop(self.api, executors[:2])
        self.assert_free_nodes(2)
        self.assertTrue(is_running(self.fresh(driver)))
