"""The interface of a compared store: a local cluster, a load generator and a client."""

import abc
import contextlib
import pathlib
import socket
import subprocess
from collections.abc import Sequence

from lab.nodes import wait_until
from measure.compare.loads import Load
from measure.compare.stores import debian


class Store(abc.ABC):
    """A cluster is started by the constructor."""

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
        """Writes a key through any server. Raises OSError or RpcError on failure."""

    @abc.abstractmethod
    def kill_one(self) -> None:
        """Kills a server that writes depend on."""


class Server(abc.ABC):
    """A process of another store. An error reply raises OSError, like a lost connection."""

    def __init__(self, command: list[str], directory: pathlib.Path, port: int):
        directory.mkdir(parents=True, exist_ok=True)
        self.port = port
        self.log = directory / "log"
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, cwd=directory, env=debian.environment(command[0]),
                                            stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        wait_until(self.listens, f"{directory.name} listens on port {port}")

    def listens(self) -> bool:
        if self.process.poll() is not None:
            raise AssertionError(f"{self.log.parent.name} ended: {self.log.read_text(errors='replace')[-2000:]}")
        with socket.create_connection(("127.0.0.1", self.port), timeout=1):
            return True

    @abc.abstractmethod
    def write(self, key: str) -> None: ...

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class OtherStore(Store):
    servers: Sequence[Server]

    def processes(self) -> list[int]:
        return [server.process.pid for server in self.servers if server.process.poll() is None]

    def write(self, key: str) -> None:
        for server in self.servers:
            with contextlib.suppress(OSError):  # the server is down or does not own the key
                return server.write(key)
        raise OSError(f"no server has written {key}")
