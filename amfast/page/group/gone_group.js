/**
 * Finds out what has become of a group that the node does not have. Its alerts may be in other groups, as after a
 * reload. They count as resolved only if the history has their end.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { row, rowsOf } from "../alerts/group_row.js";
import { labelList, shared } from "../common/labels.js";
import { matchersFor } from "../common/matchers.js";
import { formatTime, short, utc } from "../common/times.js";

/** @typedef {import("../common/api.js").Entry} Entry */
/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Texts} Texts */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ at: string, by: "sender" | "expiry" | "unknown" }} End when the last alert ended, and how they did */
/**
 * @typedef {object} Fate
 * @property {Texts} labels that the alerts had in common
 * @property {Group[]} moved the groups that have the alerts now
 * @property {Group[]} alike groups with the same labels, if there are none of those
 * @property {End} [end]
 * @property {string} [unread] why the history could not be asked
 */

const ASKED = { limit: 20, alerts: 100 };
const LONG = 500;
const ENDS = {
  sender: { title: "Resolved at ", why: "its source resolved it" },
  expiry: {
    title: "Expired at ",
    why: "not every alert was resolved by its source. It stopped sending, so the problem may go on",
  },
  unknown: { title: "Ended at ", why: "its source resolved it, or stopped sending it" },
};

/**
 * @param {string} id of the group; empty if it is not known
 * @param {Matcher[] | undefined} named the labels of the group, if the link names it by them
 * @param {Group} [last] the group as it was last shown
 * @returns {Promise<Fate>}
 */
export async function fateOf(id, named, last) {
  let unread;
  /** @type {(more: { group?: string, event: string[] }, matchers?: Matcher[]) => Promise<Entry[]>} */
  const past = (more, matchers) =>
    api.history({ ...more, ...ASKED }, { matchers }).then(
      ({ entries }) => entries,
      (error) => {
        unread = error.message;
        return [];
      },
    );
  const entries = id && !last ? await past({ group: id, event: ["fired", "notified"] }) : [];
  const alerts = entries.flatMap((entry) => entry.alerts.map(({ labels }) => labels));
  const labels = last?.commonLabels ?? shared(alerts);
  const ofGroup = last?.labels ?? entries.find(({ group }) => group)?.group?.labels;
  const broad = named ?? (ofGroup && matchersOf(ofGroup));
  const narrow = last || alerts.length > 0 ? matchersOf(labels) : broad;
  if (!narrow) {
    return { labels, moved: [], alike: [], unread };
  }
  const [moved, story] = await Promise.all([groupsWith(narrow, id), past({ event: ["fired", "ended"] }, narrow)]);
  const alike = moved.length === 0 && broad?.length ? await groupsWith(broad, id) : [];
  return { labels, moved, alike, end: endIn(story), unread };
}

/** @param {Texts} labels of which long ones are left out, to keep the request short */
function matchersOf(labels) {
  return matchersFor(Object.fromEntries(Object.entries(labels).filter(([, value]) => value.length < LONG)));
}

/**
 * @param {Matcher[]} matchers
 * @param {string} id of a group to leave out
 */
async function groupsWith(matchers, id) {
  return (await api.summary({ matchers })).groups.filter((group) => group.id !== id);
}

/**
 * When the last alert ended, if every alert that fired has ended since. Where an entry lists only some of its alerts,
 * the numbers decide. One alert whose last end is an expiry makes that of all one.
 *
 * @param {Entry[]} entries the newest first
 * @returns {End | undefined}
 */
function endIn(entries) {
  const [ended, causes] = [new Set(), new Set()];
  let [count, isCut] = [0, false];
  for (const { event, alerts, total, endedBy } of entries) {
    isCut ||= alerts.length < total;
    if (event === "ended") {
      count += total;
      if (alerts.length < total || alerts.some(({ fingerprint }) => !ended.has(fingerprint))) {
        causes.add(endedBy);
      }
      for (const { fingerprint } of alerts) {
        ended.add(fingerprint);
      }
    } else {
      count -= total;
      if (isCut ? count < 0 : !alerts.every(({ fingerprint }) => ended.has(fingerprint))) {
        return undefined;
      }
    }
  }
  const at = entries.find(({ event }) => event === "ended")?.at;
  const by = causes.has("expiry") ? "expiry" : causes.has(undefined) ? "unknown" : "sender";
  return at ? { at, by } : undefined;
}

/** @param {Fate} fate */
export function describe({ labels, moved, alike, end, unread }) {
  const list = (/** @type {Group[]} */ groups) => h("ul", { class: "groups" }, rowsOf(groups).map(row));
  if (moved.length > 0) {
    const text = "The group of this link is gone, as after a change of the routes. Its alerts are in these groups now.";
    return h("div", {}, h("h1", {}, "Still firing"), h("p", {}, text), list(moved));
  }
  const at = end && new Date(end.at);
  const { title, why } = ENDS[end?.by ?? "unknown"];
  return h(
    "div",
    {},
    at
      ? h("h1", {}, title, h("time", { datetime: end.at, title: utc(at) }, formatTime(at)))
      : h("h1", {}, "Not known to be resolved"),
    labelList(labels, []),
    h(
      "p",
      {},
      at
        ? `The last alert ended ${short(nowMs() - at.getTime())} ago: ${why}. `
        : "This node has no such alerts, and no record of their end. Check their source, or another node. ",
      unread && `The history cannot be asked: ${unread}. `,
      h("a", { href: "#/alerts" }, "What is firing now"),
    ),
    alike.length > 0 && [h("h2", {}, "Other alerts with the labels of the group are firing"), list(alike)],
  );
}
