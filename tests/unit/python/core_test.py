"""The core of the Python client, without I/O: routing, retries and outcomes."""

import os
import pathlib
import pickle
import re
import unittest

from fake_cluster import LOST, SILENCE, FakeCluster, error

import msgpack
import starling
from starling import _atomic, _errors, _node, _placement, _protocol, _values
from starling._operations import Scan, key_of
from starling._values import found_of

DOCS = pathlib.Path(__file__).resolve().parent.parent.parent.parent / "docs"
CURRENT = _values.Replace.CURRENT
FOUND = {"found": True, "values": [b"v"], "context": b"seen"}
WRITTEN = {"siblings": 1, "context": b"new"}


def option(params, name):
    return params[-1].get(name)


def scripted(*replies):
    """Returns a script that gives these replies in order."""
    left = list(replies)
    return lambda *_: left.pop(0)


class Routing(unittest.TestCase):
    def test_key_goes_to_its_first_replica(self):
        cluster = FakeCluster(lambda *_: FOUND, members=("b:1", "a:1"))
        for _ in range(3):
            cluster.run(cluster.ops.get("k", None))
        self.assertEqual(cluster.requests[-1][0], "b:1")

    def test_dead_replica_is_skipped(self):
        cluster = FakeCluster(lambda *_: FOUND, members=("b:1", "c:1"))
        cluster.dead = {"b:1"}
        for _ in range(4):
            cluster.run(cluster.ops.get("k", None))
        self.assertEqual(cluster.requests[-1][0], "c:1")

    def test_node_of_another_cluster_is_skipped(self):
        cluster = FakeCluster(lambda *_: FOUND, members=("b:1", "a:1"))
        cluster.clusters["b:1"] = "another"
        for _ in range(5):
            cluster.run(cluster.ops.get("k", None))
        self.assertEqual({address for address, *_ in cluster.requests}, {"a:1"})

    def restarted_cluster(self, seeds):
        """Returns a cluster of three that the client has used, with all connections broken."""
        cluster = FakeCluster(lambda *_: FOUND, seeds=seeds, members=("a:1", "b:1", "c:1"))
        cluster.run(cluster.ops.get("k", None))
        while cluster.open:
            cluster.dispatcher.disconnected(cluster.open.pop(), "it hung up", cluster.now)
        cluster.now += 1
        cluster.requests.clear()
        return cluster

    def test_seed_that_has_founded_another_cluster_is_skipped(self):
        for seeds in ("a:1",), ("a:1", "b:1", "c:1"):
            cluster = self.restarted_cluster(seeds)
            cluster.clusters["a:1"] = "another"
            for _ in range(5):
                cluster.run(cluster.ops.get("k", None))
                cluster.now += 5
            self.assertNotIn("a:1", {address for address, *_ in cluster.requests})

    def test_outage_does_not_move_the_client_to_the_cluster_of_one_seed(self):
        cluster = self.restarted_cluster(("a:1", "b:1", "c:1"))
        cluster.clusters["a:1"], cluster.dead = "another", {"b:1", "c:1"}
        with self.assertRaisesRegex(starling.Refused, "another cluster"):
            cluster.run(cluster.ops.get("k", None))

    def test_client_follows_a_cluster_that_was_created_anew(self):
        for seeds in ("a:1",), ("a:1", "b:1", "c:1"):
            cluster = self.restarted_cluster(seeds)
            cluster.cluster, cluster.dead = "new", {"c:1"}
            with self.assertLogs("starling", "WARNING"):
                self.assertEqual(cluster.run(cluster.ops.get("k", None)), b"v")

    def test_connects_only_to_the_nodes_it_needs(self):
        members = [f"n{i}:1" for i in range(30)]
        cluster = FakeCluster(lambda *_: FOUND, seeds=members[::-1], members=members)
        for _ in range(5):
            cluster.run(cluster.ops.get("k", None))
        self.assertEqual(set(map(str, cluster.open)), {"n29:1", "n0:1"})

    def test_frozen_and_dead_seeds_barely_delay_the_first_call(self):
        cluster = FakeCluster(lambda *_: FOUND, seeds=("a:1", "b:1", "c:1"))
        cluster.frozen, cluster.dead = {"a:1"}, {"b:1"}
        self.assertEqual(cluster.run(cluster.ops.with_options(timeout=0.2).get("k", None)), b"v")

    def test_cancelled_call_counts_against_its_node_and_is_not_retried(self):
        cluster = FakeCluster(lambda *_: SILENCE, members=("a:1", "b:1"))
        [call] = next(cluster.ops.put("k", "v", None))
        cluster.dispatcher.start(call, cluster.now)
        cluster.apply_effects()
        call.cancelled = True
        for _ in range(100):
            cluster.tick()
        self.assertEqual((cluster.closed, len(cluster.requests)), (["a:1"], 1))

    def test_slow_replica_is_avoided_until_it_has_recovered(self):
        def script(address, *_):
            cluster.now += latencies[address]
            return WRITTEN

        def coordinators():
            for _ in range(10):
                cluster.run(cluster.ops.put("k", "v", None))
            return {address for address, *_ in cluster.requests[-8:]}

        latencies = {"a:1": 1.0, "b:1": 0.002}
        cluster = FakeCluster(script, members=("a:1", "b:1"))
        self.assertEqual(coordinators(), {"b:1"})
        latencies["a:1"] = 0.01
        cluster.now += 10
        self.assertEqual(coordinators(), {"a:1"})

    def test_older_ring_is_ignored(self):
        ring = _placement.Ring()
        members = [{"id": "1", "client": "a:1"}, {"id": "2", "client": "b:1"}]
        ring = ring.updated({"cluster_id": "c", "epoch": 2, "members": members, "assignment": [[1]]})
        ring = ring.updated({"cluster_id": "c", "epoch": 1, "members": members, "assignment": [[0]]})
        self.assertEqual(ring.replicas_of(7)[0].id, "2")
        ring = ring.updated({"cluster_id": "another", "epoch": 1, "members": members, "assignment": [[0]]})
        self.assertEqual(ring.replicas_of(7)[0].id, "1")

    def test_new_ring_applies_while_the_connections_stay(self):
        cluster = FakeCluster(lambda *_: FOUND, members=("a:1", "b:1"))
        for members in (("a:1", "b:1"), ("b:1", "a:1")) * 2:
            cluster.members = members
            cluster.now += 60
            for _ in range(3):  # to fetch the ring, to connect, and to use both
                cluster.run(cluster.ops.get("k", None))
            self.assertEqual(cluster.requests[-1][0], members[0])

    def test_address_parsing(self):
        right = {"db:1": ("db", 1), "[::1]:2": ("::1", 2), "db": ("db", 4701), "[::1]": ("::1", 4701)}
        self.assertEqual({text: _node.parse_address(text) for text in right}, right)
        for text in ("", ":1", "db:", "db:x", "db:0", "db:65536", "::1", "db:²"):
            with self.assertRaisesRegex(ValueError, "HOST:PORT"):
                _node.parse_address(text)


class Outcomes(unittest.TestCase):
    def test_read_fails_over_after_a_disconnect(self):
        cluster = FakeCluster(scripted(LOST, FOUND), seeds=("a:1", "b:1"))
        self.assertEqual(cluster.run(cluster.ops.get("k", None)), b"v")
        self.assertEqual([address for address, *_ in cluster.requests], ["a:1", "b:1"])

    def test_write_is_retried_with_the_same_request_id(self):
        cluster = FakeCluster(scripted(LOST, error("IN_DOUBT", acked=["x"]), WRITTEN), seeds=("a:1", "b:1"))
        self.assertEqual(cluster.run(cluster.ops.put("k", "v", None)).siblings, 1)
        self.assertEqual(len({option(params, "request_id") for _, _, params in cluster.requests}), 1)

    def test_each_retry_is_logged_with_the_error_before_it(self):
        cluster = FakeCluster(scripted(WRITTEN, error("OVERLOADED"), error("IN_DOUBT"), WRITTEN))
        with self.assertLogs("starling", "DEBUG") as logged:
            for _ in range(2):
                cluster.run(cluster.ops.put("k", "v", None))
        self.assertEqual([(record.method, type(record.error)) for record in logged.records],
                         [("kv.put", starling.Refused), ("kv.put", starling.InDoubt)])

    def test_write_in_doubt_stays_in_doubt(self):
        cluster = FakeCluster(scripted(error("IN_DOUBT", "1 of 2", acked=["x"]), error("DENIED", "no")))
        with self.assertRaises(starling.InDoubt) as failed:
            cluster.run(cluster.ops.put("k", "v", b"seen"))
        doubt = failed.exception
        self.assertEqual((doubt.name, doubt.code, doubt.retryable, doubt.acked), ("IN_DOUBT", 9, False, ("x",)))
        self.assertEqual((doubt.context, doubt.request_id), (b"seen", option(cluster.requests[0][2], "request_id")))
        self.assertIn("These nodes have it: x.", str(doubt))

    def test_invalid_request_is_not_retried(self):
        cluster = FakeCluster(scripted(error("INVALID", "r must be from 1 to 16", code=1, retryable=False)))
        with self.assertRaises(starling.Refused) as failed:
            cluster.run(cluster.ops.get("k", None))
        self.assertEqual(str(failed.exception), "INVALID: r must be from 1 to 16. Nothing happened.")

    def test_retryable_error_is_retried_until_the_deadline(self):
        cluster = FakeCluster(lambda *_: error("UNAVAILABLE", "1 of 3 replicas can be reached"))
        began = cluster.now
        with self.assertRaises(starling.Refused) as failed:
            cluster.run(cluster.ops.with_options(timeout=2.0).put("k", "v", None))
        self.assertTrue(failed.exception.retryable)
        self.assertGreater(len(cluster.requests), 8)
        self.assertLess(cluster.now - began, 2.1)

    def test_silent_node_is_disconnected(self):
        cluster = FakeCluster(lambda address, *_: SILENCE if address == "a:1" else FOUND, seeds=("a:1", "b:1"))
        for _ in range(3):
            self.assertEqual(cluster.run(cluster.ops.get("k", None)), b"v")
            cluster.now += 1
        self.assertEqual(cluster.closed, ["a:1"])

    def test_late_answer_to_a_write_is_not_taken_for_that_to_its_retry(self):
        cluster = FakeCluster(lambda *_: SILENCE)
        [call] = next(_atomic.put(cluster.ops, "k", "ours", if_absent=True))
        cluster.dispatcher.start(call, cluster.now)
        cluster.apply_effects()
        [node] = cluster.open
        cluster.dispatcher.received(node, msgpack.packb([1, 999, None, None]), cluster.now + 0.01)  # it is not silent
        while len(cluster.requests) < 2:
            cluster.tick()
        self.assertEqual(cluster.closed, [])
        cluster.dispatcher.received(node, msgpack.packb([1, 1, None, {"applied": False, "version": 5}]), cluster.now)
        self.assertFalse(call.done)

    def test_slowly_arriving_response_does_not_time_out(self):
        cluster = FakeCluster(lambda *_: SILENCE)
        steps = cluster.ops.with_options(timeout=60.0).get("k", None)
        [call] = next(steps)
        cluster.dispatcher.start(call, cluster.now)
        cluster.apply_effects()
        [node] = cluster.open
        answer = msgpack.packb([1, 1, None, {**FOUND, "values": [b"v" * 100]}])
        for byte in answer:
            cluster.now += 0.1
            cluster.dispatcher.received(node, bytes([byte]), cluster.now)
            cluster.dispatcher.tick(cluster.now)
        self.assertEqual((call.done, call.tried), (True, []))

    def test_http_is_detected_only_at_the_start_of_a_connection(self):
        responses = _protocol.Responses()
        with self.assertRaisesRegex(ValueError, "listen.client"):
            responses.feed(b"HTTP/1.1 400 Bad Request")
        message = msgpack.packb([1, 1, None, {**FOUND, "values": [b"HTTP/1.1 200 OK"]}])
        at = message.index(b"HTTP/")
        self.assertEqual(responses.feed(message[:at]), [])
        self.assertEqual(responses.feed(message[at:])[0].result["values"], [b"HTTP/1.1 200 OK"])

    def test_raw_calls_prefer_a_seed(self):
        cluster = FakeCluster(lambda _, method, __: "pong" if method == "ping" else FOUND, members=("b:1", "a:1"))
        for _ in range(3):
            cluster.run(cluster.ops.get("k", None) if not cluster.requests else cluster.ops.call("ping", ()))
        self.assertEqual({address for address, method, _ in cluster.requests if method == "ping"}, {"a:1"})
        cluster.dead = {"a:1"}
        [seed] = [node for node in cluster.open if str(node) == "a:1"]
        cluster.open.discard(seed)
        cluster.dispatcher.disconnected(seed, "it has left", cluster.now)
        self.assertEqual(cluster.run(cluster.ops.call("ping", ())), "pong")
        self.assertEqual(cluster.requests[-1][0], "b:1")

    def test_ring_change_is_sent_once(self):
        cluster = FakeCluster(lambda *_: LOST, seeds=("a:1", "b:1"))
        with self.assertRaises(starling.InDoubt):
            cluster.run(cluster.ops.call("cluster.join", ("n4",)))
        self.assertEqual(len(cluster.requests), 1)

    def test_garbage_only_breaks_the_connection(self):
        for noise in (b"HTTP/1.1 400 Bad Request\r\n\r\n", b"\xc1", msgpack.packb([1, 2]), msgpack.packb({})):
            cluster = FakeCluster(lambda *_: FOUND, seeds=("a:1",))
            cluster.run(cluster.ops.get("k", None))
            [node] = cluster.open
            cluster.dispatcher.received(node, noise, cluster.now)
            cluster.apply_effects()
            self.assertEqual(cluster.open, set())
            self.assertEqual(cluster.run(cluster.ops.get("k", None)), b"v")

    def test_result_of_the_wrong_shape_is_malformed(self):
        for answer in (None, 7, {}, {"values": 1, "context": b""}, {"values": [7], "context": b""}):
            cluster = FakeCluster(lambda *_, answer=answer: answer)
            with self.assertRaisesRegex(starling.Refused, "MALFORMED: .*version\\? Nothing happened"):
                cluster.run(cluster.ops.get("k", None))


class Operations(unittest.TestCase):
    def test_get_decodes_like_read(self):
        for more in ({}, {"ttl_ms": 1500}, {"item_version": 7}, {"values": []}, {"values": [b"a", b"b"]},
                     {"values": ["text"]}, {"context": "text"}, {"large": [{"size": 9, "read": b"handle"}]}):
            cluster = FakeCluster(lambda *_: {**FOUND, **more})
            found, read = cluster.run(cluster.ops.get("k", None)), found_of(cluster.run(cluster.ops.read("k")))
            self.assertEqual(*[(type(one), one, one and vars(one)) for one in (found, read)])

    def test_put_reads_the_context_first(self):
        cluster = FakeCluster(scripted(FOUND, WRITTEN))
        cluster.run(cluster.ops.put("k", "w", CURRENT))
        self.assertEqual([method for _, method, _ in cluster.requests], ["kv.get", "kv.put"])
        self.assertEqual(option(cluster.requests[1][2], "context"), b"seen")

    def test_delete_reads_the_context_first(self):
        cluster = FakeCluster(scripted(FOUND, {"siblings": 0}))
        cluster.run(cluster.ops.delete("k", CURRENT))
        self.assertEqual(option(cluster.requests[1][2], "context"), b"seen")
        cluster = FakeCluster(scripted({"values": [], "context": b"c"}))
        self.assertEqual(cluster.run(cluster.ops.delete("k", CURRENT)).siblings, 0)
        cluster = FakeCluster(scripted({"values": [], "context": b"c"}))
        with self.assertRaises(KeyError):
            cluster.run(cluster.ops.delete("k", CURRENT, must_exist=True))

    def test_write_replaces_only_what_was_seen(self):
        cluster = FakeCluster(lambda *_: {**WRITTEN, "values": [], "context": b"of none"})
        nothing = cluster.run(cluster.ops.get("k", None))
        cluster.run(cluster.ops.put("k", "v", nothing))
        self.assertEqual((cluster.requests[1][1], option(cluster.requests[1][2], "context")), ("kv.put", None))
        cluster.run(cluster.ops.put("k", "v", cluster.run(cluster.ops.read("k"))))
        self.assertEqual(option(cluster.requests[3][2], "context"), b"of none")
        self.assertEqual(cluster.run(cluster.ops.delete("k", nothing)).siblings, 0)
        self.assertEqual(len(cluster.requests), 4)

    def test_mput_replaces_what_mget_returned(self):
        cluster = FakeCluster(lambda _, method, params: WRITTEN if method == "kv.put" else
                              {"values": [b"v"] if params[0] == b"a" else [], "context": params[0]})
        found = cluster.run(cluster.ops.mget(["a", "b"]))
        self.assertEqual(found, {"a": b"v", "b": None})
        for seen, contexts in ((found, {b"a": b"a", b"b": None}), (CURRENT, {b"a": b"a", b"b": b"b"}),
                               (None, {b"a": None, b"b": None})):
            cluster.requests.clear()
            cluster.run(cluster.ops.mput({"a": "1", "b": "2"}, seen))
            self.assertEqual({params[0]: option(params, "context") for _, method, params in cluster.requests
                              if method == "kv.put"}, contexts)

    def test_update_merges_concurrent_writes(self):
        both = {"values": [b"a,b", b"a,c"], "context": b"both"}
        cluster = FakeCluster(scripted(FOUND, {"siblings": 2}, both, WRITTEN))
        seen = []

        def merge(values):
            seen.append(tuple(values))
            return b"a,b,c"

        self.assertEqual(cluster.run(cluster.ops.update("k", lambda _: b"a,c", merge)), b"a,b,c")
        self.assertEqual(seen, [(b"a,b", b"a,c")])
        self.assertEqual(option(cluster.requests[-1][2], "context"), b"both")

    def test_update_leaves_the_merge_to_a_later_writer_unless_that_fails(self):
        conflict = {"values": [b"a", b"mine", b"z"], "context": b"all"}
        merged = {"values": [b"y", b"z"], "context": b"later"}
        for replies, writes in (([conflict, merged], 1), ([conflict] * 4 + [WRITTEN], 2)):
            cluster = FakeCluster(scripted(FOUND, {"siblings": 2}, *replies))
            self.assertEqual(cluster.run(cluster.ops.update("k", lambda _: "mine", max)), b"z")
            self.assertEqual([method for _, method, _ in cluster.requests].count("kv.put"), writes)

    def test_update_at_the_sibling_limit_merges_and_changes_once(self):
        full = {"values": [b"a", b"b"], "context": b"all"}
        cluster = FakeCluster(scripted(FOUND, error("TOO_MANY_SIBLINGS"), full, WRITTEN))
        self.assertEqual(cluster.run(cluster.ops.update("k", scripted("mine"), b",".join)), b"a,b,mine")

    def test_read_before_a_weak_write_falls_back_to_one_replica(self):
        def script(_, method, params):
            if method != "kv.get":
                return WRITTEN
            return FOUND if option(params, "r") == "one" else error("UNAVAILABLE")

        cluster = FakeCluster(script)
        for ops in (cluster.ops.with_options(w="one"), cluster.ops.with_options(sloppy=True)):
            for steps in (ops.put("k", "v", CURRENT), ops.delete("k", CURRENT), ops.update("k", bytes, None),
                          ops.mput({"k": "v"}, CURRENT), ops.mdelete(["k"])):
                cluster.requests.clear()
                cluster.run(steps)
                self.assertEqual([option(params, "r") for *_, params in cluster.requests], [None, "one", None])
            for steps in (ops.get("k", None), ops.with_options(r="quorum").put("k", "v", CURRENT)):
                self.assertRaises(starling.Refused, cluster.run, steps)

    def test_request_id_promises_one_context_unless_the_context_is_read_again(self):
        cluster = FakeCluster(scripted(WRITTEN, FOUND, WRITTEN))
        cluster.run(cluster.ops.put("k", "v", None))
        first = option(cluster.requests[0][2], "request_id")
        cluster.run(cluster.ops.put("k", "v", CURRENT, first))
        self.assertEqual((first >> 52, option(cluster.requests[2][2], "request_id") >> 52), (0xABC, 0))

    def test_stored_update_succeeds_even_if_the_merge_fails(self):
        cluster = FakeCluster(scripted(FOUND, {"siblings": 2}, error("DENIED", "no")))
        self.assertEqual(cluster.run(cluster.ops.update("k", lambda _: "mine", lambda _: "merged")), b"mine")

    def test_siblings_never_pass_for_one_value(self):
        both = {"values": [b"a", b"b"], "context": b"both"}
        cluster = FakeCluster(lambda *_: both)
        found = cluster.run(cluster.ops.get("k", None))
        self.assertIsInstance(found, starling.Siblings)
        self.assertEqual((found, found.context), ((b"a", b"b"), b"both"))
        with self.assertRaisesRegex(starling.Refused, "2 siblings.*merge"):
            cluster.run(cluster.ops.update("k", lambda value: value, None))
        with self.assertRaises(TypeError):
            cluster.run(cluster.ops.put("k", found, None))

    def test_change_that_returns_none_writes_nothing(self):
        cluster = FakeCluster(lambda *_: FOUND)
        with self.assertRaisesRegex(TypeError, "not NoneType"):
            cluster.run(cluster.ops.update("k", lambda _: None, None))
        self.assertEqual(len(cluster.requests), 1)

    def test_seen_without_a_context_is_rejected(self):
        cluster = FakeCluster(lambda *_: WRITTEN)
        with self.assertRaisesRegex(ValueError, "read the key"):
            cluster.run(cluster.ops.put("k", "v", starling.Written(2)))

    def test_failed_scan_retries_the_same_page(self):
        pages = {b"": ([b"a", b"b"], b"1"), b"1": ([], b"2"), b"2": ([b"c"], b"")}
        failures = [error("DENIED", "no")]

        def script(_, __, params):
            keys, cursor = pages[option(params, "cursor") or b""]
            if option(params, "cursor") == b"1" and failures:
                return failures.pop()
            return {"items": [{"key": key} for key in keys], "cursor": cursor}

        cluster = FakeCluster(script)
        scan = Scan(cluster.ops, "", b"", key_of, keys_only=True)

        def advance():
            return scan.items.pop() if cluster.run(scan.fill()) else None

        self.assertEqual([advance(), scan.cursor], [b"a", b""])
        self.assertEqual([advance(), scan.cursor], [b"b", b"1"])
        with self.assertRaises(starling.Refused):
            advance()
        self.assertEqual([advance(), scan.cursor], [b"c", None])
        self.assertIsNone(advance())


class Package(unittest.TestCase):
    def test_error_table_matches_the_protocol(self):
        rows = re.findall(r"(?m)^\| (\d+) \| `([A-Z_]+)` \| (yes|no) \|", (DOCS / "reference/errors.md").read_text())
        documented = {name: (int(code), retryable == "yes") for code, name, retryable in rows}
        self.assertEqual(documented, {name: (row.code, row.retryable) for name, row in _errors.ERROR_KINDS.items()})

    def test_version_matches_the_release(self):
        self.assertEqual(starling.__version__, os.environ.get("VERSION", starling.__version__))

    def test_values_and_errors_can_be_pickled(self):
        for value in (starling.Value(b"v", b"c"), starling.Siblings([b"a", b"b"], b"c")):
            copy = pickle.loads(pickle.dumps(value))
            self.assertEqual((type(copy), copy, copy.context), (type(value), value, b"c"))
        doubt = pickle.loads(pickle.dumps(starling.InDoubt("IN_DOUBT", "words", ("x",))))
        self.assertEqual((doubt.name, doubt.acked), ("IN_DOUBT", ("x",)))

    def test_number_is_not_a_value(self):
        with self.assertRaisesRegex(TypeError, "not int"):
            _protocol.to_bytes(3)


if __name__ == "__main__":
    unittest.main()
