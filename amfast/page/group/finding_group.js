/**
 * Finds the group that an address means. People open it from a notification, on a phone, and wait. So the node is asked
 * as soon as this module is there, while the others are still being loaded.
 */

import { nowMs } from "../common/clock.js";
import { readAddress } from "../common/address.js";
import * as api from "../common/api.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {{ id: string, group: import("../common/api.js").OpenGroup | undefined } | undefined} Found */

/** Alerts that come with a group. Most groups have fewer. */
export const LOADED = 100;
/** Groups that have all labels of a link, and maybe others. They are looked through for the one that is meant. */
const ALIKE = 10;

/**
 * The modules that show a group. All are loaded at once, or the first would have to arrive to name the
 * others.
 */
const MODULES = ["./group.js", "./group_alerts.js", "./group_table.js", "./narrowing.js"];

const first = readAddress(location.hash);
/** What the page was opened with, until a view takes it. @type {{ hash: string, found: Promise<Found> } | undefined} */
let early = first.view === "group" ? { hash: location.hash, found: find(first) } : undefined;
if (early) {
  early.found.catch(() => {}); // The view that takes the result gets the error.
  // The view gets this error when it imports the module.
  Promise.all(MODULES.map((path) => import(path))).catch(() => {});
  // Formatting the first time takes a phone 100 ms, which it can spend while it waits for the answer.
  import("../common/times.js").then(({ formatTime }) => formatTime(new Date(nowMs())));
}

/**
 * The id of a group, and the group itself unless all its alerts have ended; nothing if there has been no such group.
 *
 * @param {Address} address as it was read from that of the page
 */
export function findGroup(address) {
  const begun = early?.hash === location.hash ? early.found : find(address);
  early = undefined;
  return begun;
}

/**
 * A notification knows only the labels and the receiver of its group. Mostly one group has them, and comes at once. The
 * history knows the id when all alerts have ended.
 *
 * @param {Address} address
 * @returns {Promise<Found>}
 */
async function find({ id, matchers, receiver, unread }) {
  if (id) {
    return { id, group: await api.group(id, LOADED) };
  }
  if (unread) {
    return undefined;
  }
  const labels = textOf(Object.fromEntries(matchers.map(({ name, value }) => [name, value])));
  const wanted = { matchers, receiver };
  const { groups, next } = await api.openGroups(wanted, { limit: ALIKE, alerts: LOADED });
  const group = groups.find((one) => textOf(one.labels) === labels);
  if (group) {
    return { id: group.id, group };
  }
  const others = next === null ? [] : (await api.summary(wanted, { limit: 1000 })).groups;
  const other = others.find((one) => textOf(one.labels) === labels)?.id ?? (await findEnded(wanted, labels));
  return other ? { id: other, group: await api.group(other, LOADED) } : undefined;
}

/**
 * @param {import("../common/api.js").Wanted} wanted
 * @param {string} labels
 */
async function findEnded(wanted, labels) {
  // The history may be switched off.
  const { entries } = await api
    .history({ event: "notified", limit: 50, alerts: 1 }, wanted)
    .catch(() => ({ entries: [] }));
  return entries.find(({ group }) => group && textOf(group.labels) === labels)?.group?.id;
}

/**
 * The same text for the same labels.
 *
 * @param {import("../common/api.js").Texts} labels
 */
function textOf(labels) {
  return JSON.stringify(Object.entries(labels).sort());
}
