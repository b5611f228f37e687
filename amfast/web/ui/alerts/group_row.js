/**
 * One row for a problem: how bad it is, what it is about, where, since when, and who is on it. It leads to the group.
 * In a storm, a row may be a fold of many groups, and leads to the list of these.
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
import { differingLabels, labelOfRow, labelsOfRows } from "./row_labels.js";
import { at, deliveries, detail, failures, storyOfFold } from "./story.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").AlertSelection} AlertSelection */
/** @typedef {"acknowledge" | "silence" | "takeBack" | "endSilences"} FoldAction */
/** @typedef {ReturnType<typeof rowsOf>[number]} Row */

/** About this many characters of labels fit on a card. */
const ROOM_ON_CARD = 46;
/** A wide row has room for one character for each PIXELS of the window's width beyond FIXED_PIXELS. */
const [PIXELS, FIXED_PIXELS] = [17, 350];
const DOUBLE_TAP_MS = 800;
const FINGER_PIXELS = 24;
/** A person needs about this long to read a new number on a button. */
const READING_MS = 1_000;
const PHONE = matchMedia("(max-width: 40rem)");

/** Each fold as it was drawn last, by its selection. @type {Map<string, Group>} */
const drawnFolds = new Map();

/**
 * All that each row shows, so that it is made again when any of that changes, as its duration does each minute.
 *
 * @param {import("./teams.js").Part[]} groups
 * @param {Partial<Address>} [address] of the list, to which a click on a label adds a matcher
 * @param {AlertSelection} [selection] what has selected the alerts that the rows count
 * @param {import("./row_labels.js").Usual} [usual] the labels that the list names once for all rows
 * @param {boolean} [isMixedColumn] whether their column has several values of its label, so that each row names its own
 */
export function rowsOf(groups, address = {}, selection = address, usual = {}, isMixedColumn = false) {
  const named = isMixedColumn ? address.by : undefined;
  const isWide = !PHONE.matches && !address.wall;
  const spansWindow = isWide && !address.by;
  const room = spansWindow ? Math.max((innerWidth - FIXED_PIXELS) / PIXELS, ROOM_ON_CARD) : ROOM_ON_CARD;
  const labels = labelsOfRows(groups, { usual, column: address.by, room });
  return groups.map((group, index) => {
    const listMatchers = [...(selection.matchers ?? []), ...(group.scope ?? [])];
    const ofPart = matchersOfPart(group).filter((matcher) => !user.hasScope(listMatchers, [matcher]));
    // A matcher for a label of the group itself selects all of its alerts.
    const matchers = [...listMatchers, ...ofPart].filter(({ name }) => !(name in group.labels));
    const { words, receiver } = selection;
    return {
      group,
      address,
      selection: group.fold
        ? { matchers: [...matchersFor(group.labels), ...matchers], words, receiver }
        : { matchers, words, without: group.without },
      differing: group.fold ? differingLabels(group.fold).filter(({ name }) => name !== named) : [],
      since: ago(nowMs() - Date.parse(group.startsAt)),
      labels: named ? [labelOfRow(group, named), ...labels[index]] : labels[index],
      hasHours: isWide,
    };
  });
}

/**
 * A link or a silence cannot select by route. For a row that is only a part of its group, these matchers keep out the
 * alerts of the other rows.
 *
 * @param {Group} group
 */
function matchersOfPart({ without, routedBy, commonLabels, varying, alerts }) {
  const hosts = varying?.values.length === sumOf(alerts) && { [varying.name]: varying.values };
  return without ? matchersFor({ ...routedBy, ...hosts, ...commonLabels }) : [];
}

/** @param {Row} facts */
export function row(facts) {
  const { group, address, selection, since, labels, hasHours } = facts;
  if (group.fold) {
    return foldRow(facts, group.fold);
  }
  const name = nameOf(group.commonLabels, group.oldest.labels);
  const summary = summaryOf({ ...group.oldest.annotations, ...group.commonAnnotations });
  const href = groupAddress(group.id, selection);
  const allowed = user.allowedBySummary(group);
  return h(
    "li",
    {},
    h(
      "div",
      {
        class: classesOf(group),
        "data-silence": allowed.silence && groupSilenceAddress(group, selection),
      },
      badge(group.severity),
      h("a", { class: "open", href, title: `${name}\n${summary}`.trim() }, h("strong", {}, breakable(name))),
      h("span", { class: "summary" }, summary),
      where(labels, address),
      hasHours && h("a", { class: "hours", href, tabindex: -1, "aria-hidden": "true", "data-group": group.id }),
      h("span", { class: "count" }, counts(group)),
      h("time", { datetime: group.startsAt }, since),
      group.alerts.active > 0 && allowed.acknowledge && acknowledgeButton(group, selection, "Acknowledge"),
      notes(group, selection, allowed),
    ),
  );
}

/** @param {Group} group */
function classesOf({ severity, alerts: { active, acknowledged } }) {
  const inactiveClass = acknowledged ? " taken" : " quiet";
  return `row ${kindOf(severity)}${active > 0 ? "" : inactiveClass}`;
}

/**
 * @param {Row} facts
 * @param {import("../common/api.js").Fold} fold
 */
function foldRow({ group, address, selection, since, labels, differing }, fold) {
  const name = nameOf(group.labels);
  const example = summaryOf(group.oldest.annotations);
  const href = alertsAddress({ ...address, matchers: selection.matchers, by: "", wall: false, unfolded: true });
  const title = `Show the ${withCommas(fold.groups)} groups of ${name}`;
  const allowed = user.allowedBySummary(group);
  const { active, acknowledged = 0 } = allowed.own ?? group.alerts;
  const unmutedCount = group.alerts.active + (group.alerts.acknowledged ?? 0);
  const seen = noteDrawn(group, JSON.stringify(selection));
  /** @type {(action: FoldAction, kind: string, ...text: (string | Element)[]) => Element} */
  const button = (action, kind, ...text) =>
    h("button", { class: kind, name: action, onclick: actingOnFold(action, seen, selection) }, text);
  const buttons = [
    allowed.silence && active + acknowledged > 0 && button("silence", "hush", "Silence…"),
    allowed.takeBack && acknowledged > 0 && button("takeBack", "back", `Take back ${alertCount(acknowledged)}`),
    allowed.silence && fold.silencedUntil && button("endSilences", "back", "End silence…"),
  ].filter(Boolean);
  const story = [...storyOfFold(fold), buttons.length > 0 && h("span", { class: "buttons" }, buttons)];
  return h(
    "li",
    {},
    h(
      "div",
      { class: `${classesOf(group)} fold`, "data-silence": allowed.silence },
      badge(group.severity),
      h("a", { class: "open", href, title }, h("strong", {}, breakable(name))),
      h("span", { class: "summary" }, example && `e.g. ${example}`),
      where(labels, address),
      h("span", { class: "count" }, unmutedCount > 0 ? alertCount(unmutedCount) : counts(group)),
      h("time", { datetime: group.startsAt }, since),
      active > 0 &&
        allowed.acknowledge &&
        button("acknowledge", "acknowledge", "Acknowledge ", h("small", {}, alertCount(active))),
      h(
        "span",
        { class: "notes" },
        story.filter(Boolean).flatMap((part) => [part, " "]),
        h("span", { class: "labels differing" }, differing.map(frequentValues)),
      ),
    ),
  );
}

/**
 * `cluster eu ×200, us ×50`, or `pod cart-1 +249`. Where many values are equally frequent, one example is enough.
 *
 * @param {import("../common/api.js").Differing} label
 */
function frequentValues({ name, distinct, values }) {
  const isEven = distinct > values.length && values.every(({ alerts }) => alerts === values[0].alerts);
  const shown = isEven ? values.slice(0, 1) : values;
  const text = shown
    .map(({ value, alerts }) => `${value || "(none)"}${alerts > 1 && !isEven ? ` ×${withCommas(alerts)}` : ""}`)
    .join(", ");
  const more = distinct > shown.length && h("span", {}, ` +${withCommas(distinct - shown.length)}`);
  return h("span", { class: "label" }, h("span", {}, `${name} `), h("span", { class: "values" }, text), more);
}

/**
 * Returns a function that gives the fold as the person has seen it. That is the earlier one if it has only just changed.
 *
 * @param {Group} group
 * @param {string} key
 */
function noteDrawn(group, key) {
  const earlier = drawnFolds.get(key) ?? group;
  const drawnMs = performance.now();
  drawnFolds.set(key, group);
  const hasGrown = group.alerts.active > earlier.alerts.active && earlier.alerts.active > 0;
  return () => (hasGrown && performance.now() - drawnMs < READING_MS ? earlier : group);
}

/**
 * @param {import("./row_labels.js").RowLabel[]} labels
 * @param {Partial<Address>} address
 */
function where(labels, address) {
  /** @type {import("../common/labels.js").Filtered} */
  const filtered = (matcher) => alertsAddress({ ...address, matchers: [...(address.matchers ?? []), matcher] });
  const elements = labels.flatMap(({ name, values, isPartial }) => [
    ...values.map((value, index) => label(name, value, filtered, index === 0)),
    values.length === 0 && h("span", { class: "partial" }, `no ${name}`),
    isPartial && h("span", { class: "partial" }, "+ more"),
  ]);
  return h("span", { class: "labels" }, elements);
}

/** @param {Group} group */
function counts({ alerts }) {
  return STATES.filter((state) => alerts[state]).flatMap((state, index) => {
    const count = alerts[state] ?? 0;
    const text = state === "active" ? alertCount(count) : `${withCommas(count)} ${state}`;
    return [index > 0 && " ", h("span", { title: MEANINGS[state] }, text)];
  });
}

/**
 * The story of a row: what has failed, who is on it, who was notified, and what comes next.
 *
 * @param {Group} group
 * @param {AlertSelection} selection
 * @param {import("../common/user.js").Allowed} allowed
 */
export function notes(group, selection, allowed) {
  const { alerts, acknowledgement } = group;
  const mutedState = alerts.active === 0 && !acknowledgement && STATES.find((state) => alerts[state]);
  const parts = [
    ...failures(group),
    whoIsOnIt(group, selection, allowed),
    mutedState && h("span", {}, h("b", { class: "state" }, mutedState), `: ${MEANINGS[mutedState]}`),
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
 * @param {AlertSelection} selection
 * @param {import("../common/user.js").Allowed} allowed
 */
function whoIsOnIt(group, selection, allowed) {
  const { alerts, acknowledgement, receivers } = group;
  if (!acknowledgement) {
    return undefined;
  }
  const { createdBy, authors = [createdBy], lastComment, since, endsAt } = acknowledgement;
  const isShared = authors.length > 1;
  const whose = allowed.isAll ? "all" : "yours";
  const takeBackText = isShared ? `Take back ${whose}` : "Take back";
  const nextEscalation = alerts.active === 0 && receivers.find(({ minAge, notifiedAt }) => minAge && !notifiedAt);
  const title = "Add a comment or change the deadline";
  return h(
    "span",
    { class: "acknowledged" },
    alerts.active > 0 ? `${withCommas(alerts.acknowledged ?? 0)} acknowledged by ` : "Acknowledged by ",
    h("b", {}, authors.join(", ")),
    !isShared && detail(` since ${at(since)}`),
    lastComment && [isShared ? `. ${lastComment.by}: ` : ": ", h("q", { title: lastComment.text }, lastComment.text)],
    `. ${isShared ? "The first ends" : "Ends"} at ${at(endsAt)}`,
    nextEscalation &&
      h(
        "span",
        { class: "afterwards" },
        `, and escalates to ${nextEscalation.name} within ${nextEscalation.minAge} of that`,
      ),
    allowed.takeBack && [
      " ",
      h("button", { class: "amend", title, onclick: acting("amend", group, selection) }, "Comment…"),
      h("button", { class: "back", onclick: acting("takeBack", group, selection) }, takeBackText),
    ],
  );
}

/**
 * @param {Group} group
 * @param {AlertSelection} selection of its alerts
 * @param {string} text
 */
export function acknowledgeButton(group, selection, text) {
  return h("button", { class: "acknowledge", onclick: acting("acknowledge", group, selection) }, text);
}

/**
 * @param {"acknowledge" | "amend" | "takeBack"} name
 * @param {Group} group
 * @param {AlertSelection} selection
 */
function acting(name, group, selection) {
  const load = () => import("../common/acknowledging.js");
  return listener(name !== "amend", load, (module) => module[name](group, selection));
}

/**
 * @param {FoldAction} name
 * @param {() => Group} seen
 * @param {AlertSelection} selection
 */
function actingOnFold(name, seen, selection) {
  const load = () => import("./fold_actions.js");
  return (/** @type {Event} */ event) => {
    const fold = seen();
    listener(["acknowledge", "takeBack"].includes(name), load, (module) => module[name](fold, selection))(event);
  };
}

/**
 * A listener for a button. Its module is loaded after the first view, which must not wait for it.
 *
 * @template {Pick<typeof import("../common/acknowledging.js"), "act">} Module
 * @param {boolean} movesRow
 * @param {() => Promise<Module>} load
 * @param {(module: Module) => Promise<boolean>} action
 */
function listener(movesRow, load, action) {
  return async (/** @type {Event} */ event) => {
    const button = /** @type {HTMLElement} */ (event.currentTarget);
    if (refusesWhileSearching(button)) {
      return;
    }
    if (movesRow) {
      ignoreSecondTap(/** @type {MouseEvent} */ (event));
    }
    const module = await load().catch(() => undefined);
    if (module) {
      module.act(button, () => action(module));
    } else {
      button.textContent = "Failed: reload the page";
    }
  };
}

/**
 * Until its search is answered, a view shows other alerts than its field names. The person may mean either, so nothing
 * is done, and this says so.
 *
 * @param {Element} element of the view
 */
export function refusesWhileSearching(element) {
  const isSearching = element.closest(".searching") !== null;
  if (isSearching) {
    import("../common/notices.js").then(
      ({ notice }) => notice("Nothing is done, because the alerts of your search are not shown yet."),
      () => {}, // The header says that the node does not answer.
    );
  }
  return isSearching;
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
