"""The clients and watch positions of release 0.5.0, with today's expiring positions and atomic items."""

import os
import subprocess
import sys
import tarfile

import two_releases
from data_nodes import DATA
from item_watch_test import forget_item  # on the path that two_releases sets
from two_releases import RELEASED, TODAY, harness

FINISH = ("cluster", "upgrade", "finish")
DECLARE = ("bucket", "set", "", "--items", "atomic")


class Items(two_releases.TwoReleases):
    def run_library(self, node, program):
        """Runs a program with the released Python package, in which `items` is a collection. Returns all output."""
        with tarfile.open(DATA / "python.tar.xz") as archive:
            archive.extractall(self.root / "package")
        start = "import base64, starling, sys; items = starling.Client(sys.argv[1], timeout=60).collection('c')\n"
        return subprocess.run([sys.executable, "-c", start + program, node.settings["listen.client"]], text=True,
                              env={**os.environ, "PYTHONPATH": str(self.root / "package")}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=harness.PATIENCE).stdout

    def test_a_position_outlasts_the_upgrade_until_a_delete_is_reaped(self):
        node, file = self.lone_node(release=RELEASED, cluster__partitions=4), self.root / "position"
        self.kvcli(RELEASED, node, "item", "put", "c", "a", "1")
        self.kvcli(RELEASED, node, "item", "watch", "c", "--position-file", file, "--count", "1")
        position = file.read_text().strip()
        resume = "item", "watch", "c", "--position", position, "--count", "1"
        node.go_on_with(TODAY)
        for step in ("item", "put", "c", "b", "2"), (*FINISH, "--yes"):
            self.kvcli(TODAY, node, *step)
            for release in RELEASED, TODAY:
                self.assertEqual(self.kvcli(release, node, *resume), "b\t2\n")
        forget_item(node, "c", "a")
        cause = "must start again, because there may have been deletes"
        self.assertIn(cause, self.run_kvcli(RELEASED, node, *resume, code=1).stderr)
        self.assertIn(cause, self.run_library(node, f"next(items.watch(position=base64.b64decode('{position}')))"))

    def test_atomic_items_need_the_finished_upgrade(self):
        first, second = self.cluster(2, release=RELEASED, cluster__partitions=4)
        first.go_on_with(TODAY)
        self.wait_until(lambda: "0.6.0" in self.run_kvcli(TODAY, first, *FINISH, "--yes", code=1).stderr)
        second.go_on_with(TODAY)
        self.wait_until(lambda: "upgrade finish" in self.run_kvcli(TODAY, first, *DECLARE, code=1).stderr)
        self.wait_until(lambda: "upgrade finish" in self.kvcli(TODAY, first, "status", code=None))
        advice = self.kvcli(TODAY, first, "status", code=None), self.run_kvcli(TODAY, first, *FINISH, code=2).stderr
        self.wait_until(lambda: self.run_kvcli(TODAY, first, *FINISH, "--yes", code=None).returncode == 0)
        self.kvcli(TODAY, first, *DECLARE)
        self.kvcli(TODAY, first, "item", "put", "c", "k", "v", "--if-absent")
        for text in advice:
            self.assertRegex(text, r"atomic\sitems")

    def test_released_clients_use_atomic_items_but_do_not_back_them_up(self):
        node = self.lone_node(cluster__partitions=4)
        self.kvcli(TODAY, node, *DECLARE)
        self.kvcli(RELEASED, node, "item", "put", "c", "a", "kvcli")
        self.assertEqual(self.run_library(node, """
items.mput({"b": "first", "c": "deleted"})
items["b"] = "second"
items.update("a", bytes.upper)
del items["c"]
wanted = {b"a": b"KVCLI", b"b": b"second"}
assert dict(items.query()) == {key: items[key] for key in items} == wanted
assert {change.key: change.value for change in items.watch(wait=0)} == wanted
"""), "")
        self.assertEqual(self.kvcli(RELEASED, node, "item", "list", "c", "--values"), "a\tKVCLI\nb\tsecond\n")
        self.assertIn("KVCLI", self.kvcli(RELEASED, node, "export"))
        self.assertIn("atomic items", self.run_kvcli(RELEASED, node, "backup", self.root / "older", code=1).stderr)
        self.kvcli(TODAY, node, "backup", self.root / "newer")
        self.assertIn("newer kvcli", self.run_kvcli(RELEASED, node, "restore", self.root / "newer", code=2).stderr)


if __name__ == "__main__":
    two_releases.main()
