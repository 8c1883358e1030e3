import { AtomicKeys, type Change } from "./atomic.js";
import { writeAll } from "./batch.js";
import type { Request } from "./dispatch.js";
import { hasCode, Refused } from "./errors.js";
import { singleUseId, withKey } from "./ids.js";
import { download, upload } from "./large.js";
import type { Options } from "./options.js";
import { type Call, inlineBytes, type Scope } from "./scope.js";
import type { Source } from "./source.js";
import type { Decoded } from "./values.js";
import { backoff, sleep } from "./waiting.js";
import type * as wire from "./wire.js";
import { duration, pathOf } from "./wire.js";

/** All values of a key. `ttl` is the time until all have expired, and only atomic items have a `version`. */
export type Reading<T> = { values: T[]; context: string; ttl: number; version?: number };
export type Entry<T> = { key: string; context: string } & Decoded<T>;
/** `context` is "" if the key has values that the writer has not seen. */
export type Written = { siblings: number; context: string; fallbackNodes: string[] };
export const PUT = ["context", "contentType", "ttl", "w", "sloppy", "idempotencyKey"] as const;
export type PutOptions = Options<(typeof PUT)[number]>;

const REQUEST_BYTES_MAX = 8 << 20;

/** The calls that a bucket has for its plain keys, and a collection for its items. */
export abstract class Keys<T> {
  /** A bucket's atomic keys, or the conditions and counters of atomic items. */
  readonly atomic: AtomicKeys<T>;
  readonly #route: string;

  constructor(protected readonly scope: Scope<T>) {
    this.atomic = new AtomicKeys(scope);
    this.#route = scope.place.collection === undefined ? "kv" : "items";
  }

  /** Returns the value, or undefined if the key is absent. Siblings need the bucket's `merge`. */
  async get(key: string, options: Options<"r"> = {}): Promise<T | undefined> {
    return this.scope.merged(key, (await this.read(key, options)).values);
  }

  /** Returns all siblings, and the context for a write that replaces them. */
  async read(key: string, options: Options<"r"> = {}): Promise<Reading<T>> {
    const call = this.scope.call(options, "r");
    if (this.#route === "items") return this.decode(call, await this.fetch(call, key)); // they have no batch get
    return this.decode(call, { ...(await this.scope.cluster.gets.read(this.scope, call, key)), key });
  }

  /** Writes a value. Without `context`, it replaces whatever the key holds. */
  async put(key: string, value: T, options: PutOptions = {}): Promise<Written> {
    return this.#put(this.scope.call(options, ...PUT), key, value);
  }

  /** Overwrites many keys, each on its own. Throws BatchFailed unless all are done. */
  async putMany(entries: Iterable<readonly [string, T]>, options: Options<"ttl" | "w" | "sloppy"> = {}): Promise<void> {
    const call = this.scope.call(options, "ttl", "w", "sloppy");
    const items = Array.from(new Map(entries), ([key, value]) => ({ key, value: this.scope.encode(value) }));
    const query = { w: call.w, sloppy: call.sloppy, ttl: duration(call.ttl), replace: true };
    await writeAll(this.scope, call, { path: `/v2/batch/${this.#route === "kv" ? "put" : "items"}`, query }, items);
  }

  /** Deletes a key. Without `context` it reads first, so that a late attempt cannot delete later writes. */
  async delete(key: string, options: Options<"context" | "r" | "w" | "sloppy"> = {}): Promise<Written> {
    const call = this.scope.call(options, "context", "r", "w", "sloppy");
    const seen = call.context === undefined ? await this.fetch(call, key, true) : undefined;
    const context = seen?.context ?? call.context ?? "";
    if (!context || seen?.values.length === 0) return { siblings: 0, context, fallbackNodes: [] };
    const request = { ...this.#write({ ...call, context }, key), query: { w: call.w, sloppy: call.sloppy } };
    return writtenOf(key, await this.scope.send(call, { ...request, method: "DELETE" }));
  }

  /** Gives a key a new time to live, and returns whether it exists. */
  async touch(key: string, ttl: number, options: Options<"w"> = {}): Promise<boolean> {
    const call = this.scope.call(options, "w");
    const query = { w: call.w, ttl: duration(this.scope.call({ ttl }, "ttl").ttl) };
    const request = { method: "PATCH", path: pathOf(this.#route, key), query, newId: singleUseId };
    return (await this.scope.send<{ found: boolean }>(call, request)).found;
  }

  /**
   * Replaces the merged value by `change(value)`, and returns that. Keeps the time to live unless `ttl` is set.
   * One client's updates of a key take turns. Those of several clients leave siblings, or on an atomic item start over.
   */
  async update(key: string, change: Change<T>, options: Options<"ttl" | "r" | "w" | "sloppy"> = {}): Promise<T> {
    const call = this.scope.call(options, "ttl", "r", "w", "sloppy");
    return this.scope.inTurn("update", key, call, async () => {
      for (let conflicts = 0; ; conflicts++) {
        const entry = await this.fetch(call, key, true);
        const readAt = performance.now();
        const { values, context, ttl } = await this.decode(call, entry);
        const value = await change(this.scope.merged(key, values));
        const [old] = entry.values;
        const kept = old && { ttl: readAt + ttl - performance.now(), contentType: old.content_type };
        try {
          await this.#put({ ...kept, ...call, context }, key, value);
          return value;
        } catch (error) {
          if (!hasCode(error, ["CONDITION_FAILED", "TOO_MANY_SIBLINGS"])) throw error;
          await sleep(backoff(conflicts), call.signal);
        }
      }
    });
  }

  protected async fetch(call: Call, key: string, forWrite = false): Promise<wire.Entry> {
    const request = { path: pathOf(this.#route, key), query: readQuery(call, forWrite) };
    return { ...(await this.scope.send<wire.Entry>(call, request)), key };
  }

  protected async store(call: Call, key: string, source: Source): Promise<Written> {
    return writtenOf(key, await upload(this.scope, call, { key, source, write: this.#write(call, key) }));
  }

  protected async decode(call: Call, entry: wire.Entry): Promise<Reading<T>> {
    const values: T[] = [];
    for (const content of entry.values) {
      const pieces: Uint8Array[] = [];
      if (content.path) for await (const piece of download(this.scope, call, content)) pieces.push(piece);
      values.push(this.scope.decode(entry.key, content.path ? Buffer.concat(pieces) : inlineBytes(content)));
    }
    const ttl = Math.max(0, ...entry.values.map(({ ttl_ms }) => ttl_ms ?? Infinity));
    return { values, context: entry.context, ttl, version: entry.version };
  }

  async #put(call: Call, key: string, value: T): Promise<Written> {
    const body = this.scope.encode(value);
    if (body.length > REQUEST_BYTES_MAX && this.#route === "kv") return this.store(call, key, body);
    return writtenOf(key, await this.scope.send(call, { ...this.#write(call, key), method: "PUT", body }));
  }

  #write({ w, sloppy, ttl, context, contentType, idempotencyKey }: Call, key: string): Request {
    // A caller who can merge gets siblings even in a bucket whose `conflicts` is `latest`.
    const replace = context === undefined || (this.scope.options.merge ? false : undefined);
    const query = { w, sloppy, ttl: duration(ttl), replace };
    const headers = { "starling-context": context ?? "", ...(contentType && { "content-type": contentType }) };
    if (/[^ -~]/.test(`${context}${contentType}`)) throw new TypeError("context and contentType must be ASCII");
    const path = pathOf(this.#route, key);
    return withKey({ path, query, headers, newId: singleUseId }, idempotencyKey);
  }
}

/** Returns the options of a read. Before a write, the node raises a lower default to a majority. */
export function readQuery({ r, w, sloppy }: Call, forWrite: boolean): wire.Query {
  return forWrite ? { r, for_write: sloppy ? "one" : (w ?? true) } : { r };
}

function writtenOf(key: string, { siblings, context = "", stand_ins = [], current }: wire.Written): Written {
  if (current) throw new Refused("CONDITION_FAILED", `the atomic item "${key}" has changed: read it again`);
  return { siblings, context, fallbackNodes: stand_ins };
}
