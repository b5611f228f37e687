/**
 * All silences, with author, comment and time left. The one that ends next comes first. Acknowledgements follow in a
 * list of their own.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h, show, texted } from "../common/dom.js";
import { alertCount, withCommas } from "../common/labels.js";
import { fromSilence, readSearch, writeMatcher } from "../common/matchers.js";
import { recall } from "../common/memory.js";
import { byTap, isAcknowledgement, labelsOf, linkToRest, restOf, titleOf } from "./acknowledgements.js";
import { actions } from "./actions.js";
import { folded } from "./folding.js";
import { listedOnce } from "./recurring.js";
import { repeatsOf, recurringId } from "./repetition.js";
import { formatTime, short, writeDuration } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Silence} Silence */

const FIRST = 100;
const STATES = ["active", "pending", "expired"];
const PAUSE_MS = 80;

/**
 * @param {HTMLElement} container
 * @param {Address} address
 */
export async function open(container, address) {
  /** @type {Silence[]} */
  let allSilences = [];
  /** @type {Record<string, number>} */
  let covered = {};
  /** How many alerts each silence covers of those that the search field describes. @type {Record<string, number>} */
  let described = {};
  /** By the id of each running window, the one that follows it. @type {Map<string, Silence>} */
  let following = new Map();
  let state = "active";
  let limit = FIRST;
  const field = h("input", {
    type: "search",
    placeholder: "Who, why, or an alert",
    "aria-label": "Search silences",
    value: address.matchers.map(writeMatcher).join(" "),
  });
  const mine = h("input", { type: "checkbox" });
  const tabs = h("p", { class: "tabs", role: "group", "aria-label": "State" });
  const list = h("ul", { class: "silences" });
  const acknowledgements = h("ul", { class: "acknowledgements" });
  const apart = h("section", { hidden: true }, h("h2", {}, "Acknowledgements"), acknowledgements);
  const emptyNote = h("p", { class: "none", hidden: true });
  const unsearched = h("p", { class: "problem", role: "status", hidden: true });
  const [more, moreApart] = ["Show all", "Show all acknowledgements"].map((text) =>
    h("button", { class: "more", hidden: true, onclick: showAll }, text),
  );
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  field.addEventListener("input", () => {
    paint();
    clearTimeout(timer);
    timer = setTimeout(async () => {
      const text = field.value;
      const counts = await describedNow();
      if (text === field.value) {
        described = counts;
        paint();
      }
    }, PAUSE_MS);
  });
  mine.addEventListener("input", paint);
  container.append(
    h("h1", {}, "Silences"),
    h(
      "form",
      { class: "search", role: "search", onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
      field,
      h("label", {}, mine, " Mine"),
      user.may("silence") && h("a", { class: "button main", href: "#/silences/new" }, "New"),
      h("a", { class: "button", href: "#/plan" }, "Plan"),
    ),
    tabs,
    unsearched,
    emptyNote,
    list,
    more,
    apart,
    moreApart,
  );
  await refresh();
  return {
    title: "Silences",
    refresh(/** @type {string} */ topic) {
      if (topic === "minute") {
        return paint();
      }
      return topic === "cluster" ? undefined : refresh(topic);
    },
  };

  async function refresh(topic = "all") {
    const [listed, counts, describedCounts] = await Promise.all([
      topic === "alerts" ? { silences: allSilences, following } : listedOnce(),
      api.silenced(),
      describedNow(),
    ]);
    ({ silences: allSilences, following } = listed);
    covered = counts;
    described = describedCounts;
    paint();
  }

  /** @returns {Promise<Record<string, number>>} */
  async function describedNow() {
    const selection = readSearch(field.value);
    try {
      const counts = selection.matchers.length + selection.words.length > 0 ? await api.silenced(selection) : {};
      unsearched.hidden = true;
      return counts;
    } catch (error) {
      // While somebody types a regular expression, it may be invalid.
      unsearched.textContent = `The alerts were not searched: ${/** @type {Error} */ (error).message}`;
      unsearched.hidden = false;
      return {};
    }
  }

  function showAll() {
    limit = Infinity;
    paint();
  }

  /** @param {string} chosenState */
  function showOnly(chosenState) {
    state = chosenState;
    paint();
  }

  function paint() {
    const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
    const matching = byTap(state === "expired" ? [...allSilences].reverse() : allSilences).filter(
      (parts) =>
        (hasWords(parts, words) || parts.some(({ id = "" }) => described[id])) && (!mine.checked || isMine(parts[0])),
    );
    const inState = (/** @type {string} */ name) => matching.filter(([first]) => first.status?.state === name);
    tabs.replaceChildren(
      ...STATES.map((name) =>
        h(
          "button",
          { "aria-pressed": String(name === state), onclick: () => showOnly(name) },
          `${name} ${inState(name).length}`,
        ),
      ),
    );
    const silenced = inState(state).filter(([first]) => !isAcknowledgement(first));
    const acknowledged = inState(state).filter(([first]) => isAcknowledgement(first));
    showRows(list, silenced);
    showRows(acknowledgements, acknowledged);
    const isFiltered = words.length > 0 || mine.checked;
    emptyNote.textContent = isFiltered ? `No ${state} silence matches this.` : `No ${state} silences.`;
    emptyNote.hidden = silenced.length + acknowledged.length > 0;
    apart.hidden = acknowledged.length === 0;
    more.hidden = silenced.length <= limit;
    moreApart.hidden = acknowledged.length <= limit;
  }

  /**
   * @param {HTMLElement} element
   * @param {Silence[][]} entries
   */
  function showRows(element, entries) {
    const rows = entries.slice(0, limit).map((parts) => ({
      parts,
      timeLeft: leftOf(parts[0]),
      count: parts.reduce((sum, { id = "" }) => sum + (covered[id] ?? 0), 0),
      next: following.get(parts[0].id ?? ""),
      rest: restOf(parts[0], allSilences),
    }));
    show(element, rows, ({ parts }) => parts[0].id ?? "", item);
  }
}

/** @param {Silence} silence */
function isMine({ createdBy }) {
  const names = user.hasRules() && user.author() ? [user.author()] : [user.name(), recall("defaultCreator")];
  return createdBy !== "" && names.includes(createdBy);
}

/**
 * @param {Silence[]} parts
 * @param {string[]} words in lower case
 */
function hasWords(parts, words) {
  if (words.length === 0) {
    return true;
  }
  const title = isAcknowledgement(parts[0]) ? `acknowledged acknowledgements ${titleOf(parts)}` : "";
  const text = [title, ...parts.map(textOf)].join(" ").toLowerCase();
  return words.every((word) => text.includes(word));
}

/** @param {Silence} silence */
function textOf(silence) {
  const matchers = silence.matchers.map(fromSilence);
  // People search for `host=db1.example`, which a list of values has as `db1\.example`.
  const labels = matchers.flatMap(({ name, op, value }) => {
    if (op !== "=" && op !== "=~") {
      return [];
    }
    const values = op === "=~" ? value.replace(/\\(\W)/g, "$1").split("|") : [value];
    return values.map((plain) => `${name}=${plain} ${name}="${plain}"`);
  });
  return [
    authorOf(silence),
    silence.comment,
    silence.id,
    recurringId(silence),
    ...matchers.map(writeMatcher),
    ...labels,
  ].join(" ");
}

/** @param {Silence} silence */
export function leftOf({ startsAt, endsAt, status }) {
  const [start, end, now] = [Date.parse(startsAt), Date.parse(endsAt), nowMs()];
  if (status?.state === "expired") {
    return `ended ${formatTime(new Date(end))}`;
  }
  if (status?.state === "pending") {
    return `begins ${formatTime(new Date(start))}, for ${writeDuration(end - start)}`;
  }
  return `${short(end - now)} left, until ${formatTime(new Date(end))}`;
}

/** @param {{ parts: Silence[], timeLeft: string, count: number, next?: Silence, rest: Silence[] }} row */
function item({ parts, timeLeft, count, next, rest }) {
  const [silence] = parts;
  const state = silence.status?.state;
  const href = `#/silences/${silence.id}`;
  const isAcknowledged = isAcknowledgement(silence);
  let title;
  let coverage;
  if (isAcknowledged) {
    title = h("div", { class: "title" }, h("a", { href }, titleOf(parts, count)), labelsOf(parts));
    coverage = `${count ? withCommas(count) : "none"} firing`;
  } else {
    const labels = silence.matchers.map((matcher) => h("span", { class: "label" }, folded(fromSilence(matcher))));
    const verb = state === "active" ? "covers" : "would cover";
    title = h("a", { href, class: "title" }, labels);
    coverage = `${verb} ${count ? alertCount(count) : "no alerts"}`;
  }
  return h(
    "li",
    {},
    title,
    commentOf(silence),
    h(
      "span",
      { class: "facts" },
      `${isAcknowledged ? "Acknowledged by " : ""}${authorOf(silence)} · ${timeLeft}`,
      state !== "expired" && ` · ${coverage}`,
    ),
    silence.annotations?.amfast_repeat && h("span", { class: "repeats" }, repeatsOf(silence.annotations)),
    linkToRest(rest),
    actions(parts, next),
  );
}

/** @param {Silence} silence */
export function authorOf({ createdBy, annotations }) {
  const editor = annotations?.amfast_changed_by;
  return `${createdBy || "No name"}${editor ? `, changed by ${editor}` : ""}`;
}

/**
 * An acknowledgement without a comment is stored with one that says nothing new.
 *
 * @param {Silence} silence
 */
export function commentOf(silence) {
  return !(isAcknowledgement(silence) && silence.comment === "Acknowledged") && texted("span", "text", silence.comment);
}
