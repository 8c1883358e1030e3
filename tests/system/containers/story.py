"""Tests of the chart. They share one control plane, and run side by side, each in its own Kubernetes namespace."""

import concurrent.futures
import contextlib
import io
import itertools
import json
import os
import pathlib
import shutil
import sys
import threading
import unittest
from collections.abc import Iterator

import harness
from lab import sandbox
from lab.programs import SOURCE, execute, program, version
from containers import container, control_plane, network
from containers.namespace import Namespace
from containers.pod import Pod
from containers.release import Release

sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402

NUMBERS = itertools.count(1)


class ChartTest(unittest.TestCase):
    api: control_plane.ControlPlane

    def setUp(self) -> None:
        self.namespace = Namespace(self.api, f"shop{next(NUMBERS)}", {f"starling:{version()}": container.IMAGE})
        self.release = Release(self.namespace)
        self.root, self.kubectl = self.namespace.root, self.namespace.kubectl


class Story(ChartTest):
    """Runs pods. It fails if a node exits uncleanly or a hook fails, unless the test has crashed that pod."""

    def setUp(self) -> None:
        super().setUp()
        self.add_key("db-key")
        self.written = 0
        self.login: starling.Login | None = None

    def tearDown(self) -> None:
        faults = self.namespace.faults.copy()
        if faults or not self._outcome.result.wasSuccessful():
            for pod in self.namespace.history:
                print(f"--- {self._testMethodName}: {pod.name}, {pod.phase}\n{pod.log()[-2000:]}", file=sys.stderr)
        self.namespace.crash(*self.namespace.pods())
        shutil.rmtree(self.namespace.storage.root, ignore_errors=True)
        self.api.expect_running()
        self.assertFalse(faults)

    def add_key(self, secret: str) -> None:
        key = container.volume(self.root / secret) / "cluster.key"
        execute(program("kvcli"), "security", "init", key)
        self.namespace.add_secret(secret, key)

    def install(self, machines: str = "aaaaa", **values: object) -> None:
        self.namespace.add_machines(machines)
        self.release.install(**values)

    def pod(self, name: str) -> Pod:
        return self.namespace.pods()[name]

    def kvcli(self, *words: str) -> str:
        return self.pod(f"{self.release.name}-0").container.run("kvcli", "--timeout=30s", *words)

    def https(self, pod: str, path: str, *flags: object) -> str:
        """Sends a request for the Service's name to a pod."""
        return execute("curl", "-fsS", "--noproxy", "*", "--connect-to", f"::{self.pod(pod).host.endpoint(4703)}",
                       *flags, f"https://{self.release.name}:4703/{path}")

    def ring(self) -> control_plane.Manifest:
        return json.loads(self.kvcli("-f", "json", "ring"))

    def members(self, field: str = "name") -> list[str]:
        """Waits until the status is healthy, and returns a field of each member, in the order of their names."""
        status = harness.wait_until(lambda: self.kvcli("-f", "json", "cluster", "status", "--wait"), every=1,
                                    tolerate=AssertionError)
        members = sorted(json.loads(status)["members"], key=lambda member: member["name"])
        return [member[field] for member in members if member["in_ring"]]

    def expect_members(self, nodes: int, count: int = 1) -> None:
        self.release.wait_until_ready(nodes)
        suffixes = ["", *(f".{number}" for number in range(2, count + 1))]
        self.assertEqual(self.members(), [f"{self.release.name}-{i}{end}" for i in range(nodes) for end in suffixes])

    @contextlib.contextmanager
    def load(self) -> Iterator[None]:
        """Writes plain keys and counts them in an atomic one. No request may fail, and no write be lost."""
        def write() -> None:
            client[f"key{self.written}"] = "value"
            client.atomic_add("count", 1)
            self.written += 1

        def keep_writing() -> None:
            while not stop.wait(0.2):
                write()

        self.login = self.login or starling.Login.parse(self.kvcli("user", "add", "shop", "--write-all", "-o", "-"))
        seeds, stop = [pod.host.endpoint(4701) for pod in self.release.nodes().values()], threading.Event()
        client = starling.Client(seeds, login=self.login, timeout=30)
        with client, concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(20):
                write()
            writer = pool.submit(keep_writing)
            try:
                yield
                harness.wait_for_more(5, lambda: self.written, writer.done)
            finally:
                stop.set()
            writer.result()
        self.expect_data()

    def expect_data(self) -> None:
        self.assertCountEqual(self.kvcli("list").split(), [f"key{i}" for i in range(self.written)])
        self.assertEqual(int(self.kvcli("atomic", "get", "count")), self.written)

    def expect_refusal(self, reason: str, **values: object) -> None:
        """Expects that the check before an upgrade fails and logs the reason, and that the StatefulSet is unchanged."""
        def generation() -> str:
            return self.kubectl("get", "statefulset/db", "--output=jsonpath={.metadata.generation}")

        before, known = generation(), len(self.namespace.history)
        with self.assertRaisesRegex(AssertionError, "pre-upgrade hooks failed"):
            self.release.upgrade(**values)
        check, = (pod for pod in self.namespace.history[known:] if pod.is_job)
        self.assertRegex(check.log(), reason)
        self.assertEqual(generation(), before)


def run_one(name: str) -> bool:
    report = io.StringIO()
    test = unittest.defaultTestLoader.loadTestsFromName(name, sys.modules["__main__"])
    result = unittest.TextTestRunner(report, verbosity=2).run(test)
    sys.stderr.write(report.getvalue())
    return result.wasSuccessful()


def main(feature_gates: str = "") -> None:
    """Runs the program again in new namespaces. All processes end with them, and so do the files, which are in /run."""
    if not sandbox.is_isolated():
        os.environ["PATH"] = f"{control_plane.INSTALLED}:{os.environ['PATH']}"
        network.require_all(*(f"hash {name}" for name in control_plane.PROGRAMS), *container.NEEDS)
        os.execvp(sandbox.NAMESPACES[0], [*sandbox.NAMESPACES, sys.executable, *sys.argv])
    execute("sh", "-ec", network.BRIDGE)
    ChartTest.api = control_plane.ControlPlane(pathlib.Path("/run/kubernetes"), feature_gates)
    network.run_side_by_side(run_one)
