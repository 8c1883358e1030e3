"""An exception, a cancellation or a nested call at any line leaves the Python clients usable and correct."""

import asyncio
import collections
import contextlib
import gc
import io
import itertools
import os
import pathlib
import sys
import threading
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import harness

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "src/python"))
import starling  # noqa: E402

PACKAGE = os.path.dirname(starling.__file__)
ITEMS = {b"item%d" % i: b"value%d" % i for i in range(3)}
MEBIBYTE = 1 << 20


class Interrupt(TimeoutError):
    """An OSError, as signal handlers often raise: the client must not take it for a socket's."""


def interrupt() -> None:
    raise Interrupt


class Injector:
    """Runs an action once per `with` block, at a line of the package where it has not run before.

    The first `repeats` visits of a line count separately.
    """

    def __init__(self, action: Callable[[], object], repeats: int = 1) -> None:
        self.action, self.repeats = action, repeats
        self.covered: set[tuple[str, int, int]] = set()
        self.fired = True

    def __iter__(self) -> Iterator[bytes]:
        """Yields distinct values until a block runs to its end without an injection."""
        while self.fired:
            yield b"%d" % len(self.covered)
        assert len(self.covered) > 100

    def __enter__(self) -> None:
        self.fired, self.visits = False, collections.Counter()
        # CPython 3.11 may collect garbage just before it calls the trace function. If the action then raises in a
        # finalizer, it frees that function and still calls it.
        gc.disable()
        sys.settrace(self.trace)

    def __exit__(self, kind: Any, *_: object) -> bool:
        sys.settrace(None)
        gc.enable()
        self.raised = kind in (Interrupt, asyncio.CancelledError)
        return self.raised

    def trace(self, frame: Any, event: str, _: object) -> Any:
        line = frame.f_code.co_filename, frame.f_lineno
        if self.fired or not line[0].startswith(PACKAGE):
            return None
        if event == "line":
            self.visits[line] += 1
            if self.visits[line] <= self.repeats and (*line, self.visits[line]) not in self.covered:
                self.covered.add((*line, self.visits[line]))
                self.fired = True
                self.action()
        return self.trace


class Cases:
    """For both clients. `wait` turns the return value of a method into its result."""

    def setUp(self) -> None:
        super().setUp()
        self.address = "{}:{}".format(*self.start_node().client)
        self.client = self.enterContext(self.connect())
        self.wait(self.client.mput(ITEMS))
        self.enterContext(mock.patch("starling._sessions._WATCHDOG", 0.02))

    def start_node(self) -> harness.Node:
        return self.lone_node()

    @contextlib.contextmanager
    def connect(self) -> Iterator[Any]:
        client = self.client_type(self.address, timeout=60, attempt_timeout=60)
        yield client
        self.wait(client.close())

    def check_usable(self, client: Any) -> None:
        self.assertEqual(self.wait(client.mget(ITEMS)), ITEMS)

    def test_first_call(self) -> None:
        warnings.simplefilter("ignore", ResourceWarning)  # a half-built session is left to the garbage collector
        descriptors = len(os.listdir("/proc/self/fd"))
        for _ in (injector := Injector(self.action)):
            with self.connect() as client:
                with injector:
                    self.assertEqual(self.wait(client.get("item1")), b"value1")
                self.check_usable(client)
        gc.collect()
        self.assertLessEqual(len(os.listdir("/proc/self/fd")), descriptors)

    def test_writes(self) -> None:
        for key in (injector := Injector(self.action)):
            allowed = [None, b"a"]
            with injector:
                self.wait(self.client.upload(key, [b"a"]))
                allowed = [b"a", b"ab"]
                self.wait(self.client.update(key, lambda value: value + b"b", merge=max))
                allowed = [b"ab", None]
                self.wait(self.client.mdelete([key]))
                allowed = [None]
            self.assertIn(self.wait(self.client.get(key)), allowed)

    def test_scan_skips_and_repeats_nothing(self) -> None:
        self.enterContext(mock.patch("starling._operations.PAGE_ITEMS", 2))
        for _ in (injector := Injector(self.action)):
            scan, items = self.client.items(), []
            with injector:
                self.collect(scan, items)
            self.collect(scan, items)
            self.assertEqual(sorted(items), sorted(ITEMS.items()))

    def test_large_read_skips_no_byte(self) -> None:
        film, start = os.urandom(9 * MEBIBYTE + 1000), 9 * MEBIBYTE - 1000  # two requests read the rest
        self.wait(self.client.upload("film", io.BytesIO(film)))
        large = self.wait(self.client.get("film"))
        for _ in (injector := Injector(self.action, repeats=2)):
            file, pieces = self.wait(self.client.open(large)), []
            file.seek(start)
            with injector:
                self.read(file, 1500, pieces)
            self.read(file, None, pieces)
            self.assertEqual(b"".join(pieces), film[start:])


class Plain(Cases, harness.SystemTest):
    client_type = starling.Client
    action = staticmethod(interrupt)

    def wait(self, result: Any) -> Any:
        return result

    def collect(self, scan: Any, items: list[Any]) -> None:
        for item in scan:
            items.append(item)

    def read(self, file: Any, size: int | None, pieces: list[bytes]) -> None:
        pieces.append(file.read(size))

    def test_exception_reaches_its_own_caller_and_no_other_thread(self) -> None:
        stopping = threading.Event()

        def write() -> None:
            for value in itertools.takewhile(lambda _: not stopping.is_set(), map(str, itertools.count())):
                self.client[value] = value
                self.assertEqual(self.client[value], value.encode())

        with ThreadPoolExecutor() as threads:
            bystander, injector = threads.submit(write), Injector(interrupt)
            try:
                for _ in range(500):  # as leader and as follower
                    with injector:
                        self.check_usable(self.client)
                    self.assertEqual(injector.raised, injector.fired)
            finally:
                stopping.set()
            bystander.result()

    def test_signal_handler_may_call_the_client(self) -> None:
        for _ in (injector := Injector(lambda: self.check_usable(self.client))):
            with injector:
                self.assertEqual(self.client["item1"], b"value1")

    def test_signal_handler_may_wait_for_a_thread_that_calls_the_client(self) -> None:
        with ThreadPoolExecutor() as threads, mock.patch("starling._sessions._WATCHDOG", 0.002):
            for key in (injector := Injector(lambda: threads.submit(self.check_usable, self.client).result())):
                with injector:
                    self.assertEqual(self.client.put(key, "v", seen=None).siblings, 1)

    def test_signal_handler_may_close_the_client(self) -> None:
        for _ in (injector := Injector(lambda: client.close())):
            with self.connect() as client, injector:
                try:
                    self.assertEqual(client["item1"], b"value1")
                except (ValueError, starling.Refused) as error:
                    self.assertRegex(str(error), "the client (is|was) closed")


class Asyncio(Cases, harness.SystemTest):
    client_type = starling.AsyncClient
    action = staticmethod(interrupt)

    def setUp(self) -> None:
        self.loop = self.enterContext(asyncio.Runner()).get_loop()
        reported = set()
        self.loop.set_exception_handler(lambda _, context: reported.add(repr(context.get("exception"))))
        self.addCleanup(lambda: self.assertLessEqual(reported, {"Interrupt()"}))
        super().setUp()

    def wait(self, result: Any) -> Any:
        self.task = self.loop.create_task(result)
        return self.loop.run_until_complete(self.task)

    def collect(self, scan: Any, items: list[Any]) -> None:
        async def run() -> None:
            async for item in scan:
                items.append(item)

        self.wait(run())

    def read(self, file: Any, size: int | None, pieces: list[bytes]) -> None:
        async def run() -> None:
            pieces.append(await file.read(size))

        self.wait(run())


class Cancellation(Asyncio):
    def action(self) -> None:
        self.task.cancel()


if __name__ == "__main__":
    harness.main()
