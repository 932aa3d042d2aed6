# SPDX-License-Identifier: Apache-2.0
"""Credentials, lists, and what the server shows of its connection."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

from cluster_case import ClusterCase, name_of
from harness import manifests
from harness.api import STRATEGIC_PATCH, Api
from harness.control_plane import SYSTEM
from harness.replica import fetch


class Connection(ClusterCase):
    def test_rotated_token_is_read_again_and_never_stored(self):
        self.add_rack("a", 2)
        # A token that is bound to a Secret stops working when the Secret is deleted.
        secret = self.create(manifests.manifest("v1", "Secret", "anchor", SYSTEM))
        anchor = self.created[-1]
        reference = {"apiVersion": "v1", "kind": "Secret", "name": name_of(secret)}
        old = self.plane.token("tessera", boundObjectRef=reference)
        new = self.plane.token("tessera")
        replica = self.replica()
        replica.serve("--in-cluster", env=replica.mount_account(old)).wait_until_ready()
        self.running(self.add_pod("before", "bind"), 1)

        replica.mount_account(new)
        self.api.delete(anchor)
        revoked = Api(self.plane.port, self.plane.authority, old)
        self.addCleanup(revoked.close)
        self.until("the old token to fail", lambda: revoked.code("GET", "/api") == 401)
        self.running(self.add_pod("after", "bind"), 1)

        self.assertEqual(replica.stop(), 0)
        for path in [replica.process.log, *(replica.folder / "data").rglob("*")]:
            for token in (old, new) if path.is_file() else ():
                signature = token.rpartition(".")[2].encode()
                self.assertFalse(signature in path.read_bytes(), f"{path} holds a token")

    def test_bad_kubeconfig_gives_exit_3_and_names_the_field(self):
        cases = {
            "auth-provider": {"auth-provider": {"name": "oidc"}},
            "password": {"username": "me", "password": "not-for-the-log"},
            "client-certificate-data": {"client-certificate-data": "%", "client-key-data": "%"},
        }
        for field, user in cases.items():
            with self.subTest(field):
                replica = self.replica().serve(f"--kubeconfig={self.plane.kubeconfig('bad', user)}")
                self.assertEqual(replica.process.child.wait(30), 3)
                self.assertIn(field, replica.process.log.read_text())
                self.assertNotIn("not-for-the-log", replica.process.log.read_text())

    def test_lists_are_read_to_their_last_page(self):
        # Lists are sorted by name, so the only rack that fits is on the second page.
        nodes = [node for i in range(260) for node in manifests.rack(f"a{i}", 2)]
        self.addCleanup(self.api.delete, "/api/v1/nodes")
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(self.api.create, nodes))
        last = self.add_rack("last", 3)
        requests = self.requests_from_now("tessera")
        self.serve()
        self.assert_racks(self.running(self.add_job("train", 3, "bind"), 3), last)
        uris = [request["requestURI"] for request in requests()]
        self.assertTrue([uri for uri in uris if re.match(r"/api/v1/nodes\?.*continue=", uri)])

    def test_heartbeats_cost_no_journal_row(self):
        rack = self.add_rack("a", 1)
        node = f"/api/v1/nodes/{rack}-n01.node"
        replica = self.serve()
        self.until("a leader", replica.leads)

        def rows_for_a_new_label(value):
            """The watch keeps its order, so earlier changes are read once the label shows."""
            before = replica.state()["seq"]
            self.api.call("PATCH", node, {"metadata": {"labels": {"step": value}}}, STRATEGIC_PATCH)
            self.until("the label", lambda: value in fetch(replica.api_port, node)[1])
            self.until("a settled state", lambda: replica.state()["settled"])
            return replica.state()["seq"] - before

        rows_for_a_new_label("step-one")
        usual = rows_for_a_new_label("step-two")
        before = replica.state()["seq"]
        for second in range(20):
            beat = {"type": "Ready", "lastHeartbeatTime": f"2030-01-01T00:00:{second:02}Z"}
            status = {"conditions": [beat], "images": [{"names": [f"image-{second}"]}]}
            self.api.call("PATCH", f"{node}/status", {"status": status}, STRATEGIC_PATCH)
        rows_for_a_new_label("step-three")
        self.assertLessEqual(replica.state()["seq"] - before, usual)

    def test_own_api_refuses_writes(self):
        node = f"/api/v1/nodes/{self.add_rack('a', 1)}-n01.node"
        port = self.serve().api_port
        body = json.dumps(manifests.rack("forged", 1)[0])
        self.assertEqual(fetch(port, "/api/v1/nodes", "POST", body)[0], 405)
        self.assertEqual(fetch(port, node, "DELETE")[0], 405)
        self.assertEqual(fetch(port, node)[0], 200)

    def test_metrics_count_requests_relists_and_releases(self):
        self.add_rack("a", 2)
        replica = self.serve()
        self.running(self.add_job("train", 2, "bind"), 2)
        releases = "tessera_kubernetes_release_seconds_count"
        self.until("one timed release", lambda: replica.metrics().get(releases) == 1)
        self.assertTrue(replica.leads())
        names = "\n".join(replica.metrics())
        self.assertRegex(names, r'tessera_kubernetes_requests_total{(?=.*verb=").*code="201"')
        self.assertRegex(names, r'tessera_kubernetes_relists_total{resource="')
