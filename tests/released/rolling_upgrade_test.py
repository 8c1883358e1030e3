"""A cluster goes on with the next release and back, one node after the other, while clients write and read."""

import shutil
import time

import two_releases
from good_clients import GoodClient, Load
from lab.cluster import are_settled
from two_releases import RELEASED, TODAY


class RollingUpgrade(two_releases.TwoReleases):
    def begin(self, what):
        print(f"{time.monotonic() - self.begun:6.1f} s  {what}", flush=True)

    def go_on_with(self, release, words, members):
        for node in members:
            self.begin(f"{node.name} goes on with {words}")
            node.go_on_with(release)
            self.load.wait_for_rounds(25)  # the clients use every mix of the two

    def wait_until_settled(self):
        self.wait_until(lambda: are_settled(self.members))

    def join(self, name, release):
        node = self.node(name, release=release, cluster__seeds=self.members[0].peer).start("ready:")
        self.members.append(node)
        self.wait_until_settled()

    def leave(self, node):
        self.members.remove(node)
        with self.members[0].connect() as client:
            client.call("cluster.leave", node.name, {"timeout_ms": 60000})
        self.assertEqual(node.process.wait(two_releases.harness.PATIENCE), 0)
        self.wait_until_settled()

    def hints_owed_to(self, node):
        """By all others together."""
        owed = 0
        for other in self.members:
            if other is not node:
                with other.connect() as client:
                    owed += sum(peer[b"hints_owed"] for peer in client.call("repair.status")[b"peers"]
                                if peer[b"name"] == node.name.encode())
        return owed

    def miss_writes(self, node, release):
        """It is dead for a while, comes back with this program, and gets what it missed from the others."""
        node.kill()
        kept = self.write_sloppily(100)
        self.load.wait_for_rounds(50)
        self.wait_until(lambda: self.hints_owed_to(node) > 0)
        node.release = release
        node.start("ready:")
        self.wait_until(lambda: self.hints_owed_to(node) == 0)
        self.load.expected |= kept

    def write_sloppily(self, count):
        """At all replicas, or at others that stand in. Reads see it when those have handed it over."""
        self.sloppy = getattr(self, "sloppy", 0) + 1
        written = {f"sloppy {self.sloppy}.{i}": f"kept {i}".encode() for i in range(count)}
        stood_in = 0
        client = GoodClient(lambda: [node for node in self.members if node.runs()], self.load.repeated)
        for key, value in written.items():
            answer = client.call("kv.put", key, value, {"w": "all", "sloppy": True, "request_id": key})
            stood_in += b"stand_ins" in answer
        client.leave()
        self.load.counts["acknowledged"] += count
        self.assertGreater(stood_in, 0)
        return written

    def forget(self, node):
        """Its directory is put back to what it was some seconds ago, so it has to catch up with the others."""
        data, backup = node.directory / "data", node.directory / "backup"
        node.stop()
        shutil.copytree(data, backup)
        node.start("ready:")
        self.load.wait_for_rounds(50)
        node.stop()
        shutil.rmtree(data)
        backup.rename(data)
        for _ in range(5):  # as a service manager does it
            node.launch()
            if node.says("has caught up with the other replicas"):
                return
        self.fail(f"{node.name} was started five times and has not caught up: {node.log_text()}")

    def repair(self):
        """Every member has compared all it has with each other replica, since now."""
        begun = time.monotonic()
        for node in self.members:
            with node.connect() as client:
                client.call("repair.now")
        self.wait_until(lambda: all(self.has_compared(node, begun) for node in self.members))

    def has_compared(self, node, since):
        with node.connect() as client:
            partitions = client.call("repair.status")[b"partitions"]
        longest_ago = 1000 * (time.monotonic() - since)
        return all(copy.get(b"verified_ms_ago", longest_ago + 1) <= longest_ago
                   for partition in partitions for copy in partition[b"copies"])

    def scan(self, node):
        """All keys that were there before it began, and are there when it is over."""
        before = {key for key, value in self.load.expected.copy().items() if value is not None}
        seen, cursor = set(), b""
        with node.connect() as client:
            while cursor or not seen:
                page = client.call("kv.scan", {"keys_only": True, "limit": 1000, "cursor": cursor})
                seen |= {item[b"key"].decode() for item in page[b"items"]}
                cursor = page[b"cursor"]
        self.assertEqual({key for key in before - seen if self.load.expected.get(key) is not None}, set(), node.name)

    def mix(self):
        """What happens in a cluster while an upgrade is only half done."""
        self.begin("a node of each release joins")
        self.join("newer", TODAY)
        self.join("older", RELEASED)
        self.begin("a member leaves that has the released program")
        self.leave(self.members[2])
        self.begin("a member is dead for a while, and comes back with today's program")
        self.miss_writes(self.members[1], TODAY)
        self.begin("a member with the released program forgets some seconds")
        self.forget(self.members[-1])
        self.begin("all replicas are compared")
        self.repair()
        self.begin("all keys are listed through each node")
        for node in self.members:
            self.scan(node)
        # A busy machine can overload the nodes for a moment, which the status shows for ten seconds.
        self.half_way = two_releases.harness.wait_until(lambda: self.kvcli(TODAY, self.members[0], "status"),
                                                        "all is well", every=1, tolerate=AssertionError)
        self.assertIn("An upgrade is half done", self.half_way)

    def upgrade_and_go_back(self, size):
        self.begun = time.monotonic()
        self.members = self.cluster(size, release=RELEASED)
        self.load = Load(lambda: self.members, two_releases.programs.VERSION)
        self.go_on_with(TODAY, "today's program", self.members[:size // 2])
        self.mix()
        self.go_on_with(TODAY, "today's program", [node for node in self.members if node.release is RELEASED])
        self.begin("a member is dead for a while, and comes back with the released program")
        self.miss_writes(self.members[0], RELEASED)
        self.go_on_with(RELEASED, "the released program", [node for node in self.members if node.release is TODAY])
        self.load.end()
        self.begin("everything is read back")
        self.check(size)

    def check(self, size):
        missing = [words for node in self.members for words in self.load.missing_through(node)]
        self.load.counts["lost"] += len(missing)
        counts = {name: self.load.counts[name] for name in ("acknowledged", "lost", "refused", "in doubt")}
        print(f"{size} nodes, {time.monotonic() - self.begun:.0f} s: {counts}; {self.load.counts['read']} reads\n"
              f"sent again: {dict(self.load.repeated)}\nkvcli status half way:\n{self.half_way}", flush=True)
        self.assertGreater(counts.pop("acknowledged"), 1000)
        self.assertEqual(counts, {"lost": 0, "refused": 0, "in doubt": 0}, (self.load.words + missing)[:20])

    def test_three_nodes(self):
        self.upgrade_and_go_back(3)

    def test_five_nodes(self):
        self.upgrade_and_go_back(5)


if __name__ == "__main__":
    two_releases.main()
