"""Exact restores undo mistakes, incremental backups form chains, and the cluster knows the age of its last backup."""

import json
import os
import pathlib
import re
import subprocess
import urllib.request
from typing import Any

import harness
import secured

HOUR = 3_600_000


class Repairs(secured.SecuredTest):
    def start(self, name: str, **settings: str) -> Any:
        return self.node(name, secured=False, cluster__partitions=4, **settings).start("ready:")

    def cli(self, node: Any, *words: object, code: int = 0) -> Any:
        return self.run_kvcli("-n", node.address, "--timeout", "30s", *words, code=code, input="")

    def content(self, node: Any) -> list[str]:
        """Returns all keys with their values and deadlines, and the bucket defaults."""
        lines = [{**line, "atomic_version": "atomic_version" in line, "values": sorted(line["values"])}
                 for line in map(json.loads, self.cli(node, "export").stdout.splitlines()) if "key" in line]
        return sorted(map(str, lines + node.call("bucket.list", {"defaults_only": True})[b"buckets"]))

    def restore(self, node: Any, *words: object) -> dict[str, int]:
        """Returns the counts of a restore, after a dry run that must predict them and change nothing."""
        before = self.content(node)
        predicted = self.cli(node, "-f", "json", "restore", *words, "--dry-run").stdout
        self.assertEqual(self.content(node), before)
        self.assertEqual(self.cli(node, "-f", "json", "restore", *words, "--yes").stdout, predicted)
        return {name: count for name, count in json.loads(predicted).items() if count and name != "restored"}

    def write(self, node: Any, keys: str, value: str, **options: object) -> None:
        """Sets a plain and an atomic key of each name."""
        for key in keys.split():
            node.call("kv.put", key, value, {"replace": True, **options})
            node.call("atomic.put", key, value, options)

    def delete(self, node: Any, key: str, **options: object) -> None:
        for method in ("kv.delete", "atomic.delete"):
            node.call(method, key, options)

    def test_an_exact_restore_undoes_mistakes_only_within_its_selection(self) -> None:
        node = self.start("node")
        self.write(node, "a1 a2 a3 a4 b1", "right", bucket="shop")
        for value in ("milk", "eggs"):
            node.call("kv.put", "cart", value, {"bucket": "shop"})
        self.cli(node, "backup", "saved")
        saved = self.content(node)
        node.call("bucket.set", "shop", {"ttl_ms": HOUR, "conflicts": "latest"})
        self.write(node, "a1 a5 b1 b2", "wrong", bucket="shop")
        self.write(node, "a2", "right", bucket="shop")
        self.delete(node, "a3", bucket="shop")
        self.write(node, "a6", "elsewhere")
        self.assertIn("ALL buckets", self.cli(node, "restore", "saved", "--exact", code=2).stderr)
        selection = ["saved", "--exact", "-b", "shop", "-b", "shop"]
        self.assertIn("2 keys would be created, 7 changed, 4 removed and 2 left",
                      self.cli(node, "restore", *selection, "--dry-run").stderr)
        self.assertEqual(self.restore(node, *selection, "--prefix", "a"),
                         {"created": 2, "changed": 4, "removed": 2, "unchanged": 2})
        self.assertEqual(self.restore(node, *selection, "--keep-defaults"),
                         {"changed": 3, "removed": 2, "unchanged": 8})
        self.assertIn("latest", str(self.content(node)))
        self.assertEqual(self.restore(node, "saved", "--exact"), {"removed": 2, "unchanged": 11})
        self.assertEqual(self.content(node), saved)
        self.delete(node, "a1", bucket="shop")
        self.write(node, "a2", "later", bucket="shop")
        self.assertEqual(self.restore(node, "saved", "--missing"), {"created": 2, "kept": 2, "unchanged": 7})

    def test_expired_values_get_a_new_life(self) -> None:
        node = self.start("node")
        self.write(node, "long", "saved", ttl_ms=9 * HOUR)
        for ttl_ms in (1_000, 10_000, 50_000):  # until the backup is faster
            self.write(node, "brief", "saved", ttl_ms=ttl_ms)
            self.cli(node, "backup", ttl_ms)
            if node.call("kv.exists", "brief"):
                break
        self.wait_until(lambda: not node.call("atomic.get", "brief")[b"found"])
        self.assertIn("add --missing", self.cli(node, "restore", ttl_ms, "--min-ttl", "1h", code=2).stderr)
        self.assertEqual(self.restore(node, ttl_ms, "--exact"), {"expired": 2, "unchanged": 2})
        self.assertEqual(self.restore(node, ttl_ms, "--exact", "--min-ttl", "1h"), {"created": 2, "unchanged": 2})
        for method in ("kv.get", "atomic.get"):
            self.assertAlmostEqual(node.call(method, "brief")[b"ttl_ms"], HOUR, delta=HOUR / 10)
        self.assertEqual(self.restore(node, ttl_ms, "--exact"), {"removed": 2, "unchanged": 2})
        self.assertEqual(self.restore(node, ttl_ms, "--exact", "--min-ttl", "never"), {"created": 2, "changed": 2})
        self.assertNotIn("expires_ms", str(self.content(node)))

    def test_a_chain_keeps_a_standby_equal_with_either_engine(self) -> None:
        standby = self.node("standby", secured=False, cluster__partitions=8).start("ready:")
        for engine in ("log", "sqlite"):
            node = self.start(engine, storage__engine=engine)
            self.write(node, "0 1 2 3 4", engine)
            self.cli(node, "backup", f"{engine}0")
            for day in (1, 2, 3):
                node.call("kv.touch", "4", day * HOUR)
                self.delete(node, str(day))
                self.write(node, f"{day - 1} new{day}", str(day))
                if day == 2:
                    node.kill()
                    node.start("ready:")
                told = self.cli(node, "backup", f"{engine}{day}", "--incremental", f"{engine}{day - 1}").stderr
                self.assertIn("5 keys (2 atomic)", told)
                self.assertIn(f"{8 + 2 * day} keys", self.run_kvcli("backup", "verify", f"{engine}{day}").stderr)
                self.write(standby, "0 stray", "local")
                self.restore(standby, f"{engine}{day}", "--exact")
                self.assertEqual(self.content(standby), self.content(node))

    def test_a_broken_chain_is_named_and_deletes_nothing(self) -> None:
        node = self.start("node")
        self.write(node, "a b c", "saved")
        self.cli(node, "backup", "full")
        self.cli(node, "backup", "next", "--incremental", "full")
        self.write(node, "later", "stays")
        before = self.content(node)
        self.assertIn("is a backup of cluster",
                      self.cli(self.start("other"), "backup", "new", "--incremental", "full", code=2).stderr)

        def refused(fault: str) -> None:
            for words in (["backup", "verify"], ["restore", "--exact", "--yes"]):
                self.assertIn(fault, self.cli(node, *words, "next", code=1).stderr)
            self.assertEqual(self.content(node), before)

        for name in ("full/partition-00001", "full/atomic-keys", "next/partition-00002"):
            sound = (self.root / name).read_bytes()
            (self.root / name).write_bytes(sound[:-1])
            refused(name)
            self.assertIn(name, self.run_kvcli("-n", node.address, "backup", name.split("-")[1], "--incremental",
                                               "next", code=1).stderr)
            (self.root / name).write_bytes(sound)
        self.cli(node, "backup", "00002", "--incremental", "next")
        metadata = self.root / "00002/backup.json"
        metadata.write_text(json.dumps({name: value for name, value in json.loads(metadata.read_text()).items()
                                        if name != "ended"}))
        self.assertIn("is unfinished", self.cli(node, "restore", "00002", "--exact", "--yes", code=1).stderr)
        self.assertIn("does not continue", self.cli(node, "backup", "00002", "--incremental", "full", code=2).stderr)
        self.assertIn("2 keys (1 atomic)", self.cli(node, "backup", "00002").stderr)
        (self.root / "full").rename(self.root / "moved")
        refused(f"no backup in {self.root.resolve()}/full")
        self.cli(node, "backup", "full")
        refused("full holds another backup")

    def test_the_role_backup_suffices_but_for_bucket_defaults(self) -> None:
        node = self.node("node", cluster__partitions=4).start("ready:")
        login = self.add_user(node, "nightly", "--role", "backup")
        self.kvcli(node, "backup", "full", login=login)
        self.kvcli(node, "backup", "next", "--incremental", "full", login=login)
        self.assertIsNotNone(self.status(node)["backup_age_ms"])
        for words in (["put", "k", "v"], ["atomic", "put", "k", "v"], ["bucket", "set", "b", "--ttl", "1h"]):
            self.kvcli(node, *words)
        done = self.kvcli(node, "restore", "next", "--exact", "--yes", login=login, code=None)
        self.assertRegex(done.stderr, '2 keys were deleted.*\n.*"b" NOT restored')
        self.assertNotEqual(done.returncode, 0)

    def test_every_node_learns_and_keeps_the_age_of_the_last_complete_backup(self) -> None:
        first, second, late = self.cluster(secured=False, cluster__partitions=4)
        self.cli(first, "-r", "one", "backup", "partial")
        self.assertIn("may lack", self.cli(first, "restore", "partial", "--exact", "--yes", code=1).stderr)
        self.assertIn("No complete backup", self.run_kvcli("-n", first.address, "status", code=None).stdout)
        first.call("backup.finished", {"age_ms": 5 * HOUR + 60_000})
        self.assertIn("backup began 5 h ago", self.run_kvcli("-n", first.address, "status", code=None).stdout)
        late.stop()
        self.cli(first, "backup", "complete")
        late.start("ready:")
        self.wait_until(lambda: late.call("cluster.status").get(b"backup_age_ms", HOUR) < HOUR)
        late.call("backup.finished", {"age_ms": 2 * HOUR})
        for node in (first, second, late):
            node.stop()
        late.start()

        def metric() -> list[str]:
            with urllib.request.urlopen(f"http://{late.http}/metrics", timeout=harness.PATIENCE) as response:
                return re.findall(r"(?m)^starling_backup_age_seconds (.*)", response.read().decode())
        self.wait_until(metric, tolerate=OSError)
        self.assertLess(float(metric()[0]), 3600)

    def test_the_script_of_the_manual_rotates_whole_chains(self) -> None:
        script = pathlib.Path(__file__).resolve().parents[2] / "configs/container/bin/starling-backup"
        node = self.start("node")
        environment = {"PATH": f"{pathlib.Path(secured.KVCLI).resolve().parent}:{os.environ['PATH']}",
                       "STARLING_NODE": node.address}
        taken = [subprocess.run([script, self.root, "2", "2"], env=environment,
                                capture_output=True, text=True, check=True).stdout.strip() for _ in range(8)]
        self.assertEqual(sorted(map(str, self.root.glob("backup-*"))), taken[3:])
        self.assertEqual([self.run_kvcli("backup", "verify", path).stderr.count("needs the") for path in taken[3:]],
                         [0, 1, 2, 0, 1])


if __name__ == "__main__":
    harness.main()
