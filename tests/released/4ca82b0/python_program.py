"""A program for what this release's Python package added. Usage: python_program.py HOST:PORT BUCKET"""

import sys

import starling

address, name = sys.argv[1:]
with starling.Client(address, timeout=60) as client:
    bucket = client.bucket(name)
    chat = bucket.collection("chat")
    chat.mput({"09:00": "hello", "09:05": "hi"})
    with chat.mirror() as messages:
        assert messages.copy() == {b"09:00": b"hello", b"09:05": b"hi"}
    *items, marker = chat.follow(wait=0)
    assert ({item.key for item in items}, marker) == ({b"09:00", b"09:05"}, starling.Marker.CAUGHT_UP)

    bucket.atomic_put("leader", "ann")
    changes = {change.id[1:]: change for batch in client.feed(bucket=name, wait=0) for change in batch.changes}
    assert changes[b"chat", b"09:05", False].value == b"hi"
    assert changes[b"", b"leader", True].value.value == b"ann"
