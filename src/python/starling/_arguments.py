"""Checks the arguments of public calls, so that a wrong type raises TypeError before anything is sent."""

from __future__ import annotations

import datetime
import inspect
import math
import re
from typing import Any, Dict, Iterable, List, TypeVar, Union

from ._table import METHODS

T = TypeVar("T")
#: Seconds, a timedelta, or text as in settings and flags, such as "500ms", "7d" or "1h30m".
Duration = Union[float, datetime.timedelta, str]
#: A time to live; math.inf for never.
Ttl = Duration

BINARY = (bytes, bytearray, memoryview)
TEXT = (str, *BINARY)
_TIMEOUT_MAX = 1e9  # stands for infinity, which has no value in milliseconds
_UNIT_MS = {"d": 86_400_000, "h": 3_600_000, "m": 60_000, "s": 1000, "ms": 1}
_DURATION = re.compile("".join(f"(?:([0-9]+) *{unit} *)?" for unit in _UNIT_MS))
_DEFAULT_TYPES = {**METHODS["kv.get"].options, **METHODS["kv.put"].options}


def wrong_type(name: str, expected: str, value: object) -> TypeError:
    return TypeError(f"{name} must be {expected}, not {type(value).__name__}")


def to_bytes(text: object, name: str = "keys and values") -> bytes:
    """Encodes a str as UTF-8 and copies other binary types."""
    if isinstance(text, str):
        return text.encode()
    if isinstance(text, BINARY):
        return bytes(text)
    raise wrong_type(name, "str or bytes", text)


def check_token(name: str, token: object) -> bytes:
    """Returns an opaque token as bytes. None is the empty token."""
    if token is not None and not isinstance(token, BINARY):
        raise wrong_type(name, "the bytes that an earlier call returned", token)
    return bytes(token or b"")


def check_keys(keys: Iterable[T]) -> List[T]:
    """Rejects a single key, which would be taken for a sequence of one-letter keys."""
    if isinstance(keys, TEXT):
        raise wrong_type("keys", "a list or another iterable of keys", keys)
    return list(keys)


def check_function(name: str, function: object, optional: bool = False) -> None:
    if inspect.iscoroutinefunction(function):
        raise TypeError(f"{name} is never awaited: define it with def, not async def")
    if not callable(function) and not (optional and function is None):
        raise wrong_type(name, "a function", function)


def to_seconds(name: str, duration: object) -> float:
    """Converts a Duration."""
    if isinstance(duration, datetime.timedelta):
        return duration.total_seconds()
    if isinstance(duration, str) and duration and (parts := _DURATION.fullmatch(duration)):
        return sum(int(number) * ms for number, ms in zip(parts.groups("0"), _UNIT_MS.values())) / 1000
    if isinstance(duration, bool) or not isinstance(duration, (int, float)):
        given = repr(duration) if isinstance(duration, str) else type(duration).__name__
        raise TypeError(f'{name} must be a number of seconds, a timedelta or a duration like "1h30m", not {given}')
    return duration


def check_timeout(name: str, timeout: object) -> float:
    seconds = to_seconds(name, timeout)
    if not seconds > 0:
        raise ValueError(f"{name} must be more than 0 seconds")
    return min(float(seconds), _TIMEOUT_MAX)


def check_wait(name: str, wait: object) -> float:
    """Returns seconds, and math.inf for None. A wait of 0 or less has already ended."""
    seconds = math.inf if wait is None else float(wait) if isinstance(wait, bool) else to_seconds(name, wait)
    if math.isnan(seconds):
        raise ValueError(f"{name} must be a number of seconds, not NaN")
    return float(seconds)


def check_ttl(ttl: object) -> int:
    """Returns milliseconds, and 0 for never."""
    seconds = math.inf if ttl == "never" else to_seconds("ttl", ttl)
    if not seconds > 0:
        raise ValueError("ttl must be more than 0 seconds; math.inf means that the value never expires")
    return 0 if seconds == math.inf else check_integer("ttl", max(round(seconds * 1000), 1))


def check_integer(name: str, number: object) -> int:
    if isinstance(number, bool) or not isinstance(number, int):
        raise wrong_type(name, "an int", number)
    if not -2**63 <= number < 2**63:
        raise ValueError(f"{name} does not fit in 64 bits")
    return number


def check_request_id(request_id: object) -> None:
    if request_id is not None and (request_id is True or not isinstance(request_id, (int, str, bytes))):
        raise wrong_type("request_id", "an int, str or bytes", request_id)


def _check_type(name: str, kind: str, value: object) -> Any:
    """Checks an option against its type in the method table. The node checks its limits."""
    if kind == "flag":
        if not isinstance(value, int):
            raise wrong_type(name, "True or False", value)
        return bool(value)
    if value is None:
        return None
    if kind == "level":
        if isinstance(value, bool) or not isinstance(value, (int, str, bytes)):
            raise wrong_type(name, 'an int, "one", "quorum" or "all"', value)
    elif kind in ("number", "integer", "duration", "ttl"):
        return check_integer(name, value)
    return to_bytes(value, name) if kind == "bytes" else value


def check_options(method: str, options: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the options of a method as a request holds them, without the flags that are off."""
    types = METHODS[method].options
    return {name: checked for name, value in options.items()
            if (checked := _check_type(name, types[name], value)) is not False}


def check_default(name: str, value: object) -> Any:
    """Returns the value of an option as Options holds it."""
    if name == "timeout":
        return check_timeout(name, value)
    if name == "ttl":
        return check_ttl(value)
    return _check_type(name, _DEFAULT_TYPES[name], value)
