/**
 * Shows how often a group has fired in the last day, with a bar for each hour.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { gapsInWords, HOUR_MS, HOURS, hourBars, unrecordedMs } from "../common/hour_bars.js";
import { alertCount, sumOf, withCommas } from "../common/labels.js";
import { formatTime } from "../common/times.js";

const ENTRIES = 1000;

/**
 * The content of the section; nothing if the history has no entry of the group in that time.
 *
 * @param {string} id
 * @param {import("../common/api.js").Group} [group] unless it has ended
 */
export async function lastDay(id, group) {
  const query = { group: id, event: ["fired", "ended"], since: `${HOURS}h`, limit: ENTRIES, alerts: 1 };
  const { entries, next, cluster, coverage } = await api.history(query);
  const hours = Array(HOURS).fill(0);
  let times = 0;
  let firing = group ? sumOf(group.alerts) : 0;
  let mostFiring = firing;
  // Going back in time, the group has begun to fire wherever no alert is left.
  for (const { event, total, at } of entries) {
    firing = Math.max(firing + (event === "ended" ? total : -total), 0);
    mostFiring = Math.max(mostFiring, firing);
    if (event === "fired") {
      times += firing === 0 ? 1 : 0;
      const ago = Math.floor((nowMs() - Date.parse(at)) / HOUR_MS);
      hours[HOURS - 1 - Math.min(Math.max(ago, 0), HOURS - 1)] += total;
    }
  }
  const began = hours.reduce((sum, count) => sum + count, 0);
  if (began === 0) {
    return [];
  }
  const isIncomplete = next !== null || cluster?.unasked.some(({ retired }) => !retired);
  const least = isIncomplete ? "at least " : "";
  const often = (/** @type {number} */ count) => `${least}${count === 1 ? "once" : `${withCommas(count)} times`}`;
  const size = mostFiring > 1 ? `, with up to ${alertCount(mostFiring)} at a time` : "";
  const text =
    times > 0 ? `Fired ${often(times)} in the last day${size}.` : `An alert joined ${often(began)} in the last day.`;
  const axis = h("p", { class: "axis" }, h("span", {}, "24h ago"), h("span", {}, "now"));
  const knownMs = coverage ? Date.parse(coverage.since) : 0;
  const gap =
    knownMs > nowMs() - HOURS * HOUR_MS && ` The history is incomplete before ${formatTime(new Date(knownMs))}.`;
  const unrecorded = unrecordedMs(coverage);
  const paragraph = h("p", {}, text, gap, gapsInWords(unrecorded));
  return [
    h("h2", {}, "The last day"),
    paragraph,
    hourBars(hours, knownMs, unrecorded, "Alerts that began to fire in each hour"),
    axis,
  ];
}
