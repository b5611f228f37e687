/**
 * The week ahead: planned silences and the windows of recurring silences, as bars over the hours of each day.
 */

import { nowMs } from "../common/clock.js";
import { guard } from "../alerts/moving_rows.js";
import * as api from "../common/api.js";
import { midnight, writer } from "../common/days.js";
import { draw, h, show } from "../common/dom.js";
import { fromSilence, readMatchers, writeMatcher } from "../common/matchers.js";
import { isAcknowledgement } from "./acknowledgements.js";
import { finishButton } from "./actions.js";
import { folded } from "./folding.js";
import { recurringId } from "./repetition.js";
import * as user from "../common/user.js";
import { changeOneWindow } from "./window_change.js";

/**
 * @typedef {object} Window
 * @property {string} key
 * @property {string} id of the silence that it is, or that it will be made from
 * @property {number} from
 * @property {number} to
 * @property {string} comment
 * @property {string[]} matchers
 * @property {"" | "repeats" | "moved" | "skipped"} note
 * @property {api.Silence} [stored] that silence, if the user may change the window here
 * @property {api.PlannedWindow} [planned] if it repeats and has not begun
 */
/** @typedef {{ from: number, to: number, windows: Window[], now: number }} Day */

const DAYS = 7;
/** The node names 62 windows of a recurring silence at most. */
const WEEKS = 8;
/** A day shows so many windows. */
const MOST = 20;
const HOURS = [0, 6, 12, 18];
const LANE = 22;
const BARS = { "": "once", repeats: "again", moved: "again", skipped: "skipped" };

/**
 * @param {HTMLElement} container
 * @param {import("../common/address.js").Address} address whose id says how many weeks ahead
 */
export async function open(container, address) {
  const week = Math.min(Math.max(Number.parseInt(address.id, 10) || 0, 0), WEEKS - 1);
  const date = writer({ weekday: "short", day: "numeric", month: "short" });
  const clock = writer({ hour: "2-digit", minute: "2-digit" });
  const days = Array.from({ length: DAYS }, () => ({ head: h("div", { class: "day" }), list: h("ul") }));
  const weekList = h(
    "ol",
    { class: "week" },
    days.map(({ head, list }) => h("li", {}, head, list)),
  );
  const omissionNote = h("p", { class: "facts" });
  const step = (/** @type {number} */ to, /** @type {string} */ text) =>
    to >= 0 && to < WEEKS && h("a", { class: "button", href: to > 0 ? `#/plan/${to}` : "#/plan" }, text);
  container.append(
    h("h1", {}, "Planned silences"),
    h(
      "p",
      { class: "actions" },
      user.may("silence") && h("a", { class: "button main", href: "#/silences/plan" }, "Plan a silence"),
      step(week - 1, "Week before"),
      step(week + 1, "Week after"),
    ),
    weekList,
    omissionNote,
  );
  guard(weekList);
  await refresh();
  return { title: "Planned silences", refresh };

  async function refresh(topic = "all") {
    if (topic === "alerts" || topic === "cluster") {
      return;
    }
    const [silences, recurringSilences] = await Promise.all([
      api.silences(),
      api.recurringSilences((week + 1) * DAYS + 2),
    ]);
    const allWindows = windowsOf(silences, recurringSilences);
    const now = nowMs();
    days.forEach(({ head, list }, count) => {
      const [from, to] = [0, 1].map((more) => midnight(now, week * DAYS + count + more));
      const ofDay = allWindows.filter((window) => window.from < to && window.to > from);
      const day = { from, to, windows: ofDay.slice(0, MOST), now: from <= now ? now : 0 };
      head.replaceChildren(h("h2", {}, date(from), day.now > 0 && h("small", {}, " today")), bars(day));
      const rows = day.windows.map((window) => ({ window, times: timesOf(window, day), isToday: day.now > 0 }));
      const rest = ofDay.length > MOST ? [`and ${ofDay.length - MOST} more`] : [];
      show(
        list,
        [...rows, ...rest],
        (row) => (typeof row === "string" ? "rest" : row.window.key),
        (row) => (typeof row === "string" ? h("li", {}, row) : windowItem(row.window, row.times, row.isToday)),
      );
    });
    const holding = silences
      .filter((silence) => !isAcknowledgement(silence))
      .filter(({ annotations, status }) => status?.state === "active" && !annotations?.amfast_repeat).length;
    const text = holding === 1 ? "1 other silence that holds now" : `${holding} other silences that hold now`;
    omissionNote.replaceChildren(
      "Not shown: ",
      ...(holding > 0 ? [h("a", { href: "#/silences" }, text), ", and "] : []),
      "the time intervals of the configuration.",
    );
  }

  /**
   * @param {Window} window
   * @param {Day} day
   */
  function timesOf({ from, to }, day) {
    const time = (/** @type {number} */ ms) => (ms < day.from || ms > day.to ? `${date(ms)}, ${clock(ms)}` : clock(ms));
    return `${time(from)} to ${time(to)}`;
  }
}

/**
 * @param {Window} window
 * @param {string} times
 * @param {boolean} isToday
 */
function windowItem({ id, comment, matchers, note, stored, planned }, times, isToday) {
  // The dialog names its window, so a tap that was meant for another row changes nothing.
  const change = stored && planned && (() => changeOneWindow(planned, note === "skipped", stored));
  return h(
    "li",
    { class: note === "skipped" && note },
    h("a", { href: `#/silences/${id}` }, times),
    h("span", {}, comment),
    matchers.map((matcher) => h("span", { class: "label" }, readMatchers(matcher).matchers.map(folded)[0] ?? matcher)),
    note && h("span", { class: "repeats" }, note),
    change && h("p", { class: "actions" }, h("button", { name: "change", onclick: change }, "Change")),
    stored && !planned && isToday && h("p", { class: "actions" }, finishButton(stored)),
  );
}

/**
 * @param {api.Silence[]} silences
 * @param {api.RecurringSilence[]} recurringSilences
 * @returns {Window[]} the earliest first
 */
function windowsOf(silences, recurringSilences) {
  const byId = new Map(silences.map((silence) => [silence.id, silence]));
  const running = silences.filter(
    ({ annotations, status }) => annotations?.amfast_repeat && status?.state === "active",
  );
  const begun = new Set(
    running.flatMap((silence) => [silence.id, recurringId(silence)].map((id) => `${id} ${silence.startsAt}`)),
  );
  const recurringIds = new Set(recurringSilences.flatMap(({ id, silenceID }) => [id, silenceID]));
  const single = silences
    .filter(({ id = "", status }) => status?.state === "pending" && !recurringIds.has(id))
    .filter((silence) => !recurringIds.has(recurringId(silence)));
  const later = recurringSilences.flatMap((recurring) => {
    const { silenceID, comment, matchers } = recurring.later ?? recurring;
    const silence = byId.get(silenceID);
    // A node that does not name the days of windows cannot change them either.
    const stored = recurring.later && silence && user.mayChange(silence) ? silence : undefined;
    const of = (/** @type {api.PlannedWindow} */ planned, /** @type {Window["note"]} */ note) => {
      const key = `${recurring.id} ${planned.day ?? planned.startsAt}`;
      return { key, id: silenceID, ...spanOf(planned), comment, matchers, note, stored, planned };
    };
    return [
      ...recurring.windows
        .filter(({ startsAt }) => ![recurring.id, recurring.silenceID].some((id) => begun.has(`${id} ${startsAt}`)))
        .map((planned) => of(planned, planned.isMoved ? "moved" : "repeats")),
      ...(recurring.skipped ?? []).map((planned) => of(planned, "skipped")),
    ];
  });
  return [...[...running, ...single].map(storedWindow), ...later].sort(
    (first, second) => first.from - second.from || first.key.localeCompare(second.key),
  );
}

/**
 * @param {api.Silence} silence
 * @returns {Window}
 */
function storedWindow(silence) {
  const { id = "", comment, annotations, status } = silence;
  const isRunning = Boolean(annotations?.amfast_repeat) && status?.state === "active";
  return {
    key: id,
    id,
    ...spanOf(silence),
    comment,
    matchers: silence.matchers.map(fromSilence).map(writeMatcher),
    note: isRunning ? "repeats" : "",
    stored: isRunning && user.mayChange(silence) ? silence : undefined,
  };
}

/** @param {{ startsAt: string, endsAt: string }} times */
function spanOf({ startsAt, endsAt }) {
  return { from: Date.parse(startsAt), to: Date.parse(endsAt) };
}

/**
 * The hours of a day with a bar for each window. Those that overlap get lanes of their own.
 *
 * @param {Day} day
 */
function bars({ from, to, windows, now }) {
  const percentOf = (/** @type {number} */ ms) => (100 * (Math.min(Math.max(ms, from), to) - from)) / (to - from);
  /** Until when each lane is taken. */
  const lanes = [0];
  const drawn = windows.map((window) => {
    const free = lanes.findIndex((until) => until <= window.from);
    const lane = free < 0 ? lanes.length : free;
    lanes[lane] = window.to;
    const size = {
      x: `${percentOf(window.from)}%`,
      width: `${Math.max(percentOf(window.to) - percentOf(window.from), 0.5)}%`,
      height: LANE - 4,
    };
    const bar = draw("rect", { ...size, y: LANE * (lane + 1) - 2, rx: 3, class: BARS[window.note] });
    return draw("a", { href: `#/silences/${window.id}`, tabindex: -1 }, draw("title", {}, window.comment), bar);
  });
  const hours = HOURS.flatMap((hour) => {
    const x = `${hour / 0.24}%`;
    return [draw("line", { x1: x, x2: x, y1: 0, y2: "100%" }), draw("text", { x, dx: 4, y: 13 }, `${hour}:00`)];
  });
  return draw(
    "svg",
    { height: LANE * (lanes.length + 1), "aria-hidden": "true" }, // the list below says the same
    now > 0 && draw("rect", { class: "past", width: `${percentOf(now)}%`, height: "100%" }),
    hours,
    drawn,
  );
}
