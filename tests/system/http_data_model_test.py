"""Expiry, overwrite, bucket defaults and atomic keys over HTTP, as curl uses them on three nodes."""

import http.client
import itertools
import json
import os
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import harness

HOUR = 3_600_000


@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class DataModel(harness.SharedCluster):
    def setUp(self):
        super().setUp()
        self.addresses = itertools.cycle([node.settings["listen.http"] for node in self.members])

    def curl(self, path, *flags, status=200):
        """Asks the next node. Returns the body and the headers, which include the status."""
        done = subprocess.run(["curl", "-s", "--noproxy", "*", "-w", "%{stderr}[%{http_code},%{header_json}]", *flags,
                               f"http://{next(self.addresses)}/v1/{path}"],
                              capture_output=True, timeout=harness.PATIENCE, check=True)
        code, headers = json.loads(done.stderr)
        self.assertEqual(code, status or code, done.stdout[:500])
        return done.stdout, {"status": code, **{name: values[0] for name, values in headers.items()}}

    def hours_left(self, path):
        return round(int(self.curl(path, "-I")[1].get("starling-ttl-ms", 0)) / HOUR)

    def test_small_and_large_values_overwrite_and_expire(self):
        self.curl("bucket/set", "-d", json.dumps({"name": self.bucket, "conflicts": "latest", "ttl_ms": HOUR}))
        file, key = self.root / "file", f"kv/k?bucket={self.bucket}"
        for size in (10, 9_000_000):
            for _ in range(2):
                file.write_bytes(os.urandom(size))
                self.curl(key, "-T", file)
            self.assertTrue(self.curl(key)[0] == file.read_bytes())
            self.assertEqual(self.hours_left(key), 1)
            for ttl, hours in (("2d", 48), ("never", 0)):
                self.curl(f"{key}&ttl={ttl}", "-X", "PATCH")
                self.assertEqual(self.hours_left(key), hours)
            self.curl(key + "&ttl=1ms", "-X", "PATCH")
            self.wait_until(lambda: all(self.curl(key, "-I", status=None)[1]["status"] == 404 for _ in self.members))
            self.assertEqual(json.loads(self.curl(f"kv?bucket={self.bucket}")[0])["items"], [])

        self.curl("batch/put?ttl=2h", "-d", '[{"key": "cart", "values": ["milk", "eggs"]}]')
        self.assertEqual(len(json.loads(self.curl("kv/cart", status=300)[0])["ttls_ms"]), 2)
        upload = json.loads(self.curl("uploads?key=cart", "-X", "POST", status=201)[0])["upload"].split("/v1/")[1]
        self.curl(upload, "-T", file)
        self.curl(upload + "?replace=1&ttl=3h", "-X", "POST")
        self.assertEqual(self.hours_left("kv/cart"), 3)

    def test_a_collection_is_paged_watched_and_deleted(self):
        def pages(path, *flags):
            found = [json.loads(self.curl(path, *flags)[0])]
            while after := found[-1]["after"]:
                found.append(json.loads(self.curl(f"{path}&after={after}", *flags)[0]))
            return found

        chat, keys = "collection=%FF%00/", [f"{number:03}" for number in range(300)]
        self.curl(f"batch/items?{chat}&ttl=2h", "-d", json.dumps([{"key": key, "value": key} for key in keys]))
        self.assertEqual(self.hours_left(f"items/007?{chat}"), 2)
        self.curl("kv/007", status=404)
        self.assertEqual([item["key"] for page in pages(f"items?{chat}&reverse&end=250") for item in page["items"]],
                         keys[249::-1])

        watch = f"collections/watch?{chat}&start=299"
        changes = json.loads(self.curl(f"{watch}&from_now")[0])
        self.assertEqual(sum(page["deleted"] for page in pages(f"items?{chat}&start=010", "-X", "DELETE")), 290)
        self.assertEqual(sum(page["count"] for page in pages(f"collections/count?{chat}")), 10)

        def next_changes():
            changes.update(json.loads(self.curl(f"{watch}&keys&position={changes['position']}")[0]))
            return changes["items"]

        self.wait_until(next_changes)
        self.assertEqual(changes["items"], [{"key": "299", "deleted": True}])

        file = self.root / "file"
        for size, status in ((1 << 20) + 1, 413), (1 << 20, 200):
            file.write_bytes(os.urandom(size))
            self.curl(f"items/%FE?{chat}&bucket=b", "-T", file, "-H", "Transfer-Encoding: chunked",
                      "-H", "Content-Type: image/png", status=status)
        value, headers = self.curl(f"items/%FE?{chat}&bucket=b")
        self.assertTrue((value, headers["content-type"]) == (file.read_bytes(), "image/png"))
        self.assertEqual([item for page in pages("collections/scan?bucket=b&keys") for item in page["items"]],
                         [{"collection": {"base64": "/wAv"}, "key": {"base64": "/g=="}}])

    def test_a_plus_is_a_space_only_in_the_query(self):
        for key in "a+b", "a%20b":
            self.curl(f"items/{key}?collection=c+d", "-d", "v")
        for prefix, key in ("a%2B", "a+b"), ("a+", "a b"):
            page = json.loads(self.curl(f"items?collection=c%20d&keys&prefix={prefix}")[0])
            self.assertEqual(page["items"], [{"key": key}])
        self.curl("items/a+b?collection=c%2Bd", status=404)

    def test_400_connections_overwrite_one_key(self):
        self.curl("bucket/set", "-d", json.dumps({"name": self.bucket, "conflicts": "latest"}))
        connections = [http.client.HTTPConnection(next(self.addresses), timeout=harness.PATIENCE) for _ in range(400)]
        for connection in connections:
            connection.connect()
            self.addCleanup(connection.close)
        for turn, (key, option) in enumerate([("kv/k?", "replace=1"), (f"kv/k?bucket={self.bucket}", "")] * 2):
            for number, connection in enumerate(connections):
                connection.request("PUT", f"/v1/{key}{option}", b"%d/%d" % (turn, number))
            for connection in connections:
                response = connection.getresponse()
                self.assertEqual(response.status, 200, response.read())
            [value] = {self.curl(key)[0] for _ in self.members}
            self.assertTrue(value.startswith(b"%d/" % turn), value)

    def test_compare_and_set_and_counters(self):
        def claim(owner):
            return self.curl("atomic/name?ttl=1h", "-X", "PUT", "-d", owner, "-H", "If-None-Match: *", status=None)[1]

        with ThreadPoolExecutor(6) as threads:
            statuses = [headers["status"] for headers in threads.map(claim, "012345")]
        self.assertEqual(sorted(statuses), [200] + [412] * 5)
        value, headers = self.curl("atomic/name")
        self.assertEqual(int(value), statuses.index(200))
        self.curl("kv/name", status=404)
        self.curl("atomic/name?bucket=other", status=404)
        seen = ("-H", "If-Match: " + headers["etag"])
        self.curl("atomic/name?keep_ttl", "-X", "PUT", "-d", "ann", *seen)
        self.assertEqual(self.hours_left("atomic/name"), 1)
        self.curl("atomic/name", "-X", "DELETE", *seen, status=412)
        self.curl("atomic/name?add=1", "-X", "POST", status=400)
        self.curl("atomic/name", "-X", "DELETE")
        self.curl("atomic/hits?add=1&request_id=", "-X", "POST", status=400)
        for request, total in (("first", -5), ("first", -5), ("first&retry_age=3s", -5), ("second", -10)):
            body, _ = self.curl(f"atomic/hits?add=-5&request_id={request}", "-X", "POST")
            self.assertEqual(json.loads(body)["value"], total)
        [item] = json.loads(self.curl("atomic")[0])["items"]
        self.assertEqual((item["key"], item["value"]), ("hits", "-10"))


if __name__ == "__main__":
    harness.main()
