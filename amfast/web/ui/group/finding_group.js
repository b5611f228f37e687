/**
 * Finds the group that an address means. People open it from a notification, on a phone, and wait. So the node is asked
 * as soon as this module is there, while the others are still being loaded.
 */

import { readAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { ask } from "../common/request.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {{ id: string, group: import("../common/api.js").OpenGroup | undefined } | undefined} LinkedGroup */

/** Alerts that come with a group. Most groups have fewer. */
export const LOADED = 100;
/** Groups that have all labels of a link, and maybe others. They are looked through for the one that is meant. */
const ALIKE = 10;
const FINGERPRINT = /^[\da-f]{16}$/;
const SHOWN = { heartbeats: true };

/**
 * The modules that show a group. All are loaded at once, or the first would have to arrive to name the
 * others.
 */
const MODULES = ["./group.js", "./acknowledgement.js", "./group_alerts.js", "./group_table.js", "./narrowing.js"];

const initialAddress = readAddress(location.hash);
const isKnownAtOnce = initialAddress.view === "group" && !initialAddress.readings;
/**
 * The search for the address with which the web UI was opened, until a view takes it.
 *
 * @type {{ hash: string, lookup: Promise<LinkedGroup> } | undefined}
 */
let early = isKnownAtOnce ? { hash: location.hash, lookup: find(initialAddress) } : undefined;
if (early) {
  early.lookup.catch(() => {}); // The view that takes the result gets the error.
  // The view gets this error when it imports the module.
  Promise.all(MODULES.map((path) => import(path))).catch(() => {});
}

/**
 * The id of a group, and the group itself unless all its alerts have ended; nothing if there has been no such group.
 *
 * @param {Address} address as it was read from that of the web UI
 */
export function findGroup(address) {
  const lookup = early?.hash === location.hash ? early.lookup : find(address);
  early = undefined;
  return lookup;
}

/**
 * A notification knows the labels and the receiver of its group. The routes of two teams may share both, so the link
 * may also search for the fingerprint of one alert. The history knows the id when that alert has ended, or all have.
 *
 * @param {Address} address
 * @returns {Promise<LinkedGroup>}
 */
async function find({ id, matchers, words, receiver, unread }) {
  if (id) {
    return withId(id);
  }
  if (unread) {
    return undefined;
  }
  const labels = textOf(Object.fromEntries(matchers.map(({ name, value }) => [name, value])));
  const selection = { matchers, receiver: receiverOfLink(receiver) };
  const [firing, withAlert] = await Promise.all([
    findFiring(selection, labels),
    words.length > 0 ? firingId({ ...selection, words }, labels) : undefined,
  ]);
  if (firing && words.length === 0) {
    return firing;
  }
  const linkedId = withAlert ?? (await notifiedId(selection, labels, words[0], firing?.id));
  if (linkedId && linkedId !== firing?.id) {
    return withId(linkedId);
  }
  return firing;
}

/**
 * A link has a dot for each odd character of its receiver. Templates get that name escaped, so `a.b` has become `a..b`.
 *
 * @param {string} expression
 */
export function receiverOfLink(expression) {
  return expression.replace(/(?<!\\)\.{2,}(?![*+?{])/g, ({ length }) => `.{${Math.ceil(length / 2)},${length}}`);
}

/** @param {Address} address which has no id if it is the link of a notification */
export function fingerprintIn({ id, words }) {
  return id ? undefined : words.find((word) => FINGERPRINT.test(word));
}

/**
 * The fingerprint in the link of a notification, if the group fires without that alert.
 *
 * @param {api.OpenGroup} group
 * @param {Address} address
 */
export async function missingFrom(group, address) {
  const linked = fingerprintIn(address);
  if (!linked || group.worst.some(({ fingerprint }) => fingerprint === linked)) {
    return undefined;
  }
  const hasMore = group.worst.length >= LOADED || group.isCut;
  const firesBeyondLoaded = hasMore && (await api.group(group.id, 1, { words: [linked] }));
  return firesBeyondLoaded ? undefined : linked;
}

/** @param {string} id */
async function withId(id) {
  return { id, group: await api.group(id, LOADED) };
}

/**
 * Mostly one group has the labels, and comes at once with its alerts.
 *
 * @param {api.AlertSelection} selection
 * @param {string} labels
 * @returns {Promise<LinkedGroup>}
 */
async function findFiring(selection, labels) {
  const { groups } = await api.openGroups({ ...selection, shown: SHOWN }, { limit: ALIKE, alerts: LOADED });
  const group = groups.find((candidate) => textOf(candidate.labels) === labels);
  if (group) {
    return { id: group.id, group };
  }
  const id = groups.length > 0 && (await firingId(selection, labels));
  return id ? withId(id) : undefined;
}

/**
 * This asks for plain groups, because the row of a problem may stand for a group with other labels.
 *
 * @param {api.AlertSelection} selection
 * @param {string} labels
 */
async function firingId(selection, labels) {
  /** @type {api.Summary} */
  const { groups } = await ask(`alerts/groups/summary?${api.query(selection, { limit: 1000 })}`);
  return groups.find((group) => textOf(group.labels) === labels)?.id;
}

/**
 * Of the groups with these labels, the one that has notified an alert. Failing that, it is the one that fires, or the
 * one that has notified last.
 *
 * @param {api.AlertSelection} selection
 * @param {string} labels
 * @param {string} [fingerprint]
 * @param {string} [firing] the id of such a group that has alerts now
 */
async function notifiedId(selection, labels, fingerprint, firing) {
  /** @param {{ group?: string, limit: number, alerts: number }} page */
  const notifications = (page) =>
    api.history({ event: "notified", ...page }, selection).then(
      ({ entries }) => entries,
      () => [], // The history may be switched off.
    );
  const groups = (await notifications({ limit: 50, alerts: 1 })).flatMap(({ group }) => group ?? []);
  const notified = groups.filter((group) => textOf(group.labels) === labels).map(({ id }) => id);
  const ids = [...new Set(firing ? [firing, ...notified] : notified)];
  // The first id is the answer unless another group has notified the alert.
  const otherIds = fingerprint ? ids.slice(1) : [];
  for (const id of otherIds) {
    const entries = await notifications({ group: id, limit: 10, alerts: 1000 });
    if (entries.some(({ alerts }) => alerts.some((alert) => alert.fingerprint === fingerprint))) {
      return id;
    }
  }
  return ids.at(0);
}

/**
 * The same text for the same labels.
 *
 * @param {import("../common/api.js").Texts} labels
 */
function textOf(labels) {
  return JSON.stringify(Object.entries(labels).sort());
}
