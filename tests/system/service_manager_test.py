"""What a node tells systemd, played here by a socket (sd_notify(3)), and what `systemctl start` makes of it."""

import contextlib
import os
import socket

import harness

KEYS = 3000


class ServiceManager(harness.SystemTest):
    def setUp(self):
        super().setUp()
        path = str(self.root / "notify")
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.manager.close)
        self.manager.bind(path)
        self.manager.settimeout(harness.PATIENCE)

    def start(self, node):
        node.wrapper = ["env", "--ignore-environment", f"NOTIFY_SOCKET={self.manager.getsockname()}"]
        node.launch()
        return node.process

    def hear(self):
        return dict(line.split("=", 1) for line in self.manager.recv(1000).decode().splitlines())

    def heard_until_ready(self):
        """What else came before."""
        before = []
        while "READY" not in (said := self.hear()):
            before.append(said)
        self.assertEqual(said["READY"], "1")
        return before, said["STATUS"]

    def test_a_start_is_over_when_the_node_serves(self):
        node = self.node("alone")
        process = self.start(node)
        _, status = self.heard_until_ready()
        self.assertIn("serves clients on %s:%d" % node.client, status)
        with node.connect() as client:
            client.put("k", "v")
        process.terminate()
        self.assertEqual(self.hear(), {"STOPPING": "1"})
        self.assertEqual(process.wait(harness.PATIENCE), 0)

    def test_a_node_that_waits_to_be_founded_asks_for_time_and_then_lets_the_operator_go_on(self):
        node = self.node("alone", cluster__init="false")
        self.start(node)
        before, status = self.heard_until_ready()
        self.assertGreaterEqual(int(before[0]["EXTEND_TIMEOUT_USEC"]), 30_000_000)
        self.assertIn("in no cluster yet", status)
        with node.connect() as client:
            client.call("cluster.init", [node.peer])
        _, status = self.heard_until_ready()
        self.assertIn("serves", status)

    def test_a_node_that_saves_a_damaged_file_asks_for_time(self):
        node = self.lone_node(storage__engine="sqlite")
        with node.connect() as client:
            for i in range(KEYS):
                client.put(f"key {i}", os.urandom(1000))
        node.stop()
        with open(node.database(), "r+b") as database:
            database.seek(1 << 20)
            database.write(b"\xff" * 8192)
        # The process that meets the damage ends, and the next one saves what there is.
        saved = node.database().with_name("starling.db.damaged")
        for _ in range(5):
            process = self.start(node)
            before, _ = self.heard_until_ready()
            if saved.exists():
                break
            self.read_until_it_ends(node, process)
        self.assertTrue(saved.exists())
        self.assertGreaterEqual(int(before[0]["EXTEND_TIMEOUT_USEC"]), 30_000_000)

    def read_until_it_ends(self, node, process):
        with contextlib.suppress(harness.RpcError, OSError), node.connect() as client:
            for i in range(KEYS):
                client.get(f"key {i}")
        process.wait(harness.PATIENCE)


if __name__ == "__main__":
    harness.main()
