# SPDX-License-Identifier: Apache-2.0
"""Runs the example of docs/guide/autoscaling.md. The test takes the place of the autoscaler."""

from cluster_case import ClusterCase, name_of
from harness import manifests
from harness.api import MERGE_PATCH, path_of
from harness.programs import ROOT

AUTOSCALING = "autoscaling.x-k8s.io/v1"


class Autoscaling(ClusterCase):
    def example(self, name):
        text = (ROOT / "examples/autoscaling" / name).read_text()
        path = self.plane.folder / f"{self.namespace}-{name}"
        path.write_text(text.replace("namespace: ml", f"namespace: {self.namespace}"))
        return str(path)

    def serve_with_the_permissions_of_the_chart(self):
        settings = {"provisioning": {"enabled": True, "settleTime": "1s"}}
        self.grant_permissions_for(settings)
        self.serve(queueFiles=[self.example("queues.yaml")], **settings)

    def test_a_job_starts_from_zero_nodes_and_its_request_ends_with_it(self):
        self.define(manifests.definition(AUTOSCALING, "ProvisioningRequest"))
        self.serve_with_the_permissions_of_the_chart()
        job = self.add_job("burst", 2, "suspend", queue="overflow")
        requests = self.path(AUTOSCALING, "ProvisioningRequest")
        templates = self.path("v1", "PodTemplate")
        [request] = self.until("the request", lambda: self.api.items(requests))
        [template] = self.api.items(templates)
        pod_set = {"count": 2, "podTemplateRef": {"name": name_of(template)}}
        self.assertEqual(request["spec"]["podSets"], [pod_set])
        status = self.gang(job, "Waiting", "AdmissionCheck")["status"]
        self.assertEqual(status["provisioning"]["request"], name_of(request))

        for node in manifests.rack(f"{self.namespace}-new", 2):
            node["metadata"]["labels"] |= template["template"]["spec"]["nodeSelector"]
            self.create(node)
        change = {"status": {"conditions": [{"type": "Provisioned", "status": "True"}]}}
        self.api.call("PATCH", path_of(request), change, MERGE_PATCH)
        pods = self.running(job, 2)
        for pod in pods:
            own = pod["metadata"]["annotations"]
            self.assertEqual(
                own["autoscaling.x-k8s.io/consume-provisioning-request"], name_of(request)
            )
            self.assertEqual(own["tessera.dev/rank"], own[manifests.INDEX])

        self.kubelets.finish(pods)
        self.until("the clean-up", lambda: not self.api.items(requests) + self.api.items(templates))
