"""The same fault scenarios and the same checker for the C++, the plain Python and the asyncio client.

Each client runs in a driver process that reads commands, one per line:

    OPERATION CANCEL_MS VALUE KEY...   Calls the client for all keys concurrently, and cancels the calls after CANCEL_MS
                                       unless that is 0. Prints a line per key: `done` with the values read, `refused`
                                       or `in_doubt`.
    fork                               The child takes over the commands, and the parent keeps using its client.

The operations are `get`, `delete`, `set` (reads, then writes KEY=VALUE) and `put` (writes with the context of the last
`get`, so that the write itself meets the fault).
"""

import itertools
import os
import pathlib
import select
import subprocess
import sys
import unittest
from collections.abc import Callable

import harness
from session_checker import Checker

KEYS = [f"session{i}" for i in range(24)]
RING_POLL_BYTES_MAX = 100  # more unread bytes than these include a write
PYTHON_DRIVER = [sys.executable, str(pathlib.Path(__file__).with_name("fault_driver.py"))]


def unread_bytes(node: harness.Node) -> int:
    """Returns the number of bytes that wait in the node's established client connections."""
    rows = (line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
    return sum(int(queues.split(":")[1], 16) for _, local, _, state, queues, *_ in rows
               if state == "01" and local.endswith(f":{node.client[1]:04X}"))


class Scenarios:
    command: list[str]

    def setUp(self) -> None:
        super().setUp()
        self.three = self.cluster()
        self.checker = Checker()
        self.versions = itertools.count()
        self.driver = subprocess.Popen([*self.command, *("{}:{}".format(*node.client) for node in self.three)],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(self.driver.kill)
        self.succeed("set")
        self.succeed("get")

    def tearDown(self) -> None:
        self.driver.communicate(timeout=harness.PATIENCE)
        self.assertEqual(self.driver.returncode, 0)
        self.checker.verify(self.three)

    def perform(self, operation: str, keys: list[str] = KEYS, cancel_ms: int = 0,
                meanwhile: Callable[[], object] = lambda: None) -> set[str]:
        """Runs one command, feeds the checker and returns the outcomes."""
        version = next(self.versions)
        print(operation, cancel_ms, version, *keys, file=self.driver.stdin, flush=True)
        meanwhile()
        outcomes = set()
        for key in keys:
            outcome, *values = self.driver.stdout.readline().split()
            outcomes.add(outcome)
            if operation != "get":
                self.checker.wrote(key, f"{key}={version}" if operation != "delete" else None, outcome)
            elif outcome == "done":
                self.assertFalse(self.checker.lost(key, values), (key, values))
        return outcomes

    def succeed(self, operation: str, keys: list[str] = KEYS, meanwhile: Callable[[], object] = lambda: None) -> None:
        self.assertEqual(self.perform(operation, keys, meanwhile=meanwhile), {"done"})

    def replace_or_delete(self) -> None:
        self.succeed("set", KEYS[::2])
        self.succeed("delete", KEYS[1::2])
        self.succeed("get")

    def test_freeze(self) -> None:
        """The frozen node applies first attempts after their retries have been replaced."""
        self.three[0].freeze()
        self.succeed("put")
        self.replace_or_delete()
        self.three[0].thaw()

    def test_kill(self) -> None:
        def kill() -> None:
            # A client that has found the node slow sends it nothing, and then the driver's replies end the wait.
            self.wait_until(lambda: unread_bytes(node) > RING_POLL_BYTES_MAX
                            or select.select([self.driver.stdout], [], [], 0)[0], every=0.02)
            node.kill()

        for node in self.three:
            node.freeze()  # so that it dies with requests in flight
            self.succeed("put", meanwhile=kill)
            self.replace_or_delete()
            node.start("ready:")

    def test_retry(self) -> None:
        """Without a quorum, each write is attempted at several nodes. It must end as one value."""
        def thaw() -> None:
            harness.elapse(3.5, "the freeze outlasts two attempt timeouts")
            for node in self.three[1:]:
                node.thaw()

        for node in self.three[1:]:
            node.freeze()
        self.succeed("put", meanwhile=thaw)
        self.checker.verify(self.three)
        self.replace_or_delete()

    def test_cancel(self) -> None:
        """Calls that are all cancelled before the attempt timeout must still lead the client away from the node."""
        self.three[0].freeze()
        self.perform("put", cancel_ms=100)
        self.assertTrue(any(self.perform("get", cancel_ms=1000) == {"done"} for _ in range(20)))
        self.replace_or_delete()
        self.three[0].thaw()

    def test_fork(self) -> None:
        for _ in range(2):
            print("fork", file=self.driver.stdin, flush=True)
            self.succeed("put")
            self.replace_or_delete()


class Cpp(Scenarios, harness.SystemTest):
    command = [os.environ.get("FAULT_DRIVER", "build/tests/system/fault_driver")]


class Plain(Scenarios, harness.SystemTest):
    command = [*PYTHON_DRIVER, "plain"]


class Asyncio(Scenarios, harness.SystemTest):
    command = [*PYTHON_DRIVER, "asyncio"]


class CheckerRules(unittest.TestCase):
    def test_loss_and_resurrection_are_found_and_doubt_is_allowed(self) -> None:
        checker = Checker()
        for value, outcome in (("old", "done"), ("late", "in_doubt"), ("new", "done"), ("never", "refused")):
            checker.wrote("k", value, outcome)
        self.assertEqual([checker.lost("k", values) for values in ([], ["late"], ["new"])], [True, True, False])
        self.assertEqual(checker.resurrected("k", ["old", "late", "new", "never"]), {"old", "never"})
        checker.wrote("k", None, "done")
        self.assertEqual((checker.lost("k", []), checker.resurrected("k", ["new"])), (False, {"new"}))


if __name__ == "__main__":
    harness.main()
