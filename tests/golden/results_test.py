"""The recorded results (results.txt) agree with their lists and with openapi.json, and kvcli prints them as it did."""

import json
import os
import re
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest
from collections import defaultdict
from pathlib import Path
from typing import Any

import msgpack

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path[:0] = [str(HERE.parents[1] / folder) for folder in ("tools/python", "tests/system")]
import openapi_checker  # noqa: E402
from generate import results, table  # noqa: E402

LINES = dict(line.split(" ", 1) for line in (HERE / "results.txt").read_text("utf-8").splitlines())
# The error and the result of each sample, by "method/case".
PACKED = {name.removesuffix("/msgpack"): bytes.fromhex(text) for name, text in LINES.items() if "/msgpack" in name}
NO_SAMPLE = msgpack.packb("UNSUPPORTED the method has no sample") + msgpack.packb(None)
# The sample, verb, route, status and body of each answer over HTTP.
ANSWERS = [(name, *text.split(" ", 3)) for name, text in LINES.items() if "/http" in name]
DOCUMENT_ROUTES = ("/v2/", "/v1/batch/", "/v1/uploads", "/fetch", "/query", "/set")  # their schemas check these
SIMPLE_TYPES = {bool: "Flag", int: "Number Integer Hash Duration Microseconds Time Level", dict: "Counters",
                str: 'Text Id IdOrNone Address Level TokenHash "pong"', bytes: "Bytes Opaque Value AtomicContent",
                list: "StoredKey", type(None): "nil"}


class Lists(unittest.TestCase):
    def setUp(self) -> None:
        self.seen: dict[tuple[str, str], set[bool]] = defaultdict(set)  # whether each field was present, or absent

    def check(self, expression: str, value: Any, protocol: str) -> None:
        name, inner = results.unwrap(expression)
        if name == "Written or AtomicWritten":
            name = "AtomicWritten" if "applied" in value else "Written"
        if name == "Value" and isinstance(value, dict) and "size" in value:
            name = "LargeValue"
        kind = results.TYPES.get(name)
        if name == "Array":
            self.assertIsInstance(value, list)
            for item in value:
                self.check(inner, item, protocol)
        elif name == "OrNil":
            self.check("nil" if value is None else inner, value, protocol)
        elif kind and kind.words:
            self.assertIn(value, kind.words)
        elif kind and kind.fields:
            fields = {field.name: field for field in kind.fields if field.only in ("", protocol)}
            for field in fields:
                self.seen[name, field].add(field in value)
            for field, member in value.items():
                self.check(fields[field].type, member, protocol)
        elif protocol == "RPC":  # the schemas check those of HTTP
            self.assertIn(name, SIMPLE_TYPES[type(value)].split())

    def test_each_result_has_the_type_of_its_method_and_the_samples_have_every_field(self) -> None:
        type_of = {method.name: method.result for method in table.read_methods()}
        for name, packed in PACKED.items():
            error, result = msgpack.unpackb(b"\x92" + packed)
            with self.subTest(name):
                self.check("Error" if error else type_of[name.split("/")[0]], error or result, "RPC")
        for name, _, route, status, body in ANSWERS:
            if status in ("200", "300") and not route.startswith(DOCUMENT_ROUTES):
                with self.subTest(name):
                    self.check(type_of[name.split("/")[0]], json.loads(body), "HTTP")
        for name, kind in results.RESULTS.items():
            for field in kind.fields:
                with self.subTest(f"{name}.{field.name} needs samples in results_test.cpp"):
                    self.assertEqual(self.seen[name, field.name], {True, field.when == "always"})

    @unittest.skipUnless(openapi_checker.jsonschema, "python3-jsonschema is not installed")
    def test_each_http_answer_has_the_schema_of_its_route(self) -> None:
        for name, verb, route, status, body in ANSWERS:
            with self.subTest(name):
                openapi_checker.check(verb, route, status, {"Content-Type": "application/json"}, body)


class Replay(socketserver.BaseRequestHandler):
    """A node that answers each method with its sample among `samples`, or else with its bare one."""

    samples: list[str] = []

    def handle(self) -> None:
        requests = msgpack.Unpacker()
        while received := self.request.recv(65536):
            requests.feed(received)
            for _, number, method, _ in (request for request in requests if request[0] == 0):
                sample = next((name for name in self.samples if name.startswith(method + "/")), f"{method}/bare")
                self.request.sendall(b"\x94\x01" + msgpack.packb(number) + PACKED.get(sample, NO_SAMPLE))


def run_kvcli(port: int, command: str, samples: str) -> str:
    Replay.samples = samples.split()
    words = f"-n NODE -f json {command}".replace("NODE", f"127.0.0.1:{port}").split()
    with tempfile.TemporaryDirectory() as home:
        return subprocess.run([os.environ["KVCLI"], *words], env={"HOME": home}, input="", capture_output=True,
                              encoding="utf-8", timeout=60).stdout


class Kvcli(unittest.TestCase):
    def test_its_json_is_as_recorded(self) -> None:
        """kvcli.txt has lines "$ COMMAND  # SAMPLES", each followed by the command's output."""
        self.maxDiff = None
        recorded = re.findall(r"^\$ (.*)  # (.*)\n([^$]+)", (HERE / "kvcli.txt").read_text("utf-8"), re.M)
        self.assertTrue(recorded)
        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Replay) as node:
            threading.Thread(target=node.serve_forever, daemon=True).start()
            for command, samples, output in recorded:
                with self.subTest(command, samples=samples):
                    self.assertEqual(run_kvcli(node.server_address[1], command, samples), output)
            node.shutdown()


if __name__ == "__main__":
    unittest.main()
