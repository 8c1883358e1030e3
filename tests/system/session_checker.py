"""Checks that keys with one writer each lose no acknowledged write and resurrect no replaced value."""

import collections
from collections.abc import Iterable

import harness


class History:
    """The writes of one key. None stands for a delete."""

    def __init__(self) -> None:
        self.current: set[str | None] = {None}  # the last acknowledged write, and later ones in doubt
        self.in_doubt: set[str | None] = set()  # may be applied at any time


class Checker:
    def __init__(self) -> None:
        self.histories: dict[str, History] = collections.defaultdict(History)

    def wrote(self, key: str, value: str | None, outcome: str) -> None:
        history = self.histories[key]
        if outcome == "done":
            history.current = {value}
        elif outcome == "in_doubt":
            history.current.add(value)
            history.in_doubt.add(value)
        else:
            assert outcome == "refused", outcome

    def lost(self, key: str, values: Iterable[str]) -> bool:
        current = self.histories[key].current
        return None not in current and current.isdisjoint(values)

    def resurrected(self, key: str, values: Iterable[str]) -> set[str]:
        history = self.histories[key]
        return set(values) - history.current - history.in_doubt

    def verify(self, nodes: list[harness.Node]) -> None:
        """Reads all replicas of all keys with an independent client, through each node in turn.

        A loss fails at once. A delayed attempt may show until its node has caught up, and must then disappear.
        """
        for node in nodes:
            harness.elapse(0.3, "a delayed attempt must not bring back a replaced value")
            with node.connect() as client:
                for key in self.histories:
                    harness.wait_until(lambda: not self._problem(client, key),
                                       lambda: f"{key} is right: {self._problem(client, key)}")

    def _problem(self, client: harness.Client, key: str) -> str:
        try:
            values = [value.decode() for value in client.get(key, r="all")[b"values"]]
        except harness.RpcError as error:
            return str(error)
        assert not self.lost(key, values), f"{key} has {values} instead of {self.histories[key].current}"
        is_wrong = self.resurrected(key, values) or len(set(values)) < len(values)
        return f"replaced or duplicate values in {values}" if is_wrong else ""
