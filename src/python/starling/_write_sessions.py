"""Numbers atomic writes in sessions. A key keeps one receipt per session, so a hot key can still answer retries."""

from __future__ import annotations

import os
from contextlib import suppress
from typing import List

from ._protocol import SessionId

_idle: List[WriteSession] = []  # a stack, so that a process uses as few sessions as it has concurrent writes

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_idle.clear)


class WriteSession:
    """Has one write in flight."""

    def __init__(self) -> None:
        self._pid = os.getpid()  # reveals a fork during a write, or by C code that runs no hooks
        self._name = os.urandom(8).hex()
        self._number = 0

    @staticmethod
    def take() -> WriteSession:
        """Returns the session that was idle last, or a new one."""
        with suppress(IndexError):
            while (session := _idle.pop())._pid != os.getpid():
                pass
            return session
        return WriteSession()

    def next_id(self) -> SessionId:
        self._number += 1
        return SessionId(f"starling-session:{self._name}:{self._number}")

    def give_back(self) -> None:
        """Lets another write use the session, which replaces its receipt. Call it at most once after take()."""
        _idle.append(self)
