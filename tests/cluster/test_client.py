# SPDX-License-Identifier: Apache-2.0
"""`--live` behind a relay that notes or refuses requests, and behind a proxy."""

import gzip
import json
import select
import socket
import ssl
import subprocess
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster_case import ClusterCase
from harness.programs import environment, tessera_binary


class Relay(BaseHTTPRequestHandler):
    """Whatever a request names, it goes to the test's own API server."""

    def log_message(self, *_):
        pass

    def do_GET(self):
        self.server.seen.append((self.path, self.headers))
        code = self.server.refuse(self.path)
        body = b"{}" if code else self.server.api.send("GET", self.path)
        self.send_response(code or 200)
        if self.headers["Accept-Encoding"] == "gzip":
            body = gzip.compress(body)
            self.send_header("Content-Encoding", "gzip")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_CONNECT(self):
        self.server.seen.append((self.path, self.headers))
        self.send_response(200)
        self.end_headers()
        with (
            socket.create_connection(("127.0.0.1", self.server.api.port)) as far,
            suppress(OSError),
        ):
            other = {far: self.connection, self.connection: far}
            while ready := select.select(list(other), [], [], 60)[0]:
                if not (data := ready[0].recv(65536)):
                    return
                other[ready[0]].sendall(data)


class Client(ClusterCase):
    def setUp(self):
        super().setUp()
        self.rack = self.add_rack("a", 2)
        self.relay = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Relay))
        self.relay.api, self.relay.seen, self.relay.refuse = self.api, [], lambda _: 0
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.plane.folder / "tls.crt", self.plane.folder / "tls.key")
        self.relay.socket = tls.wrap_socket(self.relay.socket, server_side=True)
        threading.Thread(target=self.relay.serve_forever).start()
        self.addCleanup(self.relay.shutdown)
        self.url = f"https://127.0.0.1:{self.relay.server_port}"

    def rackmap(self, cluster, **env):
        """Returns the warnings of a command that must show the rack."""
        path = self.plane.kubeconfig("client", {"token": self.api.token})
        config = json.loads(path.read_text())
        config["clusters"][0]["cluster"] |= cluster
        path.write_text(json.dumps(config))
        command = [tessera_binary(), "rackmap", "--kubeconfig", str(path)]
        done = subprocess.run(
            command, env=environment(env), capture_output=True, text=True, timeout=60
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(self.rack, done.stdout)
        return done.stderr

    def test_discovery_is_retried_and_lists_are_compressed(self):
        self.relay.refuse = lambda _: 429 if len(self.relay.seen) == 1 else 0
        self.rackmap({"server": self.url})
        self.assertEqual(dict(self.relay.seen)["/api/v1/pods?limit=500"]["Accept-Encoding"], "gzip")

    def test_a_dead_group_and_a_dead_kind_are_named_and_skipped(self):
        self.relay.refuse = lambda path: 503 if "nvidia.com" in path or "/jobsets" in path else 0
        warnings = self.rackmap({"server": self.url})
        self.assertIn("resource.nvidia.com/v1beta1 is skipped", warnings)
        self.assertIn("jobsets.jobset.x-k8s.io are left out", warnings)

    def test_the_server_name_is_used_only_for_tls(self):
        host = f"localhost:{self.relay.server_port}"
        self.rackmap({"server": f"https://{host}", "tls-server-name": "127.0.0.1"})
        self.assertEqual({headers["Host"] for _, headers in self.relay.seen}, {host})

    def test_proxy_url_wins_over_no_proxy_and_may_have_the_clusters_authority(self):
        self.rackmap({"proxy-url": self.url}, NO_PROXY="127.0.0.1")
        self.assertEqual({path for path, _ in self.relay.seen}, {f"127.0.0.1:{self.api.port}"})
