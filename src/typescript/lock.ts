import { randomUUID } from "node:crypto";
import { ifVersion } from "./atomic.js";
import type { Request } from "./dispatch.js";
import { hasCode, LockLost, OUTAGE, pauseAfter, Refused } from "./errors.js";
import { type Call, renewed, type Scope } from "./scope.js";
import { atLimit, type Limit, sleep } from "./waiting.js";
import { type AtomicEntry, type AtomicWritten, duration, pathOf } from "./wire.js";

export interface Lock {
  /** The fencing token, which is higher than that of every earlier holder. */
  token: number;
  /** Is aborted when the lock is lost, or with the call's own signal. */
  signal: AbortSignal;
}
export type Work<R> = (lock: Lock) => R | Promise<R>;

/** One owner's wait for a lock, and then its lease (docs/reference/protocol.md#lock-queues). */
export class Claim<T> {
  readonly #owner = randomUUID();
  /** The key's version while it has our value, and otherwise 0. */
  #version = 0;
  /** The end of the lease, counted from before its request. */
  #endsAt = 0;

  constructor(
    private readonly scope: Scope<T>,
    private readonly name: string,
    private readonly call: Call & { lease: number },
    private readonly newId: () => string,
  ) {}

  /** Waits for the lock until the call's deadline, and holds it during `work`. */
  async run<R>(work: Work<R>): Promise<R> {
    let result: R;
    let release: AtomicWritten | undefined;
    try {
      await this.#acquire();
      result = await this.#hold(work);
    } finally {
      // This also leaves the queue, and cancels our writes in transit. If it fails, the lease or place runs out.
      const limit = { deadline: performance.now() + Math.min(this.call.timeout, 5000) };
      release = await this.#send(limit, { method: "DELETE", query: { if_value: this.#owner } }).catch(() => undefined);
    }
    if (release?.current && performance.now() < this.#endsAt) throw this.#lost();
    return result;
  }

  async #acquire(): Promise<void> {
    const { deadline, lease, signal } = this.call;
    const place = Math.min(Math.max(lease, 1000), 10_000);
    for (;;) {
      const isLast = performance.now() >= deadline;
      try {
        const current = await this.#bid(renewed(this.call), isLast || this.#version ? undefined : place);
        if (performance.now() < this.#endsAt - lease / 2) return;
        if (current?.version && current.ttl_ms === undefined)
          throw new Refused("INVALID", `the atomic key "${this.name}" has no TTL, so it is no lock: use another name`);
        // If the key is ours with little time left, as when it comes from the queue, the next bid renews it.
        if (this.#version && (current || !isLast)) continue;
        if (isLast) throw new Refused("LOCK_BUSY", `the lock "${this.name}" was not free in time: raise wait`);
        await this.#awaitTurn(current, Math.min(performance.now() + place / 3, deadline));
      } catch (error) {
        if (!hasCode(error, OUTAGE) || performance.now() + pauseAfter(error, 0) >= deadline) throw error;
        await sleep(pauseAfter(error, 100), signal);
      }
    }
  }

  /** Follows the key until it is absent or ours. */
  async #awaitTurn(state: AtomicEntry | undefined, until: number): Promise<void> {
    while (state?.version && state.value?.text !== this.#owner && performance.now() < until)
      state = await this.scope.poll(this.call, pathOf("watch", this.name), { version: state.version }, until);
  }

  async #hold<R>(work: Work<R>): Promise<R> {
    const { signal } = this.call;
    const [holder, finished] = [new AbortController(), new AbortController()];
    const cancel = atLimit({ deadline: Infinity, signal }, () => holder.abort(signal?.reason));
    const renewals = this.#renew(finished.signal).then(() => finished.signal.aborted || holder.abort(this.#lost()));
    let result: R;
    try {
      result = await work({ token: this.#version, signal: holder.signal });
    } catch (error) {
      throw performance.now() < this.#endsAt ? error : this.#lost(error);
    } finally {
      cancel();
      finished.abort();
      await renewals;
    }
    if (performance.now() >= this.#endsAt) throw this.#lost();
    return result;
  }

  /** Renews the lease whenever a third of it has passed. Returns when it is lost, or at the signal. */
  async #renew(signal: AbortSignal): Promise<void> {
    while (performance.now() < this.#endsAt && !signal.aborted) {
      await sleep(Math.max(this.#endsAt - (this.call.lease * 2) / 3 - performance.now(), 20), signal);
      await this.#bid({ deadline: this.#endsAt, signal }).catch(() => {});
    }
  }

  /** Takes or renews the lock, or joins its queue for the time `place`. Returns the key's state on failure. */
  async #bid(limit: Limit, place?: number): Promise<AtomicEntry | undefined> {
    const sentAt = performance.now();
    const query = { ttl: duration(this.call.lease), queue: duration(place) };
    const request = { method: "PUT", query, body: Buffer.from(this.#owner), ...ifVersion(this.#version) };
    const { version, current } = await this.#send(limit, request);
    if (!current) [this.#version, this.#endsAt] = [version, sentAt + this.call.lease];
    else if (current.value?.text === this.#owner) this.#version = current.version;
    else [this.#version, this.#endsAt] = [0, 0];
    return current;
  }

  #send(limit: Limit, request: Partial<Request>): Promise<AtomicWritten> {
    const isUrgent = this.#version > 0;
    return this.scope.send(limit, { ...request, path: pathOf("atomic", this.name), newId: this.newId, isUrgent });
  }

  #lost(cause?: unknown): LockLost {
    return new LockLost("LOCK_LOST", `the lock "${this.name}" was lost, so another holder may have run`, { cause });
  }
}
