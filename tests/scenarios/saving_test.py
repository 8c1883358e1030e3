"""kvsim --save and --scenario, on a planted bug.    saving_test.py KVSIM"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

KVSIM = sys.argv.pop(1)
PASSED, BROKEN, MISUSED = range(3)
SHORT = "seed = 1\nnodes = 3\nstop-after = 2s\n"
KILL, FREEZE = 'fault = "kill 0 1 0.5 1"\n', 'fault = "freeze 0 2 1 1.5: n2 is frozen; then it is thawed"\n'


class Saving(unittest.TestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "scenario.ini")

    def kvsim(self, code, *words):
        done = subprocess.run([KVSIM, *words], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout[-3000:] + done.stderr)
        return done.stdout + done.stderr

    def scenario(self, code, text, *words):
        self.file.write_bytes(text.encode())
        return self.kvsim(code, "--scenario", self.file, *words)

    def test_a_saved_failure_fails_in_new_schedules_and_passes_without_its_bug(self):
        self.kvsim(BROKEN, "--seeds", "50", "--nodes", "3", "--mutant", "write_by_one_fewer", "--save", self.file)
        saved = self.file.read_text()
        self.scenario(BROKEN, saved, "--schedule", "1000", "--schedules", "40")
        self.scenario(PASSED, re.sub("mutant.*", "", saved))
        self.assertIn("already exists", self.kvsim(MISUSED, "--save", self.file))

    def test_every_fault_of_a_file_happens_however_it_is_saved(self):
        text = KILL + SHORT + "fault = none\n# a comment\n" + FREEZE
        for form in text, "\ufeff" + text, text.replace("\n", "\r\n"), text.replace("\n", "\r"):
            self.assertRegex(self.scenario(PASSED, form), r"faults +2\n")
        self.assertRegex(self.scenario(PASSED, SHORT + "fault = none"), r"faults +0\n")

    def test_no_part_of_a_file_is_ignored(self):
        for text in "", SHORT, KILL, SHORT + KILL + "seed = 2", SHORT + KILL + "node = 5":
            self.scenario(MISUSED, text)
        self.assertIn("begins after", self.scenario(BROKEN, SHORT + KILL, "--stop-after", "100ms"))
        self.assertIn("no fault 1", self.scenario(BROKEN, SHORT + KILL, "--only", "1"))
        self.assertIn("take no faults", self.scenario(BROKEN, SHORT + KILL, "--maintenance"))
        for words in ["--scenario", ""], ["--save", ""], ["--save", self.file.parent / "missing/file"]:
            self.kvsim(MISUSED, *words)


if __name__ == "__main__":
    unittest.main(verbosity=2)
