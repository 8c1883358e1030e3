"""One client at each site. All compete for the same keys and items."""

import collections
import functools
import itertools
import random
import threading
import time
from collections.abc import Collection, Sequence

from chaos.sites.model import KeyModel
from lab.nodes import Client, RpcError
from lab.sites import Site
from lab.workers import Workers

Name = tuple[str, ...]  # a key, or a collection and an item
NEW_KEYS_PER_SECOND = 4  # the others are left alone, so that no later write hides a lost one
KEYS_IN_USE = 16
OPTIONS = {"timeout_ms": 20_000}


def method(name: Name, verb: str) -> str:
    return f"{'kv' if len(name) == 1 else 'item'}.{verb}"


class SitesLoad(Workers):
    def __init__(self, sites: Sequence[Site], rate: int, seed: int):
        self.sites = sites
        self.pause = 2 * len(sites) / rate  # an update is two requests
        self.began = time.monotonic()
        self.serials = itertools.count()
        self.lock = threading.Lock()
        self.keys: dict[Name, KeyModel] = collections.defaultdict(KeyModel)  # under the lock
        self.done: collections.Counter[str] = collections.Counter()  # updates, by site
        self.impaired: set[str] = set()  # the sites whose requests may fail
        self.violations: list[str] = []
        super().__init__(*(functools.partial(self.work, site, random.Random(f"{seed} {site.name}")) for site in sites))

    def work(self, site: Site, chance: random.Random) -> None:
        while not self.stopping.wait(self.pause):
            was_impaired = site.name in self.impaired
            try:
                with chance.choice(site.members).connect() as client:
                    for _ in range(10):
                        self.update(site, client, chance)
                        self.stopping.wait(self.pause)
            except (OSError, RpcError) as error:
                if not was_impaired and site.name not in self.impaired:
                    self.violations.append(f"a request failed at {site.name}, whose nodes were all up: {error}")

    def read(self, site: Site, client: Client, name: Name, reflects: Collection[str]) -> tuple[set[bytes], bytes]:
        """Returns the values and their context, and judges them."""
        reply = client.call(method(name, "get"), *name, OPTIONS)
        found = set(reply[b"values"])
        with self.lock:
            self.violations += [f"{'/'.join(name)} at {site.name}: {fault}"
                                for fault in self.keys[name].violations(found, reflects)]
        return found, reply[b"context"]

    def update(self, site: Site, client: Client, chance: random.Random) -> None:
        number = int((time.monotonic() - self.began) * NEW_KEYS_PER_SECOND) + chance.randrange(KEYS_IN_USE)
        name: Name = (f"key-{number}",) if number % 2 else (f"collection-{number % 3}", f"item-{number}")
        found, context = self.read(site, client, name, [site.name])
        values = set() if found and chance.random() < 0.3 else {f"{site.name}-{next(self.serials)}".encode()}
        with self.lock:
            self.keys[name].on_sent(values, found)
        client.call(method(name, "put" if values else "delete"), *name, *values, {**OPTIONS, "context": context})
        with self.lock:
            self.keys[name].on_done(site.name, values, found)
            self.done[site.name] += 1

    def compare_sites(self) -> int:
        """Judges every key at every site, after all writes have crossed. Returns the number of keys with siblings."""
        everywhere, contents = [site.name for site in self.sites], []
        for site in self.sites:
            with site.members[0].connect() as client:
                contents.append({name: self.read(site, client, name, everywhere)[0] for name in self.keys})
        self.violations += [f"{'/'.join(name)} differs between the sites: {[content[name] for content in contents]}"
                            for name in self.keys if any(content[name] != contents[0][name] for content in contents)]
        return sum(len(values) > 1 for values in contents[0].values())
