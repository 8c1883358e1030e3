"""Operations on atomic keys, as generators without I/O."""

from __future__ import annotations

from typing import Any, Optional

from . import _protocol as protocol
from ._arguments import check_integer, check_option, check_request_id, to_bytes
from ._errors import Refused
from ._operations import Operations, Steps, Text
from ._values import Atomic, Counter
from ._write_sessions import WriteSession


def write(ops: Operations, method: str, key: Text, request_id: protocol.RequestId, *items: object,
          **options: object) -> Steps[Any]:
    """Runs a write and returns its result. Without a request id it takes a session.

    A session whose write ends in doubt is never used again, so that its receipt stays for the caller's retry.
    """
    name = to_bytes(key)
    check_request_id(request_id)
    if request_id:
        return (yield from ops.request(
            lambda ms: protocol.atomic(method, name, ops.options, ms, request_id, *items, **options)))
    session = WriteSession.take()
    try:
        result = yield from write(ops, method, name, session.next_id(), *items, **options)
    except Refused:
        session.give_back()
        raise
    session.give_back()
    return result


def _version(if_version: Optional[int]) -> Optional[int]:
    return None if if_version is None else check_integer("if_version", if_version)


def get(ops: Operations, key: Text) -> Steps[Atomic]:
    result = yield from ops.request(lambda ms: protocol.atomic("atomic.get", to_bytes(key), ops.options, ms, 0))
    return protocol.atomic_of(result)


def put(ops: Operations, key: Text, value: Text, if_version: Optional[int] = None, if_absent: bool = False,
        keep_ttl: bool = False, request_id: int = 0) -> Steps[Atomic]:
    content = to_bytes(value)
    result = protocol.atomic_of((yield from write(
        ops, "atomic.put", key, request_id, content, ttl_ms=ops.options.ttl, if_version=_version(if_version),
        if_absent=check_option("if_absent", if_absent) or None, keep_ttl=check_option("keep_ttl", keep_ttl) or None)))
    ttl = ops.options.ttl / 1000 if ops.options.ttl and not keep_ttl else None
    return result._replace(value=content, ttl=ttl) if result.applied else result


def delete(ops: Operations, key: Text, if_version: Optional[int] = None, request_id: int = 0) -> Steps[Atomic]:
    result = yield from write(ops, "atomic.delete", key, request_id, if_version=_version(if_version))
    return protocol.atomic_of(result)


def add(ops: Operations, key: Text, amount: int, request_id: int = 0) -> Steps[Counter]:
    amount = check_integer("amount", amount)
    return protocol.counter_of((yield from write(ops, "atomic.add", key, request_id, amount, ttl_ms=ops.options.ttl)))
