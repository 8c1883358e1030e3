// A client for the key-value store Starling. Its guide is docs/develop/typescript.md.
import { Bucket } from "./bucket.js";
import { type Codec, text } from "./codecs.js";
import type { Retry } from "./dispatch.js";
import { FEED, type Feed, type FeedOptions, feed } from "./feed.js";
import { Gets } from "./gets.js";
import { fetchWithLogin } from "./login.js";
import { Nodes, urlOf } from "./nodes.js";
import { checked, DEFAULTS, type Defaults } from "./options.js";
import { type BucketOptions, Scope } from "./scope.js";
import { Throttle } from "./throttle.js";
import { transportOf } from "./transport.js";

export { KeyvStore, type StoreOptions, sessionStore } from "./adapters.js";
export type { AtomicKeys, Outcome, State, Sum } from "./atomic.js";
export { bytes, json, text } from "./codecs.js";
export type { Collection, ItemChange, Page } from "./collection.js";
export { BatchFailed, InDoubt, LockLost, Refused, StarlingError } from "./errors.js";
export type { FeedBatch, FeedChange, RedisCollection } from "./feed.js";
export * as default from "./index.js"; // for `import starling from "starling-kv"`
export type { Entry, Reading, Written } from "./keys.js";
export type { Download } from "./large.js";
export type { Lock } from "./lock.js";
export type { Mirror } from "./mirror.js";
export type { Level, Options } from "./options.js";
export * as sortKey from "./sort-key.js";
export type { Decoded } from "./values.js";
export type { Bucket, BucketOptions, Codec, Feed, FeedOptions, Retry };

export interface ClientOptions extends Defaults {
  /** The path or content of a login file. The default is STARLING_LOGIN, which false ignores. */
  login?: string | false;
  /** Prefers the nodes of this zone. The default is STARLING_ZONE. */
  zone?: string;
  /** With false, the client uses only the addresses that you gave. */
  discover?: boolean;
  /** The milliseconds of silence after which a call tries another node. The default is 1,500. */
  attemptTimeout?: number;
  /** Sends the requests with this function in place of `node:http`. It cannot be combined with a login. */
  fetch?: typeof fetch;
  /** Is told of each retry, for your logs. */
  onRetry?: (retry: Retry) => void;
}

/** A cluster, and its default bucket. Share one client in your program; it needs no closing. */
export class Client extends Bucket<string> {
  /** Takes the HTTP addresses of one or more nodes, as an array or with commas between them. */
  constructor(addresses: string | readonly string[] = "127.0.0.1", options: ClientOptions = {}) {
    const given = checked(options, [...DEFAULTS, "login", "zone", "discover", "attemptTimeout", "fetch", "onRetry"]);
    const { login = process.env.STARLING_LOGIN, zone = process.env.STARLING_ZONE, ...others } = given;
    const { discover, attemptTimeout = 1500, fetch, onRetry, ...defaults } = others;
    if (fetch !== undefined && typeof fetch !== "function") throw new TypeError("fetch must be a function");
    if (fetch && login) throw new TypeError("fetch cannot be told to trust a login's CA: omit one of the two");
    const list = typeof addresses === "string" || Array.isArray(addresses) ? String(addresses).match(/[^\s,]+/g) : null;
    if (!list) throw new TypeError('the first argument must name nodes, as in new Client("db-1:4703,db-2:4703")');
    const urls = list.map((address) => urlOf(address, Boolean(login)));
    const hosts = urls.map((url) => url.hostname);
    const transport = { fetch: login ? fetchWithLogin(login, hosts) : transportOf(fetch), attemptTimeout };
    const nodes = new Nodes(urls, { ...transport, zone: zone || undefined, discover });
    const pending = { turns: new Map(), gets: new Gets(), watches: new Map() };
    const cluster = { ...transport, ...pending, nodes, throttle: new Throttle(), onRetry };
    super(new Scope(cluster, {}, { ...defaults, codec: text }));
  }

  /** Returns a bucket, whose options are the defaults of its calls. The default bucket has the name "". */
  bucket<T = string>(name: string, options: BucketOptions<T> = {}): Bucket<T> {
    if (typeof name !== "string") throw new TypeError("a bucket's name must be a string");
    return new Bucket(new Scope(this.scope.cluster, { bucket: name || undefined }, this.#optionsOf(options)));
  }

  /** Yields the feed of all buckets, or of `bucket`. `codec` and `merge` apply to every key. */
  override feed<KeysOnly extends boolean = false, T = string>(
    options: FeedOptions<KeysOnly> & Pick<BucketOptions<T>, "codec" | "merge"> & { bucket?: string } = {},
  ): Feed<T, KeysOnly> {
    const { bucket, codec, merge, ...others } = checked(options, [
      ...FEED,
      "bucket",
      "codec",
      "merge",
      "timeout",
      "signal",
    ]);
    if (bucket !== undefined) return this.bucket(bucket, { codec, merge }).feed(others);
    return feed(new Scope(this.scope.cluster, {}, this.#optionsOf({ codec, merge })), others);
  }

  #optionsOf<T>(options: BucketOptions<T>): Scope<T>["options"] {
    const all = { ...this.scope.options, ...checked(options, [...DEFAULTS, "codec", "merge"]) } as Scope<T>["options"];
    if (!all.codec.encode) throw new TypeError("codec must be text, json(), bytes, or an object like them");
    return all;
  }
}
