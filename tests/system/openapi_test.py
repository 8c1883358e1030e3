"""docs/openapi.json against real nodes: each answer is as it says, and each that it names is given."""

import http.client
import json
import pathlib
import re
import unittest

import harness
import secured

try:
    import jsonschema
except ImportError:
    jsonschema = None

DESCRIPTION = json.loads((pathlib.Path(__file__).resolve().parent.parent.parent / "docs/openapi.json").read_text())
# What every response of HTTP has, or what only browsers look at.
GENERAL = {"connection", "content-length", "content-type", "cache-control", "content-security-policy",
           "cross-origin-resource-policy", "x-content-type-options", "date", "vary"}


def resolved(node):
    """A part of the description, for a reference what that names."""
    if "$ref" not in node:
        return node
    _, components, kind, name = node["$ref"].split("/")
    return DESCRIPTION[components][kind][name]


def named():
    """Everything that the description promises: the headers and the types of each answer."""
    for path, operations in DESCRIPTION["paths"].items():
        for verb, operation in operations.items():
            for status, answer in operation["responses"].items() if verb != "parameters" else ():
                answer = resolved(answer)
                yield path, verb, status, ""
                if status == "default":
                    continue
                yield from ((path, verb, status, name.lower()) for name in answer.get("headers", ()))
                if verb != "head":
                    yield from ((path, verb, status, kind) for kind in answer.get("content", ()))


def some(path):
    """A path with something in place of what varies."""
    return re.sub(r"{\w+}", "k", path)


def pair(key, **more):
    return {"key": {"encoding": "string", "data": key}, **more}


@unittest.skipUnless(jsonschema, "python3-jsonschema is not installed")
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

    def tries(self, node, status, verb, path, body=None, route=None, **fields):
        """Sends a request that must be answered with this status, and holds the answer against the description."""
        response, content = self.ask(node, verb, path, body, **fields)
        route = route or path.split("?")[0]
        with self.subTest(f"{verb} {path} {status}"):
            self.assertEqual(response.status, status, content[:500])
            answers = DESCRIPTION["paths"][route][verb.lower()]["responses"]
            described = str(status) if str(status) in answers else "default"
            answer = resolved(answers[described])
            headers = {name.lower() for name in response.headers} - GENERAL
            self.assertLessEqual(headers, {name.lower() for name in answer.get("headers", ())})
            kind = response.headers.get("Content-Type", "").split(";")[0]
            if kind and kind not in answer.get("content", {}):
                kind = "*/*"
            if content:
                self.check_body(answer["content"][kind], kind, content)
            self.seen |= {(route, verb.lower(), described, thing) for thing in {"", kind, *headers}}
        return response, content

    def check_body(self, media, kind, content):
        if "schema" not in media or not kind.endswith("json"):
            return
        schema = {**media["schema"], "components": DESCRIPTION["components"]}
        for document in content.splitlines() if kind == "application/x-ndjson" else [content]:
            jsonschema.Draft202012Validator(schema).validate(json.loads(document))

    def test_every_answer_that_is_described_is_given_and_each_is_as_described(self):
        settings = {"cluster__init": "false", "transfer__rate": "64KiB"}
        first, second = self.http_node("first", **settings).start(), self.http_node("second", **settings).start()
        self.tries(first, 503, "GET", "/readyz")
        self.tries(first, 503, "HEAD", "/readyz")
        self.tries(first, 200, "POST", "/v1/cluster/init", {"peers": [first.peer, second.peer]})
        first.wait_for("ready:")
        second.wait_for("ready:")
        # Every value expires, so that reads have the header for that.
        self.tries(first, 200, "POST", "/v1/bucket/set", {"name": "", "ttl_ms": 3_600_000})
        self.keys(first, "/v1/kv")
        self.collections(first)
        self.atomic_keys(first)
        self.other_kinds(first)
        self.batches(first)
        self.smaller_stores(first)
        self.large_values(first)
        self.commits_that_fail(first)
        self.what_only_tells(first)
        self.changes(first)
        self.refusals(first)
        self.users()
        self.recovery()
        second.kill()
        self.writes_that_fail(first)
        self.assertEqual(set(named()) - self.seen, set())
        # All routes share the default answer, so each of its headers has to come from only one.
        shared = {name.lower() for name in DESCRIPTION["components"]["responses"]["Error"]["headers"]}
        self.assertEqual(shared - {thing for _, _, status, thing in self.seen if status == "default"}, set())

    def parts_and_conditions(self, node, path, **route):
        """Provokes the answers that every address of one value has."""
        for verb in ("GET", "HEAD"):
            whole = self.tries(node, 200, verb, path, **route)[0].headers
            self.tries(node, 206, verb, path, Range="bytes=0-0", **route)
            self.tries(node, 304, verb, path, If_None_Match=whole["ETag"], **route)
            self.tries(node, 412, verb, path, If_Match='"other"', **route)
            self.tries(node, 416, verb, path, Range=f"bytes={whole['Content-Length']}-", **route)

    def keys(self, node, base, collection=""):
        def at(path, query=""):
            return f"{base}{path}?{collection}&{query}"

        key = {"route": base + "/{key}"}
        for verb in ("PUT", "POST"):
            self.tries(node, 200, verb, at(f"/a/{verb}"), b"text", **key)
            self.tries(node, 412, verb, at(f"/a/{verb}"), b"text", If_None_Match="*", **key)
        self.tries(node, 200, "PUT", at("/bytes"), b"\xff", **key)
        self.tries(node, 200, "GET", at("/bytes"), **key)
        self.tries(node, 206, "GET", at("/bytes"), Range="bytes=0-", **key)
        self.tries(node, 200, "GET", at("/a/PUT"), Accept="application/json", **key)
        self.parts_and_conditions(node, at("/a/PUT"), **key)
        self.tries(node, 200, "PUT", at("/typed"), b"a,b", Content_Type="text/csv", **key)
        self.tries(node, 200, "GET", at("/typed"), **key)
        self.tries(node, 206, "GET", at("/typed"), Range="bytes=0-0", **key)
        for value in (b"milk", b"eggs"):
            self.tries(node, 200, "PUT", at("/cart"), value, **key)
        self.tries(node, 300, "GET", at("/cart"), **key)
        self.tries(node, 300, "GET", at("/cart"), Accept="multipart/mixed", **key)
        self.tries(node, 300, "HEAD", at("/cart"), **key)
        for verb in ("GET", "HEAD"):
            self.tries(node, 409, verb, at("/cart", "raw"), **key)
        self.tries(node, 412, "DELETE", at("/a/PUT"), If_Match='"other"', **key)
        self.tries(node, 200, "DELETE", at("/a/PUT"), **key)
        self.tries(node, 404, "GET", at("/a/PUT"), **key)
        self.tries(node, 404, "PATCH", at("/a/PUT", "ttl=1h"), **key)
        self.tries(node, 200, "PATCH", at("/cart", "ttl=1h"), **key)
        self.tries(node, 404, "HEAD", at("/a/PUT"), **key)
        self.tries(node, 200, "GET", at("", "prefix=a&limit=1&keys=1"))
        self.tries(node, 200, "GET", at(""))
        self.tries(node, 200, "HEAD", at(""))

    def collections(self, node):
        self.keys(node, "/v1/items", "collection=c")
        for form in ("application/json", "application/x-ndjson"):
            self.tries(node, 200, "POST", "/v1/batch/items?collection=c", [{"key": "x", "value": "1"}], Accept=form)
        for path in ("count?collection=c", "watch?collection=c", "scan"):
            self.tries(node, 200, "GET", f"/v1/collections/{path}")
        self.tries(node, 200, "GET", "/v1/collections")
        self.tries(node, 200, "DELETE", "/v1/items?collection=c")
        self.atomic_items(node)

    def atomic_items(self, node):
        query, key = "?bucket=jobs&collection=c", {"route": "/v1/items/{key}"}
        self.tries(node, 200, "PUT", "/v1/items/warned?collection=c", b"v", If_None_Match="*", **key)
        position = json.loads(self.ask(node, "GET", f"/v1/collections/watch{query}&from_now=1")[1])["position"]
        self.tries(node, 200, "POST", "/v1/bucket/set", {"name": "jobs", "items": "atomic"})
        self.tries(node, 410, "GET", f"/v1/collections/watch{query}&position={position.replace('+', '%2B')}")
        for verb in ("PUT", "POST"):
            for status in (200, 412):
                self.tries(node, status, verb, f"/v1/items/{verb}{query}", b"v", If_None_Match="*", **key)
        self.tries(node, 200, "GET", f"/v1/items/PUT{query}", Accept="application/json", **key)
        for path in ("items", "collections/watch"):
            self.tries(node, 200, "GET", f"/v1/{path}{query}")
        stale = self.tries(node, 200, "GET", f"/v1/items/PUT{query}", **key)[0].headers["Starling-Context"]
        self.tries(node, 200, "PUT", f"/v1/items/PUT{query}", b"newer", **key)
        self.tries(node, 200, "DELETE", f"/v1/items/PUT{query}", Starling_Context=stale, **key)
        self.tries(node, 200, "DELETE", f"/v1/items/PUT{query}", **key)

    def atomic_keys(self, node):
        key, watch = {"route": "/v1/atomic/{key}"}, {"route": "/v1/watch/{key}"}
        self.tries(node, 200, "POST", "/v1/atomic/count?add=-1", **key)
        self.tries(node, 200, "GET", "/v1/atomic/count", **key)
        self.tries(node, 200, "GET", "/v1/atomic/count", Accept="application/json", **key)
        etag = self.tries(node, 200, "PUT", "/v1/atomic/bytes", b"\xff", **key)[0].headers["ETag"]
        node.call("backup.atomic_put", "tags", b"\x01a", {"type": "set", "ttl_ms": 3_600_000})
        self.tries(node, 200, "GET", "/v1/atomic/tags", Accept="application/json", **key)
        for verb in ("GET", "HEAD"):
            self.tries(node, 406, verb, "/v1/atomic/tags", **key)
            self.tries(node, 406, verb, "/v1/watch/tags?version=0", **watch)
            self.tries(node, 200, verb, "/v1/atomic")
            self.tries(node, 200, verb, "/v1/watch/bytes?version=0", Accept="application/json", **watch)
            self.tries(node, 404, verb, "/v1/watch/absent?version=1", **watch)
        for name in ("bytes", "count"):
            self.parts_and_conditions(node, f"/v1/atomic/{name}", **key)
            self.parts_and_conditions(node, f"/v1/watch/{name}?version=0", **watch)
        self.tries(node, 200, "DELETE", "/v1/atomic/bytes?if_value=other", **key)
        for verb in ("PUT", "DELETE"):
            self.tries(node, 412, verb, "/v1/atomic/bytes", If_None_Match="*", **key)
        self.tries(node, 200, "DELETE", "/v1/atomic/bytes", If_Match=etag, **key)

    def other_kinds(self, node):
        """Asks for the plain key "typed" and the atomic key "count" as if each were of the other kind."""
        plain, atomic = {"route": "/v1/kv/{key}"}, {"route": "/v1/atomic/{key}"}
        # A listing looks for atomic keys only in the buckets of the Redis port.
        self.tries(node, 200, "PUT", "/v1/atomic/count?bucket=redis0", b"1", **atomic)
        for verb in ("GET", "HEAD"):
            self.tries(node, 404, verb, "/v1/atomic/typed?other_kind", **atomic)
            self.tries(node, 404, verb, "/v1/kv/count?other_kind", **plain)
            self.tries(node, 404, verb, "/get?key=count&other_kind")
            self.tries(node, 200, verb, "/v1/kv?bucket=redis0")
        self.tries(node, 404, "PATCH", "/v1/kv/count?ttl=1h", **plain)
        self.tries(node, 200, "DELETE", "/v1/kv/count", **plain)
        self.tries(node, 200, "DELETE", "/v1/atomic/typed", **atomic)
        self.tries(node, 412, "DELETE", "/v1/atomic/typed", If_Match='"1"', **atomic)
        # These have no header for it.
        self.tries(node, 412, "DELETE", "/v1/kv/count", If_Match='"1"', **plain)
        self.tries(node, 412, "PUT", "/v1/atomic/typed", If_Match='"1"', **atomic)
        self.tries(node, 404, "GET", "/v1/watch/typed?version=1", route="/v1/watch/{key}")
        for name in ("get", "delete"):
            self.tries(node, 200, "POST", f"/v1/batch/{name}?bucket=redis0", ["count"])

    def large_values(self, node):
        large = bytes(9_000_000)
        for _ in range(2):
            self.tries(node, 200, "PUT", "/v1/kv/large", large, route="/v1/kv/{key}")
        siblings = self.tries(node, 300, "GET", "/v1/kv/large", route="/v1/kv/{key}")[1]
        path, route = json.loads(siblings)["values"][0]["path"], {"route": "/v1/large/{value}"}
        self.assertEqual(self.tries(node, 200, "GET", path, **route)[1], large)
        self.tries(node, 206, "GET", "/fetch")
        self.parts_and_conditions(node, path, **route)
        upload = json.loads(self.tries(node, 201, "POST", "/v1/uploads?key=sent")[1])["upload"]
        path, route = upload[upload.index("/v1/"):], {"route": "/v1/uploads/{upload}"}
        self.tries(node, 409, "PUT", path, b"text", Content_Range="bytes 5-8/9", **route)
        self.tries(node, 200, "PUT", path, b"text", **route)
        self.tries(node, 200, "HEAD", path, **route)
        self.tries(node, 200, "GET", path, **route)
        self.tries(node, 200, "POST", path, **route)
        upload = json.loads(self.tries(node, 201, "POST", "/v1/uploads?key=sent")[1])["upload"]
        self.tries(node, 204, "DELETE", upload[upload.index("/v1/"):], **route)

    def commits_that_fail(self, node):
        upload = json.loads(self.tries(node, 201, "POST", "/v1/uploads?key=sent")[1])["upload"]
        path, route = upload[upload.index("/v1/"):], {"route": "/v1/uploads/{upload}"}
        piece = 2**20
        self.tries(node, 200, "PUT", path, bytes(piece), Content_Range=f"bytes 0-{piece - 1}/{piece + 1}", **route)
        self.tries(node, 409, "POST", path, **route)
        self.tries(node, 200, "PUT", path, b"x", Content_Range=f"bytes {piece}-{piece}/{piece + 1}", **route)
        self.tries(node, 412, "POST", path, If_None_Match="*", **route)
        self.tries(node, 412, "POST", f"{path}?checksum=1", **route)

    def batches(self, node):
        items = [{"key": "x", "value": "1"}, {"key": {"base64": "/w=="}, "values": ["1", "2"], "bucket": "b"}]
        for form in ("application/json", "application/x-ndjson"):
            for name in ("put", "get", "delete"):
                self.tries(node, 200, "POST", f"/v1/batch/{name}", items, Accept=form)

    def writes_that_fail(self, node):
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
        for key in ("a", "bytes", "typed"):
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
        # Each item counts against the rate, so this batch uses up that of minutes.
        reader = {"tls": login.tls, "Authorization": f"Bearer {self.add_user(node, 'shop', '--read-all').token}"}
        self.tries(node, 200, "POST", "/v1/batch/get", [str(number) for number in range(300)], **reader)
        self.tries(node, 503, "GET", "/v1/kv", **reader)

    def changes(self, node):
        third = self.http_node("third", cluster__seeds=node.peer, cluster__join="manual", transfer__rate="64KiB")
        third.start()
        self.wait_until(lambda: json.loads(self.ask(node, "GET", "/v1/cluster/status")[1])["waiting"])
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
        # As slowly as this comes to the third node, there is time to change one's mind.
        for number in range(8):
            self.ask(node, "PUT", f"/v1/kv/large{number}", bytes(1_000_000))
        self.tries(node, 200, "POST", "/v1/cluster/join", {"nodes": [third.name]})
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
                self.tries(node, 403, verb.upper(), some(path), route=path, Sec_Fetch_Site="cross-site")
            response, _ = self.ask(node, "TRACE", some(path))
            allowed = {verb.lower() for verb in response.headers["Allow"].split(", ")}
            self.assertEqual((response.status, allowed), (405, operations.keys() - {"parameters"}))
            self.seen.add((path, "trace", "default", "allow"))


if __name__ == "__main__":
    harness.main()
