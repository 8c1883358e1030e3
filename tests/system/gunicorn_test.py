"""A Flask application under gunicorn fails, loses and resurrects nothing while nodes are killed and frozen.

Two preloaded servers, one with threads and one with gevent, share the cluster. DURATION is in seconds.
"""

import http.client
import importlib.util
import itertools
import os
import pathlib
import random
import socket
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import harness
from session_checker import Checker

HERE = pathlib.Path(__file__).resolve().parent
DURATION = float(os.environ.get("DURATION", 8))
USERS = 12


def request(port: int, method: str, key: str, body: str | None = None) -> list[str]:
    """Returns the values in the response, which must be a success."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=harness.PATIENCE)
    try:
        connection.request(method, f"/{key}", body)
        outcome, *values = connection.getresponse().read().decode().split()
    finally:
        connection.close()
    assert outcome == "done", (method, key, values)
    return values


@unittest.skipUnless(all(map(importlib.util.find_spec, ("flask", "gunicorn", "gevent"))),
                     "flask, gunicorn or gevent is not installed")
class Gunicorn(harness.SystemTest):
    def serve(self, *options: str) -> int:
        """Starts gunicorn and returns its port."""
        environment = {**os.environ, "PYTHONPATH": f"{HERE}:{HERE.parents[1] / 'src/python'}",
                       "NODES": " ".join("{}:{}".format(*node.client) for node in self.nodes)}
        with socket.create_server(("127.0.0.1", 0)) as listener:
            server = subprocess.Popen([sys.executable, "-m", "gunicorn", "--preload", "--workers=2", "--timeout=0",
                                       "--log-level=warning", f"--bind=fd://{listener.fileno()}", *options,
                                       "flask_app:app"], env=environment, pass_fds=[listener.fileno()])
            self.addCleanup(server.wait)
            self.addCleanup(server.terminate)
            return listener.getsockname()[1]

    def use_sessions(self, user: int) -> None:
        """Uses each key for one session only, so that no later write hides a resurrected value."""
        for number in itertools.takewhile(lambda _: not self.stopping.is_set(), itertools.count()):
            key = f"session-{user}-{number}"
            for value in ("anonymous", "logged-in", random.choice(["logged-out", None])):
                request(random.choice(self.ports), "PUT" if value else "DELETE", key, value)
                self.checker.wrote(key, value, "done")
                values = request(random.choice(self.ports), "GET", key)
                self.assertFalse(self.checker.lost(key, values), (key, values))
                self.stale.extend(self.checker.resurrected(key, values))
                time.sleep(random.uniform(0, 0.6))
            request(self.ports[1], "GET", f"impatient/{key}")

    def inject_faults(self) -> None:
        end = time.monotonic() + DURATION
        for node, freeze in zip(itertools.cycle(self.nodes), itertools.cycle([True, False])):
            time.sleep(1.5)
            if freeze:
                node.freeze()
                time.sleep(3)
                node.thaw()
            else:
                node.kill()
                time.sleep(1)
                node.start("ready:")
            if time.monotonic() >= end:
                return

    def test_sessions_survive_kills_and_freezes(self) -> None:
        self.cluster()
        self.ports = [self.serve("--threads=8"), self.serve("--worker-class=gevent")]
        self.checker, self.stopping, self.stale = Checker(), threading.Event(), []
        with ThreadPoolExecutor(USERS) as threads:
            try:
                users = threads.map(self.use_sessions, range(USERS))
                for port in self.ports:
                    request(port, "GET", "ready")
                self.inject_faults()
            finally:
                self.stopping.set()
            list(users)
        self.checker.verify(self.nodes)
        self.assertGreaterEqual(len(self.checker.histories), USERS)
        print(f"{len(self.checker.histories)} sessions; {len(self.stale)} reads briefly showed a delayed attempt")


if __name__ == "__main__":
    harness.main()
