/**
 * Keeps the web UI up to date, and knows whether it is. The node reports changes, and the web UI asks for what has
 * changed.
 */

import { nowMs } from "../common/clock.js";

/**
 * @typedef {object} Freshness
 * @property {"live" | "updating" | "stale"} state
 * @property {number} sinceMs when the web UI was last known to be up to date
 * @property {Error & { needsLogin?: boolean }} [failure] why it is not, unless the node is just silent
 */

/** The address of the web UI without `user:password@`, with which browsers refuse to make requests. */
export const ROOT = new URL(".", location.origin + location.pathname).href;

/** What the frame has last learned. In a cluster that is split, the node with the stream may miss changes. */
export const cluster = { hasSeveralNodes: false, isSplit: false };

const CHECK_MS = 250;
/** How often to ask for alerts while events cannot be relied on, and to connect again after a stream has ended. */
const POLL_MS = 1_000;
/** How often to ask for everything after a failure, and if no events arrive, as behind a proxy that buffers them. */
const ASK_MS = 5_000;
/** How often to ask in any case, because changed annotations cause no event. */
const ALWAYS_MS = 600_000;
/** How often to ask about the cluster and the user, because failing receivers and reloads cause no event. */
const CLUSTER_MS = 15_000;
/** How often the durations in the web UI change, and how often a hidden tab asks for what its title says. */
const MINUTE_MS = 60_000;
/** The node sends an event every second. After this time without one, the web UI asks by itself. */
const SILENT_MS = 1_500;
/** The web UI is out of date if the node has been silent for this long, or if a refresh has taken as long. */
const STALE_MS = 9_000;
/** A stream that has been silent for this long is given up. */
const RECONNECT_MS = 7_000;
/** A tab that is shown again has this long to catch up before it warns. */
const GRACE_MS = 4_000;

/** A new silence causes two events at nearly the same time. One request is enough for both. */
const TOGETHER_MS = 20;

/** @type {Set<(topic: string) => unknown>} */
const watchers = new Set();
/** The refreshes that are under way, the oldest first. @type {Set<{ topic: string, beganMs: number }>} */
const running = new Set();
/** When each of these has last happened. */
const last = {
  answer: Date.now(),
  event: Date.now(),
  connect: 0,
  all: Date.now(),
  changes: Date.now(),
  cluster: 0,
  minute: Date.now(),
};
/** What has changed and has not been asked for yet. @type {Set<string>} */
const changed = new Set();
let wasAnswerBehind = false;
let bursts = 0;
let shownMs = 0;
/**
 * A time in which changes may have been missed, as by a phone that slept. It lasts until all was asked for again.
 *
 * @type {{ fromMs: number } | undefined}
 */
let gap;
let freshMs = Date.now();
/** @type {EventSource | undefined} */
let source;
/** The latest failure, until a refresh of everything has worked. @type {Error | undefined} */
let failure;
/** @type {(freshness: Freshness) => void} */
let report = () => {};

/** Note that the node has answered. */
export function noteAnswer() {
  noteSilence();
  last.answer = Date.now();
}

/** That the node answers again does not make true what was shown before. */
function noteSilence() {
  if (Date.now() - last.answer >= STALE_MS) {
    gap ??= { fromMs: last.answer };
  }
}

/**
 * Note that the web UI has not got what it asked for.
 *
 * @param {unknown} error
 */
export function noteFailure(error) {
  failure = error instanceof Error ? error : new Error("Something went wrong.");
  reportFreshness();
}

/** Note that the user has changed a silence, which is shown without waiting for an event. */
export function noteChange() {
  if (bursts === 0) {
    refresh("silences");
  }
}

/**
 * Make many changes in a row, which are shown every few seconds and at the end. A refresh for each would hold them up.
 *
 * @param {() => Promise<void>} change
 */
export async function inBurst(change) {
  bursts++;
  try {
    await change();
  } finally {
    bursts--;
    noteChange();
  }
}

/** Note that the web UI shows the answer of a node that has yet to catch up. No event says when it has. */
export function noteBehind() {
  wasAnswerBehind = true;
}

/** Note that a change was refused. The login or the rules may have changed, which no event reports. */
export function noteRefusal() {
  refresh("cluster");
}

/**
 * Call a function with "alerts", "silences" or "cluster" when these may have changed, with "all" when anything may
 * have, and each "minute". If it fails, the web UI is out of date, and the function is called with "all" until that
 * works.
 *
 * @param {(topic: string) => unknown} watcher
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

/** @param {string} topic */
async function refresh(topic) {
  const run = { topic, beganMs: Date.now() };
  const [failureBefore, gapBefore] = [failure, gap];
  if (topic === "all" || topic === "cluster" || topic === "minute") {
    last[topic] = run.beganMs;
  }
  running.add(run);
  await Promise.all([...watchers].map(async (watcher) => watcher(topic)).map((done) => done.catch(noteFailure)));
  running.delete(run);
  if (topic === "all" && failure === failureBefore) {
    failure = undefined;
    // The phone may have slept again between the question and the answer.
    if (gap && gap === gapBefore) {
      gap = last.answer - run.beganMs < STALE_MS ? undefined : { fromMs: run.beganMs };
    }
  }
  askForChanges();
  reportFreshness();
}

/** Views drop an answer once they have asked again. So this waits for them, or a slow phone would show no storm. */
function askForChanges() {
  const isAsking = bursts > 0 || [...running].some(({ topic }) => topic === "alerts" || topic === "silences");
  if (changed.size > 0 && (!isAsking || Date.now() - last.changes >= ASK_MS)) {
    last.changes = Date.now();
    for (const topic of changed) {
      refresh(topic);
    }
    changed.clear();
  }
}

function reportFreshness() {
  const now = Date.now();
  const [oldest] = running;
  const knownMs = Math.min(last.answer, oldest?.beganMs ?? now, gap?.fromMs ?? now);
  if (!failure) {
    freshMs = knownMs;
  }
  const isRefreshOverdue = oldest && now - oldest.beganMs >= STALE_MS;
  const isExcused = document.hidden ? !isRefreshOverdue : now - shownMs < GRACE_MS;
  /** @type {Freshness["state"]} */
  let state = "live";
  if (failure) {
    state = "stale";
  } else if (now - knownMs >= STALE_MS) {
    state = isExcused ? "updating" : "stale";
  } else if (gap) {
    state = "updating";
  }
  report({ state, sinceMs: nowMs() - (now - freshMs), failure });
}

function connect() {
  source?.close();
  last.connect = Date.now();
  source = new EventSource(`${ROOT}api/v2/events`);
  const noteEvent = () => {
    noteAnswer();
    last.event = last.answer;
  };
  source.onmessage = ({ data }) => {
    noteEvent();
    if (data === "cluster") {
      refresh(data);
    } else {
      changed.add(data);
      setTimeout(askForChanges, TOGETHER_MS);
    }
  };
  // A browser would wait for seconds before it connects again, and never does after an answer of a proxy.
  source.onerror = () => source?.close();
  source.addEventListener("alive", noteEvent);
}

function check() {
  noteSilence();
  const ago = (/** @type {keyof typeof last} */ name) => Date.now() - last[name];
  const isClosed = source?.readyState === EventSource.CLOSED;
  const mayMissChanges = isClosed || ago("event") >= SILENT_MS || cluster.isSplit;
  let pauseMs = ALWAYS_MS;
  if (document.hidden) {
    pauseMs = MINUTE_MS;
  } else if (gap && !failure) {
    pauseMs = 0;
  } else if (mayMissChanges) {
    pauseMs = ASK_MS;
  } else if (failure) {
    // After a failure, events show that a node is there to be asked.
    pauseMs = 2 * POLL_MS;
  }
  if (ago("all") >= pauseMs && ![...running].some(({ topic }) => topic === "all")) {
    refresh("all");
  }
  if (!document.hidden) {
    const retryMs = failure ? ASK_MS : POLL_MS;
    const silentMs = Math.min(ago("connect"), ago("event"));
    const shouldReconnect = isClosed ? ago("connect") >= retryMs : silentMs >= RECONNECT_MS;
    if (shouldReconnect) {
      connect();
    }
    if ((mayMissChanges || wasAnswerBehind) && !failure && Math.min(ago("changes"), ago("all")) >= POLL_MS) {
      changed.add(wasAnswerBehind ? "silences" : "alerts");
      wasAnswerBehind = false;
    }
    askForChanges();
    if (Math.min(ago("cluster"), ago("all")) >= CLUSTER_MS) {
      refresh("cluster");
    }
    if (ago("minute") >= MINUTE_MS) {
      refresh("minute");
    }
  }
  reportFreshness();
}

/**
 * Listen to the node's events while the page is visible.
 *
 * @param {(freshness: Freshness) => void} onState called several times a second, and after each refresh
 */
export function listen(onState) {
  report = onState;
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) {
      source?.close(); // A browser has only six connections to a host for all its tabs.
    } else {
      shownMs = Date.now();
      gap = { fromMs: gap?.fromMs ?? last.answer };
      connect();
      check();
    }
  });
  setInterval(check, CHECK_MS);
  if (!document.hidden) {
    connect();
  }
  refresh("cluster");
}
