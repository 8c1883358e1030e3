"""Expiry, overwrite, atomic keys and locks in the Python client, against scripted nodes."""

import datetime
import math
import unittest
import unittest.mock

from fake_cluster import LOST, FakeCluster, error
import starling
from starling import _atomic
from starling._values import Replace


def plain_node(**read):
    return FakeCluster(lambda _, method, params: {"values": [b"v"], "context": b"c", **read} if method == "kv.get"
                       else {"siblings": 1})


def last_options(cluster):
    return cluster.requests[-1][2][-1]


class PlainKeys(unittest.TestCase):
    def test_a_ttl_is_seconds_a_timedelta_or_infinite(self):
        cluster = plain_node()
        for ttl, sent in (1.5, 1500), (1e-9, 1), (datetime.timedelta(minutes=1), 60_000), (math.inf, 0):
            cluster.run(cluster.ops.with_options(ttl=ttl).put("k", "v", None))
            self.assertEqual(last_options(cluster)["ttl_ms"], sent)
        for ttl, kind in (0, ValueError), (-1, ValueError), (1e30, ValueError), ("10", TypeError), (True, TypeError):
            self.assertRaises(kind, cluster.ops.with_options, ttl=ttl)

    def test_an_overwrite_is_one_request(self):
        cluster = plain_node()
        cluster.run(cluster.ops.with_options(replace=True).put("k", "v", Replace.CURRENT))
        self.assertEqual((len(cluster.requests), last_options(cluster)["replace"]), (1, True))
        self.assertRaises(ValueError, cluster.ops.for_write, b"context", replace=True)

    def test_a_write_in_doubt_is_repeated_with_its_id_and_context(self):
        for name, params, options in ("put", ["v"], {"replace": True}), ("delete", [], {}), ("touch", [5], {}):
            answer = error("IN_DOUBT")
            cluster = FakeCluster(lambda _, method, __: {"values": [b"v"], "context": b"c"} if method == "kv.get"
                                  else answer)
            client = starling.Client("a:1")
            client._run = cluster.run
            with self.assertRaises(starling.InDoubt) as caught:
                getattr(client, name)("k", *params, **options)
            first, answer = last_options(cluster), {"siblings": 1, "found": True}
            if name != "touch":
                options["seen"] = caught.exception.context
            getattr(client, name)("k", *params, request_id=caught.exception.request_id, **options)
            for option in "request_id", "context", "replace":
                self.assertEqual(last_options(cluster).get(option), first.get(option))

    def test_a_wrong_level_is_sent_only_under_its_own_name(self):
        cluster = plain_node()
        cluster.run(cluster.ops.with_options(w="2").put("k", "v", Replace.CURRENT))
        self.assertEqual((cluster.requests[0][2][-1]["for_write"], last_options(cluster)["w"]), (True, "2"))

    def test_a_delete_takes_no_default_for_values(self):
        cluster = plain_node()
        cluster.run(cluster.ops.with_options(replace=True, ttl=1).delete("k", Replace.CURRENT))
        self.assertFalse({"replace", "ttl_ms"} & set(last_options(cluster)))

    def test_an_older_node_gets_no_option_that_it_would_ignore(self):
        cluster = plain_node()
        cluster.features = []
        for options in {"ttl": 1}, {"replace": True}:
            with self.assertRaisesRegex(starling.Refused, "upgrade"):
                cluster.run(cluster.ops.with_options(**options).put("k", "v", None))
        self.assertEqual(cluster.requests, [])

    def test_an_update_keeps_the_deadline_however_long_its_change_takes(self):
        for read, ttl, sent in ({"ttl_ms": 700}, None, 500), ({}, None, 0), ({"ttl_ms": 700}, 9, 9000):
            cluster = plain_node(**read)
            with unittest.mock.patch("time.monotonic", side_effect=[1.0, 1.2]):
                cluster.run(cluster.ops.with_options(ttl=ttl).update("k", bytes.upper, None))
            self.assertEqual(last_options(cluster)["ttl_ms"], sent)

    def test_a_reading_is_still_a_pair(self):
        cluster = plain_node(ttl_ms=700)
        reading = cluster.run(cluster.ops.read("k"))
        self.assertEqual((tuple(reading), reading.ttl), (((b"v",), b"c"), 0.7))


class Retries(unittest.TestCase):
    def test_a_plain_write_states_its_age_to_nodes_that_take_it(self):
        for features, ages in ((["kv.touch"], [False, False]), (["kv.touch", "kv.retry_age"], [False, True])):
            for write in (lambda ops: ops.put("k", "v", None), lambda ops: ops.touch("k", 1)):
                replies = [{"siblings": 1, "found": True}, LOST]
                cluster = FakeCluster(lambda *_: replies.pop())
                cluster.features = features
                cluster.run(write(cluster.ops))
                self.assertEqual(["retry_age_ms" in params[-1] for _, _, params in cluster.requests], ages)

    def test_a_repeated_put_states_the_age_of_the_first_call(self):
        replies = [{"siblings": 1}, error("DENIED"), LOST]
        cluster = FakeCluster(lambda *_: replies.pop())
        cluster.features = ["kv.retry_age"]
        with self.assertRaises(starling.InDoubt) as caught:
            cluster.run(cluster.ops.put("k", "v", None))
        cluster.now += 60
        cluster.run(cluster.ops.put("k", "v", None, caught.exception.request_id))
        self.assertEqual(cluster.requests[-1][2][-1]["retry_age_ms"] // 1000, 60)


class AtomicKeys(unittest.TestCase):
    def test_a_retry_has_the_same_request_id(self):
        replies = [{"value": 1, "version": 5}, LOST]
        cluster = FakeCluster(lambda *_: replies.pop())
        self.assertEqual(cluster.run(_atomic.add(cluster.ops, "k", 1)), (1, 5, None))
        first, second = (params[-1]["request_id"] for _, _, params in cluster.requests)
        self.assertEqual(first, second)

    def test_a_retry_states_its_age_also_in_a_later_call(self):
        replies = [{"value": 1, "version": 5}, error("DENIED"), LOST]
        cluster = FakeCluster(lambda *_: replies.pop())
        with self.assertRaises(starling.InDoubt) as caught:
            cluster.run(_atomic.add(cluster.ops, "k", 1))
        cluster.now += 60
        cluster.run(_atomic.add(cluster.ops, "k", 1, caught.exception.request_id))
        first, second, third = (params[-1].get("retry_age_ms") for _, _, params in cluster.requests)
        self.assertEqual((first, second // 1000, third // 1000), (None, 0, 60))

    def test_a_repeated_call_stays_in_doubt_when_it_is_refused(self):
        replies = [error("DENIED"), error("DENIED"), LOST]
        cluster = FakeCluster(lambda *_: replies.pop())
        request_id = 7
        for _ in range(2):
            with self.assertRaises(starling.InDoubt) as caught:
                cluster.run(_atomic.add(cluster.ops, "k", 1, request_id))
            request_id = caught.exception.request_id
        self.assertEqual((request_id, replies), (7, []))

    def test_the_failed_condition_of_a_retry_settles_the_doubt(self):
        replies = [{"applied": False, "version": 5, "value": b"theirs"}, LOST] * 2
        cluster = FakeCluster(lambda *_: replies.pop())
        self.assertFalse(cluster.run(_atomic.put(cluster.ops, "k", "ours", if_version=4)))
        self.assertFalse(cluster.run(_atomic.put(cluster.ops, "k", "ours", if_absent=True)))

    def test_a_failed_condition_is_false_and_has_the_present_value(self):
        cluster = FakeCluster(lambda *_: {"applied": False, "version": 5, "value": b"theirs"})
        result = cluster.run(_atomic.put(cluster.ops, "k", "ours", if_version=0))
        self.assertEqual((bool(result), result.value, last_options(cluster)["if_version"]), (False, b"theirs", 0))


class Locks(unittest.TestCase):
    def setUp(self):
        self.value, self.version, self.writes = None, 0, 0
        self.doubt_next, self.doubted = False, None
        self.cluster = FakeCluster(self.register)
        self.enterContext(unittest.mock.patch("time.monotonic", lambda: self.cluster.now))

    def register(self, _, method, params):
        """Answers like a node without watch and queue."""
        if method == "ping":
            return "pong"
        if method == "atomic.watch" or {"queue_ms", "if_value"} & set(params[-1]):
            return error("UNSUPPORTED" if method == "atomic.watch" else "INVALID")
        applied = method != "atomic.get" and params[-1]["if_version"] == self.version
        if applied:
            self.writes += 1
            self.value, self.version = (params[1], self.writes) if method == "atomic.put" else (None, 0)
            if self.doubt_next:
                self.doubt_next, self.doubted = False, params[-1]["request_id"]
        if params[-1].get("request_id", 0) == self.doubted:
            return error("IN_DOUBT")
        return {"value": self.value, "version": self.version, "applied": None if method == "atomic.get" else applied}

    def lock(self, wait=0):
        return starling.Lock(self.cluster.run, self.cluster.ops.with_options(ttl=30), "job", wait)

    def test_a_second_holder_waits_and_gets_a_higher_token(self):
        with self.lock() as first:
            token, began = first.token, self.cluster.now
            with self.assertRaisesRegex(starling.LockError, "LOCK_BUSY"), self.lock(wait=2):
                pass
            self.assertAlmostEqual(self.cluster.now - began, 2)
        with self.lock() as second:
            self.assertGreater(second.token, token)

    def test_an_acquisition_in_doubt_is_settled_by_the_owner_id(self):
        self.doubt_next = True
        lock = self.lock()
        self.assertTrue(lock.acquire())
        self.assertEqual(lock.time_left, 30)

    def test_a_renewal_in_doubt_does_not_prevent_the_release(self):
        with self.lock() as lock:
            self.doubt_next = True
            self.assertRaises(starling.InDoubt, lock.renew)
        self.assertIsNone(self.value)

    def test_a_lost_lease_is_reported_and_the_next_holder_keeps_the_lock(self):
        with self.assertRaisesRegex(starling.LockError, "LOCK_LOST"), self.lock():
            self.cluster.now += 31
            self.value, self.version = b"next", 9
        self.assertEqual(self.value, b"next")


if __name__ == "__main__":
    unittest.main()
