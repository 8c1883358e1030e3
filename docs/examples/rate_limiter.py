"""An exact rate limit over a fixed window. Usage: rate_limiter.py [HOST:PORT...]"""

import secrets
import sys
from concurrent.futures import ThreadPoolExecutor

import starling


def admit(limits: starling.Bucket, user: str, limit: int, window_seconds: float) -> bool:
    """Counts a request, and returns whether it is within the limit. The first request starts the window."""
    return limits.atomic_add(user, 1, ttl=window_seconds).value <= limit


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client, ThreadPoolExecutor(16) as workers:
        limits, user = client.bucket("limits"), secrets.token_hex(8)
        print(sum(workers.map(lambda _: admit(limits, user, 100, 600), range(400))), "of 400 requests admitted")


if __name__ == "__main__":
    main()
