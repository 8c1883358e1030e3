"""A program for what this release's Python package added. Usage: python_program.py HOST:PORT BUCKET"""

import sys

import starling

address, name = sys.argv[1:]
with starling.Client(address, timeout=60) as client:
    sessions = client.bucket(name, replace=True, ttl=3600)
    sessions["ann"] = "first"
    sessions["ann"] = "second"
    assert sessions["ann"] == b"second" and 0 < sessions["ann"].ttl <= 3600
    assert sessions.touch("ann", 7200) and sessions["ann"].ttl > 3600

    bucket = client.bucket(name)
    assert bucket.atomic_put("owner", "ann", if_absent=True).value == b"ann"
    assert bucket.atomic_put("owner", "bob", if_absent=True).value == b"ann"
    bucket.atomic_add("hits", 2)
    assert bucket.atomic_get("hits").value == b"2"
    with bucket.lock("job", ttl=30) as first:
        token = first.token
    with bucket.lock("job", ttl=30) as second:
        assert second.token > token
