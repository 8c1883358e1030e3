#!/usr/bin/python3
"""Takes the screenshots in docs/images, of a real cluster under a small load. Needs chromium and pngquant."""

import json
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import harness  # noqa: E402
from browser import Browser  # noqa: E402
from measure.load import bench, load_keys  # noqa: E402

IMAGES = pathlib.Path(__file__).resolve().parent.parent.parent / "docs/images"
WIDTH = 1080
KEYS = 2000
CURVES_AFTER = 30  # seconds, in which the page gathers its curves


class Nodes(list):
    """What measure.load needs of a cluster."""

    def addresses(self) -> str:
        return ",".join(node.settings["listen.client"] for node in self)

    def user_flags(self) -> list[str]:
        return []


def take(page: Browser, name: str, headline: str, dark: bool = False, after: float = 0) -> None:
    page.shape(WIDTH, 600, dark)
    harness.wait_until(lambda: headline in page.run("document.body?.innerText ?? ''"),
                       f"the page says '{headline}'")
    harness.elapse(after, "the page gathers its curves")
    subprocess.run(["pngquant", "--force", "--output", IMAGES / name, "-"], input=page.picture(), check=True)


def take_data(node: harness.Node, page: Browser, url: str) -> None:
    node.call("bucket.set", "carts", {"ttl_ms": 7 * 86_400_000})
    for user, cart in (("ann", {"milk": 2, "tea": 1}), ("ann", {"milk": 2, "eggs": 6}), ("ben", {"bread": 1}),
                       ("cy", {"apples": 4, "rice": 1}), ("dee", {"coffee": 1}), ("eve", {"lemons": 3, "salt": 1})):
        node.call("kv.put", f"user/{user}", json.dumps(cart), {"bucket": "carts", "content_type": "application/json"})
    page.open(f"{url}#data?bucket=carts&prefix=user/")
    take(page, "page-keys.png", "user/ben")
    page.open(f"{url}#data?bucket=carts&key=user/ann")
    take(page, "page-siblings.png", "Replicas")
    page.run("document.querySelector('[data-action=merge]').click()")
    take(page, "page-edit.png", "Replace all siblings")


def take_all(directory: str, nodes: Nodes, page: Browser) -> None:
    http = f"127.0.0.1:{next(harness.PORTS)}"
    for name in ("ada", "bea", "cleo", "dora"):
        more = {} if nodes else {"listen__http": http}
        nodes.append(harness.Node(directory, name, cluster__init="false", **more).start())
    harness.found(nodes)
    load_keys(nodes, KEYS, 1000)
    with bench(nodes, KEYS, "--workload", "a", "--value-size", 1000, "--rate", 140, "--time", "10m") as load:
        try:
            harness.elapse(11, "the loading of the keys leaves the figures")
            page.open(f"http://{http}/")
            take(page, "page.png", "All is well", after=CURVES_AFTER)
            nodes[2].kill()
            take(page, "page-down.png", "cleo is down", dark=True, after=7)
            nodes[2].start("ready:")
            nodes.append(harness.Node(directory, "emil", cluster__seeds=nodes[0].peer, transfer__rate="64KiB").start())
            take(page, "page-joining.png", "emil is joining", after=9)
            take_data(nodes[0], page, f"http://{http}/")
        finally:
            load.kill()


def main() -> None:
    nodes, page = Nodes(), Browser()
    with tempfile.TemporaryDirectory(prefix="starling-pictures.") as directory:
        try:
            take_all(directory, nodes, page)
        finally:
            page.close()
            for node in nodes:
                node.kill()


if __name__ == "__main__":
    main()
