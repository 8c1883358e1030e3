"""The exceptions of the client, and the protocol's table of errors."""

from __future__ import annotations

from typing import Any, Mapping, NamedTuple, Optional, Tuple


class ErrorKind(NamedTuple):
    """A row of the error table in docs/reference/errors.md."""

    code: int
    retryable: bool = False  # the same request may well succeed a little later
    elsewhere: bool = False  # another node may be able to do it at once
    may_have_happened: bool = False
    advice: str = ""


_LATER = "try again a little later"
ERROR_KINDS = {
    "INVALID": ErrorKind(1),
    "MALFORMED": ErrorKind(2),
    "UNSUPPORTED": ErrorKind(3, advice="a newer node may know it"),
    "NOT_FOUND": ErrorKind(4),
    "NOT_READY": ErrorKind(5, retryable=True, elsewhere=True, advice=_LATER),
    "OVERLOADED": ErrorKind(6, retryable=True, elsewhere=True, advice=_LATER),
    "UNAVAILABLE": ErrorKind(7, retryable=True, elsewhere=True, advice=_LATER + ", or lower r or w for a plain key"),
    "TIMED_OUT": ErrorKind(8, retryable=True, advice=_LATER + ", or with a longer timeout"),
    "IN_DOUBT": ErrorKind(9, may_have_happened=True),
    "BAD_CONTEXT": ErrorKind(10, advice="read the key again, and write with what that read gives"),
    "TOO_MANY_SIBLINGS": ErrorKind(11, advice="merge the values of the key first, as update() with merge does"),
    "STALE_RING": ErrorKind(12, retryable=True, elsewhere=True, advice=_LATER),
    "WRONG_CLUSTER": ErrorKind(13),
    "DENIED": ErrorKind(14),
    "DISK_FULL": ErrorKind(15, elsewhere=True, advice="free some disk space; reads and deletes still work"),
    "STORAGE_FAILED": ErrorKind(16, elsewhere=True, may_have_happened=True, advice="ask another node"),
    "CONNECTION_LOST": ErrorKind(17, retryable=True, may_have_happened=True, advice="check that a node runs there"),
    "UNAUTHENTICATED": ErrorKind(18, advice="check the login file, which login= or STARLING_LOGIN names"),
    "POSITION_EXPIRED": ErrorKind(19, advice="discard your copy and the position; a collection's follow() does so"),
    "CONDITION_FAILED": ErrorKind(20),
    "NOT_HOME": ErrorKind(21),
}
_UNKNOWN = ErrorKind(0)


class Error(Exception):
    """The base of Refused, InDoubt, BatchFailed and LockError."""

    retry_after = 0.0  #: for OVERLOADED: the seconds to wait, if the node has said so

    def __init__(self, name: str, message: str, acked: Tuple[str, ...] = (), code: int = 0,
                 retryable: Optional[bool] = None) -> None:
        super().__init__(name, message)
        kind = ERROR_KINDS.get(name, _UNKNOWN)
        self.name = name  #: the protocol's name, such as "UNAVAILABLE"
        self.code = code or kind.code  #: the protocol's number for it
        self.message = message  #: the cause
        self.retryable = kind.retryable if retryable is None else retryable  #: the same call may succeed later
        self.acked = acked  #: ids of the nodes that are known to have the write

    def __str__(self) -> str:
        message = self.message or "the node gave no reason"
        return f"{self.name}: {message}{'' if message[-1] in '.?!' else '.'} {self._advice()}".rstrip()

    def _advice(self) -> str:
        return ""


class Refused(Error):
    """The call had no effect."""

    def _advice(self) -> str:
        advice = ERROR_KINDS.get(self.name, _UNKNOWN).advice
        return f"Nothing happened; {advice}." if advice else "Nothing happened."


class Unauthenticated(Refused):
    """No node accepts the login, or the login trusts no node."""


class InDoubt(Error):
    """The write may have been applied, or be applied later. `request_id` and `context` serve to repeat it."""

    request_id: int = 0
    context: bytes = b""

    def _advice(self) -> str:
        acked = f"These nodes have it: {', '.join(self.acked)}. " if self.acked else ""
        return acked + ("The write may have happened, or may still take effect later. "
                        "A repeat counts as a new write unless it has the same request_id.")


class BatchFailed(Error):
    """Some items of a batch failed. The others were applied."""

    def __init__(self, failed: Mapping[Any, Error], done: Mapping[Any, Any]) -> None:
        key, first = next(iter(failed.items()))
        super().__init__(first.name, f"{len(failed)} of {len(failed) + len(done)} items failed, the first is {key!r}",
                         retryable=all(error.retryable for error in failed.values()))
        self.args = (failed, done)  # for pickle and copy
        self.first = first
        self.failed = failed  #: key → its error
        self.done = done  #: key → its result

    def _advice(self) -> str:
        return str(self.first)


class LockError(Error):
    """A lock was not free in time (LOCK_BUSY), or its lease has ended (LOCK_LOST)."""


def decode_error(error: object) -> Error:
    """Decodes an error in map or string form."""
    if isinstance(error, Mapping):
        acked = error.get("acked")
        decoded = new_error(str(error.get("name", "MALFORMED")), str(error.get("message", "")),
                            tuple(str(node) for node in acked) if isinstance(acked, list) else (),
                            int(error.get("code") or 0), error.get("retryable"))
        if isinstance(wait_ms := error.get("retry_after_ms"), int):
            decoded.retry_after = wait_ms / 1000
        return decoded
    text = error.decode(errors="backslashreplace") if isinstance(error, bytes) else str(error)
    name, _, message = text.partition(" ")
    return new_error(name, message)


def new_error(name: str, message: str, acked: Tuple[str, ...] = (), code: int = 0,
              retryable: Optional[bool] = None) -> Error:
    kind = {"IN_DOUBT": InDoubt, "UNAUTHENTICATED": Unauthenticated}.get(name, Refused)
    return kind(name, message, acked, code, retryable)


def is_outage(error: Error) -> bool:
    """Returns whether a caller that has time should wait for the error to pass."""
    return error.retryable or ERROR_KINDS.get(error.name, _UNKNOWN).may_have_happened


def describe(error: OSError) -> str:
    """Returns the text of a system call's error. Re-raises any other, such as a signal handler's TimeoutError."""
    if error.errno is None:
        raise error
    return str(error.strerror)


def malformed() -> Refused:
    return Refused("MALFORMED", "the node's response does not match the protocol; does it run another version?")
