# SPDX-License-Identifier: Apache-2.0
"""What holds with the chart's plain values, and without a configuration."""

import json
import os
import random

from cluster_case import RAY, TRAINER, ClusterCase, name_of
from harness import manifests
from harness.api import MERGE_PATCH, path_of
from harness.control_plane import SYSTEM
from harness.manifests import HOST, RACK, template
from harness.programs import ROOT
from harness.replica import fetch

LIMIT = "kueue.x-k8s.io/max-exec-time-seconds"


class Defaults(ClusterCase):
    def test_pods_of_an_unknown_controller_do_not_start_without_their_required_level(self):
        self.add_rack("a", 2)
        self.add_rack("b", 2)
        self.serve()
        owner = self.add("v1", "ConfigMap", "ring")
        for number in range(3):
            body = template("ring", "gate")
            pod = self.create(manifests.child(owner, "v1", "Pod", f"ring-{number}", body, {}))
            self.assertIn(
                "required level", self.gang(pod, "Waiting", "Invalid")["status"]["message"]
            )
        self.assert_none_released(owner)

    def test_a_gang_past_its_limit_stops_once_another_could_use_its_nodes(self):
        self.add_rack("a", 3)
        self.serve()
        jobs = [manifests.job(self.namespace, name, 1, "gate") for name in ("one", "two", "three")]
        for job in jobs[:2]:
            job["metadata"]["labels"][LIMIT] = "2"
        jobs = [self.create(job) for job in jobs]
        for job in jobs:
            self.running(job, 1)
        self.running(self.add_job("next", 1, "gate"), 1)
        active = [self.gangs(job)[0]["spec"].get("active", True) for job in jobs]
        self.assertEqual((sorted(active), active[2]), ([False, True, True], True))

    def test_a_job_whose_controller_cannot_create_a_pod_gives_its_nodes_back(self):
        self.add_rack("a", 2)
        profile = {"name": "quick", "replacement": {"maxWait": "3s"}}
        settings = {"profiles": [profile], "profileRules": [{"profile": "quick"}]}
        self.serve(settings=settings, bindTimeout="3s")
        job = manifests.job(self.namespace, "short", 2, "gate")
        job["spec"]["backoffLimit"] = 6
        pods = self.running(self.create(job), 2)
        quota = self.add("v1", "ResourceQuota", "pods", spec={"hard": {"pods": "1"}})
        status = {"hard": {"pods": "1"}, "used": {"pods": "2"}}
        self.api.call("PATCH", path_of(quota) + "/status", {"status": status}, MERGE_PATCH)
        self.api.delete(path_of(pods[0]))
        self.gang(self.fresh(job), "Waiting")

    def test_a_user_who_cannot_list_pods_gets_no_answer(self):
        self.add_rack("a", 1)
        self.create(
            manifests.manifest(
                "rbac.authorization.k8s.io/v1",
                "ClusterRole",
                self.namespace,
                rules=[{"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}],
            )
        )
        account = f"--serviceaccount={self.namespace}:reader"
        binding = ["clusterrolebinding", self.namespace]
        self.plane.client("kubectl", "create", *binding, f"--clusterrole={self.namespace}", account)
        self.addCleanup(self.plane.client, "kubectl", "delete", *binding)
        request = self.queue_file(manifests.job(self.namespace, "new", 1, "gate"))
        done = self.as_reader_of_namespace(["jobs"], "schedule", "-f", request)
        self.assertEqual((done.returncode, done.stdout), (8, ""), done.stderr)
        self.assertIn("pods", done.stderr)

    def test_a_live_answer_counts_the_queue_files_of_the_chart(self):
        self.add_rack("a", 2)
        queues = manifests.preempting_queue(self.namespace, 4)[:4]
        data = {
            "queue-team.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": queues})
        }
        self.create(manifests.manifest("v1", "ConfigMap", "queues", SYSTEM, data=data))
        request = self.queue_file(manifests.job(self.namespace, "new", 2, "suspend"))
        answer = self.tessera("schedule", "-f", request, f"--lease={SYSTEM}/queues", code=6)
        self.assertIn("Quota", answer)

    def test_no_secret_of_a_job_is_stored_or_served(self):
        marker = "marker-of-a-secret"
        env = [{"name": "TOKEN", "value": marker}]
        self.add_rack("a", 2)
        interface = str(ROOT / "examples/interfaces/podset.yaml")
        leader = self.serve(queueFiles=[interface])
        trainer = {"runtimeRef": {"name": "none"}, "trainer": {"env": env, "args": [marker]}}
        self.add(TRAINER, "TrainJob", "train", spec=trainer | {"suspend": True})
        self.add(RAY, "RayJob", "ray", spec={"runtimeEnvYAML": marker, "entrypoint": marker})
        for name, way in (("foreign", "plain"), ("own", "gate")):
            job = manifests.job(self.namespace, name, 1, way)
            job["spec"]["template"]["spec"]["containers"][0] |= {"env": env, "args": [marker]}
            self.running(self.create(job), 1)

        routes = {"/-/dump", "/-/snapshot", "/metrics"}
        groups = json.loads(fetch(leader.api_port, "/apis")[1])["groups"]
        versions = [f"/apis/{each['preferredVersion']['groupVersion']}" for each in groups]
        for version in ["/api/v1", *versions]:
            resources = json.loads(fetch(leader.api_port, version)[1])["resources"]
            routes |= {f"{version}/{each['name']}" for each in resources}
        served = "".join(fetch(leader.api_port, route)[1] for route in routes)
        files = [path for path in leader.folder.rglob("*") if path.is_file()]
        stored = b"".join(path.read_bytes() for path in files).decode(errors="replace")
        for text in (served, stored):
            self.assertIn("TrainJob", text)
            self.assertNotIn(marker, text)


class Modes(ClusterCase):
    """`schedule --live` and the scheduler get the same Job. kube-scheduler binds its pods."""

    def draw_affinity(self, draw, fields):
        def term():
            selector = {"matchLabels": {"color": draw.choice("rgb")}}
            return {"topologyKey": draw.choice([HOST, HOST, RACK]), "labelSelector": selector}

        required = "requiredDuringSchedulingIgnoredDuringExecution"
        return {field: {required: [term()]} for field in fields if draw.random() < 0.5}

    def add_volume(self, name, rack):
        rule = {"key": RACK, "operator": "In", "values": [rack]}
        spec = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
        volume = spec | {
            "capacity": {"storage": "1Gi"},
            "nfs": {"server": "example.invalid", "path": "/"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}},
        }
        self.create(manifests.manifest("v1", "PersistentVolume", rack, spec=volume))
        spec |= {"volumeName": rack, "resources": {"requests": {"storage": "1Gi"}}}
        metadata = {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        claim = self.add("v1", "PersistentVolumeClaim", name, metadata=metadata, spec=spec)
        self.api.call(
            "PATCH", path_of(claim) + "/status", {"status": {"phase": "Bound"}}, MERGE_PATCH
        )

    def draw_job(self, name, draw):
        affinity = self.draw_affinity(draw, ["podAffinity", "podAntiAffinity"])
        volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
        options = {"gpus": draw.randint(1, 4), "volumes": volumes[: draw.randint(0, 1)]}
        size = draw.randint(1, 3)
        job = manifests.job(self.namespace, name, size, "gate", affinity=affinity, **options)
        job["spec"]["template"]["metadata"]["labels"]["color"] = draw.choice("rgbx")
        return job

    def starts(self, job):
        def outcome():
            pods = self.pods(job)
            status = next(iter(self.gangs(job)), {}).get("status", {})
            if len(pods) < job["spec"]["parallelism"] or status.get("reason") == "MinMembers":
                return None
            if all("nodeName" in pod["spec"] for pod in pods):
                return "starts"
            return status.get("phase") == "Waiting" and "waits"

        return self.until(f"an answer for {name_of(job)}", outcome, 20) == "starts"

    def test_a_job_starts_exactly_if_the_command_places_it(self):
        draw = random.Random(int(os.environ.get("TESSERA_SEED", "1")))
        racks = [self.add_rack(name, 3) for name in "ab"]
        self.add_volume("data", racks[1])
        for number in range(4):
            node = f"{draw.choice(racks)}-n0{draw.randint(1, 3)}.node"
            affinity = self.draw_affinity(draw, ["podAntiAffinity"])
            pod = template(f"other-{number}", "plain", 1, None, nodeName=node, affinity=affinity)
            pod["metadata"]["labels"]["color"] = draw.choice("rgb")
            self.add("v1", "Pod", f"other-{number}", **pod)
        self.serve()
        answers = []
        for number in range(40):
            job = self.draw_job(f"job-{number}", draw)
            table = self.tessera("schedule", "-f", self.queue_file(job), code=None)
            answers.append(" Placed " in table)
            job = self.create(job)
            self.assertEqual(self.starts(job), answers[-1], table + json.dumps(job["spec"]))
            self.api.delete(path_of(job))
            self.api.delete(self.path("v1", "Pod") + f"?labelSelector=app={name_of(job)}")
            self.until("its end", lambda job=job: not self.pods(job) and not self.gangs(job))
        self.assertEqual(set(answers), {True, False})
