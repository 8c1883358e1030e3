"""The page's data browser, in Chromium and with the keyboard alone."""

import json
import pathlib
import random
import urllib.parse
import urllib.request

import redis

import browser
import harness
import secured
from page_harness import MARKUP, PageTest

PLACEMENT = json.loads((pathlib.Path(__file__).resolve().parent.parent / "conformance/placement.json").read_text())


class Data(PageTest, harness.SharedCluster):
    def setUp(self):
        super().setUp()
        self.url = f"http://{self.members[0].settings['listen.http']}/"
        self.client = self.enterContext(self.members[0].connect())

    def tearDown(self):
        self.assert_fits_a_phone()
        self.assertEqual(self.page.console, [])
        self.assertEqual([url for url in self.page.asked if not url.startswith((self.url, "data:"))], [])
        super().tearDown()

    def write(self, method, *params, **options):
        self.client.call(method, *params, {"bucket": self.bucket, **options})

    def browse(self):
        self.open(f"{self.url}#data?bucket={urllib.parse.quote(self.bucket)}")
        self.wait_for_text("#defaults", "Conflicts")

    def keys(self):
        return self.texts(".listing tbody th")

    def largest_answer(self):
        return self.page.run("Math.max(...performance.getEntriesByType('resource').map(one => one.decodedBodySize))")

    def test_buckets_have_their_sizes_and_defaults(self):
        self.client.call("bucket.set", MARKUP, {"conflicts": "latest", "ttl_ms": 5_400_000, "w": "all"})
        for self.bucket in ("", b"\xff", MARKUP):
            self.write("kv.put", "k", random.randbytes(2 << 20), w="all")
        self.browse()
        self.wait_for_text("#defaults", "Conflicts latest", "TTL 90m", "W all")
        self.wait_for_text("#found", "k\tbinary\t2.1 MB\tin 89 min")
        for name in ("default", r"\xff"):
            self.follow("Buckets")
            self.wait_for_text("#found", f"{MARKUP}\t1\t0\t2.1 MB\tlatest\t90m\tdefault\tall\tzstd")
            self.assert_fits_a_phone()
            self.follow(name)
            self.assertEqual(self.keys(), ["k"])

    def test_pages_have_every_key_once_and_back_returns_to_the_same_place(self):
        names = [f"user/{number}" for number in range(60)]
        self.write("kv.mput", [[name, "v"] for name in [*names, *map(str, range(900))]])
        self.browse()
        self.search("user/", "Filter")
        self.assertEqual(self.page.run("document.activeElement.id"), "filter")
        last = self.keys()[-1]
        position = self.page.run("scrollTo(0, 9999); scrollY")
        self.follow(last)
        self.back()
        self.assertEqual(self.page.run("[document.activeElement.innerText, scrollY, byId('key').value]"),
                         [last, position, "user/"])
        seen = self.keys()
        while "Next page" in self.text(".pager"):
            self.follow("Next page")
            seen += self.keys()
        self.assertCountEqual(seen, names)
        self.search("nobody", "Filter")
        self.wait_for_text("#found", "There are no plain keys with this prefix.")

    def test_an_empty_page_is_not_the_end_of_a_search(self):
        self.write("kv.put", "rare", "v")
        self.browse()
        self.page.run("""const realAsk = ask;
            ask = path => path.startsWith('/v2/kv?')
                ? pause(100).then(() => ({items: [], after: 'AQ=='})) : realAsk(path)""")
        self.search("r", "Filter")
        self.wait_for_text("#found", "found no plain keys with this prefix so far")
        self.page.run("ask = path => realAsk(path.replace('&after=AQ%3d%3d', ''))")
        self.follow("Keep searching")
        self.assertEqual(self.keys(), ["rare"])

    def test_every_name_leads_to_its_value(self):
        names = {"..": "..", "-": "-", MARKUP: MARKUP, "a+b &c=%41#?/é": "a+b &c=%41#?/é", b"\xff\0k": r"\xff\x00k",
                 "two\nlines": r"two\nlines", "ü" * 2000: "ü" * 2000}
        for number, name in enumerate(names):
            self.write("kv.put", name, f"{MARKUP} {number}")
            self.write("atomic.put", name, f"{MARKUP} {number}")
            self.write("item.put", MARKUP, name, f"{MARKUP} {number}")
        self.browse()
        for links in ([], ["Atomic keys"], ["Collections", MARKUP]):
            for label in links:
                self.follow(label)
            self.assert_fits_a_phone()
            for number, shown in enumerate(names.values()):
                self.follow(shown)
                self.assertEqual(self.texts("#data-title, pre"), [shown, f"{MARKUP} {number}"])
                self.back()

    def test_invisible_characters_in_names_are_escaped(self):
        names = {"a b": "a b", " a": r"\x20a", "a ": r"a\x20", "a\xa0b": r"a\xc2\xa0b", "a\xad": r"a\xc2\xad",
                 "a\u200d": r"a\xe2\x80\x8d", "a\u3164": r"a\xe3\x85\xa4", "a\ufe0f": r"a\xef\xb8\x8f",
                 "a\u2800": r"a\xe2\xa0\x80", "a\U000e0041": r"a\xf3\xa0\x81\x81", b"\xff ": r"\xff\x20",
                 "\xe9": "\xe9", "e\u0301": r"e\xcc\x81", "हिन्दी": "हिन्दी"}
        self.write("kv.mput", [[name, "👩\u200d🔬 "] for name in names])
        self.browse()
        self.assertCountEqual(self.keys(), names.values())
        self.assertEqual(set(self.texts("td.preview")), {"👩\u200d🔬 "})
        self.search("a ", "Filter")
        self.assertEqual(self.page.run("byId('key').value"), "a ")
        self.follow(r"a\x20")
        self.assertEqual(self.text("#data-title"), r"a\x20")

    def test_json_is_indented_and_its_tokens_stay(self):
        stored = r'{"id":9007199254740993,"2":[1.10,-0,1e400, { },[]],"2":"\u00e9\\\",{"}'
        others = {"broken": '{"a":1,}', "deep": "[" * 2000 + "]" * 2000}
        self.write("kv.mput", [["json", stored], *others.items()])
        self.browse()
        for key, value in others.items():
            self.follow(key)
            self.assertEqual(self.text("pre"), value)
            self.back()
        self.follow("json")
        self.assertEqual(self.text("pre").splitlines(), [
            "{", '  "id": 9007199254740993,', '  "2": [', "    1.10,", "    -0,", "    1e400,", "    {},", "    []",
            "  ],", r'  "2": "\u00e9\\\",{"', "}"])
        self.follow("Show as stored")
        self.assertEqual(self.text("pre"), stored)

    def test_siblings_are_side_by_side_with_their_ttls(self):
        self.write("kv.put", "cart", MARKUP, ttl_ms=600_000, content_type=f"text/html; {MARKUP}")
        self.write("kv.put", "cart", b"\xff\x01")
        self.browse()
        self.wait_for_text("#found", "cart\t2 siblings\t30 B\tnever")
        self.follow("cart")
        self.wait_for_text(".values", f"text/html; {MARKUP}", "Expires in 9 min", "ff 01", "Never expires", "Written")
        first, second = self.page.run("[...document.querySelectorAll('.values li')].map(one => one.offsetTop)")
        self.assertEqual(first, second)
        self.page.run("document.querySelector('#found details').open = true")
        self.write("kv.put", "cart", "")
        self.follow("Refresh")
        self.wait_for_text("#found", "3 siblings", "empty", "node2", "covers writer", "answers the client")

    def test_an_absent_key_names_its_namesakes(self):
        self.write("item.put", "chat", "1", "hello")
        self.write("atomic.add", "chat", 2**63 - 1, ttl_ms=600_000)
        self.browse()
        self.follow("Plain keys")
        self.search("chat", "Open")
        self.wait_for_text("#found", "There is no such plain key")
        self.follow("An atomic key has this name")
        self.wait_for_text("#found", str(2**63 - 1), "Expires in 9 min", "Version")
        self.back()
        self.follow("A collection has this name")
        self.wait_for_text("#found", "1\thello")

    def test_atomic_items_are_in_order(self):
        self.client.call("bucket.set", self.bucket, {"items": "atomic"})
        seats = [f"{number:02}" for number in range(30)]
        for seat in seats:
            self.write("item.put", "flight", seat, "ann")
        self.browse()
        self.follow("flight")
        self.assertEqual(self.keys(), seats[:25])
        self.follow("Descending")
        self.follow("Next page")
        self.assertEqual(self.keys(), seats[4::-1])
        self.follow("03")
        self.wait_for_text("#found", "atomic item", "ann", "Version")

    def test_redis_collections_are_loaded_on_request(self):
        self.bucket = "redis0"
        with redis.Redis.from_url(f"redis://{self.members[0].settings['listen.redis']}") as client:
            client.hset("hash", MARKUP, b"\xff")
            client.expire("hash", 600)
            client.sadd("set", MARKUP)
            client.zadd("zset", {MARKUP: 0, "top": float("inf")})
            client.rpush("list", *(f"job {number}" for number in range(20_000)))
        self.browse()
        for key, *words in (("hash", MARKUP, r"\xff", "in 9 min"), ("set", MARKUP), ("zset", "2 members", "inf")):
            self.follow(key)
            self.wait_for_text("#found", *words)
            self.back()
        self.follow("list")
        self.wait_for_text("#found", "Redis list of 20,000 elements", "job 0")
        self.assertLess(self.largest_answer(), 20_000)
        self.follow("Load all")
        self.follow("Next page")
        self.wait_for_text("#found", "job 999", "501 to 1,000 are shown")

    def test_large_values_are_loaded_on_request(self):
        values = {"film": random.randbytes(9 << 20), "photo": random.randbytes(3_000_000)}
        for key, value in values.items():
            urllib.request.urlopen(f"{self.url}v1/kv/{key}?bucket={self.bucket}", value).close()
        self.browse()
        self.page.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(self.root))

        def save(label, key):
            self.activate(label)
            saved = self.root / key
            self.wait_until(lambda: saved.exists() and saved.read_bytes() == values[key])
            saved.unlink()

        self.follow("film")
        save("Save its 9.4 MB",  "film")
        self.back()
        self.follow("photo")
        self.assertLess(self.largest_answer(), 20_000)
        self.follow("Load all 3.0 MB")
        save("Save its 3.0 MB",  "photo")

    def test_it_places_keys_as_clients_do(self):
        def name(word):
            if isinstance(word, dict):
                word = bytes.fromhex(word["hex"]) if "hex" in word else word["text"] * word["times"]
            return urllib.parse.quote(word)

        self.browse()
        for case in PLACEMENT["tokens"] + PLACEMENT["collections"]:
            view = {part: name(case[part]) for part in ("bucket", "key", "collection") if part in case}
            self.assertEqual(self.page.run(f"tokenOf({json.dumps(view)}).toString(16)"), case["token"].lstrip("0"))


class Permissions(PageTest, secured.SecuredTest):
    def log_in(self, *grants):
        node = self.cluster(2)[0]
        for bucket in ("carts", "payroll"):
            self.kvcli(node, "--bucket", bucket, "put", "ann", f"ann's {bucket}")
        login = self.add_user(node, "eve", *grants)
        self.open(f"https://eve:{login.token}@{node.http}/", trusted_key=browser.public_key(node.http))

    def test_a_reader_sees_one_bucket_and_no_status(self):
        self.log_in("--read", "carts")
        self.wait_for_text("#found", "carts")
        self.assertNotIn("payroll", self.text("body"))
        self.search("payroll", "Open", field="bucket")
        self.wait_for_text("#found", "may not read bucket", "kvcli user grant")
        self.back()
        self.follow("carts")
        self.follow("ann")
        self.wait_for_text("pre", "ann's carts")
        self.activate("Cluster")
        self.wait_for_text("#verdict", "may not see the status", "--role monitor")

    def test_a_monitor_sees_the_status_and_no_keys(self):
        self.log_in("--role", "monitor")
        self.wait_for_text("#verdict", "All is well")
        self.wait_for_text("#events", "The users or their permissions were changed")
        self.follow("Data")
        self.follow("carts")
        self.wait_for_text("#found", "may not read bucket")


if __name__ == "__main__":
    harness.main()
