# SPDX-License-Identifier: Apache-2.0
"""Sends prepared requests as fast as the API server answers them.

It writes HTTP/1.1 by hand, because http.client would take processor time from the server.
"""

import json
import socket
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import BinaryIO

from harness.api import MERGE_PATCH, Api, Json, collection_of

IN_FLIGHT = 32
Request = tuple[str, str, Json]  # method, path and body


def flood(api: Api, requests: Iterable[Request]) -> None:
    pending = iter([_encode(api, *request) for request in requests])
    with ThreadPoolExecutor(IN_FLIGHT) as pool:
        for sender in [pool.submit(_send, api, pending) for _ in range(IN_FLIGHT)]:
            sender.result()


def create_all(api: Api, items: Iterable[Json]) -> None:
    flood(api, (("POST", collection_of(item), item) for item in items))


def _encode(api: Api, method: str, path: str, body: Json) -> bytes:
    text = json.dumps(body)
    media = MERGE_PATCH if method == "PATCH" else "application/json"
    return (
        f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {api.token}\r\n"
        f"Content-Type: {media}\r\nContent-Length: {len(text)}\r\n\r\n{text}"
    ).encode()


def _send(api: Api, pending: Iterator[bytes]) -> None:
    plain = socket.create_connection(("127.0.0.1", api.port), timeout=120)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    with api.tls.wrap_socket(plain, server_hostname="127.0.0.1") as tls, tls.makefile("rb") as read:
        for request in pending:
            tls.sendall(request)
            status, body = read.readline(), _read_body(read)
            if not status.startswith(b"HTTP/1.1 2"):
                raise RuntimeError(f"{status!r} {body!r}")


def _read_body(read: BinaryIO) -> bytes:
    length = None
    while line := read.readline().strip():
        if line.startswith(b"Content-Length:"):
            length = int(line.split()[1])
    if length is not None:
        return read.read(length)
    body = b""
    while size := int(read.readline(), 16):
        body += read.read(size + 2)[:-2]
    read.readline()
    return body
