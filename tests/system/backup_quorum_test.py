"""Backups, exports, imports and deletes find the writes that one replica lacks, whatever the default quorums are."""

import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import urllib.request

import harness
from lab.programs import program

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent / "src/python"))
import starling  # noqa: E402

KEYS = [f"key{i}" for i in range(400)]


class Quorums(harness.SystemTest):
    def node(self, name, **settings):
        return super().node(name, listen__http=f"127.0.0.1:{next(harness.PORTS)}", **settings)

    def kvcli(self, node, *words):
        done = subprocess.run([program("kvcli"), "-n", "{}:{}".format(*node.client), "-t", "60s", *words],
                              capture_output=True, text=True, timeout=harness.PATIENCE, cwd=self.root)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout + done.stderr

    def metadata(self, name):
        return json.loads((self.root / name / "backup.json").read_text())

    def replica_that_is_behind(self):
        first, _, behind = self.cluster(quorum__read="one", handoff__max_hints=1, repair__rate="64KiB",
                                        cluster__partitions=4)
        behind.stop()
        with first.connect() as client:
            for error, _ in client.call("kv.mput", [[key, os.urandom(10_000)] for key in KEYS], {"bucket": "b"}):
                self.assertIsNone(error)
        behind.start("ready:")
        return behind

    def test_every_client_deletes_and_replaces_values_that_one_replica_lacks(self):
        behind = self.replica_that_is_behind()
        library = self.enterContext(starling.Client("{}:{}".format(*behind.client), timeout=60)).bucket("b")

        def http(method, target, body=None):
            url = f"http://{behind.settings['listen.http']}/v1/kv/{target}bucket=b"
            urllib.request.urlopen(urllib.request.Request(url, body, method=method), timeout=60).close()

        writes = {"kvcli delete": lambda key: self.kvcli(behind, "-b", "b", "delete", key),
                  "kvcli put": lambda key: self.kvcli(behind, "-b", "b", "put", key, "new"),
                  "python delete": library.delete,
                  "python mdelete": lambda key: library.mdelete([key]),
                  "python put": lambda key: library.put(key, "new"),
                  "http delete": lambda key: http("DELETE", f"{key}?"),
                  "http put": lambda key: http("PUT", f"{key}?replace=1&", b"new")}
        for key, (name, write) in zip(KEYS[:140], itertools.cycle(writes.items())):
            write(key)
            values = [value[:3] for value in library.read(key, r="all").values]
            self.assertEqual(values, [b"new"] if name.endswith("put") else [], name)

    def test_one_replica_is_behind_and_reads_default_to_one(self):
        behind = self.replica_that_is_behind()
        self.assertIn("400 keys, ", self.kvcli(behind, "backup", "saved"))
        self.assertIn("whole and sound", self.kvcli(behind, "backup", "verify", "saved"))
        self.assertIn("400 keys exported", self.kvcli(behind, "export", "all"))
        self.assertIn("400 keys exported", self.kvcli(behind, "export", "one", "-b", "b"))
        with behind.connect() as client:
            found = client.call("kv.scan", {"bucket": "b", "keys_only": True, "limit": 1000})[b"items"]
        self.assertLess(len(found), len(KEYS), "the replica has caught up too early for this test")
        self.assertIn("0 keys written\n400 keys were there already", self.kvcli(behind, "import", "all"))

    def test_the_lowest_write_level_of_any_node_or_bucket_decides(self):
        first, _, last = self.cluster(cluster__partitions=4)

        def level_of_backup(*words):
            shutil.rmtree(self.root / "saved", ignore_errors=True)
            self.kvcli(first, *words, "backup", "saved")
            return self.metadata("saved")["r"]

        self.assertEqual(level_of_backup(), 2)
        with first.connect() as client:
            client.call("bucket.set", "cache", {"w": "one"})
            self.assertEqual(level_of_backup(), 3)
            self.assertIn("reading 3 replicas", self.kvcli(first, "export", "-b", "cache"))
            self.assertNotIn("reading", self.kvcli(first, "export", "-b", "other"))
            client.call("bucket.set", "cache", {"w": "default"})
        last.stop()
        last.settings["quorum.write"] = "one"
        last.start("ready:")
        self.wait_until(lambda: level_of_backup() == 3)

        self.assertEqual(level_of_backup("-r", "quorum"), 2)
        self.assertIn("it read 2 of the 3 replicas", self.kvcli(first, "backup", "verify", "saved"))

    def test_a_resumed_backup_keeps_no_file_that_was_read_at_a_lower_level(self):
        node = self.cluster(cluster__partitions=4)[0]
        self.assertIn("may be missing", self.kvcli(node, "-r", "one", "backup", "saved"))
        unfinished = {name: value for name, value in self.metadata("saved").items() if name != "ended"}
        (self.root / "saved/backup.json").write_text(json.dumps(unfinished))
        self.kvcli(node, "put", "missed", "value")
        self.assertIn("1 key, ", self.kvcli(node, "backup", "saved"))
        self.assertIn("whole and sound", self.kvcli(node, "backup", "verify", "saved"))


if __name__ == "__main__":
    harness.main()
