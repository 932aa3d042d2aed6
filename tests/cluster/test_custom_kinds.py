# SPDX-License-Identifier: Apache-2.0
"""Workloads whose controllers are not part of Kubernetes."""

from collections import defaultdict

from cluster_case import JOBSET, LWS, ClusterCase
from harness import manifests
from harness.manifests import QUEUE, RACK, ZONE, rack_of, template
from harness.programs import ROOT
from stand_ins.jobset import JOBSET_KEY, reconcile_jobsets
from stand_ins.lws import LWS_KEY, reconcile_leader_worker_sets


class CustomKinds(ClusterCase):
    def assert_a_rack_each(self, pods, *labels):
        """Pods that agree in `labels` share a rack, which holds no other pods."""
        racks = defaultdict(set)
        for pod in pods:
            racks[tuple(pod["metadata"]["labels"][key] for key in labels)].add(rack_of(pod))
        self.assertEqual([len(each) for each in racks.values()], [1] * len(racks), racks)
        self.assertEqual(len(set(map(rack_of, pods))), len(racks), racks)

    def test_jobset_gets_a_rack_for_each_child_job(self):
        for name in "ab":
            self.add_rack(name, 4)
        self.stand_ins.append(reconcile_jobsets)
        self.serve()
        child = manifests.job(self.namespace, "stages", 3, "plain", level=ZONE)["spec"]
        del child["suspend"]
        child["template"]["metadata"]["annotations"] |= {
            "kueue.x-k8s.io/podset-slice-required-topology": RACK,
            "kueue.x-k8s.io/podset-slice-size": "3",
        }
        replicated = {"name": "stage", "replicas": 2, "template": {"spec": child}}
        spec = {"suspend": True, "replicatedJobs": [replicated]}
        jobset = self.add(JOBSET, "JobSet", "stages", metadata={"labels": {QUEUE: "q"}}, spec=spec)
        self.assert_a_rack_each(self.running(jobset, 6), JOBSET_KEY + "job-index")

        self.api.patch(self.gang(jobset, "Admitted"), {"spec": {"active": False}})
        self.gang(jobset, "Waiting", "Inactive")
        self.assertTrue(self.fresh(jobset)["spec"]["suspend"])

    def test_leader_worker_set_gets_a_rack_for_each_subgroup(self):
        for name in "abcd":
            self.add_rack(name, 3)
        self.stand_ins.append(reconcile_leader_worker_sets)
        self.serve()
        group = {
            "size": 4,
            "subGroupPolicy": {"subGroupSize": 2},
            "workerTemplate": template("llm", "gate", level=None, restartPolicy="Always"),
        }
        metadata = {"annotations": {LWS_KEY + "subgroup-exclusive-topology": RACK}}
        spec = {"replicas": 2, "leaderWorkerTemplate": group}
        lws = self.add(LWS, "LeaderWorkerSet", "llm", metadata=metadata, spec=spec)
        pods = self.running(lws, 8)
        self.assert_a_rack_each(pods, LWS_KEY + "group-index", LWS_KEY + "subgroup-index")
        self.assertEqual(len(self.gangs(lws)), 2)

    def test_declared_kind_gets_a_rack_for_each_role(self):
        self.add_rack("a", 2)
        self.add_rack("b", 3)
        self.serve(queueFiles=[str(ROOT / "examples/interfaces/modelserver.yaml")])
        self.assert_model_server_runs()

    def test_an_applied_interface_takes_effect_without_a_restart(self):
        self.add_rack("a", 2)
        self.add_rack("b", 3)
        self.install_definitions()
        self.serve()
        requests = self.requests_from_now("tessera")
        self.plane.client("kubectl", "apply", "-f", f"{ROOT}/examples/interfaces/modelserver.yaml")
        self.until("a list of the kind", lambda: "modelservers" in str(requests()))
        self.assert_model_server_runs()

    def assert_model_server_runs(self):
        roles = [{"name": "prefill", "replicas": 2}, {"name": "decode", "replicas": 3}]
        pods = template("chat", "bind", level=None)
        spec = {"roles": roles, "template": pods}
        server = self.add("example.com/v1", "ModelServer", "chat", spec=spec)
        for role in roles:
            for index in range(role["replicas"]):
                name, labels = f"{role['name']}-{index}", {"example.com/role": role["name"]}
                self.create(manifests.child(server, "v1", "Pod", name, pods, labels))
        self.assert_a_rack_each(self.running(server, 5), "example.com/role")
        self.assertEqual(self.gang(server, "Admitted")["status"]["pods"], 5)
