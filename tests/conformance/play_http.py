#!/usr/bin/python3
"""Like play.py, for a client of HTTP. It translates the scripted answers into the JSON of the routes under /v2."""

import base64
import http.server
import io
import itertools
import json
import urllib.parse

import msgpack

import play


def base64_of(value):
    return base64.b64encode(value).decode()


def content_of(value, ttl_ms=None):
    return {"size": len(value), "base64": base64_of(value), **({"ttl_ms": ttl_ms} if ttl_ms else {})}


def response_of(answer):
    """Returns the status and the JSON for a packed error and result."""
    error, result, *_ = msgpack.Unpacker(io.BytesIO(answer))
    if error:
        return 503 if error["retryable"] or error["name"] == "IN_DOUBT" else 400, error
    if result.get("applied") is False:
        current = {**result, "value": result["value"] and content_of(result["value"])}
        return 412, {"name": "CONDITION_FAILED", "message": "", "retryable": False, "acked": [], "current": current}
    if "context" in result:
        result["context"] = base64_of(result["context"])
    if isinstance(result.get("values"), list):
        result["values"] = list(map(content_of, result["values"], result.pop("ttls_ms", itertools.repeat(None))))
    return 200, result


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        nodes, url = self.server, urllib.parse.urlsplit(self.path)
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if url.path == "/v2/members":
            members = [{"url": f"http://{address}", "zone": "", "self": address == self.headers["Host"]}
                       for address in nodes.addresses]
            return self.respond(200, {"cluster_id": "00000000000000c1", "members": members})
        context = base64.b64decode(self.headers.get("Starling-Context", ""))
        reply = nodes.reply(0, f"kv.{self.command.lower()}", [dict(urllib.parse.parse_qsl(url.query), context=context)])
        self.close_connection = reply == "lost"
        if isinstance(reply, bytes):
            self.respond(*response_of(reply))

    do_PUT = do_DELETE = do_GET

    def respond(self, status, document):
        body = json.dumps(document).encode()
        self.wfile.write(b"HTTP/1.1 %d Scripted\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))


class Nodes(play.Nodes):
    def serve(self, connection, address, _):
        Handler(connection, address, self)


if __name__ == "__main__":
    play.main(Nodes)
