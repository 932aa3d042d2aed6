# SPDX-License-Identifier: Apache-2.0
"""Prints the tables of docs/guide/long-jobs.md, from the mixes `pretraining` and `campaign`.

Shares are the training share of the permanent gang and the useful share of the cluster, in percent.
"""

import argparse
import json
import tempfile
from dataclasses import dataclass, replace
from enum import Enum
from pathlib import Path
from statistics import mean

from simulations import Json, run, write_lines

MIXES = Path(__file__).resolve().parent.parent / "examples/mixes"
SETTINGS = """apiVersion: tessera.dev/v1alpha1
kind: Configuration
topologies:
- name: nvl
  levels:
  - {label: topology.kubernetes.io/zone}
  - {label: nvidia.com/gpu.clique, spares: %d, sparePolicy: Hold}
  - {label: kubernetes.io/hostname}
"""


class Queues(Enum):
    EQUAL = "one queue"
    STRICT = "one queue with `StrictFIFO`"
    NEWER = "one queue with `LowerOrNewerEqualPriority`"
    PRIORITY = "a higher priority"
    BORROWING = "a backlog that only borrows"
    OWN_QUOTA = "two queues with their own quota"

    def count(self) -> int:
        return 2 if self in {Queues.BORROWING, Queues.OWN_QUOTA} else 1


@dataclass(frozen=True)
class Case:
    """The permanent gang has a slice in half of the racks."""

    profile: str
    queues: Queues = Queues.EQUAL
    spares: int = 0
    mix: str = "pretraining"
    limit: str = ""
    racks: int = 48
    slice: int = 16
    failure_factor: int = 1


def set_gpu_quota(spec: Json, gpus: int) -> None:
    for each in spec["resourceGroups"][0]["flavors"][0]["resources"]:
        each.pop("borrowingLimit", None)
        each["nominalQuota"] = gpus if each["name"] == "nvidia.com/gpu" else "1P"


def cluster_for(program: str, case: Case) -> list[Json]:
    size = ["--racks", case.racks, "--queues", case.queues.count()]
    text = run(program, "generate", "cluster", *size)
    objects: list[Json] = [json.loads(line) for line in text.splitlines()]
    specs = [each["spec"] for each in objects if each["kind"] == "ClusterQueue"]
    within = "LowerOrNewerEqualPriority" if case.queues == Queues.NEWER else "LowerPriority"
    trays = {Queues.OWN_QUOTA: (8, 10), Queues.BORROWING: (18, 0)}.get(case.queues)
    for position, spec in enumerate(specs):
        spec["preemption"] = {"withinClusterQueue": within, "reclaimWithinCohort": "Any"}
        if trays:
            set_gpu_quota(spec, 4 * trays[position] * case.racks)
        if case.queues == Queues.OWN_QUOTA:
            del spec["cohortName"]
        if case.queues == Queues.STRICT:
            spec["queueingStrategy"] = "StrictFIFO"
    head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "WorkloadPriorityClass"}
    return [*objects, {**head, "metadata": {"name": "high"}, "value": 1}]


def mix_for(case: Case) -> str:
    own = f"gpus: {2 * case.slice * case.racks}, slice: {case.slice}"
    own += f", limit: {case.limit}" if case.limit else ""
    own += ", priority: high" if case.queues == Queues.PRIORITY else ""
    text = (MIXES / f"{case.mix}.yaml").read_text()
    if case.queues.count() == 2:
        own += ", queue: team-0"
        text = text.replace("weight:", "queue: team-1, weight:")
    for rate in (0.003, 0.001):
        text = text.replace(f"rate: {rate},", f"rate: {rate * case.failure_factor:.4f},")
    return text.replace("gpus: 1536, slice: 16", own)


def simulate(given: argparse.Namespace, case: Case) -> list[Json]:
    with tempfile.TemporaryDirectory() as name:
        cluster = write_lines(Path(name, "cluster.jsonl"), cluster_for(given.program, case))
        Path(name, "mix").write_text(mix_for(case))
        Path(name, "config").write_text(SETTINGS % case.spares)
        flags = [
            f"--config={name}/config",
            f"--mix={name}/mix",
            f"--gangs={5200 * case.racks // 48}",
            f"--seeds={given.seeds if case.racks <= 48 else 4}",
            f"--profile={case.profile}",
            *["--load=1.1", "--repair=Cluster", "--exit-zero", "--output=json"],
        ]
        return list(json.loads(run(given.program, "simulate", "-C", cluster, *flags))["runs"])


def row(case: Case, runs: list[Json]) -> str:
    def days(report: Json) -> float:
        return float(sum(report["gpuHours"].values()) / (24 * 72 * case.racks))

    shares = (mean(100 * each[key] for each in runs) for key in ("trainingShare", "usefulShare"))
    waits = [each["totalWaitSeconds"] for each in runs]
    figures = [
        *shares,
        mean(each["evictions"] / days(each) for each in runs),
        mean(each["all"]["mean"] for each in waits) / 3600,
        mean(each["bySize"][2]["p95"] for each in waits) / 3600,
    ]
    setup = case.queues.value + (f", {case.spares} held spares" if case.spares else "")
    setup += f", a limit of {case.limit}" if case.limit else ""
    if (case.racks, case.slice, case.failure_factor) != (48, 16, 1):
        setup += f", {case.racks} racks, slices of {case.slice}, failures x {case.failure_factor}"
    return f"| `{case.profile}` | {setup} | {' | '.join(f'{each:.1f}' for each in figures)} |"


def tables() -> dict[str, list[Case]]:
    chain = Case("general", mix="campaign")
    limited = replace(chain, queues=Queues.OWN_QUOTA, limit="48h")
    return {
        "failures": [
            *(Case("kueue-0.19", each) for each in Queues),
            Case("default"),
            Case("default", spares=2),
            Case("general"),
            Case("general", Queues.OWN_QUOTA),
        ],
        "resubmission": [
            replace(chain, profile="default"),
            chain,
            replace(limited, profile="default"),
            limited,
            replace(chain, profile="kueue-0.19", queues=Queues.PRIORITY),
            replace(chain, profile="kueue-0.19", queues=Queues.BORROWING),
        ],
        "sizes": [
            Case("default", racks=12),
            Case("general", racks=12),
            Case("general", slice=18),
            Case("general", failure_factor=3),
            Case("general", slice=18, failure_factor=3),
            Case("general", racks=200),
        ],
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of tessera")
    parser.add_argument("--seeds", type=int, default=20, help="at least 2 samples for each row")
    parser.add_argument("--table", choices=list(tables()), help="print only this table")
    given = parser.parse_args()
    for name, cases in tables().items():
        if given.table not in {None, name}:
            continue
        print("| Profile | Set-up | Training | Useful | Evictions a day | Mean wait | Large: p95 |")
        for case in cases:
            print(row(case, simulate(given, case)), flush=True)


if __name__ == "__main__":
    main()
