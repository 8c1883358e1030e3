"""Shows progress on standard error: a line per event and, on a terminal, a line of running totals."""

import sys

from chaos.history import History


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


class Progress:
    def __init__(self, history: History, planned_seconds: float):
        self.history = history
        self.planned = minutes(planned_seconds)
        self.erase = "\r\033[K" if sys.stderr.isatty() else ""

    def say(self, text: str) -> None:
        sys.stderr.write(f"{self.erase}{minutes(self.history.now()):>5}  {text}\n")

    def totals(self, sent: int, done: int) -> None:
        if self.erase:
            sys.stderr.write(f"{self.erase}{minutes(self.history.now()):>5}  of {self.planned}, "
                             f"{done:,} of {sent:,} requests done")
            sys.stderr.flush()
