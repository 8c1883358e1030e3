"""Idempotency keys on real nodes. The simulator's scenarios cut each kind of write off after each of its steps."""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import shutil
import signal
import subprocess
import unittest
import urllib.parse
import uuid

import harness


def send(node, verb, target, body=None, key=None, headers=None):
    """Returns the status and the body."""
    address = node.settings["listen.http"]
    with contextlib.closing(http.client.HTTPConnection(address, timeout=harness.PATIENCE)) as connection:
        connection.request(verb, target, body, (headers or {}) | ({} if key is None else {"Idempotency-Key": key}))
        response = connection.getresponse()
        return response.status, response.read()


class Keys(harness.SharedCluster):
    def send(self, verb, target, *rest, **named):
        """Asks another node each time."""
        self.members = self.members[1:] + self.members[:1]
        target += f"{'&' if '?' in target else '?'}bucket={self.bucket}"
        return send(self.members[0], verb, target, *rest, **named)

    def test_spellings_of_a_request_id(self):
        unique = [str(uuid.uuid4()), str(uuid.uuid1()).upper(), uuid.uuid4().hex, uuid.uuid4().urn,
                  f"{{{uuid.uuid4()}}}", "01ARZ3NDEKTSV4RRFFQ69G5FAV"]
        for request_id in [*unique, "17", "worker-3", str(uuid.UUID(int=0))]:
            target = f"/v1/kv/k?replace&request_id={urllib.parse.quote(request_id)}"
            for value in ("old", "new", "old"):
                self.assertEqual(self.send("PUT", target, value)[0], 200)
            self.assertEqual(self.send("GET", "/v1/kv/k")[1], b"new" if request_id in unique else b"old", request_id)

    def test_spellings_of_the_header(self):
        first = self.send("POST", "/v2/atomic/n?add=1", key="größe 7, rot".encode())
        self.assertEqual(first[0], 200)
        self.assertEqual(self.send("POST", "/v2/atomic/n?add=1&retry_age=1s", key='"größe 7, rot"'.encode()), first)
        for key in ("", '""', "x" * 1025):
            self.assertEqual(self.send("POST", "/v2/atomic/n?add=1", key=key)[0], 400)

    def test_reuse_for_another_write(self):
        self.send("PUT", "/v2/kv/k", "milk", "a")
        for target, value in (("/v1/kv/k", "eggs"), ("/v2/kv/k", "eggs"), ("/v2/kv/k?ttl=1h", "milk")):
            status, body = self.send("PUT", target, value, "a")
            self.assertEqual((status, json.loads(body)["name"]), (422, "INVALID"))
        self.assertEqual(self.send("PUT", "/v2/kv/other", "eggs", "a")[0], 200)

    def test_a_failed_condition_is_evaluated_again(self):
        for target in ("/v2/kv/k", "/v2/atomic/k"):
            self.send("PUT", target, "ann")
            claim = "PUT", target, "ben", "a", {"If-None-Match": "*"}
            self.assertEqual([self.send(*claim)[0] for _ in range(2)], [412, 412])
            self.send("DELETE", target)
            self.assertEqual([self.send(*claim)[0] for _ in range(2)], [200, 200])

    def test_an_attempt_that_waits_in_a_frozen_node_does_not_apply_after_its_retry_has_failed(self):
        frozen, other, _ = self.members
        for route in ("kv", "atomic"):
            target = f"/v2/{route}/k?bucket={self.bucket}"
            claim = "PUT", target, "ben", "a", {"If-None-Match": "*"}
            send(other, "PUT", target, "ann")
            with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as thaw:
                frozen.process.send_signal(signal.SIGSTOP)
                thaw.callback(frozen.process.send_signal, signal.SIGCONT)
                pool.submit(send, frozen, *claim)
                harness.elapse(1, "the client gives its first attempt up")
                self.wait_until(lambda: send(other, *claim)[0] == 412)
                self.wait_until(lambda: send(other, "DELETE", target)[0] == 200)
            self.assertEqual(send(other, "GET", target)[1].count(b"ben"), 0)

    def test_a_delete_that_found_nothing_spares_a_later_value(self):
        for target in ("/v1/kv/k", "/v1/atomic/a"):
            first = self.send("DELETE", target, key="a")
            self.send("PUT", target, "later")
            self.assertEqual(self.send("DELETE", target, key="a"), first)
            self.assertEqual(self.send("GET", target)[1], b"later")

    def test_a_part_of_a_batch(self):
        items = [{"key": key, "value": value} for key, value in (("a", "1"), ("a", "2"), ("b", "3"))]
        self.send("POST", "/v2/batch/put?replace", json.dumps(items), "a")
        self.send("PUT", "/v2/kv/b?replace", "newer")
        self.assertNotIn(b"error", self.send("POST", "/v2/batch/put?replace", json.dumps(items[2:]), "a")[1])
        self.assertEqual([self.send("GET", f"/v1/kv/{key}")[1] for key in "ab"], [b"2", b"newer"])

    def test_streamed_values_with_and_without_a_length(self):
        for size in (2 << 20, 9 << 20):
            target, value = f"/v1/kv/{size}", bytes(size)
            first = self.send("PUT", target, value, "a", {"If-None-Match": "*"})
            self.assertEqual(len(self.send("GET", target)[1]), size)
            self.send("DELETE", target)
            self.assertEqual(self.send("PUT", target, iter([value]), "a", {"If-None-Match": "*"}), first)
            self.assertEqual(self.send("GET", target)[0], 404)

    def test_an_upload(self):
        for key, headers in (("a", {}), ("b", {"If-None-Match": "*"})):
            url = json.loads(self.send("POST", "/v2/uploads?key=k", key=key)[1])["upload"]
            path = urllib.parse.urlsplit(url).path
            send(self.members[0], "PUT", path, "talk", key)
            first = send(self.members[1], "POST", path, None, key, headers)
            self.assertEqual(self.send("GET", "/v1/kv/k")[1], b"talk")
            self.send("DELETE", "/v1/kv/k")
            self.assertEqual(send(self.members[2], "POST", path, None, key, headers), first)
            self.assertEqual(self.send("GET", "/v1/kv/k")[0], 404)

    def test_a_second_upload_with_the_same_key_is_not_told_to_take_another(self):
        for expected in (200, 422):
            path = urllib.parse.urlsplit(json.loads(self.send("POST", "/v2/uploads?key=k")[1])["upload"]).path
            send(self.members[0], "PUT", path, "talk")
            status, answer = send(self.members[1], "POST", path, None, "a")
            self.assertEqual(status, expected)
        self.assertIn(b"may have stored", answer)

    def test_simultaneous_attempts(self):
        for target, query, body in (("/v1/atomic/n", "?add=1", None), ("/v1/kv/k", "", "1")):
            with concurrent.futures.ThreadPoolExecutor(12) as pool:
                attempts = [pool.submit(self.send, "POST", target + query, body, "a") for _ in range(12)]
            for status, answer in (attempt.result() for attempt in attempts):
                self.assertTrue(status == 200 or b"IN_DOUBT" in answer, answer)
            self.assertEqual(self.send("GET", target), (200, b"1"))

    def test_other_routes(self):
        self.assertEqual(self.send("GET", "/v2/kv/k", key="a")[0], 200)
        status, body = send(self.members[0], "POST", "/v1/bucket/set", '{"name": "b", "ttl_ms": 5}', "a")
        self.assertEqual(status, 400)
        self.assertIn(b"Idempotency-Key", body)


class OwnNodes(harness.SystemTest):
    def node(self, name, **settings):
        return super().node(name, listen__http=f"127.0.0.1:{next(harness.PORTS)}", **settings)

    def test_records_are_hidden_and_expire(self):
        node = self.lone_node(http__idempotency_window="1s")
        send(node, "PUT", "/v2/kv/k", "milk", "a")
        self.assertEqual(len(node.call("kv.scan_all")[b"items"]), 1)
        self.assertEqual([bucket[b"keys"] for bucket in node.call("bucket.list")[b"buckets"]], [1])
        # A record counts for as long as it is stored.
        self.wait_until(lambda: send(node, "PUT", "/v2/kv/k", "eggs", "a")[0] == 200, "the record is removed")

    @unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
    def test_fetch_counts_exactly_under_kills_and_freezes(self):
        nodes, log = self.cluster(), self.root / "adds"
        command = ["node", pathlib.Path(__file__).with_name("idempotency_client.mjs"),
                   *(f"http://{node.settings['listen.http']}" for node in nodes)]

        def count_on():
            harness.wait_for_more(40, lambda: log.read_text().count("\n"))

        with log.open("w") as output, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output):
            for node in nodes:
                for step in (node.freeze, node.thaw, node.kill, lambda node=node: node.start("ready:")):
                    count_on()
                    step()
        sums, retries = zip(*(line.split() for line in log.read_text().splitlines()), strict=True)
        print(f"{len(sums)} adds, {len(sums) - retries.count('0')} retried, {sums.count('doubt')} in doubt")
        self.assertNotEqual(set(retries), {"0"})
        self.assertEqual(sorted(map(int, sums)), list(range(1, len(sums) + 1)))
        self.assertEqual(send(nodes[0], "GET", "/v1/atomic/orders")[1], b"%d" % len(sums))


if __name__ == "__main__":
    harness.main()
