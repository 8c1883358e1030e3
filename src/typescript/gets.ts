// The gets of one turn of the event loop share their first attempt. Each makes any further attempts alone.
import { CHUNK_ITEMS } from "./batch.js";
import { Dispatch, type Request } from "./dispatch.js";
import { aborted, hasCode, OUTAGE, StarlingError } from "./errors.js";
import type { Call, Scope } from "./scope.js";
import { SharedRequest } from "./shared.js";
import { isUnderNext, markUncached } from "./transport.js";
import { type Batch, base64, bytesOf, type Entry, errorOf, pathOf, type Query } from "./wire.js";

/** A larger value is read again alone. That bounds a batch's reply, for which all its calls wait. */
const VALUE_BYTES_MAX = 128 << 10;

/** `outcomes` lacks the keys about which the attempt says nothing, as when another key has made it invalid. */
type Attempt = { dispatch: Dispatch<unknown>; outcomes: Map<string, Entry | StarlingError> };
/** `keys` has each key under its path. */
type Group = { keys: Map<string, string>; request: SharedRequest<Attempt> };

/** A client's gets of plain keys that have not left yet, in groups with equal options. */
export class Gets {
  readonly #groups = new Map<string, Group>();

  async read<T>(scope: Scope<T>, call: Call, key: string): Promise<Entry> {
    const [path, query] = [pathOf("kv", key), { ...scope.place, r: call.r }];
    if (isUnderNext()) await markUncached(); // the shared request runs in the context of only one call
    if (call.signal?.aborted) throw aborted(call.signal);
    const group = this.#groupOf(scope, call, query);
    const joined = group.request.join(call.signal);
    if (group.keys.set(path, key).size === CHUNK_ITEMS) group.request.send();
    const { dispatch, outcomes } = await joined;
    const outcome = outcomes.get(key);
    if (outcome && !(outcome instanceof Error)) return outcome;
    return new Dispatch<Entry>(scope.cluster, { path, query }, call).resume(dispatch, outcome);
  }

  /** Sends the gets that a write to this path must not overtake. */
  sendBefore(path: string): void {
    for (const { keys, request } of this.#groups.values())
      if (keys.has(path) || path.startsWith("/v2/batch/")) request.send();
  }

  /** Equal timeouts give the first call the earliest deadline of its group, so the request's holds for all. */
  #groupOf<T>(scope: Scope<T>, { timeout, deadline }: Call, query: Query): Group {
    const name = JSON.stringify([timeout, scope.place, String(query.r)]);
    const open = this.#groups.get(name);
    if (open && !open.request.isAbandoned) return open;
    const keys = new Map<string, string>();
    const request = new SharedRequest((signal) => {
      if (this.#groups.get(name) === group) this.#groups.delete(name);
      return attempt([...keys.values()], (request) => {
        const all = { ...request, query: { ...query, ...request.query }, isShared: true };
        return new Dispatch(scope.cluster, all, { deadline, signal });
      });
    });
    const group: Group = { keys, request };
    this.#groups.set(name, group);
    return group;
  }
}

/** Makes one attempt to read the keys. Never throws. */
async function attempt(keys: string[], dispatchOf: (request: Request) => Dispatch<Entry>): Promise<Attempt> {
  const outcomes: Attempt["outcomes"] = new Map();
  const only = keys.length === 1 ? keys[0] : undefined;
  const dispatch = dispatchOf(only === undefined ? batchOf(keys, outcomes) : { path: pathOf("kv", only) });
  try {
    const reply = await dispatch.run();
    if (only !== undefined) outcomes.set(only, reply);
  } catch (error) {
    const appliesToAll = only !== undefined || (outcomes.size === 0 && hasCode(error, OUTAGE));
    if (appliesToAll && error instanceof StarlingError) for (const key of keys) outcomes.set(key, error);
  }
  return { dispatch, outcomes };
}

/** Returns a request whose reply fills `outcomes`. An item's outage counts against the node, as a single call's does. */
function batchOf(keys: string[], outcomes: Attempt["outcomes"]): Request {
  const body = Buffer.from(
    JSON.stringify(keys.map((key) => (key.isWellFormed() ? key : { key: base64(bytesOf(key)) }))),
  );
  const check = ({ items }: Batch) => {
    for (const [index, key] of keys.entries()) {
      const item = items[index];
      if (item?.error) outcomes.set(key, errorOf(item.error));
      else if (item?.values?.every(({ truncated }) => !truncated)) outcomes.set(key, item);
    }
    const outage = outcomes.values().find((outcome) => outcome instanceof Error && hasCode(outcome, OUTAGE));
    if (outage) throw outage;
  };
  const query = { preview: VALUE_BYTES_MAX };
  return { method: "POST", path: "/v2/batch/get", query, body, replyLength: keys.length, check };
}
