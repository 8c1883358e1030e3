"""A program for this release's Python package, which python.tar.xz holds. Usage: python_program.py HOST:PORT BUCKET"""

import asyncio
import io
import os
import sys

import starling

address, name = sys.argv[1:]
with starling.Client(address, timeout=60) as client:
    bucket = client.bucket(name)
    bucket["greeting"] = "hello"
    assert bucket["greeting"] == b"hello"
    del bucket["greeting"]
    assert "greeting" not in bucket

    seen = bucket.put("cart", "milk", request_id=7)
    bucket.put("cart", "eggs", seen=seen)
    bucket.put("cart", "bread", seen=seen)
    assert sorted(bucket["cart"]) == [b"bread", b"eggs"]
    assert bucket.update("cart", lambda cart: cart + b"!", merge=max) == b"eggs!"

    bucket.mput({"k1": "1", "k2": "2"})
    assert bucket.mget(["k1", "k2"]) == {"k1": b"1", "k2": b"2"}
    assert sorted(bucket.keys("k")) == [b"k1", b"k2"]

    large = os.urandom(9 << 20)
    bucket.upload("large", io.BytesIO(large))
    with bucket.open("large") as file:
        assert file.read() == large


async def read_asynchronously() -> None:
    async with starling.AsyncClient(address, timeout=60) as client:
        assert await client.bucket(name).get("k1") == b"1"


asyncio.run(read_asynchronously())
