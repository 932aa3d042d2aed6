# SPDX-License-Identifier: Apache-2.0
"""A control plane and real kubelets. They share the network namespace that `isolate` made."""

import json
import os
from pathlib import Path

from harness.control_plane import ControlPlane
from harness.polling import until
from harness.programs import Process, find, run

WORK = Path(os.environ["E2E_WORK"])
FOLDER = WORK / "cluster"
BUSYBOX = "localhost/busybox:e2e"
# The first address of the Service range is that of the API server, and the gateway of the pods.
GATEWAY = "10.0.0.1"
CONTROLLERS = (
    "nodelifecycle,taint-eviction-controller,serviceaccount,root-ca-cert-publisher,endpointslice"
)
START_NODE = """
mkdir logs && mount --bind logs /var/log
containerd --config containerd.toml >containerd.log 2>&1 &
until ctr version >/dev/null 2>&1; do sleep 0.2; done
for image in "$E2E_WORK"/images/*.tar; do ctr --namespace k8s.io images import "$image"; done
"$@" &
wait
"""


def start_control_plane() -> ControlPlane:
    FOLDER.mkdir()
    for command in ("link set lo up", "link add pods up address 02:00:00:00:00:01 type bridge"):
        run(["ip", *command.split()], FOLDER)
    run(["ip", "address", "add", f"{GATEWAY}/16", "dev", "pods"], FOLDER)
    plane = ControlPlane(FOLDER, audit=False, port=443)
    plane.start_etcd()
    plane.start_apiserver("--bind-address=0.0.0.0")
    plane.start_controllers(f"--controllers={CONTROLLERS}", f"--root-ca-file={plane.authority}")
    plane.start_scheduler()
    return plane


def write_settings(folder: Path, number: int) -> None:
    first, last = f"10.0.{number}.2", f"10.0.{number}.254"
    addresses = {"subnet": "10.0.0.0/16", "rangeStart": first, "rangeEnd": last}
    bridge = {
        "type": "bridge",
        "bridge": "pods",
        "ipam": {"type": "host-local", "ranges": [[addresses]]},
    }
    (folder / "cni").mkdir(parents=True)
    (folder / "cni/pods.conflist").write_text(
        json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge]})
    )
    (folder / "containerd.toml").write_text(f"""
        version = 2
        root = "{folder}/containerd"
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{BUSYBOX}"
        restrict_oom_score_adj = true
        [plugins."io.containerd.grpc.v1.cri".cni]
        bin_dir = "{WORK}/runtime/usr/lib/cni"
        conf_dir = "{folder}/cni"
    """)
    kubelet = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "address": f"10.0.{number}.1",
        "healthzPort": 0,
        "evictionHard": {"memory.available": "1Mi"},
        "failSwapOn": False,
        "imageGCHighThresholdPercent": 100,
        "makeIPTablesUtilChains": False,
        "oomScoreAdj": 0,
        "resolvConf": "",
        "volumePluginDir": f"{folder}/volume-plugins",
    }
    (folder / "kubelet.json").write_text(json.dumps(kubelet))


def start_node(plane: ControlPlane, number: int, rack: str) -> Process:
    """Terminating the process is like cutting the power of the node."""
    name, address = f"node{number}", f"10.0.{number}.1"
    folder = FOLDER / name
    write_settings(folder, number)
    run(["ip", "address", "add", f"{address}/32", "dev", "pods"], FOLDER)
    kubelet = [
        find("kubelet"),
        "--config=kubelet.json",
        f"--kubeconfig={plane.admin_kubeconfig}",
        f"--root-dir={folder}/kubelet",
        f"--hostname-override={name}",
        f"--node-ip={address}",
        f"--node-labels=nvidia.com/gpu.clique={rack}",
    ]
    isolate = str(Path(__file__).resolve().with_name("isolate"))
    command = [isolate, name, "sh", "-ec", f'cd "{folder}"{START_NODE}', "sh", *kubelet]
    return Process(command, folder / "kubelet.log", {"E2E_WORK": str(WORK)})


def offer_gpus(plane: ControlPlane, name: str) -> None:
    until(f"{name} to register", lambda: plane.api.code("GET", f"/api/v1/nodes/{name}") == 200, 300)
    plane.client("kubectl", "wait", f"node/{name}", "--for=condition=Ready", "--timeout=100s")
    gpus = {"nvidia.com/gpu": "4"}
    status = json.dumps({"status": {"capacity": gpus, "allocatable": gpus}})
    plane.client("kubectl", "patch", "node", name, "--subresource=status", "--patch", status)
