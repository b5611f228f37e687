/**
 * The present time, for all that a person sees or sets. It is that of the nodes, as a browser's clock may be wrong.
 */

const SECOND_MS = 1_000;

/** How far the nodes are ahead of the browser. */
let aheadMs = 0;
let isFromNode = false;
/** @type {(value?: unknown) => void} */
let noteSet = () => {};

/** This ends when the first answer has set the clock. */
export const clockSet = new Promise((resolve) => {
  noteSet = resolve;
});

export function nowMs() {
  return Date.now() + aheadMs;
}

/**
 * Correct the clock if an answer that has just come proves it wrong. It is then rather late than early, so that a
 * silence from "now" holds at once. `Date` counts only until a node has told its time, as proxies write their own.
 *
 * @param {Headers} headers
 * @param {number} askedMs by the browser's clock
 */
export function setClock(headers, askedMs) {
  const nodeTime = headers.get("Amfast-Time");
  const dateHeader = isFromNode ? "" : headers.get("Date");
  const serverMs = Date.parse(nodeTime ?? dateHeader ?? "");
  // The document asks for the first answers before any script does.
  const tookMs = isFromNode ? Date.now() - askedMs : performance.now();
  const resolutionMs = nodeTime ? 1 : SECOND_MS;
  if (nowMs() < serverMs || nowMs() > serverMs + tookMs + resolutionMs) {
    aheadMs = serverMs - Date.now();
  }
  isFromNode ||= nodeTime !== null;
  noteSet();
}
