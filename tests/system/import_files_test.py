"""`kvcli import` takes the files that people make, and drops no record silently."""

import gzip
import json
import lzma
import subprocess

import harness
import secured


class ImportFiles(harness.SharedCluster):
    def kvcli(self, *words: object, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([secured.KVCLI, "-n", self.members[0].settings["listen.client"], "-t", "1m",
                               *map(str, words)], cwd=self.root, capture_output=True, text=True, input="")
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def records(self, *fields: dict) -> list[dict]:
        return [{"bucket": self.bucket, **one} for one in fields]

    def load(self, content: bytes | list[dict], *words: str, code: int = 0) -> str:
        lines = content if isinstance(content, bytes) else "".join(json.dumps(one) + "\n" for one in content).encode()
        (self.root / "input").write_bytes(lines)
        return self.kvcli("import", "input", *words, code=code).stderr

    def keys(self) -> list[str]:
        return sorted(self.kvcli("-b", self.bucket, "list").stdout.split())

    def test_the_records_of_a_batch_put(self) -> None:
        self.load(self.records({"key": "a", "value": "x", "ttl_ms": 600_000, "collection": None},
                               {"key": "b", "values": ["x", {"base64": "/w=="}], "ttls_ms": [None, 600_000]}))
        first, second = (self.members[0].call("kv.get", key, {"bucket": self.bucket}) for key in "ab")
        self.assertEqual(first[b"values"], [b"x"])
        self.assertTrue(400_000 < first[b"ttl_ms"] <= 601_000, first)
        self.assertCountEqual(second[b"values"], [b"x", b"\xff"])

    def test_arrays_in_any_layout_and_gzip(self) -> None:
        tricky = 'a "quoted" ], {\\'
        forms = [json.dumps, lambda some: json.dumps(some, indent=2), lambda some: "\n".join(map(json.dumps, some))]
        expected = []
        for number, (form, pack) in enumerate((form, pack) for form in forms for pack in (bytes, gzip.compress)):
            expected += [f"{number}a", f"{number}b"]
            self.load(pack(form(self.records(*({"key": key, "value": tricky} for key in expected[-2:]))).encode()))
            self.assertEqual(self.kvcli("-b", self.bucket, "-f", "raw", "get", expected[-1]).stdout, tricky)
        self.assertEqual(self.keys(), expected)

    def test_a_cut_or_unknown_archive_fails(self) -> None:
        array = json.dumps(self.records(*({"key": f"k{i}", "value": "v"} for i in range(50)))).encode()
        self.assertIn("no closing bracket", self.load(array[:-1], code=1))
        self.assertIn("truncated", self.load(gzip.compress(array + b"\n")[:-4], code=1))
        self.assertIn("xzcat", self.load(lzma.compress(array), code=2))

    def test_fields_with_the_names_of_markers(self) -> None:
        for field in "end", "piece", "reached", "starling_export":
            said = self.load(self.records({"key": "k", "values": ["v"], field: "10:00"}), code=2)
            self.assertIn(f"field '{field}'", said)
            self.assertIn('{"key":"ann","value":"milk"}', said)
        for stray in {"end": "10:00"}, {"piece": "of cake"}:
            self.assertIn("line 2", self.load([*self.records({"key": "k", "value": "v"}), stray], code=1))

    def test_an_import_that_writes_nothing_fails_unless_all_is_there(self) -> None:
        live = self.records({"key": "k", "value": "v"})
        self.assertIn("no key is in the selected buckets", self.load(live, "-b", "other", code=1))
        self.assertIn("ends at line 1", self.load(live, "--from-line", "9", code=1))
        self.assertIn("expired", self.load(self.records({"key": "k", "value": "v", "expires_ms": [1]}), code=1))
        self.load(live)
        self.assertIn("there already", self.load(live))

    def test_what_has_no_effect_is_named(self) -> None:
        record = {"key": "a", "value": "1"}
        self.assertRegex(self.load(self.records(record), "-b", self.bucket, "-b", "typo"), "no key of bucket .*typo")
        self.assertIn("keep their TTLs", self.load(self.records(record | {"ttl_ms": 90_000})))
        self.assertIn("not compressed", self.kvcli("export", "-b", self.bucket, "keys.jsonl.gz").stderr)

    def test_a_file_after_the_bucket(self) -> None:
        self.kvcli("-b", self.bucket, "put", "ann", "milk", "--ttl", "1h30m")
        self.assertEqual(self.kvcli("export", "-b", self.bucket, "users.jsonl").stdout, "")
        self.assertIn("milk", (self.root / "users.jsonl").read_text())
        self.assertIn("there already", self.kvcli("import", "-b", self.bucket, "users.jsonl").stderr)
        self.assertIn("could be another value", self.kvcli("export", "-b", self.bucket, "users", code=2).stderr)
        self.assertIn("repeat -b", self.kvcli("export", "-b", f"{self.bucket},other").stderr)


if __name__ == "__main__":
    harness.main()
