# SPDX-License-Identifier: Apache-2.0
"""AppWrapper. Its components are Jobs."""

from cluster_case import APP_WRAPPER, name_of
from harness.manifests import child

from .objects import by_name, ensure, owned, stop

_components = {}  # by the uid of the wrapper


def reconcile_app_wrappers(api, namespace):
    """Components are immutable. Gates and pod set labels are added only from podSetInfos."""
    for wrapper in by_name(api, APP_WRAPPER, "AppWrapper", namespace).values():
        components = wrapper["spec"]["components"]
        written = repr([each["template"] for each in components])
        assert _components.setdefault(wrapper["metadata"]["uid"], written) == written
        inferred = {"podSets": [{"path": "template.spec.template"}]}
        api.patch(wrapper, {"status": {"componentStatus": [inferred] * len(components)}})
        if wrapper["spec"]["suspend"]:
            stop(api, owned(api, wrapper, "batch/v1", "Job").values())
            continue
        for component in components:
            job = component["template"]
            for info in component.get("podSetInfos", []):
                job["spec"]["template"]["metadata"]["labels"] |= info["labels"]
                job["spec"]["template"]["spec"]["schedulingGates"] = info["schedulingGates"]
            ensure(api, child(wrapper, "batch/v1", "Job", name_of(job), job, {}))
