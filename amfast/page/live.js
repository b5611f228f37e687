/** Keeps the page up to date. The node reports changes, and the page warns when the node falls silent. */

const CHECK_MS = 1_000;
/** How often to ask if no events arrive, as behind a proxy that buffers them. */
const ASK_MS = 5_000;
/** How often to ask in any case, because changed annotations cause no event. */
const ALWAYS_MS = 600_000;
/** How often the durations on the page change. */
const MINUTE_MS = 60_000;
/** Without an event for this long, the connection counts as lost. The node sends one every five seconds. */
const STALE_MS = 8_000;

/** A new silence causes two events at nearly the same time. One request is enough for both. */
const TOGETHER_MS = 20;

/** @type {Set<(what: string) => void>} */
const watchers = new Set();
/** @type {EventSource | undefined} */
let source;
let answeredMs = Date.now();
let askedMs = Date.now();
let minuteMs = Date.now();

/** Note that the node has answered. */
export function noteAnswer() {
  answeredMs = Date.now();
}

/**
 * Call a function whenever alerts, silences or the cluster have changed, and each minute.
 *
 * @param {(what: string) => void} watcher
 */
export function watch(watcher) {
  watchers.add(watcher);
}

/**
 * A function that calls this one once for all calls that come nearly together, and hands over what the first one got.
 *
 * @param {(isLive: boolean) => Promise<void>} call
 */
export function together(call) {
  /** @type {Promise<void> | undefined} */
  let coming;
  return (/** @type {boolean} */ isLive) => {
    coming ??= new Promise((resolve) => setTimeout(resolve, TOGETHER_MS)).then(() => {
      coming = undefined;
      return call(isLive);
    });
    return coming;
  };
}

/** @param {string} what */
function callWatchers(what) {
  if (what !== "minute") {
    askedMs = Date.now();
  }
  for (const watcher of watchers) {
    watcher(what);
  }
}

function connect() {
  source?.close();
  source = new EventSource("api/v2/events");
  source.onmessage = ({ data }) => {
    noteAnswer();
    callWatchers(data);
  };
  source.addEventListener("alive", noteAnswer);
}

/**
 * Listen to the node's events while the page is visible.
 *
 * @param {(isLive: boolean, forMs: number) => void} onState called every second
 */
export function listen(onState) {
  const check = () => {
    if (document.hidden) {
      return;
    }
    const pauseMs = source?.readyState === EventSource.OPEN ? ALWAYS_MS : ASK_MS;
    if (Date.now() - askedMs >= pauseMs) {
      callWatchers("all");
      if (source?.readyState === EventSource.CLOSED) {
        connect(); // browsers do not try again after an answer of a proxy
      }
    }
    if (Date.now() - minuteMs >= MINUTE_MS) {
      minuteMs = Date.now();
      callWatchers("minute");
    }
    const forMs = Date.now() - answeredMs;
    onState(forMs < STALE_MS, forMs);
  };
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) {
      source?.close();
    } else {
      connect();
    }
  });
  setInterval(check, CHECK_MS);
  connect();
  check();
}
