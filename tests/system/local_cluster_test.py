"""tools/cluster. Its default ports are fixed, so the tests run in a network namespace."""

import os
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import urllib.request

import harness
from lab.programs import SOURCE, execute, program
from lab.sandbox import is_isolated, isolation

SKIPPED = 77
URLS = [f"http://127.0.0.1:{port}/" for port in (4703, 4713, 4723)]


class LocalCluster(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        (self.root / "tools").mkdir()
        for name in ("kvnode", "kvcli"):
            (self.root / "tools" / name).symlink_to(pathlib.Path(program(name)).resolve())
        self.addCleanup(self.urls, "stop")

    def urls(self, *words: str) -> list[str]:
        """Runs tools/cluster, and returns the nodes' URLs that it prints. Each must answer."""
        said = execute("env", f"BUILD={self.root}", SOURCE / "tools/cluster", *words)
        urls = re.findall(r"clients on \S+ and (\S+)", said)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=ssl._create_unverified_context()))
        for url in urls:
            opener.open(f"{url}healthz", timeout=harness.PATIENCE).close()
        return urls

    def test_every_node_serves_http_on_a_free_port(self) -> None:
        with socket.create_server(("127.0.0.1", 4713)):
            self.assertEqual(self.urls("start"), [URLS[0], "http://127.0.0.1:4813/", URLS[2]])

    def test_an_existing_cluster_gets_ports_and_keeps_its_settings(self) -> None:
        self.assertEqual(self.urls("start"), URLS)
        self.urls("stop")
        for node, setting in (("node2", ""), ("node3", 'http = ""')):
            file = self.root / "cluster" / node / "kvnode.toml"
            file.write_text(re.sub(r"(?m)^http = .*", setting, file.read_text()))
        with socket.create_server(("127.0.0.1", 4703)):  # node1 does without
            self.assertEqual(self.urls("start"), [URLS[1]])

    def test_a_secured_node_serves_https(self) -> None:
        for command in (["start", "1", "--secured"], ["status"]):
            self.assertEqual(self.urls(*command), ["https://127.0.0.1:4703/"])
        self.assertEqual(self.urls("add"), ["https://127.0.0.1:4713/"])

    def pids(self) -> dict[str, str]:
        return {file.parent.name: file.read_text().strip() for file in self.root.glob("cluster/*/pid")}

    def refused(self, command: str, code: int, message: str) -> None:
        done = subprocess.run(["env", f"BUILD={self.root}", SOURCE / "tools/cluster", *command.split()],
                              capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, code, f"{command}: {done.stderr}")
        self.assertIn(message, done.stderr, command)

    def test_one_node_ends_and_returns_while_the_others_run(self) -> None:
        self.urls("start")
        others = {name: pid for name, pid in self.pids().items() if name != "node2"}
        for command in ("stop", "kill"):
            self.urls(command, "node2")
            self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", 4711))
            self.refused("kill node2", 1, "node2 does not run")
            self.assertEqual(self.urls("start", "node2"), [URLS[1]])
        before = self.pids()["node2"]
        self.assertEqual(self.urls("restart", "node2"), [URLS[1]])
        after = self.pids()
        self.assertNotEqual(after.pop("node2"), before)
        self.assertEqual(after, others)

    def test_an_added_node_follows_the_chosen_port(self) -> None:
        urls = ["http://127.0.0.1:24103/", "http://127.0.0.1:24113/"]
        self.assertEqual(self.urls("start", "1", "--port", "24101"), urls[:1])
        self.assertEqual(self.urls("add"), urls[1:])
        (self.root / "cluster/node2/joining").touch()  # as if the add had been interrupted
        self.assertEqual(self.urls("add"), urls[1:])
        self.assertEqual(self.urls("restart"), urls)

    def test_wrong_input_changes_nothing(self) -> None:
        for command in ("add", "restart", "status"):
            self.refused(command, 1, "no cluster")
        for port in ("", "x", "80", "08080", "65535"):
            self.refused(f"start --port {port}", 2, "--port needs a number")
        self.refused("start node1", 1, "has no node1")
        self.assertFalse((self.root / "cluster").exists())
        self.urls("start", "1")
        before = self.pids()
        for case in (("kill", 2, "needs a node"), ("stop 1", 2, "like node1"), ("stop node9", 1, "has no node9"),
                     ("stop nod1", 2, "unknown argument"), ("kill node1 node2", 2, "one node at a time"),
                     ("add node2", 2, "takes no node"), ("add --port 24101", 2, "only applies"),
                     ("start --port 24101", 1, "on port 4701"), ("start 2", 1, "a cluster of 1"),
                     ("restart --secured", 2, "--secured only"), ("stop --dir", 2, "needs a directory")):
            self.refused(*case)
        self.assertEqual(self.pids(), before)
        self.urls("stop")
        self.refused("add", 1, "no node runs")


if __name__ == "__main__":
    if not is_isolated():
        if not (prefix := isolation()):
            sys.exit(SKIPPED)
        os.execvp(prefix[0], [*prefix, sys.executable, *sys.argv])
    execute("ip", "link", "set", "lo", "up")
    harness.main()
