/**
 * Draws how much has happened: a row of bars for each kind of event, and a row of marks for what the nodes did.
 */

import { midnight, writer } from "../common/days.js";
import { draw, h } from "../common/dom.js";
import { withCommas } from "../common/labels.js";
import { wordsOfGap } from "./gaps.js";

/** @typedef {{ at: number, text: string, isBad: boolean }} Mark */
/** @typedef {{ name: string, text: string, steps: number[], total: number }} Row */

const [ROW, LABEL, MARKS, AXIS] = [66, 30, 48, 20];
const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];

/**
 * Each row has its own scale. Positions are percentages, so the drawing fits any width without stretching its text.
 *
 * @param {import("../common/api.js").HistoryCounts} counts
 * @param {Mark[]} marks
 * @param {import("../common/api.js").Lack[]} gaps
 * @param {number} chosen the start of the step that is highlighted
 * @param {(ms: number) => void} choose called with the start of a step that was clicked
 */
export function timeLine(counts, marks, gaps, chosen, choose) {
  const [since, until, knownSince] = [counts.since, counts.until, counts.knownSince].map(Date.parse);
  const steps = counts.fired.length;
  const stepMs = (until - since) / steps;
  const xOf = (/** @type {number} */ ms) => `${(100 * (ms - since)) / (until - since)}%`;
  const series = rowsOf(counts);
  const bottom = series.length * ROW + MARKS;
  const time = writer({ weekday: "short", hour: "2-digit", minute: "2-digit" });
  const failedRow = series.findIndex(({ name }) => name === "failed");
  const shades = gaps.map((gap) => ({
    from: Math.max(gap.from ? Date.parse(gap.from) : Math.min(knownSince, Date.parse(gap.to)), since),
    to: Math.min(Date.parse(gap.to), until),
    text: h("span", {}, wordsOfGap(gap)).textContent,
    // The other members have recorded all but a node's failures.
    rows: gap.kind === "failures" ? { y: failedRow * ROW + 4, height: ROW - 4 } : { height: bottom },
  }));
  const rows = series.map(({ name, text, steps: numbers, total }, row) => {
    const base = (row + 1) * ROW;
    const highestCount = Math.max(...numbers);
    const bars = numbers.map((count, step) => {
      const height = Math.max(((ROW - LABEL) * count) / highestCount, 3);
      return (
        count > 0 &&
        draw("rect", { x: xOf(since + (step + 0.1) * stepMs), width: `${80 / steps}%`, y: base - height, height })
      );
    });
    const sum = draw("tspan", { class: "sum", dx: 6 }, withCommas(total));
    return draw(
      "g",
      { class: name },
      draw("line", { x2: "100%", y1: base, y2: base }),
      draw("text", { y: base - ROW + 24 }, text, sum),
      bars,
    );
  });
  const columns = counts.fired.map((_, step) => {
    const from = since + step * stepMs;
    const box = { x: xOf(from), width: `${100 / steps}%`, height: bottom };
    const isUnknown = from + stepMs <= knownSince;
    const lines = [
      `${time(from)} to ${time(from + stepMs)}`,
      ...(isUnknown ? ["Not known"] : series.map((row) => `${row.text}: ${withCommas(row.steps[step])}`)),
      ...marks.filter((mark) => from <= mark.at && mark.at < from + stepMs).map(({ text }) => text),
      ...shades.filter((shade) => shade.from < from + stepMs && from < shade.to).map(({ text }) => text),
    ];
    const kind = from === chosen ? "step chosen" : "step";
    return draw("rect", { ...box, class: kind, onclick: () => choose(from) }, draw("title", {}, lines.join("\n")));
  });
  const summary = series.map(({ text, total }) => `${text}: ${total}`).join(". ");
  return draw(
    "svg",
    { class: "time-line", height: bottom + AXIS, role: "img", "aria-label": summary },
    knownSince > since && draw("rect", { class: "unrecorded", width: xOf(knownSince), height: bottom }),
    shades.map(({ from, to, rows }) =>
      draw("rect", { class: "unrecorded gap", x: xOf(from), width: xOf(since + to - from), ...rows }),
    ),
    ticks(since, until).flatMap(({ ms, text }) => [
      draw("line", { class: "tick", x1: xOf(ms), x2: xOf(ms), y2: bottom + 4 }),
      draw("text", { class: "axis", x: xOf(ms), y: bottom + 16 }, text),
    ]),
    rows,
    draw("text", { y: bottom - MARKS + 24 }, "Reloads, restarts and lost nodes"),
    draw("line", { x2: "100%", y1: bottom, y2: bottom }),
    [...marks]
      .sort((first, second) => Number(first.isBad) - Number(second.isBad))
      .map((mark) => draw("circle", { class: mark.isBad ? "bad" : "usual", cx: xOf(mark.at), cy: bottom - 10, r: 5 })),
    columns,
  );
}

/**
 * A group that fails all night is in each step, and once in the total.
 *
 * @param {import("../common/api.js").HistoryCounts} counts
 * @returns {Row[]}
 */
function rowsOf({ fired, notified, failedGroups, muted }) {
  const summed = (/** @type {number[]} */ steps) => ({ steps, total: steps.reduce((sum, count) => sum + count) });
  return [
    { name: "fired", text: "Alerts that fired", ...summed(fired) },
    { name: "notified", text: "Notifications", ...summed(notified) },
    { name: "failed", text: "Groups with failed attempts", ...failedGroups },
    { name: "muted", text: "Alerts that were muted", ...summed(muted) },
  ];
}

/**
 * Round times between two others, but not so near to the edges that their text would be cut off.
 *
 * @param {number} since
 * @param {number} until
 */
function ticks(since, until) {
  const span = until - since;
  let everyMs = 15 * MINUTE;
  if (span > DAY) {
    everyMs = DAY;
  } else if (span > HOUR) {
    everyMs = 6 * HOUR;
  }
  const write = writer(span > DAY ? { weekday: "short" } : { hour: "2-digit", minute: "2-digit" });
  const ticksMs = [];
  for (let day = 0; midnight(since, day) < until; day++) {
    for (let afterMs = 0; afterMs < DAY; afterMs += everyMs) {
      ticksMs.push(midnight(since, day) + afterMs);
    }
  }
  return ticksMs
    .filter((ms) => ms > since + span / 20 && ms < until - span / 20)
    .map((ms) => ({ ms, text: write(ms) }));
}
