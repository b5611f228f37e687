/**
 * The requests that several views make, and the types of their answers.
 */

import { ask, Failed, ownUpdate, Unreached } from "./request.js";
import { nowMs } from "./clock.js";
import { matchersFor, writeMatcher } from "./matchers.js";
import { shownZone } from "./times.js";

/** @typedef {import("./matchers.js").Matcher} Matcher */
/** @typedef {{ active: number, silenced: number, inhibited: number, muted: number, acknowledged?: number }} Counts */
/** @typedef {keyof Counts} State */
/** @typedef {Record<string, string>} Texts labels or annotations */
/**
 * What one receiver has got of the active and acknowledged alerts of a row.
 *
 * @typedef {object} Receiver
 * @property {string} name
 * @property {string[]} groups the ids of up to ten of its groups that have these alerts
 * @property {string} [notifiedAt] the time of its last notification with any of them
 * @property {boolean} [notifiedEarlier] whether it got an alert, as before a gap, at an unknown time
 * @property {number} [unknown]
 * @property {number} [lacks] how many active alerts it has not got
 * @property {Record<string, number>} [unsent] by integration, how many acknowledged alerts it has not got
 * @property {{ integration: string, reason: string }[]} [undelivered]
 * @property {string[]} [queued] the integrations whose message waits for a rate limit
 * @property {{ name: string, notifiedAt: string }} [fallback] who was notified in its place
 * @property {string} [minAge] it is one to escalate to; with notifiedAt, the row has escalated
 * @property {string} [escalatesAt] unless somebody acknowledges
 * @property {string[]} [mutedBy] the time intervals that keep it from being notified now
 */
/**
 * A fold is one row for the many groups of a storm. It stands for exactly those alerts of its list that have its
 * `labels`, which are an alertname and a severity. Its id is not that of a group, and its numbers count groups.
 *
 * @typedef {Record<"groups" | "notified" | "queued" | "acknowledged" | "undelivered" | "escalated" | "waiting" | "quiet" | "unrouted", number>
 *   & { failures: { integration: string, reason: string }[], differing: Differing[], unsent: Record<string, number> }
 *   & { receivers: FoldReceiver[], acknowledgedBy: string[], acknowledgedUntil?: string }
 *   & { silencedBy: string[], silencedUntil?: string }} Fold
 */
/**
 * @typedef {Partial<Record<"notified" | "queued" | "undelivered" | "waiting" | "muted" | "toEscalate" | "atFallback", number>>
 *   & { name: string, fallback?: string }} FoldReceiver
 */
/** @typedef {{ name: string, distinct: number, values: { value: string, alerts: number }[] }} Differing */
/**
 * @typedef {object} Group
 * @property {string} id
 * @property {Texts} labels
 * @property {{ name: string }} receiver
 * @property {Counts} alerts
 * @property {string} severity
 * @property {string} startsAt
 * @property {Texts} commonLabels
 * @property {Texts} commonAnnotations
 * @property {{ labels: Texts, annotations: Texts }} oldest
 * @property {{ name: string, values: string[] }} [varying]
 * @property {"undelivered" | "escalated" | "unacknowledged" | "acknowledged" | "quiet"} stage
 * @property {string[]} [without] the routes whose rows have the other alerts of its group
 * @property {Record<string, string[]>} [routedBy] its values of the labels that those routes ask for, or else its own route
 * @property {Receiver[]} receivers of its alerts, in the order of the routes, without those that have no integrations
 * @property {{ silenceID: string, comment: string, createdBy: string, since: string, endsAt: string, authors?: string[], silenceIDs?: string[], lastComment?: { by: string, text: string } }} [acknowledgement]
 * @property {Fold} [fold] if the row stands for many groups
 * @property {import("./user.js").Allowed} [allowed] the web UI adds this where it has asked for the alerts of the user
 */
/**
 * A group with its worst alerts, and how many alerts each silence mutes, or each alert that inhibits others.
 * With `isCut` it has fewer than were asked for, because the node is short of memory.
 *
 * @typedef {Group & { worst: Alert[], silencedBy: Record<string, number>, inhibitedBy: Record<string, number>, isCut?: boolean }} OpenGroup
 */
/**
 * @typedef {object} Summary
 * @property {Group[]} groups
 * @property {string | null} next
 * @property {{ groups: number, rows?: number, alerts: Counts, severities: { severity: string, alerts: Counts }[], unprocessed?: number, heartbeats?: number, omitted?: number, isCut?: boolean }} total
 */
/**
 * @typedef {object} Alert
 * @property {string} fingerprint
 * @property {Texts} labels
 * @property {Texts} annotations
 * @property {string} startsAt
 * @property {string} endsAt
 * @property {string} generatorURL
 * @property {{ name: string }[]} receivers
 * @property {{ state: string, silencedBy: string[], inhibitedBy: string[], mutedBy: string[] }} status
 */
/**
 * @typedef {object} Silence
 * @property {string} [id]
 * @property {{ name: string, value: string, isRegex: boolean, isEqual?: boolean }[]} matchers
 * @property {string} startsAt
 * @property {string} endsAt
 * @property {string} createdBy
 * @property {string} comment
 * @property {Texts} [annotations]
 * @property {{ state: string }} [status]
 * @property {string} [updatedAt]
 */
/** @typedef {{ node: string, reason: string, retired?: boolean }} Unasked */
/** @typedef {{ node: string, asked: string[], unasked: Unasked[] }} Coverage */
/** @typedef {{ from: string, to: string, reason: string }} Gap a time of which no node has a record */
/** @typedef {{ kind: "beginning" | "gap" | "failures", from: string | null, to: string, sentence: string }} Lack */
/** @typedef {{ fingerprint: string, labels: Texts, state: string, sentences: string[], groups: ExplainedGroup[] }} Explained */
/**
 * @typedef {object} ExplainedGroup
 * @property {string | null} id
 * @property {{ name: string }} receiver
 * @property {string | null} nextFlush
 * @property {string | null} [foreseenUntil] when the forecast has stopped
 * @property {string | null} [minAge]
 * @property {{ receiver: { name: string }, dueAt: string | null } | null} [fallback]
 * @property {ExplainedIntegration[]} integrations
 */
/**
 * @typedef {object} ExplainedIntegration
 * @property {string} name
 * @property {number} index
 * @property {string} sentence
 * @property {{ at: string | null, state: string, cut?: boolean, warning?: string } | null} lastTold
 * @property {string | null} [notKnown] why there may have been a notification that is not recorded
 * @property {{ at: string, earliest: string, state: string } | null} nextTold
 * @property {Attempt | null} attempt
 * @property {Attempt[]} [otherAttempts] of other nodes
 */
/** @typedef {{ error: string, next: string | null }} Attempt the last one of a notification that has not arrived */
/**
 * @typedef {object} IntegrationHealth
 * @property {string} name
 * @property {number} index
 * @property {string} [failingSince]
 * @property {string | null} lastNotifyAttempt
 * @property {string} lastNotifyAttemptError
 * @property {boolean} [throttled]
 */
/**
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} at
 * @property {string} event
 * @property {number} total
 * @property {{ labels: Texts, fingerprint: string, startsAt?: string }[]} alerts
 * @property {{ id: string, labels: Texts, receiver: { name: string } }} [group] whom a notification was about
 * @property {{ name: string, index: number }} [integration]
 * @property {{ name: string }} [receiver] whom a notice was for
 * @property {{ headline: string, lines: string[], more: number }} [notice]
 * @property {number} [firing]
 * @property {number} [resolved]
 * @property {string} [reason]
 * @property {string} [error]
 * @property {string} [warning] what did not work of a notification that was delivered
 * @property {boolean} [triesAgain]
 * @property {boolean} [mayHaveArrived]
 * @property {boolean} [onlyChanges]
 * @property {boolean} [over]
 * @property {number} [waitedSeconds]
 * @property {"sender" | "expiry"} [endedBy]
 * @property {number} [attempts]
 * @property {{ since: string, mayBeOlder: boolean, count: number, nodes: string[] }} [run] the entries that it stands for
 * @property {string | null} [node] that acted
 * @property {boolean} [fromLog]
 * @property {string} [fallbackFor] in whose place the receiver was tried or notified, unless the reason says that
 * @property {string} [member] that was lost or has joined
 * @property {{ from: string | null, to: string } | null} [missing] the gap in the history of a node
 * @property {string} [sentence] on that gap
 * @property {boolean} [changed]
 * @property {string} [user] who changed a silence, or reloaded
 * @property {boolean} [automatic] whether the node changed the silence by itself
 * @property {{ id: string, state: string, createdBy: string, endsAt: string, matchers: string[], acknowledgedAt?: string }} [silence]
 * @property {{ silence?: string, createdBy?: string, comment?: string, acknowledgedAt?: string, labels?: Texts, timeIntervals?: string[] }} [by]
 */
/**
 * @typedef {object} AlertSelection
 * @property {boolean} [isFold] whether it stands for a fold, which has no id
 * @property {Matcher[]} [matchers]
 * @property {string[]} [words]
 * @property {string} [receiver]
 * @property {Partial<Record<string, boolean>>} [shown]
 * @property {string[]} [without] of a row that is acknowledged or taken back
 * @property {State[]} [states] of which a group of the summary must have an alert
 */

/**
 * @typedef {object} Page of the summary
 * @property {number} [limit]
 * @property {boolean} [isLive] when the node has reported a change: all browsers then get the same answer
 * @property {boolean} [mayFold] whether a row may be a fold
 */

export { Failed, Unreached };

/** The statuses for the id of no silence, and for what cannot be one. */
const UNKNOWN = new Set([404, 422]);
const BAD_REQUEST = 400;
const LONG = 500;
const SEEN_MAX = 64;

/**
 * @param {AlertSelection} selection
 * @param {Record<string, string | number | string[]>} [extraParameters]
 */
export function query({ matchers = [], words = [], receiver = "", shown = {}, states = [] }, extraParameters = {}) {
  const parameters = new URLSearchParams();
  for (const matcher of matchers) {
    parameters.append("filter", writeMatcher(matcher));
  }
  for (const word of words) {
    parameters.append("search", word);
  }
  if (receiver) {
    parameters.set("receiver", receiver);
  }
  for (const [state, isShown] of Object.entries(shown)) {
    parameters.set(state, String(isShown));
  }
  for (const [name, values] of Object.entries({ state: states, ...extraParameters })) {
    for (const value of [values].flat()) {
      parameters.append(name, String(value));
    }
  }
  return parameters.toString();
}

/**
 * A page of the summary of groups, the worst first.
 *
 * @param {AlertSelection} selection
 * @param {Page} [page]
 * @returns {Promise<Summary>}
 */
export function summary(selection, { limit = 50, isLive = false, mayFold = false } = {}) {
  return problems(query(selection, { limit, ...(mayFold && { fold: "true" }), ...(isLive && { live: "true" }) }));
}

/**
 * The values of a label that have the worst of the selected alerts. A higher urgency is worse.
 *
 * @param {AlertSelection} selection
 * @param {string} name
 * @returns {Promise<{ value: string, alerts: number, urgency: number }[]>}
 */
export async function worstValues(selection, name) {
  return (await problems(query(selection, { limit: 1, by: name }))).total.values ?? [];
}

/** @param {string} parameters */
function problems(parameters) {
  return ask(`alerts/groups/summary?incidents=true&${parameters}`);
}

/**
 * The worst groups, each with some of its alerts: up to ten groups with a hundred alerts, or one with a thousand.
 *
 * @param {AlertSelection} selection
 * @param {{ limit: number, alerts: number, id?: string, isLive?: boolean }} page
 * @returns {Promise<{ groups: OpenGroup[], next: string | null, total: Summary["total"] }>}
 */
export function openGroups(selection, { limit, alerts, id, isLive }) {
  const extraParameters = { ...(id && { id }), limit, alerts, ...(isLive && { live: "true" }) };
  return problems(query(selection, extraParameters));
}

/**
 * The group with an id and its worst alerts; nothing if none of its alerts is selected, or none is left.
 *
 * @param {string} id
 * @param {number} alerts how many, up to a thousand
 * @param {AlertSelection & { isLive?: boolean }} [selection]
 * @returns {Promise<OpenGroup | undefined>}
 */
export async function group(id, alerts, { isLive, ...selection } = {}) {
  const { groups, total } = await openGroups(selection, { id, limit: 1, alerts, isLive });
  return total.isCut ? { ...groups[0], isCut: true } : groups[0];
}

/**
 * @param {AlertSelection} selection
 * @returns {Promise<Alert[]>}
 */
export function alerts(selection) {
  return ask(`alerts?${query(selection)}`);
}

/**
 * The labels whose name or value contains a text, or the values of one label: those of the most alerts.
 *
 * @param {{ part?: string, name?: string, matchers?: Matcher[], words?: string[], group?: string, limit?: number, shown?: AlertSelection["shown"] }}
 *   selection matchers, words and the id of a group select the alerts
 * @returns {Promise<{ names: { name: string, alerts: number, values: number }[], labels: { name: string, value: string, alerts: number }[] }>}
 */
export function labels({ part = "", name = "", matchers, words, group, limit, shown }) {
  const extraParameters = { part, ...(name && { name }), ...(group && { id: group }), ...(limit && { limit }) };
  return ask(`alerts/labels?${query({ matchers, words, shown }, extraParameters)}`);
}

/**
 * Whether any alert, muted or not, has these labels.
 *
 * @param {Matcher[]} matchers
 */
export async function hasAlert(matchers) {
  return (await labels({ matchers, limit: 1 })).names.length > 0;
}

/**
 * Why the node cannot search for something, or an empty text if it can. Only the node can judge an expression.
 *
 * @param {AlertSelection} selection
 * @returns {Promise<string>}
 */
export function searchProblem({ matchers, words }) {
  return labels({ matchers, words, limit: 1 }).then(
    () => "",
    (error) => `Nothing is searched: ${error.message}`,
  );
}

/**
 * Whether the node finds fault with a request, so that asking again would not help.
 *
 * @param {unknown} error
 */
export function isBadRequest(error) {
  return error instanceof Failed && error.status === BAD_REQUEST;
}

/**
 * The number of alerts that each silence matches, by its id: of all alerts, or of those selected.
 *
 * @param {AlertSelection} [selection]
 * @returns {Promise<Record<string, number>>}
 */
export function silenced(selection = {}) {
  return ask(`alerts/silenced?${query(selection)}`);
}

/** @returns {Promise<Silence[]>} */
export function silences() {
  return ask("silences");
}

/**
 * @param {string} id
 * @returns {Promise<Silence>}
 */
export async function silence(id) {
  try {
    return await ask(`silence/${encodeURIComponent(id)}`);
  } catch (error) {
    if (error instanceof Failed && UNKNOWN.has(error.status)) {
      throw new Failed("There is no such silence. Silences are deleted some days after their end.", error.status);
    }
    throw error;
  }
}

/** @typedef {Pick<Silence, "id" | "updatedAt" | "status">} Version */

/**
 * The header with which the node makes a change only if these silences are still as the person saw them.
 *
 * @param {Version[]} [seen]
 * @returns {Texts}
 */
function ifAsSeen(seen) {
  const versions = seen
    ?.slice(0, SEEN_MAX)
    .map(({ id, updatedAt, status }) =>
      [id, updatedAt && `@${Date.parse(updatedAt)}000000`, status && `/${status.state}`].join(""),
    );
  return versions ? { "Amfast-Seen": versions.join() || "none" } : {};
}

/**
 * The version that this tab has just given a silence, which its Undo has to find.
 *
 * @param {string | undefined} id
 * @returns {Version}
 */
export function ownVersion(id) {
  return { id, updatedAt: ownUpdate(id) };
}

/**
 * Make a silence, or change the one with its id. Gives the id that it has then.
 *
 * @param {Partial<Silence>} silence a recurring silence needs no times
 * @param {Version[]} [seen] with this, the node also refuses a new silence that doubles another, unless that is among these
 * @returns {Promise<string>}
 */
export async function setSilence(silence, seen) {
  const headers = { "Content-Type": "application/json", ...ifAsSeen(seen) };
  return (await ask("silences", { method: "POST", headers, body: JSON.stringify(silence) })).silenceID;
}

/**
 * @param {string} id
 * @param {Version[]} [seen]
 */
export function expire(id, seen) {
  return ask(`silence/${encodeURIComponent(id)}`, { method: "DELETE", headers: ifAsSeen(seen) });
}

/**
 * @typedef {object} RecurringSilence
 * @property {string} id
 * @property {string} silenceID of its running or next window
 * @property {boolean} [hasEnded] it was ended after its running window
 * @property {string[]} matchers
 * @property {string} createdBy
 * @property {string} comment
 * @property {string} repeat
 * @property {string} until
 * @property {{ silenceID: string, matchers: string[], comment: string }} [later] what all have that have not begun
 * @property {PlannedWindow[]} windows
 * @property {PlannedWindow[]} [skipped]
 */

/** @typedef {{ day: string, startsAt: string, endsAt: string, isMoved?: boolean }} PlannedWindow */
/** @typedef {PlannedWindow & { silenceID: string }} StoredWindow */
/** @typedef {{ window: StoredWindow, next?: StoredWindow, singleID?: string }} WindowChange */

/**
 * @param {number} windows how many of each recurring silence, up to 62
 * @returns {Promise<RecurringSilence[]>}
 */
export function recurringSilences(windows) {
  return ask(`series?windows=${windows}`);
}

/**
 * The recurring silence that has or had a window with this id, if it still mutes.
 *
 * @param {string} id
 */
export async function recurringWith(id) {
  /** @type {RecurringSilence[]} */
  const listed = await ask(`series?id=${encodeURIComponent(id)}`);
  return listed.at(0);
}

/**
 * Finish the running window of a recurring silence, or change one that has not begun.
 *
 * @param {"finish" | "skip" | "unskip" | "move"} action
 * @param {string} id any id of the recurring silence
 * @param {Version[]} [seen]
 * @param {Partial<PlannedWindow>} [window] its day, unless it is the next one, and the times to which it moves
 * @returns {Promise<WindowChange>}
 */
export function changeWindow(action, id, seen, window) {
  const headers = { "Content-Type": "application/json", ...ifAsSeen(seen) };
  return ask(`series/${action}`, { method: "POST", headers, body: JSON.stringify({ id, ...window }) });
}

/**
 * @typedef {object} Acknowledged
 * @property {string} silenceID
 * @property {string} endsAt
 * @property {number} alerts
 * @property {Record<string, number>} leftOut
 * @property {string[]} [heartbeats] the names of those that were left out
 * @property {number} [recovered] how many of the alerts do not fire at the moment
 * @property {number} [notAllowed] how many alerts were left out because the rules give them to other people
 * @property {string[]} [stillRinging] the services that have got an alert, and learn of no acknowledgement
 * @property {{ alerts: number, receivers: string[] }} notNotified
 * @property {string[]} replaces the other people whose acknowledgements it has replaced
 */

/**
 * Acknowledge those of the selected alerts that nothing mutes.
 *
 * @param {string} id of their group; empty for a fold, or if the group is not known
 * @param {AlertSelection} selection
 * @param {string} createdBy
 * @param {boolean} isConfirmed whether heartbeats are meant too
 * @returns {Promise<Acknowledged[]>}
 */
export function acknowledge(id, selection, createdBy, isConfirmed) {
  // A group's alerts that have just recovered belong to its problem. Those of a fold are mostly in groups that are gone.
  const inGaps = { [selection.isFold ? "onlyFiring" : "recovered"]: "true" };
  const extraParameters = { silenced: "false", inhibited: "false", ...inGaps, confirm: String(isConfirmed) };
  const parameters = queryOfRow(id, selection, extraParameters);
  const headers = { "Content-Type": "application/json" };
  return ask(`acknowledgements?${parameters}`, { method: "POST", headers, body: JSON.stringify({ createdBy }) });
}

/**
 * @param {string} id of a group; empty for a fold
 * @param {AlertSelection} selection of its alerts
 * @param {string} by the name of who does it, which may be empty
 * @param {Version[]} [seen]
 * @returns {Promise<{ createdBy: string, restores?: string[], notAllowed?: number }[]>} the ended silences
 */
export function unacknowledge(id, selection, by, seen) {
  return ask(`acknowledgements?${queryOfRow(id, selection, { by })}`, { method: "DELETE", headers: ifAsSeen(seen) });
}

/**
 * The id of a group names its route, so only a fold needs the receiver of its list.
 *
 * @param {string} id
 * @param {AlertSelection} selection
 * @param {Texts} extraParameters
 */
function queryOfRow(id, { matchers, words, receiver, isFold, without = [] }, extraParameters) {
  if (!isFold) {
    return query({ matchers, words }, { id, without, ...extraParameters });
  }
  return query({ matchers, words, receiver }, extraParameters);
}

/**
 * The time that a typed text names, or a sentence on why it names none or several.
 *
 * @param {string} text
 * @param {"future" | "length"} tense `length` is for a field that takes durations, where `1:30` is ambiguous
 * @param {Date} [from] from when a duration counts
 * @returns {Promise<Date | string>}
 */
export async function readTime(text, tense, from = new Date(nowMs())) {
  const times = { now: new Date(nowMs()).toISOString(), from: from.toISOString() };
  const parameters = query({}, { text: text.trim().slice(0, LONG), tense, zone: shownZone(), ...times });
  const { time, problem } = await ask(`time?${parameters}`).catch((error) => {
    throw new Failed(`The time cannot be read. ${error.message}`);
  });
  return time ? new Date(time) : `${problem}.`;
}

/** @typedef {{ name?: string, signOutURL?: string, hasRules: boolean, may: string[], only: Texts[] }} User */

/** @returns {Promise<User>} */
export function user() {
  return ask("user");
}

/** Have the browser ask for a password. It does so only after a refusal, and an empty silence changes nothing. */
export async function askForPassword() {
  await setSilence({}).catch(() => {});
}

/** @returns {Promise<any>} */
export function status() {
  return ask("status");
}

/** @typedef {{ kind: string, members: string[], text: string }} Finding */
/**
 * @typedef {object} Report of a member
 * @property {number} configHash
 * @property {{ receiver: string, integration: string, error: string }[]} failingIntegrations
 * @property {Record<string, string>} notSharingWith why it gets no alerts from these members
 * @property {number} peerWaitSeconds
 * @property {string} version
 */
/** @typedef {{ name: string, address: string, position: number, answer: string, report: Report | null }} Member */
/**
 * @typedef {object} HealthCheckResult
 * @property {string} name of the node that answers
 * @property {string} [time]
 * @property {string} title of the installation
 * @property {Member[]} members
 * @property {{ name: string, address: string, state: string, since: string, missing: boolean }[]} absent
 * @property {Finding[]} problems
 * @property {Finding[]} unknown
 * @property {Finding[]} [warnings]
 */

/** @returns {Promise<HealthCheckResult>} */
export function healthCheck() {
  return ask("cluster?recent=true");
}

/**
 * @typedef {object} Route
 * @property {string} receiver
 * @property {string[]} matchers
 * @property {string[]} groupBy
 * @property {boolean} continue
 * @property {boolean} takes whether it takes the alert that was asked about
 * @property {Route[]} routes
 */

/**
 * The routes, and which of them take an alert with these labels.
 *
 * @param {Matcher[]} labels
 * @returns {Promise<Route>}
 */
export function routes(labels) {
  return ask(`routes?${query({ matchers: labels })}`);
}

/**
 * When an alert was and will be notified, and why not. Long labels are left out to keep the address short.
 *
 * @param {Texts} labels
 * @param {string} [firing] a time of the firing that is meant, unless that is the last one
 * @returns {Promise<Explained & { unasked: Unasked[] } | undefined>}
 */
export async function explain(labels, firing) {
  const matchers = matchersFor(Object.fromEntries(Object.entries(labels).filter(([, value]) => value.length < LONG)));
  const { alerts, cluster } = await ask(`explain?${query({ matchers }, { limit: 1, ...(firing && { firing }) })}`);
  return alerts[0] && { ...alerts[0], unasked: cluster?.unasked ?? [] };
}

/**
 * What has happened to a group or to some alerts, the newest first.
 *
 * @param {{ group?: string, event?: string | string[], since?: string, limit: number, alerts: number, join?: "true" }} extraParameters
 * @param {AlertSelection} [selection]
 * @returns {Promise<{ entries: Entry[], next: string | null, isCut?: boolean, cluster?: Coverage, coverage?: { since: string, gaps: Gap[] }, lacks?: Lack[] }>}
 */
export function history(extraParameters, selection = {}) {
  return ask(`history?${query(selection, extraParameters)}`);
}

/** @typedef {{ fingerprint: string, labels: Texts, state: "firing" | "gap" | "gone" }} FormerAlert */
/**
 * @typedef {object} GroupFate
 * @property {FormerAlert[]} alerts
 * @property {boolean} isCut whether the group may have had more alerts
 * @property {boolean} isInGap whether an alert has fired so recently that its episode goes on
 * @property {{ at: string, by: "sender" | "expiry" | "unknown" } | null} end of the last alert, if all have ended
 * @property {string | null} unread why the history could not be asked
 * @property {string[]} [unasked] the members that could not be asked
 */

/**
 * What has become of the alerts of a group.
 *
 * @param {AlertSelection} selection
 * @param {{ id: string, also?: string[], only?: string[] }} named the group, and fingerprints of its alerts
 * @returns {Promise<GroupFate>}
 */
export function fate(selection, named) {
  return ask(`alerts/groups/fate?${query(selection, named)}`);
}

/** @typedef {{ alertname: string, fired: number, alerts: number, notifications: number }} Noise */
/**
 * @typedef {Record<"fired" | "notified" | "failed" | "muted", number[]>
 *   & { since: string, until: string, knownSince: string, noisiest: Noise[], groups: Record<string, number[]>,
 *   failedGroups: { total: number, steps: number[] }, cluster?: Coverage, coverage?: { gaps: Gap[] } }} HistoryCounts
 */

/**
 * How much has happened in each step of a time, and which alerts have fired most often.
 *
 * @param {{ since: string, until?: string, steps: number, group?: string[] }} time and the groups to count alone
 * @param {AlertSelection} selection
 * @returns {Promise<HistoryCounts>}
 */
export function historyCounts(time, selection) {
  return ask(`history/counts?${query(selection, time)}`);
}

/** @returns {Promise<any[]>} */
export function receivers() {
  return ask("receivers");
}
