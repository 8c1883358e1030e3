"""A node that has had many actors hands out contexts and backups that are as small as a new node's."""

import json
import os
import subprocess

import harness

KVCLI = os.environ["KVCLI"]
KEYS = [f"key-{number}" for number in range(2000)]


class Ageing(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.old = self.lone_node("old", cluster__partitions=1)
        self.kvcli(self.old, "backup", "keygen", "key")
        self.write(KEYS, "first")

    def kvcli(self, node, *words, code=0):
        address = "{}:{}".format(*node.client)
        done = subprocess.run([KVCLI, "-n", address, *words], cwd=self.root, input="", capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def write(self, keys, value):
        for first in range(0, len(keys), 500):
            answers = self.old.call("kv.mput", [[key, value] for key in keys[first:first + 500]], {"replace": True})
            self.assertEqual({error for error, _ in answers}, {None})

    def age(self, crashes):
        for _ in range(crashes):
            self.old.kill()
            self.old.start("ready:")
            self.write(["age"], "")

    def context(self):
        return self.old.call("kv.get", KEYS[0])[b"context"]

    def back_up(self, name, *flags):
        self.kvcli(self.old, "backup", name, *flags)
        return json.loads((self.root / name / "backup.json").read_text())

    def test_contexts_stay_small_and_valid(self):
        young = self.context()
        self.assertNotIn(b"age", self.old.call("cluster.status"))
        self.age(20)
        harness.wait_until(lambda: b"age" in self.old.call("cluster.status"), "the status shows the age")
        harness.wait_until(lambda: len(self.context()) <= len(young) + 20, "the context is small again")
        saved = self.context()
        self.old.call("kv.put", KEYS[0], "concurrent")
        self.age(10)
        for context in young, saved:
            self.old.call("kv.delete", KEYS[0], {"context": context})
            self.assertEqual(self.old.call("kv.get", KEYS[0])[b"values"], [b"concurrent"])

    def test_backups_stay_small_and_restore(self):
        young = self.back_up("young")
        self.age(30)
        old = self.back_up("full")
        self.assertEqual((young["starling_backup"] < 8, old["starling_backup"]), (True, 8))
        self.assertLess(old["bytes"], 1.1 * young["bytes"])
        self.back_up("encrypted", "--encrypt-to", "key.pub")
        self.write(KEYS[:10], "second")
        self.back_up("increment", "--incremental", "full")

        for name, flags, value in ("increment", [], b"second"), ("encrypted", ["--decrypt-with", "key"], b"first"):
            new = self.lone_node(f"from-{name}")
            self.kvcli(new, "backup", "verify", name, *flags)
            self.kvcli(new, "restore", name, *flags)
            self.assertEqual([new.call("kv.get", key)[b"values"] for key in KEYS[9:11]], [[value], [b"first"]])

    def await_freed(self, node):
        self.kvcli(node, "bucket", "clear", "", "--yes")

        def is_freed():
            self.kvcli(node, "repair", "now")
            return not node.call("backup.read", 0, {"format": 4})[b"items"]

        harness.wait_until(is_freed, "the deleted keys are freed")

    def test_restored_keys_are_freed(self):
        self.write(KEYS, "second")
        self.back_up("full", "--encrypt-to", "key.pub")
        new = self.lone_node("new", cluster__partitions=2)
        self.assertNotIn("--close", self.kvcli(new, "restore", "full", "--decrypt-with", "key"))
        self.await_freed(new)

    def test_so_are_those_of_a_selection_once_the_operator_has_closed_it(self):
        self.write(KEYS, "second")
        self.back_up("full")
        new = self.lone_node("new", cluster__partitions=2)
        self.assertIn("kvcli restore --close", self.kvcli(new, "restore", "full", "--prefix", "key-1"))
        self.assertIn("--yes", self.kvcli(new, "restore", "--close", code=2))
        self.kvcli(new, "restore", "full", "--close", "--yes", code=2)
        self.kvcli(new, "restore", "--close", "--yes")
        self.assertEqual(new.call("kv.get", "key-1")[b"values"], [b"second"])
        self.await_freed(new)
        self.assertIn("pass --missing", self.kvcli(new, "restore", "full", code=1))
        self.kvcli(new, "restore", "full", "--missing")
        self.assertEqual(new.call("kv.get", "key-2")[b"values"], [b"second"])


if __name__ == "__main__":
    harness.main()
