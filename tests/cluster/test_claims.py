# SPDX-License-Identifier: Apache-2.0
"""Pods with resource claims, which kube-scheduler allocates on the nodes that Tessera chose."""

import stand_ins
from cluster_case import COMPUTE_DOMAINS, JOBSET, ClusterCase, name_of
from harness import manifests
from harness.manifests import node_of

DEVICES = "resource.k8s.io/v1"
CHANNEL_CLASS = "compute-domain-default-channel.nvidia.com"
DRIVER = "compute-domain.nvidia.com"


class Claims(ClusterCase):
    def setUp(self):
        super().setUp()
        self.create(manifests.manifest(DEVICES, "DeviceClass", CHANNEL_CLASS, spec={}))

    def add_rack_with_channels(self, name, size):
        """Each node offers one IMEX channel, as NVIDIA's driver does."""
        for node in map(name_of, manifests.rack(f"{self.namespace}-{name}", size)):
            spec = {
                "driver": DRIVER,
                "nodeName": node,
                "pool": {"name": node, "generation": 1, "resourceSliceCount": 1},
                "devices": [{"name": "channel-0"}],
            }
            self.create(manifests.manifest(DEVICES, "ResourceSlice", node, spec=spec))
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

    def test_roles_of_one_compute_domain_share_a_rack(self):
        self.add_rack_with_channels("small", 2)
        large = self.add_rack_with_channels("large", 3)
        self.stand_ins.append(stand_ins.reconcile_jobsets)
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
