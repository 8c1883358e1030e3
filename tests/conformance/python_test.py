"""Runs the conformance suite against the plain and the asyncio client."""

import asyncio
import pathlib
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import play
from play import bytes_of

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent / "src/python"))
import starling  # noqa: E402
from starling import _errors, _placement, _protocol  # noqa: E402


def timeouts(case):
    """Returns the client's timeouts. The attempt timeout is short only if a node stays silent."""
    silent = "silence" in case["replies"]
    return {"timeout": case.get("timeout_ms", 60_000) / 1000, "attempt_timeout": 0.2 if silent else 60}


def options_of(case):
    return _protocol.Options(bytes_of(case.get("bucket", "")), case.get("r"), case.get("w"), None,
                             case.get("sloppy", False), case.get("ttl_ms"), case.get("replace"))


def request_of(case):
    params = [bytes_of(case[name]) for name in ("key", "handle", "upload", "value") if name in case]
    params += [case[name] for name in ("offset", "length", "integer") if name in case]
    options = {name: bytes_of(case[name]) for name in ("context", "prefix", "cursor") if name in case}
    options |= {name: case[name] for name in ("request_id", "if_version", "limit", "keys_only") if name in case}
    method = f"kv.{case['call']}".replace("kv.atomic_", "atomic.")
    match case["call"]:
        case "hello":
            return _protocol.hello(case["client"])
        case "ring":
            return _protocol.ring()
        case "look":
            method, options["large"] = "kv.get", True
        case "touch":
            params.append(case["ttl_ms"])
    return _protocol.request(method, options_of(case), case.get("timeout_ms"), *params, **options)


class Bytes(unittest.TestCase):
    def test_placement(self):
        data = play.read("placement.json")
        for row in data["tokens"]:
            token = _placement.token_of(bytes_of(row["bucket"]), bytes_of(row["key"]))
            self.assertEqual(f"{token:016x}", row["token"])
            self.assertEqual(_placement.partition_of(token, 256), row["partition_of_256"])
        for row in data["collections"]:
            token = _placement.collection_token_of(bytes_of(row["bucket"]), bytes_of(row["collection"]))
            self.assertEqual(f"{token:016x}", row["token"])
        for row in data["partitions"]:
            self.assertEqual(_placement.partition_of(int(row["token"], 16), row["partitions"]), row["partition"])
        [response] = _protocol.Responses().feed(b"\x94\x01\x01\xc0" + bytes.fromhex(data["ring"]))
        ring = _placement.Ring().updated(response.result)
        for row in data["members"]:
            replicas = ring.replicas_of(_placement.token_of(bytes_of(row["bucket"]), bytes_of(row["key"])))
            self.assertEqual([member.id for member in replicas], row["replicas"])

    def test_requests(self):
        for case in play.read("requests.json")["requests"]:
            with self.subTest(case["about"]):
                self.assertEqual(request_of(case).message(1).hex(" "), case["bytes"])

    def test_answers_however_they_are_cut(self):
        for about, case in play.read("answers.json")["answers"].items():
            message = b"\x94\x01\x07" + bytes.fromhex(case["bytes"])
            for size in (1, 7, len(message)):
                responses = _protocol.Responses()
                parts = [message[at:at + size] for at in range(0, len(message), size)]
                with self.subTest(about, size=size):
                    [response] = [response for part in parts for response in responses.feed(part)]
                    self.assertEqual(response.msgid, 7)
                    self.check(response, case)

    def check(self, response, case):
        if response.error is not None:
            return self.check_error(_errors.decode_error(response.error), case["error"])
        try:
            if "written" in case:
                self.assertEqual(written(_protocol.written_of(response.result)), case["written"])
            elif "atomic" in case:
                got = _protocol.atomic_of(response.result)
                self.assertEqual({"applied": got.applied, "value": (got.value or b"").decode(), "version": got.version},
                                 case["atomic"])
            else:
                reading = _protocol.reading_of(response.result)
                self.assertEqual(list(reading.values), [bytes_of(value) for value in case["reading"]["values"]])
                self.assertEqual(reading.context, bytes_of(case["reading"]["context"]))
                self.assertEqual((reading.ttl or 0) * 1000, case["reading"].get("ttl_ms", 0))
        except starling.Error as error:
            self.check_error(error, case["error"])

    def check_error(self, error, wanted):
        outcome = "in_doubt" if isinstance(error, starling.InDoubt) else "refused"
        self.assertEqual((error.name, outcome, list(error.acked)), (wanted["name"], wanted["outcome"], wanted["acked"]))
        self.assertEqual(error.message, wanted.get("message", error.message))


def written(done):
    return {"siblings": done.siblings, "context": {"hex": done.context.hex()} if done.context else "",
            "stand_ins": list(done.stand_ins)}


class Calls(unittest.TestCase):
    """Calls over real connections to scripted nodes."""

    def run_cases(self, run):
        """Runs the cases concurrently, because some wait for their timeout."""
        cases = play.read("calls.json")["cases"]
        with ThreadPoolExecutor(len(cases)) as threads:
            for case, done in [(case, threads.submit(run, case)) for case in cases]:
                with self.subTest(case["about"]):
                    done.result()

    def test_calls(self):
        def run(case):
            with play.Nodes(case) as nodes, starling.Client(*nodes.addresses, **timeouts(case)) as client:
                self.check(case, nodes, lambda name, *args, **more: getattr(client, name)(*args, **more))

        self.run_cases(run)

    def test_calls_of_asyncio(self):
        def run(case):
            with play.Nodes(case) as nodes, asyncio.Runner() as runner:
                client = starling.AsyncClient(*nodes.addresses, **timeouts(case))
                self.check(case, nodes, lambda name, *args, **more: runner.run(getattr(client, name)(*args, **more)))
                runner.run(client.close())

        self.run_cases(run)

    def check(self, case, nodes, call):
        ends, done = case["ends"], None
        try:
            for one in case["calls"]:
                done = self.do(one, done, call)
            self.assertEqual(list(ends), ["done"])
            wanted = nodes.answers[ends["done"]]
            if isinstance(done, starling.Written):
                self.assertEqual(written(done), wanted["written"])
            else:
                self.assertEqual(list(done.values), [bytes_of(value) for value in wanted["reading"]["values"]])
        except starling.InDoubt as doubt:
            self.assertEqual({"in_doubt": list(doubt.acked)}, ends)
        except starling.Refused as refused:
            self.assertEqual({"refused": refused.name}, ends)
        self.assertIsNone(nodes.wrong())

    @staticmethod
    def do(one, before, call):
        if one["call"] == "get":
            return call("read", one["key"])
        seen = one.get("context")
        seen = before if seen == "of the call before" else seen and bytes_of(seen)
        if one["call"] == "delete":
            return call("delete", one["key"])
        return call("put", one["key"], one["value"], seen=seen)


class Play(unittest.TestCase):
    def test_play_reports_unexpected_requests(self):
        for calls, code in ((["k"], 0), (["k", "k"], 1)):
            nodes = subprocess.Popen([sys.executable, play.__file__, "0"], text=True, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            with starling.Client(*nodes.stdout.readline().split()) as client:
                self.assertEqual([client.get(key) for key in calls], [b"hello"] * len(calls))
            _, errors = nodes.communicate()
            self.assertEqual((nodes.returncode, "asked for were" in errors), (code, bool(code)))


if __name__ == "__main__":
    unittest.main()
