"""Changes of data through the page, in Chromium."""

import base64
import http.server
import json
import random
import threading
import urllib.error
import urllib.parse
import urllib.request

import redis

import browser
import harness
import secured
from page_harness import MARKUP, PageTest

# Runs `window.beforeWrite` and `window.afterWrite` once, around the page's next write.
HOOKS = """{ const realFetch = fetch;
    const once = async name => { const hook = window[name]; delete window[name]; await hook?.(); };
    fetch = async (url, options) => {
        if (!["PUT", "DELETE"].includes(options.method)) return realFetch(url, options);
        await once("beforeWrite");
        const response = await realFetch(url, options);
        await once("afterWrite");
        return response;
    } }"""


class EditTest(PageTest):
    def offered(self):
        return self.texts("#found button")

    def fill(self, field, text):
        self.page.run(f"byId('{field}').focus(); byId('{field}').select()")
        self.page.type(text)

    def append(self, text):
        self.page.run("byId('text').focus(); byId('text').selectionStart = byId('text').value.length")
        self.page.type(text)

    def submit(self, label, *outcome):
        self.activate(label)
        self.wait_until(lambda: self.page.run("byId('editor').ariaBusy") == "false")
        self.wait_for_text("#outcome", *outcome)

    def edit(self, text, *outcome):
        self.activate("Edit")
        self.fill("text", text)
        self.submit("Save", *outcome)


class Edits(EditTest, harness.SharedCluster):
    def setUp(self):
        super().setUp()
        self.url = f"http://{self.members[0].settings['listen.http']}"
        self.client = self.enterContext(self.members[0].connect())
        self.open("about:blank")
        self.place = {"bucket": self.bucket, "key": "k"}

    def tearDown(self):
        self.assert_fits_a_phone()
        self.assertEqual([line for line in self.page.console if "Failed to load resource" not in line], [])
        super().tearDown()

    def kinds(self):
        """Makes `place` a key of each kind in turn, with a name that needs encoding. Yields whether it is atomic."""
        self.client.call("bucket.set", f"{self.bucket} 2", {"items": "atomic"})
        name = b"../a+b &c=%41#?\xff"
        for atomic, more in ((False, {}), (False, {"collection": name}), (True, {"kind": "atomic"}),
                             (True, {"collection": name, "bucket": f"{self.bucket} 2"})):
            self.place = {"bucket": self.bucket, "key": name, **more}
            yield atomic

    def address(self, **more):
        query = {**self.place, **more}
        route = query.pop("kind", "items" if "collection" in query else "kv")
        return f"{self.url}/v2/{route}/-?{urllib.parse.urlencode(query)}"

    def put(self, value, content_type="application/x-www-form-urlencoded", **query):
        request = urllib.request.Request(self.address(**query), value, {"Content-Type": content_type}, method="PUT")
        urllib.request.urlopen(request).close()

    def stored(self):
        with urllib.request.urlopen(self.address()) as answer:
            entry = json.load(answer)
        return entry.get("values", [{**entry, **entry["value"]}] if entry.get("value") else [])

    def values(self):
        return sorted(one["text"].encode() if "text" in one else base64.b64decode(one["base64"])
                      for one in self.stored())

    def replace(self, value, *content_type, **query):
        self.put(value, *content_type, **query, **({} if "kind" in self.place else {"replace": "true"}))

    def send(self, method, **query):
        urllib.request.urlopen(urllib.request.Request(self.address(**query), method=method)).close()

    def expire(self):
        self.replace(b"old", ttl="1ms")
        self.wait_until(lambda: not self.stored())

    def lose_the_request(self):
        self.page.run("beforeWrite = () => { throw new TypeError('Failed to fetch'); }")

    def browse(self):
        self.page.open("about:blank")
        self.page.open(f"{self.url}/#data?{urllib.parse.urlencode(self.place, quote_via=urllib.parse.quote)}")
        self.wait_for_text("#found", "Replicas")
        self.page.run(HOOKS)

    def race(self):
        """Has another client write just before the page's next write, after all of the page's reads."""
        self.page.run(f"""beforeWrite = () =>
            fetch({json.dumps(self.address())}, {{method: "PUT", body: "theirs"}})""")

    def test_every_kind_is_edited_given_a_ttl_and_deleted(self):
        for atomic in self.kinds():
            self.put(b"old", "text/x-note; name=\xe9", ttl="10m")
            (before,) = self.stored()
            self.browse()
            self.edit(f"{MARKUP} é", "Saved")
            self.assertEqual(self.texts("pre"), [f"{MARKUP} é"])
            (after,) = self.stored()
            self.assertEqual(after.get("content_type"), None if atomic else before["content_type"])
            self.assertTrue(0 < after["ttl_ms"] <= before["ttl_ms"] + 5000, after)
            for ttl, shown in (("3d", "Expires in 2 d"), ("never", "Never expires")):
                self.activate("Change TTL")
                self.fill("ttl", ttl)
                self.submit("Save", "Saved")
                self.wait_for_text(".values", shown)
            self.assertEqual(self.values(), [f"{MARKUP} é".encode()])
            self.activate("Delete")
            self.activate("Cancel")
            self.assertEqual(self.page.run("document.activeElement.innerText"), "Delete")
            self.activate("Delete")
            self.submit("Delete", "Deleted")
            self.assertEqual((self.values(), self.offered()), ([], []))

    def test_an_edit_keeps_the_present_deadline_whatever_the_buckets_default(self):
        self.client.call("bucket.set", self.bucket, {"ttl_ms": 60_000})
        self.put(b"old", ttl="10m")
        self.browse()
        self.client.call("kv.touch", "k", 0, {"bucket": self.bucket})
        self.edit("new", "Saved")
        self.assertEqual(self.stored(), [{"size": 3, "text": "new"}])

    def test_a_change_since_the_read_is_shown_and_the_draft_is_kept(self):
        for _ in self.kinds():
            self.put(b"old")
            self.browse()
            self.activate("Edit")
            self.fill("text", "mine")
            self.replace(b"theirs")
            self.follow("Refresh")
            self.submit("Save", "has changed", "Nothing was written")
            self.assertEqual((self.values(), self.texts("pre")), ([b"theirs"], ["theirs"]))
            self.page.press("Enter", "\r")
            self.page.run("byId('submit').dispatchEvent(new MouseEvent('click', {detail: 2, cancelable: true}))")
            self.assertIn("has changed", self.text("#outcome"))
            self.submit("Save anyway", "Saved")
            self.assertEqual(self.values(), [b"mine"])

    def test_a_racing_write_is_never_lost(self):
        self.client.call("bucket.set", self.bucket, {"conflicts": "latest"})
        for atomic in self.kinds():
            for action, field, label, mine in (("Edit", "text", "Save", [b"1h"]), ("Delete", None, "Delete", []),
                                               ("Change TTL", "ttl", "Save", [b"old"])):
                self.put(b"old")
                self.browse()
                self.activate(action)
                if field:
                    self.fill(field, "1h")
                self.race()
                self.submit(label, "Nothing was written" if atomic else "Another client")
                self.assertEqual(self.values(), [b"theirs"] if atomic else [*mine, b"theirs"])
                self.assertNotIn("ttl_ms", next(one for one in self.stored() if one["text"] == "theirs"))

    def test_a_new_ttl_does_not_bring_a_deleted_value_back(self):
        self.put(b"old")
        self.browse()
        self.activate("Change TTL")
        self.fill("ttl", "1h")
        self.client.call("kv.delete", "k", {"bucket": self.bucket})
        self.submit("Save", "Nothing was written")
        self.assertEqual((self.values(), self.texts("#editor:not([hidden])")), ([], []))

    def test_siblings_are_resolved_by_choice_or_by_hand(self):
        self.put(b"\xff\x00", "image/png", ttl="10m")
        self.put(b"milk")
        self.browse()
        self.assertCountEqual(self.offered(), ["Keep this one", "Keep this one", "Merge into this one", "Delete all"])
        self.page.run("""[...document.querySelectorAll('.values li')]
            .find(one => one.innerText.includes('ff 00')).querySelector('button').click()""")
        self.submit("Keep it", "Saved")
        (kept,) = self.stored()
        self.assertEqual((kept["base64"], kept["content_type"], "ttl_ms" in kept), ("/wA=", "image/png", True))
        self.put(b"eggs")
        self.follow("Refresh")
        self.activate("Merge into this one")
        self.append(",rice")
        self.assert_fits_a_phone()
        self.submit("Save", "Saved")
        self.assertEqual(self.stored(), [{"size": 9, "text": "eggs,rice"}])

    def test_an_edit_changes_no_other_byte(self):
        for value, added in (("a\r\nb\r\n", "\r\nz"), ("\n\ufeffa\0\x1b\t\u2028\x85 😀 \n", "\nz"), ("", "\nz"),
                             ('{"id":9007199254740993, "price":1.10}', "\nz"), ("a\rb", "\rz")):
            self.put(value.encode(), replace="true")
            self.browse()
            self.activate("Edit")
            self.append("\nz")
            self.submit("Save", "Saved")
            self.assertEqual(self.values(), [(value + added).encode()])

    def test_only_faithful_changes_are_offered(self):
        for value in (b"a\r\nb\n", b"a\rb\n", b"\xff\x00", b"x" * 300_000):
            self.put(value, replace="true")
            self.browse()
            if len(value) > 4096:
                self.assertEqual(self.offered(), ["Delete"])
                self.follow("Load all 300 kB")
            self.assertEqual(self.offered(), ["Change TTL", "Delete"])
            self.activate("Change TTL")
            self.fill("ttl", "1h")
            self.submit("Save", "Saved")
            self.assertEqual(self.values(), [value])
        self.client.call("kv.put", "k", "a=1", {"bucket": self.bucket, "replace": True,
                                                "content_type": "application/x-www-form-urlencoded"})
        self.browse()
        self.assertEqual(self.offered(), ["Delete"])
        self.put(random.randbytes(9 << 20), replace="true")
        self.browse()
        self.assertEqual(self.offered(), ["Delete"])
        self.activate("Delete")
        self.submit("Delete", "Deleted")
        self.assertEqual(self.stored(), [])

    def test_a_previewed_value_is_edited_as_a_whole(self):
        self.put(b"x" * 9000)
        self.browse()
        self.follow("Load all 9.0 kB")
        self.activate("Edit")
        self.append("y")
        self.submit("Save", "Saved")
        self.assertEqual(self.values(), [b"x" * 9000 + b"y"])

    def test_redis_strings_are_edited_and_collections_only_deleted(self):
        with redis.Redis.from_url(f"redis://{self.members[0].settings['listen.redis']}") as client:
            self.place = {"bucket": "redis0", "key": "k"}
            client.set("k", "41", ex=600)
            self.browse()
            self.edit("42", "Saved")
            self.assertEqual((client.incr("k"), client.ttl("k") > 0), (43, True))
            client.delete("k")
            client.rpush("k", "a")
            self.browse()
            self.assertEqual(self.offered(), ["Delete"])
            self.activate("Delete")
            client.rpush("k", "b")
            self.submit("Delete", "Nothing was written")
            self.activate("Delete")
            self.submit("Delete", "Deleted")
            self.assertEqual(client.exists("k"), 0)

    def test_a_write_in_doubt_is_sent_again_as_the_same_write(self):
        for _ in self.kinds():
            self.put(b"old", ttl="10m")
            self.browse()
            self.page.run("afterWrite = () => { throw new TypeError('Failed to fetch'); }")
            self.edit("new", "may or may not")
            self.assertTrue(self.page.run("byId('text').readOnly"))
            self.submit("Send again", "Saved.")
            self.assertEqual(self.values(), [b"new"])

    def test_an_expired_value_is_saved_only_with_a_new_ttl(self):
        for _ in self.kinds():
            self.put(b"old", ttl="10m")
            self.browse()
            self.activate("Edit")
            self.fill("text", "mine")
            self.expire()
            self.submit("Save", "Nothing was written")
            self.submit("Save anyway")
            self.assertEqual((self.values(), self.page.run("byId('ttl').placeholder")), ([], ""))
            self.fill("ttl", "1h")
            self.submit("Save anyway", "Saved")
            self.assertGreater(self.stored()[0]["ttl_ms"], 600_000)

    def test_a_lost_request_is_not_sent_again_after_a_change(self):
        for _ in self.kinds():
            for change, left in ((lambda: self.send("DELETE"), []), (self.expire, []),
                                 (lambda: self.replace(b"theirs"), [b"theirs"])):
                self.replace(b"old")
                self.browse()
                self.activate("Change TTL")
                self.fill("ttl", "30d")
                self.lose_the_request()
                self.submit("Save", "may or may not")
                change()
                self.submit("Send again", "has changed")
                self.assertEqual(self.values(), left)

    def test_a_request_that_is_sent_again_keeps_the_deadline(self):
        for _ in self.kinds():
            self.put(b"old", ttl="10m")
            self.browse()
            self.lose_the_request()
            self.edit("new", "may or may not")
            self.wait_until(lambda sent=self.stored()[0]["ttl_ms"]: self.stored()[0]["ttl_ms"] < sent - 3000)
            (before,) = self.stored()
            self.submit("Send again", "Saved.")
            (after,) = self.stored()
            self.assertEqual(after["text"], "new")
            self.assertLess(after["ttl_ms"], before["ttl_ms"] + 2000)

    def test_a_write_that_looks_the_same_is_a_change(self):
        for _ in self.kinds():
            for old, new in ((b"same", b"same"), (b"x" * 5000 + b"1", b"x" * 5000 + b"2")):
                self.replace(old)
                self.browse()
                self.activate("Delete")
                self.replace(new)
                self.submit("Delete", "Nothing was written")
                self.assertEqual(self.values(), [new])

    def test_a_write_of_another_item_is_no_change(self):
        self.place["collection"] = "c"
        self.put(b"old")
        self.browse()
        self.put(b"other", key="k2")
        self.edit("new", "Saved.")
        self.assertEqual(self.values(), [b"new"])

    def test_typed_text_stays_until_it_is_saved_or_cancelled(self):
        self.put(b"old")
        self.put(b"other", key="k2")
        self.browse()
        self.activate("Edit")
        self.fill("text", "mine")

        def assert_kept(button):
            self.activate(button)
            self.assertEqual(self.page.run("byId('text').value"), "mine")
            self.assertIn("Save or cancel", self.text("#outcome"))

        for button in ("Change TTL", "Edit", "Delete"):
            assert_kept(button)
        self.follow(self.bucket)
        self.follow("k2")
        self.assertTrue(self.page.run("byId('editor').hidden"))
        assert_kept("Edit")
        self.follow("k")
        self.put(b"theirs")
        self.submit("Save", "has changed")
        assert_kept("Merge into this one")
        self.submit("Save anyway", "Saved")
        self.assertEqual(self.values(), [b"mine"])

    def test_the_browser_asks_before_it_unloads_typed_text(self):
        self.put(b"old")
        for text, dialogs in (("", []), ("mine", ["beforeunload"])):
            self.browse()
            self.activate("Edit")
            self.append(text)
            self.page.dialogs.clear()
            self.browse()
            self.assertEqual(self.page.dialogs, dialogs)

    def test_of_equal_siblings_the_chosen_one_keeps_its_deadline(self):
        for more in ({}, {"collection": "c"}):
            self.place.update(more)
            for shown, expires in (("Expires in", True), ("Never expires", False)):
                self.replace(b"same", ttl="10m")
                self.put(b"same")
                self.browse()
                self.page.run(f"""[...document.querySelectorAll('.values li')]
                    .find(one => one.innerText.includes('{shown}')).querySelector('button').click()""")
                self.submit("Keep it", "Saved")
                self.assertEqual(["ttl_ms" in one for one in self.stored()], [expires])

    def test_save_anyway_keeps_the_present_type_line_ends_and_deadline(self):
        for atomic in self.kinds():
            self.put(b"a\r\nb", "text/csv")
            self.browse()
            self.activate("Edit")
            self.fill("text", "[\n1]")
            self.replace(b"{\n}", "application/json", ttl="10m")
            self.submit("Save", "has changed")
            self.submit("Save anyway", "Saved")
            (one,) = self.stored()
            self.assertEqual((one["text"], one.get("content_type"), "ttl_ms" in one),
                             ("[\n1]", None if atomic else "application/json", True))

    def test_a_refused_ttl_can_be_corrected(self):
        self.put(b"old")
        self.browse()
        self.activate("Edit")
        self.fill("text", "new")
        for ttl in ("0", "5", "1h&replace=1"):
            self.fill("ttl", ttl)
            self.submit("Save", "Nothing was written", "TTL")
        self.fill("ttl", "1h")
        self.submit("Save", "Saved")
        self.assertEqual(self.values(), [b"new"])

    def test_a_draft_stays_with_its_key(self):
        self.put(b"old")
        self.put(b"x" * 9000)
        self.browse()
        self.activate("Merge into this one")
        self.follow("Load all 9.0 kB")
        self.assertEqual(self.page.run("byId('text').value"), "old")
        self.follow(self.bucket)
        self.assertTrue(self.page.run("byId('editor').hidden"))


class Names(EditTest, harness.SystemTest):
    def test_invisible_characters_are_escaped_in_every_name(self):
        http = f"127.0.0.1:{next(harness.PORTS)}"
        node = self.node("first", node__name="a\u200bb ", listen__http=http).start("ready:")
        shown = r"a\xe2\x80\x8bb\x20"
        node.call("bucket.set", " c\u200b", {"ttl_ms": 60_000})
        self.open(f"http://{http}/")
        self.wait_for_text("#events", f"Node '{shown}' started", r"bucket '\x20c\xe2\x80\x8b' were set")
        for place in ("#who", "#members", "#whose", "#usage"):
            self.assertIn(shown, self.text(place))
            self.assertIn(r"\x20", self.texts(f"{place} .escape"))
        self.assertIn(shown, self.page.run("document.title"))
        text = self.page.run(r"""(async () => {
            const [status, ring] = [await readStatus(), await ask("/v1/cluster/ring")];
            status.members[0].machine = "machine\u200b";
            status.waiting = [{node: "1", name: "joiner\u200b", peer: ""}];
            status.links = [{name: "link\u200b", direction: "from", state: "down", lag_bytes: 0}];
            status.homes = [{site: "site\u200b"}];
            status.warnings = ["the node's zone 'zone ' and user 'two  words' lack a\u200b"];
            showCluster(status, ring);
            return document.body.innerText;
        })()""")
        self.assertNotIn("\u200b", text)
        self.assertIn(r"the node's zone 'zone\x20' and user 'two\x20\x20words' lack", text)
        self.page.open(f"http://{http}/#data?bucket=b&key=k")
        self.wait_for_text("#found dl", shown)
        self.assertNotIn("\u200b", self.page.run("document.body.textContent"))


class OtherSite(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<h1>Another site</h1><iframe name=target></iframe>")

    def log_message(self, *_):
        pass


class Logins(EditTest, secured.SecuredTest):
    def start(self, *grants):
        """Opens a key on a secured node as a user with these grants, or without any on an open node."""
        (self.server,) = self.cluster(1, secured=bool(grants))
        self.url = f"{'https' if grants else 'http'}://{self.server.http}"
        if grants:
            self.login = self.add_user(self.server, "eve", *grants)
        self.client = self.enterContext(self.server.log_in(self.add_user(self.server, "app", "--write-all"))
                                        if grants else self.server.connect())
        self.client.call("kv.put", "ann", "old", {"bucket": "carts"})
        address = self.url.replace("//", f"//eve:{self.login.token}@") if grants else self.url
        self.open(f"{address}/#data?bucket=carts&key=ann", browser.public_key(self.server.http) if grants else b"")
        self.wait_for_text("pre", "old")

    def test_a_reader_is_offered_no_change(self):
        self.start("--read", "carts", "--write", "notes")
        self.assertEqual(self.offered(), [])

    def test_a_revoked_permission_is_reported(self):
        self.start("--write", "carts", "--read", "carts")
        self.kvcli(self.server, "user", "revoke", "eve", "--write", "carts")
        self.kvcli(self.server, "user", "grant", "eve", "--read", "carts")
        self.edit("new", "Nothing was written", "may not write bucket")
        self.assertEqual(self.page.run("byId('text').value"), "new")

    def assert_only_the_own_page_writes(self):
        self.edit("mine", "Saved")
        site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherSite)
        threading.Thread(target=site.serve_forever, daemon=True).start()
        self.addCleanup(site.server_close)
        self.addCleanup(site.shutdown)
        for host in ("127.0.0.1", "localhost"):  # another port of the node's site, and another site
            self.page.open(f"http://{host}:{site.server_port}/")
            self.wait_for_text("h1", "Another site")
            self.page.run(f"""(async () => {{
                const node = {json.dumps(self.url)}, key = `${{node}}/v2/kv/ann?bucket=carts&replace=1`;
                const sent = {{credentials: "include", body: "theirs"}}, frame = document.querySelector("iframe");
                const loaded = start => new Promise(resolve => {{ frame.onload = resolve; start(); }});
                await Promise.allSettled([
                    fetch(key, {{...sent, method: "POST", mode: "no-cors"}}),
                    fetch(key, {{...sent, method: "POST", mode: "no-cors", referrerPolicy: "no-referrer"}}),
                    fetch(key, {{...sent, method: "PUT"}}),
                    fetch(`${{node}}/v2/kv/ann?bucket=carts`, {{credentials: "include", method: "DELETE"}})]);
                const form = Object.assign(document.createElement("form"),
                    {{action: key, method: "post", enctype: "text/plain", target: "target"}});
                await loaded(() => document.body.appendChild(form).submit());
                await loaded(() => frame.src = `${{node}}/put?bucket=carts&key=ann&value=theirs`);
            }})()""")
            self.assertEqual(self.client.get("ann", bucket="carts")[b"values"], [b"mine"])
        self.assertIn("ERR_BLOCKED_BY_RESPONSE", str(self.page.console), "the requests have reached the node")

    def test_other_sites_cannot_write_to_an_open_node(self):
        self.start()
        self.assert_only_the_own_page_writes()
        with urllib.request.urlopen(self.url) as answer:  # nor can they trick the user into a click
            self.assertIn("frame-ancestors 'none'", answer.headers["Content-Security-Policy"])

    def test_other_sites_cannot_use_the_login(self):
        self.start("--write", "carts")
        self.assert_only_the_own_page_writes()
        # Whether a browser adds the login to such requests is its own choice.
        password = base64.b64encode(f"eve:{self.login.token}".encode()).decode()
        for sign in ({"Origin": "https://other.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"}):
            request = urllib.request.Request(f"{self.url}/v2/kv/ann?bucket=carts", b"theirs",
                                             {"Authorization": f"Basic {password}", **sign})
            with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
                urllib.request.urlopen(request, context=self.login.tls)


if __name__ == "__main__":
    harness.main()
