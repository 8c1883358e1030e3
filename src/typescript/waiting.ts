import { setMaxListeners } from "node:events";

/** A time on the clock of performance.now(), and a signal that ends a wait earlier. */
export type Limit = { deadline: number; signal?: AbortSignal };

/** Calls `end` when the limit is reached, and returns a function that cancels this. */
export function atLimit({ deadline, signal }: Limit, end: () => void): () => void {
  const delay = signal?.aborted ? 0 : Math.max(deadline - performance.now(), 0);
  const timer = delay < 2 ** 31 ? setTimeout(end, delay) : undefined;
  if (signal) setMaxListeners(Infinity, signal); // any number of calls may share a signal
  signal?.addEventListener("abort", end);
  return () => {
    clearTimeout(timer);
    signal?.removeEventListener("abort", end);
  };
}

/** Waits for a time, or until the signal is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const cancel = atLimit({ deadline: performance.now() + ms, signal }, () => resolve(cancel()));
  return promise;
}

/** Returns a random pause that grows with the number of failures. */
export function backoff(failures: number, least = 0): number {
  return Math.max(Math.min(5 * 2 ** failures, 125), least) * (1 + Math.random());
}

/** Admits `capacity` holders at a time, in the order of their arrival. */
export class Semaphore {
  capacity = 1;
  holders = 0;
  readonly #queue = new Set<(admitted: boolean) => void>();

  /** Returns whether the caller was admitted within the limit. It must then call release(). */
  acquire(limit: Limit): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const end = (admitted: boolean) => {
      cancel();
      this.#queue.delete(end);
      resolve(admitted);
    };
    const cancel = atLimit(limit, () => end(false));
    this.#queue.add(end);
    this.#admit();
    return promise;
  }

  release(): void {
    this.holders--;
    this.#admit();
  }

  #admit(): void {
    for (const end of this.#queue) {
      if (this.holders >= this.capacity) return;
      this.holders++;
      end(true);
    }
  }
}
