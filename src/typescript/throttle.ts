import { type Limit, Semaphore, sleep } from "./waiting.js";

const WINDOW_MIN = 8;
const WINDOW_MAX = 256;
const TOKENS_MAX = 100;
const MS_PER_TOKEN = 100;

/** Keeps a client from adding to an overload: limits its attempts in flight, and has a budget for retries. */
export class Throttle extends Semaphore {
  // It starts small, because many TLS handshakes at once would take longer than an attempt may.
  override capacity = 16;
  #loweredAt = 0;
  #tokens = TOKENS_MAX;
  #refilledAt = 0;

  /** Returns whether a retry got a token within the limit. */
  async takeToken({ deadline, signal }: Limit): Promise<boolean> {
    for (let now = performance.now(); now < deadline && !signal?.aborted; now = performance.now()) {
      this.#tokens = Math.min(this.#tokens + (now - this.#refilledAt) / MS_PER_TOKEN, TOKENS_MAX);
      this.#refilledAt = now;
      if (this.#tokens >= 1) {
        this.#tokens--;
        return true;
      }
      await sleep(Math.min(MS_PER_TOKEN, deadline - now), signal);
    }
    return false;
  }

  /** Earns a tenth of a token. A retry that succeeds also returns its own, so that a failover is not held back. */
  onSuccess(tookToken: boolean): void {
    this.#tokens += tookToken ? 1.1 : 0.1;
    this.capacity = Math.min(this.capacity + 1 / this.capacity, WINDOW_MAX);
  }

  /** Halves the window, once for all attempts that were in flight together. */
  onStrain(sentAt: number): void {
    if (sentAt < this.#loweredAt) return;
    this.capacity = Math.max(this.capacity / 2, WINDOW_MIN);
    this.#loweredAt = performance.now();
  }
}
