"""The client's operations as generators without I/O, which the plain and the asyncio client share.

A generator yields a pause in seconds, or a list of calls to run concurrently. It is resumed when the list holds
finished calls, which may be copies of the original ones.
"""

from __future__ import annotations

import functools
import math
import random
import time
from typing import Any, Callable, Dict, Generator, Generic, Iterable, List, Mapping, Optional, Tuple, TypeVar, Union

from . import _protocol as protocol
from ._arguments import (Ttl, check_default, check_function, check_integer, check_keys, check_request_id, check_token,
                         check_ttl, to_bytes, wrong_type)
from ._call import Call
from ._errors import BatchFailed, Error, Refused
from ._protocol import Item, Options, Request
from ._values import (BucketSizes, Found, Large, MaybeSeen, Replace, Reading, Seen, Siblings, Value, Written,
                      context_of, found_of)

Text = Union[str, bytes]
K = TypeVar("K", str, bytes, Text)
T = TypeVar("T")
U = TypeVar("U")
Steps = Generator[Union[List[Call], float], None, T]
Change = Callable[[Optional[bytes]], Text]
Merge = Callable[[Siblings], Text]
#: The values that mput() replaces: the current ones, none, or those that mget() returned.
SeenAll = Union[Replace, None, Mapping[K, Optional[Seen]]]

TIMEOUT, ATTEMPT_TIMEOUT = 5.0, 1.5
_BATCH_WINDOW = 256  # items in flight, so that none spends its timeout in a queue
_IDLE_READS = 3  # of unchanged siblings, after which update() no longer expects another writer to merge them
PAGE_ITEMS = 1000
_LEVELS = (None, "one", "quorum", "all", *range(1, 17), b"one", b"quorum", b"all")


def _key_error(key: Text, reading: Reading) -> KeyError:
    return KeyError(key, "only an atomic key has this name") if reading.other_kind else KeyError(key)


class _Budget:
    """The remaining timeout of an operation that takes several requests."""

    def __init__(self, options: Options, attempt_timeout: float) -> None:
        self.left = TIMEOUT if options.timeout is None else options.timeout
        self.attempt = min(self.left, attempt_timeout)  # how long to wait for one node before trying another

    def spend(self, seconds: float) -> None:
        self.left = max(self.left - seconds, 0.001)
        self.attempt = min(self.left, self.attempt)

    def carry(self, size: int) -> None:
        """Gives each attempt with a large value a second more, and one for each megabyte."""
        if size > 64 * 1024:
            self.attempt = min(self.left, self.attempt + 1 + size // 1000 / 1000)

    @property
    def node_ms(self) -> int:
        return protocol.node_timeout_ms(self.attempt)

    def call(self, request: Request) -> Call:
        return Call(request, self.left, self.attempt)

    def back_off(self, base: float, round_number: int) -> Steps[None]:
        """Pauses for an exponentially growing time with jitter."""
        longest = min(max(base, 0.005) * (1 << min(round_number, 8)), 1.0, self.left / 4)
        pause = longest * random.SystemRandom().uniform(0.5, 1.0)
        yield pause
        self.spend(pause)


class Operations:
    """The operations on one bucket, with one set of options."""

    def __init__(self, options: Options, attempt_timeout: float) -> None:
        self.options = options
        self.attempt_timeout = attempt_timeout
        self._cached_reader: Optional[Tuple[protocol.Builder, _Budget]] = None

    def with_options(self, **changed: Any) -> Operations:
        """Returns a copy with other options. None keeps an option as it is."""
        given = {name: check_default(name, value) for name, value in changed.items() if value is not None}
        return type(self)(self.options._replace(**given), self.attempt_timeout) if given else self

    def for_write(self, seen: object, **changed: Any) -> Operations:
        """Like with_options(), but raises ValueError if one call gives both `seen` and replace=True."""
        is_empty = seen is None or type(seen) is bytes and not seen  # as the context of an overwrite in doubt is
        if changed.get("replace") and not is_empty and seen is not Replace.CURRENT:
            raise ValueError("replace=True overwrites every value, and seen= only some: give one of them")
        return self.with_options(**changed)

    def build(self, method: str, node_ms: int, /, *params: object, **options: object) -> Request:
        return self.builder(method, node_ms, **options)(*params)

    def builder(self, method: str, node_ms: int, /, **options: object) -> protocol.Builder:
        return protocol.builder(method, self.options, node_ms, **options)

    def _budget(self) -> _Budget:
        return _Budget(self.options, self.attempt_timeout)

    @staticmethod
    def _request(request: Request, budget: _Budget) -> Steps[Any]:
        calls = [budget.call(request)]
        yield calls
        budget.spend(calls[0].elapsed)
        return calls[0].outcome()

    def request(self, method: str, /, *params: object, **options: object) -> Steps[Any]:
        """Runs a method of the table, and returns its result."""
        budget = self._budget()
        budget.carry(sum(len(param) for param in params if isinstance(param, bytes)))
        return self._request(self.build(method, budget.node_ms, *params, **options), budget)

    def wait(self, request: Request, seconds: float) -> Steps[Any]:
        """Runs a request that waits at its node. Returns its result, or None after `seconds`."""
        calls = [Call(request._replace(waits=True), seconds, self.attempt_timeout)]
        yield calls
        return calls[0].outcome()

    def _read(self, key: bytes, budget: _Budget, other_kind: bool = False) -> Steps[Reading]:
        """Reads before a write."""
        request = self._reader_for_write(budget, other_kind)(key)
        return protocol.reading_of((yield from self._request(request, budget)))

    def _reader(self) -> Tuple[protocol.Builder, _Budget]:
        """Returns the builder and the budget of a read on its own. Calls share the budget, so none may spend it."""
        if not self._cached_reader:
            budget = self._budget()
            self._cached_reader = self.builder("kv.get", budget.node_ms, large=True), budget
        return self._cached_reader

    def _reader_for_write(self, budget: _Budget, other_kind: bool) -> protocol.Builder:
        """Returns the builder of a read that falls back from a quorum to as few replicas as the write needs."""
        options = self.options
        level = "one" if options.sloppy else options.w
        if level not in _LEVELS:
            level = None  # the write refuses it, under the name that the caller used
        falls_back = options.r is None and level not in (None, "quorum", "all")
        node_ms = protocol.node_timeout_ms(min(budget.attempt, budget.left / 3)) if falls_back else budget.node_ms
        read = self.builder("kv.get", node_ms, large=True, other_kind=other_kind or None, for_write=level or True)
        if not falls_back:
            return read
        fallback = self.builder("kv.get", node_ms, large=True, r=level)
        return lambda key: read(key)._replace(fallback_params=fallback(key).params)

    def _write(self, key: bytes, value: Optional[bytes], context: bytes, budget: _Budget,
               request_id: int = 0) -> Steps[Written]:
        budget.carry(len(value or b""))
        request = self._write_request(key, value, context, budget, request_id)
        return protocol.written_of((yield from self._request(request, budget)))

    def _write_request(self, key: bytes, value: Optional[bytes], context: bytes, budget: _Budget,
                       request_id: int = 0) -> Request:
        method, params = ("kv.delete", [key]) if value is None else ("kv.put", [key, value])
        return self.build(method, budget.node_ms, *params, context=context,
                          request_id=request_id or protocol.new_request_id())

    # One key.

    def read(self, key: Text, for_write: bool = False) -> Steps[Reading]:
        return self._read(to_bytes(key), self._budget()) if for_write else self._read_alone(key, protocol.reading_of)

    def _read_alone(self, key: Text, decode: Callable[[Any], U]) -> Steps[U]:
        build, budget = self._reader()
        calls = [budget.call(build(to_bytes(key)))]
        yield calls
        return decode(calls[0].outcome())

    def get(self, key: Text, default: T) -> Steps[Union[Found, T]]:
        found = yield from self._read_alone(key, protocol.found_in)
        return default if found is None else found

    def get_existing(self, key: Text) -> Steps[Found]:
        reading = yield from self.read(key)
        found = found_of(reading)
        if found is None:
            raise _key_error(key, reading)
        return found

    def exists(self, key: Text) -> Steps[bool]:
        return protocol.bool_of((yield from self.request("kv.exists", to_bytes(key))))

    def touch(self, key: Text, ttl: Ttl, request_id: int = 0) -> Steps[bool]:
        check_request_id(request_id)
        request_id = request_id or protocol.new_request_id()
        steps = self.request("kv.touch", to_bytes(key), check_ttl(ttl), request_id=request_id)
        return _touched_of((yield from steps))

    def put(self, key: Text, value: Text, seen: MaybeSeen, request_id: int = 0) -> Steps[Written]:
        name, content, budget = to_bytes(key), to_bytes(value), self._budget()
        check_request_id(request_id)
        if seen is Replace.CURRENT and self.options.replace:
            seen = None
        elif seen is Replace.CURRENT:
            seen = _to_replace((yield from self._read(name, budget)))
            request_id = protocol.reusable_request_id(request_id)
        return (yield from self._write(name, content, context_of(seen), budget, request_id))

    def delete(self, key: Text, seen: MaybeSeen, request_id: int = 0, must_exist: bool = False) -> Steps[Written]:
        """Deletes with a context, always: a delayed attempt without one would remove later writes."""
        name, budget = to_bytes(key), self._budget()
        check_request_id(request_id)
        if seen is Replace.CURRENT:
            seen = yield from self._read(name, budget, other_kind=True)
            request_id = protocol.reusable_request_id(request_id)
            if not seen.values and must_exist:
                raise _key_error(key, seen)
        context = context_of(seen)
        if not context or isinstance(seen, Reading) and not seen.values:
            return Written(0, context, other_kind=isinstance(seen, Reading) and seen.other_kind)
        return (yield from self._write(name, None, context, budget, request_id))

    def update(self, key: Text, change: Change, merge: Optional[Merge]) -> Steps[Value]:
        check_function("change", change)
        check_function("merge", merge, optional=True)
        name, budget = to_bytes(key), self._budget()
        reading = yield from self._read(name, budget)
        if reading.version is not None:
            return (yield from self._update_atomic(name, reading, change, budget))
        began = time.monotonic()
        value = to_bytes(change(_merged(reading, merge) if reading.values else None))
        if reading.ttl:
            reading.ttl = max(reading.ttl - (time.monotonic() - began), 0.001)
        refusals = 0
        while True:
            before = budget.left
            try:
                written = yield from self._rewrite(name, value, reading, budget)
                break
            except Refused as error:
                if error.name != "TOO_MANY_SIBLINGS" or not merge or budget.left < 0.1:
                    raise
            yield from budget.back_off(before - budget.left, refusals)
            refusals += 1
            reading = yield from self._read(name, budget)
            value = _merged(reading._replace(values=(*reading.values, value)), merge)
        if not merge:
            return Value(value, written.context)
        return (yield from self._resolve(name, value, written, merge, budget, before - budget.left))

    def _update_atomic(self, key: bytes, reading: Reading, change: Change, budget: _Budget) -> Steps[Value]:
        """An atomic item refuses the write if it has changed since the read, and the update starts over."""
        conflicts = 0
        while True:
            value, before = to_bytes(change(_merged(reading, None) if reading.values else None)), budget.left
            try:
                return Value(value, (yield from self._rewrite(key, value, reading, budget)).context)
            except Refused as error:
                if error.name != "BAD_CONTEXT" or budget.left < 0.1:
                    raise
            yield from budget.back_off(before - budget.left, conflicts)
            conflicts += 1
            reading = yield from self._read(key, budget)

    def _rewrite(self, key: bytes, value: bytes, reading: Reading, budget: _Budget) -> Steps[Written]:
        """Replaces what was read, and keeps its time to live unless the caller has set one."""
        ops = self.with_options(ttl=reading.ttl or math.inf) if reading.values and self.options.ttl is None else self
        # Concurrent updates report each other as siblings only if they share a coordinator.
        request = ops._write_request(key, value, reading.context, budget)._replace(ignores_zone=True)
        return protocol.written_of((yield from self._request(request, budget)))

    def _resolve(self, key: bytes, value: bytes, written: Written, merge: Merge, budget: _Budget,
                 write_latency: float) -> Steps[Value]:
        """Waits until `value`, which is stored, has been merged with its siblings, and returns the merged value.

        Concurrent merges would conflict again. So only the last writer merges, and others step in if it does not.
        """
        previous: Tuple[bytes, ...] = ()
        rounds = idle_reads = 0
        try:
            while written.siblings > 1 and budget.left > 0.1:
                yield from budget.back_off(write_latency, rounds)
                rounds += 1
                reading = yield from self._read(key, budget)
                if len(reading.values) < 2 or value not in reading.values:
                    return Value(_merged(reading, merge) if reading.values else value, reading.context)
                idle_reads = idle_reads + 1 if reading.values == previous else 0
                previous = reading.values
                if len(previous) == written.siblings and previous[-1] == value or idle_reads >= _IDLE_READS:
                    value = _merged(reading, merge)
                    written = yield from self._rewrite(key, value, reading, budget)
        except Error:
            pass  # the update itself is stored, and the next one merges the siblings
        return Value(value, written.context)

    # Many keys.

    def _request_all(self, requests: Mapping[K, Request], failed: Dict[K, Error], decode: Callable[[Any], U],
                     budget: _Budget) -> Steps[Dict[K, U]]:
        """Runs each request as a call of its own. Returns the results, and adds the errors to `failed`."""
        keys = list(requests)
        done: Dict[K, U] = {}
        for start in range(0, len(keys), _BATCH_WINDOW):
            window = keys[start:start + _BATCH_WINDOW]
            calls = [budget.call(requests[key]) for key in window]
            yield calls
            for key, call in zip(window, calls):
                try:
                    done[key] = decode(call.outcome())
                except Error as error:
                    failed[key] = error
        return done

    def _read_all(self, keys: Iterable[K], failed: Dict[K, Error], other_kind: bool = False) -> Steps[Dict[K, Reading]]:
        """Reads before a write."""
        budget = self._budget()
        build = self._reader_for_write(budget, other_kind)
        requests = {key: build(to_bytes(key)) for key in check_keys(keys)}
        return (yield from self._request_all(requests, failed, protocol.reading_of, budget))

    def _write_all(self, values: Mapping[K, Optional[bytes]], contexts: Mapping[K, bytes], failed: Dict[K, Error],
                   ) -> Steps[Dict[K, Written]]:
        budget = self._budget()
        budget.carry(max((len(values[key] or b"") for key in contexts), default=0))
        requests = {key: self._write_request(to_bytes(key), values[key], context, budget)
                    for key, context in contexts.items()}
        return (yield from self._request_all(requests, failed, protocol.written_of, budget))

    def mget(self, keys: Iterable[K]) -> Steps[Dict[K, Optional[Found]]]:
        failed: Dict[K, Error] = {}
        build, budget = self._reader()
        requests = {key: build(to_bytes(key)) for key in check_keys(keys)}
        return _batch_result(failed, (yield from self._request_all(requests, failed, protocol.found_in, budget)))

    def mput(self, values: Mapping[K, Text], seen: SeenAll[K]) -> Steps[Dict[K, Written]]:
        if not hasattr(values, "items"):
            raise wrong_type("values", "a dict of keys and values", values)
        if seen is not None and not isinstance(seen, (Replace, Mapping)):
            raise wrong_type("seen", "the dict that mget() returned, or None", seen)
        contents: Dict[K, Optional[bytes]] = {key: to_bytes(value) for key, value in values.items()}
        failed: Dict[K, Error] = {}
        if seen is Replace.CURRENT and self.options.replace:
            seen = None
        if seen is Replace.CURRENT:
            readings = yield from self._read_all(contents, failed)
            seen = {key: _to_replace(reading) for key, reading in readings.items()}
        by_name = {to_bytes(key): found for key, found in (seen or {}).items()}
        contexts = {key: context_of(by_name.get(to_bytes(key))) for key in contents if key not in failed}
        return _batch_result(failed, (yield from self._write_all(contents, contexts, failed)))

    def mdelete(self, keys: Iterable[K]) -> Steps[Dict[K, Written]]:
        """Deletes the keys that exist. The others count as done."""
        failed: Dict[K, Error] = {}
        readings = yield from self._read_all(keys, failed, other_kind=True)
        done = {key: Written(0, reading.context, other_kind=reading.other_kind) for key, reading in readings.items()}
        contexts = {key: reading.context for key, reading in readings.items() if reading.values}
        deleted = yield from self._write_all(dict.fromkeys(contexts), contexts, failed)
        done.update(deleted)
        return _batch_result(failed, {key: written for key, written in done.items() if key not in failed})

    def page(self, method: str, limit: int = PAGE_ITEMS, **options: object) -> Steps[protocol.Page]:
        budget = self._budget()
        if method != "item.query":  # a scan may pass many rows for one page
            budget = _Budget(self.options, budget.left / 2)  # a frozen node leaves half for another
        request = self.build(method, budget.node_ms, limit=limit, **options)
        return protocol.page_of((yield from self._request(request, budget)))

    def request_once(self, method: str, /, **options: object) -> Steps[Any]:
        """Runs a write that replicas cannot recognize again. Only refusals are retried."""
        budget = _Budget(self.options, self._budget().left)
        return self._request(self.build(method, budget.node_ms, **options)._replace(retries_refusals=True), budget)

    # Other methods.

    def buckets(self) -> Steps[BucketSizes]:
        return protocol.buckets_of((yield from self.request("bucket.list")))

    def call(self, method: str, params: Tuple[Any, ...]) -> Steps[Any]:
        """Calls any method. One attempt may use the whole timeout."""
        if not isinstance(method, (str, bytes)):
            raise wrong_type("method", "a str", method)
        budget = self._budget()
        return (yield from self._request(protocol.raw(method, params), _Budget(self.options, budget.left)))


class Scan(Generic[T]):
    """Walks a bucket or a range page by page. After an exception it continues with the same item."""

    def __init__(self, operations: Operations, prefix: Text, cursor: Optional[bytes],
                 convert: Callable[[Item], T], method: str = "kv.scan", limit: Optional[int] = None,
                 **options: object) -> None:
        self._left = math.inf if limit is None else check_integer("limit", limit)  # items still to fetch
        if self._left < 0:
            raise ValueError("limit must not be negative; None means no limit")
        if prefix := to_bytes(prefix, "prefix"):
            options["prefix"] = prefix
        self._page = functools.partial(operations.page, method, **options)
        self._convert = convert
        self.items: List[T] = []  # the rest of the current page, reversed
        self._current = self._next = None if cursor is None else check_token("cursor", cursor)

    @property
    def cursor(self) -> Optional[bytes]:
        return self._current if self.items else self._next

    def fill(self) -> Steps[bool]:
        """Fetches pages until `items` is not empty. Returns False at the end, or at the limit."""
        while not self.items and (left := self._left) > 0 and (cursor := self._next) is not None:
            page = yield from self._page(cursor=cursor, limit=min(left, PAGE_ITEMS))
            items = [self._convert(item) for item in reversed(page.items)]
            left -= len(items)
            if self._next == cursor:  # else another task has fetched this page meanwhile
                self.items, self._current, self._next, self._left = items, cursor, page.cursor or None, left
        return bool(self.items)


def key_of(item: Item) -> bytes:
    return item.key


def pair_of(item: Item) -> Tuple[bytes, Any]:
    return item.key, item.found


@protocol.checked
def _touched_of(result: Dict[str, Any]) -> bool:
    return bool(result["found"])


def _to_replace(reading: Reading) -> Optional[Reading]:
    """Returns what a put passes to replace the current values. For an atomic item that would be a condition."""
    return reading if reading.version is None else None


def _merged(reading: Reading, merge: Optional[Merge]) -> bytes:
    if any(isinstance(value, Large) for value in reading.values):
        raise Refused("UNSUPPORTED", "the key has a value of more than 8 MiB: open() reads it, and upload() writes one")
    if len(reading.values) == 1:
        return reading.values[0]
    if merge is None:
        siblings = len(reading.values)
        raise Refused("TOO_MANY_SIBLINGS", f"the key has {siblings} siblings, and update() was given no merge function")
    return to_bytes(merge(Siblings(*reading)))


def _batch_result(failed: Dict[K, Error], done: Dict[K, U]) -> Dict[K, U]:
    if failed:
        raise BatchFailed(failed, done)
    return done
