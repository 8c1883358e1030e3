"""A program for what this release's Python package added. Usage: python_program.py HOST:PORT BUCKET"""

import sys

import starling
from starling import sort_key

address, name = sys.argv[1:]
with starling.Client(address, timeout=60) as client:
    bucket = client.bucket(name)
    chat = bucket.collection("chat")
    chat.mput({"09:00": "hello", "09:05": "hi", "10:30": "bye"})
    assert list(chat.query(reverse=True, limit=2)) == [(b"10:30", b"bye"), (b"09:05", b"hi")]
    assert chat.page(cursor=chat.page(limit=2).cursor).items == [(b"10:30", b"bye")]
    assert (chat.count(prefix="09"), chat.delete_range(end="09:05")) == (2, 1)

    position = chat.position()
    chat["08:00"] = "late"
    changes = [(key, value, deleted) for key, value, deleted in chat.watch(position=position, wait=0)]
    assert (b"08:00", b"late", False) in changes

    assert sort_key.decode(sort_key.encode(("New York", 42)), (str, int)) == ("New York", 42)

    bucket.atomic_put("leader", "ann")
    assert next(bucket.atomic_watch("leader")).value == b"ann"
