# SPDX-License-Identifier: Apache-2.0
"""Queues, flavors and topologies, from the cluster and from files."""

from cluster_case import KUEUE, ClusterCase
from harness.manifests import GPU, HOST, RACK, ZONE, manifest, node_of


class Queues(ClusterCase):
    def queue_objects(self, gpus=100, levels=(ZONE, RACK, HOST), **flavor):
        """Returns the objects behind the LocalQueue `main`. The ClusterQueue is the first."""
        quotas = [{"name": "cpu", "nominalQuota": "1000"}, {"name": GPU, "nominalQuota": str(gpus)}]
        group = {"coveredResources": ["cpu", GPU], "flavors": [{"name": "gb", "resources": quotas}]}
        queue = {"namespaceSelector": {}, "resourceGroups": [group]}
        flavor["nodeLabels"] = {ZONE: "zone-a"}
        objects = [
            manifest(KUEUE, "ClusterQueue", "team", spec=queue),
            manifest(KUEUE, "LocalQueue", "main", self.namespace, spec={"clusterQueue": "team"}),
        ]
        if levels:
            flavor["topologyName"] = "racks"
            spec = {"levels": [{"nodeLabel": label} for label in levels]}
            objects.append(manifest(KUEUE, "Topology", "racks", spec=spec))
        return [*objects, manifest(KUEUE, "ResourceFlavor", "gb", spec=flavor)]

    def add_queues(self, **options):
        return [self.create(item) for item in self.queue_objects(**options)]

    def test_quota_holds_a_job_until_it_is_raised(self):
        self.add_rack("a", 4)
        cluster_queue = self.add_queues(gpus=8)[0]
        self.serve()
        first = self.add_job("first", 2, "suspend")
        self.running(first, 2)
        status = self.gang(first, "Admitted")["status"]
        self.assertEqual((status["queue"], status["admission"]["clusterQueue"]), ("main", "team"))
        second = self.add_job("second", 2, "suspend")
        self.gang(second, "Waiting")
        self.assertTrue(self.fresh(second)["spec"]["suspend"])
        self.api.patch(cluster_queue, {"spec": self.queue_objects(gpus=16)[0]["spec"]})
        self.running(second, 2)

    def test_cluster_queue_of_the_cluster_wins_over_that_of_a_file(self):
        self.add_rack("a", 2)
        self.create(self.queue_objects(gpus=8)[0])
        self.serve(queueFiles=[self.queue_file(*self.queue_objects(gpus=4))])
        self.running(self.add_job("train", 2, "suspend"), 2)

    def test_job_waits_for_its_local_queue(self):
        self.add_rack("a", 1)
        self.add_queues()
        self.serve()
        job = self.add_job("train", 1, "gate", queue="late")
        self.gang(job, "Waiting")
        self.assert_none_released(job)
        self.add(KUEUE, "LocalQueue", "late", spec={"clusterQueue": "team"})
        self.running(job, 1)

    def test_pods_get_the_tolerations_of_their_flavor(self):
        self.add_rack("a", 4, taints=[{"key": "example.com/gpu", "effect": "NoSchedule"}])
        toleration = {"key": "example.com/gpu", "operator": "Exists", "effect": "NoSchedule"}
        self.add_queues(tolerations=[toleration])
        self.serve()
        for way in ("gate", "bind"):
            for pod in self.running(self.add_job(way, 2, way, queue="main"), 2):
                self.assertIn(toleration, pod["spec"]["tolerations"])

    def each_pod_gets_a_node(self, level):
        self.serve()
        jobs = [self.add_job(way, 2, way, queue="main", level=level) for way in ("gate", "bind")]
        gangs = [self.running(job, 2) for job in jobs]
        self.assertEqual(len({node_of(pod) for pods in gangs for pod in pods}), 4)
        return gangs

    def test_flavor_without_a_topology_gives_nodes(self):
        rack = self.add_rack("a", 4)
        self.add_rack("outside-the-flavor", 2, zone="zone-b")
        self.add_queues(levels=None)
        for pods in self.each_pod_gets_a_node(level=None):
            self.assert_racks(pods, rack)

    def test_topology_without_the_host_level_gives_nodes(self):
        self.add_rack("small", 1)
        rack = self.add_rack("large", 4)
        self.add_queues(levels=(ZONE, RACK))
        for pods in self.each_pod_gets_a_node(level=RACK):
            self.assert_racks(pods, rack)
