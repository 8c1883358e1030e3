"""Clusters of two releases: each node says of which one its program is."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "system"))
import harness  # noqa: E402
from lab import nodes  # noqa: E402
from lab.programs import program  # noqa: E402

import programs  # noqa: E402

TODAY = {"kvnode": nodes.KVNODE, "kvcli": program("kvcli")}
RELEASED = {}  # the same programs of the release; main() finds them


class Node(nodes.Node):
    """A node that can go on with the program of another release."""

    def __init__(self, root, name, release=TODAY, **settings):
        super().__init__(root, name, **settings)
        self.release = release

    def launch(self, **environment):
        self.program = self.release["kvnode"]
        super().launch(**environment)

    def go_on_with(self, release):
        """As an operator does it: stopped in order, started again at once."""
        code = self.stop()
        if code != 0:
            raise AssertionError(f"{self.name} ended with {code}: {self.log_text()}")
        if release is RELEASED and programs.IS_FIRST and (self.directory / "data/starling.log").exists():
            nodes.convert_to_sqlite(self.data)
        self.release = release
        self.start("ready:")


class TwoReleases(harness.SystemTest):
    def node(self, name, **settings):
        node = Node(self.root, name, **{**harness.UNHURRIED, **settings})
        self.nodes.append(node)
        return node

    def run_kvcli(self, release, node, *words, code=0, timeout="60s"):
        done = subprocess.run([release["kvcli"], "-n", f"{node.client[0]}:{node.client[1]}", "-t", timeout, *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=harness.PATIENCE)
        if code is not None:
            self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        return done

    def kvcli(self, release, node, *words, code=0):
        """What it prints."""
        return self.run_kvcli(release, node, *words, code=code).stdout


def main():
    try:
        folder = programs.folder_of_programs()
    except programs.Missing as missing:
        print(f"skipped: {missing}")
        sys.exit(programs.SKIPPED)
    RELEASED.update({name: str(folder / name) for name in programs.PROGRAMS})
    harness.main()
