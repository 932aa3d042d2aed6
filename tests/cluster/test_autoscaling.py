# SPDX-License-Identifier: Apache-2.0
"""Runs the example of docs/guide/autoscaling.md. The test takes the place of the autoscaler."""

from pathlib import Path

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

    def test_the_example_for_gke_starts_a_pod_on_tainted_nodes_without_the_detail(self):
        self.define(manifests.definition(AUTOSCALING, "ProvisioningRequest"))
        label = "cloud.google.com/apply-warden-policies"
        own = {"enabled": True, "settleTime": "1s", "podTemplateLabels": [f"{label}=true"]}
        self.grant_permissions_for({"provisioning": own})
        self.serve(queueFiles=[self.example("gke.yaml")], provisioning=own)
        pod = manifests.template("burst", "gate")
        pod["metadata"]["labels"][manifests.QUEUE] = "queued"
        pod["metadata"]["annotations"]["provreq.kueue.x-k8s.io/maxRunDurationSeconds"] = "600"
        pod = self.add("v1", "Pod", "burst", **pod)
        requests = self.path(AUTOSCALING, "ProvisioningRequest")
        [request] = self.until("the request", lambda: self.api.items(requests))
        self.assertEqual(request["spec"]["parameters"], {"maxRunDurationSeconds": "600"})
        [template] = self.api.items(self.path("v1", "PodTemplate"))
        self.assertEqual(template["metadata"]["labels"], {label: "true"})

        taint = {"key": "cloud.google.com/gke-queued", "value": "true", "effect": "NoSchedule"}
        [node] = manifests.rack(f"{self.namespace}-new", 1, taints=[taint])
        node["metadata"]["labels"] |= template["template"]["spec"]["nodeSelector"]
        self.create(node)
        change = {"status": {"conditions": [{"type": "Provisioned", "status": "True"}]}}
        self.api.call("PATCH", path_of(request), change, MERGE_PATCH)
        self.running(pod, 1)
        self.assertIn("ResizeRequestName", self.event(pod, "ProvisioningDetailMissing")["note"])

    def test_a_request_is_replaced_when_its_config_changes(self):
        self.define(manifests.definition(AUTOSCALING, "ProvisioningRequest"))
        settings = {"provisioning": {"enabled": True}}
        self.grant_permissions_for(settings)
        queues = Path(self.example("queues.yaml"))
        leader = self.serve(queueFiles=[str(queues)], **settings)
        self.add_job("burst", 2, "suspend", queue="overflow")

        def classes():
            requests = self.api.items(self.path(AUTOSCALING, "ProvisioningRequest"))
            return [each["spec"]["provisioningClassName"].split(".")[0] for each in requests]

        self.until("the request", lambda: classes() == ["best-effort-atomic-scale-up"])
        leader.stop()
        queues.write_text(queues.read_text().replace("best-effort-atomic-scale-up", "corrected"))
        self.serve(queueFiles=[str(queues)], **settings)
        self.until("another request", lambda: classes() == ["corrected"])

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
