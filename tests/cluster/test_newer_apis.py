# SPDX-License-Identifier: Apache-2.0
"""The gang API of Kubernetes 1.36 through a stand-in, and the defaults of Kueue 0.20."""

import json

from cluster_case import KUEUE, ClusterCase, uids
from harness import manifests
from harness.manifests import QUEUE, RACK, REQUIRED, manifest, preempting_queue
from harness.relay import NEWER_FIELDS, POD_GROUPS, Relay


def add_newer_fields(item, **spec):
    item["metadata"].setdefault("annotations", {})[NEWER_FIELDS] = json.dumps(spec)


class NativeGroups(ClusterCase):
    def setUp(self):
        super().setUp()
        self.define(manifests.definition(POD_GROUPS, "PodGroup"))
        for item in preempting_queue(self.namespace, 100):
            self.create(item)

    def serve_through_relay(self):
        relay = Relay(self.api, self.plane.token("tessera"))
        self.addCleanup(relay.stop)
        path = self.plane.kubeconfig(self.namespace, {})
        config = json.loads(path.read_text())
        config["clusters"][0]["cluster"] = {"server": f"http://127.0.0.1:{relay.server_port}"}
        path.write_text(json.dumps(config))
        self.addCleanup(self.serve("--kubeconfig", str(path)).stop)

    def add_member(self, name, size, way, constraints, **options):
        spec = {"schedulingPolicy": {"gang": {"minCount": size}}} | constraints
        self.add(POD_GROUPS, "PodGroup", name, spec=spec)
        job = manifests.job(self.namespace, name, size, way, "main", **options)
        add_newer_fields(job["spec"]["template"], schedulingGroup={"podGroupName": name})
        return self.create(job)

    def test_a_job_and_its_group_are_one_gang_with_the_levels_of_both(self):
        self.add_rack("a", 2)
        self.add_rack("b", 2)
        self.serve_through_relay()
        one_rack = {"schedulingConstraints": {"topology": [{"key": RACK}]}}
        jobs = [
            self.add_member("of-group", 3, "suspend", one_rack, level=None),
            self.add_member("of-job", 3, "gate", {}),
        ]
        for job in jobs:
            self.gang(job, "Waiting", "TopologyFit")
        for name in ("c", "d"):
            self.add_rack(name, 3)
        for job in jobs:
            self.assertEqual(len(set(map(manifests.rack_of, self.running(job, 3)))), 1)
            self.assertEqual(self.gang(job, "Admitted")["status"]["queue"], "main")

    def test_partial_admission_does_not_go_below_the_minimum_of_the_group(self):
        self.add_rack("a", 3)
        self.serve_through_relay()
        job = manifests.job(self.namespace, "train", 4, "suspend", level=None)
        add_newer_fields(job, scheduling={"schedulingPolicy": {"gang": {}}})
        job["metadata"]["annotations"]["kueue.x-k8s.io/job-min-parallelism"] = "2"
        job = self.create(job)
        self.gang(job, "Waiting", "TopologyFit")
        self.add_rack("b", 1)
        self.running(job, 4)


class KueuesDefaults(ClusterCase):
    def setUp(self):
        super().setUp()
        self.add_rack("a", 2)
        for item in preempting_queue(self.namespace, 100):
            self.create(item)

    def test_a_lower_class_does_not_preempt_the_default_class_in_the_default_queue(self):
        self.define(manifests.definition(KUEUE, "WorkloadPriorityClass", "Cluster"))
        for name, value in (("default", 500), ("low", 10)):
            self.api.create(manifest(KUEUE, "WorkloadPriorityClass", name, value=value))
        self.add(KUEUE, "LocalQueue", "default", spec={"clusterQueue": "team"})
        self.serve()
        plain = self.add_job("plain", 2, "gate")
        pods = self.running(plain, 2)
        low = manifests.job(self.namespace, "low", 2, "suspend")
        low["metadata"]["labels"]["kueue.x-k8s.io/priority-class"] = "low"
        self.gang(self.create(low), "Waiting", "TopologyFit")
        self.assertEqual(uids(self.running(plain, 2)), uids(pods))

    def test_an_annotation_names_a_pod_group(self):
        self.serve()
        pods = []
        for name in ("one", "two"):
            pod = manifests.template(name, "gate")
            pod["metadata"]["labels"][QUEUE] = "main"
            pod["metadata"]["annotations"] = {
                REQUIRED: RACK,
                "kueue.x-k8s.io/pod-group-name": "pair",
                "kueue.x-k8s.io/pod-group-total-count": "2",
            }
            pods.append(self.add("v1", "Pod", name, **pod))
        for pod in pods:
            self.running(pod, 1)
