"""Today's Python locks and backups work with nodes without watch, lock queue, receipts, collections or compression."""

import sys
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import programs
import two_releases
from two_releases import RELEASED, TODAY

sys.path.insert(0, str(programs.ROOT / "src/python"))
import starling  # noqa: E402


class OlderNodes(two_releases.TwoReleases):
    def check_locks(self, node):
        client = self.enterContext(starling.Client(node.settings["listen.client"], timeout=60))
        tokens = []

        def take(_):
            with client.lock("job") as lock:
                self.assertFalse(client.lock("job", wait=0.02).acquire())
                tokens.append(lock.token)

        with ThreadPoolExecutor(3) as threads:
            list(threads.map(take, range(6)))
        self.assertEqual(tokens, sorted(set(tokens)))
        with self.assertRaisesRegex(starling.LockError, "LOCK_LOST"), client.lock("job", ttl=600) as lock:
            self.assertFalse(lock.wait_lost(0.05))
            client.atomic_delete("job")
            self.assertTrue(lock.wait_lost(60))
        with mock.patch("starling._claim.Claim._give_session_back", side_effect=[KeyboardInterrupt, None]):
            self.assertRaises(KeyboardInterrupt, client.lock("job").acquire)
        self.assertFalse(client.atomic_get("job").found)
        self.assertRaisesRegex(starling.Refused, "UNSUPPORTED", next, client.atomic_watch("job"))

    def test_locks_poll_until_the_upgrade_is_finished(self):
        node = self.cluster(release=RELEASED)[0]
        self.check_locks(node)
        node.go_on_with(TODAY)
        self.check_locks(node)

    def test_backups_and_restores_say_that_they_drop_receipts(self):
        old, new = self.lone_node("old", release=RELEASED), self.lone_node("new")
        for node in old, new:
            self.kvcli(TODAY, node, "atomic", "put", node.name, "v")
        self.assertIn("receipts of atomic keys are NOT", self.run_kvcli(TODAY, old, "backup", self.root / "a").stderr)
        self.assertNotIn("receipts", self.run_kvcli(TODAY, new, "backup", self.root / "b").stderr)
        self.kvcli(RELEASED, old, "backup", "verify", self.root / "a")
        self.assertIn("newer kvcli", self.run_kvcli(RELEASED, old, "restore", self.root / "b", code=2).stderr)
        self.assertNotIn("receipts", self.run_kvcli(TODAY, new, "restore", self.root / "a").stderr)
        self.assertIn("receipts of atomic keys were NOT", self.run_kvcli(TODAY, old, "restore", self.root / "b").stderr)
        for node, key in (old, "new"), (new, "old"):
            self.assertEqual(self.kvcli(TODAY, node, "atomic", "get", key), "v\n")

    def test_compression_waits_for_the_upgrade_and_never_reaches_older_programs(self) -> None:
        old, node = self.lone_node("old", release=RELEASED), self.lone_node("new", release=RELEASED)
        node.go_on_with(TODAY)
        value = b"text " * 2000
        for kind in "kv", "atomic":
            node.call(f"{kind}.put", "k", value, {"bucket": "before " + kind})
        refused = self.run_kvcli(TODAY, node, "bucket", "set", "b", "--compression", "none", code=1)
        self.assertIn("upgrade finish", refused.stderr)
        self.kvcli(TODAY, node, "backup", self.root / "before")
        self.kvcli(RELEASED, old, "backup", "verify", self.root / "before")
        self.kvcli(TODAY, node, "cluster", "upgrade", "finish", "--yes")
        node.call("bucket.set", "then", {"conflicts": "latest"})
        for name, release in ("today", TODAY), ("released", RELEASED):
            node.call("kv.put", name, value, {"bucket": "then"})
            self.kvcli(release, node, "backup", self.root / name)
            self.kvcli(release, old, "restore", self.root / name)
            self.assertEqual(old.call("kv.get", name, {"bucket": "then"})[b"values"], [value])
        self.assertIn("newer kvcli", self.run_kvcli(RELEASED, old, "restore", self.root / "today", code=2).stderr)
        sizes = [bucket[b"bytes"] for bucket in node.call("bucket.list")[b"buckets"]]
        self.assertEqual([size > len(value) for size in sizes], [True, True, False])

    def test_older_programs_refuse_redis_collections(self) -> None:
        old, new = self.lone_node("old", release=RELEASED), self.lone_node("new")
        new.call("backup.atomic_put", "cart", b"\x01a", {"type": "set"})
        backup, export = self.root / "backup", self.root / "export"
        for words in ("backup", backup), ("export",), ("export", "-b", ""), ("atomic", "get", "cart"):
            self.assertRegex(self.run_kvcli(RELEASED, new, *words, code=1).stderr, "Redis set.*newer kvcli")
        self.kvcli(TODAY, new, "backup", backup)
        self.kvcli(TODAY, new, "export", export)
        self.assertIn("newer kvcli", self.run_kvcli(RELEASED, old, "restore", backup, code=2).stderr)
        self.assertIn("redis_type", self.run_kvcli(RELEASED, old, "import", export, code=1).stderr)
        for words in ("restore", backup), ("import", export):
            self.assertIn("cannot store Redis collections", self.run_kvcli(TODAY, old, *words, code=1).stderr)
        self.kvcli(RELEASED, old, "atomic", "get", "cart", code=3)


if __name__ == "__main__":
    two_releases.main()
