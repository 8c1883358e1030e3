"""The commands of `kvcli link` and `kvcli feed`, as an operator uses them."""

import itertools
import json
import re
import shlex
import tomllib
import urllib.request

import harness
import sites_harness


class LinkCommands(sites_harness.SitesTest):
    def test_a_standby_is_watched_paused_promoted_and_removed(self):
        west, east = self.sites(size=1)
        west.put("key", "value")
        west.kvcli("atomic", "add", "visits")
        east.link_from(west)
        east.wait()
        east.await_link("from", "running")
        self.assertRegex(east.kvcli("link", "list").stdout,
                         r"(?s)west +from +running.* \d+(\.\d)? s .*all buckets +west")
        self.assertIn("All 2 keys are equal", east.kvcli("link", "verify").stdout)
        self.assertIn("the link from 'west' was added", east.kvcli("cluster", "events").stdout)

        east.kvcli("link", "suspend", "west")
        self.assertRegex(east.kvcli("status").stdout, "(?s)paused .* unknown .*kvcli link resume west")
        self.assertIn("resume", east.kvcli("link", "wait", code=1).stderr)
        west.put("key", "later")
        self.assertIn("link from west is paused", east.kvcli("link", "verify", code=1).stdout)

        def names_missing_copy():  # a request that was under way may still bring the first
            west.kvcli("atomic", "add", next(new_names))
            return "direct link from their home" in east.kvcli("link", "verify", code=1).stdout

        new_names = map(str, itertools.count())
        self.wait_until(names_missing_copy)
        east.kvcli("link", "resume", "west")
        with west.relay.cut():
            self.assertIn("from west", east.kvcli("link", "wait", "--for", "0s", code=6).stderr)
            self.assertIn("from west", east.kvcli("link", "wait", "--timeout", "1s", code=6).stderr)
            self.assertIn("cannot reach the other site", east.kvcli("link", "verify", code=5).stderr)
        east.wait()

        east.kvcli("item", "put", "chat", "1", "only here")
        east.kvcli("delete", "key")
        differences = east.kvcli("link", "verify", code=1).stdout
        self.assertRegex(differences, "chat +1 +plain +only here")
        self.assertRegex(differences, "(?s)key +plain +only there.*write it again at west")
        self.assertRegex(east.kvcli("link", "promote", "locks").stdout, "(?s)No write was lost.*locks +here")
        self.assertIn("NOT_HOME", east.kvcli("atomic", "add", "visits", code=1).stderr)
        east.kvcli("link", "remove", "west", "--direction", "to", code=3)
        self.assertRegex(east.kvcli("link", "remove", "west", "--direction", "from").stdout,
                         "with --direction to.*writes all its atomic keys")
        self.assertEqual(east.kvcli("atomic", "add", "visits").stdout.strip(), "2")

    def test_the_metrics_and_the_status_show_a_lag_and_other_defaults(self):
        west, east = self.sites(size=1, secured=False)

        def metric(site, name):
            with urllib.request.urlopen(f"http://{site.members[0].settings['listen.http']}/metrics") as answer:
                return float(re.search(rf"(?m)^starling_link_{name}{{.*}} (.*)$", answer.read().decode())[1])

        west.kvcli("bucket", "set", "profiles", "--conflicts", "latest")
        self.assertIn("'profiles' has other defaults", east.kvcli("link", "add", "west", west.link_address()).stdout)
        east.wait()
        self.wait_until(lambda: "other defaults for the bucket 'profiles'" in east.kvcli("status").stdout)
        self.assertEqual(metric(east, "suspended"), 0)
        with west.relay.cut():
            west.put("key", "value")
            self.wait_until(lambda: metric(east, "lag_seconds") > 6 and metric(west, "lag_bytes") > 0)
        self.wait_until(lambda: metric(east, "lag_seconds") < 6 and metric(west, "lag_bytes") == 0)
        east.kvcli("link", "suspend", "west")
        self.wait_until(lambda: metric(east, "suspended") == 1)

    def test_the_audit_log_names_a_reader_once_and_nothing_shows_the_login(self):
        audit = self.root / "audit.log"
        west, east = self.sites(size=1, **{"security.audit_log": str(audit), "log.level": "debug"})
        login = self.root / "east.login"
        west.kvcli("user", "add", "east", "--role", "link", "-o", login)
        added = east.kvcli("link", "add", "west", west.link_address(), "--link-login", login)
        self.assertRegex(added.stdout, "all buckets +west")
        east.wait()
        west.kvcli("feed", "read", "--once")
        entries = [json.loads(line) for line in audit.read_text().splitlines()]
        for method in ("link.call", "feed.read"):
            self.assertEqual([entry["event"] for entry in entries if entry.get("method") == method], ["export"])

        east.kvcli("backup", self.root / "backup")
        shown = [east.kvcli("-f", "json", *command.split()).stdout for command in ("status", "ring", "link list")]
        shown += [path.read_text("latin-1") for pattern in ("audit.log", "*/*/log", "backup/**/*")
                  for path in self.root.glob(pattern) if path.is_file()]
        self.assertNotIn(tomllib.loads(login.read_text())["token"], "".join(shown))

    def test_the_timeout_ends_the_wait_for_a_silent_site(self):
        west, east = self.sites(size=1, secured=False)
        east.link_from(west)
        west.members[0].freeze()
        self.addCleanup(west.members[0].kill)
        self.assertIn("allow more time", east.kvcli("link", "verify", "--timeout", "500ms", code=6).stderr)
        failed = east.kvcli("link", "set", "west", west.link_address(), "--timeout", "500ms", code=5)
        self.assertIn("safe to repeat", failed.stderr)

    def test_mistakes_are_explained(self):
        site = self.site("alone", size=1, secured=False)
        unused = f"127.0.0.1:{next(harness.PORTS)}"
        site.kvcli("feed", "add", "search")
        self.assertIn("search", site.kvcli("feed", "list").stdout)
        for command, code, message in [
            (f"link add here {unused}", 1, "is not 'here'"),
            (f"link add west http://{unused}/", 1, "client addresses"),
            (f"link add west {unused}", 5, unused),
            (f"link add west {unused} --link-login missing.login", 2, "missing.login"),
            ("link set west", 2, "--link-login"),
            ("link suspend west", 3, "kvcli link list"),
            ("link wait --for 1s --for 2s", 2, "--for is given more than once"),
            ("link promote", 2, "--all"),
            ("link promote --from ''", 2, "it is empty"),
            (f"link add west {unused} --home ''", 2, "it is empty"),
            ("link wait ''", 2, "it is empty"),
            ("link verify ''", 2, "it is empty"),
            ("feed add index --user nobody", 3, "kvcli user list"),
            ("link remove search", 1, "kvcli feed remove search"),
            ("feed remove index", 3, "kvcli feed list"),
        ]:
            with self.subTest(command):
                self.assertIn(message, site.kvcli(*shlex.split(command), code=code).stderr)


if __name__ == "__main__":
    harness.main()
