"""A session store: the last write wins, and idle sessions expire. Usage: session_store.py [HOST:PORT...]"""

import json
import secrets
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import starling


class SessionStore:
    def __init__(self, client: starling.Client, idle_seconds: float = 1800) -> None:
        self._sessions = client.bucket("sessions", replace=True, ttl=idle_seconds)
        self._idle_seconds = idle_seconds

    def save(self, session: str, data: Any) -> None:
        self._sessions[session] = json.dumps(data)

    def load(self, session: str) -> Any:
        """Returns the data or None, and extends a session that has used half of its time."""
        found = self._sessions.get(session)
        if not isinstance(found, starling.Value):
            return None
        if found.ttl and found.ttl < self._idle_seconds / 2:
            self._sessions.touch(session, self._idle_seconds)
        return json.loads(found)

    def end(self, session: str) -> None:
        self._sessions.delete(session)


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client, ThreadPoolExecutor(8) as tabs:
        store, session = SessionStore(client), secrets.token_urlsafe()

        def visit(page: int) -> bool:
            store.save(session, {"user": "ann", "page": page})
            return store.load(session) is not None

        print(sum(tabs.map(visit, range(200))), "of 200 requests found their session")
        store.end(session)
        print("after logout:", store.load(session))


if __name__ == "__main__":
    main()
