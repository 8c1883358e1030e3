"""Calls the TypeScript package from Python, through bridge.cjs."""

import base64
import json
import subprocess
import threading
import weakref
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from lab.npm import compile_package
from lab.programs import IS_INSTALLED


class Thrown(AssertionError):
    """An error of the package."""

    def __init__(self, error: dict[str, Any]) -> None:
        super().__init__(f"{error['code']} {error['message']}")
        self.code: str = error["code"]
        self.message: str = error["message"]
        self.in_doubt: bool = error["inDoubt"]
        self.acked: list[str] = error.get("acked", [])


def to_json(value: bytes) -> dict[str, str]:
    return {"base64": base64.b64encode(value).decode()}


def from_json(fields: dict[str, Any]) -> object:
    return base64.b64decode(fields["base64"]) if "base64" in fields else fields


class Bridge:
    """A bucket with values of bytes, in a Node.js process that ends with this object."""

    def __init__(self, addresses: Iterable[object], bucket: str, **options: object) -> None:
        """Takes the options of the client. Raises OSError if Node.js or the package is missing."""
        if not IS_INSTALLED:
            compile_package()
        settings = json.dumps([list(addresses), bucket, {"login": False, **options}], default=str)
        # In its own session, so that Ctrl-C leaves it time for its last call.
        self.process = subprocess.Popen(["node", Path(__file__).with_name("bridge.cjs"), settings], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        self.close = weakref.finalize(self, self.process.communicate)
        self.lock = threading.Lock()
        self.retries: list[dict[str, Any]] = []  # of the last call
        self.receive()

    def receive(self) -> Any:
        assert self.process.stdout
        if not (line := self.process.stdout.readline()):
            raise OSError("the process of the TypeScript client has ended")
        return json.loads(line, object_hook=from_json)

    def call(self, method: str, *arguments: object, collection: str = "", **options: object) -> Any:
        """Returns the result of a method such as `put` or `atomic.add`, or raises Thrown. Omits options of None."""
        given = {name: value for name, value in options.items() if value is not None}
        with self.lock:
            print(json.dumps([collection, method, *arguments, given], default=to_json), file=self.process.stdin,
                  flush=True)
            reply = self.receive()
        self.retries = reply["retries"]
        if "error" in reply:
            raise Thrown(reply["error"])
        return reply.get("result")
