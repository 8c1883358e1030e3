import type { Request } from "./dispatch.js";
import { Refused } from "./errors.js";
import { inSession, withKey } from "./ids.js";
import type { AllOptions, Options } from "./options.js";
import { type Call, inlineBytes, type Scope } from "./scope.js";
import { type Decoded, withValue } from "./values.js";
import { backoff, sleep } from "./waiting.js";
import { type AtomicEntry, type AtomicWritten, duration, keyOf, pathOf } from "./wire.js";

/** An absent key has no value, and version 0. Only a key that expires has a `ttl`. */
export type State<T> = { value: T | undefined; version: number; ttl?: number };
/** A write that was not applied has the key's present state. */
export type Outcome<T> = { applied: true; version: number } | ({ applied: false } & State<T>);
export type Sum<N> = { value: N; version: number; ttl?: number };
export type Change<T> = (value: T | undefined) => T | Promise<T>;
type Write<Names extends keyof AllOptions> = Options<Names | "idempotencyKey">;

/** Returns the parts of a request that make it depend on a version. */
export function ifVersion(version: number | undefined): Partial<Request> {
  return version === undefined ? {} : { headers: { "if-match": `"${version}"` } };
}

/** Keys whose writes are ordered. They are separate from the plain keys of the same names. */
export class AtomicKeys<T> {
  constructor(private readonly scope: Scope<T>) {}

  async get(key: string, options: Options = {}): Promise<State<T>> {
    return this.#stateOf(key, await this.scope.send(this.scope.call(options), { path: pathOf("atomic", key) }));
  }

  async put(key: string, value: T, options: Write<"ifVersion" | "ttl" | "keepTtl"> = {}): Promise<Outcome<T>> {
    const call = this.scope.call(options, "ifVersion", "ttl", "keepTtl", "idempotencyKey");
    const query = { ttl: duration(call.ttl), keep_ttl: call.keepTtl };
    const body = this.scope.encode(value);
    return this.#outcomeOf(key, await this.#write(call, key, { method: "PUT", query, body }));
  }

  /** Stores and returns `change(value)`. Starts over if another writer gets in first. Keeps the TTL without `ttl`. */
  async update(key: string, change: Change<T>, options: Options<"ttl"> = {}): Promise<T> {
    const call = this.scope.call(options, "ttl");
    const query = call.ttl ? { ttl: duration(call.ttl) } : { keep_ttl: true };
    return this.scope.inTurn("update", key, call, async () => {
      for (let conflicts = 0; ; conflicts++) {
        const old = this.#stateOf(key, await this.scope.send(call, { path: pathOf("atomic", key) }));
        const value = await change(old.value);
        const request = { method: "PUT", query, body: this.scope.encode(value), ...ifVersion(old.version) };
        if ((await this.#write<AtomicWritten>(call, key, request)).applied) return value;
        await sleep(backoff(conflicts), call.signal);
      }
    });
  }

  /** Deletes the key. That is not applied if the key is absent. */
  async delete(key: string, options: Write<"ifVersion"> = {}): Promise<Outcome<T>> {
    const call = this.scope.call(options, "ifVersion", "idempotencyKey");
    return this.#outcomeOf(key, await this.#write(call, key, { method: "DELETE" }));
  }

  /** Adds to a counter, and returns the sum. `ttl` applies if this creates it. Sums beyond 2^53 need a bigint. */
  add(key: string, amount: number, options?: Write<"ttl">): Promise<Sum<number>>;
  add(key: string, amount: bigint, options?: Write<"ttl">): Promise<Sum<bigint>>;
  async add(key: string, amount: number | bigint, options: Write<"ttl"> = {}): Promise<Sum<number | bigint>> {
    const call = this.scope.call(options, "ttl", "idempotencyKey");
    if (typeof amount !== "bigint" && !Number.isInteger(amount)) throw new TypeError("the amount must be an integer");
    const request = { method: "POST", query: { add: BigInt(amount), ttl: duration(call.ttl) } };
    const sum = await this.#write<{ value: string; version: number; ttl_ms?: number }>(call, key, request);
    const value = typeof amount === "bigint" ? BigInt(sum.value) : Number(sum.value);
    if (typeof value === "number" && !Number.isSafeInteger(value))
      throw new RangeError(`${amount} was added to "${key}", but a number cannot hold ${sum.value}: add bigints`);
    return { value, version: sum.version, ttl: sum.ttl_ms };
  }

  /** Yields the present state, and then the state after each change, through any outage. Ends at an abort. */
  async *watch(key: string, options: Options = {}): AsyncGenerator<State<T> & Decoded<T | undefined>> {
    const call = this.scope.call(options);
    let version = Number.MAX_SAFE_INTEGER; // which no key has
    while (!call.signal?.aborted) {
      const entry: AtomicEntry | undefined = await this.scope.poll(call, pathOf("watch", key), { version });
      if (!entry || entry.version === version) continue;
      version = entry.version;
      const raw = entry.value ? [inlineBytes(entry.value)] : [];
      yield withValue({ version, ttl: entry.ttl_ms }, raw, () => this.#stateOf(key, entry).value);
    }
  }

  /** Yields a bucket's atomic keys, in no order. */
  async *keys(options: Options<"prefix" | "limit"> = {}): AsyncGenerator<string> {
    const call = this.scope.call(options, "prefix", "limit");
    for await (const { key } of this.scope.list<AtomicEntry>(call, "/v2/atomic", { keys: true })) yield keyOf(key);
  }

  #write<Reply>(call: Call, key: string, request: Partial<Request>): Promise<Reply> {
    const write = { ...request, ...ifVersion(call.ifVersion), path: pathOf("atomic", key) };
    return inSession((newId) => this.scope.send<Reply>(call, withKey({ ...write, newId }, call.idempotencyKey)));
  }

  #outcomeOf(key: string, { applied, version, current }: AtomicWritten): Outcome<T> {
    if (applied) return { applied, version };
    return { applied: false, ...(current ? this.#stateOf(key, current) : { value: undefined, version }) };
  }

  #stateOf(key: string, { value, version, ttl_ms, type }: AtomicEntry): State<T> {
    if (type) throw new Refused("INVALID", `"${key}" holds a Redis ${type}: read it with a Redis client`);
    return { value: value ? this.scope.decode(key, inlineBytes(value)) : undefined, version, ttl: ttl_ms };
  }
}
