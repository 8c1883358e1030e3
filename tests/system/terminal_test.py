"""Control characters are escaped on terminals and in logs, and unchanged in pipes and raw output."""

import contextlib
import json
import os
import pty
import subprocess
import tty

import harness
from lab.programs import program

TEXT = "ä\x1b[1m\x08\x7f\x9bz"
ESCAPED = r"ä\x1b[1m\x08\x7f\xc2\x9bz"
CONTROL = r"[\x00-\x08\x0b-\x1f\x7f-\x9f]"


class ControlCharacters(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.lone_node(node__name=TEXT + "\nname", node__zone=TEXT)
        self.kvcli = [program("kvcli"), "-n", self.server.settings["listen.client"]]
        self.piped("put", TEXT, TEXT)

    def piped(self, *arguments: str) -> str:
        return subprocess.check_output([*self.kvcli, *arguments], timeout=harness.PATIENCE).decode()

    def on_terminal(self, *arguments: str) -> str:
        """Returns all that kvcli writes to a terminal, on stdout and stderr."""
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        tty.setraw(slave)
        output = b""
        with subprocess.Popen([*self.kvcli, *arguments], stdin=subprocess.DEVNULL, stdout=slave, stderr=slave):
            os.close(slave)
            with contextlib.suppress(OSError):  # EIO once kvcli has exited
                while data := os.read(master, 4096):
                    output += data
        return output.decode()

    def test_a_terminal_gets_escapes(self) -> None:
        for command in (["get", TEXT], ["get", "--trace", TEXT], ["siblings", TEXT], ["mget", TEXT],
                        ["mget", "absent" + TEXT], ["list"], ["list", "--values"], ["status"], ["ring"],
                        ["cluster", "leave", "absent" + TEXT], ["get", "key", TEXT]):
            with self.subTest(command):
                output = self.on_terminal(*command)
                self.assertIn(ESCAPED, output)
                self.assertNotRegex(output, CONTROL)

    def test_only_get_keeps_newlines_and_tabs(self) -> None:
        self.piped("put", "a\tb", "1\n\t2")
        self.assertEqual(self.on_terminal("get", "a\tb"), "1\n\t2\n")
        self.assertEqual(self.on_terminal("mget", "a\tb"), "a\\tb\t1\\n\\t2\n")

    def test_json_on_a_terminal_keeps_its_meaning(self) -> None:
        output = self.on_terminal("-f", "json", "get", TEXT)
        self.assertNotRegex(output, CONTROL)
        self.assertEqual(json.loads(output)["values"], [TEXT])

    def test_pipes_and_raw_output_are_unchanged(self) -> None:
        self.assertEqual(self.piped("get", TEXT), TEXT + "\n")
        self.assertEqual(self.on_terminal("-f", "raw", "get", TEXT), TEXT)
        for command in (["list", "--values"], ["mget", TEXT]):
            self.assertEqual(self.piped(*command), f"{TEXT}\t{TEXT}\n")
            self.assertEqual(self.on_terminal("-f", "raw", *command), f"{TEXT}\t{TEXT}\n")

    def test_logs_are_escaped(self) -> None:
        self.assertIn(ESCAPED + r"\nname", self.server.log_text())
        self.assertNotRegex(self.server.log_text(), CONTROL)
        log = self.lone_node("json", node__name=TEXT, log__format="json").log_text()
        self.assertNotRegex(log, CONTROL)
        self.assertIn(TEXT, "".join(json.loads(line)["message"] for line in log.splitlines()))


if __name__ == "__main__":
    harness.main()
