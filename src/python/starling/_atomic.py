"""Operations on atomic keys, as generators without I/O."""

from __future__ import annotations

from typing import Any

from . import _protocol as protocol
from ._arguments import check_integer, check_options, check_request_id, to_bytes
from ._errors import Refused
from ._operations import Operations, Steps, Text
from ._protocol import RequestId
from ._values import Atomic, Counter
from ._write_sessions import WriteSession


def _write(ops: Operations, method: str, key: Text, request_id: RequestId, *params: object,
           **options: object) -> Steps[Any]:
    """Runs a write and returns its result. Without a request id it takes a session.

    A session whose write ends in doubt is never used again, so that its receipt stays for the caller's retry.
    """
    name, options = to_bytes(key), check_options(method, options)
    check_request_id(request_id)
    if request_id:
        return (yield from ops.request(method, name, *params, request_id=request_id, **options))
    session = WriteSession.take()
    try:
        result = yield from ops.request(method, name, *params, request_id=session.next_id(), **options)
    except Refused:
        session.give_back()
        raise
    session.give_back()
    return result


def get(ops: Operations, key: Text) -> Steps[Atomic]:
    return protocol.atomic_of((yield from ops.request("atomic.get", to_bytes(key))))


def put(ops: Operations, key: Text, value: Text, request_id: RequestId = 0, **options: object) -> Steps[Atomic]:
    content = to_bytes(value)
    result = protocol.atomic_of((yield from _write(ops, "atomic.put", key, request_id, content, **options)))
    ttl = ops.options.ttl / 1000 if ops.options.ttl and not options.get("keep_ttl") else None
    return result._replace(value=content, ttl=ttl) if result.applied else result


def delete(ops: Operations, key: Text, request_id: RequestId = 0, **options: object) -> Steps[Atomic]:
    return protocol.atomic_of((yield from _write(ops, "atomic.delete", key, request_id, **options)))


def add(ops: Operations, key: Text, amount: int, request_id: RequestId = 0, **options: object) -> Steps[Counter]:
    amount = check_integer("amount", amount)
    return protocol.counter_of((yield from _write(ops, "atomic.add", key, request_id, amount, **options)))
