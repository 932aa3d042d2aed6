# SPDX-License-Identifier: Apache-2.0
"""Drives the server at the URL in the first argument with the official Python client.

Its typed models raise an error for a field that is missing or has the wrong type.
"""

import json
import sys
from urllib import request

from kubernetes import client, watch

api = client.ApiClient(client.Configuration(host=sys.argv[1]))
assert client.VersionApi(api).get_code().major == "1"
assert client.CoreApi(api).get_api_versions().versions == ["v1"]
assert len(client.CoreV1Api(api).list_node(limit=2).items) == 2

jobs = client.BatchV1Api(api)
container = {"name": "main", "image": "app", "resources": {"limits": {"nvidia.com/gpu": "4"}}}
template = {"spec": {"restartPolicy": "Never", "containers": [container]}}
jobs.create_namespaced_job("ml", {"metadata": {"name": "typed"}, "spec": {"template": template}})

# The client refuses to send these types, but it must be able to read what others have sent.
loose = {
    "metadata": {"name": "loose", "labels": {"run": 7}},
    "spec": {"parallelism": 2.0, "template": template},
}
request.urlopen(
    request.Request(
        f"{sys.argv[1]}/apis/batch/v1/namespaces/ml/jobs",
        json.dumps(loose).encode(),
        {"Content-Type": "application/json"},
    )
).close()
listed = jobs.list_namespaced_job("ml", label_selector="run=7")
assert [(each.metadata.labels, each.spec.parallelism) for each in listed.items] == [
    ({"run": "7"}, 2)
]

jobs.patch_namespaced_job("typed", "ml", {"metadata": {"labels": {"note": "seen"}}})
jobs.delete_namespaced_job("typed", "ml", body=client.V1DeleteOptions(dry_run=["All"]))
jobs.delete_namespaced_job("typed", "ml")
events = watch.Watch().stream(
    jobs.list_namespaced_job,
    "ml",
    resource_version=listed.metadata.resource_version,
    timeout_seconds=20,
)
assert [next(events)["type"] for _ in range(2)] == ["MODIFIED", "DELETED"]
print("the Python client works")
