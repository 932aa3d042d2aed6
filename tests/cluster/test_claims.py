# SPDX-License-Identifier: Apache-2.0
"""Pods with resource claims, which kube-scheduler allocates on the nodes that Tessera chose."""

from cluster_case import COMPUTE_DOMAINS, GROVE, JOBSET, ClusterCase, name_of, needs_kubernetes
from harness import chart, manifests
from harness.manifests import node_of
from stand_ins.dra_driver import channel_slice, reconcile_daemons
from stand_ins.grove import reconcile_clique_sets
from stand_ins.jobset import reconcile_jobsets

DEVICES = "resource.k8s.io/v1"
CHANNEL_CLASS = "compute-domain-default-channel.nvidia.com"


@needs_kubernetes(34, DEVICES)
class Claims(ClusterCase):
    def setUp(self):
        super().setUp()
        is_channel = "device.attributes['compute-domain.nvidia.com'].type == 'channel'"
        spec = {"selectors": [{"cel": {"expression": is_channel}}]}
        self.create(manifests.manifest(DEVICES, "DeviceClass", CHANNEL_CLASS, spec=spec))
        self.stand_ins.append(reconcile_daemons)

    def add_rack_with_channels(self, name, size):
        """Each node offers one IMEX channel, as NVIDIA's driver does."""
        for node in map(name_of, manifests.rack(f"{self.namespace}-{name}", size)):
            self.create(channel_slice(node))
        return self.add_rack(name, size)

    def add_domain(self, name):
        """Also adds the template that NVIDIA's controller makes for a ComputeDomain."""
        channel = {"resourceClaimTemplate": {"name": f"{name}-channel"}}
        self.add(COMPUTE_DOMAINS, "ComputeDomain", name, spec={"numNodes": 0, "channel": channel})
        request = {"name": "channel", "exactly": {"deviceClassName": CHANNEL_CLASS}}
        spec = {"spec": {"devices": {"requests": [request]}}}
        self.add(DEVICES, "ResourceClaimTemplate", f"{name}-channel", spec=spec)

    def claiming_job(self, name, size, way):
        claims = [{"name": "channel", "resourceClaimTemplateName": f"{name}-channel"}]
        options = {"gpus": 2, "level": None, "resourceClaims": claims}
        return manifests.job(self.namespace, name, size, way, **options)

    def add_claiming_job(self, name, size, way):
        return self.create(self.claiming_job(name, size, way))

    def test_jobs_with_channel_claims_share_no_node(self):
        small = self.add_rack_with_channels("small", 2)
        large = self.add_rack_with_channels("large", 3)
        self.serve()
        first = self.add_claiming_job("first", 3, "suspend")
        self.assertIn("first-channel", self.gang(first, "Waiting", "Gated")["status"]["message"])
        for name in ("first", "second", "third"):
            self.add_domain(name)
        pods = self.running(first, 3)
        self.assert_racks(pods, large)
        others = self.running(self.add_claiming_job("second", 2, "gate"), 2)
        self.assert_racks(others, small)
        self.assertEqual(len(set(map(node_of, pods + others))), 5)

        third = self.add_claiming_job("third", 2, "gate")
        self.gang(third, "Waiting", "TopologyFit")
        self.assert_none_released(third)
        self.kubelets.finish(others)
        self.assert_racks(self.running(third, 2), small)

    def test_grove_gets_the_gate_from_the_policy_and_claims_a_channel(self):
        for item in chart.render(self.plane, "add-gate.yaml", admissionPolicies={"addGate": True}):
            self.create(item)
        managed = {"metadata": {"labels": {"tessera.dev/managed": "true"}}}
        self.api.patch(manifests.manifest("v1", "Namespace", self.namespace), managed)
        pods = self.claiming_job("serve", 3, "plain")["spec"]["template"]
        trial = (
            self.path("v1", "Pod") + "?dryRun=All",
            manifests.manifest("v1", "Pod", "p", **pods),
        )

        def is_gated():
            is_loaded = self.api.code("POST", *trial) not in (403, 503)
            return is_loaded and self.api.call("POST", *trial)["spec"].get("schedulingGates")

        self.until("the policy", is_gated)
        self.add_rack_with_channels("small", 2)
        large = self.add_rack_with_channels("large", 6)
        self.add_domain("serve")
        self.stand_ins.append(reconcile_clique_sets)
        self.serve()
        role = {"roleName": "worker", "replicas": 3, "podSpec": pods["spec"]}
        template = {
            "cliques": [{"name": "worker", "labels": {"app": "serve"}, "spec": role}],
            "podCliqueScalingGroups": [{"name": "all", "cliqueNames": ["worker"], "replicas": 2}],
        }
        serve = self.add(GROVE, "PodCliqueSet", "serve", spec={"replicas": 1, "template": template})
        self.assert_racks(self.running(serve, 6), large)

    def test_roles_of_one_compute_domain_share_a_rack(self):
        self.add_rack_with_channels("small", 2)
        large = self.add_rack_with_channels("large", 3)
        self.stand_ins.append(reconcile_jobsets)
        self.add_domain("train")
        self.serve()
        jobs = []
        for role, size in (("leader", 1), ("worker", 2)):
            child = self.claiming_job("train", size, "gate")["spec"]
            del child["suspend"]
            jobs.append({"name": role, "replicas": 1, "template": {"spec": child}})
        spec = {"suspend": False, "replicatedJobs": jobs}
        pods = self.running(self.add(JOBSET, "JobSet", "train", spec=spec), 3)
        self.assert_racks(pods, large)
        self.assertEqual(len(set(map(node_of, pods))), 3)

    def test_gangs_of_one_compute_domain_share_a_rack_with_channels_or_are_warned(self):
        self.add_rack("bare", 2)
        small = self.add_rack_with_channels("small", 1)
        large = self.add_rack_with_channels("large", 4)
        self.add_domain("shared")
        self.serve()
        claims = [{"name": "channel", "resourceClaimTemplateName": "shared-channel"}]
        for name, size, rack in (
            ("a", 2, large),
            ("b", 1, large),
            ("c", 1, large),
            ("d", 1, small),
        ):
            job = self.add_job(name, size, "gate", level=None, resourceClaims=claims)
            self.assert_racks(self.running(job, size), rack)
        self.assertIn("2 NVLink domains", self.event(job, "ComputeDomainSplit")["note"])
