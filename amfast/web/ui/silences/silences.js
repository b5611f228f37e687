/**
 * All silences, with author, comment and time left. The one that ends next comes first. Acknowledgements follow in a
 * list of their own.
 */

import { held } from "../alerts/moving_rows.js";
import { SILENCE_STATES, silencesAddress } from "../common/address.js";
import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h, texted } from "../common/dom.js";
import { alertCount, withCommas } from "../common/labels.js";
import { fromSilence, readSearch, writeMatcher } from "../common/matchers.js";
import { ask } from "../common/request.js";
import { byTap, isAcknowledgement, labelsOf, linkToRest, restOf, titleOf } from "./acknowledgements.js";
import { actions } from "./actions.js";
import { folded } from "./folding.js";
import { inTurn } from "./in_turn.js";
import { listedOnce } from "./recurring.js";
import { repeatsOf, recurringId } from "./repetition.js";
import { selecting } from "./selecting.js";
import { formatTime, short, writeDuration } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Silence} Silence */
/**
 * @typedef {import("./selecting.js").Row & { timeLeft: string, next?: Silence, rest: Silence[], fate?: string }} Row
 *   `fate` says why a row that is held in its place has left the list
 */

const FIRST = 100;
const PAUSE_MS = 80;
const LEFT_OUT = "Planned and recurring silences and acknowledgements are left out.";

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
  /** What the node says covers nothing, once it has been asked. @type {{ ids: Set<string>, doubt: string } | undefined} */
  let unused;
  const refresh = inTurn(load);
  const search = [...address.matchers.map(writeMatcher), address.silences.search].join(" ").trim();
  let filter = { ...address.silences, search };
  const field = h("input", {
    type: "search",
    placeholder: "Who, why, or an alert",
    "aria-label": "Search silences",
    value: search,
  });
  const mine = h("input", { type: "checkbox", checked: filter.mine, oninput: () => choose({ mine: mine.checked }) });
  const onlyUnused = h("input", { type: "checkbox", checked: filter.unused, oninput: chooseUnused });
  const tabs = SILENCE_STATES.map((state) => h("button", { onclick: () => choose({ state }) }));
  const list = h("ul", { class: "silences" });
  const acknowledgements = h("ul", { class: "acknowledgements" });
  const apart = h("section", { hidden: true }, h("h2", {}, "Acknowledgements"), acknowledgements);
  const unusedNote = h("p", { class: "facts", role: "status" });
  const emptyNote = h("p", { class: "none", hidden: true });
  const unsearched = h("p", { class: "problem", role: "status", hidden: true });
  const [more, moreApart] = ["Show all", "Show all acknowledgements"].map((text) =>
    h("button", { class: "more", hidden: true, onclick: () => choose({ all: true }) }, text),
  );
  const region = h("div", {}, list, more, apart, moreApart);
  const rows = held(region, paint);
  const selection = selecting(region, showEnded);
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  field.addEventListener("input", () => {
    choose({ search: field.value });
    clearTimeout(timer);
    timer = setTimeout(async () => {
      const text = field.value;
      const counts = await describedNow();
      if (text === field.value) {
        described = counts;
        rows.letGo();
        paint();
      }
    }, PAUSE_MS);
  });
  container.append(
    h("h1", {}, "Silences"),
    h(
      "form",
      { class: "search", role: "search", onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
      field,
      h("label", {}, mine, " Mine"),
      h("label", {}, onlyUnused, " Covering nothing"),
      user.may("silence") && h("a", { class: "button main", href: "#/silences/new" }, "New"),
      h("a", { class: "button", href: "#/plan" }, "Plan"),
    ),
    h("p", { class: "tabs", role: "group", "aria-label": "State" }, tabs),
    unsearched,
    unusedNote,
    emptyNote,
    selection.bar,
    region,
  );
  await refresh("all");
  return {
    title: "Silences",
    refresh(/** @type {string} */ topic) {
      if (topic === "minute") {
        paint();
      }
      // A silence whose last alert has ended is found within a minute, because the node asks its peers for that.
      const isNeeded = topic === "minute" ? filter.unused : topic !== "cluster";
      return isNeeded ? refresh(topic) : undefined;
    },
  };

  /** @param {string[]} topics */
  async function load(topics) {
    const isOfAlerts = topics.every((topic) => topic === "alerts");
    const text = field.value;
    const [listed, judged, counts, describedCounts] = await Promise.all([
      isOfAlerts ? undefined : listedOnce(),
      isOfAlerts || !filter.unused ? undefined : unusedNow(),
      api.silenced(),
      describedNow(),
    ]);
    if (listed) {
      ({ silences: allSilences, following } = listed);
      unused = judged;
    }
    covered = counts;
    described = text === field.value ? describedCounts : described;
    paint();
  }

  /** The person has read which rows go, so none of them has to keep its place. */
  async function showEnded() {
    await refresh("silences");
    rows.letGo();
    paint();
  }

  /** @returns {Promise<Record<string, number>>} */
  async function describedNow() {
    const wanted = readSearch(field.value);
    try {
      const counts = wanted.matchers.length + wanted.words.length > 0 ? await api.silenced(wanted) : {};
      unsearched.hidden = true;
      return counts;
    } catch (error) {
      // While somebody types a regular expression, it may be invalid.
      unsearched.textContent = `The alerts were not searched: ${/** @type {Error} */ (error).message}`;
      unsearched.hidden = false;
      return {};
    }
  }

  /** @param {Partial<import("../common/address.js").SilenceFilter>} change */
  function choose(change) {
    filter = { ...filter, ...change };
    history.replaceState(null, "", silencesAddress(filter));
    rows.letGo();
    paint();
  }

  function chooseUnused() {
    unused = undefined;
    choose(onlyUnused.checked ? { unused: true, state: "active" } : { unused: false });
    refresh("all").catch((error) => {
      unusedNote.textContent = `It is not known which silences cover nothing. ${error.message}`;
    });
  }

  /**
   * @param {Silence[]} parts
   * @param {string[]} words
   */
  function isWanted(parts, words) {
    const [{ id = "" }] = parts;
    return (
      (!filter.mine || isMine(parts[0])) &&
      (!filter.unused || (unused?.ids.has(id) && !covered[id])) &&
      (hasWords(parts, words) || parts.some((part) => described[part.id ?? ""]))
    );
  }

  function paint() {
    const { state } = filter;
    const words = filter.search.toLowerCase().split(/\s+/).filter(Boolean);
    const matching = byTap(state === "expired" ? [...allSilences].reverse() : allSilences).filter((parts) =>
      isWanted(parts, words),
    );
    const inState = (/** @type {string} */ name) => matching.filter(([first]) => first.status?.state === name);
    const isAsking = filter.unused && !unused;
    for (const [index, name] of SILENCE_STATES.entries()) {
      tabs[index].textContent = `${name} ${isAsking ? "…" : inState(name).length}`;
      tabs[index].ariaPressed = String(name === state);
    }
    const listed = inState(state).map(briefRow);
    const silenced = listed.filter(({ parts }) => !isAcknowledgement(parts[0]));
    const acknowledged = listed.filter(({ parts }) => isAcknowledgement(parts[0]));
    const doubt = (filter.unused && unused?.doubt) || "";
    selection.update(listed, doubt);
    showRows(list, silenced, more);
    showRows(acknowledgements, acknowledged, moreApart);
    unusedNote.textContent = isAsking
      ? "Asking which silences cover nothing…"
      : `These match no alert that fires now. ${doubt} ${LEFT_OUT}`;
    unusedNote.className = doubt ? "limits" : "facts";
    unusedNote.hidden = !filter.unused;
    const isFiltered = words.length > 0 || filter.mine || filter.unused;
    emptyNote.textContent = isFiltered ? `No ${state} silence matches this.` : `No ${state} silences.`;
    emptyNote.hidden = isAsking || list.hasChildNodes() || acknowledgements.hasChildNodes();
    apart.hidden = !acknowledgements.hasChildNodes();
  }

  /** @param {Silence[]} parts */
  function briefRow(parts) {
    const ids = parts.map(({ id = "" }) => id).sort();
    return { key: ids[0], parts, count: ids.reduce((sum, id) => sum + (covered[id] ?? 0), 0) };
  }

  /**
   * @param {HTMLElement} element
   * @param {import("./selecting.js").Row[]} items
   * @param {HTMLElement} showAll
   */
  function showRows(element, items, showAll) {
    const limit = filter.all ? Infinity : FIRST;
    // The parts of an acknowledgement change one by one, and make two rows for a moment.
    const isJoined = (/** @type {Row} */ { key }) => items.some(({ parts }) => parts.some(({ id }) => id === key));
    const asGone = (/** @type {Row} */ row) => (isJoined(row) ? undefined : withFate(row));
    rows.show(element, { items, limit, complete, asGone }, (row) => item(row, selection.box(row)));
    if (element.childElementCount >= Math.min(items.length, limit)) {
      showAll.hidden = items.length <= limit; // This would move the rows below, if they are held.
    }
  }

  /**
   * @param {import("./selecting.js").Row} row
   * @returns {Row}
   */
  function complete(row) {
    const [first] = row.parts;
    return { ...row, timeLeft: leftOf(first), next: following.get(first.id ?? ""), rest: restOf(first, allSilences) };
  }

  /** @param {Row} row */
  function withFate(row) {
    const state = allSilences.find(({ id }) => id === row.key)?.status?.state ?? "expired";
    if (state === "expired") {
      return { ...row, fate: "Ended" };
    }
    return { ...row, fate: state === "active" && filter.state === "pending" ? "Has begun" : "Has changed" };
  }
}

async function unusedNow() {
  /** @type {{ silenceIDs: string[], doubts: string[] }} */
  const { silenceIDs, doubts } = await ask("silences/unused");
  return { ids: new Set(silenceIDs), doubt: doubts.length > 0 ? `That is not certain: ${doubts.join("; ")}.` : "" };
}

/** @param {Silence} silence */
function isMine({ createdBy }) {
  const names = user.hasRules() && user.author() ? [user.author()] : [user.name(), user.typedName()];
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

/**
 * @param {Row} row
 * @param {HTMLElement | false} box that selects it
 */
function item({ parts, timeLeft, count, next, rest, fate }, box) {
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
  const buttons = actions(parts, next);
  for (const controls of [box, buttons]) {
    if (fate && controls) {
      controls.inert = true; // They keep their room, so that nothing moves.
    }
  }
  return h(
    "li",
    { class: fate && "gone" },
    // It takes the focus from the button that was pressed, so the keyboard goes on from here.
    fate && h("button", { class: "fate", "aria-disabled": "true" }, fate),
    box,
    title,
    commentOf(silence),
    h(
      "span",
      { class: "facts" },
      h("span", {}, `${isAcknowledged ? "Acknowledged by " : ""}${authorOf(silence)}`),
      h("span", { class: "left" }, h("span", {}, " · "), timeLeft),
      state !== "expired" && h("span", {}, ` · ${coverage}`),
    ),
    silence.annotations?.amfast_repeat && h("span", { class: "repeats" }, repeatsOf(silence.annotations)),
    linkToRest(rest),
    buttons,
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
