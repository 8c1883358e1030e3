// The requests and replies of the routes under /v2 (docs/reference/http.md).
import { isUtf8 } from "node:buffer";
import { InDoubt, Refused, type StarlingError } from "./errors.js";

export type Name = string | { base64: string };
export type Bytes = { text?: string; base64?: string; path?: string };
export type Content = Bytes & { size: number; content_type?: string; ttl_ms?: number; truncated?: boolean };
export type Entry = { key: Name; values: Content[]; context: string; version?: number };
export type Written = { siblings: number; context?: string; stand_ins?: string[]; current?: Entry };
export type AtomicEntry = { key: Name; value: Content | null; version: number; ttl_ms?: number; type?: string };
export type AtomicWritten = { applied?: boolean; version: number; current?: AtomicEntry };
export type FeedEntry = Entry & {
  bucket: Name;
  collection?: Name;
  atomic: boolean;
  found: boolean;
  expired?: boolean;
  ttl_ms?: number;
  type?: string;
  /** A Redis collection with an invalid encoding comes as its bytes. */
  elements?: (Name | [Name, Name | number])[] | Name;
};
/** With `appends`, `position` continues the position for which the request's token stands. */
export type FeedReply = { changes: FeedEntry[]; position: string; more: boolean; token?: string; appends?: boolean };
export type Failure = { name: string; message: string; acked: string[]; retry_after_ms?: number };
export type Batch = { items: (Entry & { error?: Failure })[] };
export type Members = { cluster_id: string; members: { url: string | null; zone: string; self: boolean }[] };
export type Query = Record<string, string | number | bigint | boolean | undefined>;

/** Members that a node's reply always has, and a gateway's own does not. The first match of the route applies. */
const REQUIRED: [route: RegExp, members: string[]][] = [
  [/^GET (kv|items)\//, ["values", "context"]],
  [/^PATCH (kv|items)\//, ["found"]],
  [/^\w+ (kv|items)\/|^POST uploads\//, ["siblings"]],
  [/^(GET|POST) (atomic|watch)\//, ["value", "version"]],
  [/^\w+ atomic\//, ["applied", "version"]],
  [/^GET (kv|items|atomic)$/, ["items", "after"]],
  [/^DELETE items$/, ["deleted", "after"]],
  [/^POST batch\//, ["items"]],
  [/^GET collections\/count$/, ["count", "after"]],
  [/^GET collections\/watch$/, ["items", "position"]],
  [/^POST feed$/, ["changes", "position"]],
  [/^POST uploads$/, ["upload"]],
  [/^PUT uploads\//, ["offset"]],
  [/^GET members$/, ["cluster_id", "members"]],
];
const LISTS = ["values", "items", "changes", "members"];

/** Returns whether the JSON of a successful response has the form that a node gives it. */
export function isNodesReply(method: string, path: string, reply: unknown): boolean {
  const route = `${method} ${path.slice("/v2/".length)}`;
  const members = Object(reply);
  const has = (name: string) => (LISTS.includes(name) ? Array.isArray(members[name]) : name in members);
  return REQUIRED.find(([pattern]) => pattern.test(route))?.[1].every(has) ?? false;
}

export function errorOf({ name, message, acked, retry_after_ms = 0 }: Failure): StarlingError {
  if (name === "IN_DOUBT") return Object.assign(new InDoubt(name, message), { acked });
  if (name === "NOT_FOUND" && message.includes("/v2/"))
    return new Refused("UNSUPPORTED", `this client needs nodes of release 0.6 or later: ${message}`);
  return Object.assign(new Refused(name, message), { retryAfter: retry_after_ms });
}

export function keyOf(name: Name): string {
  return typeof name === "string" ? name : keyOfBytes(Buffer.from(name.base64, "base64"));
}

/** Returns a key as text. If it is not UTF-8, its bytes from 0x80 become U+DC80 to U+DCFF, which bytesOf() reverses. */
export function keyOfBytes(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes);
  if (isUtf8(buffer)) return buffer.toString();
  return buffer.toString("latin1").replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(0xdc00 + byte.charCodeAt(0)));
}

export function bytesOf(name: string): Uint8Array {
  if (typeof name !== "string") throw new TypeError(`a key or name must be a string, not ${typeof name}`);
  if (!/\p{Surrogate}/u.test(name)) return Buffer.from(name);
  if (/^[\p{ASCII}\udc80-\udcff]*$/u.test(name)) return Buffer.from(name, "latin1");
  throw new TypeError(`${JSON.stringify(name)} has half of a character: cut strings between code points`);
}

/** Returns a string with one character for each byte of a name. */
export function binaryOf(name: string): string {
  return Buffer.from(bytesOf(name)).toString("latin1");
}

export function base64(bytes: Uint8Array | undefined): Name | undefined {
  return bytes && { base64: Buffer.from(bytes).toString("base64") };
}

export function percentEncoded(name: string): string {
  if (typeof name === "string" && /^[\w.:-]*$/.test(name)) return name;
  return binaryOf(name).replace(/[^\w.:-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, "0")}`);
}

/** Returns the path of a key. Keys go in the query if a URL parser or a proxy might normalise or refuse their path. */
export function pathOf(route: string, key: string): string {
  return `/v2/${route}/${/^\.\.?$|[/\\\0]/.test(key) ? "-?key=" : ""}${percentEncoded(key)}`;
}

export function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  const pairs = given.map(([name, value]) => `${name}=${percentEncoded(String(value))}`);
  return path + (path.includes("?") ? "&" : "?") + pairs.join("&");
}

export function duration(ms: number | undefined): string | undefined {
  if (ms === undefined) return undefined;
  return ms === Infinity ? "never" : `${Math.max(Math.ceil(ms), 1)}ms`;
}
