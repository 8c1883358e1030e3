import { clearImmediate, setImmediate } from "node:timers";
import { aborted } from "./errors.js";
import { atLimit } from "./waiting.js";

/** One request for several calls. It leaves at the end of this turn of the event loop, and ends with its last call. */
export class SharedRequest<Reply> {
  readonly #reply = Promise.withResolvers<Reply>();
  readonly #immediate = setImmediate(() => this.send());
  #stop?: AbortController;
  #calls = 0;
  isSent = false;

  constructor(private readonly start: (signal?: AbortSignal) => Promise<Reply>) {}

  /** All its calls have been aborted, so no other may join. */
  get isAbandoned(): boolean {
    return this.#stop?.signal.aborted ?? false;
  }

  /** Sends the request now, unless it has left. */
  send(): void {
    if (this.isSent) return;
    this.isSent = true;
    clearImmediate(this.#immediate);
    this.#reply.resolve(this.start(this.#stop?.signal));
  }

  /** Returns the reply. The signal, which must not be aborted yet, ends only this call. */
  join(signal?: AbortSignal): Promise<Reply> {
    if (this.#calls++ === 0 && signal) this.#stop = new AbortController();
    if (!signal) return this.#reply.promise;
    return new Promise((resolve, reject) => {
      const cancel = atLimit({ deadline: Infinity, signal }, () => {
        cancel();
        reject(aborted(signal));
        if (--this.#calls === 0) this.#stop?.abort();
      });
      this.#reply.promise.finally(cancel).then(resolve, reject);
    });
  }
}
