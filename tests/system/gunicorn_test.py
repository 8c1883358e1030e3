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
from concurrent.futures import Future, ThreadPoolExecutor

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
                harness.elapse(random.uniform(0, 0.6), "paces the user, so that sessions span faults")
            request(self.ports[1], "GET", f"impatient/{key}")

    def inject_faults(self, users: list[Future[None]]) -> None:
        end = time.monotonic() + DURATION
        for faults, node in enumerate(itertools.cycle(self.nodes), 1):
            harness.wait_for_more(2 * USERS, lambda: len(self.checker.histories),
                                  unless=lambda: any(user.done() for user in users))
            if faults % 2:
                node.freeze()
                harness.elapse(3, "the freeze outlasts the attempt timeout")
                node.thaw()
            else:
                node.kill()
                harness.elapse(1, "the length of the outage")
                node.start("ready:")
            if faults >= len(self.nodes) and time.monotonic() >= end:
                return

    def test_sessions_survive_kills_and_freezes(self) -> None:
        self.cluster()
        self.ports = [self.serve("--threads=8"), self.serve("--worker-class=gevent")]
        self.checker, self.stopping, self.stale = Checker(), threading.Event(), []
        with ThreadPoolExecutor(USERS) as threads:
            try:
                users = [threads.submit(self.use_sessions, user) for user in range(USERS)]
                for port in self.ports:
                    request(port, "GET", "ready")
                self.inject_faults(users)
            finally:
                self.stopping.set()
            for user in users:
                user.result()
        self.checker.verify(self.nodes)
        self.assertGreaterEqual(len(self.checker.histories), USERS)
        print(f"{len(self.checker.histories)} sessions; {len(self.stale)} reads briefly showed a delayed attempt")


if __name__ == "__main__":
    harness.main()
