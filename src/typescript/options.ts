export type Level = number | "one" | "quorum" | "all";

/** Each call takes `timeout`, `signal` and some of the others. Times are in milliseconds. */
export interface AllOptions {
  /** For a call with all its retries, or for each page or piece of a longer call. The default is 10,000. */
  timeout?: number;
  signal?: AbortSignal;
  /** How many replicas must answer a read. */
  r?: Level;
  /** How many replicas must store a write. */
  w?: Level;
  /** Lets fallback nodes keep a write if too few replicas are reachable. */
  sloppy?: boolean;
  /** The value expires after this time. Infinity overrides the bucket's default. */
  ttl?: number;
  keepTtl?: boolean;
  /** Replaces only the values that the read with this context saw, or none if it is "". */
  context?: string;
  contentType?: string;
  /** Writes only if the key has this version. An absent key has version 0. */
  ifVersion?: number;
  /** Makes calls with the same text one write, even from different processes. Retries within a call need none. */
  idempotencyKey?: string;
  prefix?: string;
  /** A range includes the key `start`, and excludes the key `end`. */
  start?: string;
  end?: string;
  reverse?: boolean;
  limit?: number;
  /** Continues a range after the page that had this cursor. */
  cursor?: string;
  /** Resumes a watch or the feed. */
  position?: string;
  /** Lets a watch or feed whose position has expired yield everything again. Discard your copy in this function. */
  onRestart?: () => unknown;
  /** Ends a watch or the feed when it has caught up. An outage or an abort then throws, as in other calls. */
  once?: boolean;
  /** Skips the keys that exist when the feed's first batch is made. A `position` takes precedence. */
  fromNow?: boolean;
  /** Reads the feed as this consumer, for which the cluster keeps the deletes after its position. */
  consumer?: string;
  /** Reads the part `worker`, counted from 0, of a feed that `workers` readers share. Each has its own position. */
  worker?: number;
  workers?: number;
  /** Omits the values from the feed. */
  keysOnly?: boolean;
  /** How long a lock outlasts a holder that has crashed. The default is 10,000. */
  lease?: number;
  /** How long to wait for a lock. The default is the call's own `timeout`, or else no limit. */
  wait?: number;
}

export type Options<Names extends keyof AllOptions = never> = Pick<AllOptions, Names | "timeout" | "signal">;
export type Defaults = Pick<AllOptions, "timeout" | "r" | "w" | "sloppy" | "ttl">;
export const DEFAULTS: string[] = ["timeout", "r", "w", "sloppy", "ttl"];

const MINIMUM: Record<string, number> = { timeout: 1, attemptTimeout: 1, ttl: 1, lease: 100, wait: 0, limit: 0 };

/** Returns the options that are not undefined. Throws if one is unknown or out of range; nodes check the rest. */
export function checked<Given extends object>(options: Given, names: string[]): Given {
  if (options?.toString() !== "[object Object]") throw new TypeError("options must be an object, as in { w: 2 }");
  for (const [name, value] of Object.entries(options)) {
    const minimum = MINIMUM[name];
    if (!names.includes(name)) throw new TypeError(`there is no option "${name}" here: use ${names.join(", ")}`);
    if (value === null) throw new TypeError(`the option ${name} is null: omit it, or pass undefined`);
    if (minimum !== undefined && value !== undefined && !(typeof value === "number" && value >= minimum))
      throw new TypeError(`${name} must be a number of at least ${minimum}; times are in milliseconds`);
  }
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Given;
}
