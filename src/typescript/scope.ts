import type { Codec } from "./codecs.js";
import { type Cluster, Dispatch, type Request } from "./dispatch.js";
import { aborted, hasCode, OUTAGE, pauseAfter, Refused } from "./errors.js";
import { type AllOptions, checked, type Defaults } from "./options.js";
import { SharedRequest } from "./shared.js";
import { isUnderNext, markUncached } from "./transport.js";
import { type Limit, Semaphore, sleep } from "./waiting.js";
import { type Bytes, keyOf, type Name, type Query } from "./wire.js";

export interface BucketOptions<T> extends Defaults {
  codec?: Codec<T>;
  /** Combines siblings. The result must not depend on their order, or on how often they are merged. */
  merge?: (siblings: T[]) => T;
}

/** A call's options, completed by the defaults. */
export type Call = AllOptions & Limit & { timeout: number };

/** Returns the call with its whole timeout ahead, for its next page or piece. */
export function renewed(call: Call): Call {
  return { ...call, deadline: performance.now() + call.timeout };
}

/** Pauses before the next round of a watch. Throws the error unless it is an outage or an abort. */
export async function awaitRetry(call: Call, error: unknown): Promise<void> {
  if (!hasCode(error, [...OUTAGE, "STORAGE_FAILED", "ABORTED"])) throw error;
  await sleep(pauseAfter(error, 250), call.signal);
}

/** Sends the requests of one bucket or collection. */
export class Scope<T> {
  constructor(
    readonly cluster: Cluster,
    readonly place: { bucket?: string; collection?: string },
    readonly options: BucketOptions<T> & { codec: Codec<T> },
  ) {}

  /** Begins a call that takes the options `names`. */
  call<Given extends AllOptions>(options: Given, ...names: (keyof Given & string)[]): Call {
    const given = checked(options, [...names, "timeout", "signal"]);
    return renewed({ timeout: 10_000, deadline: 0, ...this.options, ...given });
  }

  send<Reply>(limit: Limit, request: Request): Promise<Reply> {
    if (request.newId) this.cluster.gets.sendBefore(request.path);
    return new Dispatch<Reply>(this.cluster, { ...request, query: { ...this.place, ...request.query } }, limit).run();
  }

  /**
   * Sends a watch's request, or joins an equal one. Only a watch that has caught up joins one that has already left,
   * because any other must get every write that was acknowledged before it asked.
   */
  async share<Reply>(call: Call, request: Request): Promise<Reply> {
    const { watches } = this.cluster;
    if (isUnderNext()) await markUncached();
    if (call.signal?.aborted) throw aborted(call.signal);
    const name = JSON.stringify([this.place, request.path, request.query, request.isScan, call.timeout]);
    const open = watches.get(name) as SharedRequest<Reply> | undefined;
    if (open && !open.isAbandoned && !(open.isSent && request.isScan)) return open.join(call.signal);
    const shared: SharedRequest<Reply> = new SharedRequest((signal) =>
      this.send<Reply>({ deadline: call.deadline, signal }, request).finally(() => {
        if (watches.get(name) === shared) watches.delete(name);
      }),
    );
    watches.set(name, shared as SharedRequest<unknown>);
    return shared.join(call.signal);
  }

  /** Runs one round of a watch. Returns undefined after an outage or an abort. */
  async poll<Reply>(call: Call, path: string, query: Query, until?: number): Promise<Reply | undefined> {
    const waitsUntil = until ?? performance.now() + 10_000;
    try {
      return await this.send<Reply>({ ...call, deadline: waitsUntil + call.timeout }, { path, query, waitsUntil });
    } catch (error) {
      if (until && hasCode(error, OUTAGE)) throw error; // the caller knows how long it may pause
      await awaitRetry(call, error);
      return undefined;
    }
  }

  /** Returns one page of a listing. Its `after` is "" if no page follows. */
  page<Item>(call: Call, path: string, query: Query): Promise<{ items: Item[]; after: string }> {
    const paging = { r: call.r, prefix: call.prefix || undefined, after: call.cursor, limit: call.limit };
    return this.send(renewed(call), { path, query: { ...query, ...paging }, isScan: !this.place.collection });
  }

  /** Yields up to `call.limit` items of a listing. */
  async *list<Item>(call: Call, path: string, query: Query): AsyncGenerator<Item> {
    let cursor = call.cursor || undefined;
    for (let left = call.limit ?? Infinity; left > 0 && cursor !== "";) {
      const page = await this.page<Item>({ ...call, cursor, limit: Math.min(left, 1000) }, path, query);
      yield* page.items;
      left -= page.items.length;
      cursor = page.after;
    }
  }

  /** Runs `work` after this client's earlier work of the same kind on the key. */
  async inTurn<R>(kind: "update" | "lock", key: string, limit: Limit, work: () => Promise<R>): Promise<R> {
    const name = JSON.stringify([kind, this.place, key]);
    const turn = this.cluster.turns.get(name) ?? new Semaphore();
    this.cluster.turns.set(name, turn);
    if (!(await turn.acquire(limit))) {
      if (limit.signal?.aborted) throw aborted(limit.signal);
      throw new Refused(kind === "lock" ? "LOCK_BUSY" : "TIMED_OUT", `an earlier ${kind} of "${key}" has not ended`);
    }
    return work().finally(() => {
      turn.release();
      if (turn.holders === 0) this.cluster.turns.delete(name);
    });
  }

  /** Returns a copy of the value's bytes, because the caller or its codec may reuse the buffer before the last retry. */
  encode(value: T): Uint8Array {
    return Buffer.from(this.options.codec.encode(value));
  }

  /** Returns the only value, the merged siblings, or undefined if there is no value. */
  merged(key: string, values: T[]): T | undefined {
    if (values.length <= 1) return values[0];
    if (this.options.merge) return this.options.merge(values);
    throw new Refused("TOO_MANY_SIBLINGS", `"${key}" has siblings: give its bucket a merge function, or use read()`);
  }

  /** Decodes and merges the stored values of a key. */
  resolved(key: string, stored: Uint8Array[]): T | undefined {
    const values = stored.map((value) => this.decode(key, value));
    return this.merged(key, values);
  }

  decode(key: Name, stored: Uint8Array): T {
    try {
      return this.options.codec.decode(stored);
    } catch (cause) {
      throw new TypeError(`the codec cannot decode "${keyOf(key)}": read that key with the codec bytes`, { cause });
    }
  }
}

/** Returns a value that came within a reply. */
export function inlineBytes({ text, base64 = "" }: Bytes): Uint8Array {
  return text === undefined ? Buffer.from(base64, "base64") : Buffer.from(text);
}
