/** A failed call. Wrong arguments throw a TypeError instead. */
export class StarlingError extends Error {
  override name: string = this.constructor.name;
  /** A name from docs/reference/errors.md, or ABORTED, BATCH_FAILED, LOCK_BUSY or LOCK_LOST. */
  readonly code: string;
  /** The milliseconds that an overloaded node has asked for. */
  retryAfter = 0;

  constructor(code: string, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.code = code;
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

/** Errors that pass by themselves. Those of the first list may be caused by too many requests. */
export const STRAIN: string[] = ["OVERLOADED", "TIMED_OUT", "IN_DOUBT"];
export const OUTAGE: string[] = [...STRAIN, "NOT_READY", "UNAVAILABLE", "STALE_RING", "CONNECTION_LOST"];

export function hasCode(error: unknown, codes: string[]): boolean {
  return error instanceof StarlingError && codes.includes(error.code);
}

export function aborted(signal: AbortSignal, message = "the call was aborted"): Refused {
  return new Refused("ABORTED", message, { cause: signal.reason });
}
