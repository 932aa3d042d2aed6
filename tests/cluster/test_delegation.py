# SPDX-License-Identifier: Apache-2.0
"""Delegated queues, and the command that hands a queue over."""

from cluster_case import GANGS, KUEUE, ClusterCase
from harness.manifests import preempting_queue
from stand_ins import kueue

MARKED = {"matchLabels": {"tessera.dev/scheduler": "tessera"}}
REFUSED = 5
NEVER = 6


class Delegation(ClusterCase):
    def setUp(self):
        super().setUp()
        self.define(kueue.workload_definition())
        self.add_rack("small", 1)
        self.rack = self.add_rack("large", 4)
        self.objects = preempting_queue(self.namespace, gpus=8)
        self.queue = [self.create(item) for item in self.objects][2]
        self.stand_ins.append(kueue.reconcile_jobs)

    def lead(self, **keys):
        self.until("a leader", self.serve(**keys).leads)

    def selector(self):
        return self.fresh(self.queue)["spec"]["namespaceSelector"]

    def test_jobs_run_in_turn_once_the_queue_is_delegated(self):
        self.lead()
        first = self.add_job("first", 2, "suspend")
        self.assertIn("delegated to tessera", self.tessera("delegate", "team"))
        self.assert_racks(self.running(first, 2), self.rack)
        second = self.add_job("second", 2, "suspend")
        self.event(second, "Quota")
        self.assertEqual(self.api.items(self.path(GANGS, "Gang")), [])
        explain = ["explain", "job/second", "-n", self.namespace]
        self.assertRegex(self.tessera(*explain, code=7), "(?s)has 0 of 8 left.*of its Workload")
        told = self.as_reader_of_namespace(["workloads", "events"], *explain)
        self.assertRegex(told.stdout, "(?s)has 0 of 8 left.*reason +Quota", told.stderr)
        self.kubelets.finish(self.pods(first))
        self.running(second, 2)
        workload = self.api.get(self.path(KUEUE, "Workload") + "/of-second")
        managers = {each["manager"] for each in workload["metadata"]["managedFields"]}
        self.assertIn("kueue-admission", managers)

    def test_command_sets_and_removes_only_the_mark(self):
        own = {"matchLabels": {"team": "a"}}
        self.api.patch(self.queue, {"spec": {"namespaceSelector": own}})
        self.lead()
        self.assertIn("(dry run)", self.tessera("delegate", "team", "--dry-run"))
        self.assertEqual(self.selector(), own)
        self.tessera("delegate", "team")
        both = {"matchLabels": own["matchLabels"] | MARKED["matchLabels"]}
        self.assertEqual(self.selector(), both)
        self.assertIn("already", self.tessera("delegate", "team"))
        self.tessera("delegate", "team", "--undo", "--dry-run")
        self.assertEqual(self.selector(), both)
        self.tessera("delegate", "team", "--undo")
        self.assertEqual(self.selector(), own)
        self.assertIn("not found", self.tessera("delegate", "other", code=4))

    def test_command_needs_a_leader_that_takes_the_queue(self):
        self.assertIn("no leader", self.tessera("delegate", "team", code=REFUSED))
        self.lead(suspendedJobs="Manage")
        self.assertIn("Manage", self.tessera("delegate", "team", code=REFUSED))
        self.replicas[0].stop()
        self.assertIn("no leader holds", self.tessera("delegate", "team", code=REFUSED))
        self.assertEqual(self.selector(), {})

    def test_command_names_each_risk_and_can_be_forced(self):
        scope = {"admissionScope": {"admissionMode": "UsageBasedAdmissionFairSharing"}}
        self.api.patch(self.queue, {"spec": {"cohortName": "all"} | scope})
        spec = self.objects[2]["spec"] | {"cohortName": "all"}
        self.create(self.objects[2] | {"metadata": {"name": "theirs"}, "spec": spec})
        self.lead()
        said = self.tessera("delegate", "team", code=REFUSED)
        for risk in ("admissionScope", "the cohort all", "nodes with queues", "(theirs)"):
            self.assertIn(risk, said)
        self.assertEqual(self.selector(), {})
        self.tessera("delegate", "team", "--force")
        self.assertEqual(self.selector(), MARKED)

    def test_live_prefers_a_gang_to_a_workload_that_kueue_left_behind(self):
        self.stand_ins.clear()
        job = self.add_job("train", 2, "suspend")
        self.create(kueue.workload_of(job))
        self.lead(suspendedJobs="Manage")
        self.running(job, 2)
        said = self.tessera("explain", "job/train", "-n", self.namespace)
        self.assertNotIn("waits", said)

    def test_a_cohort_without_an_object_is_not_reported_as_missing(self):
        self.api.patch(self.queue, {"spec": {"cohortName": "all", "namespaceSelector": MARKED}})
        self.lead()
        self.running(self.add_job("first", 2, "suspend"), 2)
        for name, size in (("second", 2), ("huge", 3)):
            event = self.event(self.add_job(name, size, "suspend"), "Quota")
            self.assertNotIn("not in the input", event["note"])
        self.assertEqual(event["type"], "Warning")

    def test_explain_takes_the_latest_slice_of_an_elastic_job(self):
        self.stand_ins.clear()
        job = self.add_job("train", 1, "suspend")
        annotations = {"kueue.x-k8s.io/elastic-job": "true"}
        for name, size in (("b", 1), ("c", 2), ("a", 3)):
            workload = kueue.workload_of(job)
            workload["metadata"] |= {"name": name, "annotations": annotations}
            workload["spec"]["podSets"][0]["count"] = size
            self.create(workload)
            annotations["kueue.x-k8s.io/workload-slice-replacement-for"] = (
                f"{self.namespace}/{name}"
            )
        said = self.tessera("explain", "job/train", "-n", self.namespace, code=NEVER)
        self.assertIn("3 pods", said)
