"""Watches and lock queues on real nodes, over MessagePack-RPC and HTTP."""

import http.client
import json
import time

import msgpack

import harness
import secured

WATCHERS = 10_000


def send_watches(client: harness.Client, keys: list[str]) -> None:
    """Waits for each key to exist. The answers are left to Client.receive()."""
    requests = ([0, 1_000_000 + i, "atomic.watch", [key, 0, {"timeout_ms": 60000}]] for i, key in enumerate(keys))
    client.socket.sendall(b"".join(map(msgpack.packb, requests)))


class Watch(secured.SecuredTest):
    def connect(self, node: secured.Node) -> harness.Client:
        return self.enterContext(node.connect())

    def send(self, node: secured.Node, verb: str, path: str, body: str | None = None,
             **headers: str) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(node.http, timeout=harness.PATIENCE)
        self.addCleanup(connection.close)
        connection.request(verb, path, body, {name.replace("_", "-"): value for name, value in headers.items()})
        return connection

    def await_watches(self, client: harness.Client, count: int) -> None:
        self.wait_until(lambda: client.call("node.stats")[b"client_watches"] == count, every=0.02)

    def test_every_node_reports_a_write_an_expiry_a_timeout_and_its_own_stop(self) -> None:
        nodes = self.cluster(4, secured=False)  # one of them is no replica of the key
        clients = [self.connect(node) for node in nodes]
        requests = [self.send(node, "GET", "/v1/watch/k?version=0&timeout=60s") for node in nodes]
        for client in clients:
            send_watches(client, ["k"])
            self.await_watches(client, 2)
        writer, begun = self.connect(nodes[0]), time.monotonic()
        version = writer.call("atomic.put", "k", "v")[b"version"]
        state = {b"found": True, b"value": b"v", b"version": version}
        for client, request in zip(clients, requests):
            self.assertEqual(client.receive()[2:], [None, state])
            response = request.getresponse()
            self.assertEqual((response.status, response.headers["ETag"], response.read()), (200, f'"{version}"', b"v"))
            self.assertEqual(client.call("atomic.watch", "k", 0, {"timeout_ms": 60000}), state)
        self.assertLess(time.monotonic() - begun, 30)

        begun = time.monotonic()
        self.assertEqual(writer.call("atomic.watch", "k", version, {"timeout_ms": 1000}), state)
        self.assertGreater(time.monotonic() - begun, 0.8)
        version = writer.call("atomic.put", "k", "v", {"ttl_ms": 300})[b"version"]
        for request in [self.send(node, "GET", f"/v1/watch/k?version={version}&timeout=60s") for node in nodes]:
            self.assertEqual(request.getresponse().status, 404)
        self.assertLess(time.monotonic() - begun, 30)

        send_watches(clients[3], ["k"])
        self.await_watches(clients[3], 1)
        self.assertEqual(nodes[3].stop(), 0)
        self.assertRegex(clients[3].receive()[2], b"^(UNAVAILABLE|NOT_READY)")

    def test_thousands_of_watches_leave_their_connection_and_the_metrics_usable(self) -> None:
        nodes = self.cluster(secured=False)
        client = self.connect(nodes[0])
        send_watches(client, [f"k{i % 100}" for i in range(WATCHERS)])
        self.await_watches(client, WATCHERS)
        client.put("plain", "v")
        self.assertIn(f"\nstarling_watches {WATCHERS}\n", self.metrics(nodes[0]))
        self.assertEqual(client.call("node.stats")[b"client_requests_in_flight"], 1)
        writer = self.connect(nodes[1])
        for i in range(100):
            writer.call("atomic.put", f"k{i}", str(i))
        for _ in range(WATCHERS):
            _, msgid, error, state = client.receive()
            self.assertIsNone(error)
            self.assertEqual(int(state[b"value"]), msgid % 100)
        metrics = self.metrics(nodes[0])
        self.assertIn(f'starling_requests_total{{kind="atomic_watch",outcome="done"}} {WATCHERS}\n', metrics)
        self.assertIn('starling_request_seconds_count{kind="atomic_get"} 0\n', metrics)
        self.assertNotIn('starling_request_seconds_count{kind="atomic_watch"}', metrics)

    def metrics(self, node: secured.Node) -> str:
        return self.send(node, "GET", "/metrics").getresponse().read().decode()

    def test_a_lock_passes_along_its_queue_over_http(self) -> None:
        node = self.lone_node(secured=False)
        puts = [self.send(node, "PUT", "/v1/atomic/lock?ttl=1h&queue=60s", owner, If_None_Match="*").getresponse()
                for owner in ("ann", "bob", "cid", "dan")]
        self.assertEqual([put.status for put in puts], [200, 412, 412, 412])
        watch = self.send(node, "GET", f"/v1/watch/lock?version={json.load(puts[0])['version']}")
        for owner, applied in ("bob", False), ("ann", True):
            response = self.send(node, "DELETE", f"/v1/atomic/lock?if_value={owner}").getresponse()
            self.assertEqual((response.status, json.load(response)["applied"]), (200, applied))
        self.assertEqual(watch.getresponse().read(), b"cid")

    def test_removing_a_user_ends_the_users_watches(self) -> None:
        node = self.lone_node()
        login = self.add_user(node, "ann", "--read-all", "--role", "monitor")
        client = self.enterContext(node.log_in(login))
        web = http.client.HTTPSConnection(node.http, timeout=harness.PATIENCE, context=login.tls)
        self.addCleanup(web.close)
        web.request("GET", "/v1/watch/k?version=0&timeout=60s", headers={"Authorization": f"Bearer {login.token}"})
        send_watches(client, ["k"])
        self.await_watches(client, 2)
        self.kvcli(node, "user", "remove", "ann")
        self.kvcli(node, "atomic", "put", "k", "secret")
        self.assertEqual(web.getresponse().status, 401)
        self.assertRegex(client.receive()[2], b"^UNAUTHENTICATED")
        self.assertRaises(OSError, client.receive)


if __name__ == "__main__":
    harness.main()
