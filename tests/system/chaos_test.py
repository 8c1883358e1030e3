"""kvchaos: what it does to a cluster loses nothing, and it would notice."""

import os
import subprocess
import sys
import unittest

KVCHAOS = os.environ["KVCHAOS"]


class Chaos(unittest.TestCase):
    def run_recipe(self, *words, status=0, rate=("--rate", "200")):
        done = subprocess.run([sys.executable, KVCHAOS, *words, "--keys", "3000", *rate], capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def test_a_storm_loses_nothing(self):
        done = self.run_recipe("storm", "--seed", "1", "--time", "20")
        self.assertIn("0 stale reads", done.stdout)
        self.assertIn("0 lost", done.stdout)

    def test_kills_lose_nothing(self):
        done = self.run_recipe("kills", "--time", "6")
        self.assertRegex(done.stdout, r"kills: 0 lost of [1-9]\d+ keys")

    def test_a_secured_storm_loses_nothing(self):
        done = self.run_recipe("storm", "--secured", "--seed", "1", "--time", "10")
        self.assertIn("0 stale reads", done.stdout)
        self.assertRegex(done.stdout, r"writers, which do: [1-9]\d* done, \d+ tried again, 0 lost")
        self.assertNotRegex(done.stdout, "UNAUTHENTICATED|DENIED")

    def test_large_values_come_back_as_they_were(self):
        done = self.run_recipe("upload", "--size", "9")
        self.assertIn("9 MiB, medians of 5", done.stdout)

    def test_large_values_move_beside_small_requests(self):
        done = self.run_recipe("uploads", "--size", "9", "--time", "6")
        self.assertRegex(done.stdout, r"8 uploads of 9 MiB at once: \d+ MiB/s(.|\n)*\| downloads \|")

    def test_a_join_at_a_high_rate_loses_nothing(self):
        done = self.run_recipe("peak", "--time", "6", rate=())
        self.assertIn("| a node joins |", done.stdout)
        self.assertRegex(done.stdout, r"\n  a node joins: [1-9]\d*% to [1-9]\d*%")
        self.assertRegex(done.stdout, r"the highest rate of 4 nodes on this machine is [1-9]")

    def test_overload_is_survived(self):
        done = subprocess.run([sys.executable, KVCHAOS, "overload", "--time", "24"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"\| (\d\d|[4-9])\.\d \| \d+% \| [1-9]\d* \| [1-9]\d* \|")

    def test_costs_are_told(self):
        done = self.run_recipe("costs", "--time", "3", "--bytes", "10", "--node", "storage.engine=sqlite")
        self.assertRegex(done.stdout, r"get: [1-9][\d.]* µs of CPU(.|\n)*a fourth node joins: ")
        self.assertRegex(done.stdout, r"put: .* a second, [1-9]\d+ bytes between nodes")
        self.assertRegex(done.stdout, r"a dead node is replaced: .* s of CPU, [1-9][\d,]+ bytes between nodes")

    def test_a_setting_reaches_the_nodes(self):
        done = self.run_recipe("costs", "--node", "storage.engine=paper", status=1)
        self.assertIn("paper", done.stderr)

    def test_abbreviated_flags_keep_their_meaning(self):
        self.assertRegex(self.run_recipe("storm", "--se", "1", "--v").stdout, r"^kvchaos \d")

    def test_an_outage_is_healed(self):
        done = self.run_recipe("outage", "--missed", "3000")
        self.assertIn("| it comes back |", done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
