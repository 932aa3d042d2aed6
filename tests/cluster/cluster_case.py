# SPDX-License-Identifier: Apache-2.0
"""The base class of the cluster tests, and the control plane that they share."""

import atexit
import contextlib
import functools
import itertools
import json
import subprocess
import unittest

from harness import chart, manifests, polling
from harness.api import collection_path, path_of
from harness.control_plane import control_plane
from harness.kubelets import Kubelets
from harness.manifests import is_released, is_running, rack_of
from harness.programs import environment, kubernetes_minor, tessera_binary
from harness.replica import LEASE, Replica

KUEUE = "kueue.x-k8s.io/v1beta2"
JOBSET = "jobset.x-k8s.io/v1alpha2"
LWS = "leaderworkerset.x-k8s.io/v1"
GANGS = "tessera.dev/v1alpha1"
COMPUTE_DOMAINS = "resource.nvidia.com/v1beta1"
KUBEFLOW = "kubeflow.org/v1"
TRAINER = "trainer.kubeflow.org/v1alpha1"
RAY = "ray.io/v1"
APP_WRAPPER = "workload.codeflare.dev/v1beta2"
GROVE = "grove.io/v1alpha1"
POD_GANGS = "scheduler.grove.io/v1alpha1"
SPARK = "sparkoperator.k8s.io/v1beta2"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
OPTIONAL_DEFINITIONS = ("podgroups.scheduling.run.ai", "resourceinterfaces.kai.scheduler")
CUSTOM_KINDS = [
    (KUBEFLOW, "TFJob"),
    (KUBEFLOW, "MPIJob"),
    (TRAINER, "TrainJob"),
    (TRAINER, "TrainingRuntime"),
    (RAY, "RayCluster"),
    (RAY, "RayJob"),
    (RAY, "RayService"),
    (APP_WRAPPER, "AppWrapper"),
    (GROVE, "PodCliqueSet"),
    (GROVE, "PodClique"),
    (POD_GANGS, "PodGang"),
    (SPARK, "SparkApplication"),
    (COMPUTE_DOMAINS, "ComputeDomain"),
    (KUEUE, "Topology", "Cluster"),
    (KUEUE, "ResourceFlavor", "Cluster"),
    (KUEUE, "ClusterQueue", "Cluster"),
    (KUEUE, "LocalQueue"),
    (JOBSET, "JobSet"),
    (LWS, "LeaderWorkerSet"),
    ("example.com/v1", "ModelServer"),
]
_numbers = itertools.count(1)


@functools.cache
def shared_cluster():
    """Has two releases of the chart, whose service accounts are `tessera` and `observer`."""
    stack = contextlib.ExitStack()
    atexit.register(stack.close)
    plane = stack.enter_context(control_plane(audit=True))
    for kind in CUSTOM_KINDS:
        plane.api.create(manifests.definition(*kind))
    rule = {"apiGroups": ["example.com"], "resources": ["modelservers"]}
    chart.install(plane, rbac={"extraRules": [rule | {"verbs": ["get", "list", "watch"]}]})
    chart.install(plane, "observer", mode="observe")
    plane.start_controllers()
    plane.start_scheduler()
    return plane, stack.enter_context(Kubelets(plane.api))


def needs_kubernetes(minor, api):
    return unittest.skipIf(kubernetes_minor() < minor, f"{api} needs Kubernetes 1.{minor}")


def name_of(item):
    return item["metadata"]["name"]


def uids(pods):
    return {pod["metadata"]["uid"] for pod in pods}


class ClusterCase(unittest.TestCase):
    """A test starts with a new namespace and without nodes. What it creates is deleted after it.

    The pods of a workload carry its name in the label `app`.
    """

    def setUp(self):
        self.plane, self.kubelets = shared_cluster()
        self.api = self.plane.api
        self.namespace = f"test-{next(_numbers)}"
        self.plane.add_namespace(self.namespace)
        self.replicas = []
        self.stand_ins = []  # Each poll calls these controllers.
        self.created = []
        self.addCleanup(self.clean_up)

    def tearDown(self):
        self.assertEqual(self.kubelets.overbooked, {})

    def clean_up(self):
        exits = [replica.stop() for replica in self.replicas if self.is_up(replica)]
        for path in [*reversed(self.created), self.path(GANGS, "Gang"), LEASE]:
            self.api.delete(path)

        def no_pod_is_left():
            self.api.delete(self.path("v1", "Pod"))
            return not self.api.items(self.path("v1", "Pod"))

        polling.until("the pods to go", no_pod_is_left)
        self.kubelets.overbooked.clear()
        self.assertFalse(any(exits), f"SIGTERM gave {exits}\n{self.describe()}")

    @staticmethod
    def is_up(replica):
        return hasattr(replica, "process") and replica.process.child.returncode is None

    def path(self, api_version, kind):
        return collection_path(api_version, kind, self.namespace)

    def create(self, item):
        made = self.api.create(item)
        self.created.append(path_of(made))
        return made

    def add(self, api_version, kind, name, **fields):
        return self.create(manifests.manifest(api_version, kind, name, self.namespace, **fields))

    def define(self, definition):
        """Creates a CustomResourceDefinition that other tests do not expect."""
        self.use_definition(name_of(self.api.create(definition)))

    def use_definition(self, name):
        """Waits until the kind is served, and deletes it after the test."""
        self.addCleanup(self.plane.client, "kubectl", "delete", "crd", name)
        self.addCleanup(self.stand_ins.clear)
        spec = self.api.get(f"{DEFINITIONS}/{name}")["spec"]
        path = f"/apis/{spec['group']}/{spec['versions'][0]['name']}/{spec['names']['plural']}"
        self.until("the kind", lambda: self.api.code("GET", path) == 200)

    def install_definitions(self):
        self.tessera("install-crds")
        for name in OPTIONAL_DEFINITIONS:
            self.use_definition(name)

    def add_rack(self, name, size, **options):
        """Returns the rack's label. Tessera knows the nodes for certain only if it starts later."""
        for node in manifests.rack(f"{self.namespace}-{name}", size, **options):
            self.create(node)
        return f"{self.namespace}-{name}"

    def add_job(self, name, size, way, **options):
        return self.create(manifests.job(self.namespace, name, size, way, **options))

    def add_pod(self, name, way, **options):
        return self.add("v1", "Pod", name, **manifests.template(name, way, level=None, **options))

    def replica(self):
        self.replicas.append(Replica(self.plane))
        return self.replicas[-1]

    def serve(self, *flags, **keys):
        return self.replica().serve(*flags, **keys).wait_until_ready()

    def grant_permissions_for(self, settings):
        """Gives Tessera what the chart grants with these keys below `kubernetes:`."""
        for item in chart.render(self.plane, "rbac.yaml", config={"kubernetes": settings}):
            if item["kind"] in ("ClusterRole", "ClusterRoleBinding"):
                item["metadata"]["name"] = self.namespace
                item.get("roleRef", {})["name"] = self.namespace
                self.create(item)

    def as_reader_of_namespace(self, resources, *arguments):
        rbac = "rbac.authorization.k8s.io"
        self.add("v1", "ServiceAccount", "reader")
        rule = {"apiGroups": ["*"], "resources": resources, "verbs": ["list"]}
        self.add(rbac + "/v1", "Role", "reader", rules=[rule])
        role = {"apiGroup": rbac, "kind": "Role", "name": "reader"}
        account = {"kind": "ServiceAccount", "name": "reader", "namespace": self.namespace}
        self.add(rbac + "/v1", "RoleBinding", "reader", roleRef=role, subjects=[account])
        token = self.plane.client("kubectl", "create", "token", "reader", "-n", self.namespace)
        config = self.plane.kubeconfig("reader", {"token": token.strip()})
        command = [tessera_binary(), *arguments, "--kubeconfig", config]
        return subprocess.run(command, env=environment(), capture_output=True, text=True)

    def tessera(self, *arguments, code=0):
        command = [tessera_binary(), *arguments, "--kubeconfig", str(self.plane.admin_kubeconfig)]
        done = subprocess.run(
            command, env=environment(), capture_output=True, text=True, timeout=60
        )
        self.assertIn(code, (None, done.returncode), done.stdout + done.stderr)
        return done.stdout + done.stderr

    def queue_file(self, *items):
        path = self.plane.folder / f"{self.namespace}-queues.json"
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        return str(path)

    def describe(self):
        tables = self.plane.client("kubectl", "get", "gangs,pods", "-owide", "-n", self.namespace)
        logs = [each.process.log_tail() for each in self.replicas if hasattr(each, "process")]
        return "\n".join([tables[:6000], *logs])

    def until(self, what, condition, seconds=polling.PATIENCE):
        def poll():
            for reconcile in self.stand_ins:
                reconcile(self.api, self.namespace)
            for replica in filter(self.is_up, self.replicas):
                replica.process.require_alive()
            return condition()

        try:
            return polling.until(what, poll, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.describe()}") from None

    def fresh(self, item):
        return self.api.get(path_of(item))

    def pods(self, owner):
        return self.kubelets.pods(self.namespace, name_of(owner))

    def running(self, owner, count):
        """Waits until exactly `count` pods of the workload run, and returns them."""

        def found():
            pods = list(filter(is_running, self.pods(owner)))
            return len(pods) == count and pods

        return self.until(f"{count} running pods of {name_of(owner)}", found)

    def gangs(self, owner):
        return [
            gang
            for gang in self.api.items(self.path(GANGS, "Gang"))
            if gang["metadata"]["ownerReferences"][0]["uid"] == owner["metadata"]["uid"]
        ]

    def gang(self, owner, phase, reason=None):
        """Waits until a Gang of the workload has that phase and reason, and returns it."""

        def matches(gang):
            status = gang.get("status", {})
            return status.get("phase") == phase and reason in (None, status.get("reason"))

        what = f"the Gang of {name_of(owner)} to be {phase} ({reason or 'any reason'})"
        return self.until(what, lambda: next(filter(matches, self.gangs(owner)), None))

    def event(self, owner, reason):
        query = f"?fieldSelector=regarding.uid={owner['metadata']['uid']},reason={reason}"
        path = self.path("events.k8s.io/v1", "Event") + query
        return self.until(f"the Event {reason}", lambda: self.api.items(path))[0]

    def requests_from_now(self, account):
        """Returns a function that gives the account's requests since this call."""
        earlier = len(self.plane.requests(account))
        return lambda: self.plane.requests(account)[earlier:]

    def assert_racks(self, pods, *racks):
        self.assertEqual({rack_of(pod) for pod in pods}, set(racks))

    def assert_none_released(self, owner):
        pods = self.api.items(self.path("v1", "Pod") + f"?labelSelector=app={name_of(owner)}")
        self.assertEqual([name_of(pod) for pod in pods if is_released(pod)], [])
