# SPDX-License-Identifier: Apache-2.0
"""Installs and renders the Helm chart."""

import json

from .api import Json
from .control_plane import SYSTEM, ControlPlane
from .programs import ROOT

CHART = str(ROOT / "deploy/chart")


def install(plane: ControlPlane, release: str = "tessera", **values: object) -> None:
    """No container can run here, so the Deployment has no replicas. See `Replica`."""
    arguments = ["install", release, CHART, "-n", SYSTEM, "--create-namespace", "-f", "-"]
    plane.client("helm", *arguments, stdin=json.dumps({"replicas": 0, **values}))


def render(plane: ControlPlane, template: str, **values: object) -> list[Json]:
    """Returns the objects that one template yields for the release `tessera`."""
    arguments = ["template", "tessera", CHART, "-n", SYSTEM, "-s", f"templates/{template}"]
    arguments += ["--kube-version", plane.api.call("GET", "/version")["gitVersion"]]
    text = plane.client("helm", *arguments, "-f", "-", stdin=json.dumps(values))
    as_lines = "-o=jsonpath={@}{'\\n'}"
    lines = plane.client("kubectl", "create", "--dry-run=client", as_lines, "-f", "-", stdin=text)
    return [json.loads(line) for line in lines.splitlines()]
