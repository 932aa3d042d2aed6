# SPDX-License-Identifier: Apache-2.0
"""KAI's PodGroups, under the definitions that `install-crds` creates."""

import json

from cluster_case import DEFINITIONS, OPTIONAL_DEFINITIONS, ClusterCase, name_of, uids
from harness import manifests
from harness.api import MERGE_PATCH, path_of
from harness.manifests import GPU, QUEUE, RACK, is_running, rack_of, template
from harness.programs import ROOT, run, tessera_binary
from stand_ins.objects import label

POD_GROUPS = "scheduling.run.ai/v2alpha2"
LEAF = "kai.scheduler/subgroup-name"
TREES = ROOT / "examples/trees"
ROLES = {"prefill": 2, "decode": 1}


class PodGroupCase(ClusterCase):
    def setUp(self):
        super().setUp()
        self.install_definitions()

    def kubectl(self, *arguments, **options):
        return self.plane.client("kubectl", *arguments, **options)

    def read(self, file):
        """Returns the text of an example, moved to the namespace of the test."""
        return file.read_text().replace("namespace: team", f"namespace: {self.namespace}")


class Definitions(PodGroupCase):
    def test_the_rules_of_the_alternative_syntax_hold_only_at_creation(self):
        groups = [{"name": "a"}, {"name": "b"}, {"name": "c", "parent": "b"}]
        valid = {"minMember": 2, "subGroups": groups, "topologyConstraints": {"subGroupSets": []}}
        sets = [{"subGroups": ["a", "b"]}, {"subGroups": ["a"]}]

        def code(spec):
            group = manifests.manifest(POD_GROUPS, "PodGroup", "new", self.namespace, spec=spec)
            return self.api.code("POST", self.path(POD_GROUPS, "PodGroup") + "?dryRun=All", group)

        stored = self.add(POD_GROUPS, "PodGroup", "stored", spec=valid)
        for change in (
            {"minMember": 3},
            {"subGroups": [*groups, {"name": "a"}]},
            {"subGroups": [groups[0], {"name": "b", "minMember": 2}, groups[2]]},
            {"topologyConstraints": {"subGroupSets": sets}},
        ):
            self.until(f"a refusal of {change}", lambda own=valid | change: code(own) == 422)
            self.api.patch(stored, {"spec": valid | change})
        self.assertEqual(code(valid), 200)
        self.assertEqual(code({"minMember": 9, "subGroups": groups}), 200)

    def test_only_our_definitions_are_updated(self):
        theirs, ours = (self.api.get(f"{DEFINITIONS}/{name}") for name in OPTIONAL_DEFINITIONS)
        for each in (theirs, ours):
            versions = [each["spec"]["versions"][0] | {"deprecated": True}]
            self.api.patch(each, {"spec": {"versions": versions}})
        theirs = self.api.patch(theirs, {"metadata": {"labels": None}})
        self.assertRegex(self.tessera("install-crds"), "podgroups.* left unchanged.*\n.* applied")
        self.assertEqual(self.fresh(theirs), theirs)
        self.assertEqual(self.fresh(ours)["spec"], ours["spec"])

    def test_every_field_has_a_description(self):
        def check(path, schema):
            for name, field in schema.get("items", schema).get("properties", {}).items():
                self.assertIn("description", field, f"{path}.{name}")
                check(f"{path}.{name}", field)

        for name in OPTIONAL_DEFINITIONS:
            [version] = self.api.get(f"{DEFINITIONS}/{name}")["spec"]["versions"]
            check(name, version["schema"]["openAPIV3Schema"]["properties"]["spec"])

    def test_every_example_interface_is_stored_unchanged(self):
        applied = self.kubectl("apply", "-f", f"{ROOT}/examples/interfaces", "-o", "json")
        for each in json.loads(applied)["items"]:
            [written] = each["metadata"]["annotations"].values()
            self.assertEqual(each["spec"], json.loads(written)["spec"])


class Trees(PodGroupCase):
    def test_each_example_runs_as_many_pods_as_on_the_command_line(self):
        topology, queue, *nodes = (TREES / "cluster.yaml").read_text().split("---\n")
        for text in nodes:
            node = json.loads(self.kubectl("create", "-ojson", "-f-", stdin=text))
            self.created.append(path_of(node))
            self.kubelets.capacity[name_of(node)] = int(node["status"]["allocatable"][GPU])
        queues = self.plane.folder / "tree-queues.yaml"
        queues.write_text(f"{topology}---\n{queue}")
        self.serve(schedulerName="kai-scheduler", queueFiles=[str(queues)])
        examples = [file for file in sorted(TREES.iterdir()) if "kind: PodGroup" in self.read(file)]
        self.assertEqual(len(examples), 6)
        for file in examples:
            with self.subTest(file.name):
                self.run_example(file)

    def run_example(self, file):
        files = ["-C", str(TREES / "cluster.yaml"), "-f", str(file)]
        table = run([tessera_binary(), "schedule", *files, "-o", "pods"], self.plane.folder)
        header, *rows = (line.split() for line in table.splitlines())
        rows = [row for row in rows if row[-1] != "-"]

        def bound():
            pods = filter(is_running, self.api.items(self.path("v1", "Pod")))
            nodes = {name_of(pod): manifests.node_of(pod) for pod in pods}
            return nodes.keys() == {row[3] for row in rows} and nodes

        self.kubectl("apply", "-f-", stdin=self.read(file))
        try:
            nodes = self.until("the pods", bound)
        finally:
            self.api.delete(self.path(POD_GROUPS, "PodGroup"))
            self.api.delete(self.path("v1", "Pod"))
        answer = self.plane.folder / "answer"
        lines = [header, *([*row[:4], nodes[row[3]]] for row in rows)]
        answer.write_text("".join("  ".join(line) + "\n" for line in lines))
        run([tessera_binary(), "verify", *files, "--answer", str(answer)], self.plane.folder)

    def scale(self, replicas):
        """Applies the service, and creates or deletes the pods of its replicas."""
        groups, pods = [], {}
        for number in range(replicas):
            name = f"replica-{number}"
            groups.append({"name": name, "topologyConstraint": {"requiredTopologyLevel": RACK}})
            for role, size in ROLES.items():
                groups.append({"name": f"{role}-{number}", "parent": name, "minMember": size})
                pods |= {f"{role}-{number}-{index}": f"{role}-{number}" for index in range(size)}
        spec = {"minSubGroup": 1, "subGroups": groups}
        metadata = {"labels": {QUEUE: "main"}}
        group = manifests.manifest(
            POD_GROUPS, "PodGroup", "llm", self.namespace, metadata=metadata, spec=spec
        )
        group = json.loads(self.kubectl("apply", "-ojson", "-f-", stdin=json.dumps(group)))
        existing = set(map(name_of, self.pods(group)))
        for name in existing - pods.keys():
            self.api.delete(f"{self.path('v1', 'Pod')}/{name}")
        for name in sorted(pods.keys() - existing):
            pod = template("llm", "gate", level=None)
            pod["metadata"]["annotations"]["pod-group-name"] = "llm"
            pod["metadata"]["labels"][LEAF] = pods[name]
            self.add("v1", "Pod", name, **pod)
        return self.running(group, len(pods))

    def test_a_service_scales_to_three_replicas_and_back_across_failovers(self):
        for name in "abc":
            self.add_rack(name, 4)
        for each in manifests.preempting_queue(self.namespace, gpus=40):
            self.create(each)
        leader = self.serve()
        first = self.scale(1)
        neighbor = self.add_job("neighbor", 1, "gate", queue="main")
        other = self.running(neighbor, 1)
        standby = self.serve()
        leader.process.kill()

        grown = self.scale(3)
        self.assertLess(uids(first), uids(grown))
        self.assertEqual(len({(label(pod, LEAF)[-1], rack_of(pod)) for pod in grown}), 3)
        waiting = self.add_job("waiting", 6, "gate", queue="main", level=None)
        self.gang(waiting, "Waiting", "Quota")
        self.serve()
        standby.process.kill()

        self.scale(1)
        self.running(waiting, 6)
        self.assertEqual(uids(self.scale(1)), uids(first))
        self.assertEqual(uids(self.running(neighbor, 1)), uids(other))


class ClusterOfKai(PodGroupCase):
    """KAI has made a PodGroup for a Job, and has bound its two pods in a rack of four nodes."""

    def setUp(self):
        super().setUp()
        rack = self.add_rack("a", 4)
        self.define(manifests.definition("scheduling.run.ai/v2", "Queue", "Cluster"))
        unlimited = {"quota": -1, "limit": -1}
        resources = {"cpu": unlimited, "memory": unlimited, "gpu": {"quota": 16, "limit": 16}}
        spec = {"resources": resources}
        self.create(manifests.manifest("scheduling.run.ai/v2", "Queue", "team", spec=spec))
        self.job = self.create(self.job_of_kai("train"))
        body = {"spec": {"queue": "team", "minMember": 1}}
        name = f"pg-train-{self.job['metadata']['uid']}"
        group = self.create(manifests.child(self.job, POD_GROUPS, "PodGroup", name, body, {}))
        status = {"status": {"resourcesStatus": {"allocated": {GPU: "8"}}}}
        self.api.call("PATCH", f"{path_of(group)}/status", status, MERGE_PATCH)
        self.until("the pods", lambda: len(self.pods(self.job)) == 2)
        for number, pod in enumerate(self.pods(self.job), 1):
            path = f"{self.path('v1', 'Pod')}/{name_of(pod)}"
            binding = {
                "metadata": {"name": name_of(pod), "annotations": {"pod-group-name": name}},
                "target": {"name": f"{rack}-n{number:02}.node"},
            }
            self.api.call("POST", f"{path}/binding", binding)
        self.running(self.job, 2)

    def job_of_kai(self, name):
        job = manifests.job(
            self.namespace, name, 2, "plain", level=None, schedulerName="kai-scheduler"
        )
        job["metadata"]["labels"]["kai.scheduler/queue"] = "team"
        return job

    def assert_job_is_counted_once(self):
        self.assertIn("train", self.tessera("explain", "job/train", "-n", self.namespace))
        self.assertRegex(self.tessera("top"), f"team .*{GPU} +8 +16 ")
        trial = self.plane.folder / "trial.json"
        trial.write_text(json.dumps(self.job_of_kai("trial")))
        self.assertRegex(self.tessera("schedule", "-f", str(trial)), "trial .* 2/2 .*Placed")

    def test_the_job_is_found_before_and_after_the_takeover(self):
        self.assert_job_is_counted_once()
        self.serve(schedulerName="kai-scheduler")
        self.gang(self.job, "Admitted")
        self.assert_job_is_counted_once()
