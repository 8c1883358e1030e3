"""The change feed in Python, over HTTP and in kvcli, and the examples of its guide."""

import asyncio
import io
import json
import os
import pathlib
import re
import shlex
import subprocess
import threading
import time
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

    def test_a_program_that_fails_gets_its_batch_again(self):
        self.client.mput({f"k{i}": "v" for i in range(300)})
        self.client.collection("c").mput({f"k{i}": "v" for i in range(300)})
        for name, words, count in [("feed", ["feed", "read", "--once"], 600), ("watch", ["item", "watch", "c"], 300)]:
            words += ["--position-file", name]
            crash = f"if test -e {name}.out; then head -n 9 > /dev/null; exit 7; fi; cat > {name}.out"
            self.assertIn("status 7", self.run_words(*words, "--", "sh", "-c", crash, code=7).stderr)
            self.assertIn("cannot be run", self.run_words(*words, "--", "no-such-program", code=1).stderr)
            done = self.run_words(*words, "--count", str(count - 1), "--", "sh", "-c", f"cat >> {name}.out")
            self.assertEqual((len(set((self.root / f"{name}.out").read_text().splitlines())), done.stderr), (count, ""))

    def test_a_program_that_outlives_kvcli_keeps_out_the_next_run(self):
        self.client.put("k", "v")
        words = ["feed", "read", "--once", "--position-file", "p", "--"]
        os.mkfifo(self.root / "go on")
        self.run_words(*words, "sh", "-c", "exec > /dev/null 2>&1; kill -9 $PPID; cat 'go on'", code=-9)
        self.assertIn("in use", self.run_words(*words, "cat", code=1).stderr)
        (self.root / "go on").write_text("")
        self.assertIn("k", self.wait_until(lambda: self.run_words(*words, "cat").stdout, tolerate=AssertionError))

    def test_a_program_that_fails_at_once_does_not_move_now(self):
        for words in ["feed", "read"], ["item", "watch", "c"]:
            words += ["--from-now", "--markers", "--count", "1", "--position-file", words[0], "--"]
            self.run_words(*words, "false", code=1)
            self.client.collection("c").put("after " + words[0], "v")
            self.assertIn("after " + words[0], self.run_words(*words, "cat").stdout)

    def test_a_consumer_does_not_confirm_positions_that_are_only_printed(self):
        self.run_words("feed", "add", "index")
        words = ["feed", "read", "--consumer", "index", "--positions"]
        self.assertIn("--once", self.run_words(*words, code=2).stderr)
        position = self.run_words(*words, "--once").stdout.split()[-1]
        self.client.put("k", "v")

        def backlog():
            return json.loads(self.run_words("-f", "json", "feed", "list").stdout)["links"][0]["lag_bytes"]

        self.run_words(*words, "--once", "--position", position)
        self.wait_until(lambda: backlog() > 0)
        position = self.run_words(*words, "--once", "--position", position).stdout.split()[-1]
        harness.elapse(3, "a confirmation would have been sent by now")
        self.assertGreater(backlog(), 0)
        self.run_words(*words, "--once", "--position", position)
        self.wait_until(lambda: backlog() == 0)

    def test_a_pipe_gets_a_warning_or_the_positions(self):
        self.client.collection("c").put("old", "v")
        for words in ["feed", "read", "--once"], ["item", "watch", "c", "--count", "1"]:
            self.assertIn("-- PROGRAM", self.run_words(*words, "--position-file", words[0]).stderr)
            filtered = self.run_words(*words, "--position-file", words[0] + ".filtered", "--", "cat")
            self.assertIn("v", filtered.stdout.split())
            self.assertEqual(filtered.stderr.count("pipefail"), 1)
            first = self.run_words(*words, "--positions")
            self.assertEqual(first.stderr, "")
            self.client.collection("c").put(words[0], "v")
            later = self.run_words(*words, "--position", first.stdout.split()[-1]).stdout
            self.assertNotIn("old" if words[0] == "feed" else first.stdout.split()[0], later.split())
            self.assertTrue(later)

    def test_workers_share_a_consumer(self):
        def listed():
            return json.loads(self.run_words("-f", "json", "feed", "list").stdout)["links"][0]

        def keys_of(worker):
            feed = self.client.feed(consumer="search", bucket="docs", worker=worker, workers=3, wait=0)
            return [change.key for batch in feed for change in batch.changes]

        self.client.bucket("docs").mput({f"k{i}": "v" for i in range(300)})
        self.run_words("-b", "docs", "feed", "add", "search")
        self.wait_until(lambda: listed()["state"] == "absent")
        keys = keys_of(0) + keys_of(1)
        self.wait_until(lambda: "nobody reads 10 of its 32 partitions" in listed()["problem"])
        self.assertCountEqual(keys + keys_of(2), [b"k%d" % i for i in range(300)])
        self.wait_until(lambda: listed()["state"] == "running")
        self.assertRegex(self.run_words("feed", "list").stdout, r"search +feed +running .* s ago +- +docs")
        for query, advice in [("consumer=search", "other buckets"), ("worker=1", "both"), ("workers=2", "both"),
                              ("worker=2&workers=2", "from 0"), ("worker=0&workers=33", "32 partitions")]:
            self.assertIn(advice, self.post(query, None, 400)["message"])

    def test_a_token_stands_for_the_position(self):
        batch = self.post()
        position = batch["position"]
        for key in range(40):
            self.client.put(str(key), "v", ttl=0.001 if key == 39 else None)
            batch = self.post(body={"token": batch["token"]})
            self.assertEqual([change["key"] for change in batch["changes"]], [str(key)])
            position = position * batch.get("appends", False) + batch["position"]
        self.assertTrue(batch["changes"][0]["expired"])
        self.assertFalse(any(change["found"] for change in self.post(body={"position": position})["changes"]))
        self.assertEqual(self.post("bucket=other", {"token": batch["token"]}),
                         {"changes": [], "position": "", "more": True, "appends": True})

        feed = self.client.feed(position=None, wait=0)
        self.assertEqual(sum(not change.deleted for change in changes_of(feed).values()), 39)
        self.server.stop()
        self.server.start("ready:")
        self.client.put("later", "v")
        self.assertEqual([change.key for change in changes_of(feed).values() if not change.deleted], [b"later"])

    def test_the_readers_of_a_client_that_has_gone_end(self):
        def waiting():
            metrics = exchange(connect(self.server), "GET", "/metrics")[1]
            return int(re.search(rb"^starling_watches\S* (\d+)", metrics, re.M)[1])

        body = json.dumps({"position": self.post()["position"]})
        connections = [connect(self.server) for _ in range(5)]
        for connection in connections:
            connection.request("POST", "/v2/feed?timeout=60s", body)
        head = f"POST /v2/feed?timeout=60s HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n"
        connections[0].sock.sendall((head + body).encode())
        reader = subprocess.Popen([secured.KVCLI, "-n", self.server.address, "-t", "30s", "feed", "read"])
        self.wait_until(lambda: waiting() == 6)
        reader.kill()
        reader.wait()
        for connection in connections:
            connection.close()
        began = time.monotonic()
        harness.elapse(1.5, "the pipelined request begins when the first has ended")
        self.wait_until(lambda: waiting() == 0)
        self.assertLess(time.monotonic() - began, 20)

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
        self.kvcli(node, "feed", "add", "bob")  # keeps the owner
        for options in ({}, {"bucket": ""}, {"bucket": "shop", "consumer": "bob"}):
            with self.assertRaisesRegex(starling.Refused, "DENIED"):
                next(client.feed(**options))
        self.assertIn("bob owns the feed's consumer 'bob'", self.kvcli(node, "user", "remove", "bob").stderr)

        began = time.monotonic()
        threading.Timer(1, self.kvcli, (node, "user", "revoke", "ann", "--write", "shop")).start()
        with self.assertRaisesRegex(starling.Refused, "DENIED"):
            changes_of(client.feed(bucket="shop", from_now=True, wait=25))
        self.assertLess(time.monotonic() - began, 15)


if __name__ == "__main__":
    harness.main()
