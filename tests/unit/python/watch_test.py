"""Watches and write sessions of the Python client, against scripted nodes."""

import math
import os
import pickle
import unittest
from unittest import mock

from fake_cluster import LOST, SILENCE, FakeCluster, error
import starling
from starling import _atomic, _watch

MEMBERS = ("a:1", "b:1")
CHANGED = {"value": b"new", "version": 8}


class Watches(unittest.TestCase):
    def watch(self, script, version=7, wait=None):
        cluster = self.cluster = FakeCluster(
            lambda node, method, _: "pong" if method == "ping" else script(node, method), members=MEMBERS)
        self.enterContext(mock.patch("time.monotonic", lambda: cluster.now))
        self.began = cluster.now
        return starling.Watch(cluster.run, cluster.ops, "k", version, wait)

    def asked(self):
        return [node for node, method, _ in self.cluster.requests if method == "atomic.watch"]

    def test_a_node_that_waits_is_neither_dead_nor_slow(self):
        watch = self.watch(lambda _, method: {"version": 7} if method == "atomic.get" else SILENCE, wait=80)
        self.assertEqual((list(watch), self.asked(), self.cluster.closed), ([], ["a:1"] * 2, []))
        self.assertAlmostEqual(self.cluster.now - self.began, 80, delta=0.1)

    def test_a_frozen_node_is_left_within_three_seconds(self):
        watch = self.watch(lambda node, _: CHANGED if node == "b:1" else self.cluster.frozen.add(node) or SILENCE)
        self.assertEqual((next(watch).value, self.cluster.closed), (b"new", ["a:1"]))
        self.assertLess(self.cluster.now - self.began, 3)

    def test_an_outage_is_outlasted_but_never_reported_as_no_change(self):
        for fault in LOST, error("UNAVAILABLE"):
            watch = self.watch(lambda *_: fault if self.cluster.now < self.began + 100 else CHANGED, wait=70)
            self.assertRaises(starling.Refused, next, watch)
            self.assertEqual(next(watch).version, 8)

    def test_lasting_errors_are_raised(self):
        for name in "UNSUPPORTED", "DENIED":
            self.assertRaisesRegex(starling.Refused, name, next, self.watch(lambda *_: error(name)))

    def test_an_unchanged_state_is_not_yielded(self):
        replies = [{"version": 0}, {"version": 7}]
        self.assertFalse(next(self.watch(lambda *_: replies.pop())).found)

    def test_many_watches_retry_at_a_bounded_rate(self):
        self.watch(lambda *_: error("UNAVAILABLE"))
        for _ in range(2000):
            (call,) = next(_watch.next_state(self.cluster.ops, b"k", 7, math.inf))
            self.cluster.dispatcher.start(call, self.cluster.now)
        for second in 1, 2:  # the spread grows during the first
            self.cluster.requests.clear()
            while self.cluster.now < self.began + second:
                self.cluster.tick()
        self.assertLess(len(self.asked()), 5000)

    def test_wrong_arguments(self):
        client = starling.Client("a:1")
        for kind, options in (TypeError, {"version": "7"}), (ValueError, {"version": -1}), (TypeError, {"wait": "1"}):
            self.assertRaises(kind, client.atomic_watch, "k", **options)
        for kind, hold in (TypeError, "1"), (ValueError, -1), (ValueError, math.inf), (ValueError, math.nan):
            self.assertRaises(kind, client.lock, "k", min_hold=hold)


class Sessions(unittest.TestCase):
    def setUp(self):
        self.faults = []
        self.cluster = FakeCluster(lambda *_: self.faults.pop() if self.faults else {"value": 1, "version": 5})

    def last_id(self):
        return self.cluster.requests[-1][2][-1]["request_id"]

    def add(self, request_id=0):
        self.cluster.run(_atomic.add(self.cluster.ops, "k", 1, request_id))
        return self.last_id()

    def session(self):
        return self.add().split(":")[1]

    def test_successive_writes_share_a_session(self):
        _, name, number = self.add().split(":")
        self.assertEqual(self.add(), f"starling-session:{name}:{int(number) + 1}")

    def test_concurrent_writes_do_not(self):
        first = self.session()
        next(_atomic.add(self.cluster.ops, "k", 1))
        self.assertNotEqual(self.session(), first)

    def test_a_fork_has_its_own(self):
        first = self.session()
        if (child := os.fork()) == 0:
            os._exit(self.session() == first)
        self.assertEqual((os.waitpid(child, 0)[1], self.session()), (0, first))

    def test_a_write_in_doubt_keeps_its_session_for_the_callers_retry(self):
        self.faults = [error("DENIED"), LOST]
        with self.assertRaises(starling.InDoubt) as caught:
            self.add()
        doubted = self.last_id()
        self.assertEqual(self.add(pickle.loads(pickle.dumps(caught.exception.request_id))), doubted)
        self.assertNotIn(self.session(), doubted)

    def test_the_callers_id_stays(self):
        for request_id in 7, 2**64 - 1, "order 7", b"\xff":
            self.assertEqual(self.add(request_id), request_id)


if __name__ == "__main__":
    unittest.main()
