"""Operations on sorted collections, as generators without I/O."""

from __future__ import annotations

import functools
from typing import Any, Dict, Optional, Tuple

from . import _protocol as protocol
from ._arguments import check_integer, check_options, check_token, to_bytes
from ._errors import Error, InDoubt
from ._operations import Operations, Steps, Text, pair_of
from ._protocol import Item
from ._values import Page

#: The checked options that choose the items of a request, and their form.
Selection = Dict[str, Any]

_NAMES_BYTES_MAX = 4096


class ItemOperations(Operations):
    """Applies the operations of plain keys to the items of `options.collection`."""

    def builder(self, method: str, node_ms: int, /, **options: object) -> protocol.Builder:
        if method.startswith("atomic."):  # these name the collection in an option
            return super().builder(method, node_ms, **options)
        for option in ("large", "other_kind"):  # items have neither uploads nor atomic namesakes
            options.pop(option, None)
        build = super().builder(method.replace("kv.", "item."), node_ms, **options)
        return functools.partial(build, self.options.collection)

    def exists(self, key: Text) -> Steps[bool]:
        return bool((yield from self.read(key)).values)


def operations(bucket: Operations, name: Text) -> ItemOperations:
    collection = to_bytes(name, "name")
    if not 0 < len(collection) < _NAMES_BYTES_MAX:
        raise ValueError(f"a collection's name must have 1 to {_NAMES_BYTES_MAX - 1} bytes, not {len(collection)}")
    return ItemOperations(bucket.options._replace(collection=collection), bucket.attempt_timeout)


def select(prefix: Text, start: Optional[Text], end: Optional[Text], **flags: bool) -> Selection:
    selection = check_options("item.query", {"prefix": to_bytes(prefix, "prefix"), "start": start, "end": end, **flags})
    if selection["end"] == b"":  # a request omits empty options, so the range would have no upper bound
        raise ValueError("end must not be empty; None means no upper bound")
    return selection


def page(ops: Operations, selection: Selection, limit: int, cursor: Optional[bytes]) -> Steps[Page]:
    found = yield from ops.page("item.query", check_integer("limit", limit), cursor=check_token("cursor", cursor),
                                **selection)
    return Page([pair_of(item) for item in found.items], found.cursor or None)


def count(ops: Operations, selection: Selection) -> Steps[int]:
    total, cursor = 0, None
    while cursor != b"":
        part, cursor = _part_of((yield from ops.request("item.count", cursor=cursor, **selection)), "count")
        total += part
    return total


def delete_range(ops: Operations, selection: Selection) -> Steps[int]:
    """Returns the number of deleted items. Raises InDoubt if a later part fails, since Refused means no effect."""
    total, cursor = 0, None
    try:
        while cursor != b"":
            result = yield from ops.request_once("item.delete_range", cursor=cursor, **selection)
            part, cursor = _part_of(result, "deleted")
            total += part
    except Error as error:
        if not total:
            raise
        raise InDoubt("IN_DOUBT", f"the range delete stopped after at least {total} items: {error.message}") from error
    return total


def triple_of(item: Item) -> Tuple[bytes, bytes, Any]:
    return item.collection, item.key, item.found


def _part_of(result: Any, field: str) -> Tuple[int, bytes]:
    return protocol.checked(lambda part: (int(part[field]), to_bytes(part["cursor"])))(result)
