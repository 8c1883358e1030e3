"""An argument of a plausible wrong type works, or raises TypeError before anything is sent."""

import asyncio
import codecs
import datetime
import io
import pathlib
import unittest
import uuid
from typing import Any

from fake_cluster import FakeCluster

import starling
from starling._arguments import check_ttl, to_seconds
from starling._node import parse_addresses


async def coroutine_function(*_: object) -> bytes:
    return b""


WRONG = [
    lambda c: c.mget("abc"),
    lambda c: c.mdelete("abc"),
    lambda c: c.mdelete(b""),
    lambda c: c.mdelete(["a", 1]),
    lambda c: c.mput([("a", "1")]),
    lambda c: c.mput({"a": "1", "b": None}),
    lambda c: c.mput({"a": "1"}, seen=starling.Value(b"", b"context")),
    lambda c: c.get(["a"]),
    lambda c: c.get(uuid.uuid4()),
    lambda c: c.get("k", r=True),
    lambda c: c.get("k", timeout="5"),
    lambda c: c.get("k", timeout="5 minutes"),
    lambda c: c.put("k", {"a": 1}),
    lambda c: c.put("k", io.BytesIO()),
    lambda c: c.put("k", "v", seen="old value"),
    lambda c: c.put("k", "v", w=2.0),
    lambda c: c.put("k", "v", sloppy="false"),
    lambda c: c.put("k", "v", request_id=uuid.uuid4()),
    lambda c: c.delete("k", seen=False),
    lambda c: c.update("k", "new value"),
    lambda c: c.update("k", coroutine_function),
    lambda c: c.update("k", bytes, merge=True),
    lambda c: c.upload("k", io.StringIO("text")),
    lambda c: c.upload("k", codecs.getreader("utf-8")(io.BytesIO()), seen=None),
    lambda c: c.upload("k", pathlib.Path("film.mp4")),
    lambda c: c.upload("k", {"a": "1"}),
    lambda c: c.upload("k", starling.Siblings([b"a", b"b"])),
    lambda c: c.upload("k", b"v", seen="old value"),
    lambda c: c.upload("k", b"v", go_on=starling.Reached(0, b"token")),
    lambda c: c.upload("k", b"v", progress=True),
    lambda c: c.upload("k", b"v", progress=coroutine_function),
    lambda c: c.atomic_put("k", "v", keep_ttl="no"),
    lambda c: c.atomic_put("k", "v", if_version=True),
    lambda c: c.atomic_delete("k", if_version="7"),
    lambda c: c.open(None),
    lambda c: c.keys(("a", "b")),
    lambda c: c.items(cursor=0),
    lambda c: c.bucket(7),
    lambda c: c.bucket("b", timeout="5"),
    lambda c: c.call(["ping"]),
    lambda c: type(c)("db", 4701),
    lambda c: type(c)(("db", 4701)),
    lambda c: type(c)(b"db:4701"),
    lambda c: type(c)(None),
    lambda c: type(c)("db", timeout="5"),
    lambda c: type(c)("db", attempt_timeout=None),
    lambda c: type(c)("db", name=7),
]


class Arguments(unittest.TestCase):
    def setUp(self) -> None:
        async def run(steps: Any) -> Any:
            return self.cluster.run(steps)

        self.cluster = FakeCluster(lambda *_: {"siblings": 1})
        self.plain, self.asynchronous = starling.Client("a:1"), starling.AsyncClient("a:1")
        self.plain._run, self.asynchronous._run = self.cluster.run, run

    def test_wrong_types_raise_before_any_request(self) -> None:
        for call in WRONG:
            with self.subTest(line=call.__code__.co_firstlineno):
                self.assertRaises(TypeError, call, self.plain)
                self.assertRaises(TypeError, lambda: asyncio.run(call(self.asynchronous)))
                self.assertEqual(self.cluster.requests, [])

    def test_addresses_may_be_a_list_but_not_an_empty_one(self) -> None:
        self.assertEqual(starling.Client(["a:1", "b:2"])._sessions._cluster.seeds, [("a", 1), ("b", 2)])
        self.assertRaisesRegex(ValueError, "empty", starling.Client, [])

    def test_seen_of_a_batch_matches_str_keys_with_bytes(self) -> None:
        self.plain.mput({"a": "1"}, seen={b"a": starling.Value(b"0", b"context")})
        self.assertEqual(self.cluster.requests[0][2][-1]["context"], b"context")

    def test_a_file_with_an_async_read_is_uploaded(self) -> None:
        class File:
            pieces = [b"", b"b", b"a"]

            async def read(self, _: int) -> bytes:
                return self.pieces.pop()

        self.assertRaises(TypeError, self.plain.upload, "k", File())
        asyncio.run(self.asynchronous.upload("k", File(), seen=None, timeout=float("inf")))
        self.assertEqual(self.cluster.requests[0][2][1], b"ab")


class Spellings(unittest.TestCase):
    def test_durations_are_written_as_in_settings(self) -> None:
        for text, seconds in ("500ms", 0.5), ("1h30m", 5400), ("7d", 604_800), (datetime.timedelta(minutes=1), 60):
            self.assertEqual(to_seconds("ttl", text), seconds)
        for text in "", "5", "30m1h", "1.5s", "-1s":
            self.assertRaisesRegex(TypeError, f"not {text!r}", to_seconds, "ttl", text)
        self.assertEqual(check_ttl("never"), 0)

    def test_addresses_are_written_as_in_settings(self) -> None:
        self.assertEqual(parse_addresses("db-1, db-2:5000,[::1]"), [("db-1", 4701), ("db-2", 5000), ("::1", 4701)])


if __name__ == "__main__":
    unittest.main()
