# SPDX-License-Identifier: Apache-2.0
"""Required pod affinity. The real kube-scheduler judges each placement by binding the pods."""

import os
import random
import unittest
from unittest import mock

from cluster_case import ClusterCase, name_of, uids
from harness import manifests
from harness.api import path_of
from harness.manifests import HOST, RACK, ZONE, is_released, template

HALL, SHELF, PARITY, UNUSED = (f"example.com/{key}" for key in ("hall", "shelf", "parity", "none"))
LEVEL = "kai.scheduler/topology-required-placement"


def affinity(*terms):
    """Each term is a topology key and the labels that it selects."""
    required = [{"topologyKey": key, "labelSelector": {"matchLabels": own}} for key, own in terms]
    return {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}


class AffinityCase(ClusterCase):
    def add_nodes(self, racks):
        """A rack has two shelves of two nodes. The parity of a node cuts through all racks."""
        nodes = []
        for r in range(racks):
            for n, node in enumerate(manifests.rack(f"{self.namespace}-{r}", 4, f"zone-{r // 2}")):
                own = {HALL: "h", SHELF: f"{r}-{n // 2}", PARITY: str(n % 2)}
                node["metadata"]["labels"] |= own
                nodes.append(self.create(node))
        return nodes


class RandomTerms(AffinityCase):
    def fill_partly(self, nodes, draw):
        for number, node in enumerate(draw.sample(nodes, len(nodes) // 2)):
            gpus, name = draw.randint(1, 3), f"filler-{number}"
            pod = template(name, "plain", gpus, level=None, nodeName=name_of(node))
            pod["metadata"]["labels"] |= {"color": draw.choice("rg"), "shape": draw.choice("ox")}
            self.add("v1", "Pod", name, **pod)

    def draw_job(self, name, draw):
        others = [{"color": "r"}, {"color": "g"}, {"shape": "o"}]
        selectors = others if draw.random() < 0.25 else [{"app": name}] * 9 + others[:1]
        keys = draw.sample([ZONE, RACK, HOST, HALL, SHELF, PARITY] * 3 + [UNUSED], 3)
        terms = [(key, draw.choice(selectors)) for key in keys[: draw.randint(1, 3)]]
        options = {"gpus": draw.randint(1, 4), "level": draw.choice([None, None, ZONE])}
        return self.add_job(name, draw.randint(1, 4), "gate", affinity=affinity(*terms), **options)

    def is_bound_whole(self, job):
        """Waits until all pods are bound, or until the gang waits and has released none."""
        size = job["spec"]["parallelism"]

        def outcome():
            pods = self.pods(job)
            if len(pods) == size and all("nodeName" in pod["spec"] for pod in pods):
                return "bound"
            status = next(iter(self.gangs(job)), {}).get("status", {})
            waits = status.get("phase") == "Waiting" and status.get("reason") != "MinMembers"
            return len(pods) == size and waits and not any(map(is_released, pods)) and "waits"

        terms = job["spec"]["template"]["spec"]["affinity"]
        return self.until(f"an end of {name_of(job)} with {terms}", outcome, 20) == "bound"

    def test_each_gang_is_bound_whole_or_releases_no_pod(self):
        draw = random.Random(int(os.environ.get("TESSERA_SEED", "1")))
        self.fill_partly(self.add_nodes(4), draw)
        self.serve()
        bound = 0
        for number in range(100):
            job = self.draw_job(f"gang-{number}", draw)
            bound += self.is_bound_whole(job)
            self.api.delete(path_of(job))
            self.api.delete(self.path("v1", "Pod") + f"?labelSelector=app={name_of(job)}")
        self.assertIn(bound, range(40, 95))


@unittest.skipUnless(os.environ.get("TESSERA_OLD_BINARY"), "TESSERA_OLD_BINARY names version 0.9.0")
class Upgrade(AffinityCase):
    def add_pod_group(self, name, minimum, of_subgroup):
        spec = {
            "minMember": minimum,
            "subGroups": [{"name": "a", "minMember": of_subgroup}],
            "stalenessGracePeriod": "3s",
        }
        group = self.add("scheduling.run.ai/v2alpha2", "PodGroup", name, spec=spec)
        for number in range(2):
            pod = template(name, "gate", level=None)
            pod["metadata"]["labels"]["kai.scheduler/subgroup-name"] = "a"
            pod["metadata"]["annotations"]["pod-group-name"] = name
            self.add("v1", "Pod", f"{name}-{number}", **pod)
        return group

    def test_gangs_that_break_a_new_rule_keep_running(self):
        self.install_definitions()
        self.add_nodes(5)
        levels = [{"label": label} for label in (ZONE, RACK, HOST)]
        settings = {"topologies": [{"name": "fabric", "levels": levels}]}
        with mock.patch.dict(os.environ, TESSERA_BINARY=os.environ["TESSERA_OLD_BINARY"]):
            old = self.serve(settings=settings)
        wide = manifests.job(self.namespace, "wide", 5, "gate", level=None)
        wide["metadata"]["annotations"] = {LEVEL: ZONE}
        wide["spec"]["template"]["metadata"]["annotations"] = {LEVEL: RACK}
        terms = affinity((ZONE, {"app": "terms"}), (HALL, {"app": "terms"}))
        owners = [
            (self.create(wide), 5),
            (self.add_job("terms", 3, "gate", level=None, affinity=terms), 3),
            (self.add_pod_group("short", 9, 1), 2),
        ]
        before = [uids(self.running(*each)) for each in owners]

        old.stop()
        self.until("a new leader", self.serve(settings=settings).leads)
        # This gang falls below its minimum later, so its eviction shows that the time has passed.
        control = self.add_pod_group("control", 2, 2)
        self.api.delete(path_of(self.running(control, 2)[0]))
        self.until("the eviction", lambda: not self.pods(control))
        for (owner, count), pods in zip(owners, before, strict=True):
            self.assertEqual(uids(self.running(owner, count)), pods)
            self.gang(owner, "Admitted")
