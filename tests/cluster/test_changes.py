# SPDX-License-Identifier: Apache-2.0
"""Jobs, nodes and records that change under a gang, and writes that the API server rejects."""

import subprocess

from cluster_case import ClusterCase
from harness import manifests
from harness.api import path_of
from harness.manifests import node_of
from harness.programs import tessera_binary

POLICIES = "admissionregistration.k8s.io/v1"


def uids(pods):
    return {pod["metadata"]["uid"] for pod in pods}


class Changes(ClusterCase):
    def restarted(self, job, old, count):
        self.until("the old pods to go", lambda: not uids(old) & uids(self.pods(job)))
        return self.running(job, count)

    def test_job_grows_in_its_rack_and_shrinks_from_the_highest_rank(self):
        rack = self.add_rack("a", 4)
        self.serve()
        job = self.add_job("train", 2, "gate")
        old = self.running(job, 2)
        other = self.running(self.add_job("other", 1, "bind"), 1)
        self.api.patch(job, {"spec": {"parallelism": 4, "completions": 4}})
        self.gang(job, "Admitted", "Partial")
        self.kubelets.finish(other)
        grown = self.running(job, 4)
        self.assert_racks(grown, rack)
        self.assertLess(uids(old), uids(grown))
        self.api.patch(job, {"spec": {"parallelism": 2, "completions": 2}})
        self.running(self.add_job("next", 2, "gate"), 2)
        self.assertEqual(uids(self.running(job, 2)), uids(old))

    def test_job_that_outgrows_its_rack_keeps_its_pods(self):
        self.add_rack("small", 2)
        self.add_rack("large", 4)
        self.serve()
        job = self.add_job("train", 2, "gate")
        old = self.running(job, 2)
        self.api.patch(job, {"spec": {"parallelism": 4, "completions": 4}})
        self.gang(job, "Admitted", "Partial")
        self.assertEqual(uids(self.running(job, 2)), uids(old))

    def test_job_without_a_queue_label_stays_suspended_by_its_user(self):
        self.add_rack("a", 2)
        self.serve()
        job = self.add_job("train", 2, "bind")
        self.running(job, 2)
        self.api.patch(job, {"spec": {"suspend": True}})
        other = self.running(self.add_job("other", 2, "bind"), 2)
        self.assertTrue(self.fresh(job)["spec"]["suspend"])
        self.api.patch(job, {"spec": {"suspend": False}})
        waiting = self.gang(job, "Waiting", "TopologyFit")["status"]
        self.assertRegex(waiting["message"], "needs 2 free hosts in one rack")
        self.kubelets.finish(other)
        self.running(job, 2)

    def test_labelled_job_that_its_user_suspends_is_queued_again(self):
        self.add_rack("a", 2)
        self.serve()
        job = self.add_job("train", 2, "suspend")
        old = self.running(job, 2)
        self.api.patch(job, {"spec": {"suspend": True}})
        self.restarted(job, old, 2)

    def test_gang_is_evicted_if_its_deleted_node_cannot_be_replaced(self):
        self.add_rack("a", 2)
        other = self.add_rack("b", 3)
        self.serve()
        job = self.add_job("train", 2, "bind")
        old = self.running(job, 2)
        self.api.delete(f"/api/v1/nodes/{node_of(old[0])}")
        self.assert_racks(self.restarted(job, old, 2), other)
        self.event(job, "NodeFailures")

    def test_deleted_record_is_written_again(self):
        self.add_rack("a", 2)
        self.serve()
        job = self.add_job("train", 2, "gate")
        pods = self.running(job, 2)
        old = self.gang(job, "Admitted")
        self.api.delete(path_of(old | {"apiVersion": "tessera.dev/v1alpha1", "kind": "Gang"}))
        self.assertEqual(self.gang(job, "Admitted")["status"], old["status"])
        self.assertEqual(uids(self.running(job, 2)), uids(pods))

    def test_rejected_release_frees_the_nodes_and_is_reported(self):
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}
        allowed = "object.metadata.labels.app != 'denied' || !has(object.spec.affinity)"
        spec = {
            "matchConstraints": {"resourceRules": [rule | {"operations": ["UPDATE"]}]},
            "validations": [{"expression": allowed, "message": "no affinity here"}],
        }
        self.create(manifests.manifest(POLICIES, "ValidatingAdmissionPolicy", "deny", spec=spec))
        spec = {"policyName": "deny", "validationActions": ["Deny"]}
        kind = "ValidatingAdmissionPolicyBinding"
        self.create(manifests.manifest(POLICIES, kind, "deny", spec=spec))
        pod = self.add_pod("denied", "gate")
        probe = {"spec": {"affinity": {"nodeAffinity": {}}}}
        dry_run = ("PATCH", path_of(pod) + "?dryRun=All", probe, "application/merge-patch+json")
        self.until("the policy to hold", lambda: self.api.code(*dry_run) == 422)
        self.add_rack("a", 1)
        self.serve()
        self.assertIn("no affinity here", self.gang(pod, "Waiting", "Invalid")["status"]["message"])
        self.event(pod, "Invalid")
        self.running(self.add_pod("other", "gate"), 1)

    def test_pod_is_bound_once_its_volume_claim_is(self):
        self.add_rack("a", 1)
        self.serve()
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        claim = self.add("v1", "PersistentVolumeClaim", "data", spec=spec)
        volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
        pod = self.add_pod("reader", "bind", volumes=[volume])
        self.assertIn("claim data", self.gang(pod, "Waiting", "Invalid")["status"]["message"])
        bound = {"status": {"phase": "Bound"}}
        self.api.call("PATCH", path_of(claim) + "/status", bound, "application/merge-patch+json")
        self.running(pod, 1)

    def test_cluster_wins_over_the_journal_of_a_killed_process(self):
        self.add_rack("a", 4)
        replica = self.serve()
        kept, gone = self.add_job("kept", 2, "gate"), self.add_job("gone", 2, "bind")
        pods, ended = self.running(kept, 2), self.running(gone, 2)
        replica.process.kill()
        self.kubelets.finish(ended)
        replica.serve().wait_until_ready()
        self.running(self.add_job("next", 2, "bind"), 2)
        self.gang(gone, "Finished")
        self.assertEqual(uids(self.running(kept, 2)), uids(pods))
        self.assertEqual(replica.stop(), 0)
        command = [tessera_binary(), "replay", "--data-dir", replica.folder / "data"]
        replay = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(replay.returncode, 0, replay.stdout + replay.stderr)
