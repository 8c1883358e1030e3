import { aborted, hasCode, InDoubt, OUTAGE, Refused, STRAIN, StarlingError } from "./errors.js";
import type { Gets } from "./gets.js";
import { Exchange, type Fetch, type Message } from "./http.js";
import type { Affinity, Node, Nodes } from "./nodes.js";
import type { SharedRequest } from "./shared.js";
import type { Throttle } from "./throttle.js";
import { atLimit, backoff, type Limit, type Semaphore, sleep } from "./waiting.js";
import { type Batch, duration, type Query, withQuery } from "./wire.js";

/** An attempt that has failed, and is being repeated. */
export type Retry = { method: string; url: string; error: StarlingError };

/** The state that all calls of a client share. */
export interface Cluster {
  fetch: Fetch;
  nodes: Nodes;
  throttle: Throttle;
  turns: Map<string, Semaphore>;
  gets: Gets;
  watches: Map<string, SharedRequest<unknown>>;
  attemptTimeout: number;
  onRetry?: (retry: Retry) => void;
}

export interface Request extends Message {
  query?: Query;
  /** Makes it a write, and returns the id for all its attempts. */
  newId?: () => string | undefined;
  /** The node may wait for a change until then. */
  waitsUntil?: number;
  /** The node may have to pass many keys. */
  isScan?: boolean;
  /** A lease depends on it, so it bypasses the throttle and leaves a silent node sooner. */
  isUrgent?: boolean;
  /** It is the first attempt of several calls, which then resume() alone. */
  isShared?: boolean;
  affinity?: Affinity;
  /** Throws if a part of a batch has failed. */
  check?: (reply: Batch) => void;
}

/** Errors that another node may not have, but that waiting does not cure. */
const LOCAL = ["DISK_FULL", "STORAGE_FAILED", "UNAUTHENTICATED", "UNSUPPORTED"];
const DOUBT = "the write may have been applied: ";
const ATTEMPT_MAX = 60_000;
/** The longest wait at a shared address, where only its answers show that a node has not frozen. */
const SHARED_WAIT_MAX = 2000;
const SLOW_BYTES_PER_MS = 500;

/** One request with its retries. */
export class Dispatch<Reply> {
  readonly #tried: Node[] = [];
  #timeout = 0;
  /** No attempt starts later than this before the deadline, where it would only turn a refusal into doubt. */
  #margin = 0;
  #id?: string;
  #error?: StarlingError;
  #doubt?: InDoubt;
  /** When the first attempt was sent that may have stored something. */
  #storedAt?: number;

  constructor(
    private readonly cluster: Cluster,
    private readonly request: Request,
    private readonly limit: Limit,
  ) {}

  /** Returns the reply, or throws Refused or InDoubt. Only a success ends the doubt about an earlier attempt. */
  run(): Promise<Reply> {
    const { attemptTimeout } = this.cluster;
    const { body, isScan, isUrgent } = this.request;
    const total = this.limit.deadline - performance.now();
    this.#timeout = isScan ? total / 2 : attemptTimeout + (body?.length ?? 0) / SLOW_BYTES_PER_MS;
    if (isUrgent) this.#timeout = Math.min(this.#timeout, total / 3);
    this.#margin = Math.min(total / 10, attemptTimeout);
    return this.#repeat(total > 0);
  }

  /** Runs a read after a shared request. With the `error` that this had for the read, it counts as its first attempt. */
  async resume(shared: Dispatch<unknown>, error?: StarlingError): Promise<Reply> {
    this.#timeout = Math.max(shared.#timeout, this.cluster.attemptTimeout);
    this.#margin = shared.#margin;
    if (!error || shared.#tried.length === 0) return this.#repeat(performance.now() < this.limit.deadline);
    this.#tried.push(...shared.#tried);
    this.#error = Object.assign(new Refused(error.code, error.message, error), { retryAfter: error.retryAfter });
    return this.#repeat(await this.#pause());
  }

  async #repeat(mayStart: boolean): Promise<Reply> {
    const { throttle } = this.cluster;
    const { deadline, signal } = this.limit;
    const lastStart = { deadline: deadline - this.#margin, signal };
    const isThrottled = !this.request.isUrgent && !this.request.waitsUntil;

    for (; mayStart && !signal?.aborted; mayStart = await this.#pause()) {
      const needsToken = isThrottled && hasCode(this.#error, STRAIN);
      if (needsToken && !(await throttle.takeToken(lastStart))) break;
      const queues = isThrottled && !this.#doubt;
      if (queues && !(await throttle.acquire(lastStart))) break;
      const reply = await this.#attempt().finally(() => queues && throttle.release());
      if (reply) {
        throttle.onSuccess(needsToken);
        return reply;
      }
    }
    let error = signal?.aborted ? aborted(signal) : this.#error;
    error ??= new Refused("TIMED_OUT", "the time was up before the call's turn: raise timeout, or make fewer calls");
    if (!this.#doubt) throw error;
    const doubt = new InDoubt("IN_DOUBT", DOUBT + error.message.replace(DOUBT, ""), { cause: error });
    throw Object.assign(doubt, { acked: this.#doubt.acked, retryAfter: error.retryAfter });
  }

  /** Waits before a retry. Returns false at once if there is to be none. */
  async #pause(): Promise<boolean> {
    const [asked, left] = [this.#error?.retryAfter ?? 0, this.limit.deadline - this.#margin - performance.now()];
    let pause = backoff(this.#tried.length, asked);
    if (asked && pause >= left) pause = asked; // jitter must not cost the retry
    if (!this.#isWorthRetrying() || pause >= left) return false;
    await sleep(pause, this.limit.signal);
    return true;
  }

  #isWorthRetrying(): boolean {
    if (this.request.isShared) return false;
    if (this.#doubt && !this.#id && !this.request.headers?.["idempotency-key"]) return false;
    const hasUntried = this.cluster.nodes.usable.some((node) => !node.isDown && !this.#tried.includes(node));
    return hasCode(this.#error, OUTAGE) || (hasCode(this.#error, LOCAL) && hasUntried);
  }

  /** Returns one node's reply, or records the failure. */
  async #attempt(): Promise<Reply | undefined> {
    const { fetch, nodes, onRetry } = this.cluster;
    const { method = "GET", path, query, newId, waitsUntil = 0, isScan, affinity, check } = this.request;
    if (this.limit.signal?.aborted || performance.now() >= this.limit.deadline) return undefined;
    if (this.#error) onRetry?.({ method, url: this.#tried.at(-1)?.url + path, error: this.#error });
    this.#id ??= newId?.();
    const node = nodes.choose(this.#tried, affinity);
    const sentAt = performance.now();
    // A retry does not wait there, because the next idle connection may lead to the same frozen node.
    const sharedWait = this.#error ? 0 : SHARED_WAIT_MAX;
    const wait = Math.min(Math.max(waitsUntil - sentAt, 0), node.isShared ? sharedWait : Infinity);
    const timeout = Math.min(this.#timeout, this.limit.deadline - sentAt, ATTEMPT_MAX);
    const retry = this.#id && { request_id: this.#id, retry_age: duration(this.#storedAt && sentAt - this.#storedAt) };
    const nodeTimeout = waitsUntil ? wait : timeout * 0.9; // the node's own error is more precise than ours
    const url = node.url + withQuery(path, { ...query, ...retry, timeout: duration(nodeTimeout) });

    const exchange = new Exchange();
    const cancel = atLimit(this.limit, () => exchange.abort());
    const probing = (wait && !node.isShared) || isScan ? setInterval(() => nodes.probe(node, 900), 1000) : undefined;
    if (probing) node.waiting.add(exchange);
    node.inFlight++;
    try {
      const reply = (await exchange.run(fetch, url, this.request, wait + timeout)) as Reply;
      if (newId) this.#storedAt ??= sentAt;
      if (affinity) affinity.node = node;
      check?.(reply as Batch);
      return reply;
    } catch (error) {
      if (!(error instanceof StarlingError)) throw error;
      this.#record(error, node, sentAt);
      return undefined;
    } finally {
      node.inFlight--;
      node.waiting.delete(exchange);
      clearInterval(probing);
      cancel();
    }
  }

  #record(error: StarlingError, node: Node, sentAt: number): void {
    const isWrite = this.request.newId !== undefined;
    this.#tried.push(node);
    this.#error = error instanceof InDoubt && !isWrite ? new Refused(error.code, error.message, error) : error;
    this.#error.retryAfter = error.retryAfter;
    if (error instanceof InDoubt && isWrite) {
      this.#storedAt ??= sentAt;
      if (!this.#doubt || error.acked.length > 0) this.#doubt = error;
    }
    if (this.limit.signal?.aborted) return;
    if (hasCode(error, STRAIN) && !this.request.waitsUntil) this.cluster.throttle.onStrain(sentAt);
    if (hasCode(error, [...OUTAGE, ...LOCAL]) && !error.retryAfter) node.avoidedUntil = performance.now() + 5000;
    node.isDown ||= error.code === "CONNECTION_LOST" || (error.code === "TIMED_OUT" && error instanceof InDoubt);
    if (performance.now() - sentAt > this.#timeout * 0.8) this.#timeout *= 1.5; // the link may just be slow
  }
}
