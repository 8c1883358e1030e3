"""Queries, counts and watches of collections. The history names an item COLLECTION/SORT_KEY."""

import contextlib
from typing import Any

import starling

from chaos.drivers.driver import Failure, Fields
from chaos.drivers.python import Python
from chaos.workloads import values
from chaos.workloads.session import Session, given

SORT_KEYS = ("a1", "a2", "b1", "b2", "b3", "c1")


def item_of(collection: str, sort_key: bytes, found: Any) -> Fields:
    held = [] if found is None else found if isinstance(found, starling.Siblings) else [found]
    key = sort_key.decode(errors="replace")
    return {"key": key, "values": [values.name_of(f"{collection}/{key}", value) for value in held]}


class Reader:
    """One query, count or watch, and the pages that it has had."""

    def __init__(self, session: Session, op: str, collection: str, **selection: Any):
        assert isinstance(session.driver, Python)
        self.session = session
        self.driver = session.driver
        self.items = self.driver.bucket.collection(collection)
        self.collection = collection
        self.op = op
        self.selection = given(selection)
        self.pages: list[Fields] = []

    def add_page(self, began: float, **fields: Any) -> None:
        self.pages.append({"began": began, "ended": self.session.history.now(), **fields})
        self.session.sent += 1
        self.session.done += 1

    def record(self, **fields: Any) -> None:
        self.session.history.write("query", op=self.op, client=self.session.number, collection=self.collection,
                                   **self.selection, **fields, pages=self.pages)


def query(session: Session, collection: str, **selection: Any) -> bool:
    """Returns whether the last page came."""
    reader = Reader(session, "query", collection, **selection)
    cursor: bytes | None = b""
    with contextlib.suppress(Failure), reader.driver.calling():
        while cursor is not None:
            began = session.history.now()
            items, cursor = reader.items.page(cursor=cursor or None, **reader.selection)
            reader.add_page(began, items=[item_of(collection, *item) for item in items], last=cursor is None)
    reader.record()
    return cursor is None


def count(session: Session, collection: str, prefix: str) -> None:
    reader = Reader(session, "count", collection, prefix=prefix)
    began = session.history.now()
    with contextlib.suppress(Failure), reader.driver.calling():
        reader.add_page(began, count=reader.items.count(prefix), last=True)
    reader.record()


class Watch(Reader):
    def __init__(self, session: Session, collection: str):
        super().__init__(session, "watch", collection)
        self.changes = self.items.follow(wait=0)

    def poll(self) -> bool:
        """Takes the changes since the last call. Returns whether a node has confirmed that there are no more."""
        began = self.session.history.now()
        with contextlib.suppress(Failure), self.driver.calling():
            for event in self.changes:
                if event is starling.Marker.RESTART:  # a new watch in the history, which must deliver everything again
                    self.record()
                    self.pages = []
                elif isinstance(event, starling.ItemChange):
                    key, found, deleted = event
                    self.add_page(began, items=[{**item_of(self.collection, key, found), "deleted": deleted}])
            self.add_page(began, items=[])
            return True
        return False
