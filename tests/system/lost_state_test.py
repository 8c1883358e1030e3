"""A cluster in which no majority can vote works again after the one command that its status names."""

import json
import shutil
import subprocess

import harness
import secured
from lab.cluster import are_settled

KEYS = [f"k{i}" for i in range(8)]
USAGE = 2


class LostState(secured.SecuredTest):
    def setUp(self) -> None:
        super().setUp()
        self.members = self.cluster(secured=False, cluster__partitions=8)
        self.write(1)

    def cli(self, node: secured.Node, *words: str, code: int | None = 0) -> subprocess.CompletedProcess[str]:
        return self.run_kvcli("-n", node.address, "--timeout", "30s", *words, code=code)

    def write(self, number: int) -> None:
        with self.members[0].connect() as client:
            for key in KEYS:
                client.put(key, str(number), replace=True, w="all")
                client.call("atomic.put", key, str(number))

    def snapshot(self, node: secured.Node) -> None:
        node.stop()
        shutil.copytree(node.directory / "data", node.directory / "snapshot")
        node.start("ready:")
        for member in self.members:
            self.wait_until(lambda: self.plain_values(member, r="all") is not None)

    def restore(self, nodes: list[secured.Node]) -> None:
        for node in nodes:
            node.kill()
            shutil.rmtree(node.directory / "data")
            (node.directory / "snapshot").rename(node.directory / "data")
        for node in nodes:
            harness.start_restored(node)

    def plain_values(self, node: secured.Node, **options: str) -> set[bytes] | None:
        try:
            with node.connect() as client:
                return {client.value(key, **options) for key in KEYS}
        except harness.RpcError:
            return None

    def atomic_values(self, node: secured.Node) -> set[bytes] | None:
        try:
            with node.connect() as client:
                return {client.call("atomic.get", key, {"timeout_ms": 500})[b"value"] for key in KEYS}
        except harness.RpcError:
            return None

    def check_waits_for(self, command: str) -> None:
        """Every member names the command. Until then atomic keys fail, and the ring does not change."""
        for node in self.members:
            self.wait_until(lambda: command in self.cli(node, "status", code=None).stdout)
            self.assertIsNone(self.atomic_values(node))
        with self.members[0].connect() as client, self.assertRaisesRegex(
                harness.RpcError, "^(UNAVAILABLE|NOT_READY|TIMED_OUT|IN_DOUBT)"):
            client.call("bucket.set", "b", {"ttl_ms": 1000, "timeout_ms": 500})

    def check_works(self, number: int) -> None:
        for node in self.members:
            self.wait_until(lambda: self.atomic_values(node) is not None and self.plain_values(node) is not None)
            self.assertEqual(self.cli(node, "get", KEYS[0]).stdout, f"{number}\n")
        self.members.append(self.node("new", secured=False, cluster__seeds=self.members[0].peer).start("ready:"))
        self.wait_until(lambda: are_settled(self.members))
        for key in KEYS:
            self.assertEqual(self.cli(self.members[-1], "atomic", "add", key, "10").stdout, f"{number + 10}\n")
        for node in self.members:
            self.wait_until(lambda: self.cli(node, "status", code=None).returncode == 0)

    def test_all_nodes_are_restored(self) -> None:
        first = self.members[0]
        self.assertIn("INVALID", self.cli(first, "cluster", "recover", "--yes", code=None).stderr)
        for node in self.members:
            self.snapshot(node)
        self.write(2)
        self.restore(self.members)
        for node in self.members:
            self.wait_until(lambda: self.plain_values(node) == {b"1"})
        self.wait_until(lambda: self.cli(first, "cluster", "recover", "--dry-run", code=None).returncode == 0)
        risk = json.loads(self.cli(first, "-f", "json", "cluster", "recover", "--dry-run").stdout)["may_be_lost"]
        self.assertIn(f"What may be lost: {risk}", self.cli(first, "cluster", "recover", code=USAGE).stderr)
        self.check_waits_for("kvcli cluster recover")
        self.cli(first, "cluster", "recover", "--yes")
        self.check_works(1)

    def test_one_node_is_restored_and_another_is_dead(self) -> None:
        intact, restored, dead = self.members
        self.snapshot(restored)
        self.members.pop().stop()
        with intact.connect() as client:  # the intact node thus has every write
            for key in KEYS:
                client.put(key, "2", replace=True)
                client.call("atomic.put", key, "2")
        self.restore([restored])
        self.check_waits_for(f"kvcli cluster remove {dead.name} --force")
        self.cli(intact, "cluster", "remove", dead.name, "--force", "--yes", "--lost", dead.name)
        self.check_works(2)


if __name__ == "__main__":
    harness.main()
