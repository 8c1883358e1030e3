"""A consumer of a watch ends with exactly the collection's items, or is told to start again."""

import asyncio
import base64
import json
import re
import threading
import urllib.parse
from unittest import mock

import harness
import secured
from atomic_items_test import request, starling
from starling import Marker


def forget_item(node, collection, key):
    """Deletes an item, reaps its tombstone, and restarts the node, which would still remember the delete."""
    def reaped():
        node.call("cluster.reclaim")
        return node.call("node.stats").get(b"tombstone_reaped", 0)

    before = reaped()
    node.call("item.delete", collection, key, {})
    harness.wait_until(lambda: reaped() > before, "the tombstone is reaped")
    node.stop()
    node.start("ready:")


class AtomicItems(secured.SecuredTest):
    kind = "atomic"

    def setUp(self):
        super().setUp()
        self.server = self.lone_node(secured=False, cluster__partitions=4)
        self.server.call("bucket.set", "", {"items": self.kind})
        self.items = self.enterContext(starling.Client(self.server.address, timeout=60)).collection("c")
        self.server.call("item.mput", "c", [[key, "v"] for key in "abc"], {})  # a request id would delay reaping

    def http_watch(self, **query):
        status, body, _ = request(self.server, "GET",
                                  "/v1/collections/watch?collection=c&" + urllib.parse.urlencode(query))
        return {"status": status, **json.loads(body)}

    def kvcli_watch(self, *words, **options):
        return self.run_kvcli("-n", self.server.address, "-t", "60s", "item", "watch", "c", *words, **options)

    def test_only_the_last_page_has_caught_up(self):
        first = self.http_watch(limit=2)
        pages = first, self.http_watch(position=first["position"])
        self.assertEqual([(len(page["items"]), page.get("more"), page.get("caught_up")) for page in pages],
                         [(2, True, None), (1, None, True)])

    def test_an_asyncio_mirror(self):
        async def run():
            async with starling.AsyncClient(self.server.address, timeout=60) as client:
                items = client.collection("c")
                async with items.mirror() as mirror:
                    self.assertEqual(list(mirror), [b"a", b"b", b"c"])
                    await items.delete("a")
                    await items.put("b", "new")
                    await asyncio.to_thread(self.wait_until, lambda: mirror == {b"b": b"new", b"c": b"v"}, every=0.02)
                self.assertRaisesRegex(RuntimeError, "closed", len, mirror)

        asyncio.run(run())


class PlainItems(AtomicItems):
    """Also tests reaped deletes. The row of an atomic item stays for its retry window."""

    kind = "plain"

    def test_siblings_and_binary_values_end_neither_a_watch_nor_a_mirror(self):
        self.server.call("item.put", "c", "a", "other", {})
        self.items[b"b\xff"] = b"\xff"

        def check(copy):
            self.assertIsInstance(copy[b"a"], starling.Siblings)
            self.assertEqual({**copy, b"a": sorted(copy[b"a"])},
                             {b"a": [b"other", b"v"], b"b": b"v", b"b\xff": b"\xff", b"c": b"v"})

        async def run():
            async with starling.AsyncClient(self.server.address, timeout=60) as client:
                check({key: value async for key, value, _ in client.collection("c").watch(wait=0)})
                async with client.collection("c").mirror() as mirror:
                    check(mirror)

        asyncio.run(run())
        check({key: value for key, value, _ in self.items.watch(wait=0)})
        with self.items.mirror() as mirror:
            check(mirror)
            self.items.put("a", "merged", seen=mirror["a"])
            self.wait_until(lambda: mirror["a"] == b"merged", every=0.02)

    def delete_and_reap(self, key):
        """Returns a position from before the delete, once that has expired."""
        position = base64.b64encode(self.items.position()).decode()
        forget_item(self.server, "c", key)
        return position

    def test_every_client_learns_that_its_position_has_expired(self):
        position = self.delete_and_reap("a")
        options = {"position": base64.b64decode(position), "wait": 0}
        refusal = self.http_watch(position=position)
        self.assertEqual((refusal["status"], refusal["name"]), (410, "POSITION_EXPIRED"))
        self.assertRaisesRegex(starling.Refused, "POSITION_EXPIRED.*reaped", next, self.items.watch(**options))
        self.assertEqual(list(self.items.follow(**options)),
                         [Marker.RESTART, (b"b", b"v", False), (b"c", b"v", False), Marker.CAUGHT_UP])
        self.assertIn("--markers", self.kvcli_watch("--position", position, code=1).stderr)
        flags = "--position", position, "--markers", "--count", 2
        self.assertEqual(self.kvcli_watch(*flags).stdout, "\trestart\nb\tv\nc\tv\n\tcaught up\n")
        first, *_, last = map(json.loads, self.kvcli_watch(*flags, "-f", "json").stdout.splitlines())
        self.assertTrue(first["restart"] and last["caught_up"])

    def test_an_interrupted_first_pass_misses_no_delete(self):
        for delete in self.items.delete, self.delete_and_reap:
            watch = self.items.watch()
            first = next(watch)
            copy = {first.key: first.value}
            delete(first.key)
            for event in self.items.follow(position=watch.position, wait=0):
                if event is Marker.CAUGHT_UP:
                    break
                copy = {} if event is Marker.RESTART else copy | {event.key: event.value}
            self.assertEqual({key: value for key, value in copy.items() if value}, dict(self.items.query()))

    def test_a_mirror_outlasts_a_reaped_delete(self):
        paused, resumed, apply = threading.Event(), threading.Event(), starling.Mirror._apply
        self.addCleanup(resumed.set)

        def apply_later(*arguments):
            paused.set()
            resumed.wait()
            apply(*arguments)

        with self.items.mirror(start="b") as mirror, mock.patch.object(mirror, "_apply",
                                                                       lambda event: apply_later(mirror, event)):
            self.assertEqual(mirror, {b"b": b"v", b"c": b"v"})
            self.items["d"] = "new"
            self.assertTrue(paused.wait(harness.PATIENCE))
            self.delete_and_reap("b")
            resumed.set()
            self.wait_until(lambda: mirror == {b"c": b"v", b"d": b"new"}, every=0.02)
        self.assertRaisesRegex(RuntimeError, "closed", len, mirror)


class Tombstones(secured.SecuredTest):
    def test_the_metric_counts_those_of_a_cleared_collection(self):
        node, _, down = self.cluster(secured=False, cluster__partitions=4)
        node.call("item.mput", "c", [[str(number), "v"] for number in range(50)], {"w": "all"})
        down.kill()
        node.call("item.delete_range", "c", {})

        def tombstones():
            return int(re.search(rb"(?m)^starling_tombstones (\d+)", request(node, "GET", "/metrics")[1])[1])
        self.wait_until(lambda: tombstones() == 50)


if __name__ == "__main__":
    harness.main()
