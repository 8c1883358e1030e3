"""The routes under /v2 on real nodes: entries, failed conditions and discovery."""

import contextlib
import http.client
import json
import pathlib
import re
import shutil
import ssl
import subprocess
import unittest
import urllib.parse

import harness
import secured

GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs/develop/http.md"


def exchange(connection, verb, target, body=None, headers=()):
    with contextlib.closing(connection):
        connection.request(verb, target, body, dict(headers))
        response = connection.getresponse()
        return response.status, response.read()


def connect(node):
    return http.client.HTTPConnection(node.settings["listen.http"], timeout=harness.PATIENCE)


def urls(connection, headers=()):
    members = json.loads(exchange(connection, "GET", "/v2/members", headers=headers)[1])["members"]
    return {member["name"]: member["url"] for member in members}


class Entries(harness.SharedCluster):
    def ask(self, verb, path, body=None, headers=(), status=200, **query):
        target = f"/v2/{path}?{urllib.parse.urlencode({'bucket': self.bucket, **query})}"
        answer = exchange(connect(self.members[0]), verb, target, body, headers)
        self.assertEqual(answer[0], status, answer[1])
        return json.loads(answer[1])

    def current(self, *request, **query):
        error = self.ask(*request, status=412, **query)
        self.assertEqual(error["name"], "CONDITION_FAILED")
        return error["current"]

    def test_a_key_looks_the_same_everywhere(self):
        large = bytes(9_000_000)
        for value in ("", b"\xff", large):
            self.ask("PUT", "kv/-", value, {"Content-Type": "a/b"}, key="..")
        entry = self.ask("GET", "kv/-", key="..", for_write="true")
        self.assertEqual(self.ask("GET", "kv")["items"], [{"key": "..", **entry}])
        self.assertEqual(self.ask("POST", "batch/get", '[".."]')["items"], [{"key": "..", **entry}])
        self.assertEqual(self.current("DELETE", "kv/-", None, {"If-Match": '"0"'}, key=".."), entry)
        [path] = [value["path"] for value in entry["values"] if "path" in value]
        self.assertTrue(exchange(connect(self.members[1]), "GET", path) == (200, large))
        self.ask("POST", "batch/delete", json.dumps(self.ask("GET", "kv", keys=1)))
        self.assertEqual(self.ask("GET", "kv/-", key="..")["values"], [])

    def test_an_item_looks_the_same_everywhere(self):
        self.ask("PUT", "items/a", "1", collection="c")
        items = [{"key": "a", **self.ask("GET", "items/a", collection="c")}]
        self.assertEqual(self.ask("GET", "items", collection="c")["items"], items)
        changes = self.ask("GET", "collections/watch", collection="c")
        self.assertEqual(changes["items"], items)
        self.ask("DELETE", "items/a", collection="c", w="all")
        [item] = self.ask("GET", "collections/watch", collection="c", position=changes["position"])["items"]
        self.assertEqual((item["found"], item["values"]), (False, []))

    def test_what_was_read_can_be_written_back(self):
        self.ask("PUT", "kv/k", b"\xff", {"Content-Type": "a/b"}, ttl="1h")
        self.ask("POST", "batch/put", json.dumps(self.ask("GET", "kv")))
        [value] = self.ask("GET", "kv/k")["values"]
        self.assertGreater(value.pop("ttl_ms"), 3_000_000)
        self.assertEqual(value, {"size": 1, "base64": "/w==", "content_type": "a/b"})

    def test_conditions_on_an_atomic_key(self):
        self.assertEqual(self.current("PUT", "atomic/k", "v", {"If-Match": "1"}), self.ask("GET", "atomic/k"))
        self.assertEqual(self.ask("POST", "atomic/k", add=2**53 + 1)["value"], str(2**53 + 1))
        entry = self.ask("GET", "atomic/k")
        self.assertEqual(self.ask("GET", "atomic", keys=1)["items"], [{"key": "k", **entry, "value": None}])
        self.assertEqual(self.current("PUT", "atomic/k", "v", {"If-None-Match": "*"}), entry)
        self.assertEqual(self.current("DELETE", "atomic/k", None, {"If-Match": "1"}), entry)
        self.assertEqual(self.current("DELETE", "atomic/k", if_value="other"), entry)
        for applied in (True, False):
            self.assertEqual(self.ask("DELETE", "atomic/k"), {"applied": applied, "version": 0})

    def test_conditions_on_an_atomic_item(self):
        self.members[0].call("bucket.set", self.bucket, {"items": "atomic"})
        seen = {"Starling-Context": self.ask("GET", "items/a", collection="c")["context"]}
        self.ask("PUT", "items/a", "1", seen, collection="c")
        entry = self.ask("GET", "items/a", collection="c")
        for verb in ("PUT", "DELETE"):
            for condition in (seen, {"If-Match": "1"}, {"If-None-Match": "*"}):
                self.assertEqual(self.current(verb, "items/a", None, condition, collection="c"), entry)

    def test_every_node_knows_all_urls(self):
        expected = {node.name: "http://" + node.settings["listen.http"] for node in self.members}
        self.wait_until(lambda: all(urls(connect(node)) == expected for node in self.members))

    @unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
    def test_the_loop_of_the_guide_fails_over(self):
        [code] = re.findall(r"(?s)```js\n(.*?)```", GUIDE.read_text())
        addresses = iter([f"127.0.0.1:{next(harness.PORTS)}", *(node.settings["listen.http"] for node in self.members)])
        done = subprocess.run(["node", "--input-type=module"], capture_output=True, text=True, timeout=harness.PATIENCE,
                              input=re.sub(r"db-\d:4703", lambda _: next(addresses), code))
        self.assertEqual(done.stdout, "1\n", done.stderr)


class Discovery(harness.SystemTest):
    def test_a_member_without_http_has_no_url(self):
        first = self.lone_node("first", listen__http=f"127.0.0.1:{next(harness.PORTS)}")
        self.node("second", listen__http="", cluster__seeds=first.peer).start("ready:")
        expected = {"first": "http://" + first.settings["listen.http"], "second": None}
        self.wait_until(lambda: urls(connect(first)) == expected)


class SecuredDiscovery(secured.SecuredTest):
    def test_a_reader_learns_a_name_that_the_node_accepts_and_certifies(self):
        node = self.node("one", announce__http="kv.example:8443").start("ready:")
        login = self.add_user(node, "shop", "--read", "carts")
        connection = connect(node)
        connection.connect()
        tls = ssl.create_default_context(cafile=login.ca_file)
        connection.sock = tls.wrap_socket(connection.sock, server_hostname="kv.example")
        self.assertEqual(urls(connection, {"Host": "kv.example:8443", "Authorization": f"Bearer {login.token}"}),
                         {"one": "https://kv.example:8443"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
