"""The examples of docs/develop/kinds-of-keys.md, and atomic keys on real nodes under kills, freezes and a join."""

import asyncio
import io
import itertools
import math
import os
import pathlib
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import harness
from lab.cluster import Cluster, kill_for

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402

EXAMPLES = {
    "session_store": "200 of 200 requests found their session\nafter logout: None\n",
    "cache": "while cached: old\nafter expiry: new\n",
    "rate_limiter": "100 of 400 requests admitted\n",
    "unique_names": "1 of 16 accounts got the name\n",
    "lock": "50 of 50 deposits counted\n",
    "chat": "history: message 29 and message 30\nlive: hello\nlive: my clock is slow\n",
    "secondary_index": "York: ann\nOslo: ben\n",
    "event_store": "balance: 100\n3 of 8 withdrawals of 30 accepted\nbalance: 10\n",
    "work_queue": "a consumer claims a job and dies: True\na second claim of that version wins: False\n"
                  "20 of 20 jobs done, 0 left\n",
}


def addresses(nodes):
    return [node.settings["listen.client"] for node in nodes]


class Applications(harness.SystemTest):
    def test_the_examples_are_exact_with_concurrent_workers(self):
        nodes = addresses(self.cluster())
        for name, output in EXAMPLES.items():
            done = subprocess.run([sys.executable, SOURCE / f"docs/examples/{name}.py", *nodes], capture_output=True,
                                  text=True, env={**os.environ, "PYTHONPATH": str(SOURCE / "src/python")},
                                  timeout=harness.PATIENCE)
            self.assertEqual((done.stdout, done.stderr), (output, ""), name)

    def test_every_kind_of_write_takes_a_ttl(self):
        client = self.enterContext(starling.Client(addresses([self.lone_node()]), timeout=60))
        client.put("one", "v", ttl=600)
        client.mput({"batch": "v"}, ttl=600, replace=True)
        client.update("one", bytes.upper)
        for _ in range(2):
            client.upload("large", io.BytesIO(bytes(9 << 20)), ttl=600, replace=True)
        self.assertEqual({key: 400 < found.ttl <= 600 for key, found in client.items()},
                         {b"one": True, b"batch": True, b"large": True})
        self.assertEqual(client["large"].size, 9 << 20)
        self.assertEqual([client.touch(key, 0.05) for key in ("batch", "large", "missing")], [True, True, False])
        client.touch("one", math.inf)
        harness.elapse(0.2, "the TTL runs out")
        self.assertEqual([(key, found, found.ttl) for key, found in client.items()], [(b"one", b"V", None)])

    def test_receipts_survive_a_crash_without_filling_the_manifest(self):
        node = self.lone_node(storage__engine="log")
        client = self.enterContext(starling.Client(addresses([node]), timeout=60))
        for number in range(1, 101):
            client.atomic_add("n", request_id=number)
        node.kill()
        node.start("ready:")
        self.assertEqual(client.atomic_add("n", request_id=1).value, 1)
        node.stop()
        self.assertFalse(b"atomic_receipts" in (node.directory / "data/starling.log/manifest").read_bytes())

    def test_a_retry_that_a_crash_has_made_the_node_forget_is_in_doubt(self):
        node = self.lone_node()

        async def count():
            async with starling.AsyncClient(addresses([node]), timeout=60) as client:
                for first in range(1, 10_000, 500):
                    await asyncio.gather(*(client.atomic_add("n", request_id=first + i) for i in range(500)))

        began = time.monotonic()
        asyncio.run(count())
        node.kill()
        node.start("ready:")
        client = self.enterContext(starling.Client(addresses([node]), timeout=60))
        age = {"retry_age_ms": round((time.monotonic() - began) * 1000)}
        with self.assertRaisesRegex(starling.InDoubt, "do not remember"):
            client.call("atomic.add", "n", 1, {"request_id": 1, **age})
        client.call("atomic.add", "n", 1, {"request_id": 9000, **age})
        self.assertEqual(client.atomic_get("n").value, b"10000")

    def test_a_retried_overwrite_that_a_crash_has_made_the_node_forget_leaves_newer_values(self):
        node = self.lone_node()
        client = self.enterContext(starling.Client(addresses([node]), timeout=60))

        def retry_after(key, later_values):
            client.put(key, "old", replace=True)
            node.freeze()
            with self.assertRaises(starling.InDoubt) as caught:
                client.put(key, "retried", replace=True, timeout=0.3)
            node.thaw()
            self.wait_until(lambda: client.get(key) == b"retried")
            for value in later_values:
                client.put(key, value, replace=True)
            node.kill()
            node.start("ready:")
            client.put(key, "retried", replace=True, request_id=caught.exception.request_id, timeout=3)

        retry_after("named", ["new"])  # the new value names the write that it has replaced
        self.assertEqual(client.get("named"), b"new")
        with self.assertRaisesRegex(starling.InDoubt, "do not remember|another attempt"):
            retry_after("forgotten", ["new", "newest"])
        self.assertEqual(client.get("forgotten"), b"newest")

    def test_asyncio_has_the_same_calls(self):
        async def use(nodes):
            async with starling.AsyncClient(nodes, timeout=60) as client:
                async with client.lock("job") as lock:
                    await lock.renew()
                    self.assertFalse(await client.lock("job", wait=0).acquire())
                await asyncio.gather(*(client.atomic_add("n", 2) for _ in range(20)))
                self.assertEqual([(key, state.value) async for key, state in client.atomic_scan()], [(b"n", b"40")])
                self.assertTrue(await client.atomic_delete("n", if_version=(await client.atomic_get("n")).version))
                self.assertTrue(await client.atomic_put("n", "", if_absent=True))
                self.assertFalse(await client.touch("n", 1))

        asyncio.run(use(addresses([self.lone_node()])))


class UnderFaults(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.members = Cluster(self.root, keys=1000)
        self.addCleanup(self.members.close)
        self.healed = threading.Event()
        self.counts = []

    def client(self):
        return self.enterContext(starling.Client(addresses(self.members.founders), timeout=30))

    def inject_faults(self, counters):
        def wait_for_increments():
            harness.wait_for_more(400, lambda: len(self.counts), unless=lambda: any(one.done() for one in counters))

        try:
            for number, node in enumerate(self.members.founders):
                wait_for_increments()
                kill_for(node, 1)
                wait_for_increments()
                node.freeze()
                harness.elapse(2.5, "the length of the freeze")
                node.thaw()
                if number == 1:
                    self.members.join()
            self.members.wait_until_settled()
        finally:
            self.healed.set()

    def race(self):
        """Lets three clients race for each name, each through another node. Returns the number of races."""
        judge = self.client()
        racers = [self.enterContext(starling.Client(address, timeout=30))
                  for address in addresses(self.members.founders)]

        def claim(racer, name):
            try:
                return racers[racer].call("atomic.put", name, str(racer), {"if_absent": True}, timeout=1)["applied"]
            except starling.InDoubt:
                return None
            except starling.Refused:
                return False

        with ThreadPoolExecutor(3) as pool:
            won = 0
            for number in itertools.count():
                if won >= 1000 and self.healed.is_set():
                    return won
                name = f"name-{number}"
                outcomes = list(pool.map(claim, range(3), [name] * 3))
                owner = judge.atomic_get(name)
                winners = [racer for racer in range(3) if outcomes[racer]]
                if winners:
                    self.assertEqual(winners, [int(owner.value)], name)
                    won += 1
                elif owner:
                    self.assertIsNone(outcomes[int(owner.value)], name)
                self.healed.wait(0.005)

    def count(self):
        client = self.client()
        while not self.healed.wait(0.03):
            self.counts.append(client.atomic_add("counter").value)

    def take_locks(self, tokens):
        client = self.client()
        while not self.healed.wait(0.02):
            with client.lock("lock", ttl=60) as lock:
                tokens.append(lock.token)

    def test_names_have_one_owner_counters_are_exact_and_fencing_tokens_grow(self):
        tokens = []
        with ThreadPoolExecutor(20) as pool:
            races = pool.submit(self.race)
            counters = [pool.submit(self.count) for _ in range(16)]
            holders = [pool.submit(self.take_locks, tokens) for _ in range(3)]
            self.inject_faults(counters)
        for worker in counters + holders:
            worker.result()
        counts = sorted(self.counts)
        print(f"{races.result()} races, {len(counts)} increments, {len(tokens)} leases")
        self.assertTrue(counts == list(range(1, len(counts) + 1)), "an increment was lost or counted twice")
        self.assertEqual(int(self.client().atomic_get("counter").value), len(counts))
        self.assertTrue(tokens and tokens == sorted(set(tokens)), "a fencing token did not grow")


if __name__ == "__main__":
    harness.main()
