/// <reference lib="esnext.disposable" preserve="true" />
import { aborted } from "./errors.js";
import type { Entry } from "./keys.js";
import type { Call } from "./scope.js";
import { binaryOf } from "./wire.js";

/** One reply of a watch. */
type Changes<T> = { changes: (Entry<T> & { deleted: boolean })[]; position: string; more: boolean };
type Watch<T> = (call: Call) => AsyncIterable<Changes<T>>;

/**
 * A read-only map of a range of items, in the order of their keys' bytes, which a watch keeps up to date. Reading it
 * throws once it is closed, or the watch has failed for good.
 */
export class Mirror<T = string> {
  /** After a restart of the watch, the old items are shown until the new ones are complete. */
  #shown = new Map<string, Entry<T>>();
  #filling = this.#shown;
  #error?: unknown;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;

  private constructor(signal?: AbortSignal) {
    this.#signal = AbortSignal.any([this.#stop.signal, ...(signal ? [signal] : [])]);
  }

  /** Loads the items, and returns a mirror that applies their changes in the background. */
  static async open<T>(options: Call, watch: Watch<T>): Promise<Mirror<T>> {
    const mirror = new Mirror<T>(options.signal);
    const call = { ...options, signal: mirror.#signal, onRestart: () => (mirror.#filling = new Map()) };
    const position = await mirror.#apply(watch({ ...call, once: true }));
    mirror.#apply(watch({ ...call, position })).catch((error) => (mirror.#error = error));
    return mirror;
  }

  get size(): number {
    return this.#items().size;
  }

  has(key: string): boolean {
    return this.#items().has(key);
  }

  /** Returns an item's value, or undefined if it is absent. Throws if the value is unreadable. */
  get(key: string): T | undefined {
    return this.entry(key)?.value;
  }

  /** Returns an item with its context, even if its value is unreadable. */
  entry(key: string): Entry<T> | undefined {
    return this.#items().get(key);
  }

  keys(): IterableIterator<string> {
    return this.#sorted().map(({ key }) => key);
  }

  values(): IterableIterator<T> {
    return this.#sorted().map(({ value }) => value);
  }

  entries(): IterableIterator<[string, T]> {
    return this.#sorted().map(({ key, value }): [string, T] => [key, value]);
  }

  [Symbol.iterator](): IterableIterator<[string, T]> {
    return this.entries();
  }

  /** Ends the watch, which otherwise keeps the process alive. */
  close(): void {
    this.#stop.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Applies the replies until they end, and returns the last position. */
  async #apply(replies: AsyncIterable<Changes<T>>): Promise<string> {
    let last = "";
    for await (const { changes, position, more } of replies) {
      for (const change of changes) {
        if (change.deleted) this.#filling.delete(change.key);
        else this.#filling.set(change.key, change);
      }
      if (!more) this.#shown = this.#filling;
      last = position;
    }
    return last;
  }

  #items(): Map<string, Entry<T>> {
    if (this.#error) throw this.#error;
    if (this.#signal.aborted) throw aborted(this.#signal, "the mirror is closed");
    return this.#shown;
  }

  /** Returns the present items, which later changes do not affect. */
  #sorted(): IteratorObject<Entry<T>> {
    const items = Array.from(this.#items().values(), (entry) => ({ entry, order: binaryOf(entry.key) }));
    return Iterator.from(items.sort((a, b) => (a.order < b.order ? -1 : 1))).map(({ entry }) => entry);
  }
}
