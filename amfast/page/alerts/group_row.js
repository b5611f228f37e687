/**
 * One row for a group: how bad it is, what it is about, where, since when, and who is on it. It leads to the group.
 */

import { nowMs } from "../common/clock.js";
import { alertsAddress, groupAddress, groupSilenceAddress, STATES } from "../common/address.js";
import { h } from "../common/dom.js";
import {
  alertCount,
  breakable,
  label,
  MEANINGS,
  nameOf,
  PLACES,
  sumOf,
  summaryOf,
  withCommas,
} from "../common/labels.js";
import { badge, kindOf } from "../common/severity.js";
import { ago, formatTime } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Wanted} Wanted */
/** @typedef {{ receiver: string, minAge: string, at: string | null }} Escalation */
/** @typedef {ReturnType<typeof rowsOf>[number]} Row */

/** About this many characters of hosts fit beside the other labels. More get their own line, if there is room. */
const ROOM = 20;
/** The hosts on a card of a column take at most about this many characters. */
const ROOM_ON_CARD = 80;
const PHONE = matchMedia("(max-width: 40rem)");

/**
 * What the row of each group shows besides the group itself: the duration, so that the row is made again when a minute
 * has passed, and the receiver where another receiver has a group for the same alert. A group that only waits to
 * escalate the alerts of another one becomes a note in that one's row.
 *
 * @param {Group[]} groups
 * @param {Partial<Address>} [address] of the list, to which a click on a label adds a matcher
 * @param {Wanted} [wanted] what has selected the alerts that the rows count
 * @param {Group[]} [all] also those that get no row, such as that of a lead whose shift is still to come
 */
export function rowsOf(groups, address = {}, wanted = address, all = groups) {
  const [alike, allAlike] = [byAlerts(groups), byAlerts(all)];
  return groups.flatMap((group) => {
    const same = alike.get(group) ?? [];
    const listed = same.filter(
      (one) => !isWaiting(one) || !same.some((it) => !it.escalation && sumOf(it.alerts) === sumOf(one.alerts)),
    );
    if (!listed.includes(group)) {
      return [];
    }
    return {
      group,
      address,
      // A matcher for a label of the group itself selects all of its alerts.
      wanted: { matchers: wanted.matchers?.filter(({ name }) => !(name in group.labels)), words: wanted.words },
      since: ago(nowMs() - Date.parse(group.startsAt)),
      receiver: listed.some((one) => one.receiver.name !== group.receiver.name) ? group.receiver.name : "",
      escalation: escalationOf(allAlike.get(group) ?? same),
      hasRoom: !PHONE.matches && !address.wall,
    };
  });
}

/**
 * For each group, all that seem to have the same alerts.
 *
 * @param {Group[]} groups
 */
function byAlerts(groups) {
  /** @type {Map<string, Group[]>} */
  const alike = new Map();
  return new Map(
    groups.map((group) => {
      const key = JSON.stringify(Object.entries({ ...group.commonLabels, ...group.oldest.labels }).sort());
      const same = alike.get(key) ?? [];
      alike.set(key, same);
      same.push(group);
      return [group, same];
    }),
  );
}

/**
 * Whether a group's receiver is not notified yet because it is one to escalate to.
 *
 * @param {Group} group
 */
function isWaiting({ escalation, undelivered }) {
  return escalation !== undefined && !undelivered;
}

/**
 * The next escalation among groups of the same alerts. One without a time comes last.
 *
 * @param {Group[]} groups
 * @returns {Escalation | undefined}
 */
function escalationOf(groups) {
  return groups
    .filter(isWaiting)
    .flatMap(({ receiver, escalation }) => (escalation ? { receiver: receiver.name, ...escalation } : []))
    .sort((one, other) => Number(!one.at) - Number(!other.at) || (one.at ?? "").localeCompare(other.at ?? ""))[0];
}

/** @param {Row} facts */
export function row({ group, address, wanted, since, receiver, escalation, hasRoom }) {
  const summary = summaryOf({ ...group.oldest.annotations, ...group.commonAnnotations });
  const { active, acknowledged } = group.alerts;
  const mood = active > 0 ? "" : acknowledged ? " taken" : " quiet";
  const href = groupAddress(group.id, wanted);
  const allowed = user.allowedBySummary(group);
  return h(
    "li",
    {},
    h(
      "div",
      {
        class: `row ${kindOf(group.severity)}${mood}`,
        "data-silence": allowed.silence && groupSilenceAddress(group, wanted),
      },
      badge(group.severity),
      h("a", { class: "open", href }, h("strong", {}, breakable(nameOf(group.commonLabels, group.oldest.labels)))),
      h("span", { class: "summary" }, summary),
      where(group, !summary, address, receiver, hasRoom),
      hasRoom && h("a", { class: "hours", href, tabindex: -1, "aria-hidden": "true", "data-group": group.id }),
      h("span", { class: "count" }, counts(group)),
      h("time", { datetime: group.startsAt }, since),
      active > 0 && allowed.acknowledge && acknowledgeButton(group, wanted, "Acknowledge"),
      notes(group, wanted, allowed, escalation),
    ),
  );
}

/**
 * The labels of a group, and its pods or hosts.
 *
 * @param {Group} group
 * @param {boolean} isAll whether to show all common labels, because no summary says what is wrong
 * @param {Partial<Address>} address
 * @param {string} receiver
 * @param {boolean} hasRoom for a line of hosts
 */
function where({ labels, commonLabels, varying, alerts }, isAll, address, receiver, hasRoom) {
  /** @type {import("../common/labels.js").Filtered} */
  const filtered = (matcher) => alertsAddress({ ...address, matchers: [...(address.matchers ?? []), matcher] });
  const place = PLACES.find((name) => name in commonLabels);
  const names = Object.keys(commonLabels).filter(
    (name) => (isAll || name in labels || name === place) && !["alertname", "severity", address.by].includes(name),
  );
  const room = sumOf(alerts) <= 3 ? 2 * ROOM : ROOM; // To name all of them is worth a longer row.
  const { name = "", values = [] } = varying ?? {};
  const within = (/** @type {number} */ length) =>
    values.filter((_, at) => at === 0 || values.slice(0, at + 1).join("     ").length <= length);
  const isApart = hasRoom && within(room).length < values.length;
  const named = within(isApart ? (address.by ? ROOM_ON_CARD : Infinity) : room);
  const hosts = named.map((value, at) => label(name, value, filtered, at === 0));
  const kind = varying && sumOf(alerts) > hosts.length ? "labels partial" : "labels";
  const common = [
    receiver && h("span", { class: "receiver" }, `receiver ${receiver}`),
    ...names.map((one) => label(one, commonLabels[one], filtered)),
  ].filter(Boolean);
  return isApart
    ? [h("span", { class: "labels" }, common), h("span", { class: `${kind} hosts` }, hosts)]
    : h("span", { class: kind }, common, hosts);
}

/** @param {Group} group */
function counts({ alerts }) {
  return STATES.filter((state) => alerts[state]).flatMap((state, at) => {
    const count = alerts[state] ?? 0;
    const text = state === "active" ? alertCount(count) : `${withCommas(count)} ${state}`;
    return [at > 0 && " ", h("span", { title: MEANINGS[state] }, text)];
  });
}

/**
 * What is to be known of a group's notifications: failures, who is on it, and what comes next.
 *
 * @param {Group} group
 * @param {Wanted} wanted
 * @param {import("../common/user.js").Allowed} allowed
 * @param {Escalation} [escalation]
 */
export function notes(group, wanted, allowed, escalation) {
  const { alerts, acknowledgement: taken, receiver, undelivered = [] } = group;
  const at = (/** @type {string} */ time) => formatTime(new Date(time));
  const held = alerts.active === 0 && !taken && STATES.find((state) => alerts[state]);
  const authors = taken ? (taken.authors ?? [taken.createdBy]) : [];
  const isShared = authors.length > 1;
  const back = isShared ? `Take back ${allowed.isAll ? "all" : "yours"}` : "Take back";
  const lines = [
    ...undelivered.map(({ integration, reason }) =>
      h(
        "span",
        { class: "undelivered" },
        h("b", {}, "Not delivered"),
        ` to ${receiver.name} by ${integration}: ${reason}`,
      ),
    ),
    taken &&
      h(
        "span",
        { class: "acknowledged" },
        alerts.active > 0 ? `${withCommas(alerts.acknowledged ?? 0)} acknowledged by ` : "Acknowledged by ",
        h("b", {}, authors.join(", ")),
        isShared ? ". The first ends at " : ` since ${at(taken.since)}. Notifies again at `,
        at(taken.endsAt),
        escalation ? `, and escalates to ${escalation.receiver} within ${escalation.minAge} of that. ` : ". ",
        allowed.takeBack && h("button", { class: "back", onclick: acting("takeBack", group, wanted) }, back),
      ),
    escalation?.at &&
      alerts.active > 0 &&
      h("span", {}, `Escalates to ${escalation.receiver} at ${at(escalation.at)} unless somebody acknowledges.`),
    held && h("span", {}, h("b", { class: "state" }, held), `: ${MEANINGS[held]}.`),
  ];
  return lines.some(Boolean) && h("span", { class: "notes" }, lines);
}

/**
 * @param {Group} group
 * @param {Wanted} wanted of its alerts
 * @param {string} text
 */
export function acknowledgeButton(group, wanted, text) {
  return h("button", { class: "acknowledge", onclick: acting("acknowledge", group, wanted) }, text);
}

/**
 * A listener for a button. Its module is loaded after the first view, which must not wait for it.
 *
 * @param {"acknowledge" | "takeBack"} name
 * @param {Group} group
 * @param {Wanted} wanted
 */
function acting(name, group, wanted) {
  return async (/** @type {Event} */ event) => {
    const button = /** @type {HTMLElement} */ (event.currentTarget);
    const module = await import("../common/acknowledging.js").catch(() => undefined);
    if (module) {
      module.act(button, () => module[name](group, wanted));
    } else {
      button.textContent = "Failed: reload the page";
    }
  };
}
