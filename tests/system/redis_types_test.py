"""Redis collections outside the Redis port: in the other APIs, kvcli, backups and exports."""

import json
import sys
import urllib.error
import urllib.request
from typing import Any

import harness
import redis_harness
from lab.nodes import RpcError
from lab.programs import SOURCE

sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402

# Each key is named after its type.
SHOWN = {"string": "text", "hash": [["z", "1"], ["a", {"base64": "/w=="}]], "set": ["7", "b"],
         "zset": [["low", "-inf"], ["m", 0.1]], "list": ["a"]}
STORED_LIST = b"\x01a"
BUCKET = {"bucket": "redis0"}


class Types(redis_harness.RedisTest):
    def setUp(self) -> None:
        super().setUp()
        self.one = self.lone_node()
        self.redis = self.connect(self.one.redis)
        self.redis("SET", "string", "text")
        self.redis("HSET", "hash", "z", 1, "a", b"\xff")
        self.redis("SADD", "set", "b", 7)
        self.redis("ZADD", "zset", 0.1, "m", "-inf", "low")
        self.redis("RPUSH", "list", "a")

    def cli(self, *words: str, **options: Any) -> Any:
        return self.run_kvcli("-n", self.one.address, "--timeout", "30s", *words, **options)

    def atomic(self, *words: str, code: int = 0) -> Any:
        return self.cli("-b", "redis0", "atomic", *words, code=code)

    def assert_items(self, items: list[Any]) -> None:
        self.assertEqual({item["key"]: (item.get("type", "string"), item["value"]) for item in items},
                         {key: (key, value) for key, value in SHOWN.items()})

    def assert_intact(self) -> None:
        lines = self.atomic("list", "--values", "-f", "json").stdout.splitlines()
        self.assert_items([json.loads(line) for line in lines])

    def http(self, path: str, headers: dict[str, str], method: str = "GET") -> tuple[int, Any]:
        url = f"http://{self.one.settings['listen.http']}/v1/{path}?bucket=redis0"
        try:
            response = urllib.request.urlopen(urllib.request.Request(url, headers=headers, method=method))
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, json.load(response)

    def test_kvcli_and_http_show_json(self) -> None:
        self.assert_intact()
        self.assert_items([json.loads(self.atomic("get", key, "-f", "json").stdout) for key in SHOWN])
        raw = self.atomic("get", "hash", "-f", "raw")
        self.assertEqual(json.loads(raw.stdout), SHOWN["hash"])
        self.assertIn("Redis hash", raw.stderr)
        self.assertIn('list\t["a"]\tlist\n', self.atomic("list", "--values").stdout)
        self.assertIn('"type":"zset"', self.atomic("list", "-f", "json").stdout)
        self.assertIn('\t["a"]\tlist\n', self.atomic("watch", "list", "--count", "1").stdout)
        self.assert_items(self.http("atomic", {})[1]["items"])
        for status, headers, method in (200, {"Accept": "application/json"}, "GET"), (412, {"If-Match": "1"}, "DELETE"):
            replies = {key: self.http(f"atomic/{key}", headers, method) for key in SHOWN}
            self.assertEqual({code for code, _ in replies.values()}, {status})
            self.assert_items([{"key": key, **body} for key, (_, body) in replies.items()])
        self.assertEqual(self.http("atomic/hash", {})[0], 406)

    def test_a_client_gets_the_type_or_an_error(self) -> None:
        for call in (("atomic.get", "set", BUCKET), ("atomic.watch", "set", 0, BUCKET), ("atomic.scan", BUCKET),
                     ("atomic.scan_all", {}), ("atomic.put", "set", "v", {"if_absent": True, **BUCKET}),
                     ("atomic.delete", "set", {"if_version": 1, **BUCKET}), ("atomic.add", "set", 1, BUCKET)):
            self.assertRaisesRegex(RpcError, "INVALID.*holds a Redis", self.one.call, *call)
        self.assertEqual(len(self.one.call("atomic.scan", {"keys_only": True, **BUCKET})[b"items"]), len(SHOWN))
        for kind in "stream", "hash":
            self.assertRaisesRegex(RpcError, "INVALID", self.one.call, "backup.atomic_put", "k", "v", {"type": kind})
        with starling.Client(self.one.address, timeout=harness.PATIENCE) as connection:
            client = connection.bucket("redis0")
            self.assertEqual({key.decode(): state.type for key, state in client.atomic_scan()}, {k: k for k in SHOWN})
            for state in client.atomic_get("list"), client.atomic_put("list", "v", if_absent=True):
                self.assertEqual((state.type, state.value), ("list", STORED_LIST))
            self.assertEqual(client.atomic_put("list", "v").type, "string")
        self.assertEqual(self.redis("GET", "list"), b"$ v")

    def test_backups_tell_a_collection_from_a_string_of_the_same_bytes(self) -> None:
        self.cli("backup", "full")
        self.redis("DEL", "list")
        self.redis("SADD", "list", "a")
        self.cli("backup", "changes", "--incremental", "full")
        self.cli("backup", "verify", "changes")
        for backup, kind in ("changes", b"+set"), ("full", b"+list"):
            self.redis("SET", "list", STORED_LIST)
            for flag in "--dry-run", "--yes":
                counts = json.loads(self.cli("-f", "json", "restore", backup, "--exact", flag).stdout)
                self.assertEqual((counts["changed"], counts["unchanged"]), (1, 4))
            self.assertEqual(self.redis("TYPE", "list"), kind)
        self.redis("FLUSHALL")
        self.cli("restore", "full")
        self.assert_intact()

    def test_exports_are_readable_and_checked(self) -> None:
        text = self.cli("export").stdout
        lines = {line["key"]: line for line in map(json.loads, text.splitlines()) if "key" in line}
        self.assertEqual({key: line["values"][0] for key, line in lines.items()}, SHOWN)
        self.assertNotIn("redis_type", lines["string"])
        self.redis("FLUSHALL")
        self.cli("import", input=text)
        # This only raises the version of the hash.
        self.cli("import", input=json.dumps({**lines["string"], "key": "hash", "atomic_version": 1 << 50}))
        self.assert_intact()
        for kind, value, fault in (("set", '["a","a"]', "twice"), ("hash", '{"a":"b"}', "write it like"),
                                   ("list", "[]", "at least one"), ("zset", '[["a",1e999]]', "too large"),
                                   ("stream", '["a"]', "other than")):
            line = f'{{"key":"k","values":[{value}],"redis_type":"{kind}","atomic_version":1}}'
            self.assertIn(fault, self.cli("import", input=line, code=2).stderr)


if __name__ == "__main__":
    harness.main()
