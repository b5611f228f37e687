/**
 * Shows how often a group has fired in the last day, with a bar for each hour.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { draw, h } from "../common/dom.js";
import { alertCount, sumOf, withCommas } from "../common/labels.js";
import { formatTime, short } from "../common/times.js";

const HOURS = 24;
const HOUR_MS = 3_600_000;
const ENTRIES = 1000;
const [WIDTH, HEIGHT] = [10, 36];

/** A shorter gap, as that of a restart, hides little, because senders repeat their alerts. */
const LONG_GAP_MS = 600_000;

/**
 * For each hour of the last day, the latest last, how much of it lies in long gaps of the history.
 *
 * @param {{ gaps: api.Gap[] }} [coverage]
 */
export function unrecordedMs(coverage) {
  const gaps = (coverage?.gaps ?? [])
    .map(({ from, to }) => [Date.parse(from), Date.parse(to)])
    .filter(([fromMs, toMs]) => toMs - fromMs > LONG_GAP_MS);
  return Array.from({ length: HOURS }, (_, at) => {
    const hourMs = nowMs() - (HOURS - at) * HOUR_MS;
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

/** Gives the time from which the history is complete, or 0 if it has the whole day or cannot say. */
export async function knownSinceMs() {
  const counts = await api.historyCounts({ since: `${HOURS}h`, steps: 1 }, {}).catch(() => undefined);
  return counts && counts.knownSince > counts.since ? Date.parse(counts.knownSince) : 0;
}

/**
 * The content of the section; nothing if the history has no entry of the group in that time.
 *
 * @param {string} id
 * @param {Promise<number>} known what knownSinceMs gives
 * @param {import("../common/api.js").Group} [group] unless it has ended
 */
export async function lastDay(id, known, group) {
  const asked = { group: id, event: ["fired", "ended"], since: `${HOURS}h`, limit: ENTRIES, alerts: 1 };
  const { entries, next, cluster, coverage } = await api.history(asked);
  const hours = Array(HOURS).fill(0);
  let [times, firing] = [0, group ? sumOf(group.alerts) : 0];
  // Going back in time, the group has begun to fire wherever no alert is left.
  for (const { event, total, at } of entries) {
    firing = Math.max(firing + (event === "ended" ? total : -total), 0);
    if (event === "fired") {
      times += firing === 0 ? 1 : 0;
      const ago = Math.floor((nowMs() - Date.parse(at)) / HOUR_MS);
      hours[HOURS - 1 - Math.min(Math.max(ago, 0), HOURS - 1)] += total;
    }
  }
  const began = hours.reduce((sum, one) => sum + one, 0);
  if (began === 0) {
    return [];
  }
  const least = next !== null || cluster?.unasked.some(({ retired }) => !retired) ? "at least " : "";
  const often = times === 1 ? "once" : `${withCommas(times)} times`;
  const text =
    times > 0
      ? `Fired ${least}${often} in the last day, with ${alertCount(began)}.`
      : `${least ? "At least " : ""}${alertCount(began)} joined in the last day.`;
  const axis = h("p", { class: "axis" }, h("span", {}, "24h ago"), h("span", {}, "now"));
  const knownMs = await known;
  const gap =
    knownMs > nowMs() - HOURS * HOUR_MS && ` The history is incomplete before ${formatTime(new Date(knownMs))}.`;
  const unrecorded = unrecordedMs(coverage);
  const said = h("p", {}, text, gap, gapsInWords(unrecorded));
  return [h("h2", {}, "The last day"), said, bars(hours, knownMs, unrecorded), axis];
}

/**
 * @param {number[]} hours how many alerts began to fire in each, the latest last
 * @param {number} knownMs hours before this time are not drawn as quiet ones
 * @param {number[]} unrecorded nor are those with a gap
 */
function bars(hours, knownMs, unrecorded) {
  const most = Math.max(...hours);
  return draw(
    "svg",
    {
      viewBox: `0 0 ${HOURS * WIDTH} ${HEIGHT}`,
      preserveAspectRatio: "none",
      role: "img",
      "aria-label": "Alerts that began to fire in each hour",
    },
    hours.map((count, at) => {
      const fromMs = nowMs() - (HOURS - at) * HOUR_MS;
      const height = count > 0 ? Math.max((HEIGHT * count) / most, 5) : fromMs < knownMs || unrecorded[at] ? 0 : 1.5;
      const from = formatTime(new Date(fromMs));
      const box = { x: at * WIDTH, y: HEIGHT - height, width: WIDTH - 1.5, height, class: count > 0 && "fired" };
      return draw("rect", box, count > 0 && draw("title", {}, `${alertCount(count)} in the hour from ${from}`));
    }),
  );
}
