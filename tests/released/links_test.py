"""Linked sites, feed positions and idempotency keys, while one site after the other is upgraded."""

import concurrent.futures
import re

import two_releases
import sites_harness  # on the path that two_releases sets
from idempotency_test import send
from two_releases import RELEASED, TODAY

OVERWRITES = "/v2/kv/replaced?replace", "/v2/atomic/replaced"


def upgrade(site):
    for node in site.members:
        node.stop()
        node.program = TODAY["kvnode"]
        node.start("ready:")
        yield


class Links(sites_harness.SitesTest):
    def exchange(self, west, east):
        """Each site in turn becomes the home, counts, writes and deletes, and the other must see that."""
        for site, other in (east, west), (west, east):
            self.wait_until(lambda: site.kvcli("link", "promote", "--all"), tolerate=AssertionError)
            self.count += 1
            self.assertEqual(site.kvcli("atomic", "add", "hits").stdout, f"{self.count}\n")
            site.put(f"key {self.count}", site.name)
            site.kvcli("delete", f"key {self.count - 1}")
            site.wait()
            self.assertEqual([other.values(f"key {self.count - back}") for back in (0, 1)], [[site.name], []])
        self.assertIn("equal", east.kvcli("link", "verify").stdout)

    def test_sites_stay_linked_in_every_mix(self):
        west, east = self.sites(size=2, program=RELEASED["kvnode"])
        east.link_from(west)
        west.link_from(east)
        self.count = 0
        west.put("key 0", "west")
        west.wait()
        self.exchange(west, east)
        for site in east, west:
            for _ in upgrade(site):
                self.exchange(west, east)

    def test_a_feed_position_and_idempotency_keys_outlast_the_upgrade(self):
        site = self.site("alone", secured=False, program=RELEASED["kvnode"])
        site.kvcli("-b", "ignored", "feed", "add", "search")
        read = "feed", "read", "--consumer", "search", "--position-file", self.root / "position", "--once"
        first = site.members[0]
        for target in OVERWRITES:
            self.assertEqual(send(first, "PUT", target, "old", "sale 1")[0], 200)
            self.assertEqual(send(first, "PUT", target, "new", "b")[0], 200)
        site.put("gone 0", "v")
        site.kvcli(*read)
        for number, _ in enumerate(upgrade(site)):
            site.put(f"gone {number + 1}", "v")
            site.kvcli("delete", f"gone {number}")
            self.assertIn(f"delete\tkey\t\t\tgone {number}", site.kvcli(*read).stdout)
            for target in OVERWRITES:
                repeat = first, "PUT", target, "old", "sale 1"
                self.wait_until(lambda: send(*repeat)[0] == 200)
            self.assertEqual((site.values("replaced"), site.kvcli("atomic", "get", "replaced").stdout),
                             (["new"], "new\n"))
        self.wait_until(lambda: site.kvcli("cluster", "upgrade", "finish", "--yes"), tolerate=AssertionError)
        self.assertIn("no effect", site.kvcli("-b", "ignored", "feed", "add", "search").stderr)
        for target in OVERWRITES:
            self.assertEqual(send(first, "PUT", target, "old", "sale 1")[0], 200)
        self.assertEqual((site.values("replaced"), site.kvcli("atomic", "get", "replaced").stdout), (["new"], "new\n"))
        keys, position = [f"new {number}" for number in range(20)], (self.root / "position").read_text().strip()
        for key in keys:
            site.put(key, "v")
        lines = "".join(site.kvcli("feed", "read", "--consumer", "search", "--positions", "--position", position,
                                   "--worker", worker, "--workers", 2, "--once").stdout for worker in (0, 1))
        self.assertCountEqual(re.findall(r"\t(new \d+|gone 0)\t", lines), keys)

    def test_a_write_wakes_a_reader_in_every_mix(self):
        site = self.site("alone", secured=False, program=RELEASED["kvnode"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for number, _ in enumerate(upgrade(site)):
                for reader in site.members:
                    position = self.wait_until(lambda: reader.call("feed.read", {"from_now": True})[b"position"],
                                               tolerate=Exception)
                    waiting = pool.submit(reader.call, "feed.read", {"position": position, "timeout_ms": 8000})
                    site.put(key := f"{number} {reader.name}", "v")
                    self.assertIn(key.encode(), [change[b"key"] for change in waiting.result()[b"changes"]])


if __name__ == "__main__":
    two_releases.main()
