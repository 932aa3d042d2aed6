# SPDX-License-Identifier: Apache-2.0
"""Schedules the Jobs of examples/kubernetes on a local control plane with four simulated racks."""

import argparse
import subprocess
import threading
from contextlib import suppress

from harness import chart
from harness.control_plane import ControlPlane, control_plane
from harness.kubelets import Kubelets
from harness.manifests import is_running, rack
from harness.polling import until
from harness.programs import ROOT, environment, find, tessera_binary
from harness.replica import Replica

EXAMPLES = "examples/kubernetes"
NAMESPACE = "ml"
# Each Job and its number of pods. No rack has room for "sweep" after these.
JOBS = {"pretrain": 32, "finetune": 16, "evaluate": 8}


def show(plane: ControlPlane, command: str) -> None:
    print(f"\n$ {command}", flush=True)
    name, *arguments = command.split()
    program = tessera_binary() if name == "tessera" else find(name)
    env = environment({"KUBECONFIG": str(plane.admin_kubeconfig), "HOME": str(plane.folder)})
    subprocess.run([program, *arguments], cwd=ROOT, env=env, check=True)


def play(plane: ControlPlane, kubelets: Kubelets) -> None:
    def wait_for_pods(name: str, count: int) -> None:
        until(name, lambda: sum(map(is_running, kubelets.pods(NAMESPACE, name))) == count)

    def phases() -> list[str]:
        gangs = plane.api.items("/apis/tessera.dev/v1alpha1/gangs")
        return [gang["status"]["phase"] for gang in gangs]

    for name, count in JOBS.items():
        show(plane, f"kubectl apply -f {EXAMPLES}/{name}.yaml")
        wait_for_pods(name, count)
    show(plane, f"kubectl apply -f {EXAMPLES}/sweep.yaml")
    until("sweep to wait", lambda: "Waiting" in phases())
    show(plane, f"kubectl get gangs -n {NAMESPACE} -o wide")
    show(plane, "tessera rackmap --live -q")

    print("\nThe pods of finetune now succeed, which frees a rack for sweep.")
    kubelets.finish(kubelets.pods(NAMESPACE, "finetune"))
    wait_for_pods("sweep", 16)
    until("finetune to finish", lambda: "Finished" in phases())
    show(plane, f"kubectl get gangs -n {NAMESPACE}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keep", action="store_true", help="keep the cluster until Ctrl-C")
    keep = parser.parse_args().keep
    tessera_binary()
    print("Starting a control plane on 127.0.0.1, with 4 racks of 18 simulated nodes.", flush=True)
    with control_plane() as plane, Kubelets(plane.api) as kubelets:
        chart.install(plane)
        plane.start_controllers()
        plane.start_scheduler()
        plane.add_namespace(NAMESPACE)
        for number in range(1, 5):
            for node in rack(f"rack-{number}"):
                plane.api.create(node)
        with Replica(plane).serve(queueFiles=[f"{ROOT}/{EXAMPLES}/queues.yaml"]) as replica:
            replica.wait_until_ready()
            play(plane, kubelets)
            if keep:
                print("\nThe cluster runs until you press Ctrl-C. In another shell:")
                print(f"  export KUBECONFIG={plane.admin_kubeconfig}")
                print(f"  {find('kubectl')} get gangs -A", flush=True)
                with suppress(KeyboardInterrupt):
                    threading.Event().wait()


if __name__ == "__main__":
    main()
