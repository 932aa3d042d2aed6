# SPDX-License-Identifier: Apache-2.0
"""Prints the table of docs/guide/long-jobs.md: the mix `pretraining` under each profile and set-up.

A cell has the training share of the permanent gang and the useful share of the cluster, in percent.
"""

import argparse
import json
import tempfile
from pathlib import Path
from statistics import mean

from simulations import Json, run, write_lines

MIX = Path(__file__).resolve().parent.parent / "examples/mixes/pretraining.yaml"
SETUPS = ["Equal priority", "Higher priority in the same queue", "Two queues with their own quota"]
ROWS = [("kueue-0.19", 0), ("default", 0), ("goodput", 0), ("goodput", 2), ("long-jobs", 0)]
SETTINGS = """apiVersion: tessera.dev/v1alpha1
kind: Configuration
topologies:
- name: nvl
  levels:
  - {label: topology.kubernetes.io/zone}
  - {label: nvidia.com/gpu.clique, spares: %d, sparePolicy: Hold}
  - {label: kubernetes.io/hostname}
"""


def cluster_for(program: str, setup: str, racks: int) -> list[Json]:
    queues = 2 if setup == SETUPS[2] else 1
    text = run(program, "generate", "cluster", "--racks", racks, "--queues", queues)
    objects: list[Json] = [json.loads(line) for line in text.splitlines()]
    specs = [each["spec"] for each in objects if each["kind"] == "ClusterQueue"]
    for spec in specs:
        spec["preemption"] = {"withinClusterQueue": "LowerPriority", "reclaimWithinCohort": "Any"}
    if queues == 2:
        # The first queue owns what the permanent gang needs, and the second one owns the rest.
        for spec, trays in zip(specs, (8, 10), strict=True):
            for each in spec["resourceGroups"][0]["flavors"][0]["resources"]:
                is_gpu = each["name"] == "nvidia.com/gpu"
                each["nominalQuota"] = 4 * trays * racks if is_gpu else "1P"
            del spec["cohortName"]
    head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "WorkloadPriorityClass"}
    return [*objects, {**head, "metadata": {"name": "high"}, "value": 1}]


def mix_for(setup: str, racks: int) -> str:
    """The permanent gang has a slice of 16 in half of the racks."""
    text = MIX.read_text().replace("gpus: 1536", f"gpus: {32 * racks}")
    if setup == SETUPS[1]:
        return text.replace("permanent:", "priority: high, permanent:")
    if setup == SETUPS[2]:
        text = text.replace("weight:", "queue: team-1, weight:")
        return text.replace("permanent:", "queue: team-0, permanent:")
    return text


def cell(given: argparse.Namespace, setup: str, profile: str, spares: int) -> str:
    with tempfile.TemporaryDirectory() as name:
        objects = cluster_for(given.program, setup, given.racks)
        cluster = write_lines(Path(name, "cluster.jsonl"), objects)
        Path(name, "mix").write_text(mix_for(setup, given.racks))
        Path(name, "config").write_text(SETTINGS % spares)
        flags = [
            f"--config={name}/config",
            f"--mix={name}/mix",
            f"--gangs={5200 * given.racks // 48}",
            f"--seeds={given.seeds}",
            f"--profile={profile}",
            *["--load=1.1", "--repair=Cluster", "--exit-zero", "--output=json"],
        ]
        runs = json.loads(run(given.program, "simulate", "-C", cluster, *flags))["runs"]
    shares = (mean(100 * each[key] for each in runs) for key in ("trainingShare", "usefulShare"))
    return " / ".join(f"{each:.1f}" for each in shares)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of tessera")
    parser.add_argument("--racks", type=int, default=48, help="an even number of racks")
    parser.add_argument("--seeds", type=int, default=20, help="at least 2 samples for each cell")
    given = parser.parse_args()
    print(f"| Profile | {' | '.join(SETUPS)} |\n|---|---|---|---|")
    for profile, spares in ROWS:
        cells = " | ".join(cell(given, setup, profile, spares) for setup in SETUPS)
        held = f" with {spares} held spares" if spares else ""
        print(f"| `{profile}`{held} | {cells} |", flush=True)


if __name__ == "__main__":
    main()
