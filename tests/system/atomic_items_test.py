"""Atomic items through every client, and in backups and exports."""

import base64
import contextlib
import http.client
import json
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import every_client_test as every
import harness
import secured
from backup_data_model_test import HOUR, call
from backup_items_test import DECRYPT, ENCRYPT
from every_client_test import starling

# The stored form of "x" with the content type "a/b" (src/format/envelope.hpp).
ENVELOPE = bytes.fromhex("ff089d652afa1d501237e16866058d5d") + b"\x92\xc4\x03a/b\xc0x"


def request(node, verb, path, body=None, **headers):
    """Returns the status, the body and the ETag."""
    with contextlib.closing(http.client.HTTPConnection(node.settings["listen.http"], timeout=harness.PATIENCE)) as link:
        link.request(verb, path, body, {name.replace("_", "-"): value for name, value in headers.items()})
        response = link.getresponse()
        return response.status, response.read(), response.headers["ETag"]


class Clients(harness.SharedCluster):
    def setUp(self):
        super().setUp()
        self.bucket = self.bucket[:50]
        self.declare("atomic")
        self.client = self.enterContext(starling.Client(self.members[0].settings["listen.client"], timeout=60))
        self.items = self.client.bucket(self.bucket).collection("c")

    def declare(self, kind):
        every.declare_items(self.members, self.bucket, kind)

    def call(self, method, *params, **options):
        return call(self.members[1], method, *params, bucket=self.bucket, **options)

    def http(self, verb, key, body=None, **headers):
        return request(self.members[2], verb, f"/v1/items/{key}?bucket={self.bucket}&collection=c", body, **headers)

    def kvcli(self, *words, code=0):
        done = subprocess.run([*every.Kvcli(self.members[0], self.bucket).command, *map(str, words)],
                              capture_output=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def test_one_of_racing_writers_wins(self):
        for number, kinds in enumerate([every.GENERAL, *([kind] * 3 for kind in every.GENERAL)] * 2):
            users, key, version = every.clients(kinds, self.members, self.bucket), str(number), 0
            start = threading.Barrier(len(users), timeout=harness.PATIENCE)

            def write(index):
                start.wait()
                return users[index].put_item_if(version, "c", key, f"{index} after {version}")

            for _ in range(2):
                with ThreadPoolExecutor(len(users)) as threads:
                    applied = list(threads.map(write, range(len(users))))
                self.assertEqual(applied.count(True), 1, kinds)
                self.assertEqual(self.items[key].decode(), f"{applied.index(True)} after {version}")
                version = self.items[key].version

    def test_concurrent_updates_lose_nothing_and_puts_never_conflict(self):
        def write(_):
            self.items.update("count", lambda old: str(int(old or 0) + 1))
            self.items.put("last", "v")
            self.items.mput({"last": "v"})

        self.items.put("count", "0", ttl=600)
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(write, range(20)))
        self.assertEqual(dict(self.items.query()), {b"count": b"20", b"last": b"v"})
        self.assertTrue(0 < self.items["count"].ttl <= 600)

    def test_every_read_has_the_version(self):
        version = self.items.atomic_put("k", "v").version
        self.assertEqual([self.items["k"].version, next(self.items.query())[1].version,
                          next(self.items.watch()).value.version, self.items.atomic_get("k").version,
                          next(self.items.atomic_watch("k")).version, int(self.http("GET", "k")[2].strip('"')),
                          json.loads(self.kvcli("-f", "json", "item", "get", "c", "k"))["version"],
                          json.loads(self.kvcli("-f", "json", "item", "list", "c"))["version"]], [version] * 8)
        self.assertEqual(self.call("atomic.scan")[b"items"], [])

    def test_an_outdated_read_neither_replaces_nor_deletes(self):
        self.items["k"] = "old"
        old = self.items["k"]
        self.kvcli("item", "delete", "c", "k", "--if-version", old.version)
        self.assertGreater(self.items.atomic_put("k", "new", if_absent=True).version, old.version)
        for key in "k", "other":
            self.assertRaisesRegex(starling.Refused, "BAD_CONTEXT", self.items.put, key, "late", seen=old)
        self.assertEqual(self.items.delete("k", seen=old).siblings, 1)
        self.assertFalse(self.items.atomic_delete("k", if_version=old.version))
        self.assertEqual(self.http("DELETE", "k", If_Match=f'"{old.version}"')[0], 412)
        self.assertEqual(dict(self.items.query()), {b"k": b"new"})

    def test_batches_deadlines_and_clearing(self):
        self.items.mput(dict.fromkeys("abcde", "1"))
        self.kvcli("item", "mput", "c", "e", "2", "f", "2")
        self.assertEqual([self.items.touch("a", 0.001), self.items.touch("absent", 1)], [True, False])
        self.wait_until(lambda: self.items.count() == 5, every=0.02)
        self.assertTrue(self.items.atomic_put("a", "3", if_absent=True))
        self.assertEqual(self.items.delete_range(start="b", end="e"), 3)
        self.assertEqual(list(self.items.query(reverse=True)), [(b"f", b"2"), (b"e", b"2"), (b"a", b"3")])
        self.assertEqual(json.loads(self.kvcli("-f", "json", "bucket", "clear", self.bucket, "--yes"))["deleted"], 3)
        self.assertEqual(self.items.count(), 0)

    def test_an_http_batch_takes_a_listing_and_no_siblings(self):
        def post(body):
            status, text, _ = request(self.members[0], "POST", f"/v1/batch/items?{names}", body)
            self.assertEqual(status, 200, text)
            return json.loads(text)["items"][0]

        names = f"bucket={self.bucket}&collection=c"
        self.assertIn("one value", post('[{"key": "k", "values": ["1", "2"]}]')["error"]["message"])
        self.assertEqual(self.items.count(), 0)
        version = self.items.atomic_put("k", "1").version
        listing = request(self.members[0], "GET", f"/v1/items?{names}")[1]
        self.assertGreater(int(post(listing)["item_version"]), version)
        self.assertIn("has changed", post(listing)["error"]["message"])

    def test_kvcli_says_when_a_stale_context_deletes_nothing(self):
        stale, fresh = (json.loads(self.kvcli("-f", "json", "item", "put", "c", "k", value))["context"]
                        for value in "ab")
        delete = [*every.Kvcli(self.members[0], self.bucket).command, "item", "delete", "c", "k", "--context"]
        for context, remains in (stale, True), (fresh, False):
            done = subprocess.run([*delete, context], capture_output=True, check=True, timeout=harness.PATIENCE)
            self.assertEqual((b"the item still exists" in done.stderr, self.items.count()), (remains, int(remains)))

    def test_options_that_cannot_be_kept_are_refused(self):
        for options in {"sloppy": True}, {"w": "all"}, {"w": 3}, {"content_type": "a/b"}:
            for condition in {}, {"if_absent": True}:
                self.assertRaisesRegex(harness.RpcError, "INVALID.*items are atomic", self.call, "item.put", "c", "k",
                                       "v", **options, **condition)
        self.assertEqual(self.http("PUT", "k", "v", If_Match="*")[0], 400)
        self.assertEqual(self.items.count(), 0)

    def test_a_plain_bucket_refuses_a_condition_or_warns(self):
        self.assertNotIn("warning", json.loads(self.http("PUT", "k", "v", If_None_Match="*")[1]))
        self.items.clear()
        self.declare("plain")
        self.assertRaisesRegex(starling.Refused, "not atomic", self.items.atomic_put, "k", "v", if_absent=True)
        self.assertRaisesRegex(harness.RpcError, "not atomic", self.call, "item.put", "c", "k", "v", if_absent=True)
        self.assertRaisesRegex(harness.RpcError, "not atomic", self.call, "item.delete", "c", "k", if_version=1)
        self.assertIn(b"--items atomic", self.kvcli("item", "put", "c", "k", "v", "--if-absent", code=1))
        self.assertIn("not checked atomically", json.loads(self.http("PUT", "k", "v", If_None_Match="*")[1])["warning"])
        self.assertNotIn("warning", json.loads(self.http("PUT", "k", "v")[1]))

    def test_only_a_bucket_without_items_changes_its_kind(self):
        for kind in "plain", "atomic":
            self.items["k"] = "v"
            watch = self.items.watch(position=self.items.position(), wait=0)
            self.assertIn(b"has items", self.kvcli("bucket", "set", self.bucket, "--items", kind, code=1))
            self.assertEqual(self.items.clear(), 1)
            self.declare(kind)
            self.assertRaisesRegex(starling.Refused, "POSITION_EXPIRED", next, watch)

    def test_a_change_of_kind_hides_no_acknowledged_item(self):
        def write(items, delay):
            harness.elapse(delay, "so that writes meet each step of the change")
            with contextlib.suppress(starling.Error):
                items["k"] = "v"
                return True

        for attempt in range(60):
            bucket = f"{self.bucket}{attempt}"
            items = self.client.bucket(bucket).collection("c")
            with ThreadPoolExecutor() as pool:
                written = pool.submit(write, items, attempt / 20_000)
                with contextlib.suppress(harness.RpcError):
                    self.members[1].call("bucket.set", bucket, {"items": "atomic"})
            value = items.get("k")  # also shows that a refused change leaves the bucket usable
            if written.result():
                self.assertEqual(value, b"v", attempt)

    def test_a_default_that_cannot_be_kept_is_refused(self):
        self.assertIn(b"majority", self.kvcli("bucket", "set", self.bucket, "-w", "all", code=1))
        self.kvcli("bucket", "set", self.bucket, "--items", "plain", "-w", "all")
        self.assertIn(b"majority", self.kvcli("bucket", "set", self.bucket, "--items", "atomic", code=1))
        self.items["k"] = "v"

    def test_a_value_that_looks_like_an_envelope(self):
        self.items.put("a", ENVELOPE)
        self.items.atomic_put("b", ENVELOPE)
        self.items.mput({"c": ENVELOPE})
        self.http("PUT", "d", ENVELOPE, If_None_Match="*")
        self.http("PUT", "e", ENVELOPE, Content_Type="text/plain")
        for key in "abcde":
            self.assertEqual([self.items[key], self.items.atomic_get(key).value, self.http("GET", key)[1],
                              next(self.items.query(key))[1], next(self.items.watch(key)).value], [ENVELOPE] * 5, key)

    def test_collections_are_listed_in_pages_without_the_cleared_ones(self):
        bucket, names = self.client.bucket(self.bucket), [b"a", b"e", b"\xff", b"a\0", b"aa"]
        for kind in "atomic", "plain":
            self.declare(kind)
            for name in *names, "b", "c", "d":
                bucket.collection(name).mput(dict.fromkeys("xyz", "v"))
            for name in "bcd":
                bucket.collection(name).clear()
            del bucket.collection("a")["x"]
            pages = [self.call("item.collections", limit=2)]
            while cursor := pages[-1][b"cursor"]:
                pages.append(self.call("item.collections", limit=2, cursor=cursor))
            self.assertLessEqual(max(len(page[b"items"]) for page in pages), 2)
            self.assertEqual([item[b"key"] for page in pages for item in page[b"items"]], names)
            self.assertEqual(list(bucket.collections()), names)
            self.assertEqual(self.kvcli("-f", "raw", "item", "collections", "--names").split(), sorted(names))
            self.kvcli("bucket", "clear", self.bucket, "--yes")
            self.assertEqual(list(bucket.collections()), [])
        self.assertRaisesRegex(harness.RpcError, "INVALID", self.call, "item.collections", cursor=b"x")


class Permissions(secured.SecuredTest):
    def test_the_grants_of_the_bucket_apply(self):
        node = self.lone_node()
        self.kvcli(node, "bucket", "set", "b", "--items", "atomic")
        writer, reader, other = (self.enterContext(node.log_in(self.add_user(node, *grant.split())))
                                 for grant in ("writer --write b", "reader --read b", "other --write c"))
        bucket, item = {"bucket": "b"}, {"bucket": "b", "collection": "c"}
        writes = [("item.put", "c", "k", "v", {**bucket, "if_absent": True}), ("item.touch", "c", "k", HOUR, bucket),
                  ("item.delete", "c", "k", bucket), ("item.delete_range", "c", bucket), ("atomic.delete", "k", item),
                  ("atomic.add", "k", 1, item), ("atomic.put", "k", "v", item)]
        reads = [("item.get", "c", "k", bucket), ("atomic.get", "k", item), ("atomic.watch", "k", 0, item),
                 ("item.query", "c", bucket), ("item.watch", "c", bucket), ("item.collections", bucket)]
        for allowed, denied, calls in (writer, reader, writes), (writer, other, writes), (reader, other, reads):
            for words in calls:
                allowed.call(*words)
                self.assertRaisesRegex(harness.RpcError, "DENIED", denied.call, *words)
        self.assertRaisesRegex(harness.RpcError, "DENIED", other.call, "bucket.set", "c", {"items": "atomic"})
        self.kvcli(node, "backup", "saved", login=self.add_user(node, "saver", "--role", "backup"))


class Copies(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        self.old, self.new = self.start("old", 4), self.start("new", 16)
        call(self.old, "bucket.set", "", items="atomic")
        call(self.old, "item.put", "c", "1", "expires", ttl_ms=HOUR)
        call(self.old, "item.put", "c", "2", "v")
        call(self.old, "item.put", b"\0\xff", b"\0", ENVELOPE)

    def start(self, name, partitions=4):
        return self.lone_node(name, secured=False, cluster__partitions=partitions)

    def cli(self, node, *words, code=0):
        return self.run_kvcli("-n", node.address, "--timeout", "30s", *words, code=code)

    def counts(self, node, *words):
        counted = json.loads(self.cli(node, "-f", "json", *words).stdout)
        return {name: count for name, count in counted.items() if count and name != "restored"}

    def content(self, node, field=b"values"):
        found, cursor = {}, None
        while cursor != b"":
            page = call(node, "item.scan", cursor=cursor)
            found |= {(item[b"collection"], item[b"key"]): item.get(field) for item in page[b"items"]}
            cursor = page[b"cursor"]
        return found

    def check_copy(self, node):
        for field in b"values", b"expires_ms":
            self.assertEqual(self.content(node, field), self.content(self.old, field))
        versions = self.content(node, b"item_version")
        for name, version in self.content(self.old, b"item_version").items():
            self.assertGreaterEqual(versions[name], version)

    def change(self, node):
        call(node, "item.delete", "c", "1")
        call(node, "item.mput", "c", [["2", "changed"], ["3", "added"]])

    def test_restore_modes_and_selections(self):
        self.cli(self.old, "backup", "saved")
        restore = self.new, "restore", "saved", "--yes"
        self.assertEqual(self.counts(*restore, "--dry-run"), {"created": 3})
        self.assertEqual(call(self.new, "bucket.list", defaults_only=True)[b"buckets"], [])
        self.assertEqual(self.counts(*restore, "--collection", "c", "--prefix", "2"), {"created": 1})
        self.assertEqual(self.counts(*restore), {"created": 2, "unchanged": 1})
        self.check_copy(self.new)
        self.change(self.new)
        self.assertEqual(self.counts(*restore), {"created": 1, "kept": 1, "unchanged": 1})
        self.assertEqual(self.counts(*restore, "--exact"), {"changed": 1, "removed": 1, "unchanged": 2})
        self.check_copy(self.new)

    def test_a_restore_leaves_plain_items_alone(self):
        call(self.new, "item.put", "c", "k", "plain")
        for source, target in (self.old, self.new), (self.new, self.old):
            before = self.content(target)
            self.cli(source, "backup", f"of-{source.name}")
            self.assertIn("--items", self.cli(target, "restore", f"of-{source.name}", code=2).stderr)
            self.assertEqual(self.content(target), before)

    def test_incremental_encrypted_and_resumed_backups(self):
        self.run_kvcli("backup", "keygen", "key")
        kinds = {"open": (), "secret": ENCRYPT}
        for name, key in kinds.items():
            self.cli(self.old, "backup", name, *key)
            path = self.root / name / "backup.json"
            metadata = json.loads(path.read_text())
            del metadata["ended"]
            path.write_text(json.dumps(metadata))
            sorted(set(path.parent.iterdir()) - {path})[-1].unlink()
            self.cli(self.old, "backup", name, "--resume", *key)
        self.change(self.old)
        for name, key in kinds.items():
            self.cli(self.old, "backup", name + "1", "--incremental", name, *key)
            self.run_kvcli("backup", "verify", name + "1", *DECRYPT)
            target = self.start(f"from-{name}")
            self.cli(target, "restore", name + "1", *DECRYPT)
            self.check_copy(target)
        self.assertFalse(any(ENVELOPE in file.read_bytes() for file in self.root.glob("secret*/*")))
        self.assertIn("--decrypt-with", self.cli(self.new, "restore", "secret1", code=2).stderr)

    def test_export_and_import(self):
        self.cli(self.old, "export", "saved")
        self.assertIn(base64.b64encode(ENVELOPE).decode(), (self.root / "saved").read_text())
        self.assertIn("--items atomic", self.cli(self.new, "import", "saved", code=1).stderr)
        call(self.new, "bucket.set", "", items="atomic")
        self.assertEqual(self.counts(self.new, "import", "saved"), {"written": 3})
        self.check_copy(self.new)
        call(self.new, "item.put", "c", "2", "changed")
        self.assertEqual(self.counts(self.new, "import", "saved"), {"unchanged": 2, "skipped": 1})
        self.cli(self.new, "import", "saved", "--existing", "replace")
        self.check_copy(self.new)

    def test_progress_counts_items(self):
        for number in range(40):  # every partition gets items
            call(self.old, "item.mput", str(number), [[str(key), "v"] for key in range(200 if number % 2 else 2)],
                 bucket="plain" * (number % 2))
        self.assertRegex(self.cli(self.old, "backup", "saved", "--rate", "100KiB").stderr, r"\d+ %, \d+ items, ")
        command = [secured.KVCLI, "-n", self.new.address, "-t", "60s", "restore", self.root / "saved"]
        restore = self.enterContext(subprocess.Popen(command, stderr=subprocess.PIPE, text=True))
        self.addCleanup(restore.kill)
        while not call(self.new, "bucket.list", defaults_only=True)[b"buckets"] and restore.poll() is None:
            restore.send_signal(signal.SIGCONT)
            harness.elapse(0.002, "kvcli runs in short steps until the restore has begun")
            restore.send_signal(signal.SIGSTOP)
        harness.elapse(1.1, "progress is shown only after a second")
        restore.send_signal(signal.SIGCONT)
        self.assertRegex(restore.stderr.read(), r"\d+ %, \d+ items, ")


if __name__ == "__main__":
    harness.main()
