"""One real cluster through every client. What one writes, each of the others reads at another node."""

import asyncio
import itertools
import json
import os
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import redis

import harness
from lab.programs import SOURCE, execute, program
from lab.typescript import Bridge

sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402

REDIS_BUCKET = "redis0"  # has database 0


class Kvcli:
    def __init__(self, node, bucket):
        self.command = [program("kvcli"), "-n", node.settings["listen.client"], "-t", "60s", "-b", bucket]

    def put(self, key, value):
        execute(*self.command, "put", key, "-", stdin=value)

    def get(self, key):
        return execute(*self.command, "-f", "raw", "get", key)

    def add(self, key):
        return int(execute(*self.command, "atomic", "add", key, 1))

    def put_item_if(self, version, collection, key, value):
        """Returns whether the atomic item had this version, 0 if absent, and was written."""
        condition = ["--if-version", str(version)] if version else ["--if-absent"]
        done = subprocess.run([*self.command, "-f", "json", "item", "put", collection, key, value, *condition],
                              capture_output=True, timeout=harness.PATIENCE)
        assert done.stdout and json.loads(done.stdout)["applied"] == (done.returncode == 0), done
        return done.returncode == 0


class Curl:
    def __init__(self, node, bucket):
        self.address, self.bucket = node.settings["listen.http"], bucket

    def curl(self, path, query, *flags, stdin=""):
        return execute("curl", "-fsS", "--noproxy", "*", *flags,
                       f"http://{self.address}/v1/{path}?bucket={self.bucket}{query}", stdin=stdin)

    def put(self, key, value):
        self.curl(f"kv/{key}", "", "-T", "-", stdin=value)

    def get(self, key):
        return self.curl(f"kv/{key}", "")

    def add(self, key):
        return json.loads(self.curl(f"atomic/{key}", "&add=1", "-X", "POST"))["value"]

    def put_item_if(self, version, collection, key, value):
        status = self.curl(f"items/{key}", f"&collection={collection}", "-d", value, "--no-fail", "-w", "%{http_code}",
                           "-H", f'If-Match: "{version}"' if version else "If-None-Match: *")[-3:]
        return {"200": True, "412": False}[status]


class Python:
    def __init__(self, node, bucket):
        self.address, self.bucket = node.settings["listen.client"], bucket

    def keys(self, client, collection):
        return client.bucket(self.bucket).collection(collection) if collection else client.bucket(self.bucket)

    def call(self, method, *arguments, collection=None, **options):
        with starling.Client(self.address, timeout=60) as client:
            return getattr(self.keys(client, collection), method)(*arguments, **options)

    def put(self, key, value):
        self.call("put", key, value)

    def get(self, key):
        return self.call("get", key).decode()

    def add(self, key):
        return self.call("atomic_add", key, 1).value

    def put_item_if(self, version, collection, key, value):
        return self.call("atomic_put", key, value, collection=collection, **condition_of(version)).applied


class AsyncPython(Python):
    def call(self, method, *arguments, collection=None, **options):
        async def run():
            async with starling.AsyncClient(self.address, timeout=60) as client:
                return await getattr(self.keys(client, collection), method)(*arguments, **options)
        return asyncio.run(run())


class TypeScript:
    def __init__(self, node, bucket):
        self.call = Bridge([node.settings["listen.http"]], bucket, timeout=60_000).call

    def put(self, key, value):
        self.call("put", key, value.encode())

    def get(self, key):
        return self.call("get", key).decode()

    def add(self, key):
        return self.call("atomic.add", key, 1)["value"]

    def put_item_if(self, version, collection, key, value):
        return self.call("atomic.put", key, value.encode(), collection=collection, ifVersion=version)["applied"]


class MessagePack:
    def __init__(self, node, bucket):
        self.node, self.options = node, {"bucket": bucket}

    def put(self, key, value):
        self.node.call("kv.put", key, value, self.options)

    def get(self, key):
        [value] = self.node.call("kv.get", key, self.options)[b"values"]
        return value.decode()

    def add(self, key):
        return self.node.call("atomic.add", key, 1, self.options)[b"value"]

    def put_item_if(self, version, collection, key, value):
        return self.node.call("item.put", collection, key, value, self.options | condition_of(version))[b"applied"]


class Text:
    """Has only plain keys of the default bucket."""

    def __init__(self, node, _):
        self.port = port_of(node, "text")

    def request(self, line):
        with socket.create_connection(("127.0.0.1", self.port), timeout=harness.PATIENCE) as connection:
            connection.sendall(line.encode())
            connection.shutdown(socket.SHUT_WR)
            return connection.makefile().read()

    def put(self, key, value):
        assert self.request(f"PUT {key}\n{value}") == "OK\n"

    def get(self, key):
        return self.request(f"GET {key}\n")


class Redis:
    """Has only atomic keys."""

    def __init__(self, node, bucket):
        assert bucket == REDIS_BUCKET
        self.port = port_of(node, "redis")

    def add(self, key):
        with redis.Redis("127.0.0.1", self.port) as client:
            return client.incr(key)


GENERAL = [Kvcli, Curl, Python, AsyncPython, TypeScript, MessagePack]


def condition_of(version):
    return {"if_version": version} if version else {"if_absent": True}


def declare_items(nodes, bucket, kind):
    nodes[0].call("bucket.set", bucket, {"items": kind})
    harness.wait_until(lambda: len({node.call("cluster.ring")[b"epoch"] for node in nodes}) == 1)


def port_of(node, protocol):
    return int(node.settings[f"listen.{protocol}"].rpartition(":")[2])


def clients(kinds, nodes, bucket):
    """Returns a client of each kind, at one node after the other."""
    return [kind(node, bucket) for kind, node in zip(kinds, itertools.cycle(nodes))]


class Checks:
    def check_values(self, users, value):
        for writer in users:
            key = f"{type(writer).__name__}-{len(value)}"
            writer.put(key, value)
            for reader in users:
                self.assertTrue(reader.get(key) == value, f"{type(reader).__name__} reads another value of {key}")

    def check_counter(self, users):
        with ThreadPoolExecutor(len(users)) as threads:
            counts = sorted(threads.map(lambda user: user.add("hits"), users * 5))
        self.assertEqual(counts, list(range(1, len(users) * 5 + 1)))


class Healthy(harness.SharedCluster, Checks):
    def test_small_values(self):
        self.check_values(clients([*GENERAL, Text], self.members, ""), "grüße")

    def test_large_values(self):
        self.check_values(clients([Kvcli, Curl, TypeScript, Text], self.members, ""), os.urandom(4_500_000).hex())

    def test_a_counter(self):
        self.check_counter(clients([*GENERAL, Redis], self.members, REDIS_BUCKET))

    def test_a_collection(self):
        kvcli, curl, python = clients([Kvcli, Curl, Python], self.members, self.bucket)
        execute(*kvcli.command, "item", "put", "chat", "2", "kvcli")
        curl.curl("items/1", "&collection=chat", "-d", "curl")
        with starling.Client(python.address, timeout=60) as client:
            chat = client.bucket(self.bucket).collection("chat")
            chat["3"] = "python"
            self.assertEqual(list(chat.query()), [(b"1", b"curl"), (b"2", b"kvcli"), (b"3", b"python")])

    def test_an_atomic_item(self):
        declare_items(self.members, self.bucket, "atomic")
        version = 0
        for user in clients(GENERAL, self.members, self.bucket):
            name = type(user).__name__
            self.assertEqual([user.put_item_if(version, "c", "k", value) for value in (name, "late")], [True, False])
            item = self.members[0].call("item.get", "c", "k", {"bucket": self.bucket})
            self.assertEqual(item[b"values"], [name.encode()])
            version = item[b"item_version"]

    def test_the_cpp_library(self):
        output = execute(os.environ["EXAMPLE"], ",".join(node.settings["listen.client"] for node in self.members))
        self.assertIn('resolved: "bread, milk, eggs"', output)

    def test_node_redis(self):
        subprocess.run(["node", SOURCE / "tests/system/redis_client.js", str(port_of(self.members[0], "redis"))],
                       check=True, env={**os.environ, "NODE_PATH": "/usr/share/nodejs"}, timeout=harness.PATIENCE)


class OneNodeDown(harness.SystemTest, Checks):
    def node(self, name, **settings):
        return super().node(name, listen__http=f"127.0.0.1:{next(harness.PORTS)}", **settings)

    def test_clients_write_meanwhile(self):
        *survivors, dead = self.cluster()
        dead.kill()
        self.check_values(clients(GENERAL, survivors, ""), "written by two")
        dead.start("ready:")
        self.assertEqual(Kvcli(dead, "").get("Curl-14"), "written by two")


if __name__ == "__main__":
    harness.main()
