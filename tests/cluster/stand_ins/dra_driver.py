# SPDX-License-Identifier: Apache-2.0
"""The part of NVIDIA's DRA driver that serves ComputeDomains."""

from harness.manifests import child, has_ended, manifest, node_of, template

from .objects import by_name, ensure, label, stop

DOMAIN_LABEL = "resource.nvidia.com/computeDomain"


def channel_slice(node):
    spec = {
        "driver": "compute-domain.nvidia.com",
        "nodeName": node,
        "pool": {"name": node, "generation": 1, "resourceSliceCount": 1},
        "devices": [
            {"name": f"{kind}-0", "attributes": {"type": {"string": kind}}}
            for kind in ("channel", "daemon")
        ],
    }
    return manifest("resource.k8s.io/v1", "ResourceSlice", node, spec=spec)


def daemon(**spec):
    tolerations = [{"operator": "Exists"}]
    return template("daemon", "plain", gpus=0, level=None, tolerations=tolerations, **spec)


def daemon_set(namespace):
    pods = daemon(restartPolicy="Always")
    spec = {"selector": {"matchLabels": pods["metadata"]["labels"]}, "template": pods}
    return manifest("apps/v1", "DaemonSet", "daemon", namespace, spec=spec)


def reconcile_daemons(api, namespace):
    """A node has a label and a daemon while a claiming pod is bound there. No status is written."""
    pods = by_name(api, "v1", "Pod", namespace)
    claimed = {
        node_of(pod): claim["resourceClaimTemplateName"]
        for pod in pods.values()
        if not has_ended(pod)
        for claim in pod["spec"].get("resourceClaims", [])
    }
    for name, node in by_name(api, "v1", "Node", None).items():
        if label(node, DOMAIN_LABEL) != claimed.get(name):
            api.patch(node, {"metadata": {"labels": {DOMAIN_LABEL: claimed.get(name)}}})
        if name in claimed:
            daemons = ensure(api, daemon_set(namespace))
            ensure(api, child(daemons, "v1", "Pod", name, daemon(nodeName=name), {}))
        elif name in pods:
            stop(api, [pods[name]])
