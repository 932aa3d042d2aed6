# SPDX-License-Identifier: Apache-2.0
"""The simulation's model of the API server must answer this table with the same codes."""

import http.client
import json
import unittest
from contextlib import closing

from harness.api import JSON, MERGE_PATCH
from harness.control_plane import control_plane
from harness.polling import until
from harness.programs import ROOT

METHODS = {"create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE"}


class ApiModel(unittest.TestCase):
    def setUp(self):
        """It has an API server of its own, so that no controller or kubelet changes an object."""
        plane = self.enterContext(control_plane())
        self.api = plane.api
        plane.add_namespace("ml")
        plane.client("kubectl", "create", "-f", str(ROOT / "deploy/chart/crds/gangs.yaml"))
        until("Gangs", lambda: self.api.code("GET", "/apis/tessera.dev/v1alpha1/gangs") == 200)

    def send(self, verb, path, body):
        patch = "application/json-patch+json" if isinstance(body, list) else MERGE_PATCH
        headers = {
            "Authorization": f"Bearer {self.api.token}",
            "Content-Type": patch if verb == "patch" else JSON,
        }
        with closing(
            http.client.HTTPSConnection("127.0.0.1", self.api.port, context=self.api.tls)
        ) as connection:
            connection.request(METHODS.get(verb, "GET"), path, body and json.dumps(body), headers)
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    def test_a_real_server_answers_the_table_of_requests(self):
        kept = ""
        for line in (ROOT / "tests/data/api-requests.jsonl").read_text().splitlines():
            row = json.loads(line.replace("$KEPT", kept))
            code, answer = self.send(row["verb"], row["path"], row.get("body"))
            with self.subTest(row["about"]):
                self.assertEqual(code, row["code"], answer)
            if "keep" in row:
                kept = answer["metadata"][row["keep"]]
