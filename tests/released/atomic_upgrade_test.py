"""Atomic keys, versions and request ids of release 0.4.0 carry over in a rolling upgrade under load."""

import collections
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import two_releases
from good_clients import PATIENCE, RETRYABLE, GoodClient
from two_releases import RELEASED, TODAY, harness

FINISH = ("cluster", "upgrade", "finish")
HINT = "kvcli cluster upgrade finish"
USAGE = 2
WRITERS = 4
FORGOTTEN = "do not remember"
STORED_IDS = 40  # a row of 0.4.0 holds only the last 16


class AtomicUpgrade(two_releases.TwoReleases):
    def setUp(self) -> None:
        super().setUp()
        self.members = self.cluster(release=RELEASED, cluster__partitions=8)
        self.client = GoodClient(lambda: self.members, collections.Counter())
        self.addCleanup(self.client.leave)
        self.stored: list[tuple[str, float, dict[bytes, int]]] = []
        self.added: list[list[dict[bytes, int]]] = [[] for _ in range(WRITERS)]
        self.downgrading = False
        self.in_doubt: list[str] = []
        self.ending = threading.Event()
        pool = self.enterContext(ThreadPoolExecutor(WRITERS))
        self.addCleanup(self.ending.set)
        self.writers = [pool.submit(self.count, writer) for writer in range(WRITERS)]

    def add(self, key: str, request_id: str, first_sent: float | None = None, node: int = 0) -> dict[bytes, int]:
        """Adds 1, and retries as the libraries do. Returns {} if a downgrade, which loses receipts, leaves a doubt."""
        begun = time.monotonic()
        while True:
            age = None if first_sent is None else round(1000 * (time.monotonic() - first_sent))
            try:
                with self.members[node % len(self.members)].connect() as client:
                    return client.call("atomic.add", key, 1, {"request_id": request_id, "retry_age_ms": age})
            except (OSError, harness.RpcError) as error:
                if self.downgrading and FORGOTTEN in str(error):
                    self.in_doubt.append(key)
                    return {}
                if time.monotonic() - begun > PATIENCE or getattr(error, "name", "CONNECTION_LOST") not in RETRYABLE:
                    raise
            first_sent, node = first_sent or begun, node + 1
            harness.elapse(0.02, "backoff before a retry")

    def count(self, writer: int) -> None:
        """Half of the writers use a session, and the others opaque ids."""
        added = self.added[writer]
        while not self.ending.wait(0.005):
            request_id = f"starling-session:writer{writer}:{len(added) + 1}" if writer % 2 else os.urandom(16).hex()
            added.append(self.add("hits", request_id, node=writer))

    def await_load(self) -> None:
        for writer, added, goal in [(w, added, len(added) + 10) for w, added in zip(self.writers, self.added)]:
            self.wait_until(lambda: writer.done() or len(added) >= goal, every=0.02)
            if writer.done():
                writer.result()

    def roll(self, release: dict[str, str], nodes: list[two_releases.Node]) -> None:
        for node in nodes:
            node.go_on_with(release)
            self.await_load()

    def store(self) -> None:
        for _ in range(STORED_IDS):
            request_id = os.urandom(16).hex()
            self.stored.append((request_id, time.monotonic(), self.add("orders", request_id)))
        self.owner = self.client.call("atomic.put", "owner", "ann", {"ttl_ms": 3_600_000, "request_id": request_id})

    def check_stored(self) -> None:
        """Every retry changes nothing, and gets its first answer unless a downgrade has lost that."""
        for node, (request_id, sent, answer) in enumerate(self.stored):
            self.assertIn(self.add("orders", request_id, sent, node), (answer, {}))
        self.assertEqual(self.client.call("atomic.get", "orders"),
                         {b"found": True, b"value": b"%d" % len(self.stored), b"version": answer[b"version"]})
        owner = self.client.call("atomic.get", "owner")
        self.assertEqual((owner[b"value"], owner[b"version"]), (b"ann", self.owner[b"version"]))
        self.assertIn(b"ttl_ms", owner)

    def check_counter(self) -> None:
        """Every add was applied once, or at most once if in doubt, and versions grew with the counter."""
        self.ending.set()
        for writer in self.writers:
            writer.result()
        answers = sorted((one[b"version"], one[b"value"]) for added in self.added for one in added if one)
        for column in zip(*answers):
            self.assertEqual(list(column), sorted(set(column)))
        counter = int(self.client.call("atomic.get", "hits")[b"value"])
        self.assertIn(counter, range(answers[-1][1], len(answers) + self.in_doubt.count("hits") + 1))

    def levels(self, node: two_releases.Node) -> tuple[bool, bool]:
        with node.connect() as client:
            status = client.call("cluster.status")
        return status[b"upgrade_finished"], status[b"upgrade_pending"]

    def test_a_downgrade_works_before_finishing(self) -> None:
        for release in TODAY, RELEASED:
            self.store()
            self.downgrading = release is RELEASED
            self.roll(release, self.members)
            self.check_stored()
        self.check_counter()

    def test_finishing_keeps_everything_and_ends_the_way_back(self) -> None:
        first, _, last = self.members
        self.store()
        self.roll(TODAY, self.members[:2])
        self.assertNotIn(HINT, self.kvcli(TODAY, first, "status", code=None))
        self.assertIn(last.name, self.run_kvcli(TODAY, first, *FINISH, "--yes", code=1).stderr)
        self.assertIn("older release", self.run_kvcli(TODAY, last, *FINISH, "--yes", code=1).stderr)
        self.roll(TODAY, [last])
        self.wait_until(lambda: HINT in self.kvcli(TODAY, first, "status", code=None))
        self.assertIn("one-way", self.run_kvcli(TODAY, first, *FINISH, code=USAGE).stderr)
        self.assertIn("Redis scripts", self.run_kvcli(TODAY, first, *FINISH, code=USAGE).stderr)
        self.assertIn("Redis scripts", self.kvcli(TODAY, first, "status", code=None))
        self.assertEqual(self.levels(first), (True, True))
        with first.connect() as client:
            for call in (("atomic.watch", "owner", 0), ("atomic.delete", "owner", {"if_value": "bob"}),
                         ("atomic.put", "owner", "bob", {"if_absent": True, "queue_ms": 1000})):
                self.assertRaisesRegex(harness.RpcError, f"^UNSUPPORTED.*{HINT}", client.call, *call)

        self.wait_until(lambda: self.run_kvcli(TODAY, first, *FINISH, "--yes", code=None).returncode == 0)
        self.wait_until(lambda: all(self.levels(node) == (True, False) for node in self.members))
        self.assertNotIn(HINT, self.kvcli(TODAY, first, "status", code=None))
        self.await_load()
        self.check_stored()
        self.assertEqual(self.client.call("atomic.watch", "owner", 0)[b"value"], b"ann")
        self.store()  # rewrites the rows in the new format
        self.check_stored()

        last.stop()
        last.release = RELEASED
        last.launch()
        self.assertFalse(last.says("ready:"), last.log_text())
        self.assertGreater(last.process.returncode, 0, last.log_text())
        last.release = TODAY
        last.start("ready:")
        self.roll(TODAY, self.members[:2])
        self.check_stored()
        self.check_counter()


if __name__ == "__main__":
    two_releases.main()
