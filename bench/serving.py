# SPDX-License-Identifier: Apache-2.0
"""Prints the table of docs/guide/serving.md: what spread services cost the training beside them."""

import argparse
import json
import random
import tempfile
from pathlib import Path
from statistics import fmean

from simulations import Json, run, with_interval, write_lines

RACK = "nvidia.com/gpu.clique"
RACKS, SERVICES, REPLICAS, DAY = 48, 4, 8, 86400
# Each share is listed with the most replicas of a service that it leaves in one rack.
SHARES = {"": 8, "0.5": 4, "0.25": 2, "0.1": 1}
# Only the gangs that need whole racks have more than 64 GPUs.
MIX = """classes:
- {name: small, weight: 60, gpus: 4, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: medium, weight: 30, gpus: 32, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: rack, weight: 7, gpus: 72, run: {median: 4h, sigma: 1.2, max: 48h}}
- {name: racks, weight: 3, gpus: 288, slice: 18, run: {median: 4h, sigma: 1.2, max: 48h}}
"""


def cluster_for(program: str) -> list[Json]:
    text = run(program, "generate", "cluster", "--racks", RACKS, "--queues", 1)
    objects: list[Json] = [json.loads(line) for line in text.splitlines()]
    for each in objects:
        if each["kind"] == "ClusterQueue":
            each["spec"]["preemption"] = {"withinClusterQueue": "LowerPriority"}
    head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "WorkloadPriorityClass"}
    return [*objects, {**head, "metadata": {"name": "high"}, "value": 1}]


def replica(sample: Json, service: int, trays: int, share: str) -> Json:
    """Returns a Job in the queue of `sample`."""
    annotations = {"kueue.x-k8s.io/podset-required-topology": RACK}
    selector = {"key": "app", "operator": "In", "values": [f"service-{service}"]}
    rule = {"topologyKey": RACK, "maxShareAllowingPlacement": share}
    if share:
        value = {"rules": [rule], "workloadLabelSelectors": [selector]}
        annotations["kueue.x-k8s.io/podset-topology-spreading"] = json.dumps(value)
    container = {"name": "main", "resources": {"limits": {"nvidia.com/gpu": 4}}}
    pod = {
        "metadata": {"labels": {"app": f"service-{service}"}, "annotations": annotations},
        "spec": {"containers": [container]},
    }
    labels = sample["metadata"]["labels"] | {"kueue.x-k8s.io/priority-class": "high"}
    metadata = sample["metadata"] | {"name": f"service-{service}", "labels": labels}
    spec = {"parallelism": trays, "completions": trays, "template": pod}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}


def services(training: list[Json], trays: int, share: str, seed: int) -> list[Json]:
    """Each replica is replaced after one to three days, until the last training job arrives."""
    dice, end, lines = random.Random(seed), training[-1]["time"], []
    for number in range(SERVICES * REPLICAS):
        workload, time = replica(training[0]["workload"], number % SERVICES, trays, share), 0.0
        while time < end:
            seconds = min(dice.randint(DAY, 3 * DAY), int(end - time) + 1)
            lines.append({"time": time, "runSeconds": seconds, "workload": workload})
            time += seconds
    return lines


def simulate(program: str, trays: int, share: str, seed: int) -> Json:
    load = round(1 - SERVICES * REPLICAS * trays / (18 * RACKS), 3)
    with tempfile.TemporaryDirectory() as name:
        cluster = write_lines(Path(name, "cluster.jsonl"), cluster_for(program))
        Path(name, "mix").write_text(MIX)
        flags = [f"--mix={name}/mix", "--gangs=5000", f"--load={load}", f"--seed={seed}"]
        text = run(program, "generate", "trace", "-C", cluster, "--checkpoint=1h", *flags)
        training = [json.loads(line) for line in text.splitlines()]
        lines = sorted(services(training, trays, share, seed) + training, key=lambda x: x["time"])
        trace = write_lines(Path(name, "trace.jsonl"), lines)
        flags = ["--profile=general", "--exit-zero", "--output=json"]
        report: Json = json.loads(run(program, "simulate", "-C", cluster, "--trace", trace, *flags))
        return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--seeds", type=int, default=20)
    given = parser.parse_args()
    for trays in (2, 4):
        unspread: list[float] = []
        for share, most in SHARES.items():
            runs = [simulate(given.program, trays, share, seed + 1) for seed in range(given.seeds)]
            useful = [100 * each["usefulShare"] for each in runs]
            unspread = unspread or useful
            change = with_interval([a - b for a, b in zip(useful, unspread, strict=True)])
            waits = [each["totalWaitSeconds"]["bySize"][2] for each in runs]
            hours = " | ".join(f"{fmean(w[k] for w in waits) / 3600:.1f}" for k in ("mean", "p95"))
            setup = f"{trays} | {share or 'No rule'} | {most}"
            print(f"| {setup} | {fmean(useful):.1f} | {change} | {hours} |")


if __name__ == "__main__":
    main()
