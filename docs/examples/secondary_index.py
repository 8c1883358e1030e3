"""Finds users by city, even if a writer dies between its writes. Usage: secondary_index.py [HOST:PORT...]

An index entry is written before its record, and deleted after the record is replaced. So the index never lacks an
entry. A dead writer can leave a surplus one, which readers skip because they check the record.
"""

import json
import secrets
import sys

import starling
from starling import sort_key


class Users:
    def __init__(self, bucket: starling.Bucket) -> None:
        self.records = bucket
        self.by_city = bucket.collection("by city")

    def add_entry(self, name: str, city: str) -> str:
        """Returns a new revision. Each has its own entry, so that no writer deletes the entry of a concurrent one."""
        revision = secrets.token_hex(8)
        self.by_city.put(sort_key.encode((city, name, revision)), "", seen=None)
        return revision

    def save(self, name: str, city: str) -> None:
        old = self.records.read(name)
        revision = self.add_entry(name, city)
        self.records.put(name, json.dumps({"city": city, "revision": revision}), seen=old)
        for record in map(json.loads, old.values):
            self.by_city.delete(sort_key.encode((record["city"], name, record["revision"])))

    def living_in(self, city: str) -> list[str]:
        """Returns the names in order. A surplus entry must stay, since its writer may only be slow."""
        entries = self.by_city.query(prefix=sort_key.encode((city,)), keys_only=True)
        names = {sort_key.decode(key, (str, str, str))[1] for key, _ in entries}
        return [name for name in sorted(names)
                if any(json.loads(record)["city"] == city for record in self.records.read(name).values)]


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client:
        users = Users(client.bucket("residents"))
        for name, city in ("ann", "York"), ("ben", "York"), ("cem", "York Beach"), ("ben", "Oslo"):
            users.save(name, city)
        users.add_entry("ann", "Oslo")  # a writer that dies after its first write
        for city in "York", "Oslo":
            print(f"{city}:", *users.living_in(city))


if __name__ == "__main__":
    main()
