"""A lock around a resource that checks fencing tokens. Usage: lock.py [HOST:PORT...]"""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

import starling


class Ledger:
    """Stands for another system. It refuses a holder that was paused until its lease had gone to another."""

    def __init__(self) -> None:
        self.balance = 0
        self._highest_token = 0

    def write(self, balance: int, token: int) -> None:
        if token < self._highest_token:
            raise PermissionError("a later holder of the lock has written")
        self.balance, self._highest_token = balance, token


def deposit(locks: starling.Bucket, ledger: Ledger) -> None:
    with locks.lock("ledger", ttl=30) as lock:
        balance = ledger.balance
        time.sleep(0.005)
        ledger.write(balance + 1, lock.token)


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client, ThreadPoolExecutor(8) as workers:
        locks, ledger = client.bucket("locks"), Ledger()
        list(workers.map(lambda _: deposit(locks, ledger), range(50)))
        print(ledger.balance, "of 50 deposits counted")


if __name__ == "__main__":
    main()
