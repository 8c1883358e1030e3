import { chunksOf, writeAll } from "./batch.js";
import { Collection } from "./collection.js";
import { Refused } from "./errors.js";
import { type Feed, type FeedOptions, feed } from "./feed.js";
import { inSession } from "./ids.js";
import { Keys, PUT, type PutOptions, readQuery, type Written } from "./keys.js";
import { type Download, downloadOf } from "./large.js";
import { Claim, type Work } from "./lock.js";
import type { Options } from "./options.js";
import { type Call, renewed, Scope } from "./scope.js";
import type { Source } from "./source.js";
import { type Batch, type Entry, keyOf } from "./wire.js";

/** A namespace of keys, collections and locks. */
export class Bucket<T = string> extends Keys<T> {
  /** Returns a collection, which has this bucket's codec and options. */
  collection(name: string, options?: never): Collection<T> {
    if (options) throw new TypeError("a collection takes no options: give them to its bucket");
    if (typeof name !== "string" || !name) throw new TypeError("a collection's name must be a non-empty string");
    return new Collection(new Scope(this.scope.cluster, { ...this.scope.place, collection: name }, this.scope.options));
  }

  /** Returns the values of those keys that exist. */
  async getMany(keys: readonly string[], options: Options<"r"> = {}): Promise<Map<string, T>> {
    const call = this.scope.call(options, "r");
    const values = new Map<string, T>();
    for await (const item of this.#existing(call, keys))
      values.set(item.key, this.scope.merged(item.key, (await this.decode(call, item)).values) as T);
    return values;
  }

  /** Reads the keys, and then deletes each on its own. Throws BatchFailed if some deletes fail. */
  async deleteMany(keys: readonly string[], options: Options<"w" | "sloppy"> = {}): Promise<void> {
    const call = this.scope.call(options, "w", "sloppy");
    const items = [];
    for await (const { key, context } of this.#existing(call, keys, true)) items.push({ key, context });
    await writeAll(this.scope, call, { path: "/v2/batch/delete", query: { w: call.w, sloppy: call.sloppy } }, items);
  }

  /** Yields the plain keys, in no order. This asks every partition. */
  async *keys(options: Options<"prefix" | "limit" | "r"> = {}): AsyncGenerator<string> {
    const call = this.scope.call(options, "prefix", "limit", "r");
    for await (const { key } of this.scope.list<Entry>(call, "/v2/kv", { keys: true })) yield keyOf(key);
  }

  /** Streams a value of any size into a key, without the codec. The value appears only when it is complete. */
  async upload(key: string, source: Source, options: PutOptions = {}): Promise<Written> {
    return this.store(this.scope.call(options, ...PUT), key, source);
  }

  /** Returns a key's bytes as a stream, or undefined if the key is absent. */
  async download(key: string, options: Options<"r"> = {}): Promise<Download | undefined> {
    const call = this.scope.call(options, "r");
    const [value, sibling] = (await this.fetch(call, key)).values;
    if (sibling) throw new Refused("TOO_MANY_SIBLINGS", `"${key}" has siblings: use read(), or overwrite them`);
    return value && downloadOf(this.scope, call, value);
  }

  /** Yields batches with all keys and items of the bucket, and then their changes, through any outage. */
  feed<KeysOnly extends boolean = false>(options: FeedOptions<KeysOnly> = {}): Feed<T, KeysOnly> {
    return feed(new Scope(this.scope.cluster, { bucket: this.scope.place.bucket ?? "" }, this.scope.options), options);
  }

  /** Runs `work` under a lock that renews itself, and returns its result. Throws LockLost if the lease ends earlier. */
  async lock<R>(name: string, work: Work<R>, options: Options<"lease" | "wait"> = {}): Promise<R> {
    const call = { lease: 10_000, ...this.scope.call(options, "lease", "wait") };
    if (call.lease === Infinity) throw new TypeError("lease must be finite; the lock renews itself");
    call.deadline = performance.now() + (call.wait ?? options.timeout ?? Infinity);
    const claim = () => inSession((newId) => new Claim(this.scope, name, call, newId).run(work));
    return this.scope.inTurn("lock", name, call, claim);
  }

  /** Yields the keys that exist. A key that fails in its batch is read again alone. */
  async *#existing(call: Call, wanted: readonly string[], forWrite = false): AsyncGenerator<Entry & { key: string }> {
    if (!Array.isArray(wanted)) throw new TypeError("the keys must be an array of strings");
    for (const { keys, body } of chunksOf(Array.from(new Set(wanted), (key) => ({ key })))) {
      const request = { method: "POST", path: "/v2/batch/get", query: readQuery(call, forWrite), body };
      const { items } = await this.scope.send<Batch>(renewed(call), { ...request, replyLength: keys.length });
      for (const [index, key] of keys.entries()) {
        const entry = items[index]?.values ? items[index] : await this.fetch(renewed(call), key, forWrite);
        if (entry.values.length > 0) yield { ...entry, key };
      }
    }
  }
}
