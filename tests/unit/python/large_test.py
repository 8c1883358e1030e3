"""Large values in the Python client, against scripted nodes."""

import io
import unittest

from fake_cluster import LOST, FakeCluster, error

import starling
from starling import _files, _sources, _values

MEBIBYTE = 1 << 20
CURRENT = _values.Replace.CURRENT


def bytes_of(size):
    """Returns bytes in which no two pieces are equal."""
    return b"".join(b"%08d" % i for i in range(size // 8 + 1))[:size]


class FakeStore:
    """The large-value methods of a cluster. An upload token is KEY@OFFSET."""

    def __init__(self):
        self.values, self.uploads, self.lose = {}, {}, 0

    def __call__(self, address, method, params):
        if self.lose and method in ("kv.upload_write", "kv.read"):
            self.lose -= 1
            return LOST
        return getattr(self, method[3:])(*params)

    def get(self, key, options):
        assert options["large"]
        values = [self.values[key]] if key in self.values else []
        return {"context": b"seen", "values": [
            value if len(value) <= 8 * MEBIBYTE else {"size": len(value), "read": key} for value in values]}

    def put(self, key, value, options):
        self.values[key] = value
        return {"siblings": 1, "context": b"new"}

    def delete(self, key, options):
        del self.values[key]
        return {"siblings": 0}

    def read(self, key, offset, length, options):
        if key not in self.values:
            return error("NOT_FOUND", "the value was replaced")
        return self.values[key][offset:offset + length]

    def reached(self, name):
        offset = len(self.uploads[name])
        return {"upload": b"%s@%d" % (name, offset), "offset": offset, "piece": MEBIBYTE}

    def upload_begin(self, key, options):
        self.uploads[key] = b""
        return self.reached(key)

    def upload_find(self, token, options):
        return self.reached(token.partition(b"@")[0])

    def upload_write(self, token, piece, options):
        name, _, offset = token.partition(b"@")
        assert int(offset) % MEBIBYTE == 0 and len(piece) <= 8 * MEBIBYTE
        self.uploads[name] = self.uploads[name][:int(offset)] + piece
        return self.reached(name)

    def upload_commit(self, token, options):
        return self.put(token.partition(b"@")[0], self.uploads[token.partition(b"@")[0]], options)

    def upload_abort(self, token, options):
        del self.uploads[token.partition(b"@")[0]]


class LargeValues(unittest.TestCase):
    def setUp(self):
        self.store = FakeStore()
        self.cluster = FakeCluster(self.store, seeds=("a:1", "b:1"))
        self.client = starling.Client("a:1")
        self.client._run = self.cluster.run

    def test_round_trip_with_lost_connections(self):
        for size in (0, 5, 8 * MEBIBYTE, 8 * MEBIBYTE + 1, 21 * MEBIBYTE + 12345):
            film = bytes_of(size)
            self.store.lose = 1
            self.assertEqual(self.client.upload("film", io.BytesIO(film)).siblings, 1)
            self.assertEqual(self.store.values, {b"film": film})
            self.store.lose = 1
            with self.client.open("film") as file:
                self.assertEqual((len(file), file.context, file.read() == film), (size, b"seen", True))
                self.assertEqual((file.seek(size // 2), file.read(10)), (size // 2, film[size // 2:][:10]))
                self.assertEqual((file.seek(-3, 2), file.read()) if size else (), (size - 3, film[-3:]) if size else ())

    def test_upload_resumes_from_its_last_token(self):
        film, reached = bytes_of(30 * MEBIBYTE + 7), []

        def on_progress(progress):
            reached.append(progress)
            if progress.stored > 15 * MEBIBYTE:
                raise KeyboardInterrupt

        with self.assertRaises(KeyboardInterrupt):
            self.client.upload("film", io.BytesIO(film), progress=on_progress)
        self.assertEqual(self.store.values, {})
        writes = len(self.cluster.requests)
        self.client.upload("film", io.BytesIO(film), go_on=reached[-1].token)
        self.assertEqual(self.store.values, {b"film": film})
        sent = sum(len(params[1]) for _, method, params in self.cluster.requests[writes:]
                   if method == "kv.upload_write")
        self.assertLess(sent, 16 * MEBIBYTE)

    def test_failing_source_aborts_the_upload(self):
        def torn():
            yield bytes(9 * MEBIBYTE)
            yield b"more"
            raise OSError("the tape is torn")

        with self.assertRaises(OSError):
            self.client.upload("film", torn())
        self.assertEqual((self.store.values, self.store.uploads), ({}, {}))

    def test_large_value_never_passes_for_a_small_one(self):
        self.store.values[b"film"] = bytes_of(9 * MEBIBYTE)
        film = self.client["film"]
        self.assertEqual((film.size, film.context), (9 * MEBIBYTE, b"seen"))
        self.assertEqual(self.client.open(film).read(5), b"00000")
        with self.assertRaises(starling.Refused) as refused:
            self.client.update("film", lambda value: value + b"more")
        self.assertIn("open() reads it", str(refused.exception))
        del self.client["film"]
        with self.assertRaises(starling.Refused) as refused:
            self.client.open(film).read(5)
        self.assertEqual(refused.exception.name, "NOT_FOUND")
        with self.assertRaises(KeyError):
            self.client.open("film")

    def test_open_takes_a_stored_name_for_a_key(self):
        self.store.values = {b"latest": b"report", b"report": b"text", b"long": bytes(5000)}
        self.assertEqual(self.client.open(self.client["latest"]).read(), b"text")
        self.assertRaises(KeyError, self.client.open, self.client["report"])
        self.assertEqual(self.client.open(self.client["long"]).read(), bytes(5000))

    def test_long_timeout_stays_within_the_limit_of_nodes(self):
        self.client.upload("film", bytes(9 * MEBIBYTE), timeout=600)
        self.client.open("film", timeout=600).read(1)
        self.assertEqual(max(params[-1]["timeout_ms"] for *_, params in self.cluster.requests), 60_000)

    def test_scan_returns_large_values(self):
        self.store.scan = lambda options: {"cursor": b"", "items": [
            {"key": b"film", "values": [], "large": [{"size": 9, "read": b"film"}], "context": b"seen"}]}
        self.assertEqual(list(self.client.items()), [(b"film", starling.Large(9, b"film"))])

    def test_pieces_skip_the_stored_bytes(self):
        for source in (b"abcdef", [b"ab", b"cd", b"", b"ef"], ["é", "cdef"], io.BytesIO(b"abcdef")):
            self.assertEqual(b"".join(_sources.pieces_of(source, 3)), b"def")

    def test_negative_seek_is_rejected(self):
        with self.assertRaises(ValueError):
            _files._seek_target(-1, 0, 0, 5)


if __name__ == "__main__":
    unittest.main(verbosity=2)
