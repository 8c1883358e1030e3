"""Sends HTTP requests as Node's `fetch` does: with its headers, and one at a time on each connection."""

import http.client
import itertools
import json
from typing import Any

from lab.nodes import PATIENCE, Node
from lab.programs import has_flag

HEADERS = {"connection": "keep-alive", "accept": "*/*", "accept-language": "*", "sec-fetch-mode": "cors",
           "user-agent": "node", "accept-encoding": "gzip, deflate"}


class Fetches:
    """Connections to all nodes in turn, because an HTTP client does not know the replicas of a key."""

    def __init__(self, nodes: list[Node], connections: int):
        self.connections = [http.client.HTTPConnection(node.settings["listen.http"], timeout=PATIENCE)
                            for node in itertools.islice(itertools.cycle(nodes), connections)]
        has_v2 = has_flag(nodes[0].program, "announce.http")
        self.root = "/v2" if has_v2 else "/v1"
        self.headers = HEADERS if has_v2 else HEADERS | {"accept": "application/json"}

    def send(self, number: int, verb: str, path: str, body: bytes | None = None, context: str = "") -> None:
        headers = self.headers | ({"starling-context": context} if context else {})
        self.connections[number % len(self.connections)].request(verb, self.root + path, body, headers)

    def receive(self, number: int) -> Any:
        """Returns the answer to the request of this number. Raises AssertionError unless its status is 200."""
        response = self.connections[number % len(self.connections)].getresponse()
        answer = json.load(response)
        assert response.status == 200, f"the HTTP port answered {answer}"
        return answer

    def close(self) -> None:
        for connection in self.connections:
            connection.close()
