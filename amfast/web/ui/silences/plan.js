/**
 * The week ahead: planned silences and the windows of recurring silences, as bars over the hours of each day.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { midnight, writer } from "../common/days.js";
import { draw, h, show } from "../common/dom.js";
import { fromSilence, readMatchers, writeMatcher } from "../common/matchers.js";
import { isAcknowledgement } from "./acknowledgements.js";
import { finishButton, skipButton } from "./actions.js";
import { folded } from "./folding.js";
import { recurringId } from "./repetition.js";
import * as user from "../common/user.js";

/** @typedef {{ id: string, from: number, to: number, comment: string, matchers: string[], repeats: boolean }} Window */
/** @typedef {{ from: number, to: number, windows: Window[], more: number, now: number, running: Running[] }} Day */
/** @typedef {{ silence: api.Silence, next?: api.Silence }} Running a window that the user may end, and the next */

const DAYS = 7;
/** The node names 62 windows of a recurring silence at most. */
const WEEKS = 8;
/** A day shows so many windows. */
const MOST = 20;
const HOURS = [0, 6, 12, 18];
const LANE = 22;

/**
 * @param {HTMLElement} container
 * @param {import("../common/address.js").Address} address whose id says how many weeks ahead
 */
export async function open(container, address) {
  const week = Math.min(Math.max(Number.parseInt(address.id, 10) || 0, 0), WEEKS - 1);
  const date = writer({ weekday: "short", day: "numeric", month: "short" });
  const clock = writer({ hour: "2-digit", minute: "2-digit" });
  const days = h("ol", { class: "week" });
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
    days,
    omissionNote,
  );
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
    const running = runningWindows(silences);
    const shown = Array.from({ length: DAYS }, (_, count) => {
      const [from, to] = [0, 1].map((more) => midnight(now, week * DAYS + count + more));
      const windows = allWindows.filter((window) => window.from < to && window.to > from);
      return {
        from,
        to,
        windows: windows.slice(0, MOST),
        more: windows.length - MOST,
        now: from <= now ? now : 0,
        running,
      };
    });
    show(days, shown, ({ from }) => String(from), dayItem);
    const listed = new Set(recurringSilences.map(({ silenceID }) => silenceID));
    const holding = silences
      .filter((silence) => !isAcknowledgement(silence))
      .filter(({ id = "", status }) => status?.state === "active" && !listed.has(id)).length;
    const text = holding === 1 ? "1 other silence that holds now" : `${holding} other silences that hold now`;
    omissionNote.replaceChildren(
      "Not shown: ",
      ...(holding > 0 ? [h("a", { href: "#/silences" }, text), ", and "] : []),
      "the time intervals of the configuration.",
    );
  }

  /** @param {Day} day */
  function dayItem(day) {
    const time = (/** @type {number} */ ms) => (ms < day.from || ms > day.to ? `${date(ms)}, ${clock(ms)}` : clock(ms));
    const lines = day.windows.map(({ id, from, to, comment, matchers, repeats }) =>
      h(
        "li",
        {},
        h("a", { href: `#/silences/${id}` }, `${time(from)} to ${time(to)}`),
        h("span", {}, comment),
        matchers.map((matcher) =>
          h("span", { class: "label" }, readMatchers(matcher).matchers.map(folded)[0] ?? matcher),
        ),
        repeats && h("span", { class: "repeats" }, "repeats"),
        day.running
          .filter(({ silence }) => silence.id === id && day.now > 0 && from <= Date.parse(silence.startsAt))
          .map(({ silence, next }) => h("p", { class: "actions" }, finishButton(silence), skipButton(next))),
      ),
    );
    return h(
      "li",
      {},
      h("h2", {}, date(day.from), day.now > 0 && h("small", {}, " today")),
      bars(day),
      h("ul", {}, lines, day.more > 0 && h("li", {}, `and ${day.more} more`)),
    );
  }
}

/**
 * @param {import("../common/api.js").Silence[]} silences
 * @param {import("../common/api.js").RecurringSilence[]} recurringSilences
 * @returns {Window[]} the earliest first
 */
function windowsOf(silences, recurringSilences) {
  const recurringIds = new Set(recurringSilences.flatMap(({ id, silenceID }) => [id, silenceID]));
  const single = silences
    .filter(({ id = "", status }) => status?.state === "pending" && !recurringIds.has(id))
    .filter((silence) => !recurringIds.has(recurringId(silence)))
    .map((silence) => ({ ...silence, matchers: silence.matchers.map(fromSilence).map(writeMatcher), repeats: false }));
  const repeated = recurringSilences.flatMap((recurring) =>
    recurring.windows.map((times) => ({ ...recurring, ...times, id: recurring.silenceID, repeats: true })),
  );
  return [...single, ...repeated]
    .map(({ id = "", startsAt, endsAt, comment, matchers, repeats }) => ({
      id,
      comment,
      matchers,
      repeats,
      from: Date.parse(startsAt),
      to: Date.parse(endsAt),
    }))
    .sort((first, second) => first.from - second.from);
}

/**
 * @param {api.Silence[]} silences
 * @returns {Running[]}
 */
function runningWindows(silences) {
  const inState = (/** @type {string} */ state) =>
    silences.filter(({ annotations, status }) => annotations?.amfast_repeat && status?.state === state);
  const pending = new Map(inState("pending").map((silence) => [recurringId(silence), silence]));
  return inState("active")
    .filter(user.mayChange)
    .map((silence) => ({ silence, next: pending.get(recurringId(silence)) }));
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
    const bar = draw("rect", { ...size, y: LANE * (lane + 1) - 2, rx: 3, class: window.repeats ? "again" : "once" });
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
