"""A cluster that has aged under the last release shrinks after its upgrade, and what clients have saved stays valid."""

import two_releases
from two_releases import RELEASED, TODAY, harness

CRASHES = 18


class Ageing(two_releases.TwoReleases):
    def test_rolling_upgrade(self) -> None:
        # Without full durability, each crash gives the node new actors.
        nodes = self.cluster(release=RELEASED, cluster__partitions=1, storage__durability="normal")
        first = nodes[0]
        for crash in range(CRASHES):
            node = nodes[crash % 3]
            node.kill()
            node.start("ready:")
            harness.wait_until(lambda node=node: node.call("kv.put", "age", "", {"replace": True, "w": "all"}))
        for key in "kept", "deleted":
            first.call("kv.put", key, "old", {"w": "all"})
        first.call("item.put", "log", "old", "v", {"w": "all"})
        context = first.call("kv.get", "deleted")[b"context"]
        watch = first.call("item.watch", "log", {})[b"position"]
        feed = first.call("feed.read", {"from_now": True})[b"position"]
        self.kvcli(RELEASED, first, "backup", str(self.root / "full"))

        for node in nodes:
            node.go_on_with(TODAY)
        harness.wait_until(lambda: self.run_kvcli(TODAY, first, "cluster", "upgrade", "finish", "--yes",
                                                  code=None).returncode == 0, "the upgrade is finished")
        harness.wait_until(lambda: 2 * len(first.call("kv.get", "kept")[b"context"]) < len(context),
                           "contexts have shrunk")

        first.call("kv.put", "deleted", "concurrent")
        nodes[1].call("kv.delete", "deleted", {"context": context})
        self.assertEqual(first.call("kv.get", "deleted")[b"values"], [b"concurrent"])
        first.call("item.put", "log", "new", "v")
        page = nodes[1].call("item.watch", "log", {"position": watch})
        self.assertEqual([item[b"key"] for item in page[b"items"]], [b"new"])
        self.assertLess(2 * len(page[b"position"]), len(watch))
        changes = nodes[2].call("feed.read", {"position": feed})[b"changes"]
        self.assertCountEqual([change[b"key"] for change in changes], [b"deleted", b"new"])

        self.kvcli(TODAY, first, "backup", str(self.root / "increment"), "--incremental", str(self.root / "full"))
        new = self.lone_node("new")
        for backup, value, is_closed in ("full", b"old", False), ("increment", b"concurrent", True):
            said = self.run_kvcli(TODAY, new, "restore", str(self.root / backup)).stderr
            self.assertEqual("restore --close" not in said, is_closed, said)
            self.assertEqual([new.call("kv.get", key)[b"values"] for key in ("kept", "deleted")], [[b"old"], [value]])


if __name__ == "__main__":
    two_releases.main()
