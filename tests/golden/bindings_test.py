#!/usr/bin/python3
"""Every public struct lists the members that it binds, and no released list has changed."""

import re
import unittest
from pathlib import Path

HERE = Path(__file__).parent
HEADERS = sorted((HERE / "../../include/starling").glob("*.hpp"))
STRUCT = re.compile(r"^(?=( *)struct (\w+)(?: : \w+)? \{\n(.*?)^\1\};)", re.MULTILINE | re.DOTALL)
NOT_PUBLIC = {"bindings.hpp: BoundMembers", "later.hpp: State", "result.hpp: Call"}


def structs() -> dict[str, list[str]]:
    return {f"{header.name}: {name}": re.findall(rf"&{name}::(\w+)", body)
            for header in HEADERS for _, name, body in STRUCT.findall(header.read_text())}


class Bindings(unittest.TestCase):
    def test_every_struct_has_a_list(self) -> None:
        self.assertEqual({name for name, members in structs().items() if not members}, NOT_PUBLIC)

    def test_the_lists_are_the_recorded_ones(self) -> None:
        """Add the line of a new struct to bindings.txt. Never change a line."""
        self.maxDiff = None
        self.assertEqual([f"{name} [{', '.join(members)}]" for name, members in structs().items() if members],
                         (HERE / "bindings.txt").read_text().splitlines())


if __name__ == "__main__":
    unittest.main()
