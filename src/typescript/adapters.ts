// Stores for express-session and Keyv. Neither library is imported, so the package keeps having no dependencies.
import type { Bucket } from "./bucket.js";
import { json } from "./codecs.js";
import type { Client } from "./index.js";
import { checked, DEFAULTS, type Defaults } from "./options.js";

/** The bucket that a store has to itself, and the defaults of its calls. */
export type StoreOptions = Defaults & { bucket?: string };
type Session = { cookie?: { expires?: Date | string | null } };

const DAY = 86_400_000;
const KEYS_AT_ONCE = 100;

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
  const save = (id: string, { cookie }: Session, write: (ttl: number) => Promise<unknown>) => {
    const left = cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : ttl;
    return left <= 0 ? sessions.delete(id) : write(left);
  };
  const methods = {
    get: (id: string) => sessions.get(id),
    set: (id: string, session: Session) => save(id, session, (ttl) => sessions.put(id, session, { ttl })),
    touch: (id: string, session: Session) => save(id, session, (ttl) => sessions.touch(id, ttl)),
    destroy: (id: string) => sessions.delete(id),
    all: async () => Object.fromEntries(await sessions.getMany(await keysOf(sessions))),
    length: async () => (await keysOf(sessions)).length,
    clear: async () => sessions.deleteMany(await keysOf(sessions)),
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
  /** Keyv sets this. */
  namespace: string | undefined = undefined;
  readonly #bucket: Bucket;

  constructor(client: Client, options: StoreOptions = {}) {
    const { bucket = "keyv", ...defaults } = checked(options, [...DEFAULTS, "bucket"]);
    this.#bucket = client.bucket(bucket, defaults);
  }

  async get(key: string): Promise<string | undefined> {
    return this.#bucket.get(this.#stored(key));
  }

  async getMany(keys: string[]): Promise<(string | undefined)[]> {
    const values = await this.#bucket.getMany(keys.map((key) => this.#stored(key)));
    return keys.map((key) => values.get(this.#stored(key)));
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  async set(key: string, value: string, ttl?: number): Promise<boolean> {
    await this.#bucket.put(this.#stored(key), value, { ttl: ttl === undefined ? ttl : Math.max(ttl, 1) });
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
    const existed = await this.hasMany(keys);
    await this.#bucket.deleteMany(keys.map((key) => this.#stored(key)));
    return existed;
  }

  async clear(): Promise<void> {
    await this.#bucket.deleteMany(await keysOf(this.#bucket, this.#stored("")));
  }

  async *iterator(): AsyncGenerator<[string, string]> {
    const prefix = this.#stored("");
    const keys = await keysOf(this.#bucket, prefix);
    for (let start = 0; start < keys.length; start += KEYS_AT_ONCE) {
      const values = await this.#bucket.getMany(keys.slice(start, start + KEYS_AT_ONCE));
      for (const [key, value] of values) yield [key.slice(prefix.length), value];
    }
  }

  #stored(key: string): string {
    return `${encodeURIComponent(this.namespace ?? "")}:${key}`;
  }
}
