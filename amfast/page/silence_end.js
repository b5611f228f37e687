/**
 * The fields for the end of a silence: a duration and a time. The one that the user has set last counts, and the other
 * one follows it.
 */

import { h } from "./dom.js";
import { messageFor } from "./messages.js";
import { forInput, fromInput, next, readDuration, formatTime, utc, writeDuration } from "./times.js";

const MORNING = 9;
/** The API writes years with four digits. */
const TOO_LATE = Date.UTC(10_000, 0);
const TOO_FAR = "That is too far ahead. A silence ends before the year 10000.";

/** @param {import("./api.js").Silence} [old] the silence that is changed */
export function silenceEnd(old) {
  const duration = h("input", { type: "text", "aria-label": "Duration", class: "short", autocapitalize: "none" });
  const end = h("input", { type: "datetime-local", "aria-label": "End" });
  const inUtc = h("span", { class: "facts" });
  const begins = h("p", { class: "facts" });
  const message = messageFor(duration, end);
  let morning = next(MORNING);
  const choices = [
    choice("1 h", () => setDuration("1h")),
    choice("4 h", () => setDuration("4h")),
    choice("1 day", () => setDuration("1d")),
    choice("", () => setTime(morning)),
  ];
  /** The field that counts. */
  let leading = end;
  /** The end if it was set as a time, or why that is none. Its field has neither seconds nor a zone. @type {Date | string} */
  let time = "";

  duration.addEventListener("input", () => {
    leading = duration;
    changed();
  });
  end.addEventListener("input", () => {
    leading = end;
    time = readTime(end.value);
    changed();
  });
  if (old) {
    setTime(new Date(old.endsAt));
    changed();
  } else {
    choices[1].click();
  }
  return {
    elements: [
      h("p", { class: "choices" }, choices),
      begins,
      h("p", { class: "end" }, h("label", {}, "For ", duration), h("label", {}, "until ", end), inUtc),
      message.element,
    ],
    take,
    follow,
    showTimes,
  };

  /** The times of a silence that is sent now. If there are none, the field says why. */
  function take() {
    const starts = start();
    const ends = endFrom(starts);
    if (typeof ends === "string") {
      message.refuse(ends, leading);
      return undefined;
    }
    return { startsAt: old?.startsAt ?? starts.toISOString(), endsAt: ends.toISOString() };
  }

  /** From when a duration counts: from now, unless the silence begins later. */
  function start() {
    return new Date(Math.max(Date.now(), old ? Date.parse(old.startsAt) : 0));
  }

  /**
   * @param {Date} starts
   * @returns {Date | string} the end, or why there is none
   */
  function endFrom(starts) {
    if (leading === duration) {
      const ms = readDuration(duration.value);
      if (ms === undefined) {
        return adviceOn(duration.value);
      }
      return starts.getTime() + ms < TOO_LATE ? new Date(starts.getTime() + ms) : TOO_FAR;
    }
    if (typeof time === "string" || time > starts) {
      return time;
    }
    const cause = time.getTime() <= Date.now() ? "in the past" : "before the silence begins";
    return `This end is ${cause}. Choose one after ${formatTime(starts)}.`;
  }

  /** Bring all but the field that counts up to date, which is also needed as time passes. */
  function follow() {
    const starts = start();
    const found = endFrom(starts);
    const ends = typeof found === "string" ? undefined : found;
    if (leading === duration) {
      end.value = ends ? forInput(ends) : "";
    } else {
      duration.value = ends ? writeDuration(ends.getTime() - starts.getTime()) : "";
    }
    inUtc.textContent = ends ? utc(ends) : "";
    begins.hidden = starts.getTime() <= Date.now();
    begins.textContent = `It begins ${formatTime(starts)}.`;
    morning = next(MORNING);
    choices[3].textContent = `until ${formatTime(morning)}`;
  }

  /** Show the times in another time zone. */
  function showTimes() {
    if (leading === end && time instanceof Date) {
      end.value = forInput(time);
    } else if (leading === end) {
      time = readTime(end.value); // a time that one zone skips is there in the other
      message.clear();
    }
    follow();
  }

  /** @param {Element} [chosen] the choice that was taken */
  function changed(chosen) {
    for (const button of choices) {
      button.ariaPressed = String(button === chosen);
    }
    message.clear();
    follow();
  }

  /**
   * @param {string} text
   * @param {() => void} set
   */
  function choice(text, set) {
    const button = h("button", { type: "button" }, text);
    button.addEventListener("click", () => {
      set();
      changed(button);
    });
    return button;
  }

  /** @param {string} text */
  function setDuration(text) {
    leading = duration;
    duration.value = text;
  }

  /** @param {Date} wanted */
  function setTime(wanted) {
    leading = end;
    time = wanted;
    end.value = forInput(wanted);
  }
}

/**
 * @param {string} value of the field for the end
 * @returns {Date | string} the time, or why it is none
 */
function readTime(value) {
  if (value === "") {
    return "The end is incomplete. Give its date and time, or a duration.";
  }
  const time = fromInput(value);
  if (!(time.getTime() < TOO_LATE)) {
    return TOO_FAR; // or invalid, as a year of five digits makes it
  }
  const isSkipped = time.getTime() > Date.now() && forInput(time) !== value;
  return isSkipped ? "The clocks skip this time when they are put forward. Choose one before or after." : time;
}

/** @param {string} text that is no duration */
function adviceOn(text) {
  if (/\d\s*(M\b|[Mm][Oo])/.test(text)) {
    return `"${text}" reads as months, which differ in length. Write days as 30d, or minutes as 30m.`;
  }
  const cause = text.trim() === "" ? "The duration is missing." : `"${text}" cannot be read as a duration.`;
  return `${cause} Give each number a unit (w, d, h, m or s), the largest first, as in 2h or 1d 12h.`;
}
