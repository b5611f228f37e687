/**
 * One row for an incident: how bad it is, what it is about, where, since when, and who is on it. It leads to the group.
 */

import { nowMs } from "../common/clock.js";
import { alertsAddress, groupAddress, groupSilenceAddress, STATES } from "../common/address.js";
import { h } from "../common/dom.js";
import {
  alertCount,
  badge,
  breakable,
  kindOf,
  label,
  MEANINGS,
  nameOf,
  sumOf,
  summaryOf,
  withCommas,
} from "../common/labels.js";
import { ago } from "../common/times.js";
import { matchersFor } from "../common/matchers.js";
import * as user from "../common/user.js";
import { labelsOfRows } from "./row_labels.js";
import { at, deliveries, detail, failures } from "./story.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Wanted} Wanted */
/** @typedef {ReturnType<typeof rowsOf>[number]} Row */

/** About this many characters of labels fit on a card. A wide row has one for so many pixels beyond its fixed parts. */
const [ROOM_ON_CARD, PIXELS, FIXED_PIXELS] = [46, 17, 350];
const DOUBLE_TAP_MS = 800;
const FINGER_PIXELS = 24;
const PHONE = matchMedia("(max-width: 40rem)");

/**
 * All that each row shows, so that it is made again when any of that changes, as its duration does each minute.
 *
 * @param {import("./teams.js").Part[]} groups
 * @param {Partial<Address>} [address] of the list, to which a click on a label adds a matcher
 * @param {Wanted} [wanted] what has selected the alerts that the rows count
 * @param {import("../common/api.js").Texts} [usual] the labels that the list names once for all rows
 */
export function rowsOf(groups, address = {}, wanted = address, usual = {}) {
  const isWide = !PHONE.matches && !address.wall;
  const room = isWide && !address.by ? Math.max((innerWidth - FIXED_PIXELS) / PIXELS, ROOM_ON_CARD) : ROOM_ON_CARD;
  const labels = labelsOfRows(groups, { usual, column: address.by, room });
  return groups.map((group, place) => {
    const given = [...(wanted.matchers ?? []), ...(group.scope ?? [])];
    const ofPart = matchersOfPart(group).filter((matcher) => !user.hasScope(given, [matcher]));
    // A matcher for a label of the group itself selects all of its alerts.
    const matchers = [...given, ...ofPart].filter(({ name }) => !(name in group.labels));
    return {
      group,
      address,
      wanted: { matchers, words: wanted.words, without: group.without },
      since: ago(nowMs() - Date.parse(group.startsAt)),
      labels: labels[place],
      hasHours: isWide,
    };
  });
}

/**
 * Links and silences know no routes, so the labels of a part of a group have to keep other rows out of them.
 *
 * @param {Group} group
 */
function matchersOfPart({ without, routedBy, commonLabels, varying, alerts }) {
  const hosts = varying?.values.length === sumOf(alerts) && { [varying.name]: varying.values };
  return without ? matchersFor({ ...routedBy, ...hosts, ...commonLabels }) : [];
}

/** @param {Row} facts */
export function row({ group, address, wanted, since, labels, hasHours }) {
  const name = nameOf(group.commonLabels, group.oldest.labels);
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
      h("a", { class: "open", href, title: `${name}\n${summary}`.trim() }, h("strong", {}, breakable(name))),
      h("span", { class: "summary" }, summary),
      where(labels, address),
      hasHours && h("a", { class: "hours", href, tabindex: -1, "aria-hidden": "true", "data-group": group.id }),
      h("span", { class: "count" }, counts(group)),
      h("time", { datetime: group.startsAt }, since),
      active > 0 && allowed.acknowledge && acknowledgeButton(group, wanted, "Acknowledge"),
      notes(group, wanted, allowed),
    ),
  );
}

/**
 * @param {import("./row_labels.js").RowLabel[]} labels
 * @param {Partial<Address>} address
 */
function where(labels, address) {
  /** @type {import("../common/labels.js").Filtered} */
  const filtered = (matcher) => alertsAddress({ ...address, matchers: [...(address.matchers ?? []), matcher] });
  const elements = labels.flatMap(({ name, values, isPartial }) => [
    ...values.map((value, place) => label(name, value, filtered, place === 0)),
    values.length === 0 && h("span", { class: "partial" }, `no ${name}`),
    isPartial && h("span", { class: "partial" }, "+ more"),
  ]);
  return h("span", { class: "labels" }, elements);
}

/** @param {Group} group */
function counts({ alerts }) {
  return STATES.filter((state) => alerts[state]).flatMap((state, place) => {
    const count = alerts[state] ?? 0;
    const text = state === "active" ? alertCount(count) : `${withCommas(count)} ${state}`;
    return [place > 0 && " ", h("span", { title: MEANINGS[state] }, text)];
  });
}

/**
 * The story of a row: what has failed, who is on it, who was notified, and what comes next.
 *
 * @param {Group} group
 * @param {Wanted} wanted
 * @param {import("../common/user.js").Allowed} allowed
 */
export function notes(group, wanted, allowed) {
  const { alerts, acknowledgement } = group;
  const held = alerts.active === 0 && !acknowledgement && STATES.find((state) => alerts[state]);
  const parts = [
    ...failures(group),
    whoIsOnIt(group, wanted, allowed),
    held && h("span", {}, h("b", { class: "state" }, held), `: ${MEANINGS[held]}`),
    ...deliveries(group),
  ].filter(Boolean);
  return (
    parts.length > 0 &&
    h(
      "span",
      { class: "notes" },
      parts.flatMap((part) => [part, " "]),
    )
  );
}

/**
 * @param {Group} group
 * @param {Wanted} wanted
 * @param {import("../common/user.js").Allowed} allowed
 */
function whoIsOnIt(group, wanted, allowed) {
  const { alerts, acknowledgement, receivers } = group;
  if (!acknowledgement) {
    return undefined;
  }
  const { createdBy, authors = [createdBy], lastComment, since, endsAt } = acknowledgement;
  const isShared = authors.length > 1;
  const back = isShared ? `Take back ${allowed.isAll ? "all" : "yours"}` : "Take back";
  const next = alerts.active === 0 && receivers.find(({ minAge, notifiedAt }) => minAge && !notifiedAt);
  const title = "Add a comment or change the deadline";
  return h(
    "span",
    { class: "acknowledged" },
    alerts.active > 0 ? `${withCommas(alerts.acknowledged ?? 0)} acknowledged by ` : "Acknowledged by ",
    h("b", {}, authors.join(", ")),
    !isShared && detail(` since ${at(since)}`),
    lastComment && [isShared ? `. ${lastComment.by}: ` : ": ", h("q", { title: lastComment.text }, lastComment.text)],
    `. ${isShared ? "The first ends" : "Ends"} at ${at(endsAt)}`,
    next && h("span", { class: "afterwards" }, `, and escalates to ${next.name} within ${next.minAge} of that`),
    allowed.takeBack && [
      " ",
      h("button", { class: "amend", title, onclick: acting("amend", group, wanted) }, "Comment…"),
      h("button", { class: "back", onclick: acting("takeBack", group, wanted) }, back),
    ],
  );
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
 * @param {"acknowledge" | "amend" | "takeBack"} name
 * @param {Group} group
 * @param {Wanted} wanted
 */
function acting(name, group, wanted) {
  return async (/** @type {Event} */ event) => {
    const button = /** @type {HTMLElement} */ (event.currentTarget);
    if (name !== "amend") {
      ignoreSecondTap(/** @type {MouseEvent} */ (event));
    }
    const module = await import("../common/acknowledging.js").catch(() => undefined);
    if (module) {
      module.act(button, () => module[name](group, wanted));
    } else {
      button.textContent = "Failed: reload the page";
    }
  };
}

/**
 * A row moves away when it is acknowledged, so the second half of a double tap would hit the button of another one.
 *
 * @param {MouseEvent} first
 */
function ignoreSecondTap(first) {
  const ignore = (/** @type {MouseEvent} */ next) => {
    if (next.detail > 0 && Math.hypot(next.clientX - first.clientX, next.clientY - first.clientY) < FINGER_PIXELS) {
      next.preventDefault();
      next.stopPropagation();
    }
  };
  const view = document.getElementById("view");
  view?.addEventListener("click", ignore, true);
  setTimeout(() => view?.removeEventListener("click", ignore, true), DOUBLE_TAP_MS);
}
