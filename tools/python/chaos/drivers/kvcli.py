"""The C++ client, by way of kvcli."""

import base64
import json
import random
import re
import subprocess
import time
from typing import Any

from chaos.drivers.driver import Failure, Fields, PlainDriver, Reading, Retry, Write, atomic_result, bytes_of_json
from lab.programs import program

USAGE_ERROR, NOT_FOUND = 2, 3
READS_MAX = 10  # of one key; more than a run has large writes
ERROR = re.compile(r"kvcli: (.*) \(([A-Z_]+)\)$", re.MULTILINE)
FAILED_ATTEMPT = re.compile(r"^(\S+): attempt (\d+) (refused|in doubt) after (\d+) ms (.*)", re.MULTILINE)


def context_flags(context: bytes) -> list[str]:
    return ["--context", base64.b64encode(context).decode()] if context else ["--blind"]


def ttl_flags(ttl_ms: int) -> list[str]:
    return ["--ttl", f"{ttl_ms}ms"] if ttl_ms else []


def write_flags(options: Write) -> list[str]:
    return (["-w", options.quorum] if options.quorum else []) + ["--sloppy"] * options.sloppy


def retries_in(message: str, started: float) -> list[Retry]:
    """Parses the output of --verbose. A call can end before it repeats its last failed attempt."""
    return [Retry(method, started + int(ms) / 1000, outcome == "in doubt", error)
            for method, number, outcome, ms, error in FAILED_ATTEMPT.findall(message)
            if not re.search(rf"^{method}: failed after \d+ ms and {number} attempts?$", message, re.MULTILINE)]


class Kvcli(PlainDriver):
    name = "kvcli"
    weight = 0.08  # each request costs a process

    def run(self, *words: object, stdin: bytes = b"", output: str = "json") -> bytes:
        addresses = self.target.addresses()
        random.shuffle(addresses)
        flags = ["--verbose"] + (["--login", str(self.target.login)] if self.target.login else [])
        if zone := next(self.target.zones):
            flags += ["--zone", zone]
        started = time.monotonic()
        done = subprocess.run([program("kvcli"), "--node", ",".join(addresses), *flags, "--bucket", self.target.bucket,
                               "--format", output, *map(str, words)], input=stdin, capture_output=True, check=False)
        message = done.stderr.decode(errors="replace")
        self.retries += retries_in(message, started)
        if "--pick" in words and done.returncode in (USAGE_ERROR, NOT_FOUND):
            return b""  # the key has fewer values by now
        if done.returncode < 0 or done.returncode == USAGE_ERROR:
            raise AssertionError(f"kvcli {words[0]} ended with status {done.returncode}: {message}")
        if done.returncode and (error := ERROR.search(message)):
            raise Failure(error[2], error[1], in_doubt="may or may not" in message)
        if not done.stdout:
            raise Failure("FAILED", message, in_doubt=True)
        return done.stdout

    def content(self, key: str, number: int, value: Any) -> bytes | None:
        """Returns None if a large value was replaced since it was listed."""
        if not isinstance(value, dict) or "size" not in value:
            return bytes_of_json(value)
        content = self.run("get", key, "--pick", number, output="raw")
        return content if len(content) == value["size"] else None

    def get(self, key: str, quorum: str) -> Reading:
        for _ in range(READS_MAX):
            answer = json.loads(self.run("get", key, *(["-r", quorum] if quorum else [])))
            contents = [self.content(key, number, value) for number, value in enumerate(answer["values"], 1)]
            if None not in contents:
                return Reading([each for each in contents if each is not None], base64.b64decode(answer["context"]))
        raise AssertionError(f"kvcli get {key} --pick keeps returning another size than the one listed")

    def put(self, key: str, value: bytes, context: bytes, options: Write) -> bool:
        flags = (["--replace"] if options.replace else context_flags(context)) + ttl_flags(options.ttl_ms)
        return bool(json.loads(self.run("put", key, "-", *flags, *write_flags(options), stdin=value))["stand_ins"])

    def delete(self, key: str, context: bytes, options: Write) -> bool:
        return bool(json.loads(self.run("delete", key, *context_flags(context), *write_flags(options)))["stand_ins"])

    def touch(self, key: str, ttl_ms: int) -> bool:
        return bool(json.loads(self.run("touch", key, *(ttl_flags(ttl_ms) or ["--ttl", "never"])))["found"])

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        words = [request[name] for name in ("value", "addend") if name in request] + ttl_flags(request.get("ttl_ms", 0))
        if "if_version" in request:
            words += ["--if-version", request["if_version"]] if request["if_version"] else ["--if-absent"]
        return atomic_result(action, json.loads(self.run("atomic", action, key, *words)))
