# SPDX-License-Identifier: Apache-2.0
"""`explain --live` says what the Gang says."""

import json

from cluster_case import ClusterCase

NEVER, WAITS = 6, 7


class Explain(ClusterCase):
    def setUp(self):
        super().setUp()
        self.add_rack("a", 3)
        self.add_rack("b", 1)
        self.serve()
        self.running(self.add_job("first", 2, "gate"), 2)

    def explain(self, name, *flags, code=WAITS):
        return self.tessera("explain", f"job/{name}", "-n", self.namespace, *flags, code=code)

    def test_only_the_next_job_gets_a_promise(self):
        for name in ("one", "two"):
            gang = self.gang(self.add_job(name, 2, "gate"), "Waiting", "Fragmented")
            self.assertEqual(self.explain(name).splitlines()[0], gang["status"]["message"])
        told = [json.loads(self.explain(name, "-qo", "json")) for name in ("one", "two")]
        found = sorted((each["position"], each["remedies"][0]["starts"]) for each in told)
        self.assertEqual(found, [(1, True), (2, False)])

    def test_a_reader_of_one_namespace_gets_the_message_and_no_position(self):
        gang = self.gang(self.add_job("giant", 4, "gate"), "Waiting", "TopologyFit")
        done = self.as_reader_of_namespace(["gangs"], "explain", f"{self.namespace}/job/giant")
        self.assertEqual(done.returncode, NEVER, done.stderr)
        self.assertEqual(done.stdout, gang["status"]["message"] + "\n\nreason      TopologyFit\n")

    def test_a_held_job_is_not_called_placed_and_blocks_nobody(self):
        small = self.add_job("small", 1, "suspend")
        self.api.patch(self.gang(small, "Admitted"), {"spec": {"active": False}})
        self.gang(small, "Waiting", "Inactive")
        self.assertIn("reason      Inactive", self.explain("small"))
        self.gang(self.add_job("wide", 3, "gate"), "Waiting")
        self.assertNotIn("job/small", self.explain("wide"))
