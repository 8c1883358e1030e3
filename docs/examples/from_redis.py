"""Prints the strings of a Redis server for `kvcli import`. Usage: from_redis.py redis://HOST:PORT/DATABASE"""

import base64
import json
import sys
import time

import redis  # type: ignore[import]


def encoded(data: bytes) -> dict[str, str]:
    return {"base64": base64.b64encode(data).decode()}


def main(url: str) -> int:
    server = redis.Redis.from_url(url)
    bucket = f"redis{server.get_connection_kwargs().get('db', 0)}"
    cursor, left = 0, 0
    while True:
        cursor, keys = server.scan(cursor, count=500)
        pipeline = server.pipeline(transaction=False)
        for key in keys:
            pipeline.get(key).pttl(key)
        now_ms = int(time.time() * 1000)
        replies = pipeline.execute(raise_on_error=False)
        for key, value, ttl_ms in zip(keys, replies[::2], replies[1::2]):
            if value is None or ttl_ms == -2:  # expired meanwhile
                continue
            if isinstance(value, Exception) or len(value) > 1 << 20 or not 0 < len(key) <= 4096:
                reason = value if isinstance(value, Exception) else "the key or value is outside the size limits"
                print(f"not copied: {key!r}: {reason}", file=sys.stderr)
                left += 1
                continue
            print(json.dumps({"bucket": bucket, "key": encoded(key), "values": [encoded(value)], "atomic_version": 1,
                              "expires_ms": [now_ms + ttl_ms if ttl_ms >= 0 else None]}))
        if cursor == 0:
            return 1 if left else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
