import { Refused } from "./errors.js";

/** Promises of the end of a key's last write, and of all its calls. They never reject. */
type Pending = { write?: Promise<unknown>; all: Promise<unknown> };

const ignore = () => {};

/** Makes calls take effect in the order in which they are made. Reads, and calls of different keys, still overlap. */
export class CallOrder {
  readonly #pending = new Map<string, Pending>();
  #barrier?: Promise<unknown>;

  /** A call is refused if the earlier calls have taken longer than `timeout`. */
  constructor(private readonly timeout: number) {}

  /** Runs `work` after the earlier writes of the keys. */
  read<R>(keys: string[], work: () => Promise<R>): Promise<R> {
    return this.#add(keys, work, false);
  }

  /** Runs `work` after the earlier reads and writes of the keys. */
  write<R>(keys: string[], work: () => Promise<R>): Promise<R> {
    return this.#add(keys, work, true);
  }

  /** Waits until all earlier calls have ended. */
  settled(): Promise<unknown> {
    return Promise.all([this.#barrier, ...this.#pending.values().map(({ all }) => all)]);
  }

  /** Runs `work` after all earlier calls, and before all later ones. */
  barrier<R>(work: () => Promise<R>): Promise<R> {
    const result = this.#after([this.settled()], work);
    this.#barrier = result.then(ignore, ignore);
    return result;
  }

  #add<R>(keys: string[], work: () => Promise<R>, isWrite: boolean): Promise<R> {
    const earlier = keys.map((key) => this.#pending.get(key)?.[isWrite ? "all" : "write"]);
    const result = this.#after(earlier, work);
    const ended = result.then(ignore, ignore);
    for (const key of keys) {
      const before = this.#pending.get(key);
      const pending = { write: isWrite ? ended : before?.write, all: before?.all.then(() => ended) ?? ended };
      this.#pending.set(key, pending);
      void pending.all.then(() => this.#pending.get(key) === pending && this.#pending.delete(key));
    }
    return result;
  }

  async #after<R>(earlier: (Promise<unknown> | undefined)[], work: () => Promise<R>): Promise<R> {
    const deadline = performance.now() + this.timeout;
    await Promise.all([this.#barrier, ...earlier]);
    if (performance.now() > deadline) throw new Refused("TIMED_OUT", "the store's earlier calls did not end in time");
    return work();
  }
}
