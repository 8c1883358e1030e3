"""One request with its retries and its outcome."""

from __future__ import annotations

from typing import Any, Callable, List, Optional

from ._errors import Error, InDoubt, Refused
from ._node import Node
from ._protocol import Request, Retry, SentId, sent_id


class Call:
    def __init__(self, request: Request, timeout: float, attempt_timeout: float) -> None:
        self.request = request
        self.timeout = timeout
        self.attempt_timeout = attempt_timeout
        self.on_done: Optional[Callable[[Call], None]] = None
        self.cancelled = False  # the caller has stopped waiting: no further attempt starts
        self.started = self.deadline = 0.0  # the dispatcher sets both
        self.node: Optional[Node] = None  # of the attempt in flight
        self.attempt_started = 0.0
        self.tried: List[Node] = []  # the node of each failed attempt
        self.retry_at = 0.0
        self.is_held = False  # it waits for space in a node's window
        self.spread = 0.0  # the range of the last random delay of a waiting call
        self.in_doubt: Optional[Error] = None  # the error of an attempt that may have been applied
        self.result: Any = None
        self.error: Optional[Error] = None
        self.elapsed = 0.0
        self.done = False

    def latest_start(self, node: Node) -> float:
        """Returns when the call loses its place in the queue. A write in doubt loses nothing by a late attempt."""
        return self.deadline - (self.timeout / 10 if self.in_doubt else node.window.time_needed(self.timeout))

    @property
    def is_read(self) -> bool:
        """Whether a late attempt is harmless, because it cannot leave anything in doubt."""
        return self.request.retry is Retry.ALWAYS

    @property
    def is_budgeted(self) -> bool:
        """Whether the next or present attempt is a retry that may add to an overload."""
        return self.error is not None and self.error.name in ("OVERLOADED", "TIMED_OUT", "IN_DOUBT")

    @property
    def first_sent(self) -> float:
        request_id = self.request.request_id
        return request_id.first_sent if isinstance(request_id, SentId) else self.started

    @property
    def is_retry(self) -> bool:
        """Whether an earlier attempt of this write is in doubt, in this call or an earlier one."""
        return self.in_doubt is not None or isinstance(self.request.request_id, SentId)

    def message(self, msgid: int, now: float) -> bytes:
        """Encodes the next attempt. With its age, replicas can tell if they may have forgotten the write."""
        assert self.node
        request = self.request
        if request.retry is Retry.BY_REQUEST_ID and self.is_retry:
            request = request.with_retry_age(now - self.first_sent, self.node.features)
        return request.message(msgid)

    def outcome(self) -> Any:
        """Returns the result of a finished call, or raises its error."""
        if self.error:
            raise self.error
        return self.result

    def unanswered(self, name: str, message: str) -> Error:
        """Returns the error of an attempt that was sent and got no response."""
        return (Refused if self.request.retry is Retry.ALWAYS else InDoubt)(name, message)

    def finish(self, now: float, result: Any = None, error: Optional[Error] = None) -> None:
        """Sets the outcome. A write that was in doubt once stays in doubt, unless a later attempt succeeded."""
        if error and self.is_retry:
            message = error.message
            if not isinstance(error, InDoubt):
                message = f"an earlier attempt may have been applied; the last one ended with: {message}"
            error = InDoubt("IN_DOUBT", message, error.acked or (self.in_doubt or error).acked)
            error.request_id, error.context = sent_id(self.request.request_id, self.first_sent), self.request.context
        self.result, self.error, self.elapsed = result, error, now - self.started
        self.done = True
        if self.on_done:
            self.on_done(self)

    def restarted(self) -> Call:
        """Returns a copy for another dispatcher. A suspended thread may still change the original."""
        copy = Call(self.request, self.timeout, self.attempt_timeout)
        copy.started = self.started
        if self.node and self.request.retry is not Retry.ALWAYS:
            copy.in_doubt = InDoubt("CONNECTION_LOST", "the connection was closed before the response")
        copy.in_doubt = self.in_doubt or copy.in_doubt
        return copy
