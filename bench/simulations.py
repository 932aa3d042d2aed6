# SPDX-License-Identifier: Apache-2.0
"""Runs the program for the scripts that compare simulations, and summarizes their windows."""

import json
import random
import subprocess
from pathlib import Path
from statistics import fmean
from typing import Any

Json = dict[str, Any]


def run(*words: object) -> str:
    return subprocess.run(list(map(str, words)), check=True, capture_output=True, text=True).stdout


def write_lines(path: Path, objects: list[Json]) -> Path:
    path.write_text("".join(json.dumps(each) + "\n" for each in objects))
    return path


def with_interval(differences: list[float]) -> str:
    """Returns the mean, and half the width of its 95% bootstrap interval."""
    dice = random.Random(0)
    means = sorted(fmean(dice.choices(differences, k=len(differences))) for _ in range(4000))
    return f"{fmean(differences):+.1f} ± {(means[-101] - means[100]) / 2:.1f}"
