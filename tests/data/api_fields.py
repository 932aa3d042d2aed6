# SPDX-License-Identifier: Apache-2.0
"""Prints api-fields.txt for a checkout of the Go module k8s.io/api, which is the only argument."""

import functools
import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOTS = [
    ("Pod", "spec", "core/v1", "PodSpec"),
    ("Job", "spec", "batch/v1", "JobSpec"),
    ("Deployment", "spec.scheduling", "apps/v1", "DeploymentSchedulingConfiguration"),
    ("PodGroup", "spec", "scheduling/v1beta1", "PodGroupSpec"),
    ("ResourceClaim", "spec", "resource/v1", "ResourceClaimSpec"),
    ("ResourceClaim", "status", "resource/v1", "ResourceClaimStatus"),
    ("ResourceSlice", "spec", "resource/v1", "ResourceSliceSpec"),
]
IMPORTS = {"v1": "core/v1", "corev1": "core/v1", "schedulingv1": "scheduling/v1"}


@functools.cache
def structs(package: str) -> dict[str, list[tuple[str, str]]]:
    """Returns the Go type and the JSON name of each field of each struct."""
    text = (Path(sys.argv[1]) / package / "types.go").read_text()
    field = re.compile(r'^\t(?:\w+\s+)?([\w.*\[\]]+)\s+`json:"(\w*)', re.M)
    found = re.findall(r"^type (\w+) struct \{\n(.*?)^\}", text, re.M | re.S)
    return {name: field.findall(body) for name, body in found}


def paths(package: str, struct: str, above: str) -> Iterator[str]:
    for go_type, name in structs(package).get(struct, []):
        path = f"{above}.{name}" if name else above
        if name:
            yield path
        alias, _, inner = go_type.lstrip("[]*").rpartition(".")
        home = IMPORTS.get(alias) if alias else package
        if home and inner != "PodTemplateSpec":
            yield from paths(home, inner, path)


if __name__ == "__main__":
    for kind, root, package, struct in ROOTS:
        for each in paths(package, struct, root):
            print(kind, each)
