/**
 * Knows who is signed in and what the rules allow them, so that the web UI offers nothing that the node would refuse.
 * Only the node enforces the rules. Until it has told them, everything is offered.
 */

import * as api from "./api.js";
import { sumOf } from "./labels.js";
import { fromSilence, matchersFor, writeMatcher } from "./matchers.js";
import { recall, remember } from "./memory.js";

/** @typedef {import("./matchers.js").Matcher} Matcher */
/**
 * What the user may do with a row. Of a fold with the alerts of several teams, `own` counts those of the user.
 *
 * @typedef {{ silence: boolean, acknowledge: boolean, takeBack: boolean, isAll: boolean, own?: api.Counts }} Allowed
 */

/** Alertmanager's web UI uses the same key, so nobody has to type their name again. */
const TYPED_NAME = "defaultCreator";
const REMINDER = "SilenceEndsSoon";
/** Each reminder takes a request. A group with this many may have one of the user among the rest. */
const REMINDERS_ASKED = 20;

/** @type {import("./api.js").User | undefined} */
let currentUser;
let [askedTurn, answeredTurn] = [0, 0];
let onChange = () => {};

/** This ends with the node's first answer. If there is none, the header says why. */
export const firstAnswer = learn();

/** Ask the node. Without an answer, what is known stays. */
export async function learn() {
  const turn = ++askedTurn;
  const answer = await api.user().catch(() => undefined);
  if (answer && turn > answeredTurn) {
    const before = rulesAsText();
    currentUser = answer;
    answeredTurn = turn;
    if (rulesAsText() !== before) {
      onChange();
    }
  }
}

/** A text that differs whenever the web UI has to offer something else. */
export function rulesAsText() {
  return hasRules() ? JSON.stringify(currentUser) : "";
}

/** @param {() => void} listener called when the rules, their user or the typed name have changed */
export function follow(listener) {
  onChange = listener;
}

export function hasRules() {
  return Boolean(currentUser?.hasRules);
}

/** The name is empty if nobody is signed in. */
export function name() {
  return currentUser?.name ?? "";
}

/** The name that the person has given in this browser, or an empty text. */
export function typedName() {
  return recall(TYPED_NAME);
}

/** @param {string} typed */
export function rememberName(typed) {
  remember(TYPED_NAME, typed);
  onChange();
}

export function signOutUrl() {
  return currentUser?.signOutURL;
}

/** @param {"silence" | "name_author"} permission */
export function may(permission) {
  return !currentUser?.hasRules || currentUser.may.includes(permission);
}

/** The author of the user's changes, or an empty text if they have to give a name. */
export function author() {
  const defaultAuthor = may("name_author") ? "" : "anonymous";
  return name() || defaultAuthor;
}

/** The user may silence what has all matchers of one of these. An empty one stands for everything. */
export function scopes() {
  if (!may("silence")) {
    return [];
  }
  const labelSets = currentUser?.only.length ? currentUser.only : [{}];
  return labelSets.map(matchersFor);
}

/** The scopes of the user's teams; none if the rules do not limit the user to any. */
export function teams() {
  return scopes().every((scope) => scope.length > 0) ? scopes() : [];
}

/** @param {Matcher[][]} [namedScopes] */
export function areTeams(namedScopes = []) {
  return writeScopes(namedScopes) === writeScopes(teams());
}

/**
 * @param {Matcher[]} matchers
 * @param {Matcher[]} scope
 */
export function hasScope(matchers, scope) {
  return scope.every((needed) => matchers.map(writeMatcher).includes(writeMatcher(needed)));
}

/** @param {Matcher[]} matchers of a silence, or for the labels of an alert */
export function maySilence(matchers) {
  return scopes().some((scope) => hasScope(matchers, scope));
}

/** @param {import("./api.js").Silence} silence */
export function mayChange({ matchers }) {
  return maySilence(matchers.map(fromSilence));
}

/**
 * The scopes that these matchers do not rule out. Only the node can judge a regular expression.
 *
 * @param {Matcher[]} matchers
 */
export function scopesFor(matchers) {
  return scopes().filter((scope) => !matchers.some((matcher) => rulesOut(matcher, scope)));
}

/**
 * @param {Matcher} matcher
 * @param {Matcher[]} scope
 */
export function rulesOut({ name, op, value }, scope) {
  // The scope team="a" is ruled out by team!="a", and by team="b".
  return scope.some((needed) => needed.name === name && op === (needed.value === value ? "!=" : "="));
}

/**
 * What to offer for a group, as far as its summary tells. Where its alerts differ, some may be the user's.
 *
 * @param {import("./api.js").Group} group
 * @returns {Allowed}
 */
export function allowedBySummary({ labels, commonLabels, alerts, allowed }) {
  if (allowed) {
    return allowed;
  }
  const common = matchersFor({ ...labels, ...commonLabels });
  const isAll = maySilence(common);
  const isAny = isAll || (sumOf(alerts) > 1 && scopesFor(common).length > 0);
  // The labels of a reminder do not say whose silence it is for.
  if (commonLabels.alertname === REMINDER && may("silence")) {
    return { silence: isAll, acknowledge: true, takeBack: true, isAll };
  }
  return { silence: isAny, acknowledge: isAny, takeBack: isAll, isAll };
}

/**
 * What to offer for a group. Where its summary does not tell, the node is asked for the alerts of each scope.
 *
 * @param {import("./api.js").Group} group
 * @returns {Promise<Allowed>}
 */
export async function allowedByAlerts(group) {
  if (isOfReminders(group)) {
    return allowedByReminded(group);
  }
  if (!isOfSeveralTeams(group)) {
    return allowedBySummary(group);
  }
  return allowedByParts(await Promise.all(scopes().map((matchers) => api.group(group.id, 1, { matchers }))));
}

/**
 * A page of the summary in which the groups of several teams say what to offer. That takes a request for each scope.
 *
 * @param {import("./api.js").AlertSelection} selection
 * @param {api.Page} page
 */
export async function summaryWithAllowed(selection, page) {
  const summary = await api.summary(selection, page);
  const groups = summary.groups.filter(({ fold }) => !fold);
  const mixed = groups.filter(isOfSeveralTeams);
  const ask = (/** @type {Matcher[]} */ scope) =>
    api.summary({ ...selection, matchers: [...(selection.matchers ?? []), ...scope] }, { ...page, mayFold: false });
  const ofScopes = mixed.length > 0 ? await Promise.all(scopes().map(ask)) : [];
  for (const group of mixed) {
    const parts = ofScopes.map(({ groups }) => groups.find(({ id }) => id === group.id));
    // The user's part of a group may be on a later page.
    if (parts.every((part, index) => part || ofScopes[index].next === null)) {
      group.allowed = allowedByParts(parts);
    }
  }
  const reminders = groups.filter(isOfReminders);
  await Promise.all(reminders.map(async (group) => Object.assign(group, { allowed: await allowedByReminded(group) })));
  return summary;
}

/** @param {import("./api.js").Group} group */
function isOfReminders(group) {
  return group.commonLabels.alertname === REMINDER && may("silence") && !allowedBySummary(group).isAll;
}

/**
 * A reminder belongs to whoever may change its silence.
 *
 * @param {import("./api.js").Group} group
 * @returns {Promise<Allowed>}
 */
async function allowedByReminded(group) {
  const reminders = (await api.group(group.id, REMINDERS_ASKED))?.worst ?? [];
  const areOwn = await Promise.all(
    reminders.map(({ labels }) => api.silence(labels.silence_id).then(mayChange, () => false)),
  );
  const hasOwn = areOwn.includes(true) || reminders.length === REMINDERS_ASKED;
  return { silence: false, acknowledge: hasOwn, takeBack: hasOwn, isAll: false };
}

/** @param {import("./api.js").Group} group */
export function isOfSeveralTeams(group) {
  const { isAll, silence } = allowedBySummary(group);
  return silence && !isAll;
}

/** @param {(import("./api.js").Group | undefined)[]} parts of a group, one for each scope */
function allowedByParts(parts) {
  return {
    silence: parts.some(Boolean),
    acknowledge: parts.some((part) => part?.alerts.active),
    takeBack: parts.some((part) => part?.acknowledgement),
    isAll: false,
  };
}

/** @param {Matcher[][]} [namedScopes] */
export function writeScopes(namedScopes = scopes()) {
  return namedScopes.map((scope) => scope.map(writeMatcher).join(" and ")).join(" or ");
}

/** A sentence that says why a button is missing. */
export function limits(action = "acknowledge and silence only alerts") {
  if (may("silence")) {
    return `You may ${action} with ${writeScopes()}.`;
  }
  return name() ? "You may read, but not acknowledge or silence." : "Sign in to acknowledge or silence.";
}

/** Say why a key does nothing. The first view must not wait for the module of the notices. */
export function noticeLimits() {
  import("./notices.js").then(
    ({ notice }) => notice(limits()),
    () => {}, // The header says that the node does not answer.
  );
}
