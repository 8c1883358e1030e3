"""tests/runner, on small Meson projects whose programs and tests are shell commands."""

import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
import unittest.mock

RUN = pathlib.Path(__file__).resolve().parents[2] / "runner/run.py"
PATIENCE = 120


def test(name, script, **keywords):
    """Returns Meson's line for a test. The keywords' values are in Meson's syntax."""
    more = "".join(f", {keyword}: {value}" for keyword, value in keywords.items())
    return f"test('{name}', sh, args: ['-c', '''{script}''']{more})"


def target(name, script):
    return f"{name} = custom_target('{name}', output: '{name}', command: [sh, '-c', '''{script}'''])"


class Runner(unittest.TestCase):
    def configure(self, *lines):
        self.source = pathlib.Path(tempfile.mkdtemp(prefix="starling runner."))
        self.addCleanup(shutil.rmtree, self.source)
        self.build = self.source / "build"
        (self.source / "meson.build").write_text("\n".join(["project('p')", "sh = find_program('sh')", *lines]))
        # Meson rewrites the Ninja log of its working directory, which must not be the build that is running this test.
        subprocess.run(["meson", "setup", "build"], cwd=self.source, check=True, capture_output=True)

    def run_suites(self, *suites, code=0):
        done = subprocess.run([RUN, self.build, *suites], capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_a_test_runs_once_its_program_is_built_and_before_the_others_are(self):
        self.configure(target("early", "touch early"),
                       target("late", "until [ -e tested ]; do sleep 0.1; done; touch late"),
                       test("second", "test -e late", depends="late"),
                       test("first", "test -e early && touch tested", depends="early"))
        self.assertRegex(self.run_suites("quick"),
                         r"(?s)ok .* first\n.*ok .* second\n.*\n2 passed, 0 failed, 0 skipped\n$")

    def test_a_program_of_few_steps_is_built_before_those_that_are_listed_first(self):
        names = [f"library{number}" for number in range(5)]
        self.configure(*(target(name, f"test -e small && touch {name}") for name in names),
                       f"large = custom_target('large', output: 'large', input: [{', '.join(names)}],"
                       "command: ['touch', 'large'])",
                       target("small", "sleep 0.5; touch small"),
                       test("large", "true", depends="large"), test("small", "true", depends="small"))
        self.assertIn("compiling in 7 steps", self.run_suites("quick"))

    def test_an_outdated_program_is_built_again_first(self):
        self.configure(target("program", "sleep 0.5; echo new >program"),
                       test("t", "grep new program", depends="program"))
        (self.build / "program").write_text("old")
        self.run_suites("quick")

    def test_suites_select_tests_and_only_their_programs_are_built(self):
        self.configure(target("a", "touch a"), target("b", "touch b"),
                       test("module", "true", depends="a", suite="['unit', 'ring']"),
                       test("deep", "true", depends="b", suite="['unit', 'deep']"),
                       test("older", "true", depends="b", suite="['released', 'prerelease']"))
        for suites, count in (["ring"], 1), (["quick"], 1):
            self.assertIn(f"\n{count} passed", self.run_suites(*suites))
        self.assertFalse((self.build / "b").exists())
        for suites, count in (["deep"], 1), (["unit"], 2), (["released"], 1), (["quick", "deep", "unit"], 2), \
                             (["all"], 3):
            self.assertIn(f"\n{count} passed", self.run_suites(*suites))
        self.assertIn("no test is in the suite 'wire'", self.run_suites("ring", "wire", code=1))

    def test_every_way_to_fail_is_reported(self):
        self.configure(test("passes", "true"), test("fails", "echo the cause; exit 3"), test("crashes", "kill -9 $$"),
                       test("hangs", "sleep 600", timeout=1), test("is empty", "echo Ran 0 tests in 0.0s"),
                       test("skips", "echo skipped: no browser; exit 77"),
                       test("needed", "echo skipped: no clang; exit 77", suite="'required'"))
        output = self.run_suites("quick", code=1)
        for line in ("the cause", "failed: fails: exit code 3", "failed: crashes: killed by signal 9",
                     "failed: hangs: timed out after 1 s", "failed: is empty: ran no test case",
                     "skipped: skips: no browser", "failed: needed: it is required, but was skipped: no clang",
                     "1 passed, 5 failed, 1 skipped"):
            self.assertIn(line, output.splitlines())
        self.assertRegex(output, r"The slowest tests:\n +\d+\.\d s  hangs\n(.*\n){6}The build took")

    def test_a_known_fault_is_named_and_is_no_pass_and_hides_no_failure(self):
        self.configure(test("two", "echo known fault: a loss; echo known fault: a delay", suite="'ring'"),
                       test("other", "echo known fault: a leak; exit 1"))
        self.assertEqual(self.run_suites("ring").splitlines()[-3:],
                         ["known fault: a loss (two)", "known fault: a delay (two)",
                          "0 passed, 0 failed, 0 skipped, 2 known faults"])
        self.assertIn("failed: other: exit code 1", self.run_suites("quick", code=1))

    def test_skips_count_without_their_reasons_too(self):
        self.configure(test("passes", "true"), test("quiet", "echo Ran 1 test in 0.0s; echo; echo \"OK (skipped=1)\""))
        self.assertIn("1 passed, 0 failed, 1 skipped", self.run_suites("quick"))

    def test_a_second_run_in_the_same_folder_is_refused(self):
        self.configure(test("nested", f"! {RUN} . quick 2>said && grep \"another run\" said"))
        self.run_suites("quick")

    def test_a_build_error_is_shown_and_fails_the_run(self):
        self.configure(target("broken", "echo a syntax error; exit 1"), test("never", "touch ran", depends="broken"))
        output = self.run_suites("quick", code=1)
        self.assertIn("a syntax error", output)
        self.assertIn("failed: the build: 1 tests did not run", output)
        self.assertFalse((self.build / "ran").exists())

    def test_preparations_come_first_and_an_exclusive_test_runs_alone(self):
        self.configure(test("alone", "test -e slow -a -e prepared", is_parallel="false", priority=1),
                       test("prepared", "test -e ../ready && touch prepared",
                            env="{'PREPARE': 'sleep 0.5; touch ready'}"),
                       test("slow", "sleep 1; touch slow"))
        self.run_suites("quick")

    def test_a_time_limit_skips_only_long_tests_and_waits_only_for_the_preparations_of_others(self):
        self.configure(test("long", "test -e ../ready", suite="'long'", env="{'PREPARE': 'sleep 600'}", priority=1),
                       test("prepared", "test -e ../ready", env="{'PREPARE': 'sleep 1.5; touch ready'}"),
                       test("alone", "true", is_parallel="false"))
        with unittest.mock.patch.dict("os.environ", TIME_LIMIT="1"):
            self.assertEqual(self.run_suites("quick").splitlines()[-3:],
                             ["skipped: long: the time limit has passed",
                              "1 of these did not run for lack of time: 'tools/test all' runs them",
                              "2 passed, 0 failed, 1 skipped"])
        (self.source / "ready").unlink()
        with unittest.mock.patch.dict("os.environ", TIME_LIMIT="600"):
            self.assertIn("3 passed, 0 failed, 0 skipped", self.run_suites("quick"))

    def test_a_time_limit_leaves_only_the_required_and_exclusive_tests_of_the_deep_tier(self):
        self.configure(test("ordinary", "false", suite="'deep'"),
                       test("required", "true", suite="['deep', 'required']"),
                       test("alone", "true", suite="'deep'", is_parallel="false"))
        with unittest.mock.patch.dict("os.environ", TIME_LIMIT="0"):
            self.assertRegex(self.run_suites("deep"), r"skipped: ordinary: .*\n.*\n2 passed, 0 failed, 1 skipped")

    def test_long_tests_take_turns_by_the_commit(self):
        self.configure(test("short", "true"), *(test(name, "true", suite="'long'") for name in "abc"))

        def order():
            with unittest.mock.patch.dict("os.environ", TIME_LIMIT="0"):
                return re.findall(r"(?m)^skipped: (.):", self.run_suites("quick"))

        subprocess.run(["git", "init", "--quiet"], cwd=self.source, check=True)
        first = set()
        for _ in range(100):
            subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t", "commit", "--allow-empty", "-qm", "t"],
                           cwd=self.source, check=True)
            first.add(order()[0])
            if len(first) == 3:
                break
        self.assertEqual(first, set("abc"))
        self.assertEqual(order(), order())

    def test_a_time_limit_stops_a_long_test_that_is_running(self):
        self.configure(test("long", "echo $$ >pid; exec sleep 600", suite="'long'", timeout=20),
                       test("required", "sleep 6"))
        with unittest.mock.patch.dict("os.environ", TIME_LIMIT="5"):
            self.assertIn("skipped: long: the time limit has stopped it", output := self.run_suites("quick"))
        self.assertIn("1 passed, 0 failed, 1 skipped", output)
        self.assertFalse(pathlib.Path("/proc", (self.build / "pid").read_text().strip(), "cwd").exists())

    def test_a_case_that_has_failed_counts_although_the_time_limit_stops_its_test(self):
        self.configure(test("long", "echo test_a ... FAIL; exec sleep 600", suite="'long'"),
                       test("interrupted", "trap \"echo ERROR\" INT; sleep 600", suite="'long'"))
        with unittest.mock.patch.dict("os.environ", TIME_LIMIT="5"):
            output = self.run_suites("quick", code=1)
        self.assertIn("failed: long: a case had failed when the time limit stopped it", output)
        self.assertIn("skipped: interrupted: the time limit has stopped it", output)

    def test_an_interruption_stops_the_tests_and_the_build(self):
        waits = "echo $$ >{0}.new; mv {0}.new {0}.pid; exec sleep 600"
        for stop in signal.SIGINT, signal.SIGTERM:
            self.configure(target("program", waits.format("build")), test("later", "true", depends="program"),
                           test("hangs", waits.format("test"), timeout=600))
            files = [self.build / "build.pid", self.build / "test.pid"]
            # A shell starts a background job with SIGINT ignored.
            with subprocess.Popen([RUN, self.build, "quick"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                  preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_IGN)) as runner:
                while not all(file.exists() for file in files) and runner.poll() is None:
                    time.sleep(0.05)
                runner.send_signal(stop)
                self.assertEqual(runner.wait(PATIENCE), 130)
            for file in files:
                self.assertFalse(pathlib.Path("/proc", file.read_text().strip(), "cwd").exists(), file.name)


if __name__ == "__main__":
    unittest.main(verbosity=2)
