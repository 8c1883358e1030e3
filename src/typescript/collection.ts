import type { Request } from "./dispatch";
import { hasCode, InDoubt, Refused } from "./errors";
import { type Entry, Keys } from "./keys";
import type { Options } from "./options";
import { type Call, renewed } from "./scope";
import type * as wire from "./wire";

type Range = "prefix" | "start" | "end" | "r";
type Changes = { items: wire.Entry[]; position: string };
/** The new state of an item. Once you have handled it, a later watch of the range can resume at `position`. */
export type ItemChange<T> = Changed<T, false> | Changed<undefined, true>;
type Changed<T, Deleted> = Entry<T> & { deleted: Deleted; position: string };

const RANGE = ["prefix", "start", "end", "r"] as const;
const WATCH = "/v2/collections/watch";
const rangeOf = ({ prefix, start, end, r }: Call) => ({ prefix, start, end, r });

/** Items in the order of their keys' bytes. */
export class Collection<T = string> extends Keys<T> {
  /** Yields the items of a range in order. */
  async *query(options: Options<Range | "reverse" | "limit"> = {}): AsyncGenerator<Entry<T>> {
    const call = this.scope.call(options, ...RANGE, "reverse", "limit");
    const query = { ...rangeOf(call), reverse: call.reverse };
    for await (const item of this.scope.list<wire.Entry>(call, "/v2/items", query)) yield this.entryOf(call, item);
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
  async *watch(options: Options<Range | "position" | "onRestart"> = {}): AsyncGenerator<ItemChange<T>> {
    const call = this.scope.call(options, ...RANGE, "position", "onRestart");
    let position = call.position ?? "";
    const restart = async (error: unknown): Promise<Changes> => {
      if (!hasCode(error, ["POSITION_EXPIRED"]) || !call.onRestart) throw error;
      await call.onRestart();
      return { items: [], position: "" };
    };
    while (!call.signal?.aborted) {
      // Only a reply's last item has a new position. The first comes alone: without one, its delete could be missed.
      const query = { ...rangeOf(call), ...(position ? { position } : { limit: 1 }) };
      const reply = (await this.scope.poll<Changes>(call, WATCH, query).catch(restart)) ?? { items: [], position };
      for (const item of reply.items) {
        if (call.signal?.aborted) return;
        if (item === reply.items.at(-1)) position = reply.position;
        yield { ...(await this.entryOf(call, item)), deleted: item.values.length === 0, position } as ItemChange<T>;
      }
      position = reply.position;
    }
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
