"""kvchaos with two sites: the run passes, and its model would notice a fault."""

import subprocess
import sys
import unittest

import harness
from chaos.sites.model import KeyModel
from lab.programs import SOURCE


class ChaosSites(unittest.TestCase):
    def test_a_cut_and_the_loss_of_a_site_lose_nothing(self):
        settings = [word for key, value in harness.UNHURRIED.items() for word in ("--node", f"{key}={value}")]
        done = subprocess.run([sys.executable, SOURCE / "tools/kvchaos", "sites", "--time", "12", *settings],
                              capture_output=True, text=True, check=False)
        if "two sites need" in done.stderr:
            self.skipTest(done.stderr)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_model_rejects_wrong_reads(self):
        key = KeyModel()
        for site, values, covers in (("west", {b"a"}, set()), ("east", {b"b"}, {b"a"}), ("west", {b"c"}, set())):
            key.on_sent(values, covers)
            key.on_done(site, values, covers)
        self.assertEqual(key.violations({b"a", b"c"}, ["west"]), [])
        self.assertEqual(key.violations({b"b", b"c"}, ["west", "east"]), [])
        for found, fault in (({b"b"}, "is lost"), ({b"a", b"b", b"c"}, "is back"), ({b"b", b"c", b"d"}, "never")):
            self.assertIn(fault, *key.violations(found, ["west", "east"]))


if __name__ == "__main__":
    harness.main()
