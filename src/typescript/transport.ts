// The ways to send a request: a keep-alive agent of Node.js, which is cheaper, or `fetch`.
import http from "node:http";
import https from "node:https";
import type { Fetch } from "./http.js";

/** A client closes an idle connection before a node does. At a shared address, it may also lead to a frozen node. */
export const KEEP_ALIVE: http.AgentOptions = { keepAlive: true, timeout: 3500 };

const agents = new Map<typeof http | typeof https, http.Agent>();

/** Returns the transport of a client without a login. `given` is the option `fetch`. */
export function transportOf(given?: typeof fetch): Fetch {
  if (given) return uncached(given);
  const globalFetch = uncached((url, init) => fetch(url, init));
  // These runtimes imitate node:http, and their own transport is `fetch`.
  if (/^(Bun|Deno|Cloudflare)/.test(globalThis.navigator?.userAgent)) return globalFetch;
  return (url, init) =>
    isFetchCustomised() ? globalFetch(url, init) : requestWithAgent(url, { ...init, agent: agentOf(url) });
}

/** Returns whether the program has given `fetch` a proxy, a CA, a mock or a tracer, which an agent would bypass. */
function isFetchCustomised(): boolean {
  if (globalThis.fetch && !isUnderNext() && !String(fetch).includes("internal/deps/undici")) return true;
  const dispatcher = Reflect.get(globalThis, Symbol.for("undici.globalDispatcher.2"));
  if (!dispatcher) return false;
  const options = Object.getOwnPropertySymbols(dispatcher).find(({ description }) => description === "options");
  return dispatcher.constructor.name !== "Agent" || !options || dispatcher[options].connect !== undefined;
}

/** Returns a `fetch` that follows no redirect, and bypasses the cache of a framework such as Next.js. */
function uncached(send: typeof fetch): Fetch {
  return (url, init) => send(url, { ...init, cache: "no-store", redirect: "manual" });
}

export function isUnderNext(): boolean {
  return "__nextPatched" in (globalThis.fetch ?? {});
}

/** Tells Next.js about a request that bypasses its `fetch`, or it would render the page only once. */
export async function markUncached(signal: AbortSignal = new AbortController().signal): Promise<void> {
  await fetch("data:,", { cache: "no-store", signal }); // without a signal, it might reuse an earlier call
}

/** Returns the agent that all clients share. Like `fetch`, it uses a proxy if Node.js has been told to. */
function agentOf(url: string): http.Agent {
  const module = moduleOf(url);
  const { proxyEnv } = (module.globalAgent as { options?: http.AgentOptions }).options ?? {};
  const agent = agents.get(module) ?? new module.Agent({ ...KEEP_ALIVE, proxyEnv });
  agents.set(module, agent);
  return agent;
}

const moduleOf = (url: string) => (url.startsWith("https:") ? https : http);

export async function requestWithAgent(
  url: string,
  { body, ...options }: https.RequestOptions & Parameters<Fetch>[1],
): ReturnType<Fetch> {
  if (isUnderNext()) await markUncached(options.signal);
  return new Promise((answered, failed) => {
    moduleOf(url)
      .request(url, options, (response) => {
        const { statusCode = 0, headers } = response;
        answered({ status: statusCode, headers: { get: (name) => headers[name] }, body: response });
      })
      .on("error", failed)
      .end(body);
  });
}
