"""The parts of kvchaos that need no cluster."""

import contextlib
import io
import itertools
import pathlib
import sys
import tempfile
import time
import unittest
from unittest import mock

from chaos import arguments
from chaos import plan
from chaos.drivers.driver import Driver, Failure, Retry, Target
from chaos.drivers.kvcli import retries_in
from chaos.faults.schedule import rounds
from chaos.history import History, records
from chaos.workloads import steps, values
from chaos.workloads.session import Session


def first_rounds(faults, seed, count):
    return list(itertools.islice(rounds(faults, seed), count))


class Schedule(unittest.TestCase):
    def test_the_seed_decides_the_rounds(self):
        self.assertEqual(first_rounds(plan.FAULTS, 1, 50), first_rounds(plan.FAULTS, 1, 50))
        self.assertNotEqual(first_rounds(plan.FAULTS, 1, 50), first_rounds(plan.FAULTS, 2, 50))

    def test_every_fault_has_a_turn_before_any_repeats(self):
        turns = itertools.takewhile(lambda turn: not turn.is_repeat, rounds(plan.DISKS, 3))
        self.assertCountEqual([turn.faults[0] for turn in turns], plan.DISKS)

    def test_faults_overlap_but_never_two_of_the_disks(self):
        drawn = [turn.faults for turn in first_rounds(("partition", *plan.DISKS), 1, 500)]
        self.assertIn(["bitflip", "partition"], drawn)
        self.assertEqual({fault for faults in drawn for fault in faults[1:]}, {"partition"})

    def test_no_faults_make_no_rounds(self):
        self.assertEqual(list(rounds((), 1)), [])


class Values(unittest.TestCase):
    def test_only_the_intact_value_of_the_right_key_has_its_name(self):
        value = values.encode("k", "c1-2", 10)
        self.assertEqual(values.name_of("k", value), "c1-2")
        flipped = [value[:at] + bytes([value[at] ^ 1]) + value[at + 1:] for at in range(len(value))]
        for other in (*flipped, value[:-1], value + b"x", b"", values.encode("other", "c1-2", 10)):
            self.assertRegex(values.name_of("k", other), "^corrupt:")


class Failing(Driver):
    name = "failing"
    repeats = ()

    def atomic(self, action, key, request):
        self.retries += [Retry(method, time.monotonic(), True, "lost") for method in self.repeats]
        raise Failure(key, "as planned", in_doubt=key == "CONNECTION_LOST")


class Recording(unittest.TestCase):
    def record(self, action, error):
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "history")
            history = History(path)
            self.assertIsNone(Session(0, "atomic", Failing(Target(list, "", None)), history, 1).atomic(action, error))
            history.write("end")
            return list(records(path))[0]

    def test_only_an_unanswered_write_is_in_doubt(self):
        for action, error, outcome in (("put", "CONNECTION_LOST", "in_doubt"), ("get", "CONNECTION_LOST", "refused"),
                                       ("put", "UNAVAILABLE", "refused")):
            self.assertEqual(self.record(action, error)["attempts"][0]["outcome"], outcome)

    def test_a_write_has_only_the_attempts_that_its_library_made(self):
        self.assertNotIn("retried", self.record("put", "UNAVAILABLE"))
        with mock.patch.object(Failing, "repeats", ["cluster.ring", "atomic.put"]):
            first, last = self.record("put", "UNAVAILABLE")["attempts"]
        self.assertEqual((first["outcome"], first["ended"], last["outcome"]), ("in_doubt", last["began"], "refused"))

    def test_a_retry_that_kvcli_never_sent_is_no_attempt(self):
        failed = "kv.put: attempt 1 in doubt after 1500 ms at a:1: lost\nkv.put: failed after 5000 ms and "
        self.assertEqual(retries_in(failed + "2 attempts\n", 10), [Retry("kv.put", 11.5, True, "at a:1: lost")])
        self.assertEqual(retries_in(failed + "1 attempt\n", 10), [])

    def test_an_error_that_no_fault_explains_is_a_violation(self):
        self.assertIn("got MALFORMED", self.record("put", "MALFORMED")["problem"])


class CommandLine(unittest.TestCase):
    def parse(self, line):
        with mock.patch.object(sys, "argv", ["kvchaos", *line.split()]):
            return arguments.parse()

    def test_no_history_is_overwritten_and_no_upgrade_passes_untried(self):
        for line in (f"quick --history {__file__}", "check a --report ./a", "upgrade", "quick --dir no/such"):
            with self.assertRaises(SystemExit, msg=line):
                self.parse(line)

    def test_flags_override_the_recipe(self):
        planned = arguments.plan_of(self.parse("network --faults bitflip,partition --time 2m --seed 0"))
        self.assertEqual((planned.faults, planned.seconds, planned.seed, planned.size),
                         (("partition", "bitflip"), 120, 0, 5))
        self.assertEqual(planned.workloads, tuple(steps.WORKLOADS))

    def test_abbreviations_of_earlier_releases_work(self):
        parsed = self.parse("storm --r 5 --b 6 --se 7 --m 8 --n a=b")
        self.assertEqual((parsed.rate, parsed.bytes, parsed.seed, parsed.missed, parsed.node, parsed.keys),
                         (5, 6, 7, 8, [("a", "b")], 100_000))

    def test_nothing_is_silently_ignored(self):
        for line, message in {"storm --faults kill": "--faults does not apply to storm",
                              "--attach localhost:1 --faults kill": "--faults does not apply to --attach",
                              "disks --attach localhost:1": "--attach does not apply to disks",
                              "quick --faults kil": "'kil' is unknown", "quick disks": "name one recipe",
                              "quick --node listen.http=": "cannot set listeners",
                              "check": "a history file", "quick --rate 0": "positive", "": "choose a recipe"}.items():
            with contextlib.redirect_stderr(io.StringIO()) as said, self.assertRaises(SystemExit):
                self.parse(line)
            self.assertIn(message, said.getvalue())


if __name__ == "__main__":
    unittest.main(verbosity=2)
