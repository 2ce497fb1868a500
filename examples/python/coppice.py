"""A client for a Coppice node's HTTP server. This file is all of it: copy it. It needs Python 3.9 and nothing else.

Values are plain data: None, bool, int of any size, float, str, bytes, datetime (to the millisecond), list and dict."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import math
import os
import shlex
import ssl
import time
import urllib.parse
import uuid
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, Iterator, Optional, Sequence


class CoppiceError(Exception):
    """A refused request. `code` is the library's, such as `UNKNOWN_GROUP`."""

    def __init__(self, problem: dict[str, Any]) -> None:
        super().__init__(f"{problem['detail']} ({problem['code']})")
        self.code: str = problem["code"]
        self.status: int = problem["status"]
        # Whether the change took effect nevertheless: only its acknowledgement failed.
        self.applied: bool = problem.get("applied", False)
        self.retry_after: float = problem.get("retryAfterSeconds", 0)


class OutcomeUnknown(ConnectionError):
    """The node that got a change has not responded since. It may have applied it."""


class Client:
    """Talks to one node, or to the first sound one of several. Several threads may use it: each call has its own connection.

    A change has an idempotency key, and is repeated only at the node that may have applied it. So it never counts twice."""

    def __init__(
        self, url: str | Sequence[str], token: str, timeout: float = 30.0, tls: Optional[ssl.SSLContext] = None
    ) -> None:
        """`tls` is for a certificate that the system does not trust: `ssl.create_default_context(cafile="ca.pem")`."""
        self._nodes = [urllib.parse.urlsplit(each) for each in ([url] if isinstance(url, str) else url)]
        if not self._nodes or any(node.scheme not in ("http", "https") or not node.hostname for node in self._nodes):
            raise ValueError(f"not the URL of a node, or a list of them: {url}")
        self._tls = tls
        self._token = token
        self._timeout = timeout
        # The node in use, and when to look for a better one.
        self._choice = (self._nodes[0], 0.0)
        # Makes the next node wait for this client's earlier changes.
        self._session_token = ""

    @classmethod
    def of_directory(
        cls, data: str | os.PathLike[str], token_file: str = "token", tls: Optional[ssl.SSLContext] = None
    ) -> "Client":
        """The node that runs on a data directory. `token_file="token.read"` is for reading only."""
        try:
            endpoint = json.loads((Path(data) / "endpoint.json").read_text())
        except FileNotFoundError as error:
            raise ConnectionError(f"no node runs on {data}; start it: coppice start --data {shlex.quote(str(data))}") from error
        return cls(endpoint["url"], (Path(data) / token_file).read_text().strip(), tls=tls)

    def value(self, group: str, *keys: str) -> Any:
        """The value of a group, or of what stands in it under the keys."""
        query = urllib.parse.urlencode([("key", key) for key in keys])
        return _from_json(self._request("GET", f"{_path(group)}/value?{query}")["value"])

    def perform(self, group: str, *operations: dict[str, Any], **options: Any) -> list[Any]:
        """Performs operations as one atomic event. Options: `type` (creates the group), `ack`, `timeoutMs`."""
        encoded = [{**one, "args": [_to_json(value) for value in one.get("args", [])]} for one in operations]
        body = {"operations": encoded, **options}
        results: list[Any] = self._change(f"{_path(group)}/operations", body)["results"]
        return [_from_json(result) for result in results]

    def increment(self, group: str, amount: int = 1) -> None:
        """Adds to a counter, which is created when there is none."""
        self.perform(group, {"op": "increment", "args": [amount]}, type="gcounter")

    def take(self, group: str, amount: int = 1) -> bool:
        """Sells from a pncounter through a majority of the members. False if its value is too low."""
        taken: bool = self._change(f"{_path(group)}/take", {"amount": amount})["taken"]
        return taken

    def groups(self, prefix: str = "") -> Iterator[dict[str, Any]]:
        """Every group, page by page."""
        query = {"limit": "1000", "prefix": prefix}
        while True:
            page = self._request("GET", f"/v1/groups?{urllib.parse.urlencode(query)}")
            yield from page["groups"]
            if page["next"] is None:
                return
            query["after"] = page["next"]

    def view(self, name: str, params: Any = None, session: Optional[str] = None) -> Any:
        """Calls a view; one that keeps something between calls needs a session."""
        body = {"params": _to_json(params), **({} if session is None else {"session": session})}
        return _from_json(self._request("POST", f"/v1/views/{urllib.parse.quote(name, safe='')}", body)["result"])

    def begin_session(self) -> str:
        """Begins a session for views. It ends by `end_session`, or after half an hour without use."""
        session: str = self._request("POST", "/v1/sessions", {})["session"]
        return session

    def end_session(self, session: str) -> None:
        """Ends a session, and what views keep in it."""
        self._request("DELETE", f"/v1/sessions/{urllib.parse.quote(session, safe='')}")

    @contextlib.contextmanager
    def session(self) -> Iterator[str]:
        """A session for as long as a `with` block runs."""
        session = self.begin_session()
        try:
            yield session
        finally:
            self.end_session(session)

    def watch(self, group: str, after: str = "") -> Iterator[tuple[str, Any]]:
        """Digests and values: now, unless the digest is `after`, and after each change. Ends with the group."""
        for event, _, body in self._events(f"{_path(group)}/watch", after):
            if event == "deleted":
                return
            yield body["digest"], _from_json(body["value"])

    def changes(self, group: str = "", prefix: str = "") -> Iterator[tuple[str, dict[str, Any]]]:
        """The events of a group, or of all groups below a prefix, as names and data. The groups need not exist yet.

        A lost connection is resumed, if that succeeds within the timeout. See "Changes and prefixes" in the HTTP API."""
        query = urllib.parse.urlencode({"changes": "true", **({"prefix": prefix} if prefix else {"group": group})})
        cursor = ""
        lost_at: Optional[float] = None
        while lost_at is None or time.monotonic() - lost_at < self._timeout:
            try:
                for event, cursor, body in self._events(f"/v1/watches?{query}", cursor):
                    lost_at = None
                    yield event, _from_json(body)
            except (OSError, http.client.HTTPException):
                if not cursor:
                    raise
            except CoppiceError as error:
                if error.status != 503:
                    raise
            lost_at = lost_at or time.monotonic()
            time.sleep(0.5)
        raise ConnectionError(f"the watch was not resumed within {self._timeout} seconds")

    def _events(self, path: str, after: str) -> Iterator[tuple[str, str, Any]]:
        """The name, id and data of each server-sent event."""
        connection = self._connect(self._choose())
        try:
            # The server says something at least every 15 seconds; a longer silence is a lost connection.
            connection.request("GET", path, headers={**self._headers(), "Last-Event-ID": after})
            response = connection.getresponse()
            if response.status != 200:
                raise CoppiceError(json.loads(response.read()))
            event = ""
            for line in response:
                if not line.endswith(b"\n"):
                    raise ConnectionError("the connection ended within an event")
                field, _, text = line.decode().rstrip("\n").partition(": ")
                if field == "event":
                    event = text
                elif field == "id":
                    after = text
                elif field == "data":
                    body = json.loads(text)
                    if event == "error":
                        raise CoppiceError({"status": 422, **body})
                    yield event, after, body
        finally:
            connection.close()

    def _request(self, method: str, path: str, body: Any = None) -> Any:
        """Tries each node once. After it was sent, only a GET is repeated."""
        for attempts_left in reversed(range(len(self._nodes))):
            connection = None
            try:
                connection = self._connect(self._choose())
                return self._send(connection, method, path, body, {})
            except (OSError, http.client.HTTPException):
                self._choice = (self._choice[0], 0.0)
                if attempts_left == 0 or (connection is not None and method != "GET"):
                    raise

    def _change(self, path: str, body: Any) -> Any:
        """Repeats a change until the timeout. Raises `OutcomeUnknown` if its node has failed meanwhile."""
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        ends_at = time.monotonic() + self._timeout
        # The node that may have applied it, and since when.
        holder: Optional[tuple[urllib.parse.SplitResult, float]] = None
        while True:
            node, sent_at = holder or (self._choose(), time.monotonic())
            query = f"?ageMs={int((time.monotonic() - sent_at) * 1000)}" if holder else ""
            connection = None
            try:
                connection = self._connect(node)
                return self._send(connection, "POST", path + query, body, headers)
            except CoppiceError as error:
                if holder and not error.applied and error.status not in (429, 503, 507):
                    raise OutcomeUnknown(str(error)) from error
                if error.status not in (429, 503, 507):
                    raise
                failure: Exception = error
                holder = (node, sent_at) if error.applied else holder
            except (OSError, http.client.HTTPException) as error:
                failure = error
                holder = holder if connection is None else (node, sent_at)
            if time.monotonic() > ends_at:
                raise OutcomeUnknown(f"{node.geturl()}: {failure}") if holder else failure
            self._choice = (self._choice[0], 0.0)
            time.sleep(getattr(failure, "retry_after", 0) or 0.2)

    def _send(self, connection: http.client.HTTPConnection, method: str, path: str, body: Any, more: dict[str, str]) -> Any:
        """Raises `HTTPException` for a response that is not a node's, such as a proxy's error page."""
        headers = {**self._headers(), **more, **({} if body is None else {"Content-Type": "application/json"})}
        if self._session_token and len(self._nodes) > 1:
            headers["Session-Token"] = self._session_token
        with contextlib.closing(connection):
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read()
        if response.getheader("Node-Avoid") or response.status == 504:
            self._choice = (self._choice[0], 0.0)
        if response.status != 204 and "json" not in response.getheader("Content-Type", ""):
            raise http.client.HTTPException(f"a response with the status {response.status} is not that of a node")
        if response.status == 504:
            # The earlier changes may be lost with their node, so only one call waits for them.
            self._session_token = ""
        if response.status >= 400:
            raise CoppiceError(json.loads(text))
        if method == "POST":
            self._session_token = response.getheader("Session-Token", self._session_token)
        return json.loads(text) if text else None

    def _choose(self) -> urllib.parse.SplitResult:
        """The first node that is ready and has no `Node-Avoid`, or else the one in use."""
        node, until = self._choice
        if len(self._nodes) > 1 and time.monotonic() >= until:
            node = next(filter(self._is_sound, self._nodes), node)
            self._choice = (node, time.monotonic() + 5)
        return node

    def _is_sound(self, node: urllib.parse.SplitResult) -> bool:
        try:
            with contextlib.closing(self._connect(node, 1.0)) as connection:
                connection.request("GET", "/v1/ready")
                response = connection.getresponse()
                return response.status == 200 and response.getheader("Node-Avoid") is None
        except (OSError, http.client.HTTPException):
            return False

    def _connect(self, node: urllib.parse.SplitResult, timeout: Optional[float] = None) -> http.client.HTTPConnection:
        """Connects at once, so that a failure here proves that nothing was sent."""
        connection = (
            http.client.HTTPSConnection(node.hostname or "", node.port, timeout=timeout or self._timeout, context=self._tls)
            if node.scheme == "https"
            else http.client.HTTPConnection(node.hostname or "", node.port, timeout=timeout or self._timeout)
        )
        connection.connect()
        return connection

    def _headers(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self._token}"}


_SAFE_INTEGER_MAX = 2**53 - 1


def _to_json(value: Any) -> Any:
    """What JSON lacks, or rounds, is an object with one key that begins with `$`."""
    if isinstance(value, int) and abs(value) > _SAFE_INTEGER_MAX:
        return {"$bigint": str(value)}
    if isinstance(value, float) and not math.isfinite(value):
        return {"$number": "NaN" if math.isnan(value) else "Infinity" if value > 0 else "-Infinity"}
    if isinstance(value, (bytes, bytearray)):
        return {"$bytes": base64.b64encode(value).decode()}
    if isinstance(value, datetime):
        if value.tzinfo is None:
            raise ValueError("a datetime needs a time zone, such as datetime.now(timezone.utc)")
        return {"$date": value.astimezone(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")}
    if isinstance(value, (list, tuple)):
        return [_to_json(item) for item in value]
    if isinstance(value, dict):
        encoded = {key: _to_json(item) for key, item in value.items()}
        return {"$object": encoded} if _tag(encoded) else encoded
    return value


def _from_json(value: Any) -> Any:
    if isinstance(value, list):
        return [_from_json(item) for item in value]
    if not isinstance(value, dict):
        return value
    tag = _tag(value)
    content: Any = value.get(tag)
    if tag == "$bigint":
        return int(content)
    if tag == "$number":
        return float(content)
    if tag == "$bytes":
        return base64.b64decode(content)
    if tag == "$date":
        # Python 3.9 and 3.10 know no `Z`.
        return datetime.fromisoformat(content.replace("Z", "+00:00"))
    if tag == "$undefined":
        return None
    return {key: _from_json(item) for key, item in (content if tag == "$object" else value).items()}


def _tag(value: dict[str, Any]) -> str:
    """The one key of an object, where it begins with `$`."""
    key = next(iter(value)) if len(value) == 1 else ""
    return key if isinstance(key, str) and key.startswith("$") else ""


def _path(group: str) -> str:
    return f"/v1/groups/{urllib.parse.quote(group, safe='')}"
