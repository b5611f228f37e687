/**
 * Writes times in the user's time zone, and durations.
 */

import { nowMs } from "./clock.js";
import { recall } from "./memory.js";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** @type {[number, string][]} */
const UNITS = [
  [7 * DAY, "w"],
  [DAY, "d"],
  [HOUR, "h"],
  [MINUTE, "m"],
];
/** The formats made so far. To make one takes a phone milliseconds. @type {Map<string, Intl.DateTimeFormat>} */
const FORMATS = new Map();

// The first format takes a phone 100 ms. The document runs this module early, while it waits for the others.
formatTime(new Date(nowMs()));

/**
 * A duration in its two largest units: `2d 4h`.
 *
 * @param {number} ms
 */
export function short(ms) {
  let remainingMs = Math.max(ms, 0);
  const parts = [];
  for (const [length, unit] of UNITS) {
    const count = Math.floor(remainingMs / length);
    if (count > 0 && parts.length < 2) {
      parts.push(`${count}${unit}`);
      remainingMs -= count * length;
    } else if (parts.length > 0) {
      break;
    }
  }
  return parts.join(" ") || "less than a minute";
}

/**
 * How long ago something began, for a narrow column.
 *
 * @param {number} ms
 */
export function ago(ms) {
  return ms < MINUTE ? "just now" : short(ms);
}

/**
 * A duration to the minute, which can be typed again: `9d 4h 30m`.
 *
 * @param {number} ms
 */
export function writeDuration(ms) {
  const minutes = Math.max(Math.round(ms / MINUTE), 1);
  const counts = { d: Math.floor(minutes / (24 * 60)), h: Math.floor(minutes / 60) % 24, m: minutes % 60 };
  return Object.entries(counts)
    .flatMap(([unit, count]) => (count > 0 ? `${count}${unit}` : []))
    .join(" ");
}

/**
 * The time of day, with the date if it is not today, in the user's time zone or in UTC.
 *
 * @param {Date} time
 */
export function formatTime(time) {
  const inUtc = isUtc();
  const day = (/** @type {Date} */ date) => (inUtc ? date.toISOString().slice(0, 10) : date.toDateString());
  const now = new Date(nowMs());
  return formatFor({
    ...(day(time) === day(now) ? {} : { weekday: "short", day: "numeric", month: "short" }),
    ...(time.getFullYear() === now.getFullYear() ? {} : { year: "numeric" }),
    hour: "2-digit",
    minute: "2-digit",
    ...(inUtc ? { timeZone: "UTC", timeZoneName: "short" } : {}),
  }).format(time);
}

/** @param {Intl.DateTimeFormatOptions} options */
function formatFor(options) {
  const key = JSON.stringify([options, new Date(nowMs()).getTimezoneOffset()]); // the user may travel
  const format = FORMATS.get(key) ?? new Intl.DateTimeFormat([], options);
  FORMATS.set(key, format);
  return format;
}

/** Whether the user has chosen UTC. */
export function isUtc() {
  return recall("zone") === "UTC";
}

/** The name of the zone in which times are shown and typed. */
export function shownZone() {
  return isUtc() ? "UTC" : Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/** A browser knows no name for its zone if `TZ` has a file or an offset. */
export function hasZoneName() {
  return (shownZone() ?? "Etc/Unknown") !== "Etc/Unknown";
}

/** @param {Date} time */
export function utc(time) {
  return `${time.toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

/**
 * The next time at which it is this hour.
 *
 * @param {number} hour
 */
export function next(hour) {
  const time = new Date(nowMs());
  time.setHours(hour, 0, 0, 0);
  if (time.getTime() - nowMs() < HOUR) {
    time.setDate(time.getDate() + 1);
  }
  return time;
}

/**
 * A time for an input of the kind `datetime-local`, in the user's time zone or in UTC.
 *
 * @param {Date} time
 */
export function forInput(time) {
  const behindMs = isUtc() ? 0 : time.getTimezoneOffset() * MINUTE;
  return new Date(time.getTime() - behindMs).toISOString().slice(0, 16);
}
