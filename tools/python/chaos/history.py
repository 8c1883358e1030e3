"""Writes and reads the JSON Lines file that kvcheck judges."""

import json
import pathlib
import threading
import time
from collections.abc import Iterator
from typing import Any

Record = dict[str, Any]


class History:
    def __init__(self, path: pathlib.Path):
        self.file = path.open("w", encoding="utf-8")
        self.lock = threading.Lock()
        self.origin = time.monotonic()

    def now(self) -> float:
        return self.time_of(time.monotonic())

    def time_of(self, monotonic: float) -> float:
        return round(monotonic - self.origin, 6)

    def write(self, record_type: str, **fields: object) -> None:
        line = json.dumps({"type": record_type, **fields}, separators=(",", ":"))
        with self.lock:
            if not self.file.closed:
                self.file.write(line + "\n")
            if record_type == "end":
                self.file.close()

    def fault(self, kind: str, what: str, began: float, impairs: list[int], **fields: object) -> None:
        """Records a fault that ends now."""
        self.write("fault", kind=kind, what=what, began=began, ended=self.now(), impairs=impairs, **fields)

    def problem(self, text: str) -> None:
        """Records a violation that no operation shows, such as a crash: a line of summary, then any details."""
        self.write("note", problem=text, at=self.now())


def records(path: pathlib.Path) -> Iterator[Record]:
    with path.open(encoding="utf-8") as file:
        yield from (json.loads(line) for line in file if line.strip())


def as_seen_by_caller(op: Record) -> Record:
    """Returns an operation's attempts as one: the last, with the start of the first."""
    return {**op["attempts"][-1], "began": op["attempts"][0]["began"]}
