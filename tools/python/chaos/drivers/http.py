"""The HTTP API."""

import base64
import http.client
import json
import urllib.parse
from typing import Any, NamedTuple

from chaos.drivers.direct import DirectDriver
from chaos.drivers.driver import (REQUEST_BYTES_MAX, TIMEOUT, TRANSFER_TIMEOUT, Failure, Fields, PlainDriver, Reading,
                                  Write, atomic_result, bytes_of_json)
from lab.network import Endpoint
from lab.security import Login

METHODS = {"get": "GET", "put": "PUT", "delete": "DELETE", "add": "POST"}
JSON = {"Accept": "application/json"}


class Response(NamedTuple):
    status: int
    context: bytes
    body: bytes


def context_header(context: bytes) -> dict[str, str]:
    return {"Starling-Context": base64.b64encode(context).decode()} if context else {}


class Http(DirectDriver, PlainDriver):
    name = listener = "http"

    def connect(self, endpoint: Endpoint, login: Login | None) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(endpoint.host, endpoint.port, TIMEOUT)
        connection.connect()
        if login:
            connection.sock = login.secure(connection.sock)
        self.authorization = {"Authorization": f"Bearer {login.token}"} if login else {}
        return connection

    def request(self, method: str, url: str, headers: dict[str, str], body: bytes = b"", *, accepted: int = 0,
                timeout: int = TIMEOUT) -> Response:
        """Raises Failure for an error status other than `accepted`."""
        with self.connected(OSError, http.client.HTTPException) as connection:
            connection.sock.settimeout(timeout)
            connection.request(method, url, body or None, headers | self.authorization)
            answer = connection.getresponse()
            context = base64.b64decode(answer.getheader("Starling-Context", ""))
            response = Response(answer.status, context, answer.read())
            if answer.will_close:
                self.requests_left = 0
        if response.status >= 400 and response.status != accepted:
            error = json.loads(response.body)
            raise Failure(error["name"], error["message"], error["name"] == "IN_DOUBT")
        return response

    def url(self, space: str, key: str, ttl_ms: int = 0, **parameters: int | str) -> str:
        query = {"bucket": self.target.bucket, "ttl": ttl_ms and f"{ttl_ms}ms", **parameters}
        return f"/v1/{space}/{key}?" + urllib.parse.urlencode({name: value for name, value in query.items() if value})

    def content(self, value: Any) -> bytes:
        if isinstance(value, dict) and "path" in value:
            return self.request("GET", value["path"], {}, timeout=TRANSFER_TIMEOUT).body
        return bytes_of_json(value)

    def get(self, key: str, quorum: str) -> Reading:
        response = self.request("GET", self.url("kv", key, r=quorum), JSON, accepted=404)
        return Reading(list(map(self.content, json.loads(response.body).get("values", []))), response.context)

    def write(self, method: str, key: str, value: bytes, context: bytes, options: Write) -> bool:
        url = self.url("kv", key, options.ttl_ms, replace=int(options.replace), w=options.quorum,
                       sloppy=int(options.sloppy))
        response = self.request(method, url, context_header(context), value,
                                timeout=TRANSFER_TIMEOUT if len(value) > REQUEST_BYTES_MAX else TIMEOUT)
        return bool(json.loads(response.body).get("stand_ins"))

    def put(self, key: str, value: bytes, context: bytes, options: Write) -> bool:
        return self.write("PUT", key, value, context, options)

    def delete(self, key: str, context: bytes, options: Write) -> bool:
        return self.write("DELETE", key, b"", context, options)

    def touch(self, key: str, ttl_ms: int) -> bool:
        url = self.url("kv", key, ttl=f"{ttl_ms}ms" if ttl_ms else "never")
        return self.request("PATCH", url, {}, accepted=404).status != 404

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        headers = dict(JSON)
        if "if_version" in request:
            headers |= {"If-Match": f'"{request["if_version"]}"'} if request["if_version"] else {"If-None-Match": "*"}
        url = self.url("atomic", key, request.get("ttl_ms", 0), add=request.get("addend", 0))
        response = self.request(METHODS[action], url, headers, request.get("value", "").encode(),
                                accepted=404 if action == "get" else 412)
        return {"found": False} if response.status == 404 else atomic_result(action, json.loads(response.body))
