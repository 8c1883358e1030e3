"""docs/openapi.json against real nodes: each answer is as it says, and each that it names is given."""

import http.client
import json
import re
import unittest
import uuid

import harness
import openapi_checker
import secured
from openapi_checker import DESCRIPTION

ROOTS = ("/v1", "/v2")


def some(path):
    """A path with something in place of what varies."""
    return re.sub(r"{\w+}", "k", path)


def pair(key, **more):
    return {"key": {"encoding": "string", "data": key}, **more}


@unittest.skipUnless(openapi_checker.jsonschema, "python3-jsonschema is not installed")
class OpenApi(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        self.seen = set()

    def http_node(self, name, **settings):
        return self.node(name, secured=False, **settings)

    def ask(self, node, verb, path, body=None, tls=None, **fields):
        connection = (http.client.HTTPSConnection(node.http, timeout=harness.PATIENCE, context=tls) if tls
                      else http.client.HTTPConnection(node.http, timeout=harness.PATIENCE))
        self.addCleanup(connection.close)
        body = json.dumps(body) if isinstance(body, (dict, list)) else body
        connection.request(verb, path, body, {name.replace("_", "-"): value for name, value in fields.items()})
        response = connection.getresponse()
        return response, response.read()

    def tries(self, node, status, verb, path, body=None, **fields):
        """Sends a request that must be answered with this status, and holds the answer against the description."""
        response, content = self.ask(node, verb, path, body, **fields)
        with self.subTest(f"{verb} {path} {status}"):
            self.assertEqual(response.status, status, content[:500])
            self.seen |= openapi_checker.check(verb, path, status, response.headers, content)
        return response, content

    def json(self, *request, **fields):
        return json.loads(self.tries(*request, **fields)[1])

    def begin_upload(self, node, root):
        upload = self.json(node, 201, "POST", f"{root}/uploads?key=sent")["upload"]
        return upload[upload.index(root):]

    def test_every_answer_that_is_described_is_given_and_each_is_as_described(self):
        settings = {"cluster__init": "false", "transfer__rate": "64KiB"}
        first, second = self.http_node("first", **settings).start(), self.http_node("second", **settings).start()
        self.tries(first, 503, "GET", "/readyz")
        self.tries(first, 503, "HEAD", "/readyz")
        self.tries(first, 503, "GET", "/v2/kv/k")
        self.reports(first)
        self.tries(first, 200, "POST", "/v1/cluster/init", {"peers": [first.peer, second.peer]})
        first.wait_for("ready:")
        second.wait_for("ready:")
        # Every value expires, so that reads have the header for that.
        self.tries(first, 200, "POST", "/v1/bucket/set", {"name": "", "ttl_ms": 3_600_000})
        self.keys(first, "/v1/kv")
        self.keys(first, "/v1/items", "collection=c")
        self.atomic_keys(first)
        self.entries(first, "/v2/kv")
        self.entries(first, "/v2/items", "collection=c")
        self.atomic_entries(first)
        self.raw_values(first)
        self.other_kinds(first)
        self.smaller_stores(first)
        for root in ROOTS:
            self.collections(first, root)
            self.atomic_items(first, root)
            self.batches(first, root)
            self.large_values(first, root)
            self.commits_that_fail(first, root)
        self.reused_idempotency_keys(first)
        self.feed(first)
        self.what_only_tells(first)
        self.changes(first)
        self.refusals(first)
        self.users()
        self.recovery()
        self.links()
        self.degraded_cluster()
        self.assertEqual(set(openapi_checker.promises()) - self.seen, set())

    def parts_and_conditions(self, node, path):
        """Provokes the answers that every address of one value has."""
        for verb in ("GET", "HEAD"):
            whole = self.tries(node, 200, verb, path)[0].headers
            self.tries(node, 206, verb, path, Range="bytes=0-0")
            self.tries(node, 304, verb, path, If_None_Match=whole["ETag"])
            self.tries(node, 412, verb, path, If_Match='"other"')
            self.tries(node, 416, verb, path, Range=f"bytes={whole['Content-Length']}-")

    def keys(self, node, base, collection=""):
        def at(path, query=""):
            return f"{base}{path}?{collection}&{query}"

        for verb in ("PUT", "POST"):
            self.tries(node, 200, verb, at(f"/a/{verb}"), b"text")
            self.tries(node, 412, verb, at(f"/a/{verb}"), b"text", If_None_Match="*")
        self.tries(node, 200, "PUT", at("/bytes"), b"\xff")
        self.tries(node, 200, "GET", at("/bytes"))
        self.tries(node, 206, "GET", at("/bytes"), Range="bytes=0-")
        self.tries(node, 200, "GET", at("/a/PUT"), Accept="application/json")
        self.parts_and_conditions(node, at("/a/PUT"))
        self.tries(node, 200, "PUT", at("/typed"), b"a,b", Content_Type="text/csv")
        self.tries(node, 200, "GET", at("/typed"))
        self.tries(node, 206, "GET", at("/typed"), Range="bytes=0-0")
        for value in (b'{"items": ["milk"]}', b"[1]", b"null"):
            self.tries(node, 200, "PUT", at("/json", "replace"), value, Content_Type="application/json")
            self.assertEqual(self.tries(node, 200, "GET", at("/json"))[1], value)
            self.tries(node, 200, "GET", at("/json"), Accept="application/json")
            self.tries(node, 206, "GET", at("/json"), Range="bytes=0-0")
        for value in (b"milk", b"eggs"):
            self.tries(node, 200, "PUT", at("/cart"), value)
        self.tries(node, 300, "GET", at("/cart"))
        self.tries(node, 300, "GET", at("/cart"), Accept="multipart/mixed")
        self.tries(node, 300, "HEAD", at("/cart"))
        for verb in ("GET", "HEAD"):
            self.tries(node, 409, verb, at("/cart", "raw"))
        self.tries(node, 412, "DELETE", at("/a/PUT"), If_Match='"other"')
        self.tries(node, 200, "DELETE", at("/a/PUT"))
        self.tries(node, 404, "GET", at("/a/PUT"))
        self.tries(node, 404, "PATCH", at("/a/PUT", "ttl=1h"))
        self.tries(node, 200, "PATCH", at("/cart", "ttl=1h"))
        self.tries(node, 404, "HEAD", at("/a/PUT"))
        self.tries(node, 200, "GET", at("", "prefix=a&limit=1&keys=1"))
        self.tries(node, 200, "GET", at(""))
        self.tries(node, 200, "HEAD", at(""))

    def conditional_reads(self, node, path):
        for verb in ("GET", "HEAD"):
            etag = self.tries(node, 200, verb, path)[0].headers["ETag"]
            self.tries(node, 304, verb, path, If_None_Match=etag)
            self.tries(node, 412, verb, path, If_Match='"1"')

    def entries(self, node, base, collection=""):
        """Reads under /v2 what keys() has written, and writes another key."""
        for key in ("bytes", "typed", "json", "cart"):
            self.conditional_reads(node, f"{base}/{key}?{collection}")
        path = f"{base}/new?{collection}"
        self.tries(node, 200, "GET", path)
        self.tries(node, 200, "PATCH", f"{path}&ttl=1h")
        self.tries(node, 412, "PUT", path, If_Match="*")
        self.tries(node, 200, "PUT", path, If_None_Match="*")
        for verb in ("PUT", "POST", "DELETE"):
            self.tries(node, 412, verb, path, If_Match='"other"')
            self.tries(node, 200, verb, path)
        for verb, query in ("GET", ""), ("GET", "preview=1"), ("GET", "keys&limit=1&bucket="), ("HEAD", ""):
            self.tries(node, 200, verb, f"{base}?{collection}&{query}")

    def raw_values(self, node):
        for key in ("bytes", "typed", "json"):
            self.parts_and_conditions(node, f"/v2/raw/{key}")
        for verb in ("GET", "HEAD"):
            self.tries(node, 409, verb, "/v2/raw/cart")

    def atomic_entries(self, node):
        self.tries(node, 200, "POST", f"/v2/atomic/sum?add={-2**63}")
        self.tries(node, 200, "PUT", "/v2/atomic/bytes", b"\xff")
        for key in ("sum", "bytes", "tags", "fields", "scores"):
            self.conditional_reads(node, f"/v2/atomic/{key}")
            self.conditional_reads(node, f"/v2/watch/{key}?version=0")
        for verb, query in ("GET", ""), ("GET", "preview=1"), ("GET", "keys&bucket="), ("HEAD", ""):
            self.tries(node, 200, verb, f"/v2/atomic?{query}")
        for root in ROOTS:
            for key in ("bytes", "scores", "absent"):
                for verb in ("PUT", "DELETE"):
                    self.tries(node, 412, verb, f"{root}/atomic/{key}", If_Match='"1"')
            self.tries(node, 412, "PUT", f"{root}/atomic/sum?queue=1s", b"waiter", If_None_Match="*")
        self.tries(node, 412, "DELETE", "/v2/atomic/bytes?if_value=other")
        self.tries(node, 200, "DELETE", "/v2/atomic/bytes")

    def collections(self, node, root):
        for form in ("application/json", "application/x-ndjson"):
            self.tries(node, 200, "POST", f"{root}/batch/items?collection=c", [{"key": "x", "value": "1"}], Accept=form)
        for path in ("", "/count?collection=c", "/watch?collection=c&limit=1"):
            self.tries(node, 200, "GET", f"{root}/collections{path}")
        for item in self.json(node, 200, "GET", f"{root}/collections/scan")["items"]:
            self.assertIn("collection", item)
        position = self.json(node, 200, "GET", f"{root}/collections/watch?collection=c")["position"]
        self.tries(node, 200, "DELETE", f"{root}/items?collection=c")
        self.tries(node, 200, "GET", f"{root}/collections/watch?collection=c&position={position}")

    def feed(self, node):
        for value in (b"one", b"sibling"):
            node.call("kv.put", "k", value, {"bucket": "fed"})
        self.tries(node, 200, "POST", "/v2/feed?preview=9", {})
        batch = {"position": "", "more": True}
        while batch["more"]:
            batch = self.json(node, 200, "POST", "/v2/feed?bucket=fed", {"position": batch["position"]})
        self.tries(node, 200, "POST", "/v1/bucket/set", {"name": "fed", "conflicts": "latest"})
        self.tries(node, 410, "POST", "/v2/feed?bucket=fed", {"position": batch["position"]})

    def atomic_items(self, node, root):
        bucket = f"jobs-{root[1:]}"
        query = f"?bucket={bucket}&collection=c"
        self.tries(node, 200, "PUT", f"{root}/items/warned?collection=c", b"v", If_None_Match="*")
        position = self.json(node, 200, "GET", f"{root}/collections/watch{query}&from_now=1")["position"]
        self.tries(node, 200, "POST", "/v1/bucket/set", {"name": bucket, "items": "atomic"})
        self.tries(node, 410, "GET", f"{root}/collections/watch{query}&position={position}")
        for verb in ("PUT", "POST"):
            for status in (200, 412):
                self.tries(node, status, verb, f"{root}/items/{verb}{query}", b"v", If_None_Match="*")
        self.tries(node, 200, "POST", f"{root}/batch/items{query}", [{"key": "x", "value": "1"}])
        for path in ("items", "collections/watch"):
            self.tries(node, 200, "GET", f"{root}/{path}{query}")
        self.tries(node, 200, "GET", f"{root}/collections/scan?bucket={bucket}")
        item = f"{root}/items/PUT{query}"
        stale = self.json(node, 200, "GET", item, Accept="application/json")["context"]
        self.tries(node, 200, "PUT", item, b"newer")
        self.tries(node, 200 if root == "/v1" else 412, "DELETE", item, Starling_Context=stale)
        self.tries(node, 200, "DELETE", item)

    def atomic_keys(self, node):
        self.tries(node, 200, "POST", "/v1/atomic/count?add=-1")
        self.tries(node, 200, "GET", "/v1/atomic/count")
        self.tries(node, 200, "GET", "/v1/atomic/count", Accept="application/json")
        etag = self.tries(node, 200, "PUT", "/v1/atomic/bytes", b"\xff")[0].headers["ETag"]
        for key, kind, stored in (("tags", "set", b"\x01a"), ("fields", "hash", b"\x01a\x01\xff"),
                                  ("scores", "zset", b"\x01a\x08" + b"\x40" * 8)):
            node.call("backup.atomic_put", key, stored, {"type": kind, "ttl_ms": 3_600_000})
            self.tries(node, 200, "GET", f"/v1/atomic/{key}", Accept="application/json")
        for verb in ("GET", "HEAD"):
            self.tries(node, 406, verb, "/v1/atomic/tags")
            self.tries(node, 406, verb, "/v1/watch/tags?version=0")
            self.tries(node, 200, verb, "/v1/atomic")
            self.tries(node, 200, verb, "/v1/watch/bytes?version=0", Accept="application/json")
            self.tries(node, 404, verb, "/v1/watch/absent?version=1")
        for name in ("bytes", "count"):
            self.parts_and_conditions(node, f"/v1/atomic/{name}")
            self.parts_and_conditions(node, f"/v1/watch/{name}?version=0")
        self.tries(node, 200, "DELETE", "/v1/atomic/bytes?if_value=other")
        for verb in ("PUT", "DELETE"):
            self.tries(node, 412, verb, "/v1/atomic/bytes", If_None_Match="*")
        self.tries(node, 200, "DELETE", "/v1/atomic/bytes", If_Match=etag)

    def other_kinds(self, node):
        """Asks for the plain key "typed" and the atomic key "count" as if each were of the other kind."""
        # A listing looks for atomic keys only in the buckets of the Redis port.
        self.tries(node, 200, "PUT", "/v1/atomic/count?bucket=redis0", b"1")
        for verb in ("GET", "HEAD"):
            self.tries(node, 404, verb, "/v1/atomic/typed?other_kind")
            self.tries(node, 404, verb, "/v1/kv/count?other_kind")
            self.tries(node, 404, verb, "/get?key=count&other_kind")
            self.tries(node, 404, verb, "/v2/raw/count?other_kind")
            self.tries(node, 200, verb, "/v1/kv?bucket=redis0")
        self.tries(node, 404, "PATCH", "/v1/kv/count?ttl=1h")
        self.tries(node, 200, "DELETE", "/v1/kv/count")
        self.tries(node, 200, "DELETE", "/v1/atomic/typed")
        self.tries(node, 412, "DELETE", "/v1/atomic/typed", If_Match='"1"')
        # These have no header for it.
        self.tries(node, 412, "DELETE", "/v1/kv/count", If_Match='"1"')
        self.tries(node, 412, "PUT", "/v1/atomic/typed", If_Match='"1"')
        self.tries(node, 404, "GET", "/v1/watch/typed?version=1")
        for verb, path in (("GET", "kv/count?other_kind"), ("GET", "atomic/typed?other_kind"), ("DELETE", "kv/count"),
                           ("DELETE", "atomic/typed"), ("PATCH", "kv/count?ttl=1h"), ("GET", "kv?bucket=redis0")):
            self.assertIn("other_kind", self.json(node, 200, verb, f"/v2/{path}"))
        for root in ROOTS:
            for name in ("get", "delete"):
                self.tries(node, 200, "POST", f"{root}/batch/{name}?bucket=redis0", ["count"])

    def large_values(self, node, root):
        large = bytes(9_000_000)
        self.tries(node, 200, "PUT", f"{root}/kv/large", large, Content_Type="video/mp4")
        self.tries(node, 200, "PUT", f"{root}/kv/large", large)
        path = self.json(node, 300 if root == "/v1" else 200, "GET", f"{root}/kv/large")["values"][0]["path"]
        self.tries(node, 200, "GET", f"{root}/kv?prefix=large")
        self.tries(node, 200, "POST", f"{root}/batch/get?trace", ["large"])
        self.assertEqual(self.tries(node, 200, "GET", path)[1], large)
        self.tries(node, 206, "GET", "/fetch")
        self.parts_and_conditions(node, path)
        path = self.begin_upload(node, root)
        self.tries(node, 409, "PUT", path, b"text", Content_Range="bytes 5-8/9")
        self.tries(node, 200, "PUT", path, b"text")
        self.tries(node, 200, "HEAD", path)
        self.tries(node, 200, "GET", path)
        self.tries(node, 200, "POST", path)
        self.tries(node, 204, "DELETE", self.begin_upload(node, root))

    def commits_that_fail(self, node, root):
        path = self.begin_upload(node, root)
        piece = 2**20
        self.tries(node, 200, "PUT", path, bytes(piece), Content_Range=f"bytes 0-{piece - 1}/{piece + 1}")
        self.tries(node, 409, "POST", path)
        self.tries(node, 200, "PUT", path, b"x", Content_Range=f"bytes {piece}-{piece}/{piece + 1}")
        self.tries(node, 412, "POST", path, If_None_Match="*")
        self.tries(node, 412, "POST", f"{path}?checksum=1")

    def batches(self, node, root):
        items = [{"key": "x", "value": "1"}, {"key": {"base64": "/w=="}, "values": ["1", "2"], "bucket": "b"}]
        for form in ("application/json", "application/x-ndjson"):
            for name in ("put", "get", "delete"):
                self.tries(node, 200, "POST", f"{root}/batch/{name}", items, Accept=form)

    def reused_idempotency_keys(self, node):
        def reuse(verb, path, other_query="", **other_fields):
            key = str(uuid.uuid4())
            for _ in range(2):
                self.tries(node, 200, verb, path, Idempotency_Key=key)
            self.tries(node, 422, verb, f"{path}&{other_query}", Idempotency_Key=key, **other_fields)

        for root in ROOTS:
            for path in ("kv/marked?", "items/marked?collection=c"):
                reuse("PUT", f"{root}/{path}", "ttl=1m")
                reuse("POST", f"{root}/{path}", "ttl=1m")
                for status, ttl in (200, "1h"), (422, "2h"):
                    self.tries(node, status, "PATCH", f"{root}/{path}&ttl={ttl}", Idempotency_Key=root)
                reuse("DELETE", f"{root}/{path}", If_Match='"1"')
            reuse("POST", f"{root}/atomic/marked?add=1", "ttl=1m")
            reuse("PUT", f"{root}/atomic/marked?", "ttl=1m")
            reuse("DELETE", f"{root}/atomic/marked?", If_Match='"1"')
            reuse("DELETE", f"{root}/items?collection=c", "prefix=a")
            reuse("POST", f"{self.begin_upload(node, root)}?", "ttl=1m")
        for verb in ("GET", "PUT", "POST"):
            reuse(verb, "/put?key=marked&value=1", "ttl=1m")

    def reports(self, node):
        for path in ("/v1/cluster/status", "/v1/cluster/members", "/v1/cluster/ring", "/v1/node/info", "/v2/members"):
            self.tries(node, 200, "GET", path)

    def links(self):
        west, east = (self.http_node(name, cluster__partitions=8).start("ready:") for name in ("west", "east"))
        link = {"name": "west"}
        for verb in ("add", "set"):
            self.tries(east, 200, "POST", f"/v1/link/{verb}", link | {"addresses": [west.address]})
        self.tries(east, 200, "PUT", "/v2/kv/k", b"only here")
        for verb in ("wait", "verify"):
            cursor = ""
            while cursor := self.json(east, 200, "POST", f"/v1/link/{verb}", link | {"cursor": cursor})["cursor"]:
                pass
        self.tries(east, 200, "POST", "/v1/link/promote", {"buckets": ["locks"]})
        for verb in ("GET", "HEAD"):
            self.tries(east, 200, verb, "/homez?bucket=locks")
            self.tries(east, 503, verb, "/homez")
        self.tries(east, 200, "POST", "/v1/feed/add", {"name": "search"})
        self.reports(east)
        self.tries(east, 200, "POST", "/v1/feed/remove", {"name": "search"})
        for verb in ("suspend", "resume", "remove"):
            self.tries(east, 200, "POST", f"/v1/link/{verb}", link)

    def degraded_cluster(self):
        """One node of three dies while writes go on, and then another."""
        settings = {"cluster__init": "false", "cluster__partitions": 8, "gossip__probe_period": "500ms",
                    "gossip__probe_timeout": "300ms"}
        node, second, third = harness.found([self.http_node(f"degraded{n}", **settings).start() for n in range(3)])
        third.freeze()
        for root in ROOTS:
            self.tries(node, 503, "PUT", f"{root}/kv/k?w=all&timeout=1s", b"in doubt")
        third.kill()
        self.tries(node, 200, "PUT", "/v2/kv/k", b"hinted")
        self.wait_until(lambda: any("lag" in member
                                    for member in self.json(node, 200, "GET", "/v1/cluster/status")["members"]))
        self.assertFalse(self.json(node, 200, "GET", f"/v1/cluster/can_stop?nodes={second.name}")["safe"])
        self.tries(node, 200, "GET", "/v1/repair/status")
        second.kill()
        self.wait_until(lambda: self.json(node, 200, "GET", "/v1/cluster/status")["partitions_below_quorum"])
        self.reports(node)
        for root in ROOTS:
            for path in ("kv/k", "atomic/k", "items/k?collection=c"):
                for verb in ("GET", "PUT", "DELETE"):
                    self.tries(node, 503, verb, f"{root}/{path}")
            for name in ("get", "put", "delete", "items?collection=c"):
                answer = self.json(node, 200, "POST", f"{root}/batch/{name}", [{"key": "k", "value": "v"}])
                self.assertIn("error", answer["items"][0])
        for verb in ("PUT", "POST"):
            self.tries(node, 206, verb, "/set", [pair("a", value={"encoding": "string", "data": "1"})])

    def smaller_stores(self, node):
        for verb in ("GET", "PUT", "POST"):
            self.tries(node, 200, verb, "/put?key=a&value=1")
            self.tries(node, 412, verb, "/put?key=a&value=1", If_None_Match="*")
        for accept in ("*/*", "application/json"):
            self.tries(node, 200, "GET", "/get?key=a", Accept=accept)
            self.tries(node, 300, "GET", "/get?key=cart", Accept=accept)
        self.tries(node, 300, "GET", "/get?key=cart", Accept="multipart/mixed")
        for key in ("a", "bytes", "typed", "json"):
            self.parts_and_conditions(node, f"/get?key={key}")
        for verb in ("GET", "HEAD"):
            self.tries(node, 409, verb, "/get?key=cart&raw")
        self.tries(node, 404, "GET", "/get?key=absent")
        for status, key in ((200, "a"), (300, "cart"), (404, "absent")):
            self.tries(node, status, "HEAD", f"/get?key={key}")
        for verb in ("PUT", "POST"):
            self.tries(node, 200, verb, "/set", [pair("a", value={"encoding": "binary", "data": "/w=="})])
        self.tries(node, 200, "GET", "/fetch")
        for path in ("/fetch", "/query"):
            self.tries(node, 200, "POST", path, [pair("a")])
            self.tries(node, 206, "POST", path, [pair("a"), pair("absent")])

    def what_only_tells(self, node):
        self.tries(node, 200, "HEAD", "/v1/bucket/list")
        self.assertIn(b'"keys"', self.tries(node, 200, "GET", "/v1/bucket/list")[1])
        for query, body in ("?defaults_only&timeout=9s", None), ("", {"defaults_only": True}):
            self.assertNotIn(b'"keys"', self.tries(node, 200, "GET", f"/v1/bucket/list{query}", body)[1])
        for path, operations in DESCRIPTION["paths"].items():
            if "get" in operations and "parameters" not in operations["get"] \
                    and path not in ("/v1/user/list", "/fetch"):
                self.tries(node, 200, "GET", path)
                self.tries(node, 200, "HEAD", path)

    def users(self):
        node = self.node("secured", limits__user_rate=1).start("ready:")
        login = self.add_user(node, "root", "--role", "admin")
        admin = {"tls": login.tls, "Authorization": f"Bearer {login.token}"}
        self.tries(node, 200, "POST", "/v1/cluster/finish_upgrade", {}, **admin)
        for verb in ("GET", "HEAD"):
            self.tries(node, 200, verb, "/v1/user/list", **admin)
            self.tries(node, 401, verb, "/v1/user/list", tls=login.tls)
        for action, body in (("add", {"token_hash": "a" * 64}), ("grant", {"read": ["b"]}), ("revoke", {"read": ["b"]}),
                             ("rotate", {"token_hash": "b" * 64}), ("remove", {})):
            self.tries(node, 200, "POST", f"/v1/user/{action}", {"name": "ann", **body}, **admin)
        self.tries(node, 200, "GET", "/v1/cluster/status", **admin)
        # Each item counts against the rate, so this batch uses up that of minutes.
        reader = {"tls": login.tls, "Authorization": f"Bearer {self.add_user(node, 'shop', '--read-all').token}"}
        self.tries(node, 200, "POST", "/v1/batch/get", [str(number) for number in range(300)], **reader)
        self.tries(node, 503, "GET", "/v1/kv", **reader)

    def changes(self, node):
        third = self.http_node("third", cluster__seeds=node.peer, cluster__join="manual", transfer__rate="64KiB")
        third.start()
        self.wait_until(lambda: self.json(node, 200, "GET", "/v1/cluster/status")["waiting"])
        only_tell = {"dry_run": True}
        self.tries(node, 200, "POST", "/v1/cluster/join", {"nodes": [third.name], **only_tell})
        self.tries(node, 200, "POST", "/v1/cluster/leave", {"nodes": ["second"], **only_tell})
        self.tries(node, 200, "POST", "/v1/cluster/remove", {"nodes": ["second"], **only_tell})
        self.tries(node, 200, "POST", "/v1/cluster/replace", {"old": "second", "new": third.name, **only_tell})
        self.tries(node, 200, "POST", "/v1/cluster/relabel", only_tell)
        self.tries(node, 200, "POST", "/v1/cluster/regroup", only_tell)
        self.tries(node, 200, "POST", "/v1/cluster/reconcile", {"nodes": ["second"], **only_tell})
        self.tries(node, 200, "POST", "/v1/cluster/replicas", {"replicas": 1, **only_tell})
        for verb in ("GET", "HEAD"):
            self.tries(node, 200, verb, "/v1/cluster/can_stop?nodes=second")
        self.tries(node, 200, "POST", "/v1/cluster/plan", {"join": [third.name]})
        self.tries(node, 200, "POST", "/v1/repair/now", {})
        self.tries(node, 200, "POST", "/v1/cluster/reclaim", {})
        self.tries(node, 200, "POST", "/v1/cluster/erase", {})
        for verb in ("GET", "HEAD"):
            self.tries(node, 200, verb, "/v1/cluster/erasure")
        # As slowly as this comes to the third node, there is time to change one's mind.
        for number in range(8):
            self.ask(node, "PUT", f"/v1/kv/large{number}", bytes(1_000_000))
        self.tries(node, 200, "POST", "/v1/cluster/join", {"nodes": [third.name]})
        self.reports(node)
        self.tries(node, 200, "POST", "/v1/cluster/abort", {})

    def recovery(self):
        nodes = self.cluster(2, secured=False, cluster__partitions=8)
        for node in nodes:
            node.kill()
        for node in nodes:
            harness.start_restored(node)
        self.wait_until(lambda: self.ask(nodes[0], "POST", "/v1/cluster/recover", {"dry_run": True})[0].status == 200)
        self.tries(nodes[0], 200, "POST", "/v1/cluster/recover", {})

    def refusals(self, node):
        """Whatever a page of another server asks for, it gets an error, and each method that is not there too."""
        for path, operations in DESCRIPTION["paths"].items():
            for verb in operations.keys() - {"parameters"}:
                self.tries(node, 403, verb.upper(), some(path), Sec_Fetch_Site="cross-site")
            response, _ = self.ask(node, "TRACE", some(path))
            allowed = {verb.lower() for verb in response.headers["Allow"].split(", ")}
            self.assertEqual((response.status, allowed), (405, operations.keys() - {"parameters"}))
            self.seen.add(("default", "allow"))
        self.tries(node, 415, "PUT", "/v2/kv/k", b"v", Content_Encoding="gzip")


@unittest.skipUnless(openapi_checker.jsonschema, "python3-jsonschema is not installed")
class Checker(unittest.TestCase):
    def test_it_rejects_members_that_are_missing_or_not_described(self):
        entry = {"found": True, "values": [{"size": 1, "text": "v"}], "context": ""}
        headers = {"Content-Type": "application/json"}
        openapi_checker.check("GET", "/v2/kv/k", 200, headers, json.dumps(entry))
        for verb, path, answer in (("GET", "/v2/kv/k", entry | {"extra": 1}),
                                   ("GET", "/v2/kv/k", entry | {"values": [{"size": 1, "extra": 1}]}),
                                   ("GET", "/v1/kv/k", {"values": []}),
                                   ("POST", "/v2/batch/get", {"items": [{"key": "k"}]})):
            with self.subTest(answer), self.assertRaises(openapi_checker.jsonschema.ValidationError):
                openapi_checker.check(verb, path, 200, headers, json.dumps(answer))


if __name__ == "__main__":
    harness.main()
