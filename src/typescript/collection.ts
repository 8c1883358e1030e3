import type { Request } from "./dispatch.js";
import { InDoubt, Refused } from "./errors.js";
import { follow, type Progress } from "./follow.js";
import { type Entry, Keys } from "./keys.js";
import { Mirror } from "./mirror.js";
import type { Options } from "./options.js";
import { type Call, inlineBytes, renewed } from "./scope.js";
import { withValue } from "./values.js";
import type * as wire from "./wire.js";
import { keyOf } from "./wire.js";

type Range = "prefix" | "start" | "end" | "r";
type Changes = Progress & { items: wire.Entry[] };
/** A part of a range. It may be short or empty although more follows. Only the last page has no `cursor`. */
export type Page<T> = { items: Entry<T>[]; cursor: string | undefined };
/** The new state of an item. Once you have handled it, a later watch of the range can resume at `position`. */
export type ItemChange<T> = Changed<T, false> | Changed<undefined, true>;
type Changed<T, Deleted> = Entry<T> & { deleted: Deleted; position: string };

const RANGE = ["prefix", "start", "end", "r"] as const;
const WATCH = "/v2/collections/watch";
const WATCH_ROUND = 10_000;
const rangeOf = ({ prefix, start, end, r }: Call) => ({ prefix, start, end, r });

/** Items in the order of their keys' bytes. */
export class Collection<T = string> extends Keys<T> {
  /** Yields the items of a range in order. */
  async *query(options: Options<Range | "reverse" | "limit" | "cursor"> = {}): AsyncGenerator<Entry<T>> {
    const call = this.scope.call(options, ...RANGE, "reverse", "limit", "cursor");
    const query = { ...rangeOf(call), reverse: call.reverse };
    for await (const item of this.scope.list<wire.Entry>(call, "/v2/items", query)) yield this.#entryOf(item, {});
  }

  /** Returns up to `limit` items of a range from one request: 100 by default, and at most 1,000. */
  async page(options: Options<Range | "reverse" | "limit" | "cursor"> = {}): Promise<Page<T>> {
    const call = this.scope.call(options, ...RANGE, "reverse", "limit", "cursor");
    const page = await this.scope.page<wire.Entry>(call, "/v2/items", { ...rangeOf(call), reverse: call.reverse });
    return { items: page.items.map((item) => this.#entryOf(item, {})), cursor: page.after || undefined };
  }

  async count(options: Options<Range> = {}): Promise<number> {
    return this.#sum(this.scope.call(options, ...RANGE), { path: "/v2/collections/count" });
  }

  /** Deletes the items of a range one by one, and returns their number. Throws InDoubt if it stops halfway. */
  async deleteRange(range: Options<Range | "w"> | "all"): Promise<number> {
    const call = this.scope.call(range === "all" ? {} : range, ...RANGE, "w");
    if (range !== "all" && !(call.prefix || call.start || call.end))
      throw new TypeError('the range needs a prefix, start or end; deleteRange("all") deletes every item');
    return this.#sum(call, { method: "DELETE", path: "/v2/items", query: { w: call.w }, newId: () => undefined });
  }

  /** Returns the position of a watch that yields only later changes. */
  async position(options: Options<Range> = {}): Promise<string> {
    const call = this.scope.call(options, ...RANGE);
    const query = { ...rangeOf(call), from_now: true };
    return (await this.scope.send<Changes>(call, { path: WATCH, query })).position;
  }

  /** Yields the present items and then their changes, through any outage. An item may come twice. Ends at an abort. */
  async *watch(options: Options<Range | "position" | "onRestart" | "once"> = {}): AsyncGenerator<ItemChange<T>> {
    const call = this.scope.call(options, ...RANGE, "position", "onRestart", "once");
    for await (const { changes } of this.#follow(call)) {
      for (const change of changes) {
        if (call.signal?.aborted) break;
        yield change as ItemChange<T>;
      }
    }
  }

  /** Loads a range into a map that stays up to date until you close it, or abort `signal`. */
  async mirror(options: Options<Range> = {}): Promise<Mirror<T>> {
    return Mirror.open(this.scope.call(options, ...RANGE), (call) => this.#follow(call));
  }

  #follow(watch: Call): AsyncGenerator<Progress & { changes: Changed<T, boolean>[] }> {
    return follow(watch, WATCH_ROUND, async (call, before, timing) => {
      // Only a reply's last item has a new position. The first comes alone: without one, its delete could be missed.
      const query = { ...rangeOf(call), ...(before ? { position: before } : { limit: 1 }) };
      const { items, position, more } = await this.scope.share<Changes>(call, { ...timing, path: WATCH, query });
      const changes = items.map((item) =>
        this.#entryOf(item, { deleted: item.values.length === 0, position: item === items.at(-1) ? position : before }),
      );
      return { changes, position, more };
    });
  }

  #entryOf<Fields>(item: wire.Entry, fields: Fields): Entry<T> & Fields {
    const [key, raw] = [keyOf(item.key), item.values.map(inlineBytes)];
    return withValue({ key, context: item.context, ...fields }, raw, () => this.scope.resolved(key, raw) as T);
  }

  /** Repeats a count or a range delete until it has passed the whole range. */
  async #sum(call: Call, request: Request): Promise<number> {
    let part: { count?: number; deleted?: number; after?: string } = {};
    let sum = 0;
    try {
      while (part.after !== "") {
        const query = { ...request.query, ...rangeOf(call), after: part.after };
        part = await this.scope.send(renewed(call), { ...request, query, isScan: true });
        sum += part.count ?? part.deleted ?? 0;
      }
      return sum;
    } catch (cause) {
      if (!request.newId || sum === 0 || !(cause instanceof Refused)) throw cause;
      throw new InDoubt("IN_DOUBT", `the delete stopped after ${sum} items: ${cause.message}`, { cause });
    }
  }
}
