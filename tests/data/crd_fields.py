# SPDX-License-Identifier: Apache-2.0
"""Compares CustomResourceDefinitions with crd-fields.txt, whose fields all have a class.

The arguments are YAML files. This prints each served version and each field under `spec` that the
list lacks, and adds it. The test FieldClasses.EveryFieldOfOtherProjectsHasOne then fails until
Tessera's tables know it.
"""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

LIST = Path(__file__).with_name("crd-fields.txt")
# These properties mark a type of Kubernetes itself, whose fields api-fields.txt has.
KUBERNETES_TYPES = [
    {"containers", "nodeName"},
    {"backoffLimit", "parallelism", "podFailurePolicy"},
    {"accessModes", "storageClassName"},
    {"annotations", "labels", "name", "namespace"},
]


def paths(schema: dict[str, Any], above: str) -> Iterator[str]:
    properties = schema.get("items", schema).get("properties", {})
    if any(marks <= properties.keys() for marks in KUBERNETES_TYPES):
        return
    for name, below in properties.items():
        yield f"{above}.{name}"
        yield from paths(below, f"{above}.{name}")


def lines(definition: dict[str, Any]) -> Iterator[str]:
    spec = definition["spec"]
    kind = f"{spec['names']['kind']}.{spec['group']}"
    for version in spec["versions"]:
        if not version["served"]:
            continue
        yield f"{kind} {version['name']}"
        root = version["schema"]["openAPIV3Schema"].get("properties", {})
        for path in paths(root.get("spec", {}), "spec"):
            yield f"{kind} {path}"


def main() -> None:
    known = set(LIST.read_text().splitlines())
    found = {
        line
        for name in sys.argv[1:]
        for document in yaml.safe_load_all(Path(name).read_bytes())
        if document and document.get("kind") == "CustomResourceDefinition"
        for line in lines(document)
    }
    if not found:
        sys.exit(f"found no CustomResourceDefinition\n\n{__doc__}")
    for line in sorted(found - known):
        print(line)
    LIST.write_text("".join(f"{line}\n" for line in sorted(known | found)))


if __name__ == "__main__":
    main()
