"""tools/cluster. Its ports are fixed, so the tests run in a network namespace."""

import os
import pathlib
import re
import socket
import ssl
import sys
import urllib.request

import harness
from chaos.programs import SOURCE, execute, program
from chaos.sandbox import is_isolated, isolation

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


if __name__ == "__main__":
    if not is_isolated():
        if not (prefix := isolation()):
            sys.exit(SKIPPED)
        os.execvp(prefix[0], [*prefix, sys.executable, *sys.argv])
    execute("ip", "link", "set", "lo", "up")
    harness.main()
