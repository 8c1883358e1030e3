"""Collections in kvcli, and thereby in the C++ library, against real nodes."""

import json
import os
import pty
import subprocess

import harness
from cli_test import ERROR, KVCLI, NOT_FOUND, OK, SIBLINGS, USAGE, Cli
from data_commands_test import CommandTest


class OneNode(CommandTest):
    def item(self, *words, **options):
        return self.cli.text("item", *words, **options)

    def test_an_item_behaves_like_a_key_and_is_separate_from_it(self):
        self.cli.text("put", "k", "plain")
        self.item("get", "c", "k", code=NOT_FOUND)
        self.item("put", "c", "k", "a")
        self.item("put", "c", "k", "b", "--blind")
        self.assertCountEqual(self.item("get", "c", "k", code=SIBLINGS).split(), "ab")
        self.item("put", "c", "k", "-", "--ttl", "2h", stdin=bytes(1 << 20))
        self.item("put", "c", "k", "-", stdin=bytes((1 << 20) + 1), code=ERROR)
        self.assertEqual(len(self.item("get", "c", "k", "-f", "raw")), 1 << 20)
        self.item("touch", "c", "k", "--ttl", "5h")
        self.assertEqual(self.hours_left("item", "get", "c", "k"), 5)
        self.item("delete", "c", "k")
        self.item("touch", "c", "k", "--ttl", "5h", code=NOT_FOUND)
        self.item("delete", "", "k", code=ERROR)
        self.assertEqual(self.cli.text("get", "k"), "plain\n")

    def test_advice_on_siblings_names_the_item_commands(self):
        for value in "ab":
            self.item("put", "c", "k", value, "--blind")
        for flags in (), ("-f", "raw"), ("-o", self.root / "value"):
            self.assertIn(b"kvcli item put COLLECTION KEY", self.cli.run("item", "get", "c", "k", *flags).stderr)
        self.assertIn(b"the item has 2 values", self.cli.run("item", "get", "c", "k", "--pick", "3").stderr)

    def test_ranges_are_listed_counted_and_cleared(self):
        keys = [f"{number:04}" for number in range(1100)]
        self.item("mput", "c", "-", stdin="".join(f"{key}\tv\n" for key in keys).encode())
        self.assertEqual(self.item("list", "c").split(), keys)
        self.assertEqual(self.item("list", "c", "--reverse", "--limit", "1001").split(), keys[::-1][:1001])
        self.assertEqual(self.lines("item", "list", "c", "--start", "0007", "--end", "0009", "--reverse", "--values"),
                         [{"key": "0008", "values": ["v"]}, {"key": "0007", "values": ["v"]}])
        self.item("list", "c", "--start", "b", "--end", "a", code=ERROR)
        self.item("clear", "c", code=USAGE)
        for flag in ("--prefix", "--start", "--end"):
            self.item("clear", "c", flag, "", "--yes", code=USAGE)
            self.item("clear", "c", flag + "=", "--yes", code=USAGE)
        self.assertIn("Would delete 100 items", self.item("clear", "c", "--prefix", "10", "--dry-run", "--yes"))
        keyboard, terminal = pty.openpty()
        for descriptor in (keyboard, terminal):
            self.addCleanup(os.close, descriptor)
        for answer, code, left in ((b"no\n", ERROR, 1100), (b"yes\n", OK, 1090)):
            os.write(keyboard, answer)
            done = subprocess.run([KVCLI, "-t", "60s", "item", "clear", "c", "--end", "0010"], stdin=terminal,
                                  capture_output=True, env=self.cli.environment)
            self.assertIn(b'permanently deletes 10 items of collection "c" below "0010"', done.stderr)
            self.assertEqual((done.returncode, self.cli.json("item", "count", "c")), (code, {"items": left}))
        self.assertEqual(self.cli.json("item", "clear", "c", "--yes"), {"deleted": 1090})
        self.assertEqual(self.item("list", "c"), "")

    def test_commands_on_a_bucket_include_items_or_mention_them(self):
        self.cli.text("shell", stdin=b"item put c kept v\nuse b\nitem mput c k1 v k2 v\nitem put d k v\nput k v\n")
        self.assertEqual(self.item("collections", "-b", "b"), "c\t2\nd\t1\n")
        for words in ("list", "count", "delete --prefix c --yes", "get c", "delete c"):
            self.assertIn(b"kvcli item ", self.cli.run("-b", "b", *words.split()).stderr, words)
            self.assertNotIn(b"kvcli item ", self.cli.run("-b", "other", *words.split()).stderr, words)
        self.assertEqual(self.cli.text("count", "b", "--items"), "4\n")
        self.wait_until(lambda: [bucket.get("items") for bucket in self.lines("bucket", "list")] == [1, 3])
        for words, names in (([""], ["c", "d"]), (["c", "k"], ["k1", "k2"])):
            self.wait_until(lambda: self.cli.text("complete", "--", "-b", "b", "item", "get", *words).split() == names)
        self.assertIn("3 of them items", self.cli.text("bucket", "clear", "b", "--dry-run"))
        self.assertEqual(self.cli.json("bucket", "clear", "b", "--yes")["deleted"], 4)
        self.assertEqual((self.item("collections", "-b", "b"), self.item("list", "c")), ("", "kept\n"))

    def test_a_watch_resumes_at_its_position(self):
        self.item("mput", "c", "m", "1", "n", "2")
        first, end = self.lines("item", "watch", "c", "--count", "1")
        second = self.lines("item", "watch", "c", "--count", "1", "--position", end["position"])[0]
        self.assertCountEqual([first["key"], second["key"]], "mn")
        self.item("watch", "other", "--position", end["position"], code=ERROR)
        saved = self.root / "position"
        resume = ("watch", "c", "--from-now", "--position-file", saved, "--count")
        self.assertEqual(self.item(*resume, "0"), "")
        for key in "za":
            self.item("put", "c", key, "v")
            self.assertEqual(self.item(*resume, "1"), key + "\tv\n")
        saved.write_text("\nsome notes\n")
        self.item(*resume, "0", code=ERROR)
        self.assertEqual(saved.read_text(), "\nsome notes\n")


class ThreeNodes(harness.SystemTest):
    def test_a_watch_survives_the_loss_of_its_node(self):
        nodes = self.cluster()
        cli = Cli(*nodes)
        cli.text("item", "put", "c", "m", "1")
        watch = self.enterContext(subprocess.Popen([KVCLI, "-f", "json", "item", "watch", "c"], env=cli.environment,
                                                   stdout=subprocess.PIPE))
        self.addCleanup(watch.kill)
        changes = map(json.loads, watch.stdout)
        self.assertIn({"key": "m", "values": ["1"]}, changes)
        first = cli.json("ring", "--collection", "c")["replicas"][0]
        next(node for node in nodes if node.name == first).kill()
        cli.text("item", "put", "c", "a", "2")
        self.assertIn({"key": "a", "values": ["2"]}, changes)
        cli.text("item", "delete", "c", "m")  # its tombstone stays while a replica is down
        self.assertIn({"key": "m", "values": [], "deleted": True}, changes)

    def test_a_watch_reports_the_loss_of_its_quorum_and_resumes(self):
        first, *others = self.cluster()
        cli, output, errors = Cli(first), self.root / "output", self.root / "errors"
        cli.text("item", "put", "c", "m", "1")
        with output.open("w") as stdout, errors.open("w") as stderr:
            watch = self.enterContext(subprocess.Popen([KVCLI, "-t", "2s", "item", "watch", "c"], env=cli.environment,
                                                       stdout=stdout, stderr=stderr))
        self.addCleanup(watch.kill)
        self.wait_until(output.read_text)
        for node in others:
            node.kill()
        self.wait_until(lambda: "keeps trying" in errors.read_text())
        for node in others:
            node.start()
        cli.text("item", "put", "c", "a", "2")
        self.wait_until(lambda: "a\t2" in output.read_text())
        self.assertIn("the watch has resumed", errors.read_text())


if __name__ == "__main__":
    harness.main()
