"""The parts of the profile-guided build that need no compiler. No test runs its two compilations, or their result."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import harness  # noqa: F401
from lab.programs import SOURCE
from measure.training import train


class Optimise(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def script(self, path, text):
        file = self.directory / path
        file.parent.mkdir(exist_ok=True)
        file.write_text(f"#!/bin/sh\n{text}\n")
        file.chmod(0o755)

    def test_ordinary_nodes_complete_the_training(self):
        train(self.directory, keys=500)

    def test_the_package_needs_the_optimised_node(self):
        self.script("tools/setup", "true")
        self.script("tools/optimise", "exit 42")
        package = shutil.copy(SOURCE / "tools/package", self.directory / "tools")
        for flags in ([], ["--optimised"]):
            self.assertEqual(subprocess.run([package, *flags]).returncode, 42)

    def test_the_image_takes_the_optimised_node_unless_told_otherwise(self):
        self.script("tools/setup", "true")
        self.script("tools/optimise", "echo optimised/kvnode")
        self.script("bin/install", 'echo "$@"')
        text = (SOURCE / "configs/container/Containerfile").read_text().replace("\\\n", "")
        default, command = re.search(r"ARG OPTIMISE=(.*)\nRUN cd /source && (.*)", text).groups()
        for value, expected in ((default, "optimised/kvnode"), ("false", "build/tools/kvnode"), ("no", "true or")):
            done = subprocess.run(command, shell=True, cwd=self.directory, capture_output=True, text=True,
                                  env={"PATH": "bin:/usr/bin:/bin", "OPTIMISE": value})
            self.assertIn(expected, done.stdout + done.stderr)
            self.assertEqual(done.returncode != 0, value == "no")


if __name__ == "__main__":
    unittest.main(verbosity=2)
