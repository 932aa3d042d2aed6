# SPDX-License-Identifier: Apache-2.0
"""A proxy of the API server that adds trays to its lists, since etcd could not hold so many."""

import http.client
import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl

from harness.api import UNREACHABLE
from harness.control_plane import ControlPlane
from trays import COLLECTIONS

PAGE_SIZE = 500


def encoded_pages(path: str, trays: int) -> list[bytes]:
    """They are made in advance, so that the proxy leaves both cores to the replica."""
    per_tray, make = COLLECTIONS[path]
    numbers = range(trays * per_tray)
    pages = (numbers[first : first + PAGE_SIZE] for first in numbers[::PAGE_SIZE])
    return [json.dumps([make(n % trays, n // trays) for n in page]).encode() for page in pages]


class Proxy(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, plane: ControlPlane, trays: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.api = plane.api
        self.pages = {path: encoded_pages(path, trays) for path in COLLECTIONS}
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(plane.folder / "tls.crt", plane.folder / "tls.key")
        self.socket = tls.wrap_socket(self.socket, server_side=True)

    def page(self, path: str, number: int) -> bytes:
        """The real objects are the last page, which also gives the version for the watch."""
        if number == len(self.pages[path]):
            return self.api.send("GET", path)
        head = b'{"metadata":{"resourceVersion":"1","continue":"%d"},"items":' % (number + 1)
        return head + self.pages[path][number] + b"}"


class Handler(BaseHTTPRequestHandler):
    server: Proxy
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(*UNREACHABLE):
            super().handle()

    def send(self, status: int, pieces: Iterator[bytes]) -> None:
        self.send_response_only(status)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for piece in pieces:
            self.wfile.write(f"{len(piece):x}\r\n".encode() + piece + b"\r\n")
        self.wfile.write(b"0\r\n\r\n")

    def respond(self) -> None:
        path, _, rest = self.path.partition("?")
        query = dict(parse_qsl(rest))
        if path in COLLECTIONS and query.get("limit") == str(PAGE_SIZE):
            self.send(200, iter([self.server.page(path, int(query.get("continue", 0)))]))
            return
        api, body = self.server.api, self.rfile.read(int(self.headers["Content-Length"] or 0))
        del self.headers["Accept-Encoding"]
        with closing(http.client.HTTPSConnection("127.0.0.1", api.port, context=api.tls)) as real:
            real.request(self.command, self.path, body, dict(self.headers.items()))
            response = real.getresponse()
            self.send(response.status, iter(response.readline, b""))

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond


@contextmanager
def proxied_kubeconfig(plane: ControlPlane, trays: int) -> Iterator[Path]:
    with Proxy(plane, trays) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        path = plane.kubeconfig("proxy", {"token": plane.token("tessera")})
        path.write_text(path.read_text().replace(f":{plane.port}", f":{proxy.server_port}"))
        try:
            yield path
        finally:
            proxy.shutdown()
