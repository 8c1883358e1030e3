const markOf = (name: string) => Symbol.for(`starling-kv.${name}`);

/** Gives an error class a name that survives minifying, and a mark that is the same in every copy of this package. */
function identify(errorClass: { prototype: Error }, name: string): void {
  const fixed = { value: name, writable: true, configurable: true };
  Object.defineProperty(errorClass, "name", fixed);
  Object.defineProperties(errorClass.prototype, { name: fixed, [markOf(name)]: fixed });
}

/** A failed call. Wrong arguments throw a TypeError instead. */
export class StarlingError extends Error {
  override name: string = this.constructor.name;
  /** A name from docs/reference/errors.md, or ABORTED, BATCH_FAILED, LOCK_BUSY or LOCK_LOST. */
  readonly code: string;
  /** The milliseconds that an overloaded node or a proxy has asked for. */
  retryAfter = 0;

  constructor(code: string, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.code = code;
  }

  /** Also accepts the errors of another copy of the package, such as its other build or one in another bundle. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: `this` is the subclass on the right of `instanceof`
    const { name, prototype } = this;
    if (Object.hasOwn(prototype, markOf(name))) return markOf(name) in Object(value);
    return Object.prototype.isPrototypeOf.call(prototype, value as object); // the caller's own subclass
  }
}

/** The call has changed nothing, and never will. */
export class Refused extends StarlingError {}

/** The write may have been stored, or may still take effect. */
export class InDoubt extends StarlingError {
  /** The ids of the nodes that are known to have it. */
  acked: string[] = [];
}

/** The lease ended before the work did, so another holder may have run meanwhile. */
export class LockLost extends StarlingError {}

/** Some keys of a batch have failed. All others are done. */
export class BatchFailed extends StarlingError {
  constructor(readonly failed: Map<string, Refused | InDoubt>) {
    super("BATCH_FAILED", `${failed.size} of the batch's keys failed: ${[...failed.values()][0]?.message}`);
  }
}

for (const [name, errorClass] of Object.entries({ StarlingError, Refused, InDoubt, LockLost, BatchFailed }))
  identify(errorClass, name);

/** Errors that pass by themselves. Those of the first list may be caused by too many requests. */
export const STRAIN: string[] = ["OVERLOADED", "TIMED_OUT", "IN_DOUBT"];
export const OUTAGE: string[] = [...STRAIN, "NOT_READY", "UNAVAILABLE", "STALE_RING", "CONNECTION_LOST"];

export function hasCode(error: unknown, codes: string[]): boolean {
  return error instanceof StarlingError && codes.includes(error.code);
}

/** Returns the milliseconds to wait after an error: as long as it asks for, and at least `least`. */
export function pauseAfter(error: unknown, least: number): number {
  return Math.max(error instanceof StarlingError ? error.retryAfter : 0, least);
}

export function aborted(signal: AbortSignal, message = "the call was aborted"): Refused {
  return new Refused("ABORTED", message, { cause: signal.reason });
}
