"""Login files, and the dispatcher's handling of nodes that reject a login."""

import base64
import os
import pathlib
import pickle
import tempfile
import traceback
import unittest
from unittest import mock

from fake_cluster import LOST, FakeCluster, error

import starling
from starling._login import login_source

TOKEN = "stl_" + "s" * 43
FOUND = {"values": [b"v"], "context": b"c"}


class Files(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = pathlib.Path(folder.name) / "shop.login"
        self.path.write_text(f'user = "shop"\ntoken = "{TOKEN}"\n')

    def failure(self, kind, **options):
        """Returns the traceback of a constructor that must fail, and must not show the token."""
        with self.assertRaises(kind) as raised:
            starling.Client(**options)
        text = "".join(traceback.format_exception(kind, raised.exception, None))
        self.assertNotIn(TOKEN, text)
        return text

    def test_bom_crlf_and_unknown_fields_are_accepted(self):
        text = f"\ufeff# é\r\nuser = 'shop'\r\ntoken = '{TOKEN}'\r\nlater = 1\r\nca = '''\r\nPEM\r\n'''\r\n"
        for form in text, text.encode():
            self.assertEqual(starling.Login.parse(form), starling.Login("shop", TOKEN, "PEM\n"))

    def test_repr_omits_the_token(self):
        self.assertEqual(repr(starling.Login("shop", TOKEN)), "Login(user='shop')")

    def test_invalid_files_are_named_with_their_fault(self):
        for text, fault in [(f'user = "shop"\ntoken = {TOKEN}', "not TOML (at line 2"), (TOKEN, "not TOML"),
                            ("\0\xff", "not TOML"), ("", "no token"), (f'token = ["{TOKEN}"]', "must be strings"),
                            (f'token = "{TOKEN}"\nca = "ca.pem"', "no valid PEM")]:
            self.path.write_text(text)
            message = self.failure(ValueError, login=self.path)
            self.assertIn(fault, message)
            self.assertIn(str(self.path), message)

    def test_unusable_arguments_never_mean_plain(self):
        self.failure(FileNotFoundError, login=self.path.with_name("missing"))
        self.failure(FileNotFoundError, login="")
        self.failure(TypeError, login=0)
        self.failure(TypeError, login=True)
        self.assertIn("must be the path", self.failure(ValueError, login=TOKEN))

    def test_a_login_may_be_given_as_its_content(self):
        text = self.path.read_text()
        for content in text, text.replace("\n", "\r\n"), base64.b64encode(text.encode()).decode():
            self.assertEqual(login_source(content).current().login.token, TOKEN)

    def test_the_environment_is_the_default(self):
        with mock.patch.dict(os.environ, STARLING_LOGIN=str(self.path)):
            self.assertEqual(login_source(None).current().login.token, TOKEN)
            self.assertEqual(login_source(starling.Login("", "other")).current().login.token, "other")
            self.assertIsNone(login_source(False))
        with mock.patch.dict(os.environ, STARLING_LOGIN=""):
            self.assertIsNone(login_source(None))

    def test_changes_apply_and_a_broken_file_leaves_the_last_valid_one(self):
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.path.parent)
        source = login_source(self.path.name)
        os.chdir("/")
        self.assertIs(source.current(), source.current())
        self.path.write_text('token = "new"')
        self.assertEqual(source.current().login.token, "new")
        for damage in lambda: self.path.write_text('token = "ha'), self.path.unlink:
            damage()
            self.assertEqual(source.current().login.token, "new")
            self.assertIn("is unusable", source.problem)

    def test_a_pipe_is_read_once(self):
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        os.write(writer, self.path.read_bytes())
        os.close(writer)
        source = login_source(f"/dev/fd/{reader}")
        self.assertEqual((source.current().login.token, source.problem), (TOKEN, ""))


class Rejections(unittest.TestCase):
    def cluster(self, script=lambda *_: FOUND, rejecting=()):
        nodes = ("a:1", "b:1", "c:1")
        cluster = FakeCluster(script, seeds=nodes, members=nodes)
        cluster.rejecting = set(rejecting)
        return cluster

    def get(self, cluster):
        return cluster.run(cluster.ops.get("k", None))

    def rejection(self, cluster, within):
        begun = cluster.now
        with self.assertRaises(starling.Unauthenticated) as raised:
            self.get(cluster)
        self.assertLess(cluster.now - begun, within)
        return raised.exception

    def test_one_node_that_knows_the_user_is_enough(self):
        self.assertEqual(self.get(self.cluster(rejecting=["a:1", "b:1"])), b"v")

    def test_every_call_fails_quickly_and_the_first_after_the_remedy_succeeds(self):
        cluster = self.cluster(rejecting=["a:1", "b:1"])
        cluster.dead = {"c:1"}
        for _ in range(20):
            failure = self.rejection(cluster, within=0.5)
        self.assertIn("a:1 (unknown token), b:1 (unknown token), c:1 (refused)", str(failure))
        self.assertIsInstance(pickle.loads(pickle.dumps(failure)), starling.Unauthenticated)
        cluster.dead = set()
        self.assertEqual(self.get(cluster), b"v")

    def test_a_frozen_node_does_not_hide_the_cause(self):
        cluster = self.cluster(rejecting=["a:1", "b:1"])
        cluster.frozen = {"c:1"}
        for _ in range(3):
            self.rejection(cluster, within=2.5)

    def test_a_lost_connection_is_dialed_again_before_the_call_fails(self):
        replies = iter([LOST, FOUND])
        self.assertEqual(self.get(self.cluster(lambda *_: next(replies), rejecting=["a:1", "b:1"])), b"v")

    def test_a_rejected_request_is_retried_on_a_new_connection(self):
        cluster = self.cluster(lambda address, *_: error("UNAUTHENTICATED") if address == "a:1" else FOUND)
        self.assertEqual(self.get(cluster), b"v")
        self.assertEqual(cluster.closed, ["a:1"])

    def test_a_write_in_flight_when_the_user_is_removed_stays_in_doubt(self):
        def remove_user(*_):
            cluster.rejecting = set(cluster.members)
            return LOST

        cluster = self.cluster(remove_user)
        with self.assertRaisesRegex(starling.InDoubt, "unknown token"):
            cluster.run(cluster.ops.put("k", "v", None))


if __name__ == "__main__":
    unittest.main()
