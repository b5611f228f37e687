/**
 * The fields for the end of a silence: a duration and a time. The one that the user has set last counts, and the other
 * one follows it.
 */

import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { messageFor } from "./messages.js";
import { forInput, next, formatTime, utc, writeDuration } from "../common/times.js";
import { readTime } from "./typed_times.js";

const MORNING = 9;
const MINUTE = 60_000;

/**
 * @param {import("../common/api.js").Silence | undefined} old the silence that is changed
 * @param {() => Date} start from when a duration counts
 */
export function silenceEnd(old, start) {
  const duration = h("input", { type: "text", "aria-label": "Duration", class: "short", autocapitalize: "none" });
  const end = h("input", { type: "datetime-local", "aria-label": "End" });
  const inUtc = h("span", { class: "facts" });
  const message = messageFor(duration, end);
  let morning = next(MORNING);
  const choices = [
    choice("1 h", () => setDuration("1h")),
    choice("4 h", () => setDuration("4h")),
    choice("1 day", () => setDuration("1d")),
    choice("", () => setTime(morning)),
  ];
  /** The field that counts. */
  let leadingField = end;
  /**
   * The end if it was set as a time, or why that is none. Its field has neither seconds nor a zone.
   *
   * @type {Date | string}
   */
  let time = "";

  duration.addEventListener("input", () => {
    leadingField = duration;
    changed();
  });
  end.addEventListener("input", () => {
    leadingField = end;
    time = readField(end.value);
    changed();
  });
  if (old?.status?.state === "pending" && lengthOf(old) % MINUTE === 0) {
    setDuration(writeDuration(lengthOf(old))); // so that it keeps its length when its start is moved
    changed();
  } else if (old) {
    setTime(new Date(old.endsAt));
    changed();
  } else {
    choices[1].click();
  }
  return {
    elements: [
      h("p", { class: "choices" }, choices),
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
      message.refuse(ends, leadingField);
      return undefined;
    }
    return { startsAt: starts.toISOString(), endsAt: ends.toISOString() };
  }

  /**
   * @param {Date} starts
   * @returns {Date | string} the end, or why there is none
   */
  function endFrom(starts) {
    const endOrProblem = leadingField === duration ? readLength(duration.value, starts) : time;
    if (typeof endOrProblem === "string" || endOrProblem > starts) {
      return endOrProblem;
    }
    const cause = endOrProblem.getTime() <= nowMs() ? "in the past" : "before the silence begins";
    return `This end is ${cause}. Choose one after ${formatTime(starts)}.`;
  }

  /** Bring all but the field that counts up to date, which is also needed as time passes. */
  function follow() {
    const starts = start();
    const endOrProblem = endFrom(starts);
    const ends = typeof endOrProblem === "string" ? undefined : endOrProblem;
    if (leadingField === duration) {
      end.value = ends ? forInput(ends) : "";
    } else {
      duration.value = ends ? writeDuration(ends.getTime() - starts.getTime()) : "";
    }
    inUtc.textContent = ends ? utc(ends) : "";
    morning = next(MORNING);
    choices[3].textContent = `until ${formatTime(morning)}`;
    choices[3].hidden = morning <= starts;
  }

  /** Show the times in another time zone. */
  function showTimes() {
    if (leadingField === end && time instanceof Date) {
      end.value = forInput(time);
    } else if (leadingField === end) {
      time = readField(end.value); // a time that one zone skips is there in the other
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
    leadingField = duration;
    duration.value = text;
  }

  /** @param {Date} endTime */
  function setTime(endTime) {
    leadingField = end;
    time = endTime;
    end.value = forInput(endTime);
  }
}

/** @param {import("../common/api.js").Silence} silence */
function lengthOf({ startsAt, endsAt }) {
  return Date.parse(endsAt) - Date.parse(startsAt);
}

/**
 * @param {string} value of a field for a date and a time
 * @param {string} [incomplete] what to say if it is
 * @returns {Date | string} the time, or why it is none
 */
export function readField(value, incomplete = "The end is incomplete. Give its date and time, or a duration.") {
  if (value === "") {
    return incomplete;
  }
  if (/^\d{5}/.test(value)) {
    return "That is too far ahead. A silence ends before the year 10000.";
  }
  return readTime(value.replace("T", " "), "future");
}

/**
 * @param {string} text of the field for the duration, which also takes a time such as `tomorrow 09:00`
 * @param {Date} starts
 * @returns {Date | string} the end, or why there is none
 */
function readLength(text, starts) {
  if (text.trim() === "") {
    return "The duration is missing. Give each number a unit (w, d, h, m or s), as in 2h or 1d 12h.";
  }
  return readTime(text, "length", starts.getTime());
}
