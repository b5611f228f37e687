/**
 * All silences, with author, comment and time left. The one that ends next comes first.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h, show, texted } from "../common/dom.js";
import { alertCount } from "../common/labels.js";
import { fromSilence, writeMatcher } from "../common/matchers.js";
import { recall } from "../common/memory.js";
import { notice, noticeFailure } from "../common/notices.js";
import { repeatsOf, seriesId } from "./repetition.js";
import { readSearch } from "../common/search.js";
import { formatTime, short, writeDuration } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Silence} Silence */

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const FIRST = 100;
const STATES = ["active", "pending", "expired"];
const PAUSE_MS = 80;
/** The next silence moves up when one expires. The second half of a double tap must not expire that one, too. */
const SECOND_TAP_MS = 800;
let expiredMs = 0;

/**
 * @param {HTMLElement} place
 * @param {Address} address
 */
export async function open(place, address) {
  /** @type {Silence[]} */
  let all = [];
  /** @type {Record<string, number>} */
  let covered = {};
  /** How many alerts each silence covers of those that the search field describes. @type {Record<string, number>} */
  let described = {};
  /** The id of the next window of each series whose window runs, by the id of that. @type {Map<string, string>} */
  let following = new Map();
  let state = "active";
  let most = FIRST;
  const field = h("input", {
    type: "search",
    placeholder: "Who, why, or an alert",
    "aria-label": "Search silences",
    value: address.matchers.map(writeMatcher).join(" "),
  });
  const mine = h("input", { type: "checkbox" });
  const tabs = h("p", { class: "tabs", role: "group", "aria-label": "State" });
  const list = h("ul", { class: "silences" });
  const none = h("p", { class: "none", hidden: true });
  const unsearched = h("p", { class: "problem", role: "status", hidden: true });
  const more = h("button", { class: "more", hidden: true, onclick: showAll }, "Show all");
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let waiting;
  field.addEventListener("input", () => {
    paint();
    clearTimeout(waiting);
    waiting = setTimeout(async () => {
      const [text, found] = [field.value, await describedNow()];
      if (text === field.value) {
        described = found;
        paint();
      }
    }, PAUSE_MS);
  });
  mine.addEventListener("input", paint);
  place.append(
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
    none,
    list,
    more,
  );
  await refresh();
  return {
    title: "Silences",
    refresh: (/** @type {string} */ what) => (what === "minute" ? paint() : what !== "cluster" && refresh(what)),
  };

  async function refresh(what = "all") {
    const [listed, counts, wanted] = await Promise.all([
      what === "alerts" ? { silences: all, following } : listedOnce(),
      api.silenced(),
      describedNow(),
    ]);
    ({ silences: all, following } = listed);
    covered = counts;
    described = wanted;
    paint();
  }

  /** @returns {Promise<Record<string, number>>} */
  async function describedNow() {
    const wanted = readSearch(field.value);
    try {
      const found = wanted.matchers.length + wanted.words.length > 0 ? await api.silenced(wanted) : {};
      unsearched.hidden = true;
      return found;
    } catch (error) {
      // While somebody types a regular expression, it may be invalid.
      unsearched.textContent = `The alerts were not searched: ${/** @type {Error} */ (error).message}`;
      unsearched.hidden = false;
      return {};
    }
  }

  function showAll() {
    most = Infinity;
    paint();
  }

  /** @param {string} wanted */
  function showOnly(wanted) {
    state = wanted;
    paint();
  }

  function paint() {
    const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = all.filter(
      (one) =>
        (words.every((word) => textOf(one).includes(word)) || described[one.id ?? ""]) &&
        (!mine.checked || isMine(one)),
    );
    tabs.replaceChildren(
      ...STATES.map((one) => {
        const count = found.filter((silence) => silence.status?.state === one).length;
        return h("button", { "aria-pressed": String(one === state), onclick: () => showOnly(one) }, `${one} ${count}`);
      }),
    );
    const wanted = found.filter((one) => one.status?.state === state);
    if (state === "expired") {
      wanted.reverse();
    }
    show(
      list,
      wanted.slice(0, most).map((silence) => ({
        silence,
        left: leftOf(silence),
        count: covered[silence.id ?? ""] ?? 0,
        next: following.get(silence.id ?? ""),
      })),
      ({ silence }) => silence.id ?? "",
      item,
    );
    none.textContent = words.length > 0 || mine.checked ? `No ${state} silence matches this.` : `No ${state} silences.`;
    none.hidden = wanted.length > 0;
    more.hidden = wanted.length <= most;
  }
}

/**
 * All silences by their end, with one window for each series, and the window that follows each running one.
 */
export async function listedOnce() {
  const [all, series] = await Promise.all([api.silences(), api.series(1)]);
  all.sort((one, other) => Date.parse(one.endsAt) - Date.parse(other.endsAt));
  const current = new Map(series.map(({ id, silenceID }) => [id, silenceID]));
  const listed = new Set(current.values());
  const latest = new Map(all.map((one) => [seriesId(one), one]));
  /** @type {Map<string, string>} */
  const following = new Map();
  const silences = all.filter((one) => {
    const shown = current.get(seriesId(one));
    if (!one.annotations?.amfast_repeat || listed.has(one.id ?? "")) {
      return true;
    }
    if (one.status?.state === "pending" && shown) {
      following.set(shown, one.id ?? "");
      return false;
    }
    return one.status?.state !== "expired" || (!shown && latest.get(seriesId(one)) === one);
  });
  return { silences, following };
}

/** @param {Silence} silence */
function isMine({ createdBy }) {
  const names = user.hasRules() && user.author() ? [user.author()] : [user.name(), recall("defaultCreator")];
  return createdBy !== "" && names.includes(createdBy);
}

/** @param {Silence} silence */
function textOf(silence) {
  const { createdBy, comment, matchers, id } = silence;
  const written = matchers.map((matcher) => writeMatcher(fromSilence(matcher)));
  return [createdBy, comment, id, seriesId(silence), ...written].join(" ").toLowerCase();
}

/** @param {Silence} silence */
export function leftOf({ startsAt, endsAt, status }) {
  const [start, end, now] = [Date.parse(startsAt), Date.parse(endsAt), nowMs()];
  if (status?.state === "expired") {
    return `ended ${formatTime(new Date(end))}`;
  }
  return status?.state === "pending"
    ? `begins ${formatTime(new Date(start))}, for ${writeDuration(end - start)}`
    : `${short(end - now)} left, until ${formatTime(new Date(end))}`;
}

/** @param {{ silence: Silence, left: string, count: number, next?: string }} row with the number of covered alerts */
function item({ silence, left, count, next }) {
  const state = silence.status?.state;
  return h(
    "li",
    {},
    h(
      "a",
      { href: `#/silences/${silence.id}`, class: "title" },
      silence.matchers.map((one) => h("span", { class: "label" }, writeMatcher(fromSilence(one)))),
    ),
    texted("span", "text", silence.comment),
    h(
      "span",
      { class: "facts" },
      `${silence.annotations?.amfast_acknowledged ? "Acknowledged by " : ""}${authorOf(silence)} · ${left}`,
      state !== "expired" &&
        ` · ${state === "active" ? "covers" : "would cover"} ${count ? alertCount(count) : "no alerts"}`,
    ),
    silence.annotations?.amfast_repeat && h("span", { class: "repeats" }, repeatsOf(silence.annotations)),
    actions(silence, next),
  );
}

/**
 * Buttons for a silence, if the user may change it. Each action can be undone.
 *
 * @param {Silence} silence
 * @param {string} [next] the id of the window that follows it in its series
 */
export function actions(silence, next) {
  if (!user.mayChange(silence)) {
    return undefined;
  }
  const id = silence.id ?? "";
  const edit = (/** @type {string} */ which, /** @type {string} */ text) =>
    h("a", { class: "button", href: `#/silences/${which}/edit` }, text);
  if (silence.status?.state === "expired") {
    return h("p", { class: "actions" }, edit(id, "Silence again"));
  }
  const isWindow = Boolean(silence.annotations?.amfast_repeat);
  const isRunning = silence.status?.state === "active";
  const canSkip = isWindow && (next || !isRunning);
  return h(
    "p",
    { class: "actions" },
    (isRunning || !isWindow) && h("button", { onclick: () => extend(silence).catch(noticeFailure) }, "+1 h"),
    edit(id, !isWindow ? "Edit" : isRunning ? "Edit window" : "Edit series"),
    isWindow && isRunning && h("button", { onclick: () => finish(silence).catch(noticeFailure) }, "Finish now"),
    next && edit(next, "Edit series"),
    canSkip && h("button", { onclick: () => skip(next ?? id).catch(noticeFailure) }, "Skip next"),
    h("button", { onclick: () => expire(silence, next).catch(noticeFailure) }, isWindow ? "End series" : "Expire"),
  );
}

/** @param {Silence} silence */
async function extend(silence) {
  const endsAt = new Date(Date.parse(silence.endsAt) + HOUR);
  await api.setSilence({ ...silence, endsAt: endsAt.toISOString() });
  const how = silence.status?.state === "active" ? "Silenced" : "Planned";
  notice(`${how} until ${formatTime(endsAt)}`, { label: "Undo", act: () => api.setSilence(silence) });
}

/** Whether this is the second half of a double tap. */
function isSecondTap() {
  if (nowMs() - expiredMs < SECOND_TAP_MS) {
    return true;
  }
  expiredMs = nowMs();
  return false;
}

/** @param {Silence} running */
async function finish(running) {
  if (!isSecondTap()) {
    const { next } = await api.changeWindow("finish", running.id ?? "");
    notice(`The window is finished. ${wordsForNext(next)}`, { label: "Undo", act: () => api.setSilence(running) });
  }
}

/** @param {string} id of the pending window */
async function skip(id) {
  if (!isSecondTap()) {
    const pending = await api.silence(id);
    const { window, next } = await api.changeWindow("skip", id);
    notice(`Skipped ${formatTime(new Date(window.startsAt))}. ${wordsForNext(next)}`, {
      label: "Undo",
      act: () => api.setSilence(pending),
    });
  }
}

/** @param {{ startsAt: string }} [next] */
function wordsForNext(next) {
  return next ? `The next begins ${formatTime(new Date(next.startsAt))}.` : "It was the last one.";
}

/**
 * @param {Silence} silence
 * @param {string} [next] the id of the window that follows it, which may have been edited or skipped
 */
async function expire(silence, next) {
  if (isSecondTap()) {
    return;
  }
  const pending = next ? await api.silence(next) : undefined;
  await api.expire(silence.id ?? "");
  expiredMs = nowMs();
  // The node moves a start in the past to the present. By the id it knows the author; a series has its own for that.
  const again = { ...silence, id: silence.annotations?.amfast_repeat ? undefined : silence.id };
  notice(silence.annotations?.amfast_repeat ? "The series has ended" : "Expired", {
    label: "Undo",
    async act() {
      const id = await api.setSilence(again);
      const successor = pending && (await listedOnce()).following.get(id);
      if (successor) {
        await api.setSilence({ ...pending, id: successor });
      }
      if (location.hash === `#/silences/${silence.id}`) {
        location.hash = `#/silences/${id}`;
      }
    },
  });
}

/** @param {Silence} silence */
export function authorOf({ createdBy, annotations }) {
  const editor = annotations?.amfast_changed_by;
  return `${createdBy || "No name"}${editor ? `, changed by ${editor}` : ""}`;
}
