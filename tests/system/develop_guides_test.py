"""Runs the guides to the data model from top to bottom, and compares each output with the page."""

import doctest
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest

import harness

SOURCE = pathlib.Path(__file__).resolve().parents[2]
KVCLI = pathlib.Path(os.environ.get("KVCLI", SOURCE / "build/tools/kvcli")).resolve()
sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402

# Versions and contexts differ in each run. Like a reader, the test copies them from an output into later commands.
OPAQUE = re.compile(r"(\b\d{15}\b|[A-Za-z0-9+/]{36})")


def blocks(page):
    """Returns the language and the text of each example of a page."""
    found = re.findall(r"(?s)```(sh|console|python)\n(.*?)```", (SOURCE / "docs/develop" / page).read_text())
    assert found, f"{page} has no example"
    return found


@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class Guides(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.http = f"127.0.0.1:{next(harness.PORTS)}"
        self.actual = {}  # a version or context of the page → that of this run
        self.names = {}  # the variables of the Python examples

    def tearDown(self):
        for value in self.names.values():
            if isinstance(value, starling.Client):
                value.close()

    @property
    def address(self):
        return self.nodes[0].settings["listen.client"]

    def shell(self, script, exit_code=0):
        script = OPAQUE.sub(lambda shown: self.actual.get(shown[0], shown[0]), script)
        script = script.replace("localhost:4703", self.http).replace("curl ", "curl -sS ")
        environment = {**os.environ, "PATH": f"{KVCLI.parent}:{os.environ['PATH']}", "STARLING_NODE": self.address}
        done = subprocess.run(["bash", "-ec", script], env=environment, stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, exit_code, f"{script}\n{done.stdout}")
        return done.stdout.strip()

    def check_step(self, command, shown):
        exit_code = re.search(r"# exit code (\d+)", command)
        output = self.shell(command, int(exit_code[1]) if exit_code else 0)
        parts = OPAQUE.split(shown.strip())
        pattern = r"([\w+/=]+)".join(re.escape(text).replace(r"\.\.\.", ".*") for text in parts[::2])
        match = re.fullmatch(pattern, output, re.DOTALL)
        self.assertTrue(match, f"{command}\nprints\n{output}\nand not\n{shown}")
        for token, actual in zip(parts[1::2], match.groups()):
            self.assertEqual(self.actual.setdefault(token, actual), actual, command)

    def run_block(self, language, text):
        if language == "sh":
            self.shell(text)
        elif language == "console":
            for step in re.split(r"(?m)^\$ ", text)[1:]:
                self.check_step(*step.split("\n", 1))
        else:
            text = text.replace("127.0.0.1:4701", self.address)
            test = doctest.DocTestParser().get_doctest(text, self.names, self.id(), None, 0)
            self.names = test.globs
            self.assertEqual(doctest.DocTestRunner().run(test, clear_globs=False).failed, 0)

    def run_page(self, page):
        self.lone_node(listen__http=self.http)
        for block in blocks(page):
            self.run_block(*block)

    def run_until_it_matches(self, block):
        self.wait_until(lambda: self.run_block(*block) is None, "the output is as shown", tolerate=AssertionError)

    def test_kinds_of_keys(self):
        self.run_page("kinds-of-keys.md")

    def test_siblings(self):
        self.run_page("siblings.md")

    def test_collections(self):
        self.run_page("collections.md")

    def test_locks(self):
        self.run_page("locks.md")

    def test_errors_and_retries(self):
        refused, in_doubt, retry, *healthy = blocks("errors-and-retries.md")
        asked = self.node("asked", cluster__init="false", listen__http=self.http).start()
        peers = [self.node(name, cluster__init="false").start() for name in ("second", "third")]
        harness.found([asked, *peers])
        self.shell("kvcli -w all put connected yes")
        for block in healthy:
            self.run_block(*block)

        for peer in peers:
            peer.process.send_signal(signal.SIGSTOP)
        language, text = in_doubt
        self.run_block(language, text.replace("order-7", "order-7?timeout=2s"))  # the harness has raised the default
        for peer in peers:
            peer.process.send_signal(signal.SIGCONT)
        self.run_until_it_matches(retry)

        for peer in peers:
            peer.kill()
        self.run_until_it_matches(refused)


if __name__ == "__main__":
    harness.main()
