/**
 * Shows what the node says has become of a group that is gone, or of the alert of a link, with the buttons for it.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { row, rowsOf } from "../alerts/group_row.js";
import { act, acknowledgeOr, amendByIds, offerSilence, takeBack } from "../common/acknowledging.js";
import { groupAddress, newSilenceAddress } from "../common/address.js";
import { besides, labelList, LOCATION_LABELS, shared } from "../common/labels.js";
import { literal } from "../common/matchers.js";
import * as user from "../common/user.js";
import { why } from "../common/why.js";
import { commentOf, namedBy } from "./acknowledgement.js";
import { fingerprintIn, LOADED, receiverOfLink } from "./finding_group.js";
import { coveringAll, naming, silencesOf } from "./gap_silences.js";
import { differences } from "./group_alerts.js";
import { matchersOf } from "./problem_record.js";
import { formatTime, short, utc } from "../common/times.js";

/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Texts} Texts */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {api.FormerAlert} FormerAlert */
/**
 * @typedef {object} Fate
 * @property {string} id
 * @property {api.AlertSelection} selection selects the alerts of the group that the buttons are for
 * @property {FormerAlert[]} formerAlerts without those whose episode is over, while that of others goes on
 * @property {boolean} isOfOthers whether the alert of the link is not among them
 * @property {Texts} labels that the alerts had in common
 * @property {Matcher[]} matchers that select the alerts of the rows
 * @property {Group[]} moved the groups that have the alerts now
 * @property {Group[]} alike groups with the labels of the link, if nothing is known of its own alerts
 * @property {api.GroupFate["end"]} end
 * @property {boolean} isInGap whether the alerts have fired so recently that their episode goes on
 * @property {api.Silence[]} acknowledgements of that episode
 * @property {api.Silence} [silence] that covers all its alerts
 * @property {boolean} isAllowed whether the user may act on any of the alerts
 * @property {string} silenceAddress empty if no label is known
 * @property {string | null} [unread] why the history could not be asked
 * @property {string[]} [unasked] the members that could not be asked
 */

/** The labels of the alerts have to fit into an address. */
const EXPRESSION_CHARS = 3_000;
const ENDS = {
  sender: { title: "Resolved at ", cause: "its source resolved it" },
  expiry: {
    title: "Expired at ",
    cause: "not every alert was resolved by its source. It stopped sending, so the problem may go on",
  },
  unknown: { title: "Ended at ", cause: "its source resolved it, or stopped sending it" },
};
/**
 * The labels of a fingerprint never change, and with them a refresh spares the node a search.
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
  const seen = (lastShown?.worst ?? []).slice(0, LOADED).map(({ fingerprint }) => fingerprint);
  // The buttons also take the alerts that had left the group before it was last shown. A fate cannot be asked by words.
  const named = selection.words.length > 0 ? { id, only: seen } : { id, also: seen };
  const ofGroup = await api.fate(id ? { matchers: selection.matchers } : link, named);
  // Without a history, nothing is known of the group but the alert of the link.
  const linked = fingerprintIn(address);
  const only = linked && ofGroup.alerts.length === 0 ? [linked] : undefined;
  const answer = only ? await api.fate(link, { id, only }) : ofGroup;
  const { alerts, isCut, end, unread, unasked } = answer;
  const isKnown = alerts.length > 0;
  const isInGap = answer.isInGap && Boolean(id || only);
  const labels = shared([...alerts.map((alert) => alert.labels), ...(lastShown ? [lastShown.commonLabels] : [])]);
  const [firing, inGap] = ["firing", "gap"].map((state) => alerts.filter((alert) => alert.state === state));
  const matchers = isKnown ? covering(firing.length > 0 ? firing : alerts) : link.matchers;
  const [moved, alike, silences] = await Promise.all([
    firing.length > 0 ? groupsWith({ matchers }, id) : [],
    !isKnown && matchers.length > 0 ? groupsWith({ matchers }, id) : [],
    isInGap ? silencesOf(labels) : [],
    user.firstAnswer,
  ]);
  const fingerprints = alerts.map(({ fingerprint }) => fingerprint);
  // Only some alerts of a large group are known, and a silence that names them would miss the others.
  const silenced = isCut ? matchersOf(labels) : matchers;
  return {
    ...{ id, labels, matchers, moved, alike, end, isInGap, unread, unasked },
    isOfOthers: isKnown && !isCut && Boolean(linked && !fingerprints.includes(linked)),
    selection: only && isInGap ? { matchers, words: only } : selection,
    formerAlerts: end && inGap.length > 0 ? inGap : alerts,
    acknowledgements: naming(silences, fingerprints),
    silence: coveringAll(silences, alerts),
    isAllowed: isKnown ? alerts.some(isOwn) : user.scopesFor(matchers).length > 0,
    silenceAddress: silenced.length > 0 ? newSilenceAddress(silenced, isKnown ? { from: id } : link) : "",
  };
}

/**
 * What has become of the alert of a link, whose group fires without it.
 *
 * @param {string} fingerprint
 * @param {api.OpenGroup} group
 * @returns {Promise<Fate>}
 */
export async function fateOfAlert(fingerprint, { id, worst }) {
  const known = lastRecorded?.fingerprint === fingerprint ? matchersOf(lastRecorded.labels) : [];
  const { alerts: formerAlerts, end, isInGap } = await api.fate({ matchers: known }, { id, only: [fingerprint] });
  const formerAlert = formerAlerts.at(0);
  lastRecorded = formerAlert;
  const labels = formerAlert?.labels ?? {};
  // Another alert may have all labels of this one, and more.
  const wider = worst.filter((alert) => Object.keys(besides(labels, alert.labels)).length === 0);
  const absent = Object.fromEntries(wider.flatMap((alert) => Object.keys(alert.labels).map((name) => [name, ""])));
  const matchers = formerAlert ? matchersOf({ ...absent, ...labels }) : [];
  const [moved, silences] = await Promise.all([
    formerAlert?.state === "firing" ? groupsWith({ matchers, words: [fingerprint] }, id) : [],
    isInGap ? silencesOf(labels) : [],
    user.firstAnswer,
  ]);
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
  const [group, explained] = await Promise.all([api.group(id, LOADED), api.explain(labels).catch(() => undefined)]);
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
  const { labels, matchers, moved, alike, end, unread, unasked = [] } = fate;
  const list = (/** @type {Group[]} */ groups) => h("ul", { class: "groups" }, rowsOf(groups, { matchers }).map(row));
  if (moved.length > 0) {
    const text = "The group of this link is gone, as after a change of the routes. Its alerts are in these groups now.";
    return h("div", {}, h("h1", {}, "Still firing"), h("p", {}, text), list(moved));
  }
  const at = end && new Date(end.at);
  const { title, cause } = ENDS[end?.by ?? "unknown"];
  let heading;
  let explanation;
  if (at) {
    heading = h("h1", {}, title, h("time", { datetime: end.at, title: utc(at) }, formatTime(at)));
    explanation = `The last alert ended ${short(nowMs() - at.getTime())} ago: ${cause}. `;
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
    unasked.length > 0 &&
      h("p", { class: "part" }, `${unasked.join(", ")} could not be asked, and may have alerts that still fire.`),
    fate.isOfOthers &&
      h("p", { class: "part" }, "The alert of your link was not found among these, which may be another team's."),
    fate.isInGap && differences(fate.formerAlerts, labels, fate.id, fate.selection),
    offers(fate, subjectOf(fate)),
    why(fate.formerAlerts),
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
  if (!fate.id) {
    return "the alert of your link";
  }
  if (!fate.formerAlerts.every(isOwn)) {
    return "yours";
  }
  return isMixed(fate) ? "all of these" : "the problem";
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
    moved.length === 0 && why(formerAlerts),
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
    outlook = "If it fires again within five minutes, it is the same episode. ";
    if (isTaken) {
      outlook += "Its repeats and escalation wait.";
    } else {
      outlook += "Acknowledging that holds back its repeats and escalation.";
    }
  }
  const acknowledge = () =>
    acknowledgeOr((reason) => offerSilence(reason, silenceAddress || newSilenceAddress([])), { id }, selection);
  const buttons = [
    canAcknowledge && button("acknowledge", `Acknowledge ${isPartly ? "the rest" : subject}`, acknowledge),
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
