"""Values that carry their own name, so that every byte of a read can be verified."""

import hashlib
import random
import re

HEADER = re.compile(rb"<(?P<key>[\w/-]{1,60}) (?P<name>c\d+-\d+) (?P<size>\d{1,8})>")


def encode(key: str, name: str, size: int = 0) -> bytes:
    """Returns a header and `size` bytes that follow from it. Half of the values compress well."""
    header = f"<{key} {name} {size}>".encode()
    chance = random.Random(header)
    period = chance.choice([size, 16])
    return header + (chance.randbytes(period) * (size // max(period, 1) + 1))[:size]


def name_of(key: str, value: bytes) -> str:
    """Returns the name of an intact value of this key, or else a name that no write has."""
    header = HEADER.match(value)
    if header and value == encode(key, header["name"].decode(), int(header["size"])):
        return header["name"].decode()
    return f"corrupt:{hashlib.sha256(value).hexdigest()[:8]}"
