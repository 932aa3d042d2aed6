# SPDX-License-Identifier: Apache-2.0
"""Installs the chart on real kubelets, runs a Job, loses a node, and upgrades the chart."""

import http.client
import json
import os
import ssl

from real_nodes import BUSYBOX, FOLDER, offer_gpus, start_control_plane, start_node

from harness.api import Json
from harness.chart import CHART
from harness.control_plane import SYSTEM, ControlPlane
from harness.polling import until
from harness.programs import run, tessera_binary

MEETING = FOLDER / "meeting"
RACK = "nvidia.com/gpu.clique"
# Each rank serves the name of its pod, and keeps noting what the other rank serves.
RANK = """
echo "rank $RANK, segment $KAI_SEGMENT_INDEX" | tee "/meeting/place-$POD"
mkdir /served && echo "$POD" >/served/index.html && httpd -h /served
echo "$ADDRESS" >"/meeting/address-$JOB_COMPLETION_INDEX"
while sleep 1; do
  peer=$(cat "/meeting/address-$((1 - JOB_COMPLETION_INDEX))") &&
    timeout 3 wget -qO "/meeting/heard-$POD" "http://$peer/"
done
"""


def job() -> Json:
    fields = {
        "POD": "metadata.name",
        "ADDRESS": "status.podIP",
        "RANK": "metadata.annotations['tessera.dev/rank']",
        "KAI_SEGMENT_INDEX": "metadata.annotations['tessera.dev/segment-index']",
    }
    container = {
        "name": "main",
        "image": BUSYBOX,
        "command": ["/bin/sh", "-c", RANK],
        "env": [
            {"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}}
            for name, path in fields.items()
        ],
        "resources": {"limits": {"nvidia.com/gpu": "4"}},
        "volumeMounts": [{"name": "meeting", "mountPath": "/meeting"}],
    }
    soon = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}
    levels = {
        "kueue.x-k8s.io/podset-required-topology": RACK,
        "kueue.x-k8s.io/podset-slice-required-topology": "kubernetes.io/hostname",
        "kueue.x-k8s.io/podset-slice-size": "1",
    }
    template = {
        "metadata": {"annotations": levels | {"kueue.x-k8s.io/safe-to-forcefully-delete": "true"}},
        "spec": {
            "schedulingGates": [{"name": "tessera.dev/gang"}],
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 5,
            "tolerations": [soon | {"tolerationSeconds": 5}],
            "containers": [container],
            "volumes": [{"name": "meeting", "hostPath": {"path": str(MEETING)}}],
        },
    }
    spec = {"completionMode": "Indexed", "completions": 2, "parallelism": 2, "template": template}
    # Like a JobSet, this Job creates no successor until the pod on the dead node has ended.
    return {"metadata": {"name": "train"}, "spec": spec | {"podReplacementPolicy": "Failed"}}


def connected_ranks(plane: ControlPlane) -> dict[str, str]:
    """Returns the node of each pod once both pods run and each has heard from the other."""
    pods = [
        pod
        for pod in plane.api.get("/api/v1/namespaces/default/pods")["items"]
        if pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]
    ]
    assert not any(pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods)
    nodes = {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in pods}
    heard = [MEETING / f"heard-{name}" for name in nodes]
    answers = [each.read_text().strip() for each in heard if each.exists()]
    return nodes if len(nodes) == 2 and answers == list(reversed(nodes)) else {}


def helm(plane: ControlPlane, chart: str, tag: str, **values: object) -> None:
    values |= {"image": {"repository": "localhost/tessera", "tag": tag}}
    values |= {"nodeSelector": {RACK: "system"}}
    arguments = ["upgrade", "--install", "tessera", chart, "-n", SYSTEM, "--wait", "-f", "-"]
    plane.client("helm", *arguments, stdin=json.dumps(values))


def add_page_secrets(plane: ControlPlane) -> str:
    token = run([tessera_binary(), "token", "create", "viewer", "--tokens-file", "tokens"], FOLDER)
    create = ["kubectl", "-n", SYSTEM, "create", "secret"]
    plane.client(*create, "generic", "tokens", "--from-file=tokens")
    plane.client(*create, "tls", "tls", "--cert=tls.crt", "--key=tls.key")
    return token.strip()


def ask_page(plane: ControlPlane, token: str) -> tuple[int, Json]:
    """Reads /statez from the one endpoint of the page's Service. There is no kube-proxy."""

    def endpoints() -> list[str]:
        slices = plane.api.get(
            f"/apis/discovery.k8s.io/v1/namespaces/{SYSTEM}/endpointslices"
            "?labelSelector=kubernetes.io/service-name=tessera-page"
        )["items"]
        listed = [each for one in slices for each in one["endpoints"] or []]
        ready = [each["addresses"][0] for each in listed if each["conditions"]["ready"]]
        return ready if len(ready) == 1 else []

    context = ssl.create_default_context(cafile=plane.authority)
    context.check_hostname = False
    address = until("the leader's endpoint", endpoints, 60)[0]
    connection = http.client.HTTPSConnection(address, 7272, context=context, timeout=10)
    connection.request("GET", "/statez", headers={"Authorization": f"Bearer {token}"})
    response = connection.getresponse()
    return response.status, json.load(response)


def main() -> None:
    plane = start_control_plane()
    racks = {1: "a", 2: "a", 3: "a", 4: "system"}
    nodes = {f"node{number}": start_node(plane, number, rack) for number, rack in racks.items()}
    for name in nodes:
        offer_gpus(plane, name)
    plane.client("kubectl", "create", "namespace", SYSTEM)
    plane.client(
        "kubectl", "label", "namespace", SYSTEM, "pod-security.kubernetes.io/enforce=restricted"
    )
    old = os.environ.get("FROM_PACKAGE")
    helm(plane, os.environ.get("FROM_CHART", CHART), "old" if old else "new")
    print("The chart is installed.")

    MEETING.mkdir()
    plane.api.call("POST", "/apis/batch/v1/namespaces/default/jobs", job())
    first = until("the ranks to reach each other", lambda: connected_ranks(plane), 120)
    assert "node4" not in first.values()
    print(f"The ranks reach each other: {first}")

    token = add_page_secrets(plane)
    drop_columns = '[{"op": "remove", "path": "/spec/versions/0/additionalPrinterColumns"}]'
    plane.client("kubectl", "patch", "crd/gangs.tessera.dev", "--type=json", "-p", drop_columns)
    page = {"enabled": True, "tlsSecret": "tls", "tokensSecret": "tokens"}
    helm(plane, CHART, "new", page=page, config={"kubernetes": {"forceDeleteStuckPods": True}})
    assert "READY" in plane.client("kubectl", "get", "gangs"), "the definition is not updated"
    until("the leader's page", lambda: ask_page(plane, token)[1].get("role") == "leader", 60)
    assert ask_page(plane, "wrong")[0] == 401
    assert until("the ranks", lambda: connected_ranks(plane), 30) == first
    print("The upgrade restarted no rank and updated the CRD. The page needs its token.")

    (kept, kept_node), (lost, lost_node) = first.items()
    nodes[lost_node].child.terminate()

    def replaced() -> dict[str, str]:
        ranks = connected_ranks(plane)
        return {} if lost in ranks else ranks

    second = until("the lost rank to return", replaced, 300)
    assert second[kept] == kept_node
    assert not {lost_node, "node4"} & set(second.values())
    events = plane.client("kubectl", "get", "events", "--field-selector=reason=ForcefullyDeleted")
    assert lost in events and lost not in plane.client("kubectl", "get", "pods"), events
    print(f"The pod on {lost_node} was deleted by force, and its rank moved: {second}")

    # An older version, which may have released the first pods, writes no place.
    for name in second.keys() - (first if old else {}):
        printed, index = (MEETING / f"place-{name}").read_text().strip(), name.split("-")[1]
        assert printed == f"rank {index}, segment {index}", printed
        print(f"The container of {name} printed: {printed}")

    plane.client("helm", "uninstall", "tessera", "-n", SYSTEM, "--wait")
    assert "Admitted" in plane.client("kubectl", "get", "gangs")
    assert until("the ranks", lambda: connected_ranks(plane), 30) == second
    print("Uninstalling kept the Gang and its pods.")


if __name__ == "__main__":
    main()
