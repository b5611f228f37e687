/**
 * Calendar days and times of day, in the user's time zone or in UTC, as charts need them.
 */

import { isUtc } from "./times.js";

/**
 * The midnight with which the day of a time begins, or that of so many days later. Not all days have 24 hours.
 *
 * @param {number} ms
 */
export function midnight(ms, daysLater = 0) {
  const time = new Date(ms);
  if (isUtc()) {
    return Date.UTC(time.getUTCFullYear(), time.getUTCMonth(), time.getUTCDate() + daysLater);
  }
  return new Date(time.getFullYear(), time.getMonth(), time.getDate() + daysLater).getTime();
}

/**
 * A function that writes times in one form.
 *
 * @param {Intl.DateTimeFormatOptions} options
 * @returns {(ms: number) => string}
 */
export function writer(options) {
  return new Intl.DateTimeFormat([], { ...options, ...(isUtc() && { timeZone: "UTC" }) }).format;
}
