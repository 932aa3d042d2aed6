# SPDX-License-Identifier: Apache-2.0
"""Reads and writes objects as controllers do."""

import uuid

from cluster_case import name_of
from harness.api import collection_path, path_of
from harness.manifests import child


def by_name(api, api_version, kind, namespace):
    items = api.items(collection_path(api_version, kind, namespace))
    return {name_of(item): item | {"apiVersion": api_version, "kind": kind} for item in items}


def with_metadata(template, labels, annotations):
    given = template.get("metadata", {})
    added = {"labels": labels, "annotations": annotations}
    return template | {"metadata": {key: given.get(key, {}) | added[key] for key in added}}


def owned(api, owner, api_version="v1", kind="Pod"):
    items = by_name(api, api_version, kind, owner["metadata"]["namespace"])
    return {
        name: item
        for name, item in items.items()
        if any(
            each["uid"] == owner["metadata"]["uid"]
            for each in item["metadata"].get("ownerReferences", [])
        )
    }


def ensure(api, item):
    """Creates the object unless its name is taken, and returns the one that exists."""
    existing = by_name(api, item["apiVersion"], item["kind"], item["metadata"]["namespace"])
    return existing.get(name_of(item)) or api.create(item)


def random_name(owner):
    return f"{name_of(owner)}-{uuid.uuid4().hex[:5]}"


def add_pod(api, owner, template, labels):
    return api.create(child(owner, "v1", "Pod", random_name(owner), template, labels))


def stop(api, items):
    """Deletes objects with their usual grace period."""
    for item in items:
        api.code(
            "DELETE",
            path_of(item),
            {"propagationPolicy": "Background", "preconditions": {"uid": item["metadata"]["uid"]}},
        )


def label(item, key):
    return item["metadata"].get("labels", {}).get(key)


def is_live(pod):
    return "deletionTimestamp" not in pod["metadata"]


def has_condition(item, name):
    return any(
        (each["type"], each["status"]) == (name, "True")
        for each in item.get("status", {}).get("conditions", [])
    )
