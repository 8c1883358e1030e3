"""Judges the reads of one key that is written at several sites, always with the context of a read."""

import collections
from collections.abc import Collection


class KeyModel:
    def __init__(self) -> None:
        self.sent: set[bytes] = set()
        self.covered: set[bytes] = set()  # by a write that was sent, whatever its outcome
        self.written: dict[str, set[bytes]] = collections.defaultdict(set)  # by the site that acknowledged it
        self.replaced: dict[str, set[bytes]] = collections.defaultdict(set)  # likewise

    def on_sent(self, values: set[bytes], covers: set[bytes]) -> None:
        """Notes a put of one value, or a delete with none."""
        self.sent |= values
        self.covered |= covers

    def on_done(self, site: str, values: set[bytes], covers: set[bytes]) -> None:
        self.written[site] |= values
        self.replaced[site] |= covers

    def violations(self, found: set[bytes], sites: Collection[str]) -> list[str]:
        """Returns the faults of a read that must reflect the done writes of these sites."""
        faults = [f"{value!r} was never written" for value in found - self.sent]
        for site in sites:
            faults += [f"{value!r}, written at {site}, is lost" for value in self.written[site] - self.covered - found]
            faults += [f"{value!r}, replaced at {site}, is back" for value in self.replaced[site] & found]
        return faults
