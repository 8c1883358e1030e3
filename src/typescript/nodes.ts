import { hasCode, pauseAfter } from "./errors.js";
import { Exchange, type Fetch } from "./http.js";
import type { Members } from "./wire.js";

/** An address that serves HTTP: a node, the nodes of a machine, or a proxy. */
export class Node {
  /** The id of the cluster that last answered here. */
  cluster = "";
  zone = "";
  isDown = false;
  /** Several nodes may answer here, so a probe says nothing about the node that has another request. */
  isShared = true;
  avoidedUntil = 0;
  probedAt: number = -Infinity;
  inFlight = 0;
  readonly tieBreaker: number = Math.random();
  /** Requests that may take long, so that only a probe shows whether their node has frozen. */
  readonly waiting: Set<Exchange> = new Set();

  constructor(readonly url: string) {}
}

export function urlOf(address: string, hasLogin: boolean): URL {
  const port = /:\d+\/?$/.test(address) ? "" : ":4703";
  const url = new URL(address.includes("://") ? address : `${hasLogin ? "https" : "http"}://${address}${port}`);
  const hasStrayPath = /^[^/]*\/[^/]|\/v2\/?$/.test(address) || /^\/v1\/?$/.test(url.pathname);
  if (hasStrayPath || url.username || url.password || url.search || url.hash || !/^https?:/.test(url.protocol))
    throw new TypeError("an address must be HOST, HOST:PORT, or an HTTP URL without /v2");
  if (hasLogin && url.protocol !== "https:") throw new TypeError("with a login, an address needs https://");
  return url;
}

/** Keeps a series of requests at the node that answered last, for as long as it is healthy. */
export type Affinity = { node?: Node };

type Settings = { fetch: Fetch; attemptTimeout: number; zone?: string; discover?: boolean };

/** Knows the cluster's addresses and their health. A discovered address gets calls only after a good probe. */
export class Nodes {
  readonly #settings: Settings;
  readonly #given: Node[];
  #discovered: Node[] = [];
  #cluster = "";
  /** A given address is a member's own, so the other members are probably reachable too. */
  #isDirect = false;

  constructor(urls: URL[], settings: Settings) {
    this.#given = urls.map((url) => new Node(url.href.replace(/\/$/, "")));
    this.#settings = settings;
  }

  get usable(): Node[] {
    const isOurs = (node: Node) => (node.cluster ? node.cluster === this.#cluster : this.#given.includes(node));
    return [...this.#given, ...this.#discovered].filter(isOurs);
  }

  /** Returns the best node for a call whose earlier attempts went to `tried`, and starts the probes that are due. */
  choose(tried: Node[], affinity?: Affinity): Node {
    const { zone } = this.#settings;
    const explores = this.#isDirect || zone || tried.length > 0;
    for (const node of [...this.#given, ...this.#discovered.filter((node) => node.cluster || explores)])
      void this.probe(node, node.isDown && (node.cluster || tried.length > 0) ? 500 : 30_000);
    const now = performance.now();
    const drawbacks = [
      (node: Node) => Number(node.isDown),
      (node: Node) => tried.lastIndexOf(node),
      (node: Node) => Number(now < node.avoidedUntil),
      (node: Node) => Number(node.zone !== zone),
      (node: Node) => Number(node !== affinity?.node),
      (node: Node) => node.inFlight + node.tieBreaker,
    ];
    const compare = (a: Node, b: Node) => drawbacks.map((of) => of(a) - of(b)).find(Boolean) ?? 0;
    return this.usable.reduce((best, node) => (compare(node, best) < 0 ? node : best));
  }

  /** Asks a node for the members, unless a probe is running or has ended within `interval`. Never throws. */
  async probe(node: Node, interval: number): Promise<void> {
    if (performance.now() < node.probedAt + interval) return;
    const { fetch, attemptTimeout } = this.#settings;
    node.probedAt = Infinity;
    let pause = 0;
    try {
      const path = "/v2/members";
      this.#learn(node, (await new Exchange().run(fetch, node.url + path, { path }, attemptTimeout)) as Members);
    } catch (error) {
      node.isDown = true;
      pause = pauseAfter(error, 0);
      if (hasCode(error, ["TIMED_OUT"])) for (const exchange of node.waiting) exchange.abort();
    }
    node.probedAt = performance.now() + pause;
  }

  #learn(node: Node, { cluster_id, members }: Members): void {
    node.isDown = members.length === 0;
    if (node.isDown) return;
    node.cluster = cluster_id;
    node.zone = members.find((member) => member.self)?.zone ?? "";
    node.isShared = members.length > 1 && members.some(({ url, self }) => (url === node.url) !== Boolean(self));
    // The client stays with its first cluster for as long as one of the given addresses belongs to it.
    if (!this.#cluster || !this.#given.some(({ cluster }) => cluster === this.#cluster)) this.#cluster = cluster_id;
    if (cluster_id !== this.#cluster || this.#settings.discover === false) return;
    const urls = new Set(members.flatMap(({ url }) => (url?.startsWith(new URL(node.url).protocol) ? url : [])));
    for (const { url } of this.#given) if (urls.delete(url)) this.#isDirect = true;
    this.#discovered = Array.from(urls, (url) => this.#discovered.find((known) => known.url === url) ?? new Node(url));
  }
}
