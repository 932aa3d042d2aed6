# SPDX-License-Identifier: Apache-2.0
"""Grove. A set has one clique in one scaling group, whose first replica is the base gang."""

from cluster_case import GROVE, POD_GANGS, name_of
from harness.manifests import child, node_of

from .objects import add_pod, by_name, ensure, is_live, owned

GROVE_GATE = {"name": "grove.io/podgang-pending-creation"}


def reconcile_clique_sets(api, namespace):
    for clique_set in by_name(api, GROVE, "PodCliqueSet", namespace).values():
        [group] = clique_set["spec"]["template"]["podCliqueScalingGroups"]
        is_scheduled = reconcile_gang(api, clique_set, 0, may_start=True)
        for replica in range(1, group["replicas"]):
            reconcile_gang(api, clique_set, replica, may_start=is_scheduled)


def reconcile_gang(api, clique_set, replica, may_start):
    """Grove's gate replaces those of the template, and goes once the PodGang lists the pod."""
    [written] = clique_set["spec"]["template"]["cliques"]
    spec, name = written["spec"], f"{name_of(clique_set)}-{replica}"
    clique = ensure(api, child(clique_set, GROVE, "PodClique", name, written, {}))
    api.patch(clique, {"spec": spec})
    pods = list(filter(is_live, owned(api, clique).values()))
    group = {
        "name": name,
        "minReplicas": spec["replicas"],
        "podReferences": [{"name": name_of(pod)} for pod in pods],
    }
    base = {"grove.io/base-podgang": f"{name_of(clique_set)}-0"} if replica else {}
    body = {"spec": {"podgroups": [group]}}
    api.patch(ensure(api, child(clique_set, POD_GANGS, "PodGang", name, body, base)), body)
    for pod in pods:
        gates = pod["spec"].get("schedulingGates", [])
        if may_start and GROVE_GATE in gates:
            gates.remove(GROVE_GATE)
            api.patch(pod, {"spec": {"schedulingGates": gates}})
    gated = spec["podSpec"] | {"schedulingGates": [GROVE_GATE]}
    labels = written["labels"] | {"grove.io/podgang": name, "grove.io/podclique": name}
    for _ in range(spec["replicas"] - len(pods)):
        add_pod(api, clique, {"spec": gated}, labels)
    return pods and all(map(node_of, pods))
