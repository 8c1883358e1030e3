// Reads the change feed. docs/develop/feed.md is the guide.
import { hasCode, Refused } from "./errors.js";
import { type Ask, follow, type Progress } from "./follow.js";
import { type Download, downloadOf } from "./large.js";
import type { Affinity } from "./nodes.js";
import type { Options } from "./options.js";
import { type Call, inlineBytes, type Scope } from "./scope.js";
import { type Decoded, withValue } from "./values.js";
import { type FeedEntry, type FeedReply, keyOf, type Name } from "./wire.js";

export const FEED = [
  "position",
  "fromNow",
  "consumer",
  "worker",
  "workers",
  "keysOnly",
  "limit",
  "once",
  "onRestart",
] as const;
const ROUND = 30_000;

export type FeedOptions<KeysOnly extends boolean = false> = Options<(typeof FEED)[number]> & { keysOnly?: KeysOnly };
export type Feed<T, KeysOnly = false> = AsyncGenerator<FeedBatch<KeysOnly extends true ? undefined : T>>;

/** Some changes, or none. */
export type FeedBatch<T> = {
  changes: FeedChange<T>[];
  /** Save it after handling the changes, and before taking the next batch. */
  position: string;
  /** If false, the batches so far have every write that was acknowledged before this request. */
  more: boolean;
};

/** The present state of a key or item. A large value or a Redis collection has an `error` in place of its `value`. */
export type FeedChange<T> = Changed<T, false> | Changed<undefined, true>;
type Changed<T, Deleted> = Decoded<T, Uint8Array | Download> & {
  /** Combines the next four fields, which identify the key. */
  id: string;
  bucket: string;
  /** Is "" unless this is an item. */
  collection: string;
  key: string;
  atomic: boolean;
  deleted: Deleted;
  /** The store knows that the key was deleted because it had expired. */
  expired: boolean;
  context: string;
  /** Only atomic keys and items have a version, and only keys that expire have a `ttl`. */
  version?: number;
  ttl?: number;
  redis?: RedisCollection;
};

/** The elements are strings in the form of keys. They are absent with `keysOnly`. */
export type RedisCollection =
  | { type: "set" | "list"; elements?: string[] }
  | { type: "hash"; elements?: [field: string, value: string][] }
  | { type: "zset"; elements?: [member: string, score: number][] };

/** Yields the batches of the scope's bucket, or of all buckets if it has none. */
export async function* feed<T, KeysOnly extends boolean>(
  scope: Scope<T>,
  options: FeedOptions<KeysOnly>,
): Feed<T, KeysOnly> {
  const call = scope.call(options, ...FEED);
  if ((call.worker === undefined) !== (call.workers === undefined))
    throw new TypeError("worker and workers go together, as in { worker: 0, workers: 4 }");
  for await (const { changes, position, more } of follow(call, ROUND, reader(scope, call))) {
    const batch = { changes: changes.map((entry) => changeOf(scope, call, entry)), position, more };
    yield batch as FeedBatch<KeysOnly extends true ? undefined : T>;
  }
}

/** Returns a function whose replies have whole positions. It sends a node's token in place of a position if it can. */
function reader<T>(scope: Scope<T>, options: Call): Ask<Progress & { changes: FeedEntry[] }> {
  const { consumer, worker, workers, limit, keysOnly } = options;
  const affinity: Affinity = {}; // only the node that has issued a token knows it
  let token: string | undefined;
  // Only the first reply may skip keys. After a restart, the caller needs them all.
  let fromNow = options.fromNow && !options.position;

  return async (call, position, timing) => {
    const query = { consumer, worker, workers, limit, keys: keysOnly || undefined, from_now: fromNow || undefined };
    const request = { ...timing, method: "POST", path: "/v2/feed", query, affinity };
    const send = (body: object) => scope.send<FeedReply>(call, { ...request, body: Buffer.from(JSON.stringify(body)) });
    const short = token;
    token = undefined;
    let reply: FeedReply | undefined;
    try {
      if (short) reply = await send({ token: short });
    } catch (error) {
      if (!hasCode(error, ["INVALID"])) throw error; // a node of release 0.6.0 refuses tokens
    }
    if (!reply || isUnknownToken(reply)) reply = await send(position ? { position } : {});
    [token, fromNow] = [reply.token, false];
    return { ...reply, position: reply.appends ? position + reply.position : reply.position };
  };
}

function isUnknownToken({ changes, position, appends, more, token }: FeedReply): boolean {
  return Boolean(appends) && more && !token && position === "" && changes.length === 0;
}

function changeOf<T>(scope: Scope<T>, call: Call, entry: FeedEntry): Changed<T | undefined, boolean> {
  const { atomic, found, expired = false, context, version, ttl_ms: ttl, type, elements } = entry;
  const [bucket, collection, key] = [keyOf(entry.bucket), keyOf(entry.collection ?? ""), keyOf(entry.key)];
  const id = JSON.stringify([bucket, collection, key, atomic]);
  const redis = type ? ({ type, elements: elementsOf(type, elements) } as RedisCollection) : undefined;
  const fields = { id, bucket, collection, key, atomic, deleted: !found, expired, context, version, ttl, redis };
  const raw = entry.values.map((content) => (content.path ? downloadOf(scope, call, content) : inlineBytes(content)));
  return withValue(fields, raw, () => {
    if (type && !call.keysOnly)
      throw new Refused("INVALID", `"${key}" holds a Redis ${type}: use the change's field redis`);
    if (raw.every((value) => value instanceof Uint8Array)) return scope.resolved(key, raw);
    throw new Refused("INVALID", `"${key}" has a large value: stream it from the change's field raw, or use get()`);
  });
}

function elementsOf(type: string, elements: FeedEntry["elements"]): unknown[] | undefined {
  if (!Array.isArray(elements)) return undefined;
  const secondOf = (second: Name | number) =>
    type === "zset" ? Number(String(second).replace("inf", "Infinity")) : keyOf(second as Name);
  return elements.map((one) => (Array.isArray(one) ? [keyOf(one[0]), secondOf(one[1])] : keyOf(one)));
}
