"""The page's view of the cluster, in Chromium."""

import json
import subprocess
import urllib.request

import harness
import secured
from browser import public_key
from lab.programs import program
from page_harness import MARKUP, PageTest


class Page(PageTest, harness.SystemTest):
    def start(self, size):
        """Starts a cluster, opens the page of its first node, and returns the other nodes."""
        http = f"127.0.0.1:{next(harness.PORTS)}"
        self.first = self.node("node<b>1", cluster__init="false", listen__http=http).start()
        others = [self.node(f"node{i + 2}", cluster__init="false").start() for i in range(size - 1)]
        harness.found(self.nodes)
        self.url = f"http://{http}/"
        self.open(self.url)
        self.wait_for_text("#headline", "All is well")
        return others

    def kvcli(self, *words, node=None):
        command = [program("kvcli"), "-n", (node or self.first).settings["listen.client"], "-t", "60s", *words]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout

    def shown_if(self, change):
        """Returns the page's text for the present status after a change, which can use `status` and `member(name)`."""
        return self.page.run(f"""(async () => {{
            const [status, ring] = [await readStatus(), await ask("/v1/cluster/ring")];
            const member = name => status.members.find(one => one.name === name);
            {change};
            showCluster(status, ring);
            return document.body.innerText;
        }})()""")

    def test_it_tells_of_an_outage_and_of_hints_at_other_nodes(self):
        second, third = self.start(3)
        self.wait_for_text("#members", "node<b>1", "node2", "node3")
        third.kill()
        self.wait_for_text("#headline", "node3 is down. Start it again.")
        for number in range(7):
            second.call("kv.put", f"missed {number}", "value")
        self.wait_for_text("#members", "dead", "7 hints")
        self.wait_for_text("#repair", "7, waiting for node3", "Counted at 2 of 3 nodes: node3 has not reported.")
        self.assertRegex(self.kvcli("status"), r"node3 +- +- +7 +\d+ s")
        self.wait_for_text("#events", "Node 'node3' went down.")
        self.assert_fits_a_phone()

        third.start("ready:")
        self.wait_for_text("#headline", "All is well")
        self.wait_for_text("#repair", "Hints\nNone\n", "Counted at all 3 nodes.")
        self.wait_until(lambda: len({self.kvcli("-f", "json", "cluster", "events", node=n) for n in self.nodes}) == 1)
        self.assertRegex(self.kvcli("cluster", "events", node=third), r"(?s)'node3' went down.*'node3' started")
        self.first.freeze()
        self.wait_for_text("#headline", "This node does not answer")
        self.first.thaw()
        self.wait_for_text("#headline", "All is well")
        self.first.kill()
        self.wait_for_text("#headline", "This node does not answer")

    def test_it_tells_the_same_as_kvcli_and_the_metrics(self):
        self.start(3)[-1].kill()
        for number in range(7):
            self.first.call("kv.put", f"missed {number}", "value")
        self.wait_for_text("#members", "dead", "7 hints")
        states = [member["state"] for member in json.loads(self.kvcli("-f", "json", "status"))["members"]]
        self.assertCountEqual(self.texts(".state"), states)
        self.assertIn(self.texts("#usage small")[1], self.kvcli("status"))  # the memory limit
        with urllib.request.urlopen(self.url + "metrics", timeout=harness.PATIENCE) as answer:
            self.assertLessEqual({'starling_members{state="alive"} 2', 'starling_members{state="dead"} 1',
                                  'starling_hints{node="node3"} 7'}, set(answer.read().decode().splitlines()))

    def test_it_counts_every_request_for_data_at_every_node(self):
        (second,) = self.start(2)
        for call in (("atomic.put", "k", "1"), ("atomic.get", "k"), ("kv.put", "k", "1"), ("kv.touch", "k", 0)):
            second.call(*call)
        self.wait_for_text("#requests", "0.4\nrequests a second", " ms")
        self.assertIn("Requests in the last 10 s: 4, of which 0 failed and 0 were shed.", self.kvcli("status"))

    def test_it_shows_a_link_and_its_outage(self):
        self.start(1)
        west = self.node("west").start("ready:")
        self.kvcli("link", "add", "west", west.settings["listen.client"])
        self.kvcli("link", "promote", MARKUP)
        self.wait_for_text("#links", "From west", "running", f"{MARKUP} here; other buckets at west")
        west.kill()
        self.wait_for_text("#headline", "The link from west is down.")
        self.wait_for_text("#links", "unknown")
        self.wait_for_text("body", west.settings["listen.client"])
        self.assert_fits_a_phone()

    def test_it_links_to_the_largest_collections(self):
        self.start(1)
        for batch in range(8):
            self.first.call("item.mput", MARKUP, [[f"{batch}/{number}", "v"] for number in range(1000)])
        self.wait_for_text("#collections", f"default / {MARKUP}")
        self.follow(MARKUP)
        self.assertEqual(self.texts(".listing tbody th")[:3], ["0/0", "0/1", "0/10"])

    def test_it_claims_no_more_than_the_members_report(self):
        self.start(3)
        self.wait_for_text("#whose", "2 other nodes agree")
        cut = "status.others.find(other => other.node === member('node2').id).missed = [member('node3').id]"
        for change, *sentences in (
                (cut, "node2 does not reach node3.", "node2 does not reach it", "Some nodes see them otherwise"),
                ("member('node2').usage.load.failed = 3", "node2 has failed or shed", "node2 failed 3 requests"),
                ("delete member('node2').usage", "No problem is known.", "None reported"),
                ("delete member('node2').usage.load", "2 of 3 nodes: node2 runs an older release"),
                ("member('node2').release = '0.5.0'", "An upgrade is half done"),
                ("member('node2').state = 'dead'", "node<b>1 has no connection to node2.", "node3 reaches it"),
                ("member('node2').state = member('node3').state = 'left'", "node2 and node3 were stopped.")):
            shown = self.shown_if(change)
            for sentence in sentences:
                self.assertIn(sentence, shown)

    def test_one_command_joins_all_waiting_nodes(self):
        self.start(1)
        for name in ("node2", "node<b>3"):
            self.node(name, cluster__seeds=self.first.peer, cluster__join="manual").start()
        self.wait_for_text("#members", " wait to join")
        self.assert_fits_a_phone()
        (command,) = self.texts("#members code")
        self.assertRegex(command, r"^kvcli cluster join \w+ \w+$")
        self.kvcli(*command.split()[1:], "--wait")
        self.wait_for_text("#lead", "3 nodes keep 3 replicas of each key")
        self.assertRegex(self.kvcli("cluster", "events"), "(?s)'node2' started.*began to join.*<b>3' joined the ring")

    def test_a_node_in_no_cluster_says_how_to_found_one(self):
        http = f"127.0.0.1:{next(harness.PORTS)}"
        self.node("new", cluster__init="false", listen__http=http).start()
        self.open(f"http://{http}/")
        self.wait_for_text("#verdict", "new does not serve yet", "kvcli cluster init")
        self.wait_for_text("#members", "new", "alive")
        self.assertEqual(self.page.console, [])
        self.follow("Data")
        self.wait_for_text("#found", "does not serve")

    def test_a_refresh_keeps_focus_scroll_and_unfolded_lists(self):
        self.start(1)
        for number in range(7):
            self.first.call("bucket.set", f"bucket{number}", {"ttl_ms": 1000})
        self.wait_for_text("#events", "bucket6", "earlier")
        reached = []
        for _ in range(3):
            self.page.press("Tab")
            reached.append(self.page.run("document.activeElement.innerText"))
        self.assertEqual(reached, ["Cluster", "Data", "2 earlier"])
        self.page.press("Enter", "\r")
        state = "[document.activeElement.tagName, scrollY]"
        before = self.page.run(state)
        self.first.call("bucket.set", MARKUP, {"ttl_ms": 1000})
        self.wait_for_text("#events", MARKUP, "bucket0")
        self.assertEqual(self.page.run(state), before)

    def test_it_is_dark_where_that_is_wanted_and_other_sites_may_link_to_it(self):
        self.start(1)
        background = "getComputedStyle(document.documentElement).backgroundColor"
        light = self.page.run(background)
        self.page.shape(360, 740, dark=True)
        self.wait_until(lambda: self.page.run(background) != light)
        link = urllib.request.Request(self.url, headers={
            "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"})
        with urllib.request.urlopen(link, timeout=harness.PATIENCE) as answer:
            self.assertEqual(answer.status, 200)


class Shedding(PageTest, secured.SecuredTest):
    def test_it_shows_the_load_that_another_node_sheds(self):
        first, second = self.cluster(2, limits__user_rate=20)
        login = self.add_user(first, "shop", "--role", "monitor", "--read", "carts")
        self.open(f"https://shop:{login.token}@{first.http}/", trusted_key=public_key(first.http))
        self.wait_for_text("#headline", "All is well")
        with second.log_in(login) as client, self.assertRaisesRegex(harness.RpcError, "OVERLOADED"):
            for _ in range(1000):
                client.get("ann", bucket="carts")
        self.wait_for_text("#requests", "node2 shed 1 request in the last 10 s")


if __name__ == "__main__":
    harness.main()
