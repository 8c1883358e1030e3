"""Real kvnode processes, and a MessagePack-RPC client of thirty lines that owes nothing to the C++ one."""

import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import socket
import sqlite3
import subprocess
import time

import msgpack

from lab import counters
from lab.ports import PORTS
from lab.programs import program

KVNODE = program("kvnode")

# Seconds for what must come sooner or later. Only a fault makes anybody wait so long, not a machine that is busy.
PATIENCE = 120


class RpcError(Exception):
    """The node answered with an error: "NOT_FOUND key not found"."""

    @property
    def name(self):
        return str(self).split(" ", 1)[0]


class Client:
    """One connection, one request at a time."""

    def __init__(self, address, timeout=PATIENCE, login=None):
        self.socket = socket.create_connection(address, timeout=timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.unpacker = msgpack.Unpacker(raw=True, strict_map_key=False, max_buffer_size=1 << 30)
        self.ids = itertools.count(1)
        if login:
            try:
                self.socket = login.secure(self.socket)
                self.call("hello", {"token": login.token})
            except (OSError, RpcError):
                self.close()
                raise

    def call(self, method, *params):
        msgid = next(self.ids)
        self.socket.sendall(msgpack.packb([0, msgid, method, list(params)]))
        kind, answered, error, result = self.receive()
        assert (kind, answered) == (1, msgid), (kind, answered, msgid)
        if error is not None:
            raise RpcError(error.decode())
        return result

    def receive(self):
        """The next message, whatever it is. ConnectionError at the end of the stream."""
        while True:
            for message in self.unpacker:
                return message
            data = self.socket.recv(1 << 16)
            if not data:
                raise ConnectionError("the node closed the connection")
            self.unpacker.feed(data)

    def get(self, key, **options):
        return self.call("kv.get", key, options)

    def put(self, key, value, **options):
        return self.call("kv.put", key, value, options)

    def value(self, key, **options):
        """The only value of a key; None when there is none."""
        values = self.get(key, **options)[b"values"]
        assert len(values) <= 1, f"{key} has {len(values)} siblings"
        return values[0] if values else None

    def close(self):
        self.socket.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def looks(every, patience=PATIENCE):
    """For a look at something every so many seconds, as often as there is patience for. Counted, not timed:
    a program that was stopped itself meanwhile has not waited."""
    for _ in range(round(patience / every)):
        yield
        time.sleep(every)


def wait_until(condition, words, why=list, every=0.1, patience=PATIENCE):
    """Polls until the condition holds. Servers may be dead or refuse meanwhile."""
    for _ in looks(every, patience):
        with contextlib.suppress(OSError, RpcError):
            if condition():
                return
    raise AssertionError(f"in vain, for {patience:.0f} s: {words}. " + "; ".join(why()[:5]))


def convert_to_sqlite(data: pathlib.Path, kvnode: str = KVNODE) -> None:
    """Converts a data directory that no node has open."""
    subprocess.run([kvnode, "--node.data_dir", data, "--convert-storage", "sqlite"], check=True,
                   stdout=subprocess.DEVNULL)


class Node:
    """One kvnode process with a directory of its own."""

    def __init__(self, root, name, program=KVNODE, **settings):
        client, peer = next(PORTS), next(PORTS)
        self.name = name
        self.program = program
        self.directory = pathlib.Path(root) / name
        self.data = self.directory / "data"
        self.client = ("127.0.0.1", client)
        self.peer = f"127.0.0.1:{peer}"
        self.settings = {
            "node.name": name,
            "node.data_dir": str(self.data),
            "listen.client": f"127.0.0.1:{client}",
            "listen.peer": self.peer,
            "gossip.profile": "local",
            **{key.replace("__", "."): str(value) for key, value in settings.items()},
        }
        self.directory.mkdir(parents=True, exist_ok=True)
        self.log = self.directory / "log"
        self.process = None
        self.log_start = 0
        self.login = None  # the default for connect()
        self.wrapper = []  # a command such as prlimit; it must exec the node, so that signals and counters reach it
        self.config = None  # a configuration file, which the settings override
        self.flags = []  # that are no settings, such as --restored

    def database(self):
        """What the node keeps, as a file of SQLite; a copy of it, unless that is the node's own engine. It is stopped."""
        if not (self.data / "starling.log").exists():
            return self.data / "starling.db"
        copy = self.directory / "copy"
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(self.data, copy)
        convert_to_sqlite(copy, self.program)
        return copy / "starling.db"

    def query(self, words):
        """The one value that SQLite finds in the node's file, while the node is stopped."""
        with contextlib.closing(sqlite3.connect(self.database())) as file:
            return file.execute(words).fetchone()[0]

    def command(self):
        settings = [word for key, value in self.settings.items() for word in (f"--{key}", value)]
        config = ["--config", str(self.config)] if self.config else []
        return [*self.wrapper, self.program, *settings, *config, *self.flags]

    def start(self, words="listens for clients"):
        self.launch()
        self.wait_for(words)
        return self

    def launch(self, **environment):
        self.log_start = self.log.stat().st_size if self.log.exists() else 0
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command(), stderr=log, stdout=log, stdin=subprocess.DEVNULL,
                                            env=os.environ | environment)

    def launch_restored(self) -> None:
        """Launches the node with --restored, which later starts must not repeat."""
        self.flags.append("--restored")
        self.launch()
        self.flags.pop()

    def exec(self) -> None:
        """Replaces this process with the node, which inherits its terminal."""
        command = self.command()
        os.execvp(command[0], command)

    def log_text(self):
        """What it has said since it was started."""
        if not self.log.exists():
            return ""
        with open(self.log, errors="replace") as log:
            log.seek(self.log_start)
            return log.read()

    def wait_for(self, words):
        if not self.says(words):
            raise AssertionError(f"{self.name} ended with {self.process.returncode}: {self.log_text()}")

    def says(self, words):
        """Waits for it; false if it has ended without."""
        for _ in looks(every=0.02):
            if words in self.log_text():
                return True
            if self.process.poll() is not None:
                return words in self.log_text()
        raise AssertionError(f"{self.name} did not say '{words}' in {PATIENCE} s: {self.log_text()}")

    def connect(self, timeout=PATIENCE, login=None):
        return Client(self.client, timeout, login or self.login)

    def call(self, method, *params, timeout=PATIENCE):
        """Sends one request on a new connection."""
        with self.connect(timeout) as client:
            return client.call(method, *params)

    def stop(self):
        """As a service manager would. Returns the exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(PATIENCE)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def close(self) -> None:
        if self.runs():
            self.kill()

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)

    def resident_bytes(self):
        return counters.resident_bytes([self.process.pid])

    def peak_bytes(self) -> int:
        return counters.peak_bytes(self.process.pid)

    def page_faults(self) -> int:
        return int(counters.stat(self.process.pid)[7])
