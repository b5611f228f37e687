/**
 * Finds out what has become of a group that the node does not have. Its alerts may be in other groups, as after a
 * reload. They count as resolved only if the history has their end. Alerts are followed by their fingerprints, because
 * those of another team may have all labels of the group.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { row, rowsOf } from "../alerts/group_row.js";
import { act, acknowledge, amendByIds, takeBack } from "../common/acknowledging.js";
import { groupAddress, newSilenceAddress } from "../common/address.js";
import { besides, labelList, LOCATION_LABELS, shared } from "../common/labels.js";
import { literal } from "../common/matchers.js";
import * as user from "../common/user.js";
import { commentOf, namedBy } from "./acknowledgement.js";
import { fingerprintIn, receiverOfLink } from "./finding_group.js";
import { coveringAll, naming, silencesOf } from "./gap_silences.js";
import { differences } from "./group_alerts.js";
import { matchersOf } from "./incident_record.js";
import { formatTime, short, utc } from "../common/times.js";

/** @typedef {import("../common/api.js").Entry} Entry */
/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Texts} Texts */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ at: string, by: "sender" | "expiry" | "unknown" }} End when the last alert ended, and how they did */
/** @typedef {Entry["alerts"][number]} FormerAlert an alert that the group had */
/**
 * @typedef {object} Fate
 * @property {string} id
 * @property {api.AlertSelection} selection selects the alerts of the group that the buttons are for
 * @property {FormerAlert[]} formerAlerts without those whose incident is over, while that of others goes on
 * @property {boolean} isOfOthers whether the alert of the link is not among them
 * @property {Texts} labels that the alerts had in common
 * @property {Matcher[]} matchers that select the alerts of the rows
 * @property {Group[]} moved the groups that have the alerts now
 * @property {Group[]} alike groups with the labels of the link, if nothing is known of its own alerts
 * @property {End} [end]
 * @property {boolean} isInGap whether the alerts have fired so recently that their incident goes on
 * @property {api.Silence[]} acknowledgements of that incident
 * @property {api.Silence} [silence] that covers all its alerts
 * @property {boolean} isAllowed whether the user may act on any of the alerts
 * @property {string} silenceAddress empty if no label is known
 * @property {string} [unread] why the history could not be asked
 */

const ASKED = { limit: 20, alerts: 100 };
/** The alert of a link may be anywhere in the record of a large notification. */
const SEARCHED = { limit: 20, alerts: 1000 };
/** An incident ends when its alert has not fired for this long, as in model/incident.py. */
const QUIET_MS = 300_000;
/** Alerts that were last notified so long before the group's last notification belong to an earlier outage. */
const OUTAGE_MS = 3_600_000;
/** So many alerts are looked for in other groups. Their labels have to fit into an address. */
const FOLLOWED = 30;
const EXPRESSION_CHARS = 3_000;
const ENDS = {
  sender: { title: "Resolved at ", why: "its source resolved it" },
  expiry: {
    title: "Expired at ",
    why: "not every alert was resolved by its source. It stopped sending, so the problem may go on",
  },
  unknown: { title: "Ended at ", why: "its source resolved it, or stopped sending it" },
};
/**
 * The labels of a fingerprint never change, so a refresh need not look for them again.
 *
 * @type {FormerAlert | undefined}
 */
let lastRecorded;

/**
 * @param {string} id of the group; empty if it is not known
 * @param {import("../common/address.js").Address} address
 * @param {import("./narrowing.js").AlertSelection} selection of its alerts
 * @param {api.OpenGroup} [lastShown] the group as it was last shown
 * @returns {Promise<Fate>}
 */
export async function fateOf(id, address, selection, lastShown) {
  /** @type {{ matchers: Matcher[], receiver?: string }} */
  let link = { matchers: [] };
  if (!address.id) {
    link = { matchers: address.matchers, receiver: receiverOfLink(address.receiver) };
  }
  const { notifications, changes, unread } = await recordOf(id, id ? { matchers: selection.matchers } : link);
  // The buttons also take the alerts that had left the group before it was last shown. The history cannot search words.
  const isSearchByWords = lastShown && selection.words.length > 0;
  const entries = notifications.length > 0 ? notifications : changes;
  const earlier = isSearchByWords ? [] : alertsOfLastOutage(entries);
  const recorded = eachOnce([...(lastShown?.worst ?? []), ...earlier]);
  const formerAlerts = recorded.length > 0 ? recorded : await namedInLink(address);
  const labels = shared([
    ...formerAlerts.map((formerAlert) => formerAlert.labels),
    ...(lastShown ? [lastShown.commonLabels] : []),
  ]);
  const firing = await stillFiring(formerAlerts, changes);
  const end = firing.length > 0 ? undefined : endIn(changes);
  const isKnown = formerAlerts.length > 0;
  const alertsToCover = firing.length > 0 ? firing : formerAlerts;
  const matchers = isKnown ? covering(alertsToCover) : link.matchers;
  const linked = fingerprintIn(address);
  // Without a history, only the node knows whether the alert of the link is in a gap. If it is not, the node refuses.
  const unrecorded = linked && unread && !isKnown ? [linked] : [];
  const hasFiredRecently = end ? nowMs() - Date.parse(end.at) < QUIET_MS : Boolean(lastShown);
  const isInGap = unrecorded.length > 0 || Boolean(id && hasFiredRecently);
  const [moved, alike, silences] = await Promise.all([
    firing.length > 0 ? groupsWith({ matchers }, id) : [],
    !isKnown && matchers.length > 0 ? groupsWith({ matchers }, id) : [],
    isInGap ? silencesOf(labels) : [],
    user.firstAnswer,
  ]);
  const isAllowed = isKnown ? formerAlerts.some(isOwn) : user.scopesFor(matchers).length > 0;
  // Only some alerts of a large group are known, and a silence that names them would miss the others.
  const isCut = formerAlerts.length >= ASKED.alerts;
  const silenced = isCut ? matchersOf(labels) : matchers;
  const origin = isKnown ? { from: id } : link;
  const silenceAddress = silenced.length > 0 ? newSilenceAddress(silenced, origin) : "";
  const isOfOthers =
    Boolean(linked) && isKnown && !isCut && !formerAlerts.some(({ fingerprint }) => fingerprint === linked);
  return {
    id,
    isOfOthers,
    selection: unrecorded.length > 0 ? { matchers, words: unrecorded } : selection,
    formerAlerts: end && isInGap ? ongoing(formerAlerts, changes) : formerAlerts,
    labels,
    matchers,
    moved,
    alike,
    end,
    isInGap,
    acknowledgements: naming(silences, [...unrecorded, ...formerAlerts.map(({ fingerprint }) => fingerprint)]),
    silence: coveringAll(silences, formerAlerts),
    isAllowed,
    silenceAddress,
    unread,
  };
}

/**
 * What has become of the alert of a link, whose group fires without it.
 *
 * @param {string} fingerprint
 * @param {api.OpenGroup} group
 * @param {api.OpenGroup} [lastShown] the group as it was last shown with that alert
 * @returns {Promise<Fate>}
 */
export async function fateOfAlert(fingerprint, { id, worst }, lastShown) {
  const isLinked = (/** @type {FormerAlert} */ alert) => alert.fingerprint === fingerprint;
  const seen = lastShown?.worst.find(isLinked);
  const formerAlert = seen ?? (await recordedAlert(id, fingerprint));
  const formerAlerts = formerAlert ? [formerAlert] : [];
  const labels = formerAlert?.labels ?? {};
  // Another alert may have all labels of this one, and more.
  const wider = worst.filter((alert) => Object.keys(besides(labels, alert.labels)).length === 0);
  const absent = Object.fromEntries(wider.flatMap((alert) => Object.keys(alert.labels).map((name) => [name, ""])));
  const matchers = formerAlert ? matchersOf({ ...absent, ...labels }) : [];
  const [changes, moved] = await Promise.all([
    formerAlert && api.history({ event: ["fired", "ended"], limit: 1, alerts: 1 }, { matchers }).catch(() => undefined),
    groupsWith({ matchers, words: [fingerprint] }, id),
    user.firstAnswer,
  ]);
  const end = endIn(changes?.entries ?? []);
  const isInGap = end ? nowMs() - Date.parse(end.at) < QUIET_MS : Boolean(seen);
  const silences = isInGap ? await silencesOf(labels) : [];
  return {
    ...{ id, selection: { matchers }, formerAlerts, labels, matchers, moved, alike: [], end, isInGap },
    acknowledgements: naming(silences, [fingerprint]),
    silence: coveringAll(silences, formerAlerts),
    isOfOthers: false,
    isAllowed: user.maySilence(matchers),
    silenceAddress: formerAlert ? newSilenceAddress(matchers) : "",
  };
}

/**
 * Whether the alert of a link has recovered, while the same alert on another pod or host has gone on firing.
 *
 * @param {Fate} fate of the alert of the link
 * @param {api.OpenGroup} group
 */
export async function goesOnElsewhere({ formerAlerts, labels, end }, { id }) {
  // The history has only the second in which an alert has ended.
  const endedMs = end ? Date.parse(end.at) + 1000 : nowMs();
  const isSibling = (/** @type {api.Alert} */ alert) =>
    Object.keys({ ...besides(labels, alert.labels), ...besides(alert.labels, labels) }).every(isOfInstance);
  if (formerAlerts.length === 0) {
    return false;
  }
  // The group is asked for again, because the search for a link lists only that link's receiver with each alert.
  const [group, explained] = await Promise.all([
    api.group(id, ASKED.alerts),
    api.explain(labels).catch(() => undefined),
  ]);
  const siblings = (group?.worst ?? []).filter((alert) => Date.parse(alert.startsAt) <= endedMs && isSibling(alert));
  // Teams may be routed by their hosts, and then only the receivers tell them apart.
  const receivers = namesOf((explained?.groups ?? []).map(({ receiver }) => receiver));
  return siblings.some((alert) => namesOf(alert.receivers) === receivers);
}

/** @param {{ name: string }[]} receivers */
function namesOf(receivers) {
  return JSON.stringify([...new Set(receivers.map(({ name }) => name))].sort());
}

/** @param {string} name of a label */
function isOfInstance(name) {
  return name === "uid" || (name !== "service" && LOCATION_LABELS.includes(name));
}

/**
 * @param {string} id of a group that had the alert
 * @param {string} fingerprint
 */
async function recordedAlert(id, fingerprint) {
  if (lastRecorded?.fingerprint !== fingerprint) {
    const { notifications, changes } = await recordOf(id, {}, SEARCHED);
    lastRecorded = [...notifications, ...changes]
      .flatMap(({ alerts }) => alerts)
      .find((alert) => alert.fingerprint === fingerprint);
  }
  return lastRecorded;
}

/**
 * @param {string} id empty if it is not known
 * @param {api.AlertSelection} selection
 */
async function recordOf(id, selection, page = ASKED) {
  const entriesOf = async (/** @type {string[]} */ event) =>
    (await api.history({ event, ...page, ...(id && { group: id }) }, selection)).entries;
  try {
    const [notifications, changes] = await Promise.all([entriesOf(["notified"]), entriesOf(["fired", "ended"])]);
    return { notifications, changes };
  } catch (error) {
    return { notifications: [], changes: [], unread: /** @type {Error} */ (error).message };
  }
}

/**
 * The alert whose fingerprint a link has, if it fires. Without a history, nothing else is known of the group.
 *
 * @param {import("../common/address.js").Address} address
 */
async function namedInLink({ id, matchers, words }) {
  if (id || words.length === 0) {
    return [];
  }
  const alerts = await api.alerts({ matchers, words });
  return alerts.filter(({ fingerprint }) => words.includes(fingerprint));
}

/**
 * The alerts of the last outage, each once.
 *
 * @param {Entry[]} entries the newest first
 */
function alertsOfLastOutage(entries) {
  const recent = entries.filter(({ at }) => Date.parse(entries[0].at) - Date.parse(at) < OUTAGE_MS);
  return eachOnce(recent.flatMap(({ alerts }) => alerts));
}

/** @param {FormerAlert[]} formerAlerts */
function eachOnce(formerAlerts) {
  return [...new Map(formerAlerts.map((formerAlert) => [formerAlert.fingerprint, formerAlert])).values()];
}

/**
 * @param {FormerAlert[]} formerAlerts
 * @param {Entry[]} changes the newest first
 */
async function stillFiring(formerAlerts, changes) {
  const lastEvents = new Map(
    [...changes].reverse().flatMap(({ event, alerts }) => alerts.map(({ fingerprint }) => [fingerprint, event])),
  );
  const followed = formerAlerts.filter(({ fingerprint }) => lastEvents.get(fingerprint) !== "ended").slice(0, FOLLOWED);
  const candidates = followed.length > 0 ? await api.alerts({ matchers: covering(followed) }) : [];
  return followed.filter((formerAlert) =>
    candidates.some(({ fingerprint }) => fingerprint === formerAlert.fingerprint),
  );
}

/**
 * The alerts whose incidents go on, or all if only some alerts of a large group are known and none of those does.
 *
 * @param {FormerAlert[]} formerAlerts
 * @param {Entry[]} changes
 */
function ongoing(formerAlerts, changes) {
  const recent = changes.filter(({ at }) => nowMs() - Date.parse(at) < QUIET_MS);
  const fingerprints = new Set(recent.flatMap(({ alerts }) => alerts).map(({ fingerprint }) => fingerprint));
  const recentAlerts = formerAlerts.filter(({ fingerprint }) => fingerprints.has(fingerprint));
  const areRecentKnown = recentAlerts.length > 0 && recent.length < ASKED.limit;
  return areRecentKnown ? recentAlerts : formerAlerts;
}

/**
 * Matchers for some alerts and few others: their common labels, and the values of those that differ, as far as they
 * fit.
 *
 * @param {FormerAlert[]} formerAlerts
 */
function covering(formerAlerts) {
  const common = shared(formerAlerts.map(({ labels }) => labels));
  const matchers = matchersOf(common);
  let room = EXPRESSION_CHARS;
  for (const name of new Set([
    "alertname",
    ...LOCATION_LABELS,
    ...formerAlerts.flatMap(({ labels }) => Object.keys(labels)),
  ])) {
    const values = [...new Set(formerAlerts.map(({ labels }) => labels[name] ?? ""))];
    const value = values.sort().map(literal).join("|");
    if (values.length > 1 && value.length <= room) {
      matchers.push({ name, op: "=~", value });
      room -= value.length;
    }
  }
  return matchers;
}

/**
 * @param {api.AlertSelection} selection
 * @param {string} id of a group to leave out, which may just have come back
 */
async function groupsWith(selection, id) {
  const { groups } = await api.summary({ ...selection, shown: { heartbeats: true } });
  return groups.filter((group) => group.id !== id && !group.receivers.some((receiver) => receiver.groups.includes(id)));
}

/**
 * When the last alert ended, if every alert that fired has ended since. Where an entry lists only some of its alerts,
 * the numbers decide. If the last end of any alert is an expiry, the whole group counts as expired.
 *
 * @param {Entry[]} entries the newest first
 * @returns {End | undefined}
 */
function endIn(entries) {
  const ended = new Set();
  const causes = new Set();
  let count = 0;
  let isCut = false;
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
      const lacksEnd = isCut ? count < 0 : !alerts.every(({ fingerprint }) => ended.has(fingerprint));
      if (lacksEnd) {
        return undefined;
      }
    }
  }
  const at = entries.find(({ event }) => event === "ended")?.at;
  if (!at) {
    return undefined;
  }
  if (causes.has("expiry")) {
    return { at, by: "expiry" };
  }
  return { at, by: causes.has(undefined) ? "unknown" : "sender" };
}

/**
 * Whether the alerts differ in more than their hosts, so that some may be another team's.
 *
 * @param {Fate} fate
 */
export function isMixed({ formerAlerts, labels }) {
  return formerAlerts.some((formerAlert) =>
    Object.keys(besides(formerAlert.labels, labels)).some((name) => !LOCATION_LABELS.includes(name)),
  );
}

/** @param {Fate} fate */
export function describe(fate) {
  const { labels, matchers, moved, alike, end, unread } = fate;
  const list = (/** @type {Group[]} */ groups) => h("ul", { class: "groups" }, rowsOf(groups, { matchers }).map(row));
  if (moved.length > 0) {
    const text = "The group of this link is gone, as after a change of the routes. Its alerts are in these groups now.";
    return h("div", {}, h("h1", {}, "Still firing"), h("p", {}, text), list(moved));
  }
  const at = end && new Date(end.at);
  const { title, why } = ENDS[end?.by ?? "unknown"];
  let heading;
  let explanation;
  if (at) {
    heading = h("h1", {}, title, h("time", { datetime: end.at, title: utc(at) }, formatTime(at)));
    explanation = `The last alert ended ${short(nowMs() - at.getTime())} ago: ${why}. `;
  } else {
    heading = h("h1", {}, "Not known to be resolved");
    explanation = "No such alerts are known, and there is no record of their end. Check their source. ";
  }
  return h(
    "div",
    {},
    heading,
    labelList(labels, []),
    h("p", {}, explanation, unread && `The history cannot be asked: ${unread}. `),
    fate.isOfOthers &&
      h("p", { class: "part" }, "The alert of your link was not found among these, which may be another team's."),
    fate.isInGap && differences(fate.formerAlerts, labels, fate.id, fate.selection),
    offers(fate, subjectOf(fate)),
    h("p", {}, h("a", { href: "#/alerts" }, "What is firing now")),
    alike.length > 0 && [h("h2", {}, "These have the labels of the link, but may be other alerts"), list(alike)],
  );
}

/** @param {FormerAlert} formerAlert */
function isOwn(formerAlert) {
  return user.maySilence(matchersOf(formerAlert.labels));
}

/** @param {Fate} fate */
function subjectOf(fate) {
  if (fate.formerAlerts.length === 0) {
    return "the alert of your link";
  }
  if (!fate.formerAlerts.every(isOwn)) {
    return "yours";
  }
  return isMixed(fate) ? "all of these" : "the incident";
}

/**
 * @param {Fate} fate of the alert of a link
 * @param {Texts} shown the labels that the view has already
 */
export function describeAlert(fate, shown) {
  const { formerAlerts, labels, moved, end } = fate;
  let state;
  if (moved.length > 0) {
    state = h("a", { href: groupAddress(moved[0].id, fate.selection) }, "It fires in another group");
  } else if (end) {
    state = `${ENDS[end.by].title}${formatTime(new Date(end.at))}`;
  } else {
    state = "It is gone, but not known to be resolved";
  }
  return h(
    "div",
    { class: "of-link" },
    h("p", {}, h("b", {}, "The alert of your link. "), state, "."),
    labelList(besides(labels, shown), []),
    formerAlerts.length > 0 && moved.length === 0 && offers(fate, "this alert"),
  );
}

/**
 * What can be done about alerts that may come back.
 *
 * @param {Fate} fate
 * @param {string} subject what the button acknowledges
 */
function offers(
  { id, selection, formerAlerts, end, isInGap, acknowledgements, silence, isAllowed, silenceAddress },
  subject,
) {
  if (silence && acknowledgements.length === 0) {
    const until = `by ${silence.createdBy || "somebody"} until ${formatTime(new Date(silence.endsAt))}`;
    return [
      h(
        "p",
        { class: "by" },
        h("a", { href: `#/silences/${silence.id}` }, "Silenced"),
        ` ${until}, also if it fires again.`,
      ),
    ];
  }
  const named = new Set(acknowledgements.flatMap(namedBy));
  const unacknowledged = formerAlerts.filter(({ fingerprint }) => !named.has(fingerprint));
  const isTaken = acknowledgements.length > 0 && unacknowledged.length === 0;
  const foreign = formerAlerts.filter((formerAlert) => !isOwn(formerAlert)).map(({ fingerprint }) => fingerprint);
  const ids = acknowledgements
    .filter((silence) => !namedBy(silence).some((fingerprint) => foreign.includes(fingerprint)))
    .map((silence) => silence.id ?? "");
  const isPartly = acknowledgements.length > 0 && !isTaken;
  const hasAlertsToTake = isPartly ? unacknowledged.some(isOwn) : !isTaken;
  const canAcknowledge = isInGap && hasAlertsToTake;
  const lines = acknowledgements.map((silence) => {
    const until = formatTime(new Date(silence.endsAt));
    const comment = commentOf(silence);
    const state = isPartly ? "Partly acknowledged" : "Acknowledged";
    const ending = comment ? `: ${comment}` : ".";
    return `${state} by ${silence.createdBy} until ${until} at most${ending}`;
  });
  let outlook = "If it fires again, it notifies anew, unless it is silenced.";
  if (isInGap) {
    outlook = "If it fires again within five minutes, it is the same incident. ";
    if (isTaken) {
      outlook += "Its repeats and escalation wait.";
    } else {
      outlook += "Acknowledging that holds back its repeats and escalation.";
    }
  }
  const buttons = [
    canAcknowledge &&
      button("acknowledge", `Acknowledge ${isPartly ? "the rest" : subject}`, () => acknowledge({ id }, selection)),
    ids.length > 0 && button("amend", "Comment…", () => amendByIds(ids)),
    ids.length > 0 && button("back", "Take back", () => takeBack({ id }, selection)),
    silenceAddress && h("a", { class: "button silencing", href: silenceAddress }, "Silence…"),
  ];
  return [
    ...[...new Set(lines)].map((line) => h("p", { class: "notes" }, line)),
    end && h("p", {}, outlook),
    isAllowed ? h("p", { class: "actions" }, buttons) : h("p", { class: "limits" }, user.limits()),
  ];
}

/**
 * @param {string} kind its class
 * @param {string} text
 * @param {() => Promise<boolean>} action
 */
function button(kind, text, action) {
  const element = h("button", { class: kind }, text);
  element.addEventListener("click", () => act(element, action));
  return element;
}
