"""The byte counters against those of the loopback interface, in a network namespace that carries nothing else."""

import os
import re
import subprocess
import sys
import urllib.request
from pathlib import Path

import harness
import secured

ISOLATED = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--net"]


def interface_bytes() -> int:
    """Returns the bytes of all IP packets so far."""
    return int(Path("/proc/net/dev").read_text().split("lo:")[1].split()[0])


def counted_bytes(clients: list[harness.Client]) -> int:
    return sum(count for client in clients for name, count in client.call("node.stats").items()
               if re.fullmatch(rb"peer_sent\.\w+\.bytes", name))


def metric(text: str, name: str) -> float:
    return sum(float(line.split()[-1]) for line in text.splitlines() if line.startswith(name))


class TrafficTest(secured.SecuredTest):
    def compare_with_interface(self, clients: list[harness.Client]) -> None:
        """Reads the interface before and after each reading of the counters, which gives two bounds."""
        for client in clients:
            self.addCleanup(client.close)
        outer, counted, inner = interface_bytes(), counted_bytes(clients), interface_bytes()
        self.wait_until(lambda: interface_bytes() > inner + 40_000)
        inner, counted, outer = interface_bytes() - inner, counted_bytes(clients) - counted, interface_bytes() - outer
        self.assertGreater(counted, 0.98 * inner)
        self.assertLess(counted, outer)

    def test_plain_nodes_count_all_bytes(self) -> None:
        self.compare_with_interface([node.connect() for node in self.cluster(secured=False)])

    def test_secured_nodes_count_all_bytes(self) -> None:
        nodes = self.cluster()
        login = self.add_user(nodes[0], "operator", "--role", "monitor")
        self.compare_with_interface([node.log_in(login) for node in nodes])

    def test_monitoring_is_counted_and_asks_no_other_member(self) -> None:
        nodes = [self.node(f"node{i}", secured=False, cluster__init="false").start() for i in (1, 2)]
        with nodes[0].connect() as client:
            client.call("cluster.init", [node.peer for node in nodes])
        nodes[0].wait_for("ready:")

        def fetch(path: str) -> str:
            with urllib.request.urlopen(f"http://{nodes[0].http}{path}", timeout=harness.PATIENCE) as answer:
                return answer.read().decode()

        first = fetch("/readyz") + fetch("/metrics")
        second = fetch("/metrics")
        self.assertGreater(metric(second, "starling_client_sent_bytes_total"), len(first))
        self.assertGreater(metric(second, 'starling_peer_sent_bytes_total{message="hello"}'), 0)
        self.assertNotIn('message="reach"', second)
        fetch("/v1/cluster/status")
        self.assertIn('message="reach"', fetch("/metrics"))


if __name__ == "__main__":
    if "TRAFFIC_ISOLATED" in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        harness.main()
    if subprocess.run([*ISOLATED, "true"], capture_output=True, check=False).returncode != 0:
        print("skipped: network namespaces are not available")
        sys.exit(77)
    os.execvpe(ISOLATED[0], [*ISOLATED, sys.executable, *sys.argv], {**os.environ, "TRAFFIC_ISOLATED": "1"})
