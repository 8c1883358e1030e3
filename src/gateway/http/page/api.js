"use strict";
// Requests to the node that serves the page. The browser adds the user's login.

const REQUEST_TIMEOUT_MS = 20_000;

/** An error that the node has answered. */
class Refusal extends Error {
  /** @param {string} message @param {number} [status] @param {string} [errorName] absent in a proxy's error */
  constructor(message, status, errorName) {
    super(sentence(message.replace(/^ttl\b/, "TTL")));
    this.status = status;
    this.errorName = errorName;
  }
}

/**
 * Returns the JSON at a path, or throws a Refusal or a network error.
 * @template T @param {string} path @param {RequestInit} [options] @returns {Promise<T>}
 */
async function ask(path, options) {
  // fetch() refuses a relative path if the page's own address has a user and a password.
  const response = await fetch(new URL(path, location.origin), {
    cache: "no-store",
    headers: { Accept: "application/json" },
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    ...options,
  });
  if (response.ok) return response.json();
  const error = await response.json().catch(() => ({}));
  throw new Refusal(error.message ?? `the request got the status ${response.status}`, response.status, error.name);
}

/** @param {unknown} error */
const explanation = (error) => (error instanceof Refusal ? error.message : "This node does not answer. Is it running?");

/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
