/**
 * Reads the times and durations that people type, as `amfast/model/typed_times.py` does. Both pass the cases of
 * `tests/vectors/typed_times.json`.
 */

import { nowMs } from "../common/clock.js";
import { isUtc } from "../common/times.js";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** The API writes years with four digits. */
const TOO_LATE = Date.UTC(10_000, 0);
const TOO_EARLY = Date.parse("0001-01-01T00:00Z");
/**
 * How the units of a duration are spelled, the largest first. A year has 365 days, as in Prometheus.
 *
 * @type {[number, string][]}
 */
const UNITS = [
  [365 * DAY, "y|yrs?|years?"],
  [7 * DAY, "w|wks?|weeks?"],
  [DAY, "d|days?"],
  [HOUR, "h|hrs?|hours?"],
  [MINUTE, "m|mins?|minutes?"],
  [1000, "s|secs?|seconds?"],
  [1, "ms"],
];
const NEAR_DAYS = ["yesterday", "today", "tomorrow"];
const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const DAYS = [...NEAR_DAYS, ...WEEKDAYS, ...WEEKDAYS.map((day) => day.slice(0, 3))].join("|");
/** Three digits behind a point or a comma may be thousands, so a fraction has two at most. */
const DURATION = new RegExp(
  `^${UNITS.map(([, unit]) => String.raw`(?:(\d+(?:[.,]\d\d?)?) ?(?:${unit}) ?)?`).join("")}$`,
  "i",
);
/** A capital M is a month in Grafana and elsewhere. */
const MONTHS = /\d ?(M(?![A-Za-z])|[Mm][Oo])/;
const RELATIVE = /^(?:(?<ahead>in |(?:now ?)?\+ ?)|(?<back>(?:now ?)?- ?))?(?<length>\d.*?)(?<ago> ago)?$/i;
const TIME = new RegExp(
  String.raw`^(?:until )?(?:(?<day>\d{4}-\d\d-\d\d|${DAYS})(?:T| at |,? |$))?` +
    String.raw`(?:(?<hour>\d\d?)(?=:| ?[ap]m\b)` +
    String.raw`(?::(?<minute>[0-5]\d)(?::(?<second>[0-5]\d)(?:[.,](?<fraction>\d+))?)?)?(?: ?(?<half>[ap])m\b)?)?` +
    String.raw` ?(?<zone>(?:UTC|GMT)?(?<sign>[+-])(?<hours>[01]?\d|2[0-4])(?::?(?<minutes>[0-5]\d))?|[a-z][\w+/-]*)?$`,
  "i",
);
const NO_DURATION = "is no duration. Give each number a unit (w, d, h, m or s), the largest first, as in 2h or 1d 12h.";
const NO_SUCH_DAY = "is no time: the calendar has no such day or hour.";

/**
 * Where a time lies whose text does not say so. `since` is the past, where a whole day means its beginning. `length` is
 * the future in a field for a duration, where `1:30` could be either.
 *
 * @typedef {"past" | "since" | "future" | "length"} Side
 */
/** @typedef {(ms: number) => number} Zone gives the offset from UTC at a time */
/** @typedef {Record<string, string | undefined>} Parts */

/**
 * The time that a text names, or a sentence on why it names none or several. Without a zone it is in that of the web
 * UI.
 *
 * @param {string} text
 * @param {Side} side
 * @param {number} [from] the time from which `side` counts
 * @returns {Date | string}
 */
export function readTime(text, side, from = nowMs()) {
  const msOrProblem = relative(normal(text), side, from) ?? onTheClock(normal(text), side, from);
  if (typeof msOrProblem === "string") {
    return `"${text}" ${msOrProblem}`;
  }
  if (msOrProblem >= TOO_EARLY && msOrProblem < TOO_LATE) {
    return new Date(msOrProblem);
  }
  return `"${text}" is too far away. A time lies before the year 10000.`;
}

/**
 * The text with single spaces. Keyboards for Chinese and Japanese type digits and letters of full width.
 *
 * @param {string} text
 */
function normal(text) {
  return text
    .replace(/[\uff01-\uff5e]/g, (char) => char.normalize("NFKC"))
    .replace(/\s+/g, " ")
    .trim();
}

/**
 * The milliseconds of `1h 30m`, `1.5h` or `2 days`, or why they are not known.
 *
 * @param {string} text
 * @returns {number | string | undefined} undefined if the text does not look like a duration
 */
function lengthOf(text) {
  if (MONTHS.test(text)) {
    return "reads as months, which differ in length. Write days as 30d, or minutes as 30m.";
  }
  const counts = text === "0" ? [] : text && DURATION.exec(text)?.slice(1);
  if (!counts) {
    return undefined;
  }
  return Math.round(
    UNITS.reduce((sum, [unit], index) => sum + unit * Number(counts[index]?.replace(",", ".") ?? 0), 0),
  );
}

/**
 * The time of `now`, `2h`, `2h ago`, `in 2h` or `now-2h`; undefined for any other form.
 *
 * @param {string} text
 * @param {Side} side
 * @param {number} from
 */
function relative(text, side, from) {
  if (text.toLowerCase() === "now") {
    return nowMs();
  }
  const { ahead, back, length = "", ago } = RELATIVE.exec(text)?.groups ?? {};
  const hasTwoDirections = ago && (ahead || back);
  const ms = hasTwoDirections ? undefined : lengthOf(length);
  if (typeof ms !== "number") {
    return ms;
  }
  if (ahead || back || ago) {
    return nowMs() + (ahead ? ms : -ms);
  }
  return from + stepOf(side) * ms;
}

/** @param {Side} side */
function stepOf(side) {
  return side === "future" || side === "length" ? 1 : -1;
}

/**
 * The time of a day, a time of day and a zone, each of which may be missing.
 *
 * @param {string} text
 * @param {Side} side
 * @param {number} from
 * @returns {number | string}
 */
function onTheClock(text, side, from) {
  /** @type {Parts} */
  const parts = TIME.exec(text)?.groups ?? {};
  if (!parts.day && !parts.hour) {
    if (side === "length") {
      return NO_DURATION;
    }
    return "is no time. Write it like 03:00, yesterday 22:00, 2026-12-26 13:44 or 2h ago.";
  }
  if (side === "length" && /^[\d:]+$/.test(text)) {
    return `is ambiguous. Write a duration like 1h 30m, or a time like "until ${text}".`;
  }
  if (!parts.hour && side !== "since") {
    return `is ambiguous, as it is a whole day. Add the time, as in ${parts.day} 09:00.`;
  }
  const zone = zoneOf(parts);
  if (!zone) {
    return "has an unknown zone. Write it like UTC, +01:00 or Europe/Berlin.";
  }
  const clock = clockOf(parts);
  const wall = Number.isNaN(clock) ? NaN : dayOf(parts.day?.toLowerCase() ?? "", clock, side, from, zone) + clock;
  if (Number.isNaN(wall)) {
    return NO_SUCH_DAY;
  }
  const times = timesOf(wall, zone);
  if (!parts.hour) {
    return times[0] ?? timesOf(wall + HOUR, zone)[0] ?? NO_SUCH_DAY; // some zones skip midnight
  }
  if (times.length > 1) {
    return "is ambiguous, as the clocks are put back then. Give it in UTC, or choose a time before or after.";
  }
  return times[0] ?? "does not exist: the clocks skip it when they are put forward. Choose a time before or after.";
}

/**
 * @param {Parts} parts
 * @returns {Zone | undefined}
 */
function zoneOf({ zone = isUtc() ? "UTC" : "", sign, hours, minutes = "0" }) {
  if (sign) {
    return () => (sign === "+" ? 1 : -1) * (Number(hours) * HOUR + Number(minutes) * MINUTE);
  }
  if (zone === "") {
    return (ms) => -new Date(ms).getTimezoneOffset() * MINUTE;
  }
  if (/^(Z|UTC|GMT)$/i.test(zone)) {
    return () => 0;
  }
  if (!zone.includes("/")) {
    return undefined; // an abbreviation such as IST stands for several zones
  }
  try {
    const format = new Intl.DateTimeFormat("en", { timeZone: zone, timeZoneName: "longOffset" });
    return (ms) => {
      const [, offsetSign, offsetHours, offsetMinutes] = /([+-])(\d\d):(\d\d)/.exec(format.format(ms)) ?? [];
      return zoneOf({ zone: "UTC", sign: offsetSign, hours: offsetHours, minutes: offsetMinutes })?.(ms) ?? 0;
    };
  } catch {
    return undefined;
  }
}

/**
 * The time since midnight; NaN if no clock shows it.
 *
 * @param {Parts} parts
 */
function clockOf({ hour = "0", minute = "0", second = "0", fraction = "", half }) {
  if (half && !(Number(hour) >= 1 && Number(hour) <= 12)) {
    return NaN;
  }
  const halfDayStart = half?.toLowerCase() === "p" ? 12 : 0;
  const hours = half ? (Number(hour) % 12) + halfDayStart : Number(hour);
  const ms = Number(second) * 1000 + Number(fraction.slice(0, 3).padEnd(3, "0"));
  const clock = hours * HOUR + Number(minute) * MINUTE + ms;
  return clock <= DAY ? clock : NaN;
}

/**
 * The beginning of a day on the clocks of a zone; NaN if the calendar has none. A weekday, or no day, is the nearest
 * one on which the time of day lies on this side.
 *
 * @param {string} day
 * @param {number} clock
 * @param {Side} side
 * @param {number} from
 * @param {Zone} zone
 */
function dayOf(day, clock, side, from, zone) {
  const midnight = (/** @type {number} */ ms) => Math.floor((ms + zone(ms)) / DAY) * DAY;
  if (NEAR_DAYS.includes(day)) {
    return midnight(nowMs()) + (NEAR_DAYS.indexOf(day) - 1) * DAY;
  }
  if (/^\d/.test(day)) {
    const date = new Date(`${day}T00:00Z`);
    return date.toJSON()?.startsWith(day) ? date.getTime() : NaN;
  }
  const step = stepOf(side);
  for (let begin = midnight(from); ; begin += step * DAY) {
    const times = timesOf(begin + clock, zone);
    // A time that the clocks skip is judged with the offset that holds at `from`.
    const candidates = times.length > 0 ? times : [begin + clock - zone(from)];
    const isForward = step > 0;
    const isOnSide = candidates.some((ms) => ms > from === isForward);
    if (isOnSide && WEEKDAYS[new Date(begin).getUTCDay()].startsWith(day)) {
      return begin;
    }
  }
}

/**
 * The times at which the clocks of a zone show this: none if they skip it, and two if they repeat it.
 *
 * @param {number} wall
 * @param {Zone} zone
 */
function timesOf(wall, zone) {
  return [...new Set([zone(wall - DAY), zone(wall + DAY)])]
    .filter((offset) => zone(wall - offset) === offset)
    .map((offset) => wall - offset);
}
