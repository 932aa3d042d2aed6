# SPDX-License-Identifier: Apache-2.0
"""What a tenant with the role `edit` can do in a namespace that the chart guards."""

from cluster_case import ClusterCase, needs_kubernetes
from harness import manifests
from harness.api import MERGE_PATCH, Api, ApiError, collection_of, path_of
from harness.control_plane import SYSTEM
from harness.manifests import manifest

RBAC = "rbac.authorization.k8s.io"
DRY_RUN = "?dryRun=All"
DAEMON_SET = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "1"}


class GuardedNamespace(ClusterCase):
    def setUp(self):
        super().setUp()
        self.set_label("true")
        self.create(manifest("v1", "ServiceAccount", self.namespace, SYSTEM))
        subject = {"kind": "ServiceAccount", "name": self.namespace, "namespace": SYSTEM}
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "edit"}
        self.add(f"{RBAC}/v1", "RoleBinding", "tenant", roleRef=role, subjects=[subject])
        self.tenant = Api(self.plane.port, self.plane.authority, self.plane.token(self.namespace))
        self.addCleanup(self.tenant.close)
        self.until("the policy", lambda: "needs the scheduling gate" in self.refusal("plain"))

    def set_label(self, value):
        labels = {"metadata": {"labels": {"tessera.dev/managed": value}}}
        self.api.patch(manifest("v1", "Namespace", self.namespace), labels)

    def refusal(self, way, metadata=None, client=None, **options):
        """Returns why such a pod cannot be created, or an empty text."""
        spec = manifests.template("pod", way, **options)["spec"]
        pod = manifest("v1", "Pod", "pod", self.namespace, metadata=metadata or {}, spec=spec)
        try:
            (client or self.tenant).call("POST", collection_of(pod) + DRY_RUN, pod)
        except ApiError as error:
            return str(error)
        return ""

    def patch_code(self, client, pod, change):
        return client.code("PATCH", path_of(pod) + DRY_RUN, change, MERGE_PATCH)

    def test_a_new_pod_must_wait_for_tessera_whoever_creates_it(self):
        self.assertEqual([self.refusal("gate"), self.refusal("bind")], ["", ""])
        for client in (self.tenant, self.api):
            self.assertIn("spec.nodeName", self.refusal("bind", client=client, nodeName="n"))
            self.assertIn("gate", self.refusal("plain", client=client, schedulerName="other"))
        forged = {"annotations": {"tessera.dev/cluster-queue": "other"}}
        self.assertIn("annotations", self.refusal("gate", forged))
        self.assertEqual(self.refusal("gate", {"annotations": {"tessera.dev/rank": "3"}}), "")
        self.set_label(None)
        self.until("the guard to end", lambda: not self.refusal("plain", nodeName="n"))

    def test_a_daemon_set_is_exempt_only_without_devices(self):
        owned = {"ownerReferences": [DAEMON_SET]}
        self.assertEqual(self.refusal("plain", owned, gpus=0), "")
        adapter = {"name": "init", "image": "a", "resources": {"limits": {"rdma/ib": "1"}}}
        for options in ({"gpus": 1}, {"gpus": 0, "initContainers": [adapter]}):
            self.assertIn("DaemonSet is exempt", self.refusal("plain", owned, **options))

    @needs_kubernetes(34, "spec.resourceClaims")
    def test_a_daemon_set_with_a_claim_is_not_exempt(self):
        owned = {"ownerReferences": [DAEMON_SET]}
        claims = [{"name": "gpu", "resourceClaimName": "gpu"}]
        refusal = self.refusal("plain", owned, gpus=0, resourceClaims=claims)
        self.assertIn("DaemonSet is exempt", refusal)

    def test_only_tessera_and_administrators_change_the_gate_and_the_annotations(self):
        self.add_rack("a", 1)
        pod = self.add_pod("work", "gate")
        clients = (self.tenant, self.api)
        ungate = {"spec": {"schedulingGates": None}}
        self.assertEqual([self.patch_code(each, pod, ungate) for each in clients], [403, 200])
        self.serve()
        [released] = self.running(pod, 1)
        self.assertIn("tessera.dev/gang", released["metadata"]["annotations"])
        for key in released["metadata"]["annotations"]:
            change = {"metadata": {"annotations": {key: None}}}
            self.assertEqual([self.patch_code(each, pod, change) for each in clients], [403, 200])
        own = {"metadata": {"annotations": {"tessera.dev/max-patience": "1m"}}}
        self.assertEqual(self.patch_code(self.tenant, pod, own), 200)
