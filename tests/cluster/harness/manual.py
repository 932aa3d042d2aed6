# SPDX-License-Identifier: Apache-2.0
"""Reads the commands of the manual, and runs them in a shell."""

import functools
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

from .programs import ROOT, Process, environment, find, free_port, tessera_binary


@functools.cache
def documented() -> frozenset[str]:
    """Returns each command of a shell block, on one line and without its comment."""
    commands = set()
    for page in [ROOT / "README.md", *ROOT.glob("docs/guide/*.md")]:
        for block in re.findall(r"^```sh\n(.*?)^```", page.read_text(), re.DOTALL | re.MULTILINE):
            for line in block.replace("\\\n", "").splitlines():
                commands.add(" ".join(line.partition("  # ")[0].split()))
    return frozenset(commands)


def matching(start: str) -> list[str]:
    """Returns the command that equals `start`, or else those that begin with it."""
    if start in documented():
        return [start]
    return [command for command in documented() if command.startswith(start)]


class Shell:
    """It has its own folder, home and server address, which replace those of the manual."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.port = free_port()
        self.changes = {"/tmp/": f"{folder}/", "127.0.0.1:7272": f"127.0.0.1:{self.port}"}
        for name in ("bin", ".kube"):
            (folder / name).mkdir()
        (folder / "examples").symlink_to(ROOT / "examples")
        (folder / "bin/kubectl").symlink_to(find("kubectl"))
        for name in ("tessera", "kubectl-tessera"):
            (folder / "bin" / name).symlink_to(tessera_binary())
        self.env = {"HOME": str(folder), "PATH": f"{folder}/bin:/usr/bin:/bin"}

    def command(self, start: str, changes: Mapping[str, str] | None = None) -> str:
        """Returns the one documented command that begins with `start`."""
        (command,) = matching(start)
        for old, new in {**self.changes, **(changes or {})}.items():
            command = command.replace(old, new)
        return command

    def run(self, command: str, code: int = 0) -> str:
        """Returns the standard output of a command that must end with that exit code."""
        done = subprocess.run(
            ["/bin/bash", "-o", "pipefail", "-c", command],
            cwd=self.folder,
            env=environment(self.env),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
        )
        if done.returncode != code:
            raise AssertionError(f"{command}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def start(self, command: str) -> Process:
        """Runs a command in the background. A `kill` of the result ends a pipeline's last part."""
        source, _, last = command.removesuffix(" &").rpartition(" | ")
        script = f"exec {last}" + (f" < <({source})" if source else "")
        return Process(["/bin/bash", "-c", script], self.folder / f"{free_port()}.log", self.env)
