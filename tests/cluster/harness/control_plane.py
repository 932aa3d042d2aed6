# SPDX-License-Identifier: Apache-2.0
"""etcd, kube-apiserver, kube-controller-manager and kube-scheduler in a scratch folder."""

import json
import os
import secrets
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .api import Api, Json
from .polling import until
from .programs import Process, find, free_port, kubernetes_minor, run

SYSTEM = "tessera-system"
# The node lifecycle controller is left out, so nodes stay ready without heartbeats. The stand-in
# for LeaderWorkerSet does the work of the StatefulSet controller.
CONTROLLERS = (
    "job,deployment,replicaset,disruption,garbagecollector,ttl-after-finished,"
    "clusterrole-aggregation,resource-claim-controller"
)
# This is high enough that no component waits for its own rate limiter.
CLIENT_QPS = 5000
MUTATING_POLICIES = [
    "--feature-gates=MutatingAdmissionPolicy=true",
    "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
]
DEVICE_FEATURES = [
    "--feature-gates=DRAPartitionableDevices=true,DRAConsumableCapacity=true,"
    "DRAExtendedResource=true,DRADeviceBindingConditions=true"
]


class ControlPlane:
    """`api` and `admin_kubeconfig` have every permission."""

    def __init__(self, folder: Path, audit: bool, port: int = 0) -> None:
        self.folder = folder
        self.port = port or free_port()
        self.authority = folder / "ca.crt"
        self.processes: dict[str, Process] = {}
        self._etcd = f"http://127.0.0.1:{free_port()}"
        self._audit = audit
        self._make_keys()
        token = secrets.token_hex(16)
        (folder / "users.csv").write_text(f"{token},admin,admin,system:masters\n")
        self.api = Api(self.port, self.authority, token)
        self.admin_kubeconfig = self.kubeconfig("admin", {"token": token})

    def _make_keys(self) -> None:
        new = "openssl req -x509 -days 7 -noenc -newkey ec -pkeyopt ec_paramgen_curve:prime256v1"
        for command in (
            f"{new} -subj /CN=authority -keyout ca.key -out ca.crt -addext keyUsage=keyCertSign",
            f"{new} -subj /CN=apiserver -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key"
            " -addext subjectAltName=IP:127.0.0.1,IP:10.0.0.1 -addext basicConstraints=CA:FALSE",
            "openssl ecparam -genkey -name prime256v1 -noout -out signing.key",
        ):
            run(command.split(), self.folder)

    def _start(self, name: str, *flags: str) -> Process:
        self.processes[name] = Process([find(name), *flags], self.folder / f"{name}.log")
        return self.processes[name]

    def stop(self, name: str) -> None:
        if process := self.processes.pop(name, None):
            process.kill()

    def start_etcd(self) -> None:
        peer = f"http://127.0.0.1:{free_port()}"
        self._start(
            "etcd",
            f"--listen-client-urls={self._etcd}",
            f"--advertise-client-urls={self._etcd}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
        )

    def start_apiserver(self, *flags: str) -> None:
        rule = {"level": "Metadata", "userGroups": [f"system:serviceaccounts:{SYSTEM}"]}
        policy = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule]}
        (self.folder / "audit.json").write_text(json.dumps(policy))
        audit = ["--audit-policy-file=audit.json", "--audit-log-path=audit.log"]
        self._start(
            "kube-apiserver",
            f"--etcd-servers={self._etcd}",
            f"--secure-port={self.port}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.0.0.0/24",
            "--tls-cert-file=tls.crt",
            "--tls-private-key-file=tls.key",
            "--token-auth-file=users.csv",
            "--authorization-mode=RBAC",
            "--service-account-issuer=tessera-tests",
            "--service-account-key-file=signing.key",
            "--service-account-signing-key-file=signing.key",
            "--disable-admission-plugins=TaintNodesByCondition",
            *(MUTATING_POLICIES + DEVICE_FEATURES if kubernetes_minor() >= 34 else []),
            *(audit if self._audit else []),
            *flags,
        )

        def ready() -> bool:
            for process in self.processes.values():
                process.require_alive()
            return self.api.code("GET", "/readyz") == 200

        until("kube-apiserver to be ready", ready, 180)

    def start_controllers(self, *flags: str) -> None:
        """Install CRDs first: the garbage collector looks for new kinds only twice a minute."""
        self._start(
            "kube-controller-manager",
            f"--kubeconfig={self.admin_kubeconfig}",
            f"--controllers={CONTROLLERS}",
            f"--kube-api-qps={CLIENT_QPS}",
            f"--kube-api-burst={CLIENT_QPS}",
            "--leader-elect=false",
            "--secure-port=0",
            *flags,
        )

    def start_scheduler(self) -> Process:
        client = {"kubeconfig": str(self.admin_kubeconfig), "qps": CLIENT_QPS, "burst": CLIENT_QPS}
        config = {
            "apiVersion": "kubescheduler.config.k8s.io/v1",
            "kind": "KubeSchedulerConfiguration",
            "clientConnection": client,
            "leaderElection": {"leaderElect": False},
        }
        (self.folder / "scheduler.json").write_text(json.dumps(config))
        gates = DEVICE_FEATURES if kubernetes_minor() >= 34 else []
        return self._start("kube-scheduler", "--config=scheduler.json", "--secure-port=0", *gates)

    def kubeconfig(self, name: str, user: Json) -> Path:
        """Writes a kubeconfig whose only context is called `local`."""
        server = f"https://127.0.0.1:{self.port}"
        cluster = {"server": server, "certificate-authority": str(self.authority)}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "local", "cluster": cluster}],
            "users": [{"name": name, "user": user}],
            "contexts": [{"name": "local", "context": {"cluster": "local", "user": name}}],
            "current-context": "local",
        }
        path = self.folder / f"{name}.kubeconfig"
        path.touch(0o600)
        path.write_text(json.dumps(config, indent=1))
        return path

    def client(self, program: str, *arguments: str, stdin: str = "") -> str:
        """Runs kubectl or helm as the administrator."""
        command = [find(program), f"--kubeconfig={self.admin_kubeconfig}", *arguments]
        return run(command, self.folder, stdin)

    def add_namespace(self, name: str, labels: Json | None = None) -> None:
        self.api.call("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        accounts = f"/api/v1/namespaces/{name}/serviceaccounts"
        self.api.call("POST", accounts, {"metadata": {"name": "default"}})

    def token(self, account: str, **spec: object) -> str:
        """Issues a token for a service account of Tessera's namespace."""
        path = f"/api/v1/namespaces/{SYSTEM}/serviceaccounts/{account}/token"
        request: Json = {"spec": spec | {"expirationSeconds": 7 * 86400}}
        return str(self.api.call("POST", path, request)["status"]["token"])

    def requests(self, account: str) -> list[Json]:
        """Returns the audit records of a service account's requests, oldest first."""
        whole_lines = (self.folder / "audit.log").read_text().split("\n")[:-1]
        user = f'"username":"system:serviceaccount:{SYSTEM}:{account}"'
        records = (json.loads(line) for line in whole_lines if user in line)
        return [record for record in records if record["stage"] == "RequestReceived"]


@contextmanager
def control_plane(audit: bool = False) -> Iterator[ControlPlane]:
    """Starts etcd and the API server. With KEEP_LOGS=1 the folder outlives them."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    plane = ControlPlane(Path(tempfile.mkdtemp(prefix="tessera-cluster-")), audit)
    try:
        plane.start_etcd()
        plane.start_apiserver()
        yield plane
    finally:
        for name in reversed(list(plane.processes)):
            plane.stop(name)
        plane.api.close()
        if os.environ.get("KEEP_LOGS"):
            print(f"The logs are in {plane.folder}", file=sys.stderr)
        else:
            shutil.rmtree(plane.folder)
