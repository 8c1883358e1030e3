"""Runs the commands of client_faults_test.py with a Python client: fault_driver.py plain|asyncio NODE..."""

import asyncio
import os
import pathlib
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import harness

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "src/python"))
import starling  # noqa: E402

last_read: dict[str, starling.Reading] = {}


def start(client: Any, operation: str, key: str, value: str) -> Any:
    if operation == "put":
        return client.put(key, f"{key}={value}", seen=last_read[key])
    if operation == "set":
        return client.put(key, f"{key}={value}")
    return client.read(key) if operation == "get" else client.delete(key)


def reply(result: Any) -> str:
    if isinstance(result, (starling.Reading, starling.Written)):
        return b" ".join([b"done", *getattr(result, "values", ())]).decode()
    if isinstance(result, (starling.Error, TimeoutError, asyncio.TimeoutError)):
        return "refused" if isinstance(result, starling.Refused) else "in_doubt"
    raise result


class Plain:
    """Runs calls in threads. Calls to be cancelled run in the main thread, where a signal can interrupt them."""

    def __init__(self, nodes: list[str]) -> None:
        self.client = starling.Client(nodes, timeout=60)
        signal.signal(signal.SIGALRM, self.interrupt)

    @staticmethod
    def interrupt(*_: object) -> None:
        raise TimeoutError

    def run(self, operation: str, cancel_after: float, value: str, keys: list[str]) -> list[Any]:
        def perform(key: str) -> Any:
            try:
                try:
                    signal.setitimer(signal.ITIMER_REAL, cancel_after)
                    return start(self.client, operation, key, value)
                finally:
                    signal.setitimer(signal.ITIMER_REAL, 0)
            except (starling.Error, TimeoutError) as error:
                return error

        with ThreadPoolExecutor(len(keys)) as threads:
            return list(map(perform, keys) if cancel_after else threads.map(perform, keys))


class Asyncio:
    def __init__(self, nodes: list[str]) -> None:
        self.client = starling.AsyncClient(nodes, timeout=60)
        self.loops: dict[int, asyncio.AbstractEventLoop] = {}

    def run(self, operation: str, cancel_after: float, value: str, keys: list[str]) -> list[Any]:
        async def perform_all() -> list[Any]:
            calls = [asyncio.wait_for(start(self.client, operation, key, value), cancel_after or None) for key in keys]
            return await asyncio.gather(*calls, return_exceptions=True)

        if os.getpid() not in self.loops:
            self.loops[os.getpid()] = asyncio.new_event_loop()
        return self.loops[os.getpid()].run_until_complete(perform_all())


def main() -> int:
    driver = (Plain if sys.argv[1] == "plain" else Asyncio)(sys.argv[2:])
    for line in sys.stdin:
        if line != "fork\n":
            operation, cancel_ms, value, *keys = line.split()
            for key, result in zip(keys, driver.run(operation, int(cancel_ms) / 1000, value, keys)):
                if isinstance(result, starling.Reading):
                    last_read[key] = result
                print(reply(result), flush=True)
        elif child := os.fork():
            while not (ended := os.waitpid(child, os.WNOHANG))[0]:
                assert reply(*driver.run("get", 0, "", ["missing"])) == "done"
                harness.elapse(0.01, "paces the parent's reads")
            return os.waitstatus_to_exitcode(ended[1])
    return 0


if __name__ == "__main__":
    sys.exit(main())
