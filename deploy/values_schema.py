# SPDX-License-Identifier: Apache-2.0
"""Prints the chart's values.schema.json. It reads the output of `tessera config schema`."""

import json
import sys

Schema = dict[str, object]


def of_type(*types: str) -> Schema:
    """A null value removes a default, so each key allows it."""
    return {"type": [*types, "null"]}


def closed(**properties: Schema) -> Schema:
    return of_type("object") | {"additionalProperties": False, "properties": properties}


def values_schema(config: Schema) -> Schema:
    text, flag, items, free = map(of_type, ("string", "boolean", "array", "object"))
    scalar = of_type("string", "number")
    return closed(
        image=closed(repository=text, tag=scalar, pullPolicy=text, pullSecrets=items),
        mode={"enum": ["schedule", "observe"]},
        replicas=of_type("integer", "string") | {"minimum": 0, "pattern": "^[0-9]+$"},
        config=config,
        podsReadyTimeout=scalar,
        queueFiles=free | {"additionalProperties": {"type": "string"}},
        rbac=closed(extraRules=items),
        admissionPolicies=closed(
            protectStatus=flag, addGate=flag, replaceSchedulers=items, guardPods=flag
        ),
        crd=closed(update=flag, resources=free),
        page=closed(
            enabled=flag,
            tlsSecret=text,
            tokensSecret=text,
            ingress=closed(host=text, className=text, annotations=free),
        ),
        monitoring=closed(enabled=flag, labels=free, dashboardLabels=free),
        flowSchema=closed(enabled=flag),
        podDisruptionBudget=closed(enabled=flag),
        dataVolume=closed(sizeLimit=scalar),
        resources=free,
        priorityClassName=text,
        podSecurityContext=free,
        spreadBy=text,
        nodeSelector=free,
        tolerations=items,
        affinity=free,
        podAnnotations=free,
        podLabels=free | {"additionalProperties": {"type": "string"}},
        serviceAccount=closed(annotations=free),
        networkPolicy=closed(enabled=flag, metricsFrom=items, pageFrom=items),
        # A chart that includes this one passes these keys.
        **{"global": free, "enabled": flag},
    )


if __name__ == "__main__":
    dialect = {"$schema": "http://json-schema.org/draft-07/schema#"}
    print(json.dumps(dialect | values_schema(json.load(sys.stdin)), indent=2))
