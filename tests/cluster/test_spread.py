# SPDX-License-Identifier: Apache-2.0
"""Random topology spread constraints, with kube-scheduler as the oracle."""

import collections
import os
import random

from cluster_case import GANGS, ClusterCase, name_of
from harness import manifests
from harness.api import path_of
from harness.manifests import HOST, RACK, ZONE, is_released, node_of, template

POOL = "example.com/pool"
TAINT = {"key": "example.com/reserved", "effect": "NoSchedule"}


def random_constraint(rng, app, key):
    constraint = {
        "topologyKey": key,
        "maxSkew": rng.choice([1, 1, 2]),
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": app}},
        "nodeAffinityPolicy": rng.choice(["Honor", "Honor", "Ignore"]),
        "nodeTaintsPolicy": rng.choice(["Honor", "Ignore"]),
    }
    return constraint | ({"minDomains": rng.randint(2, 4)} if rng.random() < 0.4 else {})


def random_pod(rng, app):
    """Returns the arguments of `template`."""
    keys = rng.sample([ZONE, RACK, HOST], rng.randint(1, 2))
    pod = {
        "gpus": rng.choice([1, 1, 2]),
        "topologySpreadConstraints": [random_constraint(rng, app, key) for key in keys],
    }
    if rng.random() < 0.5:
        pod["nodeSelector"] = {POOL: "a"}
    if rng.random() < 0.3:
        pod["tolerations"] = [TAINT | {"operator": "Exists"}]
    if rng.random() < 0.2:
        term = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": app}}}
        terms = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
        pod["affinity"] = {"podAntiAffinity": terms}
    return pod


def is_eligible(node, pod, constraint):
    """This follows the documentation of Kubernetes."""
    labels = node["metadata"]["labels"]
    is_selected = pod.get("nodeSelector", {}).items() <= labels.items()
    is_tolerated = "tolerations" in pod or not node["spec"].get("taints")
    return (
        all(each["topologyKey"] in labels for each in pod["topologySpreadConstraints"])
        and (is_selected or constraint["nodeAffinityPolicy"] == "Ignore")
        and (is_tolerated or constraint["nodeTaintsPolicy"] == "Ignore")
    )


def is_refused(pod):
    conditions = pod["status"].get("conditions", [])
    return any(each.get("reason") == "Unschedulable" for each in conditions)


class RandomServices(ClusterCase):
    def add_nodes(self, rng):
        """One node has no zone, and another has a taint."""
        nodes = []
        for number, zone in enumerate(["a", "a", "b", "c"]):
            nodes += manifests.rack(f"{self.namespace}-{number}", 2, f"zone-{zone}")
        for node in nodes:
            node["metadata"]["labels"][POOL] = rng.choice("aab")
        without_zone, tainted = rng.sample(nodes, 2)
        del without_zone["metadata"]["labels"][ZONE]
        tainted["spec"] = {"taints": [TAINT]}
        for node in nodes:
            self.create(node)
        return {name_of(node): node for node in nodes}

    def put_pod(self, name, app, way, **pod):
        body = template(app, "gate", level=None, terminationGracePeriodSeconds=0, **pod)
        if way != "gate":
            del body["spec"]["schedulingGates"]
        return self.api.create(manifests.manifest("v1", "Pod", name, self.namespace, **body))

    def settled(self, app, count):
        """Returns the service's pods once each is bound, or waits without having been released."""
        pods = [x for x in self.api.items(self.path("v1", "Pod")) if name_of(x).startswith(app)]
        waiting = {
            gang["metadata"]["ownerReferences"][0]["name"]
            for gang in self.api.items(self.path(GANGS, "Gang"))
            if gang.get("status", {}).get("phase") == "Waiting"
        }
        done = [x for x in pods if node_of(x) or (not is_released(x) and name_of(x) in waiting)]
        return len(done) == count and done

    def finds_node(self, app, pod):
        """Asks kube-scheduler about one more pod of the service."""
        probe = self.put_pod(f"probe-{app}", app, "plain", **pod)
        self.until("a verdict", lambda: node_of(now := self.fresh(probe)) or is_refused(now))
        found = node_of(self.fresh(probe))
        self.api.delete(path_of(probe))
        return found

    def assert_spread(self, nodes, pod, old, new):
        """`old` and `new` are the nodes of the pods that ran before, and of the others."""
        for constraint in pod["topologySpreadConstraints"]:
            domain_of = {
                name: node["metadata"]["labels"][constraint["topologyKey"]]
                for name, node in nodes.items()
                if is_eligible(node, pod, constraint)
            }
            counts = collections.Counter(domain_of[x] for x in old + new if x in domain_of)
            domains = set(domain_of.values())
            has_enough = len(domains) >= constraint.get("minDomains", 1)
            fewest = min(counts[each] for each in domains) if has_enough else 0
            for node in new:
                self.assertIn(node, domain_of)
                self.assertLessEqual(counts[domain_of[node]] - fewest, constraint["maxSkew"])

    def play(self, rng, nodes, app):
        """Returns how many pods have started, and how many wait."""
        names = sorted(nodes)
        for number, node in enumerate(rng.sample(names, rng.randint(1, 5))):
            self.put_pod(f"other-{number}", "other", "plain", gpus=rng.randint(1, 4), nodeName=node)
        old = rng.choices(names, k=rng.randint(0, 3))
        for number, node in enumerate(old):
            self.put_pod(f"old-{number}", app, "plain", gpus=0, nodeName=node)
        pod, count = random_pod(rng, app), rng.randint(2, 10)
        for number in range(count):
            self.put_pod(f"{app}-{number}", app, "gate", **pod)
        pods = self.until(f"the pods of {pod} beside {old}", lambda: self.settled(app, count))
        new = list(filter(None, map(node_of, pods)))
        self.assert_spread(nodes, pod, old, new)
        if len(new) < count:
            self.assertFalse(self.finds_node(app, pod), f"{pod} has only {new} beside {old}")
        return len(new), count - len(new)

    def test_a_service_gets_the_pods_that_kube_scheduler_would_give_it(self):
        first = int(os.environ.get("TESSERA_FIRST_SERVICE", "0"))
        nodes = self.add_nodes(random.Random(first))
        self.serve()
        totals = collections.Counter()
        for seed in range(first, first + int(os.environ.get("TESSERA_SERVICES", "25"))):
            with self.subTest(seed=seed):
                started, waiting = self.play(random.Random(seed), nodes, f"s{seed}")
                totals.update(started=started, waiting=waiting)
            for path in (self.path("v1", "Pod"), self.path(GANGS, "Gang")):
                self.api.delete(path)
            self.until("the pods to go", lambda: not self.api.items(self.path("v1", "Pod")))
        self.assertGreater(min(totals["started"], totals["waiting"]), 0)
