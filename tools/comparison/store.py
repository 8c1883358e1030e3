"""The interface of a compared store: a local cluster, a load generator and a client."""

import abc
import pathlib
import signal
import socket
import subprocess
from collections.abc import Callable

from chaos.nodes import PATIENCE, looks
from comparison.loads import Load


class Store(abc.ABC):
    """A cluster is started by the constructor."""

    title: str  # the column heading
    copies: str  # describes the copies of an acknowledged write
    value_bytes_max = 8 << 20
    threads: dict[str, str] = {}  # maps kernel thread names to table labels
    redis_flags: list[str] = []  # with which redis-benchmark reaches it

    @abc.abstractmethod
    def supports(self, load: Load) -> bool:
        """Returns whether the store has the load's operation."""

    @abc.abstractmethod
    def processes(self) -> list[int]:
        """Returns the servers' process ids."""

    @abc.abstractmethod
    def bench(self, workload: str, load: Load) -> list[str]:
        """Returns the load generator's command, without key count and duration."""

    @abc.abstractmethod
    def write(self, key: str) -> None:
        """Writes a key through any server. Raises an exception on failure."""

    @abc.abstractmethod
    def kill_one(self) -> None:
        """Kills a server that writes depend on."""


class Server:
    """A process of another store."""

    def __init__(self, command: list[str], directory: pathlib.Path, environment: dict[str, str]):
        directory.mkdir(parents=True, exist_ok=True)
        self.name = directory.name
        self.log = directory / "log"
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, cwd=directory, env=environment,
                                            stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def wait_for(self, port: int) -> None:
        for _ in looks(every=0.05):
            if self.process.poll() is not None:
                raise AssertionError(f"{self.name} ended: {self.log.read_text(errors='replace')[-2000:]}")
            try:
                socket.create_connection(("127.0.0.1", port), timeout=1).close()
                return
            except OSError:
                continue
        raise AssertionError(f"nothing listens on port {port} after {PATIENCE} s")

    def kill(self) -> None:
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()


def wait_until(is_so: Callable[[], bool], words: str) -> None:
    """Polls until the condition holds, tolerating servers that are still starting."""
    for _ in looks(every=0.1):
        try:
            if is_so():
                return
        except (OSError, RuntimeError):
            continue
    raise AssertionError(f"in vain, for {PATIENCE} s: {words}")
