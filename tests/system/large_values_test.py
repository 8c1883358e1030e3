"""Values of any size through kvcli and the Python client, with nodes that are killed while these are on their way."""

import asyncio
import hashlib
import io
import json
import os
import pathlib
import random
import signal
import subprocess
import sys

import harness

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402

KVCLI = os.environ["KVCLI"]
MEBIBYTE = 1 << 20
OK, ERROR, USAGE, NOT_FOUND, SIBLINGS = range(5)


def address(node):
    return "{}:{}".format(*node.client)


def some_bytes(size, seed=1):
    chance = random.Random(seed)
    return b"".join(chance.randbytes(min(MEBIBYTE, size - at)) for at in range(0, size, MEBIBYTE))


class LargeValues(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.three = self.cluster()
        self.environment = {**os.environ, "STARLING_NODE": ",".join(map(address, self.three)),
                            "XDG_STATE_HOME": str(self.root)}

    def file(self, name, size, seed=1):
        (self.root / name).write_bytes(some_bytes(size, seed))
        return hashlib.sha256((self.root / name).read_bytes()).hexdigest()

    def sum_of(self, name):
        return hashlib.sha256((self.root / name).read_bytes()).hexdigest()

    def start(self, *words, **more):
        process = subprocess.Popen([KVCLI, *words], env=self.environment, cwd=self.root, stderr=subprocess.PIPE, **more)
        self.addCleanup(process.kill)
        return process

    def run_cli(self, *words, code=OK, **more):
        done = subprocess.run([KVCLI, *words], env=self.environment, cwd=self.root, capture_output=True,
                              timeout=harness.PATIENCE, **more)
        self.assertEqual(done.returncode, code, done.stderr.decode())
        return done

    def test_a_file_comes_back_as_it_was_and_the_value_is_shown_as_what_it_is(self):
        film = self.file("film", 30 * MEBIBYTE + 12345)
        self.run_cli("put", "film", "--file", "film")
        self.run_cli("put", "text", "small")
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)
        self.assertEqual(hashlib.sha256(self.run_cli("get", "film").stdout).hexdigest(), film)
        self.assertEqual(json.loads(self.run_cli("-f", "json", "get", "film").stdout)["values"],
                         [{"size": 30 * MEBIBYTE + 12345}])
        self.assertEqual(self.run_cli("mget", "film", "text").stdout, b"text\tsmall\n")
        self.assertIn(b"film: a value of 31 MB", self.run_cli("list", "--values").stderr)
        self.run_cli("put", "film", "-", input=some_bytes(9 * MEBIBYTE, 2))
        self.assertEqual(self.run_cli("get", "film").stdout, some_bytes(9 * MEBIBYTE, 2))
        self.run_cli("put", "--blind", "film", "--file", "film")
        self.run_cli("get", "film", "-o", "copy", code=SIBLINGS)
        there = json.loads(self.run_cli("-f", "json", "get", "film", code=SIBLINGS).stdout)["values"]
        larger = 1 + there.index({"size": 30 * MEBIBYTE + 12345})
        self.run_cli("resolve", "film", "--pick", str(larger))
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)
        self.run_cli("delete", "film")
        self.run_cli("get", "film", code=NOT_FOUND)
        self.assertEqual(sorted(path.name for path in self.root.glob("*.part-*")), [])

    def test_beside_small_requests_a_value_is_whole(self):
        node = self.lone_node(large_values__busy_rate="4MiB")
        self.environment["STARLING_NODE"] = address(node)
        film = self.file("film", 9 * MEBIBYTE)
        with node.connect() as client:
            for words in (["put", "film", "--file", "film"], ["get", "film", "-o", "copy"]):
                client.call("kv.mget", ["small"] * 50, {})
                transfer = self.start(*words)
                while transfer.poll() is None:
                    client.call("kv.mget", ["small"] * 50, {})
                    harness.elapse(0.05, "paces the small requests")
                self.assertEqual(transfer.returncode, OK, transfer.stderr.read())
        self.assertEqual(self.sum_of("copy"), film)

    def test_an_upload_is_whole_after_kvcli_was_killed_beyond_the_place_that_it_kept(self):
        node = self.lone_node()
        self.environment["STARLING_NODE"] = address(node)
        film = self.file("film", 200 * MEBIBYTE)
        putting = self.start("put", "film", "--file", "film")
        self.wait_until(lambda: list(pathlib.Path(node.settings["node.data_dir"]).glob("*/segment-*03")), every=0.01)
        putting.kill()
        putting.communicate(timeout=harness.PATIENCE)
        self.assertTrue(list(self.root.glob("starling/uploads/*")))
        self.run_cli("put", "film", "--file", "film")
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)

    def test_both_directions_go_on_after_an_interruption(self):
        film = self.file("film", 200 * MEBIBYTE)
        putting = self.start("put", "film", "--file", "film")
        self.wait_until(lambda: list(self.root.glob("starling/uploads/*")))
        putting.send_signal(signal.SIGINT)
        _, words = putting.communicate(timeout=harness.PATIENCE)
        self.assertEqual(putting.returncode, ERROR)
        self.assertIn(b"repeat the command to resume", words)
        self.run_cli("get", "film", code=NOT_FOUND)
        self.run_cli("put", "film", "--file", "film")
        self.assertEqual(list(self.root.glob("starling/uploads/*")), [])
        getting = self.start("get", "film", "-o", "copy")
        self.wait_until(lambda: any(part.stat().st_size > 50 * MEBIBYTE for part in self.root.glob("copy.part-*")),
                        every=0.02)
        getting.kill()
        getting.wait()
        self.assertFalse((self.root / "copy").exists())
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)

    def test_kvcli_begins_anew_if_the_file_has_changed_under_its_old_size_and_time(self):
        self.file("film", 100 * MEBIBYTE)
        before = (self.root / "film").stat()
        putting = self.start("put", "film", "--file", "film")
        self.wait_until(lambda: list(self.root.glob("starling/uploads/*")), every=0.01)
        putting.send_signal(signal.SIGINT)
        self.assertIn(b"repeat the command to resume", putting.communicate(timeout=harness.PATIENCE)[1])
        other = self.file("film", 100 * MEBIBYTE, seed=2)
        os.utime(self.root / "film", ns=(before.st_atime_ns, before.st_mtime_ns))
        self.run_cli("put", "film", "--file", "film")
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), other)

    def test_python_resumes_an_upload_only_with_the_same_key_and_bytes(self):
        film, reached = some_bytes(12 * MEBIBYTE + 5), []

        def interrupt(progress):
            reached.append(progress)
            if progress.stored > 6 * MEBIBYTE:
                raise KeyboardInterrupt

        def changed_at(offset):
            return film[:offset] + bytes([film[offset] ^ 1]) + film[offset + 1:]

        with starling.Client(address(self.three[0]), timeout=harness.PATIENCE) as client:
            self.assertRaises(KeyboardInterrupt, client.upload, "film", film, progress=interrupt)
            stored, token = reached[0]
            others = (changed_at(0), changed_at(stored - 1), changed_at(reached[-1].stored - 1), film[:stored - 1])
            for key, source in [("other", film), *(("film", other) for other in others)]:
                with self.assertRaises(starling.Refused):
                    client.upload(key, io.BytesIO(source), seen=None, go_on=token)
            self.assertNotIn("film", client)
            file = io.BytesIO(film)
            file.seek(0, io.SEEK_END)
            client.upload("film", file, go_on=token)
            self.assertTrue(client.open("film").read() == film)

    def test_a_node_that_is_killed_in_the_middle_ends_neither_direction(self):
        film = self.file("film", 150 * MEBIBYTE)
        putting = self.start("put", "film", "--file", "film")
        self.wait_until(lambda: list(self.root.glob("starling/uploads/*")))
        self.three[0].kill()
        _, words = putting.communicate(timeout=harness.PATIENCE)
        self.assertEqual(putting.returncode, OK, words)
        self.three[0].start("ready:")
        getting = self.start("get", "film", "-o", "copy")
        self.wait_until(lambda: list(self.root.glob("copy.part-*")), every=0.02)
        self.three[1].kill()
        _, words = getting.communicate(timeout=harness.PATIENCE)
        self.assertEqual(getting.returncode, OK, words)
        self.assertEqual(self.sum_of("copy"), film)

    def test_a_cluster_that_is_away_for_a_moment_is_waited_for(self):
        film = self.file("film", 100 * MEBIBYTE)
        putting = self.start("put", "film", "--file", "film")
        self.wait_until(lambda: list(self.root.glob("starling/uploads/*")))
        for node in self.three:
            node.kill()
        for node in self.three:
            node.start()
        _, words = putting.communicate(timeout=harness.PATIENCE)
        self.assertEqual(putting.returncode, OK, words)
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)

    def test_an_abandoned_upload_is_named_by_status_and_can_be_aborted(self) -> None:
        with self.three[0].connect() as client:
            token = client.call("kv.upload_begin", "film")[b"upload"]
            client.call("kv.upload_write", token, bytes(MEBIBYTE))
        (upload,) = json.loads(self.run_cli("-f", "json", "uploads", "list").stdout)
        self.assertEqual((upload["key"], upload["state"], upload["bytes"]), ("film", "open", MEBIBYTE))
        advice = f"kvcli uploads abort {upload['id']}".encode()
        self.wait_until(lambda: advice in self.start("status", stdout=subprocess.PIPE).communicate()[0])
        self.assertIn(b"32 hex digits", self.run_cli("uploads", "abort", "film", code=ERROR).stderr)
        self.run_cli("uploads", "abort", "0" * 32, code=NOT_FOUND)
        self.run_cli("uploads", "abort", upload["id"])
        self.assertIn(b"no unfinished uploads", self.run_cli("uploads", "list").stderr)

    def test_export_and_import_take_large_values_along(self):
        film = self.file("film", 20 * MEBIBYTE + 5)
        self.run_cli("put", "film", "--file", "film")
        self.run_cli("put", "-b", "b", "k", "v")
        self.run_cli("export", "saved")
        self.assertIn(b"2 keys were there already", self.run_cli("import", "saved").stderr)
        whole = (self.root / "saved").read_bytes()
        (self.root / "cut").write_bytes(whole[:len(whole) // 2])
        self.run_cli("export", "--resume", "cut")
        self.assertEqual((self.root / "cut").read_bytes().count(b"piece"), whole.count(b"piece"))
        self.run_cli("delete", "film")
        self.run_cli("import", "-", input=whole[:len(whole) // 2], code=ERROR)
        self.run_cli("get", "film", code=NOT_FOUND)
        self.assertIn(b"1 key written\n1 key was there", self.run_cli("import", "saved").stderr)
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)
        changed = bytearray((self.root / "film").read_bytes())
        changed[15 * MEBIBYTE] ^= 1
        self.run_cli("put", "film", "-", input=changed)
        self.assertIn(b"1 key was there already with other values", self.run_cli("import", "saved").stderr)
        self.run_cli("import", "--existing", "replace", "saved")
        self.run_cli("get", "film", "-o", "copy")
        self.assertEqual(self.sum_of("copy"), film)

    def test_python_writes_and_reads_them_plain_and_with_asyncio(self):
        film = some_bytes(20 * MEBIBYTE + 5)
        with starling.Client(*map(address, self.three)) as client:
            client.upload("film", io.BytesIO(film))
            with client.open("film") as file:
                self.assertEqual(hashlib.sha256(file.read()).digest(), hashlib.sha256(film).digest())
            self.assertEqual([key for key, value in client.items() if isinstance(value, starling.Large)], [b"film"])

        async def with_asyncio():
            async with starling.AsyncClient(*map(address, self.three)) as client:
                file = await client.open("film")
                await client.upload("copy", file)
                copy = await client.open("copy")
                copy.seek(-10, os.SEEK_END)
                return copy.size, await copy.read()

        self.assertEqual(asyncio.run(with_asyncio()), (len(film), film[-10:]))


if __name__ == "__main__":
    harness.main()
