"""Expiry and overwrite on real nodes. STARLING_EXPIRY_KEYS sets the number of keys that expire."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import harness

KEYS = int(os.environ.get("STARLING_EXPIRY_KEYS", 6000))
MIB = 1024 * 1024
BATCH = 100


def disk_bytes(node: harness.Node) -> int:
    """Returns the space that the data directory takes, without the reserve for a full disk."""
    try:
        files = [file for file in (node.directory / "data").rglob("*") if "reserve" not in file.name]
        return sum(file.stat().st_blocks * 512 for file in files)
    except FileNotFoundError:  # compaction has removed a segment
        return disk_bytes(node)


def reaped(node: harness.Node) -> int:
    with node.connect() as client:
        return int(client.call("node.stats").get(b"tombstone_reaped", 0))


class Expiry(harness.SystemTest):
    def fill(self, nodes: list[harness.Node], prefix: str, total_bytes: int) -> None:
        """Writes keys that outlive the writing, at 2,000 keys a second or more."""
        value = os.urandom(max(total_bytes // KEYS, 200))
        deadline = time.monotonic() + 3 + KEYS / 2000

        def write(number: int) -> None:
            with nodes[number].connect() as client:
                for first in range(number * BATCH, KEYS, len(nodes) * BATCH):
                    items = [[f"{prefix}{key}", value] for key in range(first, min(first + BATCH, KEYS))]
                    ttl_ms = max(int((deadline - time.monotonic()) * 1000), 1)
                    self.assertNotIn("error", str(client.call("kv.mput", items, {"ttl_ms": ttl_ms, "w": "all"})))

        with ThreadPoolExecutor() as pool:
            list(pool.map(write, range(len(nodes))))

    def wait_until_reaped(self, nodes: list[harness.Node]) -> None:
        self.wait_until(lambda: all(reaped(node) >= KEYS for node in nodes),
                        lambda: f"each node has reaped {KEYS} keys, not {list(map(reaped, nodes))}",
                        every=1, patience=harness.PATIENCE + KEYS / 500)

    def test_expired_keys_give_their_disk_space_back_without_a_request(self) -> None:
        nodes = self.cluster(storage__engine="log")
        with nodes[0].connect() as client:
            client.put("permanent", "value")
        self.fill(nodes, "key", 160 * MIB)
        before = list(map(disk_bytes, nodes))
        self.assertGreater(min(before), 150 * MIB)
        self.wait_until_reaped(nodes)
        # The log keeps a few segments of 16 MiB, however little is live.
        self.wait_until(lambda: max(map(disk_bytes, nodes)) < 100 * MIB, every=1)
        print(f"{KEYS} keys: {max(before) // MIB} MiB per node, then {max(map(disk_bytes, nodes)) // MIB} MiB")
        with nodes[1].connect() as client:
            self.assertEqual(client.value("permanent"), b"value")

    def test_sqlite_reuses_the_space_of_keys_that_expire_after_a_crash(self) -> None:
        node = self.lone_node(storage__engine="sqlite", repair__interval="10s")
        self.fill([node], "old", 10 * MIB)
        node.kill()
        node.start("ready:")
        self.wait_until_reaped([node])
        self.assertEqual(node.stop(), 0)
        before = disk_bytes(node)
        self.fill([node.start("ready:")], "new", 10 * MIB)
        self.assertEqual(node.stop(), 0)
        self.assertLess(disk_bytes(node), 1.2 * before)

    def test_400_connections_overwrite_one_key(self) -> None:
        nodes = self.cluster()
        clients = [self.enterContext(nodes[number % 3].connect()) for number in range(400)]

        def write(number: int) -> None:
            for turn in range(5):
                clients[number].put("key", f"{number}/{turn}", replace=True, ttl_ms=600_000)

        with ThreadPoolExecutor(len(clients)) as pool:
            list(pool.map(write, range(len(clients))))
        (value,) = {client.value("key") for client in clients[:3]}
        self.assertTrue(value.endswith(b"/4"))


if __name__ == "__main__":
    harness.main()
