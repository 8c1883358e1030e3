"""Values of any size through HTTP, as people send and fetch them with curl: interrupted too."""

import json
import os
import shutil
import subprocess
import unittest

import harness
from lab.counters import named_counter

SIZE = 40_000_000
SLOWLY = ["--limit-rate", "10M"]
INTERRUPT_AT = 16_000_000  # more than socket buffers hold, and than a value without chunks


def file_bytes(process: subprocess.Popen[bytes]) -> int:
    """Returns the bytes that the process has read or written, whichever is more. send() and recv() do not count."""
    return max(named_counter(process.pid, "io", name) for name in ("rchar", "wchar"))


@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class LargeHttp(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.server = f"http://127.0.0.1:{next(harness.PORTS)}"
        self.alone = self.lone_node(listen__http=self.server.removeprefix("http://"))
        self.url = f"{self.server}/v1/kv/film"
        self.film, self.copy = self.root / "film", self.root / "copy"
        self.film.write_bytes(os.urandom(SIZE))

    def curl(self, *arguments, **more):
        return subprocess.run(["curl", "-sS", "--fail-with-body", *arguments], check=True, stdout=subprocess.PIPE,
                              timeout=harness.PATIENCE, **more).stdout

    def interrupted(self, *arguments):
        """A transfer that takes some seconds, and whose program is killed before it is over."""
        with subprocess.Popen(["curl", "-sS", *SLOWLY, *arguments], stdout=subprocess.DEVNULL) as curl:
            self.wait_until(lambda: curl.poll() is not None or file_bytes(curl) > INTERRUPT_AT, every=0.02)
            self.assertIsNone(curl.poll())
            curl.kill()

    def status(self, url):
        return self.curl("--no-fail-with-body", "-o", os.devnull, "-w", "%{http_code}", url).decode()

    def test_a_file_goes_in_and_out_whole_and_in_parts(self):
        self.curl("-T", self.film, self.url)
        self.curl("-o", self.copy, self.url)
        self.assertEqual(self.copy.read_bytes(), self.film.read_bytes())
        self.assertEqual(self.curl("-r", "3000000-3000099", self.url), self.film.read_bytes()[3_000_000:3_000_100])
        with self.film.open("rb") as piped:
            self.curl("-T", "-", f"{self.server}/v1/kv/piped", stdin=piped)
        self.assertEqual(self.curl(f"{self.server}/v1/kv/piped"), self.film.read_bytes())

    def test_a_repeated_commit_neither_adds_a_sibling_nor_undoes_a_delete(self) -> None:
        commits = []
        for size, options in (4, ""), (4, "?replace=1"), (9_000_000, "?ttl=1h"):
            upload = json.loads(self.curl("-X", "POST", f"{self.server}/v1/uploads?key=film"))["upload"]
            self.curl("-T", "-", upload, input=bytes(size))
            commits.append(("-X", "POST", upload + options))
            for _ in range(2):
                self.assertEqual(json.loads(self.curl(*commits[-1]))["siblings"], 1)
            self.curl("-X", "DELETE", self.url)
            self.curl(*commits[-1])
            self.assertEqual(self.status(self.url), "404")
        self.alone.stop()
        self.alone.start("ready:")
        for commit in commits:
            self.curl("--no-fail-with-body", *commit)  # in doubt, if the node has forgotten the write
            self.assertEqual(self.status(self.url), "404")

    def test_a_download_goes_on_where_it_was(self):
        self.curl("-T", self.film, self.url)
        self.interrupted("-o", self.copy, self.url)
        self.assertGreater(self.copy.stat().st_size, 0)
        self.curl("-C", "-", "-o", self.copy, self.url)
        self.assertEqual(self.copy.read_bytes(), self.film.read_bytes())

    def test_a_value_whose_client_is_killed_is_there_as_it_was_or_not_at_all(self):
        self.interrupted("-T", self.film, self.url)
        self.assertEqual(self.status(self.url), "404")
        self.curl("-d", "before", self.url)
        self.interrupted("-T", self.film, self.url)
        self.assertEqual(self.curl(self.url), b"before")

    def test_an_upload_goes_on_where_it_was(self):
        upload = json.loads(self.curl("-X", "POST", f"{self.server}/v1/uploads?key=film"))["upload"]
        self.interrupted("-T", self.film, upload)
        offset = self.curl("-I", "-o", os.devnull, "-w", "%header{starling-offset}", upload).decode()
        self.assertTrue(0 < int(offset) < SIZE, offset)
        self.curl("-C", offset, "-T", self.film, upload)
        self.assertEqual(self.status(self.url), "404")
        self.curl("-X", "POST", upload)
        self.assertEqual(self.curl(self.url), self.film.read_bytes())


if __name__ == "__main__":
    harness.main()
