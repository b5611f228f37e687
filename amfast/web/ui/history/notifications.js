/**
 * Shows what has happened to the alerts of a group, and keeps that and the table of its receivers up to date.
 */

import { nowMs } from "../common/clock.js";
import { h, withLinks } from "../common/dom.js";
import { alertCount, besides, labelList, nameOf, LOCATION_LABELS, shared, withCommas } from "../common/labels.js";
import { showUnasked, time } from "../common/sentences.js";
import { whyOfEntry } from "../common/why.js";
import { commentOf } from "../group/acknowledgement.js";
import { ENTRIES_MAX, historyOf } from "../group/problem_record.js";
import { paced } from "../group/pacing.js";
import { gapsOfGroup, isGap, showAmongGaps } from "./gaps.js";

/** @typedef {import("../common/api.js").OpenGroup} OpenGroup */
/** @typedef {import("../common/api.js").Texts} Texts */
/** @typedef {import("../common/api.js").Entry} Entry */
/** @typedef {import("../common/dom.js").Child} Child */

const PAGE = 40;
/** If there are more alerts than this, they are only counted. */
const NAMED = 3;
const BURST_MS = 60_000;
/** Every node records these events, so it says nothing which of them did so first. */
const SEEN_BY_ALL = ["fired", "ended", "silenced", "inhibited", "muted"];
const [SOONEST_MS, LATEST_MS, FLUSH_MS] = [5_000, 60_000, 2_000];
/** Explaining so many alerts takes a node a while, and one more alert seldom changes the answer. */
const [LARGE, SOONEST_OF_LARGE_MS] = [1_000, 30_000];

/**
 * The section of the history. It and the receivers are kept up to date for as long as it is in the web UI.
 *
 * @param {string} id of the group
 * @param {ReturnType<typeof import("../group/receiver_table.js").receiverTable>} receivers
 */
export function liveHistory(id, receivers) {
  const entries = h("ul", { class: "history" });
  const more = h("button", { class: "more", onclick: showMore }, "Show more");
  const gaps = h("div");
  const history = h("section", { hidden: true }, h("h2", {}, "History"), gaps, entries, more);
  let count = PAGE;
  let askedMs = 0;
  /** @type {OpenGroup | undefined} */
  let group;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const ask = paced(load, history);
  return { history, update };

  /**
   * Ask the node about the alerts of the group, but not too often while more of them arrive.
   *
   * @param {OpenGroup | undefined} current
   */
  function update(current) {
    const isLarge = current !== undefined && current.alerts.active > LARGE;
    const isSame = isLarge || stateOf(current) === stateOf(group);
    group = current;
    if (!isSame || nowMs() - askedMs >= (isLarge ? SOONEST_OF_LARGE_MS : SOONEST_MS)) {
      ask();
    }
  }

  async function load() {
    askedMs = nowMs();
    // If one request fails, the rest of the view still works.
    const [flushMs] = await Promise.all([receivers.load(group), showHistory().catch(showHistoryFailure)]);
    clearTimeout(timer);
    timer = setTimeout(
      () => history.isConnected && ask(),
      Math.min(Math.max(flushMs - nowMs() + FLUSH_MS, SOONEST_MS) || LATEST_MS, LATEST_MS),
    );
  }

  /** @param {Error} error */
  function showHistoryFailure(error) {
    gaps.replaceChildren(h("p", { class: "facts" }, `The history cannot be shown: ${error.message}`));
    history.hidden = false;
    more.hidden = true;
  }

  async function showHistory() {
    const record = await historyOf(id, group, { limit: count, alerts: NAMED });
    const { asked = [], unasked = [] } = record.cluster ?? {};
    // What the group's alerts have in common now may be what tells them from those that have ended.
    const labelSets = record.entries.flatMap(({ alerts }) => alerts.map((alert) => alert.labels));
    const labels = shared(group ? [group.commonLabels, ...labelSets] : labelSets);
    const events = bursts(record.entries.filter((entry) => !isGap(entry)));
    const namesNodes = asked.length + unasked.length > 1;
    showUnasked(gaps, unasked);
    showAmongGaps(
      entries,
      gapsOfGroup(record, !group),
      ({ entry }) => entry.at,
      events.map((entry) => ({ entry, ownLabelSets: ownLabelSetsOf(entry, labels) })),
      ({ entry }) => `${entry.id} ${entry.group?.id}`,
      ({ entry, ownLabelSets }) => line(entry, ownLabelSets, namesNodes),
    );
    history.hidden = record.entries.every(isGap) && unasked.length === 0;
    more.hidden = !record.hasMore || count === ENTRIES_MAX;
  }

  function showMore() {
    count = Math.min(count * 4, ENTRIES_MAX);
    ask();
  }
}

/** @param {OpenGroup | undefined} group */
function stateOf(group) {
  const alerts = group?.worst.map(({ fingerprint, status }) => [fingerprint, status.state]);
  return JSON.stringify([alerts, group?.acknowledgement, group?.receivers.map(({ notifiedAt }) => notifiedAt)]);
}

/**
 * Join the many entries in which a storm of alerts begins or ends within a minute. Few alerts keep their names.
 *
 * @param {Entry[]} entries of one group, the newest first
 */
function bursts(entries) {
  /** @type {Entry[]} */
  const joinedEntries = [];
  for (const entry of entries) {
    const later = joinedEntries.at(-1);
    const isAlike =
      later?.event === entry.event && later.endedBy === entry.endedBy && ["fired", "ended"].includes(entry.event);
    if (
      isAlike &&
      Math.max(later.total, entry.total) > NAMED &&
      Date.parse(later.at) - Date.parse(entry.at) < BURST_MS
    ) {
      later.total += entry.total;
    } else {
      joinedEntries.push({ ...entry });
    }
  }
  return joinedEntries;
}

/**
 * What tells each alert of an entry from the others of its group; nothing if the entry does not list them all.
 *
 * @param {Entry} entry
 * @param {Texts} labels that all alerts of the group have, and had
 */
function ownLabelSetsOf({ alerts, total }, labels) {
  return alerts.length === total && total <= NAMED ? alerts.map((alert) => besides(alert.labels, labels)) : [];
}

/**
 * @param {Entry} entry
 * @param {Texts[]} ownLabelSets
 * @param {boolean} namesNodes
 */
function line(entry, ownLabelSets, namesNodes) {
  const nodes = namesNodes && nodesOf(entry);
  const labelled = ownLabelSets.filter((ownLabels) => Object.keys(ownLabels).length > 0);
  return h(
    "li",
    { class: entry.event },
    time(entry.at),
    " ",
    h(
      "div",
      {},
      words(entry),
      howOften(entry),
      nodes && ` · ${nodes}`,
      labelled.flatMap((ownLabels, index) => [index > 0 ? " and " : " ", labelList(ownLabels, [])]),
      labelled.length > 0 && labelled.length < ownLabelSets.length && " and one without such labels",
      whyOfEntry(entry),
    ),
  );
}

/**
 * How often and since when an entry has failed or was repeated, if that was more than once.
 *
 * @param {Entry} entry
 */
export function howOften({ event, attempts = 1, triesAgain, run }) {
  if (!run) {
    return event === "failed" && attempts > 1 && ` (${triesAgain ? "at least " : ""}${attempts} attempts)`;
  }
  const count = withCommas(run.count);
  if (event === "notified") {
    return [`, ${count} times since `, time(run.since)];
  }
  // A node may have retried since its latest entry, even if another one has given up.
  const least = triesAgain || run.nodes.length > 1 || run.mayBeOlder ? "at least " : "";
  const since = [" since ", time(run.since), run.mayBeOlder ? " or earlier" : ""];
  return event !== "reloaded" && [` (${least}${count} attempts`, ...since, ")"];
}

/**
 * The nodes that acted; empty if that says nothing.
 *
 * @param {Entry} entry
 */
export function nodesOf({ event, node, run }) {
  return SEEN_BY_ALL.includes(event) ? "" : run?.nodes.join(", ") || (node ?? "");
}

/**
 * @param {Entry} entry
 * @returns {Child[]}
 */
export function words(entry) {
  const { event, total, by = {}, group, integration } = entry;
  const alerts = `${alertCount(total)}${entry.over ? ", over by then," : ""}`;
  const receiverName = (group ?? entry).receiver?.name;
  const receiver = integration ? `${receiverName}/${integration.name}[${integration.index}]` : "";
  const role = entry.fallbackFor ? ` as the fallback of ${entry.fallbackFor}` : "";
  switch (event) {
    case "fired":
      return [`${alerts} fired`];
    case "ended":
      return [
        entry.endedBy === "expiry" ? `${alerts} expired, without a resolution from the sender` : `${alerts} ended`,
      ];
    case "notified": {
      const states = [entry.firing && `${entry.firing} firing`, entry.resolved && `${entry.resolved} resolved`];
      const why = entry.fromLog ? "from the notification log" : entry.reason;
      const attempt = entry.attempts ? `, at attempt ${entry.attempts}` : "";
      const waited = entry.waitedSeconds ? `, after ${entry.waitedSeconds} s in line` : "";
      const listed = entry.onlyChanges ? ", it listed only those that had changed" : "";
      return [
        `${receiver} was notified${role}: ${states.filter(Boolean).join(", ")} (${why}${attempt}${waited}${listed})`,
        ...(entry.warning ? [", but not all of it worked: ", h("span", { class: "problem" }, entry.warning)] : []),
      ];
    }
    case "failed":
      return [
        `${receiver} could not be notified${role}: `,
        h("span", { class: "problem" }, entry.error),
        entry.mayHaveArrived ? " (an attempt without an answer may have arrived)" : "",
        entry.triesAgain ? ", it is tried again" : "",
      ];
    case "notice":
      return wordsOfNotice(entry, receiver);
    case "silenced":
      return wordsOfSilenced(entry, alerts);
    case "inhibited": {
      const where = LOCATION_LABELS.map((name) => by.labels?.[name]).find(Boolean);
      return [`${alerts} inhibited by ${nameOf(by.labels ?? {})}${where ? ` (${where})` : ""}`];
    }
    case "muted":
      return [
        `${total ? `${alerts} ` : ""}muted by the time interval ${(by.timeIntervals ?? []).join(", ")}`,
        group && ` for ${group.receiver.name}`,
      ];
    default:
      return entry.by ? wordsOfSilenced(entry, alerts) : wordsAround(entry);
  }
}

/**
 * @param {Entry} entry that has a silence too if the node has joined both records of an acknowledgement
 * @param {string} alerts
 * @returns {Child[]}
 */
function wordsOfSilenced({ by = {}, silence, user }, alerts) {
  return [
    `${alerts} ${by.acknowledgedAt ? "acknowledged" : "silenced"} by `,
    h("a", { href: `#/silences/${by.silence}` }, by.createdBy || "somebody"),
    ...(silence ? [", until ", time(silence.endsAt)] : []),
    user && user !== by.createdBy && `, set by ${user}`,
    commentOf(by) && ": ",
    ...withLinks(commentOf(by)),
  ];
}

/**
 * @param {Entry} entry
 * @param {string} receiver
 * @returns {Child[]}
 */
function wordsOfNotice({ notice, error, mayHaveArrived }, receiver) {
  const { headline = "", lines = [], more = 0 } = notice ?? {};
  const others = more + Math.max(lines.length - NAMED, 0);
  const text = [headline, ...lines.slice(0, NAMED), others && `and ${others} more`].filter(Boolean).join("; ");
  if (!error) {
    return [`${receiver} got a notice: ${text}`];
  }
  const doubt = mayHaveArrived ? ", but may have arrived" : "";
  return [`a notice to ${receiver} failed (`, h("span", { class: "problem" }, error), `)${doubt}: ${text}`];
}

/**
 * What has happened to silences and nodes while the group had alerts.
 *
 * @param {Entry} entry
 * @returns {Child[]}
 */
function wordsAround({ event, silence, error, changed, member, user, automatic }) {
  const by = user ? ` by ${user}` : "";
  if (silence) {
    const isTaken = Boolean(silence.acknowledgedAt);
    const name = `the ${isTaken ? "acknowledgement" : "silence"} of ${silence.createdBy || "somebody"}`;
    const link = h("a", { href: `#/silences/${silence.id}` }, name);
    if (silence.state !== "expired") {
      const who = automatic
        ? " by the node, as the next window of its recurring silence"
        : user !== silence.createdBy && by;
      return [link, " was set until ", time(silence.endsAt), who];
    }
    if (automatic) {
      return [link, ` was ended by the node, as its ${isTaken ? "alerts are" : "recurring silence is"} over`];
    }
    const wasTakenBack = isTaken && user;
    return [link, wasTakenBack ? " was taken back" : " was ended", by];
  }
  const configuration = changed ? "another configuration" : "the same configuration";
  const texts = new Map([
    ["started", "the node started"],
    ["stopped", "the node stopped"],
    ["reloaded", error ? `a reload${by} failed: ${error}` : `${configuration} was loaded${by}`],
    ["lost", `the member ${member} was lost`],
    ["joined", `the member ${member} joined`],
  ]);
  return [texts.get(event) ?? event];
}
