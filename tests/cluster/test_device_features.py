# SPDX-License-Identifier: Apache-2.0
"""The newer features of dynamic resource allocation, which Kubernetes 1.34 has behind gates."""

from cluster_case import ClusterCase, name_of, needs_kubernetes
from harness import manifests
from harness.api import MERGE_PATCH, path_of
from harness.manifests import GPU, manifest, node_of

DEVICES = "resource.k8s.io/v1"
DRIVER = "gpu.example.com"


def counters(amount):
    return {"memory": {"value": str(amount)}}


@needs_kubernetes(34, DEVICES)
class DeviceFeatures(ClusterCase):
    def setUp(self):
        super().setUp()
        self.add_class("any", f"device.driver == '{DRIVER}'")

    def add_class(self, name, expression, **spec):
        spec["selectors"] = [{"cel": {"expression": expression}}]
        self.create(manifest(DEVICES, "DeviceClass", name, spec=spec))

    def add_node(self, name, *devices, **spec):
        """Adds a node without a device plugin, and returns its name."""
        node = manifests.rack(f"{self.namespace}-{name}", 1)[0]
        del node["status"]["allocatable"][GPU]
        name = name_of(self.create(node))
        spec |= {"driver": DRIVER, "nodeName": name}
        spec["pool"] = {"name": name, "generation": 1, "resourceSliceCount": 1}
        spec["devices"] = [{"name": f"d{i}"} | each for i, each in enumerate(devices)]
        self.create(manifest(DEVICES, "ResourceSlice", name, spec=spec))
        return name

    def claim(self, name, expression=None, kind="ResourceClaimTemplate", **request):
        """Adds a claim or a template, and returns the fields of a pod that names it."""
        selectors = [{"cel": {"expression": expression}}] if expression else []
        exactly = {"deviceClassName": "any", "selectors": selectors} | request
        spec = {"devices": {"requests": [{"name": "r", "exactly": exactly}]}}
        self.add(DEVICES, kind, name, spec=spec if kind == "ResourceClaim" else {"spec": spec})
        return {"gpus": 0, "resourceClaims": [{"name": "c", f"r{kind[1:]}Name": name}]}

    def assert_runs_on(self, pod, node):
        self.assertEqual(node_of(self.running(pod, 1)[0]), node)

    def test_a_pattern_selects_the_model_and_an_allocated_claim_holds_its_node(self):
        def model(name):
            return {"attributes": {"model": {"string": name}}}

        self.add_node("a", model("NVIDIA H100"))
        wanted = self.add_node("b", model("NVIDIA GB200"))
        self.add_node("c", model("NVIDIA H100"))
        self.serve()
        pattern = f"device.attributes['{DRIVER}'].model.lowerAscii().matches('^.*gb200.*$')"
        shared = self.claim("shared", pattern, "ResourceClaim")
        for name in ("first", "second"):
            self.assert_runs_on(self.add_pod(name, "gate", **shared), wanted)

    def test_a_whole_device_is_taken_while_a_neighbor_has_a_part_of_it(self):
        def device(memory):
            consumes = [{"counterSet": "card", "counters": counters(memory)}]
            return {"attributes": {"whole": {"bool": memory == 4}}, "consumesCounters": consumes}

        card = [{"name": "card", "counters": counters(4)}]
        self.add_node("a", device(4), device(1), sharedCounters=card)
        is_whole = f"device.attributes['{DRIVER}'].whole"
        neighbor = self.add_pod("neighbor", "plain", **self.claim("part", "!" + is_whole))
        self.running(neighbor, 1)
        whole = self.claim("whole", is_whole)
        self.serve()
        pod = self.add_pod("train", "gate", **whole)
        self.gang(pod, "Waiting")
        self.assert_none_released(pod)
        self.api.delete(path_of(neighbor))
        self.running(pod, 1)

    def test_a_shareable_device_leaves_the_other_nodes_counted(self):
        self.add_node("a", {"allowMultipleAllocations": True})
        self.add_node("b", {}, {})
        wanted = self.add_node("c", {}, {}, {})
        self.serve()
        options = self.claim("three", count=3)
        options["affinity"] = {
            "nodeAffinity": {
                "requiredDuringSchedulingIgnoredDuringExecution": {
                    "nodeSelectorTerms": [{"matchExpressions": [self.outside_rack("a")]}]
                }
            }
        }
        self.assert_runs_on(self.add_pod("train", "gate", **options), wanted)

    def outside_rack(self, name):
        return {"key": manifests.RACK, "operator": "NotIn", "values": [f"{self.namespace}-{name}"]}

    def test_containers_ask_by_the_implicit_name_of_a_class(self):
        self.add_node("a", {})
        wanted = self.add_node("b", {}, {})
        self.serve()
        pod = manifests.template("train", "gate", 0, None)
        limits = {"deviceclass.resource.kubernetes.io/any": "2"}
        pod["spec"]["containers"][0]["resources"] = {"limits": limits}
        pod = self.add("v1", "Pod", "train", **pod)
        self.gang(pod, "Admitted")
        self.until("the release", lambda: wanted in str(self.fresh(pod)["spec"].get("affinity")))

    def test_a_pod_that_tessera_binds_needs_a_device_plugin(self):
        self.add_class("gpus", f"device.driver == '{DRIVER}'", extendedResourceName=GPU)
        self.add_node("a", {}, {}, {}, {})
        self.serve()
        pod = self.add_pod("train", "bind")
        message = self.gang(pod, "Waiting", "Invalid")["status"]["message"]
        self.assertIn("use the scheduling gate", message)
        rack = self.add_rack("b", 1)
        self.assert_racks(self.running(pod, 1), rack)

    def test_a_pod_waits_for_binding_conditions_beyond_the_bind_timeout(self):
        conditions = {"bindingConditions": ["Attached"], "bindingFailureConditions": ["Broken"]}
        node = self.add_node("a", conditions)
        self.serve(bindTimeout="2s")
        job = self.add_job("train", 1, "gate", **self.claim("slow"))

        def allocated():
            claims = self.api.items(self.path(DEVICES, "ResourceClaim"))
            return next((each for each in claims if each["status"].get("reservedFor")), None)

        claim = self.until("the allocation", allocated)
        # This job cannot be bound, and its timeout shows that the time has passed.
        self.add_rack("b", 1)
        self.event(self.add_job("later", 1, "gate", schedulerName="nobody"), "BindTimeout")
        ready = {"type": "Attached", "status": "True", "reason": "Done", "message": ""}
        ready["lastTransitionTime"] = claim["metadata"]["creationTimestamp"]
        status = {"driver": DRIVER, "pool": node, "device": "d0", "conditions": [ready]}
        path = self.path(DEVICES, "ResourceClaim") + f"/{name_of(claim)}/status"
        self.api.call("PATCH", path, {"status": {"devices": [status]}}, MERGE_PATCH)
        first_pod = claim["status"]["reservedFor"][0]["name"]
        self.assertEqual(name_of(self.running(job, 1)[0]), first_pod)

    def test_a_node_that_lacks_a_feature_is_avoided_after_it_has_rejected_a_pod(self):
        self.add_rack("a", 2)
        self.serve()
        job = manifests.job(self.namespace, "train", 1, "bind")
        job["spec"]["backoffLimit"] = 1
        first = self.running(job := self.create(job), 1)[0]
        status = {"status": {"phase": "Failed", "reason": "PodFeatureUnsupported"}}
        path = self.path("v1", "Pod") + f"/{name_of(first)}/status"
        self.api.call("PATCH", path, status, MERGE_PATCH)
        self.until("another node", lambda: set(map(node_of, self.pods(job))) - {"", node_of(first)})
