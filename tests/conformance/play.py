#!/usr/bin/python3
"""Plays the nodes of a case of calls.json, for a client in any language (docs/reference/protocol.md).

    play.py NUMBER    prints the addresses of two nodes. Let the client do the calls of that case there, and end the
                      input of this program: it says what was wrong with the requests, and exits with 1, or with 0
"""

import json
import pathlib
import socketserver
import sys
import threading

import msgpack

HERE = pathlib.Path(__file__).resolve().parent


def read(name):
    return json.loads((HERE / name).read_text())


def bytes_of(value):
    """A str is its UTF-8; {"hex": ...} are any bytes, and {"text": ..., "times": ...} many."""
    if isinstance(value, str):
        return value.encode()
    return bytes.fromhex(value["hex"]) if "hex" in value else value["text"].encode() * value["times"]


class Nodes:
    """Two nodes of one cluster. Each request gets the next reply, whichever of them it comes to."""

    def __init__(self, case):
        self.case = case
        self.answers = read("answers.json")["answers"]
        self.lock = threading.Lock()
        self.requests = []
        self.servers = [socketserver.ThreadingTCPServer(("127.0.0.1", 0), self.serve) for _ in range(2)]
        self.addresses = ["{}:{}".format(*server.server_address) for server in self.servers]
        for server in self.servers:
            server.daemon_threads = True
            threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for server in self.servers:
            server.shutdown()
            server.server_close()

    def serve(self, connection, _, server):
        unpacker = msgpack.Unpacker(strict_map_key=False)
        while data := connection.recv(1 << 16):
            unpacker.feed(data)
            for _, msgid, method, params in unpacker:
                reply = self.reply(self.servers.index(server), method, params)
                if reply == "lost":
                    return
                if reply != "silence":
                    connection.sendall(b"\x94\x01" + msgpack.packb(msgid) + reply)

    def reply(self, node, method, params):
        """The packed error and result."""
        if method == "hello":
            return msgpack.packb(None) + msgpack.packb({"node": f"{node:016x}", "cluster_id": "00000000000000c1"})
        if method == "cluster.ring":
            members = [{"id": f"{i:016x}", "client": address, "in_ring": True}
                       for i, address in enumerate(self.addresses)]
            return msgpack.packb(None) + msgpack.packb(
                {"hash": "xxh3_64(bucket 0x00 key)", "cluster_id": "00000000000000c1", "epoch": 1, "replicas": 2,
                 "partitions": 1, "members": members, "assignment": [[0, 1]]})
        with self.lock:
            self.requests.append((method, params))
            replies = self.case["replies"]
            reply = replies[min(len(self.requests), len(replies)) - 1]
        return bytes.fromhex(self.answers[reply]["bytes"]) if reply in self.answers else reply

    def wrong(self):
        """What the client should have asked for, and has not; nothing if all is right."""
        options = [params[-1] if isinstance(params[-1], dict) else {} for _, params in self.requests]
        ids = [option.get("request_id") for (method, _), option in zip(self.requests, options)
               if method in ("kv.put", "kv.delete")]
        if len(set(ids)) > 1 or len(ids) > 1 and not ids[0]:
            return f"the repetitions of a write have the request ids {ids}, and not one"
        if "requests" not in self.case:
            return None
        wanted = [(one["method"], bytes_of(one.get("context", ""))) for one in self.case["requests"]]
        asked = [(method, option.get("context") or b"") for (method, _), option in zip(self.requests, options)]
        return None if asked == wanted else f"asked for were {asked}, and not {wanted}"


def main(kind=Nodes):
    with kind(read("calls.json")["cases"][int(sys.argv[1])]) as nodes:
        print(*nodes.addresses, flush=True)
        sys.stdin.read()
        sys.exit(nodes.wrong())


if __name__ == "__main__":
    main()
