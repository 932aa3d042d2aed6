# SPDX-License-Identifier: Apache-2.0
"""Compares the profile backfill with and without past use (docs/reference/performance.md).

Each window has four weeks of jobs on eight racks. The teams are the ClusterQueues of one cohort.
"""

import argparse
import json
import random
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from os import cpu_count
from pathlib import Path
from statistics import fmean

from simulations import Json, run, with_interval, write_lines

GPU, RACK = "nvidia.com/gpu", "nvidia.com/gpu.clique"
HOSTS, HOUR, HOURS = 144, 3600, 672


@dataclass(frozen=True)
class Team:
    load: float  # The team asks for this part of the window's GPU-hours.
    hosts: tuple[int, ...]
    run_hours: float
    weight: int = 1
    arrival_hours: float = HOURS  # All its jobs arrive within this time.


@dataclass(frozen=True)
class Scenario:
    teams: list[Team]
    has_limits: bool = True
    own_gpus: int = 0  # Each team has this nominal quota, and reclaims it.
    flavors: int = 1
    evicts_for_share: bool = False


LARGE, SMALL = (80, 96, 112), (1, 2, 4, 8, 16)
MIXED = [Team(0.8, LARGE, 8), Team(0.9, (4, 8, 16), 8), Team(0.5, (16, 32), 6)]
FLOOD = [Team(0.5, (4,), 8, arrival_hours=1), *[Team(0.06, SMALL, 4)] * 5]
SCENARIOS = {
    "Only large gangs": Scenario(
        [Team(1.5, LARGE, 10), Team(0.5, LARGE, 4), Team(0.8, LARGE, 6, 2)]
    ),
    "Large and small gangs": Scenario(MIXED),
    "The same without limits": Scenario(MIXED, has_limits=False),
    "The same with quotas of 32 GPUs": Scenario(MIXED, own_gpus=32),
    "The same with quotas of 96 GPUs": Scenario(MIXED, own_gpus=96),
    "The same with `fairSharing`": Scenario(MIXED, evicts_for_share=True),
    "Two flavors": Scenario([Team(0.8, (48, 64), 8), *MIXED[1:]], flavors=2),
    "One team floods": Scenario(FLOOD),
    "The same with `fairSharing` and reclaim": Scenario(FLOOD, evicts_for_share=True),
    "Twenty light teams": Scenario([Team(0.35, LARGE, 12), *[Team(0.02, SMALL, 4)] * 20]),
}


def definitions(scenario: Scenario) -> Iterator[Json]:
    def kueue(kind: str, name: str, **spec: object) -> Json:
        head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": kind}
        return {**head, "metadata": {"name": name}, "spec": spec}

    def quota(gpus: int) -> list[Json]:
        amounts = [{"name": GPU, "nominalQuota": gpus // scenario.flavors}]
        flavors = [{"name": f"pool-{f}", "resources": amounts} for f in range(scenario.flavors)]
        return [{"coveredResources": [GPU], "flavors": flavors}]

    yield kueue(
        "Topology", "racks", levels=[{"nodeLabel": RACK}, {"nodeLabel": "kubernetes.io/hostname"}]
    )
    for f in range(scenario.flavors):
        yield kueue(
            "ResourceFlavor", f"pool-{f}", topologyName="racks", nodeLabels={"pool": str(f)}
        )
    yield kueue(
        "Cohort", "all", resourceGroups=quota(4 * HOSTS - scenario.own_gpus * len(scenario.teams))
    )
    for t, team in enumerate(scenario.teams):
        yield kueue("LocalQueue", f"team-{t}", clusterQueue=f"team-{t}")
        yield kueue(
            "ClusterQueue",
            f"team-{t}",
            cohortName="all",
            namespaceSelector={},
            resourceGroups=quota(scenario.own_gpus),
            fairSharing={"weight": team.weight},
            preemption={"reclaimWithinCohort": "Any"},
        )


def job(team: int, hosts: int) -> Json:
    keys = {"slice-required-topology": RACK, "slice-size": str(min(hosts, 16))}
    template = {
        "metadata": {"annotations": {f"kueue.x-k8s.io/podset-{key}": keys[key] for key in keys}},
        "spec": {"containers": [{"name": "main", "resources": {"limits": {GPU: 4}}}]},
    }
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": "job", "labels": {"kueue.x-k8s.io/queue-name": f"team-{team}"}},
        "spec": {"parallelism": hosts, "template": template},
    }


def arrivals(scenario: Scenario, dice: random.Random) -> Iterator[Json]:
    for t, team in enumerate(scenario.teams):
        for _ in range(round(team.load * HOSTS * HOURS / fmean(team.hosts) / team.run_hours)):
            seconds = round(team.run_hours * HOUR * dice.gammavariate(3, 1 / 3)) + 1
            limit = round(seconds * dice.uniform(1, 3))
            yield {
                "time": round(dice.uniform(0, team.arrival_hours * HOUR)),
                "runSeconds": seconds,
                "checkpointSeconds": HOUR,
                **({"limitSeconds": limit} if scenario.has_limits else {}),
                "workload": job(t, dice.choice(team.hosts)),
            }


def simulate(program: str, scenario: Scenario, block: Json, window: int) -> Json:
    generated = map(json.loads, run(program, "generate", "cluster", "--racks", 8).splitlines())
    nodes = [each for each in generated if each["kind"] == "Node"]
    for n, node in enumerate(nodes):
        node["metadata"]["labels"]["pool"] = str(n * scenario.flavors // HOSTS)
    settings: Json = {"apiVersion": "tessera.dev/v1alpha1", "kind": "Configuration", **block}
    if scenario.evicts_for_share:
        settings["fairSharing"] = {}
    inputs = {
        "config": [settings],
        "cluster": [*nodes, *definitions(scenario)],
        "trace": sorted(arrivals(scenario, random.Random(window)), key=lambda line: line["time"]),
    }
    with tempfile.TemporaryDirectory() as folder:
        flags = [f"--{key}={write_lines(Path(folder, key), inputs[key])}" for key in inputs]
        return dict(json.loads(run(program, "simulate", "--profile=backfill", "-ojson", *flags)))


def figures(teams: list[Team], report: Json) -> list[float]:
    """Returns the share error, and the mean waits of the first team and of the others in hours."""
    named = {each["name"]: each for each in report["byQueue"]}
    queues = [named[f"team-{t}"] for t in range(len(teams))]
    hours, weight = sum(each["gpuHours"] for each in queues), sum(each.weight for each in teams)
    gaps = [
        abs(queues[t]["gpuHours"] / hours - team.weight / weight) for t, team in enumerate(teams)
    ]
    waits = [each["totalWaitSeconds"]["mean"] / HOUR for each in queues]
    return [50 * sum(gaps), waits[0], fmean(waits[1:])]


def row(teams: list[Team], plain: list[Json], fair: list[Json]) -> str:
    def column(index: int) -> str:
        means = (fmean(figures(teams, each)[index] for each in runs) for runs in (plain, fair))
        return " to ".join(f"{each:.1f}" for each in means)

    gains = [100 * (b["usefulShare"] - a["usefulShare"]) for a, b in zip(plain, fair, strict=True)]
    is_overloaded = sum(each.load for each in teams) > 1
    cells = [column(0), "", ""] if is_overloaded else ["", column(1), column(2)]
    return " | ".join([*cells, with_interval(gains)])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of tessera")
    parser.add_argument("--windows", type=int, default=10, help="the windows of each scenario")
    given = parser.parse_args()
    blocks: list[Json] = [{}, {"admissionFairSharing": {"acrossQueues": True}}]
    print("| Jobs | Share error | Heavy team's wait | Others' wait | Useful |")
    with ThreadPoolExecutor(cpu_count()) as pool:
        for name, scenario in SCENARIOS.items():
            plain, fair = (
                list(
                    pool.map(
                        partial(simulate, given.program, scenario, block), range(given.windows)
                    )
                )
                for block in blocks
            )
            print(f"| {name} | {row(scenario.teams, plain, fair)} |", flush=True)


if __name__ == "__main__":
    main()
