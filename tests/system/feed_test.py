"""The change feed in Python, over HTTP and in kvcli, and the examples of its guide."""

import asyncio
import io
import json
import pathlib
import re
import shlex
import threading
import types

import harness
import secured
from atomic_items_test import starling
from http_v2_test import connect, exchange
from item_watch_test import forget_item

GUIDE = (pathlib.Path(__file__).resolve().parents[2] / "docs/develop/feed.md").read_text()


def changes_of(feed):
    return {change.id: change for batch in feed for change in batch.changes}


class Open(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        self.server = self.lone_node(secured=False, cluster__partitions=32)
        self.client = self.enterContext(starling.Client(self.server.address, timeout=60))

    def run_words(self, *words, **options):
        return self.run_kvcli("-n", self.server.address, "-t", "60s", *words, **options)

    def lines(self, *flags):
        return self.run_words("feed", "read", "--once", *flags).stdout.splitlines()

    def post(self, query="", body=None, status=200):
        answer = exchange(connect(self.server), "POST", f"/v2/feed?timeout=1ms&{query}", body and json.dumps(body))
        self.assertEqual(answer[0], status, answer[1])
        return json.loads(answer[1])

    def test_every_kind_in_every_client(self):
        self.server.call("bucket.set", "jobs", {"items": "atomic"})
        self.client.put("k", "plain", ttl=600)
        self.client.atomic_put("k", "atomic")
        self.client.collection("c").put("k", "item")
        self.client.bucket("jobs").collection("c").put("k", "job")
        self.client.upload("film", io.BytesIO(bytes(9 << 20)))

        found = changes_of(self.client.feed(wait=0, limit=2))
        self.assertEqual(len(found), 5)
        self.assertGreater(found[b"", b"", b"k", False].value.ttl, 500)
        self.assertEqual(found[b"", b"", b"k", True].value.value, b"atomic")
        self.assertEqual(found[b"", b"c", b"k", False].value, b"item")
        self.assertTrue(found[b"jobs", b"c", b"k", True].value.version)
        self.assertEqual(self.client.open(found[b"", b"", b"film", False].value).read(3), bytes(3))
        names = changes_of(self.client.feed(wait=0, bucket="", keys_only=True))
        self.assertEqual([(change.value, change.deleted) for change in names.values()], [(None, False)] * 4)

        self.assertCountEqual([change["values"][0].get("text") for change in self.post()["changes"]],
                              ["plain", "atomic", "item", "job", None])
        self.assertCountEqual(self.lines(), [
            "put\tkey\t\t\tk\tplain", "put\tatomic\t\t\tk\tatomic", "put\titem\t\tc\tk\titem",
            "put\tatomic-item\tjobs\tc\tk\tjob", "put\tkey\t\t\tfilm\t(a large value of 9437184 bytes)"])

    def test_a_write_wakes_a_reader_from_now(self):
        async def follow():
            async with starling.AsyncClient(self.server.address, timeout=60) as client:
                feed = client.feed(from_now=True)
                self.assertEqual((await anext(feed)).changes, [])
                threading.Timer(0.1, self.client.delete, ["k"]).start()
                return (await anext(feed)).changes

        self.client["k"] = "v"
        self.assertEqual(asyncio.run(follow()), [(b"", b"", b"k", False, None, True)])
        self.assertEqual(changes_of(self.client.feed(wait=0.1)), {})

    def test_an_expired_position(self):
        self.server.call("item.mput", "c", [["a", "v"], ["b", "v"]], {})
        position = self.post()["position"]
        (self.root / "position").write_text(position)
        forget_item(self.server, "c", "a")
        self.post(body={"position": position}, status=410)
        self.assertIn("start again", self.run_words("feed", "read", "--position-file", "position", code=1).stderr)
        self.assertEqual(self.lines("--position-file", "position", "--markers"),
                         ["restart", "put\titem\t\tc\tb\tv", "caught up"])

    def test_mistakes_are_explained(self):
        position = self.post()["position"]
        for query, body, advice in [("bucket=b", {"position": position}, "same bucket"),
                                    ("", {"position": position[:40]}, "not from a feed"),
                                    ("", {"position": 7}, "earlier response"),
                                    ("from_now", {"position": position}, "exclude"),
                                    ("position=AA", None, "JSON body"),
                                    ("", {"bucket": "b"}, "query"),
                                    ("bucket=%00", None, "bucket"),
                                    ("consumer=", None, "empty"),
                                    ("consumer=nobody", None, "kvcli feed add nobody")]:
            self.assertIn(advice, self.post(query, body, 400)["message"])

    def test_the_guide(self):
        for command, output in re.findall(r"^\$ kvcli (.*)\n((?:[^$`].*\n)*)", GUIDE, re.M):
            printed = self.run_words(*shlex.split(command)).stdout
            if "feed read" in command:
                self.assertEqual(printed, output)
        example, state = {}, types.SimpleNamespace(position=None, copy={})
        exec(re.search(r"```python\n(.*?)```", GUIDE, re.S)[1], example)
        self.client.bucket("shop").mput({"milk": "1", "rice": "2"})
        example["catch_up"](self.client, state)
        self.client.bucket("shop").delete("milk")
        example["catch_up"](self.client, state)
        self.assertEqual(state.copy, {(b"shop", b"", b"rice", False): b"2"})


class Secured(secured.SecuredTest):
    def test_a_reader_gets_only_its_bucket_and_its_consumer(self):
        node = self.lone_node(cluster__partitions=4)
        login = self.add_user(node, "ann", "--write", "shop")
        self.add_user(node, "bob", "--read", "shop")
        self.kvcli(node, "put", "secret", "v")
        for user in ("ann", "bob"):
            self.kvcli(node, "feed", "add", user, "--user", user)
        client = self.enterContext(starling.Client(node.address, login=str(login.path), timeout=60))
        client.bucket("shop").upload("film", io.BytesIO(bytes(9 << 20)))
        [change] = changes_of(client.feed(bucket="shop", consumer="ann", wait=0)).values()
        self.assertEqual(client.open(change.value).read(3), bytes(3))
        for options in ({}, {"bucket": ""}, {"bucket": "shop", "consumer": "bob"}):
            with self.assertRaisesRegex(starling.Refused, "DENIED"):
                next(client.feed(**options))


if __name__ == "__main__":
    harness.main()
