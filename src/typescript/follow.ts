import type { Request } from "./dispatch.js";
import { aborted, hasCode } from "./errors.js";
import { awaitRetry, type Call } from "./scope.js";

/** The fields that the replies of a watch and of the feed share. */
export type Progress = { position: string; more: boolean };
/** Sends one request for the changes after a position, which is "" at the beginning. */
export type Ask<Reply> = (call: Call, position: string, timing: Partial<Request>) => Promise<Reply>;

/**
 * Yields the replies of a watch or the feed, each from the position of the last. A request waits up to `round` ms.
 * Outlasts outages and ends at an abort. With `call.once`, it throws for both, and ends when it has caught up.
 */
export async function* follow<Reply extends Progress>(
  call: Call,
  round: number,
  ask: Ask<Reply>,
): AsyncGenerator<Reply> {
  let position = call.position ?? "";
  let more = true;
  while (!call.signal?.aborted) {
    if (call.once && !more) return;
    // A request waits only after a reply without `more`, so the caller learns at once that it has caught up.
    const waitsUntil: number = performance.now() + (more ? 0 : round);
    let reply: Reply;
    try {
      reply = await ask({ ...call, deadline: waitsUntil + call.timeout }, position, { waitsUntil, isScan: more });
    } catch (error) {
      if (call.onRestart && hasCode(error, ["POSITION_EXPIRED"])) {
        await call.onRestart();
        [position, more] = ["", true];
      } else if (call.once) throw error;
      else await awaitRetry(call, error);
      continue;
    }
    ({ position, more } = reply);
    yield reply;
  }
  if (call.once) throw aborted(call.signal);
}
