# SPDX-License-Identifier: Apache-2.0
"""Services whose replicas are spread over racks."""

import collections
import json
import os
import unittest
from unittest import mock

from cluster_case import LWS, ClusterCase, name_of, uids
from harness import manifests
from harness.api import STRATEGIC_PATCH, path_of
from harness.manifests import QUEUE, RACK, is_running, node_of, rack_of, template
from stand_ins.lws import LWS_KEY, reconcile_leader_worker_sets

SPREADING = "kueue.x-k8s.io/podset-topology-spreading"


def spreading(share):
    return json.dumps({"rules": [{"topologyKey": RACK, "maxShareAllowingPlacement": share}]})


def pods_by_rack(pods):
    return sorted(collections.Counter(map(rack_of, pods)).values())


class ServingCase(ClusterCase):
    def add_cluster(self, racks, size, *documents):
        for number in range(racks):
            self.add_rack(str(number), size)
        *queue, urgent = manifests.preempting_queue(self.namespace, 1000)
        self.queues = [self.queue_file(*queue, *documents)]
        self.create(urgent)
        self.start_controller()

    def start_controller(self):
        self.stand_ins.append(reconcile_leader_worker_sets)

    def add_set(self, replicas, share=None, **spec):
        """Each replica has two pods in one rack."""
        pods = template("llm", "gate", restartPolicy="Always", priorityClassName="urgent")
        pods["metadata"]["annotations"] |= {SPREADING: spreading(share)} if share else {}
        group = {"size": 2, "workerTemplate": pods, "restartPolicy": "RecreateGroupOnPodRestart"}
        spec |= {"replicas": replicas, "leaderWorkerTemplate": group}
        metadata = {"labels": {QUEUE: "main"}}
        return self.add(LWS, "LeaderWorkerSet", "llm", metadata=metadata, spec=spec)

    def add_deployment(self, replicas, **spec):
        embed = manifests.deployment(self.namespace, "embed", replicas)
        embed["spec"]["template"]["spec"] |= spec
        return self.create(embed)

    def add_backlog(self, jobs, running):
        backlog = [self.add_job(f"job-{n}", 1, "gate", queue="main") for n in range(jobs)]

        def count():
            return sum(is_running(pod) for job in backlog for pod in self.pods(job))

        self.until(f"{running} running Jobs", lambda: count() == running)
        self.gang(backlog[-1], "Waiting")

    def replaced(self, owner, old, count):
        def found():
            pods = self.pods(owner)
            is_done = len(pods) == count and all(map(is_running, pods))
            return is_done and not uids(old) & uids(pods) and pods

        return self.until(f"new pods of {name_of(owner)}", found, 120)


class Sets(ServingCase):
    def test_the_other_replicas_survive_the_loss_of_a_rack(self):
        self.add_cluster(4, 6)
        self.serve(queueFiles=self.queues)
        self.add_backlog(26, 24)
        llm = self.add_set(4, "0.45")
        old = self.running(llm, 8)
        self.assertIn(pods_by_rack(old), ([2, 2, 4], [2, 2, 2, 2]))

        rack = collections.Counter(map(rack_of, old)).most_common(1)[0][0]
        down = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
        for node in manifests.rack(rack, 6):
            self.api.call("PATCH", path_of(node) + "/status", down, STRATEGIC_PATCH)
        for pod in self.kubelets.pods(self.namespace):
            if rack_of(pod) == rack:
                self.api.delete(path_of(pod))
        lost = [pod for pod in old if rack_of(pod) == rack]
        new = self.replaced(llm, lost, 8)
        self.assertLess(uids(old) - uids(lost), uids(new))
        self.assertLessEqual(max(pods_by_rack(new)), 4)
        self.assertNotIn(rack, map(rack_of, new))

    def test_a_set_is_still_spread_after_a_rolling_update_with_a_surge(self):
        self.add_cluster(4, 12)
        self.serve(queueFiles=self.queues)
        surge = {"maxSurge": 1, "maxUnavailable": 0}
        strategy = {"type": "RollingUpdate", "rollingUpdateConfiguration": surge}
        llm = self.add_set(6, "0.3", rolloutStrategy=strategy)
        old = self.running(llm, 12)
        group = self.fresh(llm)["spec"]["leaderWorkerTemplate"]
        group["workerTemplate"]["spec"]["containers"][0]["image"] += ":2"
        self.api.patch(llm, {"spec": {"leaderWorkerTemplate": group}})
        self.assertLessEqual(max(pods_by_rack(old)), 4)
        self.assertLessEqual(max(pods_by_rack(self.replaced(llm, old, 12))), 4)

    def test_a_placement_policy_gives_each_replica_a_rack_of_its_own(self):
        self.add_cluster(2, 6)
        self.serve(queueFiles=self.queues)
        llm = self.add_set(3, placementPolicy={"type": "ExclusiveTopology", "topology": RACK})
        self.assertEqual(pods_by_rack(self.running(llm, 4)), [2, 2])
        self.gang(llm, "Waiting")

    def test_a_level_in_an_unknown_field_is_refused_and_any_other_gets_a_warning(self):
        self.add_cluster(1, 2)
        self.serve(queueFiles=self.queues)
        llm = self.add_set(1, newPolicy={"level": RACK})
        message = self.gang(llm, "Waiting", "Invalid")["status"]["message"]
        self.assertIn("spec.newPolicy", message)
        self.assertIn("this version of Tessera does not know", message)
        self.api.patch(llm, {"spec": {"newPolicy": "some text"}})
        self.running(llm, 2)
        self.assertIn("spec.newPolicy", self.event(llm, "ManifestWarning")["note"])

    def test_a_group_without_restarts_left_frees_its_nodes(self):
        self.add_cluster(1, 2)
        self.serve(queueFiles=self.queues)
        pods = self.running(self.add_set(1), 2)
        backlog = self.add_job("backlog", 2, "gate", queue="main")
        self.gang(backlog, "Waiting")
        self.stand_ins.clear()
        spent = {LWS_KEY + "group-restart-budget-exhausted": "true"}
        for pod in pods:
            if pod["metadata"]["labels"][LWS_KEY + "worker-index"] == "0":
                self.api.patch(pod, {"metadata": {"annotations": spent}})
            failed = {"status": {"phase": "Failed"}}
            self.api.call("PATCH", path_of(pod) + "/status", failed, STRATEGIC_PATCH)
        self.running(backlog, 2)

    def test_a_group_with_a_random_name_hands_its_nodes_to_its_replacement(self):
        self.add_cluster(2, 2)
        self.serve(queueFiles=self.queues)
        llm = self.add_set(2, groupIdentity="Hash")
        old = self.running(llm, 4)
        gangs = uids(self.gangs(llm))
        self.assertEqual(len(gangs), 2)
        backlog = self.add_job("backlog", 2, "gate", queue="main", priorityClassName="urgent")
        self.gang(backlog, "Waiting", "TopologyFit")

        lost = [pod for pod in old if rack_of(pod) == rack_of(old[0])]
        leader, worker = sorted(
            lost, key=lambda x: x["metadata"]["labels"][LWS_KEY + "worker-index"]
        )
        # A real leader takes some time to end, and is replaced in the meantime.
        self.kubelets.slow.add(leader["metadata"]["uid"])
        self.api.delete(path_of(worker))
        self.until("a new leader", lambda: uids(self.pods(llm)) - uids(old))
        self.until("a second Gang", lambda: uids(self.gangs(llm)) - gangs)
        self.kubelets.remove(leader)
        self.assertEqual(set(map(node_of, self.replaced(llm, lost, 4))), set(map(node_of, old)))
        self.until("two Gangs", lambda: len(self.gangs(llm)) == 2)
        self.assert_none_released(backlog)


class Deployments(ServingCase):
    SELECTION = {"topologyKey": RACK, "labelSelector": {"matchLabels": {"app": "embed"}}}

    def test_kube_scheduler_binds_what_a_spread_constraint_allows(self):
        self.add_cluster(3, 4)
        self.serve(queueFiles=self.queues)
        constraint = self.SELECTION | {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
        embed = self.add_deployment(7, topologySpreadConstraints=[constraint])
        self.assertEqual(pods_by_rack(self.running(embed, 7)), [2, 2, 3])

    def test_a_replica_waits_until_a_rack_has_no_sibling(self):
        self.add_cluster(2, 4)
        self.serve(queueFiles=self.queues)
        terms = {"requiredDuringSchedulingIgnoredDuringExecution": [self.SELECTION]}
        embed = self.add_deployment(3, affinity={"podAntiAffinity": terms})
        self.assertEqual(pods_by_rack(self.running(embed, 2)), [1, 1])
        [waiting] = [pod for pod in self.pods(embed) if not is_running(pod)]
        status = self.gang(waiting, "Waiting", "Spread")["status"]
        self.assertIn("pod anti-affinity", status["message"])
        self.add_rack("new", 1)
        self.assertEqual(pods_by_rack(self.running(embed, 3)), [1, 1, 1])

    def test_the_pods_of_an_unknown_owner_get_a_warning(self):
        self.add_cluster(1, 2)
        self.serve()
        owner = self.add("example.com/v1", "ModelServer", "chat", spec={})
        for number in range(2):
            pod = template("chat", "gate")
            self.create(manifests.child(owner, "v1", "Pod", f"chat-{number}", pod, {}))
        self.assertIn("ResourceInterface", self.event(owner, "ManifestWarning")["note"])


@unittest.skipUnless(os.environ.get("TESSERA_OLD_BINARY"), "TESSERA_OLD_BINARY names version 0.9.0")
class Upgrade(ServingCase):
    def add_declared_gang(self, size):
        """Version 0.9.0 ignores the rack that its pods require."""
        metadata = {"labels": {QUEUE: "main"}}
        owner = self.add("example.com/v1", "ModelServer", "wide", metadata=metadata, spec={})
        for number in range(size):
            pod = template("wide", "gate")
            self.create(manifests.child(owner, "v1", "Pod", f"wide-{number}", pod, {}))
        return owner

    def test_gangs_that_break_a_new_rule_or_are_grouped_otherwise_keep_running(self):
        spec = {
            "targetGVK": {"group": "example.com", "version": "v1", "kind": "ModelServer"},
            "gangScheduling": {"podGroups": [{"name": "all", "minReplicas": 13}]},
        }
        document = manifests.manifest("kai.scheduler/v1", "ResourceInterface", "wide", spec=spec)
        self.add_cluster(4, 12, document)
        with mock.patch.dict(os.environ, TESSERA_BINARY=os.environ["TESSERA_OLD_BINARY"]):
            old = self.serve(queueFiles=self.queues)
        constraint = Deployments.SELECTION | {"maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}
        llm = self.add_set(3, "0.2", groupIdentity="Hash")
        self.assertEqual(pods_by_rack(self.running(llm, 6)), [6])
        others = [
            (self.add_deployment(3, topologySpreadConstraints=[constraint]), 3),
            (self.add_declared_gang(13), 13),
        ]
        before = [uids(self.running(*each)) for each in [(llm, 6), *others]]

        old.stop()
        self.until("a new leader", self.serve(queueFiles=self.queues).leads)
        self.api.patch(llm, {"spec": {"replicas": 4}})
        grown = self.running(llm, 8)
        self.until("a Gang for each group", lambda: len(self.gangs(llm)) == 4)
        self.assertEqual(pods_by_rack(grown), [2, 6])
        self.assertLess(before[0], uids(grown))
        self.assertEqual([uids(self.running(*each)) for each in others], before[1:])
