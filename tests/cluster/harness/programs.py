# SPDX-License-Identifier: Apache-2.0
"""Finds the programs of Kubernetes and runs them as child processes."""

import functools
import os
import random
import shlex
import shutil
import socket
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PREFIX = ROOT / "build/kube"
PACKAGES = ["kubernetes-server=1.34", "kubernetes-client=1.34", "kubernetes-helm", "etcd"]

# These are below the ports of outgoing connections, so a server that restarts finds its port free.
_ports = iter(random.SystemRandom().sample(range(20000, 30000), 10000))


def find(name: str) -> str:
    """Looks in $KUBE_BIN, PATH and build/kube/bin, and installs into the last if necessary."""
    places = [os.environ.get("KUBE_BIN"), os.environ.get("PATH"), str(PREFIX / "bin")]
    if found := shutil.which(name, path=os.pathsep.join(filter(None, places))):
        return os.path.abspath(found)
    install = ["micromamba", "create", "-y", "-p", str(PREFIX), "-c", "conda-forge", *PACKAGES]
    if not shutil.which("micromamba"):
        sys.exit(f"{name} is not in $KUBE_BIN or PATH. Install it with:\n  {shlex.join(install)}")
    subprocess.run(install, check=True, stdout=sys.stderr)
    return str(PREFIX / "bin" / name)


def tessera_binary() -> str:
    path = Path(os.environ.get("TESSERA_BINARY", ROOT / "build/release/app/tessera"))
    if not path.is_file():
        sys.exit(f"{path} does not exist. Run `make program`, or set TESSERA_BINARY.")
    return str(path.absolute())


@functools.cache
def kubernetes_minor() -> int:
    """Returns 34 for Kubernetes 1.34."""
    return int(run([find("kube-apiserver"), "--version"], ROOT).split(".")[1])


def free_port() -> int:
    for port in _ports:
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        return port
    raise RuntimeError("no port is free")


def environment(extra: Mapping[str, str] | None = None) -> dict[str, str]:
    """Children inherit no proxy, kubeconfig or server address, so they reach only our cluster."""
    inherited = ("PATH", "LD_LIBRARY_PATH", "ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS")
    return {name: os.environ[name] for name in inherited if name in os.environ} | dict(extra or {})


def run(command: Sequence[str], home: Path, stdin: str = "") -> str:
    """Returns the output of a command that must succeed."""
    env = environment({"HOME": str(home)})
    done = subprocess.run(
        command, input=stdin, cwd=home, env=env, text=True, capture_output=True, timeout=120
    )
    if done.returncode != 0:
        raise RuntimeError(f"{shlex.join(command)}: exit {done.returncode}: {done.stderr}")
    return done.stdout


class Process:
    """A child that runs in the folder of its log file."""

    def __init__(
        self, command: Sequence[str], log: Path, env: Mapping[str, str] | None = None
    ) -> None:
        self.log = log
        with log.open("ab") as output:
            self.child = subprocess.Popen(
                command,
                cwd=log.parent,
                env=environment(env),
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )

    def kill(self) -> None:
        self.child.kill()
        self.child.wait()

    def log_tail(self) -> str:
        lines = self.log.read_text(errors="replace").splitlines()
        return "\n".join([f"--- {self.log}", *lines[-25:]])

    def require_alive(self) -> None:
        if self.child.poll() is not None:
            raise AssertionError(f"exit {self.child.returncode}\n{self.log_tail()}")

    def cpu_seconds(self) -> float:
        after_name = Path(f"/proc/{self.child.pid}/stat").read_text().rsplit(")", 1)[1]
        user, system = after_name.split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def peak_mib(self) -> float:
        status = Path(f"/proc/{self.child.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) / 1024
