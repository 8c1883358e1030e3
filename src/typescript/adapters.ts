// Stores for express-session and Keyv. Neither library is imported, so the package keeps having no dependencies.
import type { Bucket } from "./bucket.js";
import { json } from "./codecs.js";
import type { Client } from "./index.js";
import { checked, DEFAULTS, type Defaults } from "./options.js";
import { CallOrder } from "./order.js";

/** The bucket that a store has to itself, and the defaults of its calls. */
export type StoreOptions = Defaults & { bucket?: string };
type Session = { cookie?: { expires?: Date | string | null } };

const DAY = 86_400_000;
const KEYS_AT_ONCE = 100;
const SHARED = "this store already serves another namespace: give each Keyv its own KeyvStore";

function orderFor<T>(bucket: Bucket<T>): CallOrder {
  // biome-ignore lint/complexity/useLiteralKeys: the member is hidden from the package's users
  return new CallOrder(bucket["scope"].call({}).timeout);
}

/**
 * Returns a store for express-session, given that module. A session expires with its cookie, or else after `ttl`, which
 * is a day by default. The default bucket is "sessions".
 */
export function sessionStore<Store extends object>(
  library: { Store: abstract new () => Store },
  client: Client,
  options: StoreOptions = {},
): Store {
  const { bucket = "sessions", ttl = DAY, ...defaults } = checked(options, [...DEFAULTS, "bucket"]);
  const sessions = client.bucket(bucket, { ...defaults, codec: json<Session>() });
  const order = orderFor(sessions);
  const save = (id: string, { cookie }: Session, write: (ttl: number) => Promise<unknown>) => {
    const expires = cookie?.expires ? new Date(cookie.expires).getTime() : undefined;
    return order.write([id], () => {
      const left = expires === undefined ? ttl : expires - Date.now();
      return left <= 0 ? sessions.delete(id) : write(left);
    });
  };
  const ids = () => order.settled().then(() => keysOf(sessions));
  const methods = {
    get: (id: string) => order.read([id], () => sessions.get(id)),
    set: (id: string, session: Session) => {
      const copy = JSON.parse(JSON.stringify(session)); // the caller may change it before its turn
      return save(id, session, (ttl) => sessions.put(id, copy, { ttl }));
    },
    touch: (id: string, session: Session) => save(id, session, (ttl) => sessions.touch(id, ttl)),
    destroy: (id: string) => order.write([id], () => sessions.delete(id)),
    all: async () => Object.fromEntries(await sessions.getMany(await ids())),
    length: async () => (await ids()).length,
    clear: () => order.barrier(async () => sessions.deleteMany(await keysOf(sessions))),
  };
  const store: Store = Reflect.construct(library.Store, []);
  for (const [name, method] of Object.entries(methods)) Object.assign(store, { [name]: withCallback(method) });
  return store;
}

/** Returns a function that takes an optional callback after the method's own arguments. */
function withCallback(method: (...given: never[]) => Promise<unknown>) {
  return (...given: unknown[]): void => {
    const callback = (given[method.length] ?? (() => {})) as (error: unknown, result?: unknown) => void;
    Promise.try(method, ...(given as never[])).then(
      (result) => process.nextTick(callback, null, result),
      (error) => process.nextTick(callback, error),
    );
  };
}

async function keysOf<T>(bucket: Bucket<T>, prefix?: string): Promise<string[]> {
  const keys = [];
  for await (const key of bucket.keys({ prefix })) keys.push(key);
  return keys;
}

/** A store for Keyv, which calls its methods. The default bucket is "keyv", and a key there is NAMESPACE:KEY. */
export class KeyvStore {
  readonly #bucket: Bucket;
  readonly #order: CallOrder;
  #namespace?: string;
  /** How many instances of Keyv use this store. Their calls do not name a namespace, so all must have the same. */
  #users = 0;
  /** The namespace that the latest of several instances has set. */
  #latest?: string;

  constructor(client: Client, options: StoreOptions = {}) {
    const { bucket = "keyv", ...defaults } = checked(options, [...DEFAULTS, "bucket"]);
    this.#bucket = client.bucket(bucket, defaults);
    this.#order = orderFor(this.#bucket);
  }

  /** Each Keyv calls this once, and then sets its namespace if it has one. The store emits no events. */
  on(): this {
    if (++this.#users > 1) this.#latest = undefined;
    return this;
  }

  get namespace(): string | undefined {
    return this.#namespace;
  }

  set namespace(namespace: string | undefined) {
    if (this.#users <= 1) this.#namespace = namespace;
    this.#latest = this.#namespace;
    if (namespace !== this.#namespace) throw new TypeError(SHARED);
  }

  async get(key: string): Promise<string | undefined> {
    const stored = this.#stored(key);
    return this.#order.read([stored], () => this.#bucket.get(stored));
  }

  async getMany(keys: string[]): Promise<(string | undefined)[]> {
    const stored = keys.map((key) => this.#stored(key));
    const values = await this.#order.read(stored, () => this.#bucket.getMany(stored));
    return stored.map((key) => values.get(key));
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  async set(key: string, value: string, ttl?: number): Promise<boolean> {
    const [stored, options] = [this.#stored(key), { ttl: ttl === undefined ? ttl : Math.max(ttl, 1) }];
    await this.#order.write([stored], () => this.#bucket.put(stored, value, options));
    return true;
  }

  /** Sends a request for each key, because the entries of a batch would have to share their `ttl`. */
  async setMany(entries: { key: string; value: string; ttl?: number }[]): Promise<boolean[]> {
    const last = new Map(entries.map((entry) => [entry.key, entry]));
    await Promise.all(last.values().map(({ key, value, ttl }) => this.set(key, value, ttl)));
    return entries.map(() => true);
  }

  async delete(key: string): Promise<boolean> {
    return (await this.deleteMany([key])).includes(true);
  }

  /** Returns whether each key existed. */
  async deleteMany(keys: string[]): Promise<boolean[]> {
    const stored = keys.map((key) => this.#stored(key));
    return this.#order.write(stored, async () => {
      const values = await this.#bucket.getMany(stored);
      await this.#bucket.deleteMany(stored);
      return stored.map((key) => values.has(key));
    });
  }

  async clear(): Promise<void> {
    const prefix = this.#stored("");
    await this.#order.barrier(async () => this.#bucket.deleteMany(await keysOf(this.#bucket, prefix)));
  }

  async *iterator(): AsyncGenerator<[string, string]> {
    const prefix = this.#stored("");
    await this.#order.settled();
    const keys = await keysOf(this.#bucket, prefix);
    for (let start = 0; start < keys.length; start += KEYS_AT_ONCE) {
      const values = await this.#bucket.getMany(keys.slice(start, start + KEYS_AT_ONCE));
      for (const [key, value] of values) yield [key.slice(prefix.length), value];
    }
  }

  #stored(key: string): string {
    if (this.#latest !== this.#namespace) throw new TypeError(SHARED);
    return `${encodeURIComponent(this.#namespace ?? "")}:${key}`;
  }
}
