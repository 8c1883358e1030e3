"""The workloads. Each is a function that takes one random step on a key."""

from collections.abc import Callable
from typing import NamedTuple

from chaos.drivers.driver import REQUEST_BYTES_MAX, Write
from chaos.workloads import ranges
from chaos.workloads.session import Seen, Session

SHORT_TTLS_MS = (500, 1500, 3000)
LONG_TTL_MS = 30 * 86_400_000  # outlasts the run, but not every clock jump


def plain(session: Session, key: str, read_quorum: str = "", write: Write = Write()) -> None:
    action, = session.chance.choices(["read", "update", "sibling", "delete"], [35, 45, 10, 10])
    if action == "sibling":
        session.put(key, Seen(), write)
    elif (seen := session.get(key, read_quorum)) and action == "update":
        session.put(key, seen, write, session.chance.choice([10, 100, 1000]))
    elif seen and seen.names and action == "delete":
        session.delete(key, seen, write)


def quorums(session: Session, key: str) -> None:
    writes = [Write(), Write("one"), Write("all"), Write(sloppy=True), Write("all", sloppy=True)]
    plain(session, key, session.chance.choice(["one", "", "all"]), session.chance.choice(writes))


def overwrite(session: Session, key: str) -> None:
    if session.chance.random() < 0.5:
        session.put(key, options=Write(replace=True))
    else:
        session.get(key)


def expiry(session: Session, key: str) -> None:
    action, = session.chance.choices(["read", "update", "touch"], [65, 25, 10])
    if action == "touch":
        session.touch(key, session.chance.choice([*SHORT_TTLS_MS, LONG_TTL_MS, 0]))
    elif (seen := session.get(key)) and action == "update":
        session.put(key, seen, Write(ttl_ms=session.chance.choice([*SHORT_TTLS_MS, LONG_TTL_MS])))


def items(session: Session, collection: str) -> None:
    chance = session.chance
    action, = chance.choices(["item", "query", "count", "watch"], [55, 20, 5, 20])
    prefix = chance.choice(["", "", "b"])
    if action == "item" or session.driver.name != "python":
        plain(session, f"{collection}/{chance.choice(ranges.SORT_KEYS)}")
    elif action == "query":
        ranges.query(session, collection, prefix=prefix, start=chance.choice(["", "", "b2"]),
                     reverse=chance.random() < 0.3, limit=chance.choice([2, 100]), keys_only=chance.random() < 0.2)
    elif action == "count":
        ranges.count(session, collection, prefix)
    else:
        if collection not in session.watches:
            session.watches[collection] = ranges.Watch(session, collection)
        session.watches[collection].poll()


def large(session: Session, key: str) -> None:
    if seen := session.get(key):
        session.put(key, seen, size=REQUEST_BYTES_MAX + session.chance.randrange(1 << 19))


def counter(session: Session, key: str) -> None:
    if session.chance.random() < 0.7:
        session.atomic("add", key, addend=session.chance.randrange(1, 1_000_000))
    else:
        session.atomic("get", key)


def register(session: Session, key: str) -> None:
    action, = session.chance.choices(["get", "set", "lease", "put", "delete"], [25, 10, 15, 35, 15])
    if action == "set":
        session.atomic("put", key)
    elif action == "lease":
        session.atomic("put", key, if_version=0, ttl_ms=session.chance.choice(SHORT_TTLS_MS))
    elif (state := session.atomic("get", key)) and action != "get":
        if not state["found"]:
            session.atomic("put", key, if_version=0)
        elif session.driver.has_versions:
            session.atomic(action, key, if_version=state["version"])
        else:
            session.atomic(action, key, if_value=state["value"])


def atomic(session: Session, key: str) -> None:
    (counter if key.endswith(("0", "3", "6")) else register)(session, key)


class Workload(NamedTuple):
    step: Callable[[Session, str], None]
    clients: tuple[str, ...]  # a thread for each
    active_keys: int
    steps_per_key: int
    feature: str | None = None  # that `hello` must list
    key_suffix: str = "-{0}"  # takes the number of the key

    @property
    def is_atomic(self) -> bool:
        return self.step is atomic

    @property
    def has_collections(self) -> bool:
        return self.step is items


DATA_MODEL = "atomic.get"  # arrived together with expiry and overwrite
COLLECTIONS = "item.query"
ATOMIC_ITEMS = "item.atomic"
EVERY_CLIENT = ("python", "http", "kvcli", "typescript")
WORKLOADS = {
    "plain": Workload(plain, (*EVERY_CLIENT, "python", "http", "http", "http"), 8, 12),
    "quorums": Workload(quorums, (*EVERY_CLIENT, "http"), 4, 12),
    "overwrite": Workload(overwrite, EVERY_CLIENT, 2, 30, DATA_MODEL),
    "expiry": Workload(expiry, EVERY_CLIENT, 6, 20, DATA_MODEL),
    "items": Workload(items, ("python", "python", "typescript"), 2, 60, COLLECTIONS),
    "large": Workload(large, EVERY_CLIENT, 1, 4, "kv.upload"),
    "atomic": Workload(atomic, (*EVERY_CLIENT, "http", "http"), 3, 60, DATA_MODEL),
    "atomic-items": Workload(atomic, ("python-items",) * 3, 2, 60, ATOMIC_ITEMS, "-{0}/{0}"),
    "redis": Workload(atomic, ("redis", "redis-multi") * 2, 3, 60, DATA_MODEL),
}
