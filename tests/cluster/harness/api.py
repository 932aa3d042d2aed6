# SPDX-License-Identifier: Apache-2.0
"""A small client of the API server. Threads may share it."""

import http.client
import json
import queue
import ssl
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

Json = dict[str, Any]
JSON = "application/json"
MERGE_PATCH = "application/merge-patch+json"
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
UNREACHABLE = (OSError, http.client.HTTPException)


class ApiError(Exception):
    def __init__(self, code: int, message: str) -> None:
        super().__init__(f"{code}: {message}")
        self.code = code


def plural(kind: str) -> str:
    name = kind.lower()
    if name.endswith("y"):
        return name[:-1] + "ies"
    return name + ("es" if name.endswith("s") else "s")


def collection_path(api_version: str, kind: str, namespace: str | None = None) -> str:
    root = "/apis" if "/" in api_version else "/api"
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"{root}/{api_version}{scope}/{plural(kind)}"


def collection_of(item: Json) -> str:
    return collection_path(item["apiVersion"], item["kind"], item["metadata"].get("namespace"))


def path_of(item: Json) -> str:
    return f"{collection_of(item)}/{item['metadata']['name']}"


class Api:
    def __init__(self, port: int, authority: Path, token: str) -> None:
        self.port = port
        self.token = token
        self.tls = ssl.create_default_context(cafile=authority)
        self._idle: queue.LifoQueue[http.client.HTTPSConnection] = queue.LifoQueue()

    def close(self) -> None:
        """Closes the idle connections. The client remains usable."""
        while not self._idle.empty():
            self._idle.get().close()

    def _connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, timeout=120)

    def send(self, method: str, path: str, body: Json | None = None, media: str = JSON) -> bytes:
        """Returns the body of a successful answer, and raises ApiError for any other."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": media}
        try:
            connection, reused = self._idle.get_nowait(), True
        except queue.Empty:
            connection, reused = self._connect(), False
        try:
            connection.request(method, path, json.dumps(body).encode() if body else None, headers)
            answer = connection.getresponse()
            text = answer.read()
        except UNREACHABLE:
            connection.close()
            if reused:  # The server may have closed it while it was idle.
                return self.send(method, path, body, media)
            raise
        self._idle.put(connection)
        if answer.status >= 300:
            raise ApiError(answer.status, f"{method} {path}: {text.decode()[:600]}")
        return text

    def call(self, method: str, path: str, body: Json | None = None, media: str = JSON) -> Json:
        answer: Json = json.loads(self.send(method, path, body, media))
        return answer

    def code(self, method: str, path: str, body: Json | None = None, media: str = JSON) -> int:
        """Returns 200 for any success, 0 without an answer, and otherwise the status code."""
        try:
            self.send(method, path, body, media)
        except ApiError as error:
            return error.code
        except UNREACHABLE:
            return 0
        return 200

    def get(self, path: str) -> Json:
        return self.call("GET", path)

    def items(self, path: str) -> list[Json]:
        return list(self.get(path)["items"] or [])

    def create(self, item: Json) -> Json:
        return self.call("POST", collection_of(item), item)

    def patch(self, item: Json, change: Json) -> Json:
        return self.call("PATCH", path_of(item), change, MERGE_PATCH)

    def delete(self, path: str) -> None:
        """Deletes an object or a collection without a grace period. It may be gone already."""
        options = {"propagationPolicy": "Background", "gracePeriodSeconds": 0}
        if (code := self.code("DELETE", path, options)) not in (200, 404):
            raise ApiError(code, f"DELETE {path}")

    def watch(self, path: str, query: str, accept: str = JSON) -> Iterator[Json]:
        """Yields the events of one watch request."""
        headers = {"Authorization": f"Bearer {self.token}", "Accept": accept}
        with closing(self._connect()) as connection:
            connection.request("GET", f"{path}?watch=true&{query}", headers=headers)
            answer = connection.getresponse()
            if answer.status != 200:
                raise ApiError(answer.status, f"watch {path}")
            for line in answer:
                event = json.loads(line)
                if event["type"] == "ERROR":
                    raise ApiError(event["object"]["code"], f"watch {path}")
                yield event
