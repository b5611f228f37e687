/**
 * Lists the alerts of some teams, and counts those of the others. A scope is the matchers of one team.
 */

import * as api from "../common/api.js";
import { sumOf } from "../common/labels.js";
import { matchersFor } from "../common/matchers.js";
import * as user from "../common/user.js";
import { bySeverity, byUrgency } from "./urgency.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {api.Group & { scope?: Matcher[] }} Part of a group; the scope selects it if other teams have the rest */
/** @typedef {api.Summary & { ofAll?: api.Summary["total"], scope?: Matcher[] }} TeamSummary */

/**
 * The rows and numbers of these teams, with the numbers of all. Its scope is one filter for them, if there is one.
 *
 * @param {Matcher[][]} scopes
 * @param {api.AlertSelection} selection
 * @param {api.Page} page
 * @returns {Promise<TeamSummary>}
 */
export async function summary(scopes, selection, page) {
  const filters = filtersFor(scopes);
  const [ofAllTeams, ...answers] = await Promise.all([
    api.summary(selection, page),
    ...filters.map((filter) =>
      user.summaryWithAllowed({ ...selection, matchers: [...(selection.matchers ?? []), ...filter] }, page),
    ),
  ]);
  const wholes = new Map(ofAllTeams.groups.map((group) => [group.id, group]));
  const parts = answers.flatMap(({ groups }, index) =>
    // Each filter keeps its own fold, as one request could not act on the folds of two.
    groups.map((group) =>
      group.fold
        ? withScope({ ...group, id: `${group.id}-${index}` }, filters[index])
        : withScope(group, filters[index], wholes.get(group.id)),
    ),
  );
  if (answers.length === 1) {
    return { ...answers[0], groups: parts, ofAll: ofAllTeams.total, scope: filters[0] };
  }
  // No filter selects just the parts that several answers have of one group, so its row is of the whole.
  const groups = await Promise.all(
    [...new Set(parts.map(({ id }) => id))].map(async (id) => {
      const [part, secondPart] = parts.filter((group) => group.id === id);
      const whole = secondPart && (wholes.get(id) ?? (await api.group(id, 1, selection)));
      return whole ? { ...whole, allowed: await user.allowedByAlerts(whole) } : part;
    }),
  );
  const total = sumOfTotals(answers.map((answer) => answer.total));
  total.groups -= parts.length - groups.length;
  total.rows -= parts.length - groups.length;
  const next = answers.find((answer) => answer.next)?.next ?? null;
  groups.sort((first, second) => byUrgency(first, second) || Date.parse(second.startsAt) - Date.parse(first.startsAt));
  return { groups: groups.slice(0, next ? page.limit : undefined), next, total, ofAll: ofAllTeams.total };
}

/**
 * Have each fold of several teams say how many of its alerts are the user's, which is the number on its button.
 *
 * @param {Part[]} groups
 * @param {api.AlertSelection} selection of their list
 */
export async function countOwnInFolds(groups, selection) {
  const mixed = groups.filter((group) => group.fold && user.isOfSeveralTeams(group));
  await Promise.all(
    mixed.map(async (group) => {
      const matchers = [...(selection.matchers ?? []), ...(group.scope ?? []), ...matchersFor(group.labels)];
      const { alerts: own } = await ownPart({ ...selection, matchers });
      const [acknowledge, takeBack] = [own.active > 0, own.acknowledged > 0];
      group.allowed = { silence: sumOf(own) > 0, acknowledge, takeBack, isAll: false, own };
    }),
  );
}

/**
 * How many of the selected alerts the user may act on, and the worst row of these.
 *
 * @param {api.AlertSelection} selection
 */
export async function ownPart(selection) {
  const { matchers = [] } = selection;
  const filters = user.maySilence(matchers) || user.teams().length === 0 ? [[]] : filtersFor(user.teams());
  const answers = await Promise.all(
    filters.map((filter) => api.summary({ ...selection, matchers: [...matchers, ...filter] }, { limit: 1 })),
  );
  const [worst] = answers.flatMap(({ groups }) => groups).sort(byUrgency);
  return { alerts: sumOfCounts(answers.map(({ total }) => total)), worst };
}

/**
 * The buttons of a row must act on no more alerts than it counts.
 *
 * @param {api.Group} part
 * @param {Matcher[]} filter that has selected it
 * @param {api.Group} [whole]
 * @returns {Part}
 */
function withScope(part, filter, whole) {
  const scope = filter.flatMap((matcher) => {
    const value = part.commonLabels[matcher.name];
    return value ? matchersFor({ [matcher.name]: value }) : matcher;
  });
  const isWholeGroup = whole && !whole.without && sumOf(whole.alerts) === sumOf(part.alerts);
  return isWholeGroup ? part : { ...part, scope };
}

/**
 * Filters of which each alert of these teams passes exactly one. Teams that differ in one label need only one.
 *
 * @param {Matcher[][]} scopes
 */
function filtersFor(scopes) {
  const common = scopes[0].filter((matcher) => scopes.every((scope) => user.hasScope(scope, [matcher])));
  const rests = scopes.map((scope) => scope.filter((matcher) => !user.hasScope(common, [matcher])));
  if (rests.every((rest) => rest.length === 1 && rest[0].name === rests[0][0].name)) {
    return [[...common, ...matchersFor({ [rests[0][0].name]: rests.map(([{ value }]) => value) })]];
  }
  return scopes.flatMap((scope, index) =>
    scopes.slice(0, index).reduce((filters, earlier) => filters.flatMap((filter) => without(filter, earlier)), [scope]),
  );
}

/**
 * Filters for the alerts that pass a filter and are not in a scope.
 *
 * @param {Matcher[]} filter
 * @param {Matcher[]} scope
 * @returns {Matcher[][]}
 */
function without(filter, scope) {
  if (filter.some((matcher) => user.rulesOut(matcher, scope))) {
    return [filter];
  }
  const undecidedMatchers = scope.filter((matcher) => !user.hasScope(filter, [matcher]));
  return undecidedMatchers.map((matcher, index) => [
    ...filter,
    ...undecidedMatchers.slice(0, index),
    { ...matcher, op: "!=" },
  ]);
}

/** @param {api.Summary["total"][]} totals */
function sumOfTotals(totals) {
  const entries = totals.flatMap(({ severities }) => severities);
  return {
    groups: totals.reduce((sum, { groups }) => sum + groups, 0),
    rows: totals.reduce((sum, { groups, rows = groups }) => sum + rows, 0),
    heartbeats: totals.reduce((sum, { heartbeats = 0 }) => sum + heartbeats, 0),
    unprocessed: totals[0].unprocessed,
    omitted: totals.reduce((sum, { omitted = 0 }) => sum + omitted, 0),
    isCut: totals.some(({ isCut }) => isCut),
    alerts: sumOfCounts(totals),
    severities: [...new Set(entries.map(({ severity }) => severity))].sort(bySeverity).map((severity) => ({
      severity,
      alerts: sumOfCounts(entries.filter((entry) => entry.severity === severity)),
    })),
  };
}

/** @param {{ alerts: api.Counts }[]} entries */
function sumOfCounts(entries) {
  const sums = { active: 0, acknowledged: 0, silenced: 0, inhibited: 0, muted: 0 };
  for (const [state, count] of entries.flatMap(({ alerts }) => Object.entries(alerts))) {
    sums[/** @type {api.State} */ (state)] += count;
  }
  return sums;
}
