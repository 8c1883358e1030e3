"""Deleted values and key names leave every file of every node: on command, and within the bound without one."""

import concurrent.futures
import itertools
import json
import re
import shutil
import subprocess
import time
import urllib.request

import harness
from cli_test import KVCLI, Cli
from redis_harness import RespClient

MARK = re.compile(rb"<gone:([a-z-]+):")
# Compresses well, and leaves the mark before it as a literal.
PADDING = b"." * 600
UNAVAILABLE = 5
BOUND_S = 360


def mark(kind, number):
    return b"<gone:%s:%x>" % (kind.encode(), number)


def kinds_in_files(nodes):
    """Returns a file for each kind of mark that is in the nodes' directories or logs."""
    found = {}
    for node in nodes:
        log = b"".join(line for line in node.log.read_bytes().splitlines() if b"audit" not in line)  # it names buckets
        found.update({kind.decode(): "the log" for kind in MARK.findall(log)})
        for path in node.data.rglob("*"):
            try:
                found.update({kind.decode(): str(path) for kind in MARK.findall(path.read_bytes())})
            except (FileNotFoundError, IsADirectoryError):
                pass
    return found


def erase(cli):
    return subprocess.run([KVCLI, "-f", "json", "reclaim", "--erase"], env=cli.environment, capture_output=True,
                          timeout=900)


def metric(node, name):
    with urllib.request.urlopen(f"http://{node.settings['listen.http']}/metrics") as answer:
        return float(re.search(rf"^{name}\S* (\S+)$", answer.read().decode(), re.MULTILINE)[1])


class Data:
    """Marked data of every kind, in a cluster."""

    KINDS = {"key", "value", "overwritten", "expired-key", "expired", "atomic-key", "atomic", "atomic-overwritten",
             "collection", "item-key", "item", "large-key", "large", "element", "swapped", "field", "hinted-key",
             "hinted", "bucket", "cleared"}

    def __init__(self, nodes, count):
        self.nodes, self.node, self.numbers = nodes, nodes[0], range(count)
        self.cli = Cli(self.node)
        self.redis = RespClient(int(self.node.settings["listen.redis"].rpartition(":")[2]))

    def write(self):
        call, redis = self.node.call, self.redis
        for i in self.numbers:
            call("kv.put", mark("key", i), mark("value", i) + PADDING)
            call("kv.put", f"kept{i}", mark("overwritten", i) + PADDING)
            call("kv.put", mark("expired-key", i), mark("expired", i) + PADDING, {"ttl_ms": 2000})
            call("atomic.put", mark("atomic-key", i), mark("atomic", i) + PADDING)
            call("atomic.put", f"kept{i}", mark("atomic-overwritten", i) + PADDING)
            call("item.put", mark("collection", i % 7), mark("item-key", i), mark("item", i) + PADDING)
            call("kv.put", f"key{i}", mark("cleared", i) + PADDING, {"bucket": mark("bucket", 0)})
            redis("RPUSH", f"list{i % 20}", mark("element", i))
            redis("SET", f"string{i}", mark("swapped", i))
            redis("HSET", f"hash{i % 20}", mark("field", i), "", "kept", "")
        for i in range(20):
            redis("RPUSH", f"list{i}", "kept")
        for i in range(2):
            self.cli.text("put", mark("large-key", i), "-", stdin=(mark("large", i) + PADDING * 500) * 32)
        absent = self.nodes[-1]
        absent.kill()
        for i in self.numbers:
            call("kv.put", mark("hinted-key", i), mark("hinted", i) + PADDING, {"sloppy": True, "w": 3})

    def remove(self):
        call, redis = self.node.call, self.redis
        for i in self.numbers:
            call("kv.delete", mark("hinted-key", i))
        self.nodes[-1].start("ready:")
        for i in self.numbers:
            call("kv.delete", mark("key", i))
            call("kv.put", f"kept{i}", b"plain", {"replace": True})
            call("atomic.delete", mark("atomic-key", i))
            call("atomic.put", f"kept{i}", b"atomic")
            call("item.delete", mark("collection", i % 7), mark("item-key", i))
            redis("LPOP", f"list{i % 20}")
            redis("GETSET", f"string{i}", "kept")
            redis("HDEL", f"hash{i % 20}", mark("field", i))
        for i in range(2):
            self.cli.text("delete", mark("large-key", i))
        call("kv.upload_abort", call("kv.upload_begin", "aborted")[b"upload"])
        self.cli.text("bucket", "clear", mark("bucket", 0), "--yes")

    def check_kept(self):
        redis = self.redis
        for i in self.numbers:
            assert self.node.call("kv.get", f"kept{i}", {"r": "all"})[b"values"] == [b"plain"]
            assert self.node.call("atomic.get", f"kept{i}")[b"value"] == b"atomic"
            assert redis("GET", f"string{i}") == b"$ kept"
            assert redis("LRANGE", f"list{i % 20}", "0", "-1") == [b"$ kept"]
        redis.close()


class Erasure(harness.SystemTest):
    def node(self, name, **settings):
        ports = {f"listen.{port}": f"127.0.0.1:{next(harness.PORTS)}" for port in ("http", "redis")}
        return super().node(f"{name}-{next(harness.PORTS)}", cluster__partitions=16, **ports, **settings)

    def on_command(self, nodes, compression):
        for bucket in "", "redis0":
            nodes[0].call("bucket.set", bucket, {"compression": compression})
        data = Data(nodes, 150)
        data.write()
        self.assertEqual(set(kinds_in_files(nodes)), Data.KINDS)
        data.remove()
        done = erase(data.cli)
        self.assertEqual((done.returncode, kinds_in_files(nodes)), (0, {}), (done.stdout, done.stderr))
        result = json.loads(done.stdout)
        self.assertTrue(result["complete"])
        self.assertGreaterEqual(metric(nodes[0], "starling_erased_until_seconds"), result["ordered_ms"] / 1000 - 1)
        self.assertRegex(data.cli.text("status"), "deleted before .* is erased from the disks")
        self.wait_until(lambda: data.cli.json("status")["erasure"]["delays"] == [])
        data.check_kept()

    def without_command(self, nodes):
        data = Data(nodes, 20)
        data.write()
        self.assertEqual(set(kinds_in_files(nodes)), Data.KINDS)
        data.remove()
        removed = time.time()
        self.wait_until(lambda: metric(nodes[0], "starling_erased_until_seconds") >= removed, patience=BOUND_S)
        self.assertEqual(kinds_in_files(nodes), {})
        self.assertEqual(metric(nodes[0], "starling_erasure_overdue_seconds"), 0)
        data.check_kept()

    def with_a_member_down(self, nodes):
        cli, absent = Cli(nodes[0]), nodes[-1]
        nodes[0].call("kv.put", "key", mark("value", 0), {"w": "all"})
        absent.kill()
        nodes[0].call("kv.put", "key", b"new", {"replace": True})
        done = erase(cli)
        result = json.loads(done.stdout)
        self.assertEqual((done.returncode, result["complete"]), (UNAVAILABLE, False))
        self.assertEqual(result["delays"][0]["waits_for"], "down")
        self.assertIn(absent.name, result["delays"][0]["text"])
        self.assertEqual((kinds_in_files(nodes[:-1]), set(kinds_in_files([absent]))), ({}, {"value"}))
        absent.start("ready:")
        self.assertEqual((erase(cli).returncode, kinds_in_files(nodes)), (0, {}))

    def after_a_conversion(self, node):
        node.call("kv.put", "key", mark("value", 0))
        node.stop()
        subprocess.run([*node.command(), "--convert-storage", "sqlite"], check=True, capture_output=True)
        node.start("ready:").call("kv.put", "key", b"new", {"replace": True})
        self.assertEqual((erase(Cli(node)).returncode, kinds_in_files([node])), (0, {}))

    def after_leaving(self, nodes):
        for i in range(100):
            nodes[0].call("kv.put", mark("key", i), mark("value", i))
        self.assertEqual(set(kinds_in_files(nodes[-1:])), {"key", "value"})
        Cli(nodes[0]).text("cluster", "leave", nodes[-1].name, "--wait")
        self.wait_until(lambda: not nodes[-1].runs())
        self.assertEqual(kinds_in_files(nodes[-1:]), {})
        self.assertEqual(len(Cli(nodes[0]).text("list").split()), 100)

    def after_a_snapshot_returns(self, nodes):
        cli, last = Cli(nodes[0]), nodes[-1]
        nodes[0].call("kv.put", "key", mark("value", 0), {"w": "all"})
        last.stop()
        shutil.copytree(last.data, last.directory / "snapshot")
        last.start("ready:").call("kv.put", "key", b"new", {"replace": True})
        self.assertEqual(erase(cli).returncode, 0)
        last.stop()
        shutil.rmtree(last.data)
        shutil.copytree(last.directory / "snapshot", last.data)
        harness.start_restored(last)

        def erased_ms():
            return json.loads(cli.run("-f", "json", "status").stdout)["erasure"]["erased_ms"]

        self.wait_until(lambda: erased_ms() is None, every=0.05)
        self.wait_until(erased_ms)
        self.assertEqual(kinds_in_files(nodes), {})

    def with_repeated_orders(self, node):
        node.call("kv.put", "key", mark("value", 0))
        node.call("kv.put", "key", b"new", {"replace": True})
        numbers = itertools.count()

        def order_again():
            key = f"short-lived {next(numbers)}"
            node.call("atomic.put", key, b"")
            node.call("atomic.delete", key)
            node.call("cluster.erase")
            return not kinds_in_files([node])

        self.wait_until(order_again, every=5, patience=BOUND_S)

    def at_a_linked_site(self, west, east):
        Cli(east).text("link", "add", "west", f"127.0.0.1:{west.client[1]}")
        west.call("atomic.put", mark("atomic-key", 0), mark("atomic", 0))
        self.wait_until(lambda: "atomic" in kinds_in_files([east]))
        west.call("atomic.delete", mark("atomic-key", 0))
        self.wait_until(lambda: not east.call("atomic.scan", {})[b"items"])
        self.assertEqual((erase(Cli(east)).returncode, kinds_in_files([east])), (0, {}))

    def test_erasure(self):
        """The cases run side by side, because each waits minutes for the records of its deletes."""
        cases = {"member down": (self.with_a_member_down, self.cluster()),
                 "leaving": (self.after_leaving, self.cluster(4)),
                 "snapshot": (self.after_a_snapshot_returns, self.cluster()),
                 "repeated orders": (self.with_repeated_orders, self.lone_node()),
                 "linked site": (self.at_a_linked_site, self.lone_node(), self.lone_node()),
                 "conversion": (self.after_a_conversion, self.lone_node())}
        for engine in "log", "sqlite":
            nodes = self.cluster(4, storage__engine=engine, erasure__within=f"{BOUND_S}s")
            cases[f"no command, {engine}"] = (self.without_command, nodes)
            for compression in "none", "zstd":
                nodes = self.cluster(4, storage__engine=engine)
                cases[f"command, {engine}, {compression}"] = (self.on_command, nodes, compression)
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            for name, outcome in [(name, pool.submit(*case)) for name, case in cases.items()]:
                with self.subTest(name):
                    outcome.result()


if __name__ == "__main__":
    harness.main()
