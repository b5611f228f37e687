/**
 * Draws how many alerts began to fire in each hour of the last day.
 */

import { nowMs } from "./clock.js";
import { draw } from "./dom.js";
import { alertCount } from "./labels.js";
import { formatTime, short } from "./times.js";

export const [HOURS, HOUR_MS] = [24, 3_600_000];
const [WIDTH, HEIGHT] = [3, 16];
/** A shorter gap, as that of a restart, hides little, because senders repeat their alerts. */
const LONG_GAP_MS = 600_000;

/**
 * For each hour of the last day, the latest last, how much of it lies in long gaps of the history.
 *
 * @param {{ gaps: import("./api.js").Gap[] }} [coverage]
 */
export function unrecordedMs(coverage) {
  const gaps = (coverage?.gaps ?? [])
    .map(({ from, to }) => [Date.parse(from), Date.parse(to)])
    .filter(([fromMs, toMs]) => toMs - fromMs > LONG_GAP_MS);
  return Array.from({ length: HOURS }, (_, hour) => {
    const hourMs = nowMs() - (HOURS - hour) * HOUR_MS;
    const parts = gaps.map(([fromMs, toMs]) => Math.min(toMs, hourMs + HOUR_MS) - Math.max(fromMs, hourMs));
    return parts.reduce((sum, partMs) => sum + Math.max(partMs, 0), 0);
  });
}

/**
 * A sentence on the gaps, with a space in front; empty if there are none.
 *
 * @param {number[]} unrecorded what unrecordedMs gives
 */
export function gapsInWords(unrecorded) {
  const totalMs = unrecorded.reduce((sum, partMs) => sum + partMs, 0);
  return totalMs > 0 ? ` The history has no record of ${short(totalMs)} of that time.` : "";
}

/**
 * A bar for each hour, on a line that spans only the hours of which the history knows.
 *
 * @param {number[]} hours how many alerts began to fire in each, the latest last
 * @param {number} knownMs the time at which the history begins
 * @param {number[]} unrecorded what unrecordedMs gives
 * @param {string} title
 */
export function hourBars(hours, knownMs, unrecorded, title) {
  const startMs = nowMs() - HOURS * HOUR_MS;
  const firstKnown = Math.min(Math.floor((knownMs - startMs) / HOUR_MS), HOURS - 1);
  const highestCount = Math.max(...hours);
  return draw(
    "svg",
    { class: "hour-bars", viewBox: `0 0 ${HOURS * WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img" },
    draw("title", {}, title),
    runsOf(unrecorded.map((gapMs, hour) => hour >= firstKnown && gapMs === 0)).map(([from, to]) =>
      draw("rect", { class: "known", x: from * WIDTH, y: HEIGHT - 1, width: (to - from) * WIDTH, height: 1 }),
    ),
    hours.map((count, hour) => count > 0 && bar(count, hour)),
  );

  /**
   * @param {number} count
   * @param {number} hour
   */
  function bar(count, hour) {
    const height = Math.max((HEIGHT * count) / highestCount, 3);
    const box = { class: "fired", x: hour * WIDTH, y: HEIGHT - height, width: WIDTH - 0.5, height };
    const from = formatTime(new Date(startMs + hour * HOUR_MS));
    return draw("rect", box, draw("title", {}, `${alertCount(count)} in the hour from ${from}`));
  }
}

/**
 * Where each run of known hours begins and ends.
 *
 * @param {boolean[]} areKnown
 */
function runsOf(areKnown) {
  return areKnown.flatMap((isKnown, hour) =>
    isKnown && !areKnown[hour - 1] ? [[hour, [...areKnown, false].indexOf(false, hour)]] : [],
  );
}
