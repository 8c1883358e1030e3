"""Runs the commands and recipes of docs/operate/sites.md, and meets a home's refusal with each kind of client."""

import contextlib
import pathlib
import re
import subprocess
import types
import urllib.error
import urllib.request

import harness
import sites_harness
from every_client_test import starling
from redis_harness import RespClient

GUIDE = (pathlib.Path(__file__).resolve().parents[2] / "docs/operate/sites.md").read_text()


def blocks(heading, language="sh"):
    section = GUIDE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(rf"```{language}\n(.*?) *```", section, re.DOTALL)


class SitesGuide(sites_harness.SitesTest):
    def run_block(self, block, succeeds=True):
        """Returns the output of the block's last command."""
        for site in self.west, self.east:
            block = block.replace(f"{site.name}-1:4701", site.link_address())
        for name, *words in map(str.split, block.splitlines()):
            done = subprocess.run(getattr(self, name).command(*words), cwd=self.root, input="", text=True, check=False,
                                  capture_output=True, timeout=3 * harness.PATIENCE)
            self.assertEqual(done.returncode == 0, succeeds, done)
        return done.stdout + done.stderr

    def open_sites(self):
        """Returns a client of west and one of east."""
        self.west, self.east = self.sites(size=1, secured=False)
        return [self.enterContext(starling.Client(site.addresses(), timeout=60)) for site in (self.west, self.east)]

    def redis(self, site):
        port = int(site.members[0].settings["listen.redis"].split(":")[1])
        return self.enterContext(contextlib.closing(RespClient(port)))

    def test_failover_and_failback(self):
        west, east = self.west, self.east = self.sites(size=1)
        west.call("atomic.put", "owner", "west", {})
        for block in *blocks("Linking two sites")[1:], *blocks("Watching a link"):
            self.run_block(block)

        ask, force = blocks("Failover")
        with west.relay.cut(), east.relay.cut():
            west.put("plain", "kept")
            west.call("atomic.put", "late", "discarded", {})
            self.assertRegex(self.run_block(ask, succeeds=False), r"atomic writes of the last \d+ s")
            self.run_block(force)
            east.call("atomic.put", "owner", "east", {})
        harness.wait_until(lambda: "discarded atomic writes" in west.kvcli("status", code=None).stdout,
                           "west hears of the new homes")
        self.run_block(*blocks("Discarded writes"))
        self.assertRegex((self.root / "discarded.jsonl").read_text(), r'/late@\d+.*"discarded"')
        harness.wait_until(lambda: "discarded" not in west.kvcli("status", code=None).stdout, "the warning ends")
        self.run_block(*blocks("Failback"))
        self.assertEqual(east.values("plain"), ["kept"])
        self.assertEqual(west.call("atomic.get", "owner", {})[b"value"], b"east")
        self.assertFalse(west.call("atomic.get", "late", {})[b"version"])
        west.call("atomic.put", "owner", "west", {})

    def test_standby_and_migration(self):
        west, east = self.open_sites()
        for site in self.west, self.east:
            site.kvcli("bucket", "set", "jobs", "--items", "atomic")
        west.bucket("jobs").collection("queue").put("1", "job")
        self.redis(self.west)("HSET", "hash", "field", "value")
        self.east.link_from(self.west)
        self.east.wait()

        harness.wait_until(lambda: re.search(r"KEYS .*\n\S+ +2 ", self.east.kvcli("status").stdout),
                           "the status counts the two copies, and no saved position")
        redis, queue = self.redis(self.east), east.bucket("jobs").collection("queue")
        self.assertEqual(redis("HGET", "hash", "field"), b"$ value")
        self.assertEqual(dict(queue.query()), {b"1": b"job"})
        self.assertRegex(redis("DEL", "hash"), b"^-READONLY .* at site west")
        self.assertRaisesRegex(starling.Refused, "NOT_HOME", queue.delete, "1")
        self.assertRaisesRegex(starling.Refused, "NOT_HOME", east.lock("lock").acquire)
        self.assertIn("NOT_HOME", self.east.kvcli("atomic", "put", "k", "v", code=None).stderr)
        url = f"http://{self.east.members[0].settings['listen.http']}/v2/atomic/k"
        for headers in {}, {"Idempotency-Key": "repeated"}, {"Idempotency-Key": "repeated"}:
            with self.assertRaisesRegex(urllib.error.HTTPError, "409"):
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    urllib.request.Request(url, b"v", headers, method="PUT"))

        self.run_block(*blocks("Atomic keys have a home"))
        self.assertEqual(redis("DEL", "hash"), b":1")
        self.run_block(*blocks("Migrating to another cluster"))
        queue.delete("1")
        self.assertRaisesRegex(starling.Refused, "NOT_HOME", west.atomic_put, "k", "v")

    def test_recipes_across_a_cut(self):
        west, east = self.open_sites()
        self.east.link_from(self.west)
        self.west.link_from(self.east)
        self.run_block(*blocks("Recipes"))
        recipes = types.ModuleType("recipes")
        exec("\n".join(blocks("Recipes", "python")), vars(recipes))
        for member in "added again", "removed":
            recipes.add(west, "set", member)
        self.east.wait()

        with self.west.relay.cut(), self.east.relay.cut():
            recipes.add(west, "set", "added again")
            for member in "added again", "removed":
                recipes.remove(east, "set", member)
            for client, site in (west, "west"), (east, "east"):
                recipes.add(client, "set", "both")
                recipes.set_field(client, "map", site, "1")
                recipes.set_field(client, "map", "last", site)
                recipes.increment(client, site, "visits", 2)
                self.assertEqual(recipes.total(client, "visits"), 2)
        self.east.wait()
        for client in west, east:
            self.assertEqual(recipes.members(client, "set"), {b"added again", b"both"})
            self.assertEqual(recipes.fields(client, "map"), {b"west": b"1", b"east": b"1", b"last": b"east"})
            self.assertEqual(recipes.total(client, "visits"), 4)


if __name__ == "__main__":
    harness.main()
