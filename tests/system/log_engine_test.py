"""Nodes that keep their data in a log."""

import os
import shutil
import subprocess

import harness
from lab.programs import program
from three_nodes_test import Workload


class LogEngine(harness.SystemTest):
    def test_nodes_are_killed_and_stopped_and_whatever_was_acknowledged_is_there(self):
        self.kill_and_stop(self.cluster(storage__engine="log"))

    def test_nodes_that_send_before_their_syncs_lose_nothing_either(self):
        nodes = self.cluster(storage__engine="log", storage__send_before_sync="true")
        with nodes[0].connect() as client:
            trace = client.call("kv.put", "traced", "value", {"trace": True})[b"trace"]
        self.assertEqual([step[b"what"] for step in trace[:5]], [
            b"writes to its disk", b"syncs its disk", b"is sent the write", b"is sent the write", b"has answered"])
        self.kill_and_stop(nodes)

    def test_a_killed_node_that_sends_before_its_syncs_keeps_its_contexts_short(self):
        node, _ = self.cluster(2, storage__engine="log", storage__send_before_sync="true")  # a peer confirms its actors
        lengths = set()
        for _ in range(3):
            with node.connect() as client:
                lengths.add(len(client.put("key", "value", context=client.get("key")[b"context"])[b"context"]))
            node.kill()
            node.start("ready:")
        self.assertEqual(len(lengths), 1)

    def test_a_node_says_where_sending_before_the_sync_has_no_effect(self):
        self.lone_node(storage__engine="sqlite", storage__send_before_sync="true").wait_for("has no effect")

    def test_a_node_stops_when_its_data_directory_is_deleted(self):
        nodes = self.cluster(storage__engine="log")
        while (data := nodes[2].directory / "data").exists():  # the node may create a file meanwhile
            shutil.rmtree(data, ignore_errors=True)
        with nodes[0].connect() as client:
            client.put("key", "value")
            self.wait_until(lambda: not nodes[2].runs())
            self.assertEqual(client.value("key"), b"value")
        self.assertIn(str(nodes[2].directory / "data"), nodes[2].log_text().splitlines()[-1])

    def test_an_idle_node_stops_when_its_data_directory_is_moved(self):
        nodes = [self.lone_node(engine, storage__engine=engine) for engine in ("log", "sqlite")]
        for node in nodes:
            (node.directory / "data").rename(node.directory / "moved")
        for node in nodes:
            self.assertEqual(node.process.wait(harness.PATIENCE), 1)
            self.assertIn("while the node was running", node.log_text().splitlines()[-1])

    def test_the_status_shows_the_usage_of_every_node(self) -> None:
        with self.cluster(storage__engine="log")[0].connect() as client:
            def usage(field: bytes) -> list[int]:
                return [member.get(b"usage", {}).get(field, 0) for member in client.call("cluster.status")[b"members"]]

            for key in range(10):
                client.put(f"key{key}", "value")
            self.wait_until(lambda: usage(b"keys") == [10, 10, 10])
            for field in b"data_bytes", b"disk_free_bytes", b"memory_bytes", b"index_capacity", b"uptime_seconds":
                self.wait_until(lambda: all(usage(field)))

    def kill_and_stop(self, nodes):
        def is_linked(node):
            with node.connect() as client:
                return client.call("node.stats")[b"peer_links"] >= len(nodes) - 1

        load = Workload(nodes, connections=8)
        self.addCleanup(load.finish)
        for life in range(6):
            self.wait_until(lambda: all(map(is_linked, nodes)), "any two nodes can form a quorum")
            harness.wait_for_more(1000, lambda: len(load.acknowledged), unless=lambda: load.failures)
            load.kill(nodes[life % 3])
            load.start(nodes[life % 3])
        load.finish()
        self.assertEqual(load.failures, [])
        self.assertGreater(len(load.acknowledged), 100)
        for node in nodes:
            self.assertTrue((node.directory / "data/starling.log").is_dir())
            self.assertEqual(node.stop(), 0)
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_for("ready:")
        with nodes[0].connect() as client:
            for key, value in load.acknowledged.items():
                self.assertEqual(client.value(key), value.encode())

    def test_a_stopped_node_is_converted_and_back_and_goes_on_with_all_it_has(self):
        node = self.lone_node(storage__engine="sqlite")
        with node.connect() as client:
            for i in range(200):
                client.put(f"key-{i}", f"value-{i}")
        for engine, file in (("log", "starling.log"), ("sqlite", "starling.db")):
            self.assertIn("in use", self.convert(node, engine).stderr)
            self.assertEqual(node.stop(), 0)
            converted = self.convert(node, engine)
            self.assertEqual((converted.returncode, converted.stderr), (0, ""))
            self.assertIn("rows", converted.stdout)
            self.assertTrue((node.directory / "data" / file).exists())
            node.start()
            node.wait_for("ready:")
            with node.connect() as client:
                self.assertEqual([client.value(f"key-{i}") for i in range(200)], [b"value-%d" % i for i in range(200)])
                client.put("key-0", "value-0", context=client.get("key-0")[b"context"])

    def test_the_room_of_deleted_values_comes_back_though_nothing_more_is_written(self):
        node = self.lone_node(storage__engine="log")
        with node.connect() as client:
            for number in range(60):
                client.put(f"key {number}", os.urandom(4 << 20))
            for number in range(60):
                client.call("kv.delete", f"key {number}", {})
        self.wait_until(lambda: len(list(node.directory.glob("data/starling.log/segment-*"))) <= 3)

    def test_kvbench_forgets_writes_in_a_log_and_creates_no_database(self):
        first, second = self.cluster(2, storage__engine="log")
        with first.connect() as client:
            for i in range(50):
                client.put(f"key-{i}", "value", w="all")
        second.stop()
        for directory, works in (second.directory / "data", True), (second.directory, False):
            done = subprocess.run([program("kvbench"), "forget", "--dir", directory, "--writes", "3"],
                                  capture_output=True, text=True, timeout=harness.PATIENCE)
            self.assertEqual(done.stdout == "3 writes forgotten\n", works, done.stderr)
            self.assertFalse((directory / "starling.db").exists())
        second.start("ready:")

    def convert(self, node, engine):
        return subprocess.run([harness.KVNODE, "--node.data_dir", node.directory / "data", "--convert-storage", engine],
                              capture_output=True, text=True, timeout=harness.PATIENCE)


if __name__ == "__main__":
    harness.main()
