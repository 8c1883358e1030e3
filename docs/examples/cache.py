"""A read-through cache whose entries expire. Usage: cache.py [HOST:PORT...]"""

import secrets
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

import starling


def cached(cache: starling.Bucket, key: str, ttl: float, compute: Callable[[], bytes]) -> bytes:
    """Returns the cached value, or computes and stores it. Workers that miss together each compute it."""
    if isinstance(found := cache.get(key), bytes):
        return found
    value = compute()
    cache.put(key, value, ttl=ttl, replace=True)
    return value


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client, ThreadPoolExecutor(8) as workers:
        cache, key = client.bucket("cache"), f"page/{secrets.token_hex(8)}"
        list(workers.map(lambda _: cached(cache, key, 60, lambda: b"old"), range(100)))
        print("while cached:", cached(cache, key, 60, lambda: b"new").decode())
        cache.touch(key, 0.1)
        time.sleep(2)
        print("after expiry:", cached(cache, key, 60, lambda: b"new").decode())


if __name__ == "__main__":
    main()
