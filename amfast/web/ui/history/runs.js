/**
 * Joins the entries of the history that people would read as one event, so that each has one line.
 *
 * While a pager is down, each of three nodes records its own attempts, at each flush. That is one failure with three
 * nodes. An acknowledgement is recorded when it is made, and again when a flush finds its alerts. That is one too.
 */

import { time } from "../common/sentences.js";

/** @typedef {import("../common/api.js").Entry} Entry */
/** @typedef {{ last: Entry, first: Entry, attempts: number, nodes: string[] }} Run */

/** Every node records these events, so it says nothing which of them did so first. */
const SEEN_BY_ALL = ["fired", "ended", "silenced", "inhibited", "muted"];
/** Reloads of different nodes that are further apart are not taken for one change. */
const ROLLOUT_MS = 120_000;

/**
 * A run stands at the place of its latest entry.
 *
 * @param {Entry[]} entries the newest first
 */
export function runs(entries) {
  /** @type {Run[]} */
  const allRuns = [];
  /** The runs that an earlier entry may still join. @type {Map<string, Run>} */
  const open = new Map();
  for (const entry of withWholeAcknowledgements(entries)) {
    for (const [key, run] of open) {
      if (precedes(entry, run)) {
        open.delete(key);
      }
    }
    const key = runKey(entry);
    const run = open.get(key) ?? { last: entry, first: entry, attempts: 0, nodes: [] };
    if (run.last === entry) {
      allRuns.push(run);
    }
    if (key) {
      open.set(key, run);
    }
    extend(run, entry);
  }
  return allRuns;
}

/**
 * @param {Run} run
 * @param {Entry} entry that is earlier than those which the run has
 */
function extend(run, entry) {
  const isNewNode = !run.nodes.includes(entry.node ?? "");
  run.first = entry;
  if (isNewNode) {
    run.nodes.push(entry.node ?? "");
  }
  if (entry.event !== "failed") {
    run.attempts = 1;
  } else if (isNewNode || !entry.triesAgain) {
    // An entry counts the attempts of its notification so far. So a node's latest counts, and each that was given up.
    run.attempts += entry.attempts ?? 1;
  }
}

/**
 * What the entries of one run have in common; empty for an entry that stays alone.
 *
 * @param {Entry} entry
 */
function runKey(entry) {
  const { event, error, mayHaveArrived, changed, user, notice } = entry;
  const isJoined = event === "reloaded" || event === "failed" || (event === "notice" && error);
  return isJoined ? JSON.stringify([event, addressee(entry), error, mayHaveArrived, changed, user, notice]) : "";
}

/**
 * A fallback has the group of the receiver that has failed, so the id of the group is not enough.
 *
 * @param {Entry} entry
 */
function addressee(entry) {
  return JSON.stringify([entry.group?.id, (entry.group ?? entry).receiver?.name, entry.integration]);
}

/**
 * Whether an entry shows that a run began after it.
 *
 * @param {Entry} entry
 * @param {Run} run
 */
function precedes(entry, { first, nodes }) {
  if (first.event === "reloaded") {
    const isOfSameNode = entry.event === "reloaded" && nodes.includes(entry.node ?? "");
    return isOfSameNode || Date.parse(first.at) - Date.parse(entry.at) > ROLLOUT_MS;
  }
  if (entry.event === "fired") {
    return entry.alerts.some((alert) => isListed(alert, first));
  }
  const isSuccess = entry.event === "notified" || (entry.event === "notice" && !entry.error);
  return isSuccess && entry.group?.id === first.group?.id && addressee(entry) === addressee(first);
}

/**
 * @param {{ fingerprint: string }} alert
 * @param {Entry} entry
 */
function isListed(alert, { alerts }) {
  return alerts.some(({ fingerprint }) => fingerprint === alert.fingerprint);
}

/**
 * Move the alerts that flushes have found acknowledged into the entry in which the acknowledgement was set.
 *
 * @param {Entry[]} entries the newest first
 */
function withWholeAcknowledgements(entries) {
  /** The latest entry so far of each acknowledgement. @type {Map<string | undefined, Entry>} */
  const acknowledgements = new Map();
  /** @type {Entry[]} */
  const joinedEntries = [];
  for (const entry of [...entries].reverse()) {
    const setting = acknowledgements.get(entry.by?.silence);
    if (!setting) {
      const copy = { ...entry };
      joinedEntries.push(copy);
      if (copy.silence?.acknowledgedAt && copy.silence.state !== "expired") {
        acknowledgements.set(copy.silence.id, copy);
      }
    } else if (setting.by) {
      const further = entry.alerts.filter((alert) => !isListed(alert, setting));
      setting.total += entry.total - (entry.alerts.length - further.length);
      setting.alerts = [...setting.alerts, ...further];
    } else {
      Object.assign(setting, { by: entry.by, alerts: entry.alerts, total: entry.total });
    }
  }
  return joinedEntries.reverse();
}

/**
 * How often and since when a run has failed.
 *
 * @param {Run} run
 */
export function attemptsOf({ last, first, attempts, nodes }) {
  const since = first === last ? [] : [" since ", time(first.at)];
  // A node may have retried since its latest entry, even if another one has given up.
  const mayBeMore = last.triesAgain || nodes.length > 1;
  return attempts > 1 && [` (${mayBeMore ? "at least " : ""}${attempts} attempts`, ...since, ")"];
}

/**
 * The nodes that acted; empty if that says nothing.
 *
 * @param {Run} run
 */
export function nodesOf({ last, nodes }) {
  return SEEN_BY_ALL.includes(last.event) ? "" : nodes.filter(Boolean).sort().join(", ");
}
