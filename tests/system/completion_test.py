"""What the tab key brings: in bash, zsh and fish, by the scripts that `kvcli completion` prints."""

import os
import pathlib
import pty
import select
import shutil
import subprocess
import unittest

import harness

KVCLI = pathlib.Path(os.environ["KVCLI"])


def candidates(*words, node="127.0.0.1:1"):
    """What can stand in the place of the last word."""
    done = subprocess.run([KVCLI, "-n", node, "complete", "--", *words], capture_output=True, text=True, check=True,
                          timeout=harness.PATIENCE)
    return [line.split("\t")[0] for line in done.stdout.splitlines()]


class Terminal:
    """A shell at which a person sits who can type kvcli."""

    def __init__(self, test, *command):
        self.heard = ""
        self.terminal, slave = pty.openpty()
        environment = {**os.environ, "PATH": f"{KVCLI.parent}:{os.environ['PATH']}", "TERM": "dumb", "PS1": "ready> "}
        self.shell = subprocess.Popen(command, stdin=slave, stdout=slave, stderr=slave, env=environment,
                                      start_new_session=True)
        os.close(slave)
        test.addCleanup(self.end)

    def end(self):
        self.shell.kill()
        self.shell.wait()
        os.close(self.terminal)

    def type(self, keys):
        os.write(self.terminal, keys.encode())

    def hear(self, words):
        def has_heard():
            if words not in self.heard and select.select([self.terminal], [], [], 0.1)[0]:
                self.heard += os.read(self.terminal, 4096).decode(errors="replace")
            return words in self.heard
        harness.wait_until(has_heard, lambda: f"{words!r} is in {self.heard!r}", every=0.02)
        self.heard = self.heard.split(words, 1)[1]


class WithoutNode(unittest.TestCase):
    def test_commands_flags_and_their_values_are_completed(self):
        for words, expected in [
                (["res"], ["resolve", "restore"]),
                (["help", "reso"], ["resolve"]),
                (["backup", "verify", ""], ["files"]),
                (["cluster", "remove", "--fo"], ["--force", "--format"]),
                (["-f", ""], ["table", "json", "raw"]),
                (["--format=j"], ["--format=json"]),
                (["get", "k", "-r", "q"], ["quorum"]),
                (["completion", ""], ["bash", "zsh", "fish"]),
                (["put", "k", "--blind", "v", "--st"], []),
                (["frobnicate", "x"], [])]:
            with self.subTest(words):
                self.assertEqual(candidates(*words), expected)


class WithNode(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.alone = self.lone_node()
        self.address = f"{self.alone.client[0]}:{self.alone.client[1]}"
        for key in ("user:1", "user:two words", "other"):
            self.kvcli("put", key, "x")

    def kvcli(self, *words):
        return subprocess.run([KVCLI, "-n", self.address, *words], capture_output=True, text=True, check=True,
                              timeout=harness.PATIENCE).stdout

    def test_keys_and_nodes_are_those_of_the_node_that_the_line_names(self):
        for words, expected in [
                (["get", "user:"], ["user:1", "user:two words"]),
                (["cluster", "leave", ""], ["alone"]),
                (["cluster", "plan", "--leave", "al"], ["alone"]),
                (["-b", "elsewhere", "get", ""], [])]:
            with self.subTest(words):
                self.assertEqual(candidates("-n", self.address, *words), expected)

    def test_bash_completes_what_is_typed(self):
        bash = Terminal(self, "bash", "--norc", "--noprofile", "-i")
        bash.hear("ready> ")
        bash.type("source <(kvcli completion bash); echo so''urced\n")
        bash.hear("sourced")
        for typed, completed in [(f"kvcli -n {self.address} exis\tuser:t\t", "true"),
                                 (f"kvcli -n {self.address} --format=j\tget other", '"values"'),
                                 ("kvcli comp\tz\t", "#compdef kvcli")]:
            with self.subTest(typed):
                bash.type(typed + "\n")
                bash.hear(completed)

    @unittest.skipUnless(shutil.which("zsh"), "needs zsh")
    def test_zsh_completes_what_is_typed(self):
        zsh = Terminal(self, "zsh", "-f", "-i")
        zsh.type("autoload -U compinit; compinit -u -D; source <(kvcli completion zsh); echo so''urced\n")
        zsh.hear("sourced")
        zsh.type(f"kvcli -n {self.address} exis\tuser:t\t\n")
        zsh.hear("true")

    @unittest.skipUnless(shutil.which("fish"), "needs fish")
    def test_fish_completes_what_is_typed(self):
        script = f"kvcli completion fish | source; complete -C 'kvcli -n {self.address} get user:t'"
        environment = {**os.environ, "PATH": f"{KVCLI.parent}:{os.environ['PATH']}", "HOME": str(self.root)}
        done = subprocess.run(["fish", "-c", script], capture_output=True, text=True, env=environment, check=True,
                              timeout=harness.PATIENCE)
        self.assertEqual(done.stdout.strip(), "user:two words")


if __name__ == "__main__":
    harness.main()
