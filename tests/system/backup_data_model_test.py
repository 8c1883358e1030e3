"""Backups and exports keep deadlines, atomic keys and bucket defaults."""

import json

import harness
import secured

HOUR = 3_600_000
VERSION = 2**51 + 2**50  # beyond any that a cluster issues by itself


def call(node, method, *params, **options):
    with node.connect() as client:
        return client.call(method, *params, options)


class Copies(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        self.old, self.new = (self.node(name, secured=False).start("ready:") for name in ("old", "new"))
        call(self.old, "kv.put", "session", "ann", ttl_ms=HOUR)
        call(self.old, "kv.touch", "session", 2 * HOUR)
        call(self.old, "kv.put", "cart", "milk", ttl_ms=HOUR)
        call(self.old, "kv.put", "cart", "eggs")
        call(self.old, "atomic.put", "name", "ann")
        call(self.old, "backup.atomic_put", "lock", "me", bucket="locks", version_min=VERSION, ttl_ms=HOUR)

    def cli(self, node, *words, **options):
        return self.run_kvcli("-n", node.address, "--timeout", "30s", *words, **options)

    def content(self, node):
        """Returns each key's values with their exact deadlines, and the size for a large value."""
        found = {}
        for line in map(json.loads, self.cli(node, "export").stdout.splitlines()):
            if "key" in line:
                values = line["values"] + line.get("large", [])
                name = ("atomic " if "atomic_version" in line else "") + line.get("bucket", "") + "/" + line["key"]
                found[name] = sorted(zip(values, line.get("expires_ms", [None] * len(values))), key=str)
        return found

    def lock_version(self):
        return call(self.new, "atomic.get", "lock", bucket="locks")[b"version"]

    def check_copy(self, save, load, replace):
        upload = call(self.old, "kv.upload_begin", "film")[b"upload"]
        for _ in range(3):
            upload = call(self.old, "kv.upload_write", upload, b"x" * (3 << 20))[b"upload"]
        call(self.old, "kv.upload_commit", upload, ttl_ms=HOUR)
        saved = self.content(self.old)
        self.assertEqual({name for name, values in saved.items() if values[-1][1]},
                         {"/session", "/cart", "/film", "atomic locks/lock"})
        self.cli(self.old, *save)
        call(self.new, "bucket.set", "", ttl_ms=9 * HOUR)
        for words in (load, load, load + replace):
            self.cli(self.new, *words)
            self.assertEqual((self.content(self.new), self.lock_version()), (saved, VERSION))

        call(self.new, "bucket.set", "", conflicts="latest")
        call(self.new, "kv.put", "cart", "rice")
        for key in ("session", "film"):
            call(self.new, "kv.touch", key, 0)
        call(self.new, "atomic.put", "lock", "you", bucket="locks")
        changed = self.content(self.new)
        self.cli(self.new, *load)
        self.assertEqual(self.content(self.new), changed)
        self.cli(self.new, *load, *replace)
        self.assertEqual((self.content(self.new), self.lock_version()), (saved, VERSION + 2))

    def test_the_last_node_of_three_can_still_be_saved(self):
        last, *others = self.cluster(secured=False)
        others[0].kill()
        self.cli(last, "atomic", "put", "name", "ben")
        others[1].kill()
        self.assertIn('"ben"', self.cli(last, "-r", "one", "export").stdout)
        self.cli(last, "-r", "one", "backup", "saved")
        self.cli(self.new, "restore", "saved")
        self.assertEqual(call(self.new, "atomic.get", "name")[b"value"], b"ben")

    def test_restore(self):
        self.check_copy(["backup", "saved"], ["restore", "saved"], ["--replace", "--yes"])

    def test_a_write_that_is_retried_after_a_restore_does_not_apply_again(self):
        ids = [7, "order 7", "starling-session:0123456789abcdef:1"]
        replies = [call(self.old, "atomic.add", "n", 1, request_id=request_id) for request_id in ids]
        self.cli(self.old, "backup", "saved")
        self.cli(self.new, "restore", "saved")
        self.assertEqual([call(self.new, "atomic.add", "n", 1, request_id=request_id) for request_id in ids], replies)
        self.assertEqual(call(self.new, "atomic.add", "n", 1, request_id=8)[b"value"], 4)

    def test_only_keys_that_change_are_counted_as_restored(self):
        self.cli(self.old, "backup", "saved")

        def counts(*words):
            counted = json.loads(self.cli(self.new, "-f", "json", "restore", "saved", *words).stdout)
            return {name: count for name, count in counted.items() if count}

        self.assertEqual(counts(), {"restored": 4, "created": 4})
        self.assertEqual(counts(), {"unchanged": 4})
        call(self.new, "kv.delete", "cart")
        call(self.new, "kv.touch", "session", 0)
        call(self.new, "atomic.put", "name", "ben")
        self.assertEqual(counts(), {"unchanged": 1, "kept": 2, "still_deleted": 1})
        self.assertEqual(counts("--replace", "--yes"), {"restored": 3, "created": 1, "changed": 2, "unchanged": 1})
        deadline = self.content(self.new)["atomic locks/lock"][0][1]
        call(self.new, "backup.atomic_put", "lock", "me", bucket="locks", expires_ms=deadline + 1)
        call(self.new, "atomic.put", "name", "ann", ttl_ms=HOUR)
        self.assertEqual(counts(), {"unchanged": 2, "kept": 2})
        self.assertEqual(counts("--replace", "--yes"), {"restored": 2, "changed": 2, "unchanged": 2})

    def test_an_import_counts_a_large_value_beside_another_as_skipped(self):
        (self.root / "film").write_bytes(bytes(9 << 20))
        self.cli(self.old, "-b", "films", "put", "film", "--file", "film")
        self.cli(self.old, "export", "saved", "-b", "films")
        call(self.old, "kv.put", "film", "trailer", bucket="films")
        self.assertEqual(json.loads(self.cli(self.old, "-f", "json", "import", "saved").stdout),
                         {"written": 0, "unchanged": 0, "skipped": 1, "failed": 0})

    def test_import(self):
        self.check_copy(["export", "saved"], ["import", "saved"], ["--existing", "replace"])

    def test_an_export_of_one_bucket_has_its_atomic_keys(self):
        self.cli(self.old, "export", "saved", "-b", "locks", "unused")
        self.cli(self.new, "import", "saved")
        self.assertEqual(list(self.content(self.new)), ["atomic locks/lock"])

    def test_expired_keys_are_reported_and_their_versions_are_not_reused(self):
        lines = [{"key": "gone", "values": ["a"], "expires_ms": [1]},
                 {"key": "partly", "values": ["a", "b"], "large": [3], "expires_ms": [1, None, 1]}, {"piece": "abc"},
                 {"key": "lease", "values": ["a"], "expires_ms": [1], "atomic_version": VERSION}]
        self.assertIn("2 keys had expired",
                      self.cli(self.new, "import", input="\n".join(map(json.dumps, lines))).stderr)
        self.assertEqual(self.content(self.new), {"/partly": [("b", None)]})
        self.assertGreater(call(self.new, "atomic.put", "lease", "b")[b"version"], VERSION)

    def test_a_restore_reports_expired_keys_and_leaves_their_successors(self):
        for ttl_ms in (2_000, 10_000, 50_000):  # until the backup is faster
            for method in ("kv.put", "atomic.put"):
                call(self.old, method, "brief", "saved", ttl_ms=ttl_ms)
            self.cli(self.old, "backup", ttl_ms)
            if call(self.old, "kv.exists", "brief"):
                break
        self.wait_until(lambda: not call(self.old, "atomic.get", "brief")[b"found"])
        for method in ("kv.put", "atomic.put"):
            call(self.old, method, "brief", "newer")
        before = self.content(self.old)
        self.assertIn("2 keys had expired", self.cli(self.old, "restore", ttl_ms, "--replace", "--yes").stderr)
        self.assertEqual(self.content(self.old), before)

    def test_partial_restores_and_bucket_defaults(self):
        call(self.old, "bucket.set", "locks", ttl_ms=HOUR, r=1, w="all")
        call(self.old, "bucket.set", b"\xfe", conflicts="latest")
        defaults = call(self.old, "bucket.list", defaults_only=True)[b"buckets"]
        self.cli(self.old, "backup", "saved")
        self.cli(self.new, "restore", "saved", "--prefix", "na")
        self.assertEqual(list(self.content(self.new)), ["atomic /name"])
        self.assertEqual(call(self.new, "bucket.list", defaults_only=True)[b"buckets"], [])
        call(self.new, "atomic.put", "lock", "you", bucket="locks")
        self.assertIn("keep another value: 1", self.cli(self.new, "restore", "saved", "--bucket", "locks").stderr)
        self.assertEqual(self.content(self.new),
                         {"atomic /name": [("ann", None)], "atomic locks/lock": [("you", None)]})
        self.assertGreater(self.lock_version(), VERSION)
        self.assertEqual(call(self.new, "bucket.list", defaults_only=True)[b"buckets"], defaults[:1])
        call(self.new, "bucket.set", "locks", conflicts="latest")
        self.assertIn('"locks" differ', self.cli(self.new, "restore", "saved").stderr)
        self.cli(self.new, "restore", "saved", "--replace", "--yes")
        self.assertEqual(call(self.new, "bucket.list", defaults_only=True)[b"buckets"], defaults)

    def test_the_role_backup_suffices_for_atomic_keys_and_verify_checks_them(self):
        call(self.old, "bucket.set", "locks", ttl_ms=HOUR)
        self.cli(self.old, "backup", "saved")
        node = self.node("secured").start("ready:")
        login = self.add_user(node, "nightly", "--role", "backup")
        self.assertIn('"locks" NOT restored', self.kvcli(node, "restore", "saved", login=login).stderr)
        self.kvcli(node, "backup", "again", login=login)
        self.assertIn("4 keys (2 atomic)", self.run_kvcli("backup", "verify", "again").stderr)
        self.assertEqual(json.loads((self.root / "again/backup.json").read_text())["starling_backup"], 4)
        file = self.root / "again/atomic-keys"
        file.write_bytes(file.read_bytes().replace(b"ann", b"bob"))
        self.assertIn("atomic-keys is damaged", self.run_kvcli("backup", "verify", "again", code=1).stderr)
        file.unlink()
        self.assertIn("2 keys restored, but not all", self.cli(self.new, "restore", "again", code=1).stderr)


if __name__ == "__main__":
    harness.main()
