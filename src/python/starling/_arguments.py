"""Checks the arguments of public calls, so that a wrong type raises TypeError before anything is sent."""

from __future__ import annotations

import inspect
from typing import Any, Iterable, List, TypeVar

T = TypeVar("T")

BINARY = (bytes, bytearray, memoryview)
TEXT = (str, *BINARY)
_TIMEOUT_MAX = 1e9  # stands for infinity, which has no value in milliseconds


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


def check_timeout(name: str, seconds: object) -> float:
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)):
        raise wrong_type(name, "a number of seconds", seconds)
    if not seconds > 0:
        raise ValueError(f"{name} must be more than 0 seconds")
    return min(float(seconds), _TIMEOUT_MAX)


def check_option(name: str, value: object) -> Any:
    """Returns the value for the field `name` of Options."""
    if name == "timeout":
        return check_timeout(name, value)
    if name == "sloppy":
        if not isinstance(value, int):
            raise wrong_type(name, "True or False", value)
        return bool(value)
    if name in ("r", "w") and (isinstance(value, bool) or not isinstance(value, (int, str, bytes))):
        raise wrong_type(name, 'an int, "one", "quorum" or "all"', value)
    return value
