"""User names with exactly one owner. Usage: unique_names.py [HOST:PORT...]"""

import secrets
import sys
from concurrent.futures import ThreadPoolExecutor

import starling


def claim(names: starling.Bucket, name: str, account: str) -> bool:
    """Returns whether the name belongs to the account. It is safe to call again after any error."""
    try:
        owner = names.atomic_put(name, account, if_absent=True).value
    except starling.InDoubt:
        owner = names.atomic_put(name, account, if_absent=True).value
    return owner == account.encode()


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client, ThreadPoolExecutor(16) as workers:
        names, name = client.bucket("names"), f"ann-{secrets.token_hex(8)}"
        print(sum(workers.map(lambda n: claim(names, name, f"account-{n}"), range(16))), "of 16 accounts got the name")


if __name__ == "__main__":
    main()
