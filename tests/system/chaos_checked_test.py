"""The checked recipes of kvchaos: verdicts, the report, and what a run leaves behind."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

import harness
from browser import CHROMIUM, Browser
from chaos.history import History, records
from chaos.trial.verdict import judge
from lab.cluster import Cluster
from lab.network import BRIDGE, Endpoint
from lab.programs import SOURCE, execute
from lab.sandbox import isolation

sys.path.insert(0, str(SOURCE / "src/python"))
from chaos.drivers.driver import Target  # noqa: E402
from chaos.drivers.kvcli import Kvcli  # noqa: E402
from chaos.drivers.python import Python  # noqa: E402
from chaos.workloads.session import Session  # noqa: E402

KVCHAOS = [sys.executable, os.environ["KVCHAOS"]]
# The share of its operations that each rule may excuse in the run with a partition and damage.
EXCUSED_MAX = {"queries": 0.01, "watches": 0.05,
               "availability": 0.45, "linearizability": 0.05, "reads": 0.01, "no loss": 0.01, "expiry": 0.01,
               "overwrite": 0.01, "no resurrection": 0.01, "antichain": 0.01, "no phantom": 0, "convergence": 0,
               "status": 0}


def processes_in(directory):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found += [path] if bytes(directory) in path.read_bytes() else []
    return found


class Checked(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="starling-checked.")))
        self.history, self.report, self.data = (self.root / name for name in ("history", "report.html", "data"))
        self.data.mkdir()

    def start(self, line, **environment):
        process = self.enterContext(subprocess.Popen(
            [*KVCHAOS, *line.split(), "--dir", self.data, "--history", self.history], env=os.environ | environment,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)))
        self.addCleanup(process.kill)
        return process

    def finish(self, process, status=0):
        output = process.stdout.read()
        self.assertEqual(process.wait(), status, output)
        return output

    def await_line(self, process, words):
        output = ""
        for line in process.stdout:
            output += line
            if words in line:
                return output
        self.fail(f"kvchaos ended without saying '{words}': {output}")

    def check(self):
        return subprocess.run([*KVCHAOS, "check", self.history], capture_output=True, text=True, check=False)

    def recorded(self, kind):
        return [record for record in records(self.history) if record["type"] == kind]

    def without_namespaces(self):
        (self.root / "unshare").symlink_to("/bin/false")
        return {"PATH": f"{self.root}:{os.environ['PATH']}"}

    def open_report(self):
        if not CHROMIUM:
            self.skipTest("Chromium is not installed")
        browser = self.enterContext(contextlib.closing(Browser()))
        browser.open(self.report.as_uri())
        harness.wait_until(lambda: browser.run("document.readyState == 'complete' && document.title"))
        self.assertEqual((browser.asked, browser.console), ([self.report.as_uri()], []))
        return browser

    @unittest.skipUnless(isolation(), "namespaces are not permitted")
    def test_every_workload_survives_a_partition_and_damage(self):
        process = self.start(f"--faults partition,bitflip --secured --time 300 --seed 2 --report {self.report}")
        if "bitflip:" not in self.await_line(process, "partition:"):
            self.await_line(process, "bitflip:")
        process.send_signal(signal.SIGINT)
        output = self.finish(process)
        self.assertNotIn("Left out", output)
        self.assertRegex(output, r"Rule +Judged +Excused +Exemptions\n(.*\n)*availability .* node_impaired \d")
        counts = judge(self.history).rules
        self.assertEqual({count.rule for count in counts}, set(EXCUSED_MAX))
        for count in counts:
            self.assertGreater(count.judged, 0, count)
            self.assertLessEqual(count.excused_share, EXCUSED_MAX[count.rule], output)
        self.assertEqual(list(self.data.iterdir()), [])
        done = [op for op in self.recorded("op") if op["attempts"][-1]["outcome"] == "done"]
        self.assertEqual({op["via"] for op in done}, {"python", "http", "kvcli", "typescript", "redis", "redis-multi"})
        self.assertLessEqual({"plain", "overwrite", "expiry", "items", "large", "atomic", "atomic-items"},
                             {op["workload"] for op in done})
        self.assertLessEqual({("touch", None, None), ("get", "one", None), ("get", "all", None), ("put", "one", None),
                              ("put", "all", None), ("put", None, True)},
                             {(op["op"], op.get("quorum"), op.get("sloppy")) for op in done})
        self.assertIn(False, [status["healthy"] for status in self.recorded("status")])
        self.assertEqual(self.check().returncode, 0)

        page = self.open_report()
        self.assertRegex(page.run("document.body.innerText"),
                         r"(?s)^kvchaos passed.*--seed 2.*Latency.*Exemptions.*cut off from")
        self.assertEqual(page.run("document.querySelectorAll('svg [id^=fault-]').length"), len(self.recorded("fault")))

    @unittest.skipUnless(isolation(), "namespaces are not permitted")
    def test_requests_stay_in_their_zone_and_survive_the_loss_of_another(self):
        process = self.start("zones --faults zonecut --workloads plain,atomic --rate 40 --seed 1")
        self.await_line(process, "zonecut:")
        process.send_signal(signal.SIGINT)
        self.assertRegex(self.finish(process), r"(?s)R = 1:.* (9\d|100)% of 72 stayed.*Loss of a zone: +0 of")

        # A single failure during the loss fails the run.
        loss = next(note for note in self.recorded("note") if "zone_loss" in note)
        attempt = {"began": loss["began"], "ended": loss["ended"], "outcome": "refused", "error": "UNAVAILABLE"}
        edited = [record for record in records(self.history) if record.get("kind") != "stall"]
        edited.insert(-1, {"type": "op", "op": "get", "client": 99, "key": "k", "via": "http", "attempts": [attempt]})
        self.history.write_text("".join(json.dumps(record) + "\n" for record in edited))
        self.assertRegex(self.check().stdout, r"(?s)requests fail while zone-.*http get k: UNAVAILABLE.*FAILED")

    def test_the_history_has_the_attempts_that_a_library_made(self):
        cluster = self.enterContext(contextlib.closing(Cluster(self.root, 0)))
        target = Target(lambda _: [Endpoint(*cluster.members[0].client, 1)], "chaos", None)
        history = History(self.history)
        sessions = [Session(number, "plain", kind(target), history, 1) for number, kind in enumerate((Python, Kvcli))]
        for session in sessions:
            session.put("k")
        for node in cluster.members[1:]:
            node.kill()
        for session in sessions:
            session.atomic("add", "k", addend=1)
        history.write("end")
        for op in self.recorded("op"):
            outcomes = [attempt["outcome"] for attempt in op["attempts"]]
            self.assertNotIn("retried", op)
            if op["op"] == "put":
                self.assertEqual(outcomes[-1], "done", op)
                self.assertTrue(all(attempt["error"] for attempt in op["attempts"][:-1]), op)
            else:
                self.assertIn("refused", outcomes[:-1], op)

    def test_a_planted_bug_fails_with_the_history_of_a_key(self):
        output = self.finish(self.start(f"--faults none --workloads plain --time 5 --report {self.report}",
                                        KVNODE=os.environ["PLANTED_KVNODE"], STARLING_PLANTED_BUG="overwritten_kept"),
                             status=1)
        self.assertRegex(output, r"(?s)plain-\d+.*put.*FAILED")
        self.assertEqual(len(list(self.data.glob("kvchaos-failed-*/n?.log"))), 3)
        self.assertEqual(self.check().returncode, 1)
        self.history.write_text("".join(self.history.read_text().splitlines(keepends=True)[:-1]))
        self.assertEqual(self.check().returncode, 2)

        page = self.open_report()
        self.assertEqual(page.run("document.title"), "kvchaos: failed")
        self.assertRegex(page.run("document.querySelector('details[open] pre').innerText"), r"put of value \d+ over")

    def assert_sigkill_leaves_nothing(self, **environment):
        process = self.start("--faults partition,full --time 60", **environment)
        self.await_line(process, "3 nodes")
        self.assertGreater(len(processes_in(self.data)), 3)
        self.assertNotIn(BRIDGE, execute("ip", "-brief", "link").split())
        self.assertNotIn(str(self.data), pathlib.Path("/proc/mounts").read_text())
        process.kill()
        harness.wait_until(lambda: not processes_in(self.data), patience=30)
        self.assertEqual(list(self.data.iterdir()), [])

    def test_sigkill_leaves_nothing(self):
        self.assert_sigkill_leaves_nothing()

    def test_sigkill_leaves_nothing_on_loopback(self):
        self.assert_sigkill_leaves_nothing(**self.without_namespaces())

    def test_loopback_names_what_it_left_out(self):
        output = self.finish(self.start("--faults loss --workloads plain --time 2", **self.without_namespaces()))
        self.assertRegex(output, r"(?s)on loopback.*Left out: +fault loss \(needs network namespaces")

    def test_an_attached_cluster_keeps_only_its_own_keys(self):
        cluster = self.enterContext(contextlib.closing(
            Cluster(self.root, 0, secured=True, buckets=["trial"], listen__http="")))
        cluster.call("kv.put", "plain-1", "mine", {"bucket": "trial"})
        line = f"--attach {cluster.addresses()} --login {cluster.user.path} --workloads plain,atomic --time 3"
        self.assertIn("DENIED", self.finish(self.start(line), status=2))
        self.assertIn("role monitor", self.finish(self.start(f"{line} --bucket trial")))
        self.assertLessEqual({"put", "atomic.put"}, {op["op"] for op in self.recorded("op")})
        for command, left in ((["list", "--values"], "plain-1\tmine\n"), (["atomic", "list"], "")):
            self.assertEqual(execute(os.environ["KVCLI"], "-n", cluster.addresses(), *cluster.user_flags(),
                                     "-b", "trial", *command), left)


if __name__ == "__main__":
    unittest.main(verbosity=2)
