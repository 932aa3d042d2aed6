#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on each unity group of a build that has no cached pass.

A pass is cached by the hash of the group's own sources and headers, its flags and the rules. Each
source of a library is also compiled alone, because it must not depend on the includes of its
neighbors.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "tessera-tidy"
CACHE_SECONDS = 30 * 86400
CLANG, TIDY = "clang++-22", "clang-tidy-22"
EXEMPT = {ROOT / line for line in (ROOT / ".ci/tidy-exempt").read_text().splitlines()}
PREDATED = set((ROOT / ".ci/tidy-predated").read_text().splitlines())


@dataclass
class Group:
    source: Path
    members: list[Path]
    flags: list[str]

    def name(self) -> str:
        paths = {each.parent for each in self.members} if len(self.members) > 1 else self.members
        return "+".join(sorted(str(each.relative_to(ROOT)) for each in paths))

    def files(self) -> list[Path]:
        headers = {header for each in self.members for header in each.parent.glob("*.h")}
        return sorted({*self.members, *headers})

    def key(self, rules: str) -> str:
        flags = shlex.join(self.flags).replace(str(ROOT), "")
        parts = [rules, flags, *(each.read_text() for each in self.files())]
        return hashlib.sha256("\0".join(parts).encode()).hexdigest()


def output(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout


def groups(build: Path) -> Iterator[Group]:
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if "tessera_planted.dir" in entry["command"]:  # This is a second build of other groups.
            continue
        words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
        flags = [word for word in words if word.startswith(("-D", "-I", "-std=", "-isystem", "-m"))]
        source = Path(entry["file"])
        members = [source]
        if source.parent.name == "Unity":
            members = [Path(name) for name in re.findall('#include "(.*)"', source.read_text())]
        if members[0].is_relative_to(ROOT / "bench"):
            yield from (Group(each, [each], flags) for each in members if each not in EXEMPT)
        elif not members[0].is_relative_to(build):
            yield Group(source, members, flags)


def changed_files(commits: int) -> set[Path]:
    """Returns the files of so many of the last commits, and those with uncommitted changes."""
    changed = output("git", "diff", "--name-only", "HEAD")
    changed += output("git", "log", f"-{commits}", "--format=", "--name-only")
    return {ROOT / name for name in changed.split()}


@cache
def library_flag() -> str:
    """Returns the flag with which clang reads the standard library of the required GCC."""
    return f"--gcc-install-dir={Path(output('g++', '-print-libgcc-file-name').strip()).parent}"


def has_only_predated_findings(report: str) -> bool:
    """Returns true if each error is from a check that is newer than the file in which it stands."""
    errors = [line for line in report.splitlines() if "error: " in line]
    finding = re.compile(rf"{re.escape(str(ROOT))}/([^:]+):.* \[([a-z-]+),-warnings-as-errors\]")
    found = [finding.fullmatch(line) for line in errors]
    return bool(found) and all(each and f"{each[1]} {each[2]}" in PREDATED for each in found)


def findings(group: Group, changed: set[Path] | None) -> str:
    """Also compiles each file alone, or only the changed ones if those are given."""
    flags = [*group.flags, library_flag()]
    tidy = [TIDY, "--quiet", "--checks=-bugprone-suspicious-include"]
    if group.source.is_relative_to(ROOT / "bench"):
        checked = [re.escape(str(each)) for each in group.files() if each not in EXEMPT]
        tidy.append("--header-filter=" + "|".join(checked))
    commands = [[*tidy, str(group.source), "--", *flags]]
    if not group.members[0].is_relative_to(ROOT / "tests"):
        alone = [CLANG, "-fsyntax-only", "-Wunused", "-Werror", *flags]
        files = [each for each in group.members if changed is None or each in changed]
        commands += [[*alone, str(each)] for each in files if each != group.source]
    found = ""
    for command in commands:
        done = subprocess.run(command, capture_output=True, text=True)
        is_excused = done.returncode == 1 and has_only_predated_findings(done.stdout)
        if done.returncode != 0 and not is_excused:
            found += done.stdout or done.stderr or f"{command[0]} ended with {done.returncode}\n"
    return found


def check(group: Group, rules: str, changed: set[Path] | None) -> str:
    """Prints the findings, and returns the outcome."""
    mark = CACHE / group.key(rules)
    if mark.exists():
        return "cached"
    found = findings(group, changed)
    outcome = "failed" if found else "clean"
    if outcome == "clean":
        mark.touch()
    print(f"{found}clang-tidy: {group.name()}: {outcome}", flush=True)
    return outcome


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("paths", nargs="*", help="check only groups with a file below these paths")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--commits", type=int, help="only groups that so many commits changed")
    options = parser.parse_args()
    CACHE.mkdir(parents=True, exist_ok=True)
    for mark in CACHE.iterdir():
        if mark.stat().st_mtime < time.time() - CACHE_SECONDS:
            mark.unlink()
    version = re.findall(r"version \S+", output(TIDY, "--version"))[0]
    rules = version + (ROOT / ".clang-tidy").read_text() + "".join(sorted(PREDATED))
    paths = [Path(each).resolve() for each in options.paths] or [ROOT]
    chosen = [
        group
        for group in groups(options.build.resolve())
        if any(each.is_relative_to(path) for each in group.members for path in paths)
    ]
    changed = changed_files(options.commits) if options.commits else None
    if changed is not None:
        chosen = [group for group in chosen if changed.intersection(group.files())]
    with ThreadPoolExecutor(options.jobs) as pool:
        outcomes = list(pool.map(lambda group: check(group, rules, changed), chosen))
    counts = (f"{outcomes.count(each)} {each}" for each in ("cached", "clean", "failed"))
    print(f"clang-tidy: {len(chosen)} groups: {', '.join(counts)}")
    return int("failed" in outcomes)


if __name__ == "__main__":
    sys.exit(main())
