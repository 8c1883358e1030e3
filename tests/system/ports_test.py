"""Tests that run side by side do not take each other's ports."""

import pathlib
import subprocess
import sys
import unittest

import harness

DRAW = "import harness; print(*(next(harness.PORTS) for _ in range(2000)))"


class Ports(unittest.TestCase):
    def test_the_port_of_a_stopped_node_is_given_to_no_other_process(self):
        ours = {next(harness.PORTS) for _ in range(2000)}
        printed = subprocess.check_output([sys.executable, "-c", DRAW], cwd=pathlib.Path(__file__).parent)
        theirs = set(map(int, printed.split()))
        self.assertEqual((len(ours), len(theirs), len(ours & theirs)), (2000, 2000, 0))


if __name__ == "__main__":
    unittest.main(verbosity=2)
