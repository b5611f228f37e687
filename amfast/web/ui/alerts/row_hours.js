/**
 * Draws into each row of a list when its alerts began to fire in the last day. One request serves all rows.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { alertCount } from "../common/labels.js";
import { gapsInWords, HOURS, hourBars, unrecordedMs } from "../common/hour_bars.js";
import { formatTime } from "../common/times.js";

/** The node counts for at most this many groups at a time. */
const GROUPS = 250;
/** Rows are added over several frames, and the history records once a second. */
const DELAY_MS = 1_200;
/** Counting a large history keeps the nodes busy, so the web UI waits this many times as long before it asks again. */
const PATIENCE = 200;
const [SOONEST_MS, LATEST_MS] = [5_000, 600_000];
const SWITCHED_OFF = 404;

/** @type {api.HistoryCounts | undefined} */
let counts;
/** The answer from which each cell was drawn. @type {WeakMap<Element, api.HistoryCounts>} */
const drawn = new WeakMap();
/** @type {Element} */
let list;
let isAsking = false;
let isOff = false;
let nextMs = 0;
const observer = new MutationObserver(fill);

/**
 * Call this whenever a list has got an answer.
 *
 * @param {Element} shownList
 */
export function follow(shownList) {
  if (!shownList.isConnected) {
    return;
  }
  list = shownList;
  observer.disconnect();
  observer.observe(list, { childList: true, subtree: true });
  fill();
  if (!isAsking && !isOff) {
    isAsking = true;
    setTimeout(ask, Math.max(nextMs - nowMs(), DELAY_MS));
  }
}

async function ask() {
  const group = [...new Set(cells().map(idOf))].slice(0, GROUPS);
  isAsking = false;
  if (!list.isConnected || document.hidden || group.length === 0) {
    return;
  }
  const beganMs = nowMs();
  nextMs = beganMs + SOONEST_MS;
  try {
    counts = await api.historyCounts({ since: `${HOURS}h`, steps: HOURS, group }, {});
  } catch (error) {
    counts = undefined; // Old bars would pass for a quiet hour.
    isOff = error instanceof api.Failed && error.status === SWITCHED_OFF;
  }
  nextMs = Math.max(nextMs, nowMs() + Math.min(PATIENCE * (nowMs() - beganMs), LATEST_MS));
  fill();
}

function cells() {
  return [...list.querySelectorAll(".hours")];
}

/** @param {Element} cell */
function idOf(cell) {
  return cell.getAttribute("data-group") ?? "";
}

function fill() {
  for (const cell of cells()) {
    const hours = counts?.groups[idOf(cell)];
    if (!counts || !hours) {
      cell.replaceChildren();
    } else if (drawn.get(cell) !== counts) {
      drawn.set(cell, counts);
      cell.replaceChildren(bars(hours, counts));
    }
  }
}

/**
 * @param {number[]} hours
 * @param {api.HistoryCounts} answer
 */
function bars(hours, { since, knownSince, cluster, coverage }) {
  const unrecorded = unrecordedMs(coverage);
  const began = alertCount(hours.reduce((sum, count) => sum + count, 0));
  const when = knownSince > since ? `since ${formatTime(new Date(knownSince))}` : "in the last day";
  const least = cluster?.unasked.some(({ retired }) => !retired) ? "At least " : "";
  const title = `${least}${began} began to fire ${when}.${gapsInWords(unrecorded)} A bar is an hour.`;
  return hourBars(hours, Date.parse(knownSince), unrecorded, title);
}
