"""Types the tutorial's commands into one shell, and compares their output and exit codes with the page."""

import os
import pathlib
import re
import subprocess
import sys

import harness
from lab.programs import SOURCE, program

PAGE = SOURCE / "docs/start/tutorial.md"
FIRST_PORT, PORT_COUNT = 4701, 33
HIGHEST_PORT = 64000  # that --port accepts
END = "--- exit code "


def consecutive_ports(count):
    """Reserves `count` ports in a row, and returns the first."""
    run = []
    while len(run) < count or run[0] > HIGHEST_PORT:
        port = next(harness.PORTS)
        run = [*run, port] if run and port == run[-1] + 1 else [port]
    return run[0]


def matches(shown, printed):
    """`...` stands for any text within a line, or alone for any number of lines."""
    pattern = "".join(r"(.*\n)*" if line == "..." else ".+".join(map(re.escape, line.split("..."))) + "\n"
                      for line in shown)
    return re.fullmatch(pattern, "".join(f"{line}\n" for line in printed)) is not None


class Tutorial(harness.SystemTest):
    def open_shell(self):
        """Starts a shell in a directory that looks like a built clone."""
        links = {"tools/cluster": SOURCE / "tools/cluster", "src": SOURCE / "src",
                 "build/tools/python3": sys.executable,
                 "build/tools/kvnode": program("kvnode"), "build/tools/kvcli": program("kvcli")}
        for name, target in links.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).symlink_to(pathlib.Path(target).resolve())
        environment = {name: value for name, value in os.environ.items() if not name.startswith("STARLING_")}
        environment.update(BUILD="build", PYTHONDONTWRITEBYTECODE="1", no_proxy="127.0.0.1")
        self.addCleanup(subprocess.run, [self.root / "tools/cluster", "stop"], env=environment, check=True)
        self.shell = self.enterContext(subprocess.Popen(
            ["bash", "-o", "pipefail"], cwd=self.root, env=environment, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def type(self, command):
        """Returns the command's lines of output, from both streams, and its exit code."""
        print(f"{{ {command}\n}} < /dev/null; echo \"{END}$?\"", file=self.shell.stdin, flush=True)
        output = ""
        for line in self.shell.stdout:
            text, ended, code = line.partition(END)
            output += text
            if ended:
                return output.splitlines(), int(code)
        self.fail(f"the shell ended at {command}\n{output}")

    def check(self, command, shown):
        printed, code = self.type(command)
        if command.endswith("# exit code 4"):  # siblings have no order
            shown, printed = sorted(shown), sorted(printed)
        report = "\n".join([f"$ {command}", *printed, "--- the page shows", *shown])
        self.assertTrue(matches(shown, printed), report)
        self.assertEqual(code, int(command.partition("# exit code ")[2] or 0), report)
        return True

    def test_every_command_prints_what_the_page_shows(self):
        port = consecutive_ports(PORT_COUNT)
        page = re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda found: str(int(found[0]) - FIRST_PORT + port), PAGE.read_text())
        page, starts = re.subn(r"\$ tools/cluster start 3", rf"\g<0> --port {port}", page)
        self.assertEqual(starts, 1)
        self.open_shell()
        for language, block in re.findall(r"(?s)```(\w*)\n(.*?)```", page):
            if language == "python":
                (self.root / "shop.py").write_text(block)
                continue
            self.assertEqual((language, block[:2]), ("console", "$ "), "this block would not be run")
            for step in re.split(r"(?m)^\$ ", block)[1:]:
                command, *shown = step.splitlines()
                if command.startswith("kvcli status"):  # gossip is slower than this test's typing
                    self.wait_until(lambda: self.check(command, shown), "the status matches", tolerate=AssertionError)
                else:
                    self.check(command, shown)
        self.assertFalse((self.root / "build/cluster").exists())

    def test_only_dots_match_other_text(self):
        self.assertTrue(matches(["id ...", "...", "end"], ["id 7", "a", "b", "end"]))
        for shown, printed in (([], ["a"]), (["21"], ["210"]), (["id ..."], ["id 7", "a"]), (["...", "a"], ["b"])):
            self.assertFalse(matches(shown, printed), (shown, printed))


if __name__ == "__main__":
    harness.main()
