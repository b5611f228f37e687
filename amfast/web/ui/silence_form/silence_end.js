/**
 * The fields for the end of a silence: a duration and a time. The one that the user has set last counts, and the other
 * one follows it.
 */

import { readTime } from "../common/api.js";
import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { messageFor } from "./messages.js";
import { forInput, next, formatTime, utc, writeDuration } from "../common/times.js";
import { timeField } from "./time_field.js";

const MORNING = 9;
const MINUTE = 60_000;

/**
 * @param {import("../common/api.js").Silence | undefined} old the silence that is changed
 * @param {() => Promise<Date>} start from when a duration counts
 */
export function silenceEnd(old, start) {
  const duration = h("input", { type: "text", "aria-label": "Duration", class: "short", autocapitalize: "none" });
  const endField = timeField("End", "The end is incomplete. Give its date and time, or a duration.");
  const end = endField.input;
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
  /** Counts the previews, of which only the latest may be shown. */
  let turn = 0;

  duration.addEventListener("input", () => {
    leadingField = duration;
    changed();
  });
  end.addEventListener("input", () => {
    leadingField = end;
    changed();
  });
  // A date that is half typed fires no "input", so a late preview would replace it.
  end.addEventListener("keydown", ({ key, ctrlKey, altKey, metaKey }) => {
    const isTyping = /^(\d|ArrowUp|ArrowDown)$/.test(key) && !(ctrlKey || altKey || metaKey);
    if (isTyping && leadingField !== end && end.value === "") {
      end.dispatchEvent(new Event("input"));
    }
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
    typed: () => leadingField.value,
    read,
    refuse: (/** @type {string} */ text) => message.refuse(text, leadingField),
    follow,
    followAnew,
    showInZone,
  };

  /**
   * @param {Date} starts
   * @returns {Promise<Date | string>} the end, or why there is none
   */
  async function read(starts) {
    const endOrProblem = await (leadingField === duration ? readLength(duration.value, starts) : endField.read());
    if (typeof endOrProblem === "string" || endOrProblem > starts) {
      return endOrProblem;
    }
    const cause = endOrProblem.getTime() <= nowMs() ? "in the past" : "before the silence begins";
    return `This end is ${cause}. Choose one after ${formatTime(starts)}.`;
  }

  /** Bring all but the field that counts up to date, which is also needed as time passes. */
  async function follow() {
    const ownTurn = ++turn;
    morning = next(MORNING);
    choices[3].textContent = `until ${formatTime(morning)}`;
    try {
      const starts = await start();
      if (ownTurn !== turn) {
        return;
      }
      choices[3].hidden = morning <= starts;
      const ends = await read(starts);
      if (ownTurn === turn) {
        showPreview(ends instanceof Date ? { starts, ends } : undefined);
      }
    } catch (error) {
      if (ownTurn === turn) {
        showPreview(undefined);
        inUtc.textContent = /** @type {Error} */ (error).message;
        inUtc.style.visibility = "";
      }
    }
  }

  /** After a change, what was shown is wrong for as long as the node takes to answer. */
  function followAnew() {
    showPreview(undefined);
    follow();
  }

  /** @param {{ starts: Date, ends: Date } | undefined} times */
  function showPreview(times) {
    if (leadingField === duration) {
      end.value = times ? forInput(times.ends) : "";
    } else {
      duration.value = times ? writeDuration(times.ends.getTime() - times.starts.getTime()) : "";
    }
    // It keeps its room, or the buttons below would jump with every key.
    inUtc.style.visibility = times ? "" : "hidden";
    inUtc.textContent = times ? utc(times.ends) : inUtc.textContent;
  }

  /** Show a time that counts in another time zone. */
  async function showInZone() {
    if (leadingField === end) {
      await endField.showInZone();
      message.clear();
    }
  }

  /** @param {Element} [chosen] the choice that was taken */
  function changed(chosen) {
    for (const button of choices) {
      button.ariaPressed = String(button === chosen);
    }
    message.clear();
    followAnew();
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
    endField.set(endTime);
  }
}

/** @param {import("../common/api.js").Silence} silence */
function lengthOf({ startsAt, endsAt }) {
  return Date.parse(endsAt) - Date.parse(startsAt);
}

/**
 * @param {string} text of the field for the duration, which also takes a time such as `tomorrow 09:00`
 * @param {Date} starts
 * @returns {Promise<Date | string>} the end, or why there is none
 */
async function readLength(text, starts) {
  if (text.trim() === "") {
    return "The duration is missing. Give each number a unit (w, d, h, m or s), as in 2h or 1d 12h.";
  }
  return readTime(text, "length", starts);
}
