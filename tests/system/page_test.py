"""The page that a node serves at /, in Chromium: what people read on it, and what it asks for."""

import json
import os
import pathlib
import random
import subprocess
import unittest
import urllib.request

import browser
import harness
from lab.programs import program

PLACEMENT = json.loads((pathlib.Path(__file__).resolve().parent.parent / "conformance/placement.json").read_text())


@unittest.skipUnless(browser.CHROMIUM, "chromium is not installed")
class Page(harness.SystemTest):
    def start(self, size):
        """A cluster, and the page of its first node in a browser."""
        http = f"127.0.0.1:{next(harness.PORTS)}"
        self.first = self.node("node<b>1", cluster__init="false", listen__http=http).start()
        others = [self.node(f"node{i + 2}", cluster__init="false").start() for i in range(size - 1)]
        harness.found(self.nodes)
        self.url = f"http://{http}/"
        self.page = browser.Browser()
        self.addCleanup(self.page.close)
        self.page.open(self.url)
        return others

    def text(self, place):
        return self.page.run(f"document.querySelector({json.dumps(place)})?.innerText ?? ''")

    def wait_for_text(self, place, *words):
        self.wait_until(lambda: all(word in self.text(place) for word in words))

    def look_up(self, key):
        """As with a keyboard alone."""
        self.page.run("document.getElementById('key').value = ''; document.getElementById('key').focus()")
        self.page.type(key)
        self.page.press("Enter", "\r")

    def test_it_says_how_the_cluster_is_and_what_to_do(self):
        others = self.start(3)
        self.wait_for_text("h1", "All is well")
        self.wait_for_text("#members", "node<b>1", "node2", "node3")
        self.wait_for_text("#requests", "requests a second", "p99")
        others[-1].kill()
        self.wait_for_text("h1", "node3 is down. Start it again.")
        self.wait_for_text("#members", "down")
        others[-1].start("ready:")
        self.wait_for_text("h1", "All is well")
        self.first.kill()
        self.wait_for_text("h1", "This node does not answer")

    def test_it_lists_the_buckets_with_their_names_as_text(self) -> None:
        self.start(1)
        with self.first.connect() as client:
            for bucket in ("", "<b>carts</b>", b"\xff"):
                client.call("kv.put", "k", os.urandom(2 << 20), {"bucket": bucket})
        self.wait_for_text("#buckets", "default", "<b>carts</b>\t1\t2 MiB", "/w==")

    def test_it_lists_the_largest_collections(self) -> None:
        self.start(1)
        with self.first.connect() as client:
            for batch in range(8):
                client.call("item.mput", "<b>chat</b>", [[f"{batch}/{number}", "v"] for number in range(1000)])
        self.wait_for_text("#collections", "default / <b>chat</b>")
        self.wait_for_text("#buckets", "Items")

    def test_it_counts_every_request_for_data(self):
        self.start(1)
        with self.first.connect() as client:
            for call in (("atomic.put", "k", "1"), ("atomic.get", "k"), ("kv.put", "k", "1"), ("kv.touch", "k", 0)):
                client.call(*call)
        self.wait_for_text("h1", "All is well")
        with urllib.request.urlopen(self.url + "metrics", timeout=harness.PATIENCE) as answer:
            self.assertEqual(self.page.run(f"readCounters({json.dumps(answer.read().decode())}, 0).requests"), 4)

    def by_the_page(self):
        """How many members are alive and how many are down, and how many hints wait."""
        rows = self.page.run("""[...document.querySelectorAll('#members tbody tr')].map(row =>
            [row.querySelector('.state').innerText, row.lastChild.firstChild.textContent])""")
        states = [state for state, _ in rows]
        return states.count("alive"), states.count("down"), sum(int(hints) for _, hints in rows if hints != "–")

    def by_kvcli(self):
        def ask(*words):
            command = [program("kvcli"), "-n", self.first.settings["listen.client"], "-t", "60s", "-f", "json", *words]
            return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout)
        states = [member["state"] for member in ask("status")["members"]]
        hints = sum(peer["hints_owed"] for peer in ask("repair", "status")["peers"])
        return states.count("alive"), states.count("dead"), hints

    def by_the_metrics(self):
        with urllib.request.urlopen(self.url + "metrics", timeout=harness.PATIENCE) as answer:
            lines = answer.read().decode().splitlines()
        return tuple(sum(float(line.split()[-1]) for line in lines if line.startswith(name)) for name in
                     ('starling_members{state="alive"}', 'starling_members{state="dead"}', "starling_hints{"))

    def test_it_tells_the_same_as_kvcli_and_the_metrics(self):
        def all_tell(*figures):
            for told in (self.by_the_page, self.by_kvcli, self.by_the_metrics):
                with self.subTest(told.__name__, figures=figures):
                    self.wait_until(lambda: told() == figures)
        others = self.start(3)
        all_tell(3, 0, 0)
        others[-1].kill()
        with self.first.connect() as client:
            for number in range(7):
                client.put(f"missed {number}", "value")
        all_tell(2, 1, 7)
        others[-1].start("ready:")
        all_tell(3, 0, 0)

    def test_it_shows_where_another_node_sees_a_member_otherwise(self):
        self.start(3)
        self.wait_for_text("#whose", "2 other nodes agree")
        shown = self.page.run("""{
            const status = structuredClone(known.status);
            const idOf = name => status.members.find(member => member.name === name).id;
            status.others.find(other => other.node === idOf("node2")).missed = [idOf("node3")];
            showMembers({ status, ring: known.ring, nodes: nodesOf(status, known.ring, known.repair) });
            [document.querySelector(`#members [data-node="${idOf("node3")}"]`).innerText, byId("whose").innerText];
        }""")
        self.assertIn("node2 does not reach it", shown[0])
        self.assertIn("Some nodes see them otherwise", shown[1])

    def test_a_node_in_no_cluster_says_how_to_found_one(self):
        http = f"127.0.0.1:{next(harness.PORTS)}"
        self.node("new", cluster__init="false", listen__http=http).start()
        page = self.page = browser.Browser()
        self.addCleanup(page.close)
        page.open(f"http://{http}/")
        self.wait_for_text("#verdict", "new does not serve yet", "kvcli cluster init")
        self.wait_for_text("#members", "new", "alive")
        self.assertEqual(page.console, [])

    def test_it_shows_the_siblings_of_a_key_as_text_and_asks_no_other_server(self):
        self.start(1)
        with self.first.connect() as client:
            client.put("..", "<img src=x onerror=alert(1)>")
            client.put("..", b"\xff")
        self.wait_for_text("h1", "All is well")
        self.look_up("..")
        self.wait_for_text("#found", "2 siblings", "<img src=x onerror=alert(1)>", "no text", "Replicas", "node<b>1")
        self.assertIn("write 1 of", self.text("#found"))
        self.page.run("document.querySelector('#found details').open = true")
        self.wait_for_text("#found details", "looks the key up", "answers the client")
        self.look_up("absent")
        self.wait_for_text("#found", "There is no such key")
        self.assertEqual(self.page.console, [])
        self.assertTrue(all(url.startswith((self.url, "data:")) for url in self.page.asked), self.page.asked)

    def test_it_says_that_an_atomic_key_has_the_name(self):
        self.start(1)
        with self.first.connect() as client:
            client.call("atomic.put", "..", "value")
        self.wait_for_text("h1", "All is well")
        self.look_up("..")
        self.wait_for_text("#found", "There is no such plain key", "An atomic key has this name")
        self.assertEqual(self.page.console, [])

    def test_it_saves_a_large_value_as_a_file(self):
        self.start(1)
        film = random.Random(1).randbytes(9 << 20)
        urllib.request.urlopen(urllib.request.Request(self.url + "v1/kv/film", film, method="PUT")).close()
        self.page.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(self.root))
        self.wait_for_text("h1", "All is well")
        self.look_up("film")
        self.wait_for_text("#found a", "Save its 9")
        self.page.run("document.querySelector('#found a').click()")
        saved = self.root / "value"
        self.wait_until(lambda: saved.exists() and saved.stat().st_size == len(film))
        self.assertEqual(saved.read_bytes(), film)

    def test_it_fits_a_phone_and_is_dark_where_that_is_wanted(self):
        self.start(1)
        self.wait_for_text("h1", "All is well")
        background = "getComputedStyle(document.documentElement).backgroundColor"
        light = self.page.run(background)
        self.page.shape(360, 740, dark=True)
        self.wait_until(lambda: self.page.run(background) != light)
        self.assertLessEqual(self.page.run("document.documentElement.scrollWidth"), 360)

    def test_the_tab_key_goes_through_it_in_order(self):
        self.start(1)
        self.wait_for_text("h1", "All is well")
        reached = []
        for _ in range(3):
            self.page.press("Tab")
            reached.append(self.page.run("document.activeElement.id || document.activeElement.innerText"))
        self.assertEqual(reached, ["key", "bucket", "Show"])

    def test_it_places_keys_as_clients_do(self):
        self.start(1)
        self.wait_for_text("h1", "All is well")
        for case in PLACEMENT["tokens"]:
            bucket, key = (word if isinstance(word, str) else word.get("text", "") * word.get("times", 1)
                           for word in (case["bucket"], case["key"]))
            if key:  # one of bytes that are no text cannot be typed
                self.assertEqual(self.page.run(f"tokenOf({json.dumps(bucket)}, {json.dumps(key)}).toString(16)"),
                                 case["token"].lstrip("0"))

    def test_a_link_of_another_server_leads_to_it(self):
        self.start(1)
        link = urllib.request.Request(self.url, headers={
            "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"})
        with urllib.request.urlopen(link, timeout=harness.PATIENCE) as answer:
            self.assertEqual(answer.status, 200)


if __name__ == "__main__":
    harness.main()
