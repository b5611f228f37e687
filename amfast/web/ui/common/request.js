/**
 * Sends a request to the API, and says why it has failed. Addresses are relative, so they work behind any proxy.
 * A balancer may give each request to another node, so one that reads is sent again if its node is dead or behind.
 */

import { setClock } from "./clock.js";
import { cluster, noteAnswer, noteBehind, noteChange, noteFailure, noteRefusal, ROOT } from "../frame/live.js";

/** A request has failed. The message is for the user. */
export class Failed extends Error {
  /**
   * @param {string} message
   * @param {number} [status] of the answer, if there was one
   * @param {string} [code] tells apart errors of one status (docs/reference/api.md, Error codes)
   */
  constructor(message, status = 0, code = "") {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** Something else than the node has answered, or nothing has. */
export class Unreached extends Failed {
  /**
   * @param {string} message
   * @param {boolean} [needsLogin] whether loading the page again may lead to a login that mends it
   */
  constructor(message, needsLogin = false) {
    super(message);
    this.needsLogin = needsLogin;
  }
}

const TRIES = 4;
/** Other requests come in between, so even a balancer that takes turns may choose a dead node several times. */
const NODES_TRIED = 6;
const BUSY = 503;
const [UNAUTHORIZED, FORBIDDEN, NOT_FOUND, PRECONDITION_FAILED] = [401, 403, 404, 412];
const NO_NODE = [502, 504];
const PAUSE_MS = 1_000;
const TIMEOUT_MS = 30_000;
/** A node that has not begun to answer after this time may be frozen. */
const PATIENCE_MS = 800;
/** For these a node asks all the others, which takes it longer. */
const OF_ALL_NODES = /^(cluster|explain|history|receivers|silences\/unused)/;
const PATIENCE_WITH_ALL_MS = 4_000;
/** Nodes exchange all silences once a minute, so after this time even one that has missed the gossip has a change. */
const SPREAD_MS = 90_000;
const VERSIONS_MAX = 16;
const LOGIN = "The login has run out. You have to sign in again.";
const REFUSED = "Access is refused. You may have to sign in again.";

/** The latest versions of silences that this tab has made. A node waits for them before it answers. */
let ownChanges = { versions: /** @type {string[]} */ ([]), atMs: 0 };
const ownVersions = () => (Date.now() - ownChanges.atMs < SPREAD_MS ? ownChanges.versions : []);

/**
 * The `updatedAt` that this tab has just given a silence. An Alertmanager behind the same balancer does not tell it.
 *
 * @param {string | undefined} id
 */
export function ownUpdate(id) {
  const nanoseconds = ownChanges.versions
    .filter((version) => version.startsWith(`${id}@`))
    .at(-1)
    ?.split("@")[1];
  return nanoseconds && new Date(Number(nanoseconds.slice(0, -6))).toISOString();
}

/**
 * The node's answer. If there is none to a request that reads, the web UI counts as out of date, whatever the caller
 * does.
 *
 * @param {string} path
 * @param {RequestInit} [options]
 */
export async function ask(path, options = {}) {
  try {
    const { answer, text } = await bestAnswer(path, options);
    const content = contentOf(answer, text, options.method);
    if (options.method) {
      const changed = answer.headers.get("Amfast-Changed")?.match(/[^,]+/g) ?? [];
      ownChanges = { versions: [...ownVersions(), ...changed].slice(-VERSIONS_MAX), atMs: Date.now() };
      noteChange();
    }
    return content;
  } catch (error) {
    if (error instanceof Unreached && options.method) {
      error.message += error.needsLogin ? " Nothing was changed." : " The change may not have been made.";
      if (error.needsLogin) {
        noteRefusal();
      }
    } else if (error instanceof Unreached) {
      noteFailure(error);
    } else if (error instanceof Failed && error.status === PRECONDITION_FAILED) {
      noteChange();
    }
    throw error;
  }
}

/**
 * Ask until a node answers that is up to date. A change is sent again only if it has not been made.
 *
 * @param {string} path
 * @param {RequestInit} options
 */
async function bestAnswer(path, options) {
  for (let tries = 1; ; tries++) {
    const changesBefore = ownChanges;
    const { answer, text } = await request(path, options);
    const isBehind = answer.headers.has("Amfast-Behind");
    const isBusy = answer.status === BUSY && !isJson(answer);
    let isOutdated;
    if (options.method) {
      isOutdated = (isBehind && answer.status === NOT_FOUND) || answer.headers.get("Amfast-Error") === "behind";
    } else {
      isOutdated = ownChanges !== changesBefore || (isBehind && cluster.hasSeveralNodes);
    }
    if (tries === TRIES || !(isBusy || isOutdated)) {
      if (isBehind) {
        noteBehind();
      }
      return { answer, text };
    }
    if (isBusy) {
      // Clients that read slowly hold all of the node's slots, or a proxy has no node to ask.
      await new Promise((resolve) => setTimeout(resolve, Math.random() * PAUSE_MS * tries));
    }
  }
}

/**
 * The first answer of any node. The request is sent again when it has failed, and in a cluster also while it hangs.
 *
 * @param {(signal: AbortSignal) => Promise<Response>} send
 * @param {AbortSignal} timeout
 * @param {number} patienceMs
 * @returns {Promise<Response>}
 */
function fromAnyNode(send, timeout, patienceMs) {
  /** @type {Set<AbortController>} */
  const waiting = new Set();
  let tries = 0;
  let timer = 0;
  /** @param {AbortController} [winner] */
  function stop(winner) {
    tries = NODES_TRIED;
    clearInterval(timer);
    for (const attempt of waiting) {
      if (attempt !== winner) {
        attempt.abort();
      }
    }
  }
  timeout.addEventListener("abort", () => stop());
  return new Promise((resolve) => {
    async function tryNext() {
      const attempt = new AbortController();
      tries++;
      waiting.add(attempt);
      const sent = send(attempt.signal);
      const answer = await sent.catch(() => undefined);
      const hasReachedNode = answer && !NO_NODE.includes(answer.status);
      const isLastAttempt = tries === NODES_TRIED && waiting.size === 1;
      if (hasReachedNode || isLastAttempt) {
        stop(attempt);
        resolve(sent);
      } else {
        waiting.delete(attempt);
        attempt.abort();
        if (tries < NODES_TRIED) {
          tryNext();
        }
      }
    }
    timer = setInterval(() => {
      if (cluster.hasSeveralNodes && tries < NODES_TRIED) {
        // A browser has only six connections, so the older of two attempts that hang gives way to another.
        const [older, newer] = waiting;
        if (newer) {
          older.abort();
        } else {
          tryNext();
        }
      }
    }, patienceMs);
    tryNext();
  });
}

/**
 * @param {string} path
 * @param {RequestInit} options
 */
async function request(path, options) {
  const headers = new Headers(options.headers);
  if (options.method) {
    // By this header the node knows its own web UI behind a proxy that hides the browser's address.
    headers.set("X-Requested-With", "amfast");
  }
  if (options.method || ownVersions().length > 0) {
    headers.set("Amfast-After", ownVersions().join() || "none");
  }
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  // A change that is redirected arrives as a GET, whose success would look like that of the change.
  const redirect = options.method ? "manual" : "follow";
  // Through its cache, Chrome lets a request wait for an earlier one to the same address, even if that hangs.
  const cache = cluster.hasSeveralNodes ? "no-store" : "default";
  const send = (/** @type {AbortSignal} */ signal) =>
    fetch(`${ROOT}api/v2/${path}`, { ...options, headers, redirect, cache, signal });
  const patienceMs = OF_ALL_NODES.test(path) ? PATIENCE_WITH_ALL_MS : PATIENCE_MS;
  try {
    const askedMs = Date.now();
    const answer = await (options.method ? send(signal) : fromAnyNode(send, signal, patienceMs));
    setClock(answer.headers, askedMs);
    return { answer, text: await answer.text() };
  } catch {
    if (signal.aborted) {
      throw new Unreached("The server does not answer.");
    }
    // Browsers report a redirection to another host like a lost network, unless they are asked not to follow it.
    const probe = await fetch(`${ROOT}page/icon.svg`, { redirect: "manual", signal }).catch(() => undefined);
    if (probe?.type === "opaqueredirect") {
      throw new Unreached(LOGIN, true);
    }
    throw new Unreached("The server cannot be reached.");
  }
}

/**
 * @param {Response} answer
 * @param {string} text
 * @param {string} [method]
 */
function contentOf(answer, text, method) {
  const { status } = answer;
  if (status === UNAUTHORIZED || answer.type === "opaqueredirect" || (answer.redirected && !isJson(answer))) {
    throw new Unreached(LOGIN, true);
  }
  const reason = reasonIn(text);
  if (status === FORBIDDEN) {
    throw new Unreached(reason ? `Access is refused: ${reason.replace(/\.$/, "")}.` : REFUSED, true);
  }
  if (status >= 500 && (!isJson(answer) || NO_NODE.includes(status))) {
    if (reason && status === BUSY) {
      throw new Unreached(reason);
    }
    const cause = status === 500 ? "The server or a proxy has failed" : "A proxy cannot reach the server";
    throw new Unreached(`${cause} (status ${status}).`);
  }
  if (!answer.ok) {
    const code = answer.headers.get("Amfast-Error") ?? "";
    throw new Failed(reason || `The request was refused with status ${status}.`, status, code);
  }
  try {
    const hasNoBody = method === "DELETE" && text === "";
    const content = hasNoBody ? undefined : JSON.parse(text);
    noteAnswer();
    return content;
  } catch {
    throw new Unreached("Something else answers in place of the server, perhaps a login page.", true);
  }
}

/** @param {Response} answer */
function isJson(answer) {
  return answer.headers.get("Content-Type")?.includes("json");
}

/** @param {string} text */
function reasonIn(text) {
  try {
    const body = JSON.parse(text);
    return typeof body === "string" ? body : String(body.message ?? "");
  } catch {
    const isPlainMessage = text.length < 300 && !text.includes("</");
    return isPlainMessage ? text.trim() : "";
  }
}
