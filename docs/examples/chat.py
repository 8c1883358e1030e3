"""A chat with history and live updates. Usage: chat.py [HOST:PORT...]"""

import secrets
import sys
from datetime import datetime, timedelta, timezone
from typing import Iterator, Union

import starling
from starling import sort_key


def post(room: starling.Collection, text: str, sent: datetime) -> None:
    """Adds a message. Its random id makes the key new, so there is nothing to read first."""
    room.put(sort_key.encode((sent, secrets.token_hex(8))), text, seen=None, ttl=timedelta(days=30))


def text_of(message: Union[bytes, starling.Siblings]) -> str:
    """Returns a message's text, with all its versions if it was edited concurrently."""
    versions = message if isinstance(message, starling.Siblings) else [message]
    return b" | ".join(sorted(versions)).decode(errors="replace")


def follow(room: starling.Collection, history: int) -> Iterator[str]:
    """Yields the last messages, and then each new one."""
    position = room.position()  # before the query, so that no message falls between the two
    shown = set()
    for key, message in reversed(list(room.query(reverse=True, limit=history))):
        shown.add(key)
        yield text_of(message)
    for key, message, deleted in room.watch(position=position):
        if not deleted and key not in shown:  # a watch may repeat an item
            shown.add(key)
            yield text_of(message)


def main() -> None:
    with starling.Client(*sys.argv[1:]) as client:
        room, now = client.bucket("chat").collection(f"room-{secrets.token_hex(8)}"), datetime.now(timezone.utc)
        for number in range(1, 31):
            post(room, f"message {number}", now + timedelta(milliseconds=number))
        screen = follow(room, history=2)
        print("history:", next(screen), "and", next(screen))
        post(room, "hello", now + timedelta(seconds=1))
        print("live:", next(screen))
        # A reader that polls for keys above its last one would never see this message.
        post(room, "my clock is slow", now - timedelta(minutes=5))
        print("live:", next(screen))


if __name__ == "__main__":
    main()
