"""Listing, counting and deleting many keys with kvcli, against real nodes."""

import json
import os
import pty
import signal
import subprocess
import urllib.request

import harness
from cli_test import ERROR, KVCLI, OK, UNAVAILABLE, USAGE, Cli
from lab.counters import named_counter


class Listing(harness.SystemTest):
    def fill(self, keys: int) -> None:
        lines = "".join(f"k{number}\tv\n" for number in range(keys))
        self.cli.text("-b", "b", "-w", "all", "mput", "--blind", "-", stdin=lines.encode())

    def count(self, *words: str) -> int:
        return int(self.cli.text("count", *words))

    def sizes(self, field: str) -> dict[str, int]:
        buckets = map(json.loads, self.cli.text("-f", "json", "bucket", "list").splitlines())
        return {bucket["name"]: bucket[field] for bucket in buckets}

    def start_clear(self, answer: bytes) -> "subprocess.Popen[bytes]":
        """Runs `bucket clear b` at a terminal, and types the answer."""
        keyboard, terminal = pty.openpty()
        for descriptor in (keyboard, terminal):
            self.addCleanup(os.close, descriptor)
        os.write(keyboard, answer)
        return self.enterContext(subprocess.Popen([KVCLI, "-t", "60s", "bucket", "clear", "b"], stdin=terminal,
                                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                                  env=self.cli.environment))

    def test_every_kind_of_key_is_counted_and_deleted(self) -> None:
        node = self.lone_node()
        self.cli = Cli(node)
        self.cli.text("-b", "b", "put", "p:large", "-", stdin=bytes(9 << 20))
        with node.connect() as client:
            for key in (b"p:\xff\0\n", "p:siblings", "p:siblings", "other"):
                client.call("kv.put", key, "v", {"bucket": "b"})
            for key in ("p:lock", "counter"):
                client.call("atomic.put", key, "1", {"bucket": "b"})
            client.put("p:elsewhere", "v")
        self.assertEqual(self.sizes("keys"), {"": 1, "b": 6})
        self.assertAlmostEqual(self.sizes("bytes")["b"], 9 << 20, delta=2000)
        self.assertEqual([self.count(), self.count("b"), self.count("-b", "b", "--atomic"),
                          self.count("-b", "b", ""), self.count("b", "--prefix", "p:")], [1, 4, 6, 1, 3])
        self.assertEqual(self.cli.text("complete", "--", "bucket", "clear", "").split(), ["b"])

        done = self.cli.run("-b", "b", "delete", "--prefix", "p:", "--yes")
        self.assertEqual(done.stdout, b'Deleted 3 keys with prefix "p:" in bucket "b"\n')
        self.assertIn(b"atomic keys are left out (1)", done.stderr)
        self.assertEqual(self.cli.json("-b", "b", "delete", "--prefix", "p:", "--atomic", "--yes")["deleted"], 1)
        self.assertEqual(self.cli.text("shell", stdin=b"bucket clear b --yes\ncount b --atomic\n"),
                         'Deleted 2 keys in bucket "b"\n0\n')
        self.assertEqual(self.sizes("keys"), {"": 1})
        self.assertEqual(self.cli.json("bucket", "clear", "", "--yes")["deleted"], 1)

    def test_nothing_is_deleted_without_confirmation(self) -> None:
        self.cli = Cli(self.lone_node())
        self.fill(3)
        for words in (["--prefix", "", "--yes"], ["--prefix=", "--yes"], ["--prefix", "k"], [], ["k1", "--dry-run"],
                      ["k1", "--prefix", "k", "--yes"], ["k1", "--atomic"], ["--prefix", "k", "--context", "AA=="]):
            self.cli.text("-b", "b", "delete", *words, code=USAGE, stdin=b"yes\n")
        self.cli.text("-b", "b", "bucket", "clear", "--yes", code=USAGE)
        self.assertRegex(self.cli.text("bucket", "clear", "b", "--dry-run", "--yes"), 'Would delete 3 keys .*"k1"')
        for answer, code, left in ((b"no\n", ERROR, 3), (b"yes\n", OK, 0)):
            clear = self.start_clear(answer)
            self.assertIn(b'deletes 3 keys in bucket "b"', clear.communicate()[1])
            self.assertEqual((clear.returncode, self.count("b")), (code, left))

    def test_no_values_travel_between_nodes(self) -> None:
        addresses = [f"127.0.0.1:{next(harness.PORTS)}" for _ in range(3)]
        nodes = [self.node(f"n{i}", cluster__init="false", listen__http=at).start() for i, at in enumerate(addresses)]
        self.cli = Cli(*nodes)
        self.cli.text("cluster", "init", *(node.peer for node in nodes))
        for node in nodes:
            node.wait_for("ready:")

        def get(address: str, path: str) -> str:
            with urllib.request.urlopen(f"http://{address}{path}", timeout=harness.PATIENCE) as answer:
                return answer.read().decode()

        def sent() -> float:
            return sum(float(line.split()[-1]) for at in addresses for line in get(at, "/metrics").splitlines()
                       if line.startswith("starling_peer_sent_bytes_total"))

        for number in range(8):
            self.cli.text("-b", "b", "-w", "all", "put", f"k{number}", "-", stdin=os.urandom(1_000_000))
            self.cli.text("-b", "b", "atomic", "put", f"a{number}", "-", stdin=os.urandom(1_000_000))
        self.wait_until(lambda: self.sizes("bytes")["b"] >= 16_000_000)
        before = sent()
        self.assertGreater(before, 32_000_000)
        self.assertEqual(len(self.cli.text("-b", "b", "list").split()), 8)
        self.assertEqual(self.cli.text("-b", "b", "-f", "json", "atomic", "list").count('"version"'), 8)
        self.assertTrue(json.loads(get(addresses[0], "/v1/kv?bucket=b&keys=1&timeout=60s"))["items"])
        self.assertEqual(self.cli.json("bucket", "clear", "b", "--yes")["deleted"], 16)
        self.assertLess(sent() - before, 2_000_000)

    def test_a_backup_and_an_export_read_each_value_at_one_replica(self) -> None:
        nodes = self.cluster(3, storage__cache="4MiB")
        self.cli = Cli(*nodes)
        self.cli.text("-w", "all", "put", "large", "-", stdin=os.urandom(9_000_000))
        with nodes[0].connect() as client:
            for number in range(18):
                client.call("kv.put", f"k{number}", os.urandom(500_000), {"w": 3})
                client.call("atomic.put", f"k{number}", os.urandom(500_000))

        def read() -> int:
            """Returns the bytes that the nodes have read from files, cached or not."""
            return sum(named_counter(node.process.pid, "io", "rchar") for node in nodes)

        for command in ("backup", "export"):
            before = read()
            self.cli.text(command, str(self.root / command))
            self.assertLess(read() - before, 1.25 * 27_000_000, command)

    def test_a_clear_finds_keys_that_only_one_replica_has(self) -> None:
        nodes = self.cluster(3)
        for node in nodes[:2]:
            node.kill()
        with nodes[2].connect() as client:
            client.call("kv.mput", [[f"k{number}", "v"] for number in range(100)], {"bucket": "b", "w": 1})
        nodes[2].kill()
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_for("ready:")
        self.cli = Cli(nodes[0])
        self.assertEqual(self.cli.json("bucket", "clear", "b", "--yes")["deleted"], 100)

    def test_default_quorums_hide_no_key_from_a_count_or_a_clear(self) -> None:
        first, _, behind = self.cluster(3, quorum__read="one", handoff__max_hints=1, repair__rate="64KiB")
        behind.stop()
        with first.connect() as client:
            client.call("kv.mput", [[f"k{number}", os.urandom(20_000)] for number in range(400)], {"bucket": "b"})
        behind.start("ready:")
        self.cli = Cli(behind)
        self.assertEqual(self.count("b"), 400)
        first.stop()
        self.assertEqual(self.cli.json("bucket", "clear", "b", "--yes")["deleted"], 400)
        self.cli.text("bucket", "set", "b", "-w", "one")  # now the stopped node may have the only copy of a key
        self.cli.text("--timeout", "2s", "bucket", "clear", "b", "--yes", code=UNAVAILABLE)
        self.assertEqual(self.count("b", "-r", "quorum"), 0)

    def test_a_clear_stops_at_ctrl_c_and_outlasts_a_node(self) -> None:
        nodes = self.cluster(3)
        self.cli = Cli(*nodes)
        self.fill(30_000)
        clear = self.start_clear(b"yes\n")
        self.wait_until(lambda: self.sizes("keys")["b"] < 30_000, every=0.01)
        clear.send_signal(signal.SIGINT)
        output, errors = clear.communicate()
        left = self.count("b")
        self.assertEqual((clear.returncode, int(output.split()[1])), (ERROR, 30_000 - left))
        self.assertIn(b"repeat the command", errors)

        clear = self.start_clear(b"yes\n")
        self.wait_until(lambda: self.sizes("keys").get("b", 0) < left, every=0.01)
        nodes[0].kill()
        self.assertEqual((clear.wait(), self.count("b")), (OK, 0))
        nodes[1].kill()
        self.assertEqual(self.cli.text("--timeout", "2s", "count", "b", code=UNAVAILABLE), "")


if __name__ == "__main__":
    harness.main()
