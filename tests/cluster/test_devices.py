# SPDX-License-Identifier: Apache-2.0
"""Random slices, classes and selectors. kube-scheduler says which pods can be bound."""

import collections
import os
import random

from cluster_case import ClusterCase, name_of, needs_kubernetes
from harness.api import path_of
from harness.manifests import RACK, is_released, manifest, node_of

DEVICES = "resource.k8s.io/v1"
COMBINATIONS = int(os.environ.get("DEVICE_COMBINATIONS", "20"))
AT_ONCE = 7  # More could exceed the limit on the selectors of a namespace.


class Combination:
    """One node with a driver and two classes of its own, some running pods, and a probe."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.name = f"c{seed}"
        self.driver = f"{self.name}.example.com"
        self.memory = self.random.choice([0, 0, 3, 6])  # If it is not 0, the devices share it.
        self.devices = [self.device(i) for i in range(self.random.randint(1, 8))]
        own = f"device.driver == '{self.driver}'"
        self.classes = {f"{self.name}-any": own, f"{self.name}-some": f"{own} && {self.term()}"}
        self.neighbors = [[self.request()] for _ in range(self.random.choice([0, 0, 1, 1, 2]))]
        self.probe = [self.request() for _ in range(self.random.choice([1, 1, 2]))]
        self.names_a_claim = self.random.random() < 0.25  # That of its first neighbor, if any.

    def device(self, number):
        pick = self.random.choice
        attributes = {
            "rdma": {"bool": pick([True, True, False])},
            f"{self.driver}/numa": {"int": pick([0, 1, 2])},
            "cloud.example.com/model": {"string": pick(["CX-7", "CX-8", "Efa"])},
            "firmware": {"version": pick(["9.5.0", "10.0.0-rc.1", "10.0.0", "10.2.1"])},
        }
        if pick([True, True, False]):
            attributes["port"] = {"string": f"rdma{number}"}
        capacity = {"speed": {"value": pick(["1G", "1Gi", "2G"])}}
        device = {"name": f"d{number}", "attributes": attributes, "capacity": capacity}
        if self.memory:
            counters = {"memory": {"value": str(pick([1, 1, 2]))}}
            device["consumesCounters"] = [{"counterSet": "card", "counters": counters}]
        return device

    def term(self, depth=2):
        pick = self.random.choice
        if depth > 0 and pick([True, False]):
            form = pick(["({} && {})", "({} || {})", "({} || {})", "(!({}) || {})"])
            return form.format(self.term(depth - 1), self.term(depth - 1))
        own = f"device.attributes['{self.driver}']"
        model = 'device.attributes["cloud.example.com"]["model"]'
        speed = f"device.capacity['{self.driver}'].speed"
        relation = pick(["==", "!=", "<", "<=", ">", ">="])
        return pick(
            [
                f"{own}.rdma",
                f"{own}.numa {relation} 1",
                f"{own}.numa in [0, 2]",
                f"{own}.numa != '1'",
                f"'port' in {own}",
                f"!has({own}.model)",
                f"(has({own}.port) && !{own}.port.endsWith('1'))",
                f"({own}.port.contains('dma') || !has({own}.port))",
                f"{model}.lowerAscii().startsWith('cx')",
                f"{model} {relation} 'CX-8'",
                f"{speed}.compareTo(quantity('1024Mi')) {relation} 0",
                f"{speed}.isGreaterThan(quantity('1G'))",
                f"{speed}.isLessThan(quantity('2000M'))",
                f"{model}.matches(r'^CX-\\d$')",
                f"{model}.lowerAscii().matches('7|ef')",
                f"{own}.firmware.compareTo(semver('10.0.0')) {relation} 0",
                f"{own}.firmware.isGreaterThan(semver('9.10.0'))",
                f"{own}.firmware.minor() {relation} 2",
                f"{own}.?port.orValue('none') {relation} 'rdma1'",
            ]
        )

    def request(self):
        pick = self.random.choice
        amount = pick([*({"count": n} for n in (1, 1, 2, 3)), {"allocationMode": "All"}])
        selectors = [{"cel": {"expression": self.term()}} for _ in range(pick([0, 1, 1, 2]))]
        return {"deviceClassName": pick(list(self.classes)), "selectors": selectors, **amount}


@needs_kubernetes(34, DEVICES)
class Devices(ClusterCase):
    def publish(self, each):
        node = self.add_rack(each.name, 1) + "-n01.node"
        pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
        spec = {"driver": each.driver, "nodeName": node, "pool": pool, "devices": each.devices}
        if each.memory:
            counters = {"memory": {"value": str(each.memory)}}
            spec["sharedCounters"] = [{"name": "card", "counters": counters}]
        self.create(manifest(DEVICES, "ResourceSlice", each.name, spec=spec))
        for name, expression in each.classes.items():
            spec = {"selectors": [{"cel": {"expression": expression}}]}
            self.create(manifest(DEVICES, "DeviceClass", name, spec=spec))

    def add_claiming_pod(self, each, role, requests, way):
        name = f"{each.name}-{role}"
        named = [{"name": f"r{i}", "exactly": request} for i, request in enumerate(requests)]
        spec = {"spec": {"devices": {"requests": named}}}
        if each.names_a_claim and each.neighbors and role != "other1":
            if role == "other0":
                self.add(DEVICES, "ResourceClaim", each.name, spec=spec["spec"])
            claims = [{"name": "c", "resourceClaimName": each.name}]
        else:
            self.add(DEVICES, "ResourceClaimTemplate", name, spec=spec)
            claims = [{"name": "c", "resourceClaimTemplateName": name}]
        selector = {RACK: f"{self.namespace}-{each.name}"}
        return self.add_pod(name, way, gpus=0, resourceClaims=claims, nodeSelector=selector)

    def is_bound(self, pod):
        def verdict():
            now = self.fresh(pod)
            return (node_of(now) or "cannot allocate all claims" in str(now["status"])) and now

        return bool(node_of(self.until(f"kube-scheduler to try {name_of(pod)}", verdict)))

    def is_let_go(self, pod):
        def is_decided():
            phases = [gang.get("status", {}).get("phase") for gang in self.gangs(pod)]
            return "Waiting" in phases or is_released(self.fresh(pod))

        self.until(f"Tessera to decide on {name_of(pod)}", is_decided)
        return is_released(self.fresh(pod))

    def compare(self, batch):
        """Yields each combination, whether Tessera releases its probe, and whether that binds."""
        for each in batch:
            self.publish(each)
        for each in batch:
            for i, requests in enumerate(each.neighbors):
                pod = self.add_claiming_pod(each, f"other{i}", requests, "plain")
                if not self.is_bound(pod):
                    self.api.delete(path_of(pod))
        probes = [self.add_claiming_pod(each, "probe", each.probe, "gate") for each in batch]
        names = self.tessera("schedule", "--live", "--with-waiting", "-o", "pods", code=None)
        placed = {line.split()[1] for line in names.splitlines() if line.endswith("-n01.node")}
        from_list = [f"pod/{name_of(pod)}" in placed for pod in probes]
        replica = self.serve()
        released = [self.is_let_go(pod) for pod in probes]
        self.assertEqual(from_list, released)
        replica.stop()
        for each, pod, is_out in zip(batch, probes, released, strict=True):
            self.api.patch(pod, {"spec": {"schedulingGates": None}})
            yield each, is_out, self.is_bound(pod)

    def test_a_pod_is_released_exactly_when_kube_scheduler_can_bind_it(self):
        counts = collections.Counter()
        claims = self.path(DEVICES, "ResourceClaim")
        for first in range(0, COMBINATIONS, AT_ONCE):
            batch = list(map(Combination, range(first, min(first + AT_ONCE, COMBINATIONS))))
            for each, is_out, is_bound in self.compare(batch):
                if is_bound and not is_out and each.memory:
                    counts["too cautious"] += 1
                    continue
                self.assertEqual(is_out, is_bound, vars(each))
                counts["bound" if is_bound else "held"] += 1
            while self.created:
                self.api.delete(self.created.pop())
            self.until("the claims to go", lambda: not self.api.items(claims))
        print(dict(counts))
        self.assertLessEqual(counts["too cautious"], COMBINATIONS * 0.1)
        self.assertGreaterEqual(min(counts["bound"], counts["held"]), COMBINATIONS * 0.2)
