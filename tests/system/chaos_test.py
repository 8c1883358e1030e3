"""kvchaos: what it does to a cluster loses nothing, and it would notice."""

import os
import subprocess
import sys
import unittest

KVCHAOS = os.environ["KVCHAOS"]


class Chaos(unittest.TestCase):
    def run_recipe(self, *words):
        return subprocess.run([sys.executable, KVCHAOS, *words, "--keys", "3000", "--rate", "200"], capture_output=True, text=True)

    def test_a_storm_loses_nothing(self):
        done = self.run_recipe("storm", "--seed", "1", "--time", "20")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("0 stale reads", done.stdout)
        self.assertIn("0 lost", done.stdout)

    def test_kills_lose_nothing(self):
        done = self.run_recipe("kills", "--time", "6")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"kills: 0 lost of [1-9]\d+ keys")

    def test_large_values_come_back_as_they_were(self):
        done = self.run_recipe("upload", "--size", "9")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("9 MiB, medians of 5", done.stdout)

    def test_large_values_move_beside_small_requests(self):
        done = self.run_recipe("uploads", "--size", "9", "--time", "6")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"8 uploads of 9 MiB at once: \d+ MiB/s(.|\n)*\| downloads \|")

    def test_a_join_at_a_high_rate_loses_nothing(self):
        done = self.run_recipe("peak", "--time", "6")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("| a node joins |", done.stdout)

    def test_costs_are_told(self):
        done = self.run_recipe("costs", "--time", "3", "--value-size", "10", "--set", "storage.engine=sqlite")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"get: [1-9][\d.]* µs of CPU(.|\n)*a fourth node joins: ")

    def test_a_setting_reaches_the_nodes(self):
        done = self.run_recipe("costs", "--set", "storage.engine=paper")
        self.assertEqual(done.returncode, 1)
        self.assertIn("paper", done.stderr)

    def test_an_outage_is_healed(self):
        done = self.run_recipe("outage", "--missed", "3000")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("| it comes back |", done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
