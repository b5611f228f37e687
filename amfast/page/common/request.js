/**
 * Sends a request to the API, and says why it has failed. Addresses are relative, so they work behind any proxy.
 */

import { noteAnswer, noteFailure, noteRefusal, ROOT } from "../frame/live.js";

/** A request has failed. The message is for the user. */
export class Failed extends Error {
  /**
   * @param {string} message
   * @param {number} [status] of the answer, if there was one
   */
  constructor(message, status = 0) {
    super(message);
    this.status = status;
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
const BUSY = 503;
const [UNAUTHORIZED, FORBIDDEN] = [401, 403];
const PAUSE_MS = 1_000;
const TIMEOUT_MS = 30_000;
const LOGIN = "The login has run out. You have to sign in again.";
const REFUSED = "Access is refused. You may have to sign in again.";

/**
 * The node's answer. If there is none to a request that reads, the page counts as out of date, whatever the caller does.
 *
 * @param {string} path
 * @param {RequestInit} [options]
 */
export async function ask(path, options = {}) {
  try {
    let { answer, text } = await request(path, options);
    for (let tries = 1; answer.status === BUSY && !isJson(answer) && tries < TRIES; tries++) {
      // Clients that read slowly hold all places, or a proxy has no node to ask.
      await new Promise((resolve) => setTimeout(resolve, Math.random() * PAUSE_MS * tries));
      ({ answer, text } = await request(path, options));
    }
    return contentOf(answer, text, options.method);
  } catch (error) {
    if (error instanceof Unreached && options.method) {
      error.message += error.needsLogin ? " Nothing was changed." : " The change may not have been made.";
      if (error.needsLogin) {
        noteRefusal();
      }
    } else if (error instanceof Unreached) {
      noteFailure(error);
    }
    throw error;
  }
}

/**
 * @param {string} path
 * @param {RequestInit} options
 */
async function request(path, options) {
  const headers = new Headers(options.headers);
  if (options.method) {
    // By this header the node knows its own page behind a proxy that hides the browser's address.
    headers.set("X-Requested-With", "amfast");
  }
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  // A change that is redirected arrives as a GET, whose success would look like that of the change.
  const redirect = options.method ? "manual" : "follow";
  try {
    const answer = await fetch(`${ROOT}api/v2/${path}`, { ...options, headers, redirect, signal });
    return { answer, text: await answer.text() };
  } catch {
    if (signal.aborted) {
      throw new Unreached("The node does not answer.");
    }
    // Browsers report a redirection to another host like a lost network, unless they are asked not to follow it.
    const again = await fetch(`${ROOT}page/icon.svg`, { redirect: "manual", signal }).catch(() => undefined);
    throw again?.type === "opaqueredirect" ? new Unreached(LOGIN, true) : new Unreached("The node cannot be reached.");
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
  if (status >= 500 && (!isJson(answer) || status === 502 || status === 504)) {
    const cause = status === 500 ? "The node or a proxy has failed" : "A proxy cannot reach the node";
    throw new Unreached(reason && status === BUSY ? reason : `${cause} (status ${status}).`);
  }
  if (!answer.ok) {
    throw new Failed(reason || `The request was refused with status ${status}.`, status);
  }
  try {
    const content = method === "DELETE" && text === "" ? undefined : JSON.parse(text);
    noteAnswer();
    return content;
  } catch {
    throw new Unreached("Something else answers in place of the node, perhaps a login page.", true);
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
    return text.length < 300 && !text.includes("</") ? text.trim() : "";
  }
}
