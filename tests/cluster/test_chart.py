# SPDX-License-Identifier: Apache-2.0
"""The Helm chart: its permissions, its policies, and the command that it renders."""

import json
import re
import sys

from cluster_case import GANGS, ClusterCase, needs_kubernetes
from harness import chart, manifests
from harness.api import MERGE_PATCH, Api, collection_of, path_of
from harness.control_plane import SYSTEM
from harness.manifests import GATE, manifest
from harness.programs import ROOT, run, tessera_binary
from harness.replica import fetch

RBAC = "rbac.authorization.k8s.io"


class Chart(ClusterCase):
    def client_of(self, account):
        api = Api(self.plane.port, self.plane.authority, self.plane.token(account))
        self.addCleanup(api.close)
        return api

    def granted(self, account):
        """Returns (verb, group, resource) for everything in the account's ClusterRole."""
        return {
            (verb, group, resource)
            for rule in self.api.get(f"/apis/{RBAC}/v1/clusterroles/{account}")["rules"]
            for verb in rule["verbs"]
            for group in rule["apiGroups"]
            for resource in rule["resources"]
        }

    def test_chart_passes_lint(self):
        self.plane.client("helm", "lint", "--strict", chart.CHART)

    def test_values_schema_is_that_of_the_program(self):
        config = run([tessera_binary(), "config", "schema"], ROOT)
        made = run([sys.executable, "deploy/values_schema.py"], ROOT, config)
        self.assertEqual(made, (ROOT / "deploy/chart/values.schema.json").read_text(), "make docs")

    def test_values_schema_takes_every_setting_and_refuses_typos(self):
        render = ["helm", "template", chart.CHART, "-f", "-"]
        effective = run([tessera_binary(), "config", "view", "--effective"], ROOT)
        values = "config:\n  " + re.sub(r" *mode: .*\n", "", effective).replace("\n", "\n  ")
        self.plane.client(*render, stdin=values)
        for typo in (
            {"replicaCount": 3},
            {"page": {"enable": True}},
            {"config": {"kubernetes": {"bindTimout": "5m"}}},
            {"config": {"profiles": [{"name": "own", "preemption": {"victims": "Least"}}]}},
            {"config": {"profileRules": [{"profil": "goodput"}]}},
            {"config": {"topologies": [{"levels": [{"sparePolicy": "hold"}]}]}},
            {"config": {"kinds": {"kai": {"replace": True}}}},
            {"config": {"waitForPodsReady": {"timeout": "5 minutes"}}},
        ):
            with self.assertRaisesRegex(RuntimeError, "schema"):
                self.plane.client(*render, stdin=json.dumps(typo))

    def test_a_platform_team_can_add_its_labels_affinity_and_policy(self):
        term = {"matchExpressions": [{"key": "system", "operator": "Exists"}]}
        nodes = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
        peer = {"namespaceSelector": {"matchLabels": {"team": "monitoring"}}}
        values = {
            "podLabels": {"team": "platform", "app.kubernetes.io/name": "other"},
            "serviceAccount": {"annotations": {"role": "scheduler"}},
            "affinity": {"nodeAffinity": nodes},
            "networkPolicy": {"enabled": True, "metricsFrom": [peer]},
            "crd": {"resources": {"limits": {"cpu": "1"}}},
        }
        render = ["helm", "template", chart.CHART, "--is-upgrade", "-f", "-"]
        text = self.plane.client(*render, stdin=json.dumps(values))
        apply = ["apply", "--dry-run=server", "-ojson", "-f", "-"]
        items = json.loads(self.plane.client("kubectl", *apply, stdin=text))["items"]
        by_kind = {item["kind"]: item for item in reversed(items)}
        pod, hook = (by_kind[kind]["spec"]["template"] for kind in ("Deployment", "Job"))
        self.assertEqual(pod["metadata"]["labels"]["app.kubernetes.io/name"], "tessera")
        self.assertEqual(set(pod["spec"]["affinity"]), {"nodeAffinity", "podAntiAffinity"})
        for each in (pod, hook):
            self.assertEqual(each["metadata"]["labels"]["team"], "platform")
            self.assertEqual(each["spec"]["affinity"]["nodeAffinity"], nodes)
        limits = hook["spec"]["containers"][0]["resources"]["limits"]
        self.assertEqual(limits, {"cpu": "1", "memory": "256Mi"})
        self.assertEqual(by_kind["ServiceAccount"]["metadata"]["annotations"]["role"], "scheduler")
        self.assertEqual(by_kind["NetworkPolicy"]["spec"]["ingress"][0]["from"], [peer])

    def test_the_api_server_takes_the_optional_objects(self):
        page = {
            "enabled": True,
            "tlsSecret": "a",
            "tokensSecret": "b",
            "ingress": {"host": "c.test"},
        }
        values = {"page": page, "flowSchema": {"enabled": True}}
        kinds = []
        for template in ("availability.yaml", "page.yaml", "deployment.yaml"):
            items = chart.render(self.plane, template, **values)
            kinds += [item["kind"] for item in items]
            apply = ["apply", "--server-side", "--force-conflicts", "--dry-run=server", "-f", "-"]
            self.plane.client("kubectl", *apply, stdin="".join(map(json.dumps, items)))
        self.assertEqual(
            " ".join(sorted(kinds)),
            "Deployment FlowSchema Ingress PodDisruptionBudget PriorityClass Service",
        )

    def test_a_value_removes_the_fixed_user(self):
        values = {"podSecurityContext": {"runAsUser": None}}
        [deployment] = chart.render(self.plane, "deployment.yaml", **values)
        context = deployment["spec"]["template"]["spec"]["securityContext"]
        self.assertEqual(set(context), {"runAsNonRoot", "runAsGroup", "fsGroup", "seccompProfile"})

    def test_alerts_and_dashboard_name_documented_metrics_of_this_release(self):
        show = ["-s", "templates/monitoring.yaml", "--set", "monitoring.enabled=true"]
        text = self.plane.client("helm", "template", "own", chart.CHART, "-n", "there", *show)
        self.assertIn(r"tessera_kubernetes_leader{namespace=\"there\",service=\"own\"}", text)
        reference = (ROOT / "docs/reference/metrics.md").read_text()
        for name in set(re.findall(r"\btessera_(\w+?)(?:_bucket)?\b", text)):
            self.assertIn(f"| `{name}` |", reference)

    def test_update_crd_restores_the_definition(self):
        def columns():
            path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gangs.tessera.dev"
            return self.api.get(path)["spec"]["versions"][0]["additionalPrinterColumns"]

        before = columns()
        drop = '[{"op": "remove", "path": "/spec/versions/0/additionalPrinterColumns/3"}]'
        self.plane.client("kubectl", "patch", "crd/gangs.tessera.dev", "--type=json", "-p", drop)
        run([tessera_binary(), "update-crd", f"--kubeconfig={self.plane.admin_kubeconfig}"], ROOT)
        self.assertEqual(columns(), before)

    def test_no_replica_leads_with_an_older_definition(self):
        field = "/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/restarts"
        drop = json.dumps([{"op": "remove", "path": field}])
        update = [tessera_binary(), "update-crd", f"--kubeconfig={self.plane.admin_kubeconfig}"]
        self.addCleanup(run, update, ROOT)
        replica = self.serve()
        self.plane.client("kubectl", "patch", "crd/gangs.tessera.dev", "--type=json", "-p", drop)

        def readiness():
            return fetch(replica.api_port, "/readyz")

        self.until("the refusal", lambda: "status.restarts" in str(readiness()[1]))
        self.assertIn("update-crd", str(readiness()[1]))
        run(update, ROOT)
        self.until("a ready replica", lambda: readiness()[0] == 200)

    def test_each_replica_labels_its_pod_with_its_role(self):
        pods = [self.add_pod(name, "plain") for name in ("first", "second")]
        kubeconfig = self.plane.kubeconfig("labels", {"token": self.plane.token("tessera")})

        def serve(name):
            return self.serve(f"--kubeconfig={kubeconfig}", f"--label-pod={self.namespace}/{name}")

        def roles():
            labels = [self.fresh(pod)["metadata"].get("labels", {}) for pod in pods]
            return [each.get("tessera.dev/role") for each in labels]

        first = serve("first")
        self.until("a leader", lambda: roles() == ["leader", None])
        serve("second")
        self.until("a standby", lambda: roles() == ["leader", "standby"])
        first.stop()
        self.until("the failover", lambda: roles()[1] == "leader")
        serve("first")
        self.until("the restarted container", lambda: roles() == ["standby", "leader"])

    def test_roles_grant_nothing_dangerous(self):
        self.assertEqual(
            {verb for verb, _, _ in self.granted("observer")}, {"get", "list", "watch"}
        )
        granted = {(verb, resource) for verb, _, resource in self.granted("tessera")}
        self.assertFalse(granted & {("create", "pods"), ("delete", "pods"), ("patch", "nodes")})
        self.assertFalse({word for pair in granted for word in pair} & {"*", "secrets"})

    def test_role_may_delete_pods_only_for_the_settings_that_need_it(self):
        deletion = {"apiGroups": [""], "resources": ["pods"], "verbs": ["delete"]}
        for key in ("reclaimIgnoresBudgets", "forceDeleteStuckPods"):
            for value, granted in ((True, True), (False, False), ("false", False)):
                items = chart.render(self.plane, "rbac.yaml", config={"kubernetes": {key: value}})
                [role] = [item for item in items if item["kind"] == "ClusterRole"]
                self.assertEqual(deletion in role["rules"], granted)

    def test_role_may_order_nodes_only_if_provisioning_is_enabled(self):
        wanted = {"provisioningrequests", "provisioningrequestconfigs", "podtemplates"}
        for config, granted in (({}, set()), ({"provisioning": {"enabled": True}}, wanted)):
            items = chart.render(self.plane, "rbac.yaml", config={"kubernetes": config})
            [role] = [item for item in items if item["kind"] == "ClusterRole"]
            resources = {each for rule in role["rules"] for each in rule["resources"]}
            self.assertEqual(resources & wanted, granted)

    def test_a_null_security_context_leaves_the_user_to_the_platform(self):
        for values, user in (({}, 65532), ({"podSecurityContext": None}, None)):
            [deployment] = chart.render(self.plane, "deployment.yaml", **values)
            context = deployment["spec"]["template"]["spec"]["securityContext"]
            self.assertEqual((context.get("runAsUser"), context["runAsNonRoot"]), (user, True))

    def test_recommended_values_make_a_valid_configuration(self):
        values = ("-f", f"{chart.CHART}/values-recommended.yaml", "-s", "templates/configmap.yaml")
        rendered = self.plane.client("helm", "template", "tessera", chart.CHART, *values)
        query = ("--dry-run=client", "-o=jsonpath={.data.config\\.yaml}", "-f", "-")
        path = self.plane.folder / "recommended.yaml"
        path.write_text(self.plane.client("kubectl", "create", *query, stdin=rendered))
        self.assertRegex(path.read_text(), 'forceDeleteStuckPods"?: ?true')
        self.add_rack("a", 1)
        self.tessera("rackmap", "--live", "--config", str(path))

    def test_role_covers_every_kind_that_the_program_reads(self):
        kinds = json.loads(fetch(self.serve().api_port, "/-/kinds")[1])["resources"]
        wanted = {("watch", kind["group"], kind["name"]) for kind in kinds}
        missing = {resource for _, _, resource in wanted - self.granted("tessera")}
        self.assertLessEqual(missing, {"daemonsets", "replicationcontrollers"})

    def test_pod_meets_the_restricted_security_standard(self):
        namespace = f"{self.namespace}-restricted"
        self.plane.add_namespace(namespace, {"pod-security.kubernetes.io/enforce": "restricted"})
        [deployment] = chart.render(self.plane, "deployment.yaml")
        self.assertEqual(deployment["spec"]["replicas"], 2)
        spec = deployment["spec"]["template"]["spec"] | {"serviceAccountName": "default"}
        pod = manifest("v1", "Pod", "tessera", namespace, spec=spec)
        self.api.call("POST", collection_of(pod) + "?dryRun=All", pod)

    def test_editors_may_change_a_gang_but_not_its_status(self):
        self.create(manifest("v1", "ServiceAccount", "editor", SYSTEM))
        subject = {"kind": "ServiceAccount", "name": "editor", "namespace": SYSTEM}
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "edit"}
        self.add(f"{RBAC}/v1", "RoleBinding", "editor", subjects=[subject], roleRef=role)
        editor = self.client_of("editor")
        owner = self.add("v1", "ConfigMap", "owner")
        status = {"phase": "Admitted", "admission": {"podSetAssignments": [{"count": 1}]}}
        gang = manifests.child(owner, GANGS, "Gang", "g", {"spec": {}}, {}) | {"status": status}
        dry_run = collection_of(gang) + "?dryRun=All"
        self.until("the policy", lambda: self.api.code("POST", dry_run, gang) == 403)
        gang = self.client_of("tessera").create(gang)
        self.assertEqual((gang["spec"], gang["status"]), ({"active": True}, status))

        def patch(change):
            return editor.code("PATCH", path_of(gang), change, MERGE_PATCH)

        self.until("the right to patch", lambda: patch({"spec": {"active": False}}) == 200)
        self.assertEqual(patch({"status": {"admission": {"podSetAssignments": []}}}), 403)
        self.assertEqual(patch({"status": None}), 403)

        # To orphan the Gang, the garbage collector has to update it.
        self.api.call("DELETE", path_of(owner), {"propagationPolicy": "Orphan"})
        self.until("an orphan", lambda: "ownerReferences" not in self.fresh(gang)["metadata"])
        self.api.delete(path_of(gang))

    @needs_kubernetes(34, "MutatingAdmissionPolicy")
    def test_optional_policy_gates_the_pods_of_managed_namespaces(self):
        for item in chart.render(self.plane, "add-gate.yaml", admissionPolicies={"addGate": True}):
            self.create(item)
        managed = f"{self.namespace}-managed"
        self.plane.add_namespace(managed, {"tessera.dev/managed": "true"})

        def gates(namespace, owners=(), **spec):
            spec = manifests.template("p", "plain", **spec)["spec"]
            pod = manifest("v1", "Pod", "p", namespace, spec=spec)
            pod["metadata"]["ownerReferences"] = owners
            path = collection_of(pod) + "?dryRun=All"
            # The guard refuses the pod, or the policy is still being loaded.
            if self.api.code("POST", path, pod) in (403, 503):
                return None
            return self.api.call("POST", path, pod)["spec"].get("schedulingGates", [])

        self.until("the policy", lambda: gates(managed) == [GATE])
        other = {"name": "example.com/other"}
        daemons = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "1"}
        self.assertCountEqual(gates(managed, schedulingGates=[other]), [other, GATE])
        self.assertEqual(gates(managed, schedulingGates=[GATE]), [GATE])
        self.assertIsNone(gates(managed, nodeName="somewhere"))
        self.assertEqual(gates(managed, [daemons], gpus=0), [])
        self.assertEqual(gates(self.namespace), [])

    @needs_kubernetes(34, "MutatingAdmissionPolicy")
    def test_optional_policy_takes_the_pods_of_replaced_schedulers(self):
        values = {"replaceSchedulers": ["kai-scheduler", "it's"]}
        for item in chart.render(self.plane, "replace-schedulers.yaml", admissionPolicies=values):
            self.create(item)

        def changed(scheduler):
            spec = manifests.template("p", "plain", schedulerName=scheduler)["spec"]
            pod = manifest("v1", "Pod", "p", self.namespace, spec=spec)
            path = collection_of(pod) + "?dryRun=All"
            if self.api.code("POST", path, pod) == 503:  # The policy is still being loaded.
                return None
            spec = self.api.call("POST", path, pod)["spec"]
            return spec["schedulerName"], spec.get("schedulingGates")

        self.until("the policy", lambda: changed("kai-scheduler") == ("default-scheduler", [GATE]))
        self.assertEqual(changed("volcano"), ("volcano", None))

    def test_program_runs_as_the_deployment_starts_it(self):
        self.add_rack("a", 2)
        replica = self.replica()
        queues = (ROOT / "examples/kubernetes/queues.yaml").read_text()
        values = {
            "config": {"server": replica.addresses},
            "queueFiles": {
                "q.yaml": queues.replace("namespace: ml", f"namespace: {self.namespace}")
            },
        }
        [deployment] = chart.render(self.plane, "deployment.yaml", **values)
        [config_map] = chart.render(self.plane, "configmap.yaml", **values)
        pod = deployment["spec"]["template"]["spec"]
        [container] = pod["containers"]

        def outside(text):
            """Moves the container's mounts into the replica's folder."""
            for mount in ("/etc/tessera", "/var/lib/tessera"):
                self.assertIn(mount, [each["mountPath"] for each in container["volumeMounts"]])
                (replica.folder / mount[1:]).mkdir(parents=True, exist_ok=True)
                text = text.replace(mount, f"{replica.folder}{mount}")
            return text

        arguments = [
            outside(each).replace("$(POD_NAME)", "tessera-0") for each in container["args"]
        ]
        for name, text in config_map["data"].items():
            (replica.folder / "etc/tessera" / name).write_text(outside(text))
        account = replica.mount_account(self.plane.token(pod["serviceAccountName"]))
        replica.launch(arguments, account).wait_until_ready()

        port = container["ports"][0]["containerPort"]
        probes = [container[f"{kind}Probe"] for kind in ("startup", "liveness", "readiness")]
        for path in ["/metrics", *(probe["httpGet"]["path"] for probe in probes)]:
            self.assertEqual(fetch(port, path, host="tessera.example:9272")[0], 200, path)
        job = self.add_job("train", 2, "suspend", queue="gpu")
        self.running(job, 2)
        self.assertEqual(
            self.gang(job, "Admitted")["status"]["admission"]["clusterQueue"], "research"
        )
