/**
 * Says why a list of alerts may be empty although something is wrong.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { alertCount, sumOf } from "../common/labels.js";
import { formatTime } from "../common/times.js";

/** @typedef {import("../common/dom.js").Child} Child */

/** Prometheus sends its alerts again within this time, with its usual settings. */
const RESENT_MS = 180_000;

/**
 * @param {boolean} isFiltered
 * @param {string} allAlerts the address of the list without a filter
 * @returns {Promise<Child[]>}
 */
export async function doubts(isFiltered, allAlerts) {
  const hiddenCount = isFiltered ? sumOf((await api.summary({}, { limit: 1 })).total.alerts) : 0;
  if (hiddenCount > 0) {
    return [`The filter hides ${alertCount(hiddenCount)}. `, h("a", { href: allAlerts }, "Remove the filter")];
  }
  const [status, past] = await Promise.all([
    api.status(),
    api.history({ event: ["fired", "ended"], limit: 1, alerts: 1 }).catch(() => undefined), // It may be switched off.
  ]);
  const uptimeMs = nowMs() - Date.parse(status.uptime);
  const lastEntry = past?.entries[0];
  if (uptimeMs < RESENT_MS) {
    return [
      `A node started at ${formatTime(new Date(status.uptime))}, so Prometheus may not have sent it all alerts yet.`,
    ];
  }
  if (lastEntry?.event === "fired") {
    return [`An alert fired at ${formatTime(new Date(lastEntry.at))} that is not listed, and no end is recorded.`];
  }
  if (lastEntry) {
    return [`The last alert ended at ${formatTime(new Date(lastEntry.at))}.`];
  }
  return past ? ["The history has no alert at all. Check that Prometheus sends its alerts here."] : [];
}
