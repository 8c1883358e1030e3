"""Runs calls.json and answers.json through the TypeScript package. It neither routes nor encodes MessagePack."""

import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

from play import HERE, bytes_of, read
from play_http import Nodes, base64_of

sys.path.insert(0, str(HERE.parents[1] / "tools/python"))
from lab.typescript import Bridge, Thrown  # noqa: E402

ANSWERS = read("answers.json")["answers"]
ONLY_MESSAGEPACK = "an error as a str, as before a greeting"


def result_of(answer):
    """Returns the package's result for an answer. An infinite TTL arrives as None."""
    if atomic := answer.get("atomic"):
        value = {"value": bytes_of(atomic["value"])} if atomic["version"] else {}
        return {"applied": False, "version": atomic["version"], **value}
    fields = answer.get("reading") or answer["written"]
    context = base64_of(bytes_of(fields["context"]))
    if "written" in answer:
        return {"siblings": fields["siblings"], "context": context, "fallbackNodes": fields["stand_ins"]}
    values = list(map(bytes_of, fields["values"]))
    return {"values": values, "context": context, "ttl": fields.get("ttl_ms") if values else 0}


def run(client, call, previous):
    if call["call"] != "put":
        return client.call({"get": "read", "delete": "delete"}[call["call"]], call["key"])
    context = call.get("context", "")
    context = previous["context"] if context == "of the call before" else base64_of(bytes_of(context))
    return client.call("put", call["key"], bytes_of(call["value"]), context=context)


def play(case):
    """Returns how the case's calls end, and what was wrong with their requests."""
    with Nodes(case) as nodes:
        client = Bridge(nodes.addresses, "", timeout=case.get("timeout_ms", 60_000), attemptTimeout=20_000)
        result = None
        try:
            for call in case["calls"]:
                result = run(client, call, result)
        except Thrown as error:
            return {"in_doubt": error.acked} if error.in_doubt else {"refused": error.code}, nodes.wrong()
        return {"done": result}, nodes.wrong()


class Conformance(unittest.TestCase):
    def test_calls(self):
        cases = read("calls.json")["cases"][::-1]  # those that wait for their timeout go first
        with ThreadPoolExecutor(5) as pool:
            for case, outcome in zip(cases, pool.map(play, cases)):
                with self.subTest(case["about"]):
                    ends = {"done": result_of(ANSWERS[done])} if (done := case["ends"].get("done")) else case["ends"]
                    self.assertEqual(outcome, (ends, None))

    def test_answers(self):
        with Nodes({}) as nodes:
            client = Bridge(nodes.addresses, "", timeout=60_000)
            for name, answer in ANSWERS.items():
                nodes.case, nodes.requests = {"replies": [name, "invalid"]}, []
                with self.subTest(name):
                    if "error" not in answer:
                        call = ["read", "k"] if "reading" in answer else [
                            "atomic.put" if "atomic" in answer else "put", "k", b"v"]
                        self.assertEqual(client.call(*call), result_of(answer))
                    elif name != ONLY_MESSAGEPACK:
                        self.check_error(client, answer["error"])

    def check_error(self, client, wanted):
        with self.assertRaises(Thrown) as caught:
            client.call(*(["read", "k"] if wanted["name"] == "MALFORMED" else ["put", "k", b"v"]))
        error = Thrown(client.retries[0]["error"]) if client.retries else caught.exception
        self.assertEqual((error.code, error.in_doubt, error.acked, error.message),
                         (wanted["name"], wanted["outcome"] == "in_doubt", wanted["acked"],
                          wanted.get("message", error.message)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
