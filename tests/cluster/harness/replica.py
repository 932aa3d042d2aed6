# SPDX-License-Identifier: Apache-2.0
"""One process of `tessera serve`, outside the cluster."""

import http.client
import json
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path

from .api import UNREACHABLE, Json
from .control_plane import SYSTEM, ControlPlane
from .polling import until
from .programs import Process, free_port, tessera_binary

LEASE = f"/apis/coordination.k8s.io/v1/namespaces/{SYSTEM}/leases/tessera"
QUICK_ELECTION = {"leaseDuration": "3s", "retryPeriod": "300ms"}


def fetch(
    port: int, path: str, method: str = "GET", body: str | None = None, host: str | None = None
) -> tuple[int, str]:
    """Sends plain HTTP to a loopback port. The code is 0 if there is no answer."""
    headers = {"Content-Type": "application/json"} | ({"Host": host} if host else {})
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=5)) as connection:
        try:
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except UNREACHABLE:
            return 0, ""


class Replica:
    """It has a folder and ports of its own. `serve` or `launch` starts the process."""

    process: Process

    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        self.folder = Path(tempfile.mkdtemp(prefix="replica-", dir=plane.folder))
        self.api_port = free_port()
        self.metrics_port = free_port()
        self.addresses = {
            "address": f"127.0.0.1:{self.api_port}",
            "metricsAddress": f"127.0.0.1:{self.metrics_port}",
        }

    def __enter__(self) -> Replica:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def launch(self, arguments: Sequence[str], env: Mapping[str, str] | None = None) -> Replica:
        self.process = Process([tessera_binary(), *arguments], self.folder / "log", env)
        return self

    def serve(
        self,
        *flags: str,
        env: Mapping[str, str] | None = None,
        settings: Mapping[str, object] | None = None,
        **keys: object,
    ) -> Replica:
        """`keys` go below `kubernetes:`. Without flags, it uses the chart's service account."""
        keys.setdefault("leaderElection", QUICK_ELECTION)
        config: dict[str, object] = {
            "apiVersion": "tessera.dev/v1alpha1",
            "kind": "Configuration",
            "server": self.addresses,
            "kubernetes": keys,
            **(settings or {}),
        }
        (self.folder / "config.yaml").write_text(json.dumps(config))
        if not flags:
            user = {"token": self.plane.token("tessera")}
            flags = ("--kubeconfig", str(self.plane.kubeconfig(self.folder.name, user)))
        files = [f"--config={self.folder}/config.yaml", f"--data-dir={self.folder}/data"]
        return self.launch(["serve", *files, *flags], env)

    def mount_account(self, token: str) -> dict[str, str]:
        """Writes or rotates the files of a pod's service account, and returns a pod's variables."""
        mount = self.folder / "account"
        mount.mkdir(exist_ok=True)
        for name, text in (("ca.crt", self.plane.authority.read_text()), ("token", token)):
            (mount / "next").write_text(text)
            (mount / "next").replace(mount / name)
        return {
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(self.plane.port),
            "TESSERA_SERVICE_ACCOUNT_DIR": str(mount),
        }

    def wait_until_ready(self, seconds: float = 120) -> Replica:
        def ready() -> bool:
            self.process.require_alive()
            return fetch(self.metrics_port, "/readyz")[0] == 200

        until("Tessera to be ready", ready, seconds)
        return self

    def metrics(self) -> dict[str, float]:
        """Returns the samples by their name with labels."""
        lines = fetch(self.metrics_port, "/metrics")[1].splitlines()
        samples = (line.rpartition(" ") for line in lines if line and not line.startswith("#"))
        return {name: float(value) for name, _, value in samples}

    def leads(self) -> bool:
        return self.metrics().get("tessera_kubernetes_leader") == 1

    def state(self) -> Json:
        return dict(json.loads(fetch(self.api_port, "/statez")[1]))

    def stop(self) -> int:
        """Ends the process with SIGTERM, or by force if that fails, and returns its exit code."""
        child = self.process.child
        child.send_signal(signal.SIGCONT)
        child.terminate()
        with suppress(subprocess.TimeoutExpired):
            child.wait(15)
        self.process.kill()
        return child.returncode
