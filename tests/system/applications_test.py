"""The small applications of docs/, against a cluster whose nodes are killed, frozen, moved and exchanged meanwhile.

APPLICATIONS_SECONDS says for how long.
"""

import concurrent.futures
import os
import random
import subprocess
import threading
import time

import harness
from lab.cluster import Cluster, kill_for

SECONDS = int(os.environ.get("APPLICATIONS_SECONDS", "30"))
RECORDS = 2000


def tell(*words):
    print(time.strftime("%H:%M:%S"), *words, flush=True)


class Unrest:
    """One thing after the other happens to a node, until it is told to end."""

    def __init__(self, cluster, seed):
        self.cluster = cluster
        self.chance = random.Random(seed)
        self.ending = threading.Event()

    def go_on(self):
        kinds = [self.kill, self.freeze, self.move, self.come_or_go]
        while not self.ending.is_set():
            for kind in self.chance.sample(kinds, len(kinds)):
                node = self.chance.choice(self.cluster.members)
                tell(kind.__name__, node.name)
                kind(node)
                self.ending.wait(self.chance.uniform(0.5, 2))
        self.cluster.wait_until_settled()

    def kill(self, node):
        kill_for(node, self.chance.uniform(0.1, 3))

    def freeze(self, node):
        node.freeze()
        harness.elapse(self.chance.uniform(0.2, 4), "the length of the freeze")
        node.thaw()

    def move(self, node):
        """Its directory wakes up at another address."""
        node.stop()
        host = f"127.0.0.{self.chance.randint(1, 9)}"
        node.client, node.peer = (host, next(harness.PORTS)), f"{host}:{next(harness.PORTS)}"
        node.settings |= {"listen.client": f"{host}:{node.client[1]}", "listen.peer": node.peer}
        node.start("ready:")

    def come_or_go(self, node):
        if len(self.cluster.members) == 3:
            self.cluster.join()
        else:
            self.cluster.leave(node)


class Applications(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.members = Cluster(self.root, RECORDS)
        self.addCleanup(self.members.close)
        self.ends = time.monotonic() + SECONDS

    def addresses(self):
        return [f"{node.client[0]}:{node.client[1]}" for node in self.members.members]

    def run_program(self, name, *words, **options):
        """What it says. It must not fail."""
        began = time.monotonic()
        done = subprocess.run([os.environ[name], *map(str, words), *self.addresses()], capture_output=True, text=True,
                              check=False, timeout=SECONDS + harness.PATIENCE, **options)
        tell(name, f"{time.monotonic() - began:.1f} s:", done.stdout[-500:].strip(), done.stderr[-500:].strip())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def count(self):
        """Two processes at a time, of two threads each."""
        number = 0
        while time.monotonic() < self.ends:
            number += 1
            words = ["COUNTER", f"hits {number}", 200, 2]
            with concurrent.futures.ThreadPoolExecutor() as pool:
                for process in [pool.submit(self.run_program, *words) for _ in range(2)]:
                    process.result()
            self.assertEqual(self.run_program("COUNTER", f"hits {number}", 0, 0), "800\n")
        return number

    def load(self):
        """The same records, each time with other values. Returns them."""
        number = 0
        while time.monotonic() < self.ends:
            number += 1
            records = {f"record {i}": f"{i} of load {number}" for i in range(RECORDS)}
            self.run_program("LOADER", input="".join(f"{key}={value}\n" for key, value in records.items()))
            for key, values in self.read(records).items():
                self.assertIn(records[key], values)
            harness.elapse(2, "paces the loads")
        return records

    def read(self, keys):
        """The values of each."""
        found = {}
        while len(found) < len(keys):
            unread = [key for key in keys if key not in found][:1000]
            answers = self.members.call("kv.mget", unread, {})
            found |= {key: [value.decode() for value in answer[b"values"]]
                      for key, (error, answer) in zip(unread, answers) if error is None}
        return found

    def test_they_lose_nothing_and_leave_no_siblings(self):
        unrest = Unrest(self.members, seed=1)
        sessions = subprocess.Popen([os.environ["SESSIONS"], "8", *self.addresses()], stdin=subprocess.PIPE,
                                    stdout=subprocess.PIPE, text=True)
        self.addCleanup(sessions.kill)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            happening = pool.submit(unrest.go_on)
            counting, loading = pool.submit(self.count), pool.submit(self.load)
            try:
                rounds, records = counting.result(), loading.result()
            finally:
                unrest.ending.set()
            happening.result()
        # A node that was away may have brought back a write that others had replaced, until they have compared.
        self.members.wait_until_alike()
        self.assertEqual(self.read(records), {key: [value] for key, value in records.items()})
        for key, values in self.read([f"hits {number + 1}" for number in range(rounds)]).items():
            self.assertEqual(len(values), 1, key)
        said, _ = sessions.communicate(timeout=harness.PATIENCE)
        tell(said)
        self.assertRegex(said, r"^\d\d\d+ items, 0 lost, 0 siblings\n$")


if __name__ == "__main__":
    harness.main()
