"""kvcli backup and restore against real nodes: a cluster is lost as a whole, and another one has all that it had."""

import json
import os
import pathlib
import re
import signal
import subprocess
import tarfile
import threading

import harness

KEYS = int(os.environ.get("BACKUP_KEYS", "10000"))
KVCLI = os.environ["KVCLI"]
OK, ERROR, USAGE = range(3)
BATCH = 500
LARGE = os.urandom(1000) * 9000  # goes as a large value


def run(node, *words, code=OK):
    """What kvcli says."""
    address = f"{node.client[0]}:{node.client[1]}"
    done = subprocess.run([KVCLI, "-n", address, "-t", "60s", *map(str, words)], capture_output=True, text=True,
                          errors="replace", timeout=harness.PATIENCE)
    assert done.returncode == code, (words, done.returncode, done.stdout[-2000:], done.stderr[-2000:])
    return done.stderr


def write(client, items, **options):
    for first in range(0, len(items), BATCH):
        for error, _ in client.call("kv.mput", items[first:first + BATCH], options):
            assert error is None, error


def read(node, keys, **options):
    found = {}
    with node.connect() as client:
        for first in range(0, len(keys), BATCH):
            asked = keys[first:first + BATCH]
            for key, (error, reading) in zip(asked, client.call("kv.mget", asked, options)):
                assert error is None, error
                found[key] = sorted(reading[b"values"])
    return found


def recovers(node):
    """It answers no reads of some partitions yet."""
    with node.connect() as client:
        return any(b"recover" in problem[b"what"] for problem in client.call("cluster.status")[b"problems"])


def numbered(count, value="value"):
    return [[f"key{i}", f"{value}{i}"] for i in range(count)]


def expected(items):
    return {key: [value.encode()] for key, value in items}


class Load:
    """Writes keys of its own for as long as it lasts."""

    def __init__(self, node):
        self.client = node.connect()
        self.ended = threading.Event()
        self.written = 0
        self.thread = threading.Thread(target=self.write)
        self.thread.start()

    def write(self):
        while not self.ended.is_set():
            self.client.call("kv.put", f"load{self.written}", b"x" * 100)
            self.written += 1

    def end(self):
        self.ended.set()
        self.thread.join()
        self.client.close()


class Backup(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.kept = self.root / "kept"

    def lose(self, nodes):
        for node in nodes:
            node.kill()

    def test_a_cluster_that_is_lost_as_a_whole_comes_back_on_fewer_nodes(self):
        nodes = self.cluster(5)
        items = numbered(KEYS)
        with nodes[0].connect() as client:
            write(client, items)
            write(client, [["shared", "one"], ["shared", "two"]])  # siblings
            write(client, [["key0", "elsewhere"]], bucket="other")
            for key, _ in items[:100]:
                client.call("kv.delete", key)
        film = self.root / "film"
        film.write_bytes(LARGE)
        run(nodes[1], "put", "film", "--file", film)

        load = Load(nodes[2])
        told = run(nodes[0], "backup", self.kept)
        load.end()
        self.assertGreater(load.written, 0)
        self.assertIn(" keys, ", told)
        self.assertIn("whole and sound", run(nodes[0], "backup", "verify", self.kept))

        self.lose(nodes)
        new = [self.node(f"new{i}", cluster__init="false").start() for i in range(3)]
        harness.found(new)
        self.assertIn("of another cluster", run(new[0], "restore", self.kept))

        keys = [key for key, _ in items]
        self.assertEqual(read(new[1], keys), {**expected(items), **{key: [] for key in keys[:100]}})
        self.assertEqual(read(new[1], ["shared"]), {"shared": [b"one", b"two"]})
        self.assertEqual(read(new[1], ["key0"], bucket="other"), {"key0": [b"elsewhere"]})
        run(new[2], "get", "film", "-o", self.root / "copy")
        self.assertEqual((self.root / "copy").read_bytes(), LARGE)

    def test_what_went_with_a_majority_of_the_nodes_comes_back_to_the_others(self):
        nodes = self.cluster(5)
        items = numbered(1000)
        with nodes[0].connect() as client:
            write(client, items)
        run(nodes[0], "backup", self.kept)
        self.lose(nodes[2:])
        names = [node.name for node in nodes[2:]]
        run(nodes[0], "cluster", "remove", *names, "--force", "--yes", "--lost", ",".join(names), "--wait")
        keys = [key for key, _ in items]
        run(nodes[0], "restore", self.kept)
        self.wait_until(lambda: not any(recovers(node) for node in nodes[:2]))
        self.assertEqual(read(nodes[1], keys), expected(items))

    def test_what_was_written_or_deleted_since_stays_so(self):
        node = self.lone_node()
        items = numbered(30)
        with node.connect() as client:
            write(client, items)
            run(node, "backup", self.kept)
            context = client.call("kv.get", "key1")[b"context"]
            client.call("kv.put", "key1", "later", {"context": context})
            client.call("kv.delete", "key2")
        told = run(node, "restore", self.kept)
        self.assertIn("of this cluster", told)
        self.assertRegex(told, "\n0 keys restored\n28 keys were there already\n1 key keeps a later .*\n1 key stays")
        self.assertEqual(read(node, [key for key, _ in items]),
                         {**expected(items), "key1": [b"later"], "key2": []})

    def test_what_was_there_then_is_there_again_if_it_is_asked_for(self):
        node = self.lone_node()
        film = self.root / "film"
        film.write_bytes(LARGE)
        with node.connect() as client:
            write(client, [["changed", "then"], ["deleted", "then"], ["same", "then"],
                           ["siblings", "one"], ["siblings", "two"]])
            run(node, "put", "film", "--file", film)
            run(node, "backup", self.kept)
            context = client.call("kv.get", "same")[b"context"]
            for key in "changed", "siblings":
                client.call("kv.put", key, "later", {"context": client.call("kv.get", key)[b"context"]})
            client.call("kv.delete", "deleted")
            client.call("kv.delete", "film")
            client.call("kv.put", "new", "later")
            run(node, "restore", self.kept, "--replace", code=USAGE)
            self.assertEqual(read(node, ["changed"]), {"changed": [b"later"]})
            for _ in range(2):
                self.assertIn("LOSE", run(node, "restore", self.kept, "--replace", "--yes"))
                self.assertEqual(read(node, ["changed", "deleted", "same", "siblings", "new"]),
                                 {"changed": [b"then"], "deleted": [b"then"], "same": [b"then"],
                                  "siblings": [b"one", b"two"], "new": [b"later"]})
                run(node, "get", "film", "-o", self.root / "copy")
                self.assertEqual((self.root / "copy").read_bytes(), LARGE)
            # What has not changed was not written again.
            client.call("kv.put", "same", "known", {"context": context})
            self.assertEqual(read(node, ["same"]), {"same": [b"known"]})

    def test_siblings_of_more_than_one_part_are_replaced_too(self) -> None:
        node = self.lone_node()
        values = [b"a" * 5_000_000, b"b" * 5_000_000]
        with node.connect() as client:
            for value in values:
                client.call("kv.put", "k", value)
        run(node, "backup", self.kept)
        run(node, "delete", "k")
        run(node, "restore", self.kept, "--replace", "--yes")
        self.assertTrue(read(node, ["k"]) == {"k": values})

    def test_one_bucket_or_prefix_comes_back_beside_what_is_there(self):
        node = self.lone_node("old")
        with node.connect() as client:
            write(client, [["a1", "x"], ["a2", "x"], ["b1", "x"]], bucket="one")
            write(client, [["a1", "x"]], bucket="two")
        run(node, "backup", self.kept)
        other = self.lone_node("other")
        with other.connect() as client:
            write(client, [["there", "before"]], bucket="one")
        run(other, "restore", self.kept, "--bucket", "one", "--prefix", "a")
        self.assertEqual(read(other, ["a1", "a2", "b1", "there"], bucket="one"),
                         {"a1": [b"x"], "a2": [b"x"], "b1": [], "there": [b"before"]})
        self.assertEqual(read(other, ["a1"], bucket="two"), {"a1": []})

    def test_a_file_of_another_backup_is_named_and_not_restored(self):
        node = self.lone_node()
        for day in ("mon", "tue"):
            run(node, "put", "day", day)
            run(node, "backup", self.root / day)
        largest = max((self.root / "mon").glob("partition-*"), key=lambda file: file.stat().st_size)
        (self.root / "tue" / largest.name).write_bytes(largest.read_bytes())
        for command in (("backup", "verify"), ("restore", "--replace", "--yes")):
            self.assertIn(f"{largest.name} belongs to another", run(node, *command, self.root / "tue", code=ERROR))
        self.assertEqual(read(node, ["day"]), {"day": [b"tue"]})
        told = run(node, "restore", self.root / "mon", "--prefix", "night")
        self.assertIn("the backup has no key with that bucket and prefix", told)

    def test_a_backup_that_was_interrupted_goes_on_and_damage_is_named(self):
        node = self.lone_node()
        items = numbered(3000)
        with node.connect() as client:
            write(client, items)
        address = f"{node.client[0]}:{node.client[1]}"
        process = subprocess.Popen([KVCLI, "-n", address, "backup", self.kept, "--rate", "20KB"],
                                   stderr=subprocess.PIPE, text=True)
        self.wait_until(lambda: len(list(self.kept.glob("partition-?????"))) > 3)
        process.send_signal(signal.SIGSTOP)
        self.assertIn("another backup is writing", run(node, "backup", self.kept, code=USAGE))
        process.send_signal(signal.SIGINT)
        process.send_signal(signal.SIGCONT)
        self.assertIn("resumes it", process.communicate(timeout=harness.PATIENCE)[1])
        self.assertEqual(process.returncode, ERROR)
        self.assertIn("unfinished", run(node, "backup", "verify", self.kept, code=ERROR))

        self.assertIn("resuming", run(node, "backup", self.kept))
        self.assertIn("3000 keys", run(node, "backup", "verify", self.kept))
        self.assertIn("nothing was saved", run(node, "backup", self.kept, code=USAGE))

        damaged = max(self.kept.glob("partition-?????"), key=lambda path: path.stat().st_size)
        content = bytearray(damaged.read_bytes())
        content[len(content) // 2] ^= 1
        damaged.write_bytes(content)
        self.assertIn(damaged.name, run(node, "backup", "verify", self.kept, code=ERROR))
        self.assertIn(damaged.name, run(node, "restore", self.kept, code=ERROR))

    def test_what_has_not_changed_since_an_older_backup_takes_no_room_twice(self):
        node = self.lone_node()
        with node.connect() as client:
            write(client, numbered(1000))
            run(node, "backup", self.kept)
            client.call("kv.put", "key0", "later")
        newer = self.root / "newer"
        run(node, "backup", newer, "--share", self.kept)
        files = list(newer.glob("partition-?????"))
        self.assertEqual(sum(file.stat().st_nlink == 1 for file in files), 1)
        self.assertIn("1000 keys", run(node, "backup", "verify", newer))
        self.assertIn("1000 keys", run(node, "backup", "verify", self.kept))

    def test_a_backup_of_the_first_format_is_restored(self):
        with tarfile.open(pathlib.Path(__file__).with_name("backup-format-1.tar.xz")) as archive:
            archive.extractall(self.root)
        node = self.lone_node()
        run(node, "restore", self.root / "backup")
        items = numbered(200)
        keys = [key for key, _ in items]
        self.assertEqual(read(node, keys), {**expected(items), "key7": []})
        self.assertEqual(read(node, ["siblings"]), {"siblings": [b"one", b"two"]})
        self.assertEqual(read(node, ["key0"], bucket="other"), {"key0": [b"elsewhere"]})
        run(node, "get", "film", "-o", self.root / "film")
        self.assertEqual((self.root / "film").read_bytes(), bytes(9_000_000))

    def test_an_unfinished_backup_of_last_week_is_resumed_only_on_request(self) -> None:
        node = self.lone_node()
        run(node, "backup", self.kept)
        metadata = json.loads((self.kept / "backup.json").read_text())
        del metadata["ended"]
        (self.kept / "backup.json").write_text(json.dumps({**metadata, "begun": "2020-01-01 00:00:00 UTC"}))
        self.assertIn("--resume", run(node, "backup", self.kept, code=USAGE))
        run(node, "backup", self.kept, "--resume")

    def test_a_backup_and_an_export_of_30bae78_restore_and_a_value_broken_in_them_is_named(self) -> None:
        with tarfile.open(pathlib.Path(__file__).with_name("saved-by-30bae78.tar.xz")) as archive:
            archive.extractall(self.root)
        restored, imported = self.lone_node("restored"), self.lone_node("imported")
        for command in ["backup", "verify"], ["restore"]:  # film-b was replaced during that backup
            output = run(restored, *command, self.root / "backup", code=ERROR)
            self.assertEqual(re.findall(r'key "(.*)" is unreadable', output), ["film-b"])
        self.assertEqual(read(restored, ["film-b"]), {"film-b": []})
        run(restored, "restore", self.root / "backup", "--prefix", "siblings")
        run(imported, "import", self.root / "export.jsonl")
        for node in restored, imported:
            self.assertEqual(read(node, ["siblings"]), {"siblings": [b"one", b"two"]})
            self.assertEqual(read(node, [b"\xff"], bucket="other"), {b"\xff": [b"\0\1"]})
            run(node, "get", "intact", "-o", self.root / "copy")
            self.assertEqual((self.root / "copy").read_bytes(), b"".join(bytes([65 + i]) * 360_000 for i in range(25)))

    def test_content_types_survive_a_backup_and_an_export(self) -> None:
        node, restored, imported = (self.lone_node(name) for name in ("first", "restored", "imported"))
        with node.connect() as client:
            client.call("kv.put", "k", "untyped")
            client.call("kv.put", "k", "<p>", {"content_type": "text/html"})
            upload = client.call("kv.upload_begin", "k")
            for _ in range(9):
                upload = client.call("kv.upload_write", upload[b"upload"], b"x" * 2**20)
            client.call("kv.upload_commit", upload[b"upload"], {"content_type": "video/mp4"})
        run(node, "backup", self.kept)
        run(restored, "restore", self.kept)
        run(node, "export", self.root / "export")
        run(imported, "import", self.root / "export")
        self.assertIn("0 keys written", run(imported, "import", self.root / "export", "--existing", "merge"))
        for copy in restored, imported:
            with copy.connect() as client:
                got = client.call("kv.get", "k", {"large": True})
            types = dict(zip(got[b"content_types"], got[b"values"]))
            self.assertEqual((types[b""], types[b"text/html"], types[b"video/mp4"][b"size"]),
                             (b"untyped", b"<p>", 9 * 2**20))

    def test_the_script_of_the_manual_keeps_the_newest_backups_and_all_of_them_after_a_failure(self) -> None:
        script = pathlib.Path(__file__).resolve().parents[2] / "configs/container/bin/starling-backup"
        node = self.lone_node()
        self.kept.mkdir()
        environment = {"PATH": f"{pathlib.Path(KVCLI).resolve().parent}:{os.environ['PATH']}",
                       "STARLING_NODE": f"{node.client[0]}:{node.client[1]}"}

        def nightly() -> int:
            return subprocess.run([script, self.kept, "2"], env=environment,
                                  capture_output=True, timeout=harness.PATIENCE).returncode

        for night in range(3):
            run(node, "put", f"key{night}", "value")
            self.assertEqual(nightly(), OK)
        node.kill()
        self.assertNotEqual(nightly(), OK)
        older, newer = sorted(self.kept.glob("backup-*"))
        self.assertIn("2 keys, ", run(node, "backup", "verify", older))
        self.assertIn("3 keys, ", run(node, "backup", "verify", newer))

    def test_nodes_of_different_clusters_and_a_shared_backup_of_another_are_refused(self) -> None:
        good, wiped = (self.lone_node(name, cluster__partitions=4) for name in ("good", "wiped"))
        second, new, exported = "{}:{}".format(*good.client), self.root / "new", self.root / "exported"
        run(good, "backup", self.kept)
        run(good, "export", exported)
        for command in ("backup", new), ("export", new), ("restore", self.kept), ("import", exported):
            said = run(wiped, "-n", second, *command, code=USAGE)
            self.assertIn("different clusters", said)
            self.assertIn(f"{second} is in cluster", said)
        self.assertIn("is a backup of cluster", run(wiped, "backup", new, "--share", self.kept, code=USAGE))
        self.assertFalse(new.exists())
        wiped.kill()
        waiting = self.node("waiting", cluster__init="false").start()
        run(wiped, "-n", second, "-n", "{}:{}".format(*waiting.client), "backup", new, "--share", self.kept)

    def test_a_restore_into_another_cluster_promises_neither_deletes_nor_newer_atomic_values(self) -> None:
        origin, other = (self.lone_node(name, cluster__partitions=4) for name in ("origin", "other"))
        run(other, "atomic", "put", "a", "older")
        run(origin, "atomic", "put", "a", "newer")
        run(origin, "backup", self.kept)
        self.assertIn("keep their newer values", run(origin, "restore", self.kept))
        said = run(other, "restore", self.kept)
        self.assertIn("keep their values, even older ones", said)
        self.assertIn("keys deleted before the backup usually stay", said)
        with other.connect() as client:
            self.assertEqual(client.call("atomic.get", "a")[b"value"], b"older")

    def test_directories_that_are_no_backups_are_refused_in_words(self):
        node = self.lone_node()
        self.kept.mkdir()
        self.assertIn("there is no backup in", run(node, "restore", self.kept, code=USAGE))
        (self.kept / "letter").write_text("dear")
        self.assertIn("name a new directory", run(node, "backup", self.kept, code=USAGE))
        self.assertIn("DIRECTORY", run(node, "backup", code=USAGE))


if __name__ == "__main__":
    harness.main()
