# SPDX-License-Identifier: Apache-2.0
"""Stands in for the fields and the kind PodGroup, which the API server is too old to store."""

import http.client
import json
import threading
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from .api import UNREACHABLE, Api

NEWER_FIELDS = "example.com/newer-fields"
STORED_GROUP, SHOWN_GROUP = "scheduling.example.com", "scheduling.k8s.io"
POD_GROUPS = STORED_GROUP + "/v1beta1"


def with_newer_fields(value: Any) -> Any:
    """Adds the JSON of the annotation NEWER_FIELDS to the spec of each object and template."""
    if isinstance(value, list):
        return [with_newer_fields(each) for each in value]
    if not isinstance(value, dict):
        return value
    copy = {key: with_newer_fields(each) for key, each in value.items()}
    with suppress(KeyError, TypeError):
        copy["spec"] |= json.loads(copy["metadata"]["annotations"][NEWER_FIELDS])
    return copy


class Relay(ThreadingHTTPServer):
    """Passes plain HTTP on a loopback port to the API server, with the token of one account."""

    daemon_threads = True

    def __init__(self, api: Api, token: str) -> None:
        super().__init__(("127.0.0.1", 0), RelayHandler)
        self.api = api
        self.token = token
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


class RelayHandler(BaseHTTPRequestHandler):
    server: Relay

    def forward(self) -> None:
        api = self.server.api
        headers = {key: self.headers.get(key, "") for key in ("Accept", "Content-Type")}
        path = self.path.replace(SHOWN_GROUP + "/v1beta1", POD_GROUPS)
        # The chart grants nothing for the group in which the PodGroups are stored.
        token = api.token if STORED_GROUP in path else self.server.token
        headers["Authorization"] = f"Bearer {token}"
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        upstream = http.client.HTTPSConnection("127.0.0.1", api.port, context=api.tls)
        with closing(upstream), suppress(*UNREACHABLE):
            upstream.request(self.command, path, body, headers)
            answer = upstream.getresponse()
            self.send_response(answer.status)
            self.send_header("Content-Type", answer.headers["Content-Type"])
            self.end_headers()
            for line in answer:
                text = line.decode().replace(STORED_GROUP, SHOWN_GROUP)
                if NEWER_FIELDS in text:
                    text = json.dumps(with_newer_fields(json.loads(text))) + "\n"
                self.wfile.write(text.encode())

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = forward  # noqa: N815

    def log_message(self, format: str, *args: Any) -> None:
        """The default would print a line for each request."""
