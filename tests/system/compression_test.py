"""Values are compressed on disk, between nodes and in backups, and clients see only the originals."""

import json
import os
import urllib.request
from typing import Any

import harness
from cli_test import Cli
from redis_harness import RespClient

TEXT = json.dumps([{"id": i, "name": f"item {i * i}", "in_stock": True} for i in range(2000)]).encode()
FILM = TEXT * 85  # a large value
ALL = {"w": "all", "timeout_ms": 60_000}


def http(node: harness.Node, verb: str, path: str, body: bytes | None = None) -> bytes:
    url = f"http://{node.settings['listen.http']}{path}"
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"}, method=verb)
    with urllib.request.urlopen(request, timeout=harness.PATIENCE) as response:
        return bytes(response.read())


def stored(node: harness.Node, backup_format: int = 4) -> dict[bytes, bytes]:
    """Returns the states of the plain keys and chunks."""
    states = {}
    for partition in range(4):
        options: dict[str, Any] = {"format": backup_format}
        while options.get("cursor") != b"":
            page = node.call("backup.read", partition, options)
            states.update({key: b"".join(parts) for key, parts, _ in page[b"items"]})
            options["cursor"] = page[b"cursor"]
    return states


class Compression(harness.SystemTest):
    def node(self, name: str, **settings: Any) -> Any:
        return super().node(name, cluster__partitions=4, listen__http=f"127.0.0.1:{next(harness.PORTS)}", **settings)

    def fill(self, node: harness.Node) -> None:
        http(node, "PUT", "/v1/kv/typed?timeout=60s", TEXT)
        node.call("kv.put", "plain", TEXT, {"ttl_ms": 3_600_000, "replace": True})
        node.call("kv.touch", "plain", 7_200_000)
        node.call("atomic.put", "atomic", TEXT)
        Cli(node).text("put", "film", "-", stdin=FILM)

    def check(self, node: harness.Node, compressed: bool = True) -> None:
        self.assertTrue(http(node, "GET", "/v1/kv/film?timeout=60s") == FILM)
        for key in "typed", "plain":
            self.assertTrue(node.call("kv.get", key)[b"values"] == [TEXT])
        self.assertTrue(node.call("atomic.get", "atomic")[b"value"] == TEXT)
        self.assertTrue(node.call("atomic.scan", {})[b"items"][0][b"value"] == TEXT)
        self.assertEqual(Cli(node).text("atomic", "list").count("atomic"), 1)
        self.assertCountEqual(Cli(node).text("list").split(), ["typed", "plain", "film"])
        states = stored(node)
        self.assertEqual(TEXT not in states[b"\0plain"], compressed)
        self.assertEqual(sum(map(len, states.values())) < len(FILM) / 4, compressed)

    def back_up(self, node: harness.Node, name: str, *flags: str) -> int:
        """Returns the size of the backup."""
        Cli(node).text("backup", self.root / name, *flags)
        metadata = json.loads((self.root / name / "backup.json").read_text())
        self.assertGreaterEqual(metadata["starling_backup"], 4)
        return int(metadata["bytes"])

    def test_values_are_compressed_once_and_travel_so(self) -> None:
        first, *others = self.cluster(3, cluster__replicas=2)
        self.fill(first)
        metrics = [line for node in (first, *others) for line in http(node, "GET", "/metrics").splitlines()]
        sent = sum(float(line.split()[-1]) for line in metrics if line.startswith(b"starling_peer_sent_bytes_total"))
        self.assertTrue(0 < sent < len(FILM) / 2, sent)

        def written() -> int:
            return sum(member.get("usage", {}).get("written_bytes", 0)
                       for member in json.loads(Cli(first).run("-f", "json", "status").stdout)["members"])

        self.wait_until(lambda: written() > len(FILM))
        self.assertLess(written(), 1.5 * len(FILM))
        self.assertRegex(Cli(first).run("status").stdout, rb"Compression ratio ([4-9]|\d\d)\.")
        self.check(others[0])

    def test_backups_are_compressed_and_restore_into_either_setting(self) -> None:
        old, new, off = self.lone_node("old"), self.lone_node("new", storage__engine="sqlite"), self.lone_node("off")
        self.fill(old)
        self.assertIn(TEXT, stored(old, backup_format=3)[b"\0plain"])
        self.assertLess(self.back_up(old, "full"), len(FILM) / 4)
        self.assertLess((self.root / "full/atomic-keys").stat().st_size, len(TEXT) / 4)
        old.call("atomic.put", "atomic", TEXT)
        self.assertLess(self.back_up(old, "more", "--incremental", str(self.root / "full")), len(TEXT) / 4)
        http(off, "POST", "/v1/bucket/set", b'{"name": "", "compression": "none"}')
        for node in new, off:
            Cli(node).text("restore", self.root / "more")
            self.check(node, compressed=node is new)
        self.assertIn(b"4 keys were there", Cli(off).run("restore", self.root / "full", "--exact", "--yes").stderr)
        self.assertEqual(Cli(off).json("bucket", "list")["compression"], "zstd")

    def test_the_setting_covers_every_kind_of_value_and_is_restored(self) -> None:
        old, new = self.lone_node("old"), self.lone_node("new")
        self.assertRaisesRegex(Exception, "zstd", old.call, "bucket.set", "", {"compression": "gzip"})
        for setting in "none", "zstd":
            Cli(old).text("bucket", "set", setting, "--compression", setting)
            old.call("atomic.put", "k", TEXT, {"bucket": setting})
        self.assertEqual([one[b"bytes"] > len(TEXT) for one in old.call("bucket.list")[b"buckets"]], [True, False])
        Cli(old).text("bucket", "set", "", "--compression", "none")
        self.fill(old)
        self.assertGreater(self.back_up(old, "full"), len(FILM) + 4 * len(TEXT))
        Cli(new).text("restore", self.root / "full")
        for node in old, new:
            self.check(node, compressed=False)
            self.assertEqual(node.call("bucket.list")[b"buckets"][0][b"compression"], b"none")

    def test_a_redis_collection_keeps_its_type(self) -> None:
        port = next(harness.PORTS)
        node = self.lone_node(listen__redis=f"127.0.0.1:{port}")
        redis = RespClient(port)
        self.addCleanup(redis.close)
        self.assertEqual([redis("HSET", "h", field, TEXT) for field in "ab"], [b":1", b":1"])
        self.assertLess(node.call("bucket.list")[b"buckets"][0][b"bytes"], len(TEXT))
        self.assertLess(self.back_up(node, "full"), len(TEXT))
        redis("DEL", "h")
        Cli(node).text("restore", self.root / "full", "--replace", "--yes")
        self.assertTrue(redis("HVALS", "h") == [b"$ " + TEXT] * 2)

    def test_a_retry_is_one_write_although_the_setting_changes(self) -> None:
        node = self.lone_node()
        context = node.call("kv.get", "read")[b"context"]
        for setting, retry in ("none", {}), ("zstd", {}), ("zstd", {"retry_age_ms": 1}):
            node.call("bucket.set", "", {"compression": setting})
            for key, options in ("blind", {}), ("read", {"context": context}):
                self.assertEqual(node.call("kv.put", key, TEXT, {"request_id": 7, **options, **retry})[b"siblings"], 1)

    def test_limits_and_pages_count_original_bytes(self) -> None:
        node = self.lone_node()
        for letter in b"a", b"b":
            node.call("kv.put", "k", letter * (8 << 20), ALL)
        self.assertRaisesRegex(Exception, "TOO_MANY_SIBLINGS", node.call, "kv.put", "k", TEXT)
        for kind in "kv", "atomic":
            for number in range(12):
                node.call(f"{kind}.put", str(number), bytes(1 << 20), {"bucket": kind})
            self.assertLessEqual(len(node.call(f"{kind}.scan", {"bucket": kind})[b"items"]), 4)

    def test_a_restore_refuses_damaged_and_oversized_states(self) -> None:
        node = self.lone_node()
        node.call("kv.put", "k", bytes(8 << 20), ALL)
        state = stored(node)[b"\0k"]
        value = state[state.index(b"\x28\xb5\x2f\xfd") - 10:]  # with its length and hash

        def restore(*values: bytes) -> None:
            actor, count = os.urandom(8), bytes([len(values)])
            siblings = b"".join(actor + bytes([n, 4, 0, 0, 0]) + one for n, one in enumerate(values, 1))
            node.call("backup.write", b"\0copy", b"\1\1" + actor + count + count + siblings, ALL)

        self.assertRaisesRegex(Exception, "damaged", restore, value[:2] + bytes(8) + value[10:])
        self.assertRaisesRegex(Exception, "size limit", restore, *[value] * 100)
        restore(value)
        self.assertTrue(node.call("kv.get", "copy")[b"values"] == [bytes(8 << 20)])


if __name__ == "__main__":
    harness.main()
