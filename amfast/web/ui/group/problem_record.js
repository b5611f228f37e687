/**
 * Asks what has happened to the alerts of a group, and what will, at all their receivers.
 */

import * as api from "../common/api.js";
import { matchersFor } from "../common/matchers.js";

/** @typedef {import("../common/api.js").OpenGroup} OpenGroup */

export const ENTRIES_MAX = 1000;
const OF_RECEIVERS = ["notified", "failed", "muted"];
/** Reloads, starts and lost members are the same for every group, and are left to the view History. */
const OF_GROUP = [...OF_RECEIVERS, "fired", "ended", "silenced", "inhibited", "silence", "damaged"];
/** For each entry of the group itself, so many of other receivers are asked for. */
const OTHERS = 4;
const LONG = 500;

/** @param {api.Texts} labels of which long ones are left out, to keep the request short */
export function matchersOf(labels) {
  return matchersFor(Object.fromEntries(Object.entries(labels).filter(([, value]) => value.length < LONG)));
}

/**
 * The entries of a group, with the notifications of the other groups that have or had its alerts, the newest first.
 *
 * @param {string} id
 * @param {OpenGroup | undefined} group unless it is gone
 * @param {{ limit: number, alerts: number }} page
 */
export async function historyOf(id, group, { limit, alerts }) {
  const ownHistory = await api.history({ group: id, event: OF_GROUP, limit, alerts, join: "true" });
  const labels = (group ?? ownHistory.entries.find((entry) => entry.group)?.group)?.labels ?? {};
  const since = ownHistory.next === null ? undefined : ownHistory.entries.at(-1)?.at;
  const alike = await api.history(
    {
      event: OF_RECEIVERS,
      limit: Math.min(limit * OTHERS, ENTRIES_MAX),
      alerts,
      join: "true",
      ...(since && { since }),
    },
    { matchers: matchersOf(labels) },
  );
  // Another team's group may have the same labels, so only a shared alert makes a group part of the problem.
  const groupAlerts = [...(group?.worst ?? []), ...ownHistory.entries.flatMap((entry) => entry.alerts)];
  const fingerprints = new Set(groupAlerts.map(({ fingerprint }) => fingerprint));
  const sharing = alike.entries.filter((entry) =>
    entry.alerts.some(({ fingerprint }) => fingerprints.has(fingerprint)),
  );
  const ids = new Set([
    ...(group?.receivers.flatMap(({ groups }) => groups) ?? []),
    ...sharing.map((entry) => entry.group?.id),
  ]);
  ids.delete(id);
  const entries = [...alike.entries.filter((entry) => ids.has(entry.group?.id)), ...ownHistory.entries];
  entries.sort((left, right) => Date.parse(right.at) - Date.parse(left.at));
  return {
    entries,
    cluster: ownHistory.cluster,
    lacks: ownHistory.lacks ?? [],
    hasMore: ownHistory.next !== null || (ids.size > 0 && alike.next !== null),
  };
}

/**
 * When each receiver was and will be notified, by route and in sentences. The worst active alert stands for the group.
 * A receiver that does not get that alert is explained by one that it gets.
 *
 * @param {OpenGroup} group
 */
export async function explanationOf(group) {
  const alert = group.worst.find(({ status }) => status.state === "active") ?? group.worst[0];
  const explained = alert && (await api.explain(alert.labels));
  const ownRoutes = routesOf(explained);
  const unexplained = group.receivers.filter(({ name }) => !ownRoutes.some((to) => to.receiver.name === name));
  const otherRoutes = (await Promise.all(unexplained.map(({ groups }) => explainPart(groups[0], group)))).flat();
  const ofOthers = otherRoutes.flatMap(({ integrations }) => integrations.map(({ sentence }) => sentence));
  return {
    routes: [...ownRoutes, ...otherRoutes],
    sentences: [...new Set([...(explained?.sentences ?? []), ...ofOthers])].filter(Boolean),
  };
}

/**
 * A node that lacks the alert says what would happen to one, which tells nothing of what has.
 *
 * @param {api.Explained | undefined} explained
 */
function routesOf(explained) {
  return !explained || explained.state === "absent" ? [] : explained.groups;
}

/**
 * @param {string} id of another receiver's group
 * @param {OpenGroup} group of which it has some alerts
 */
async function explainPart(id, { commonLabels }) {
  const alert = (await api.group(id, 1, { matchers: matchersOf(commonLabels) }))?.worst[0];
  const explained = alert && (await api.explain(alert.labels));
  return routesOf(explained).filter((route) => route.id === id);
}
