"""The C++ client, by way of kvcli."""

import base64
import json
import random
import re
import subprocess
from typing import Any

from chaos.drivers.driver import Failure, Fields, PlainDriver, Reading, atomic_result, bytes_of_json
from chaos.programs import program

USAGE_ERROR = 2
ERROR = re.compile(r"kvcli: (.*) \(([A-Z_]+)\)$", re.MULTILINE)


def context_flags(context: bytes) -> list[str]:
    return ["--context", base64.b64encode(context).decode()] if context else ["--blind"]


def ttl_flags(ttl_ms: int) -> list[str]:
    return ["--ttl", f"{ttl_ms}ms"] if ttl_ms else []


class Kvcli(PlainDriver):
    name = "kvcli"
    weight = 0.08  # each request costs a process

    def run(self, *words: object, stdin: bytes = b"", output: str = "json") -> bytes:
        addresses = self.target.addresses()
        random.shuffle(addresses)
        flags = ["--login", str(self.target.login)] if self.target.login else []
        if zone := next(self.target.zones):
            flags += ["--zone", zone]
        done = subprocess.run([program("kvcli"), "--node", ",".join(addresses), *flags, "--bucket", self.target.bucket,
                               "--format", output, *map(str, words)], input=stdin, capture_output=True, check=False)
        message = done.stderr.decode(errors="replace")
        if done.returncode < 0 or (done.returncode == USAGE_ERROR and "--pick" not in words):
            raise AssertionError(f"kvcli {words[0]} ended with status {done.returncode}: {message}")
        if done.returncode and (error := ERROR.search(message)):
            raise Failure(error[2], error[1], in_doubt="may or may not" in message)
        if not done.stdout:
            raise Failure("FAILED", message, in_doubt=True)
        return done.stdout

    def content(self, key: str, number: int, value: Any) -> bytes:
        if not isinstance(value, dict) or "size" not in value:
            return bytes_of_json(value)
        content = self.run("get", key, "--pick", number, output="raw")
        if len(content) != value["size"]:
            raise Failure("CHANGED", "the key was written between two commands", in_doubt=False)
        return content

    def get(self, key: str) -> Reading:
        answer = json.loads(self.run("get", key))
        return Reading([self.content(key, number, value) for number, value in enumerate(answer["values"], 1)],
                       base64.b64decode(answer["context"]))

    def put(self, key: str, value: bytes, context: bytes, ttl_ms: int = 0, replace: bool = False) -> None:
        self.run("put", key, "-", *(["--replace"] if replace else context_flags(context)), *ttl_flags(ttl_ms),
                 stdin=value)

    def delete(self, key: str, context: bytes) -> None:
        self.run("delete", key, *context_flags(context))

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        words = [request[name] for name in ("value", "addend") if name in request] + ttl_flags(request.get("ttl_ms", 0))
        if "if_version" in request:
            words += ["--if-version", request["if_version"]] if request["if_version"] else ["--if-absent"]
        return atomic_result(action, json.loads(self.run("atomic", action, key, *words)))
