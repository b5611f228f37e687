/**
 * The fields that say when a silence holds: from now, from a later time, or again and again.
 */

import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { messageFor } from "./messages.js";
import { repetition } from "../silences/repetition.js";
import { readField, silenceEnd } from "./silence_end.js";
import { forInput, formatTime, utc } from "../common/times.js";

/** @typedef {"now" | "later" | "repeating"} Kind */

const HOUR = 3_600_000;
/** @type {[Kind, string][]} */
const KINDS = [
  ["now", "Now"],
  ["later", "Later"],
  ["repeating", "Repeating"],
];

/**
 * @param {import("../common/api.js").Silence | undefined} old the silence that is changed
 * @param {boolean} isPlanned whether a new one is to begin later
 */
export function silenceTimes(old, isPlanned) {
  const hasBegun = old?.status?.state === "active";
  const isPending = old !== undefined && !hasBegun;
  /** @type {Kind} */
  let kind = "now";
  if (isPending && old.annotations?.amfast_repeat) {
    kind = "repeating";
  } else if (isPending || isPlanned) {
    kind = "later";
  }
  /** The later start, or why there is none. Its field has neither seconds nor a zone. @type {Date | string} */
  let time = new Date(isPending ? old.startsAt : Math.ceil(nowMs() / HOUR + 0.25) * HOUR);
  const start = h("input", { type: "datetime-local", "aria-label": "Start", value: forInput(time) });
  const inUtc = h("span", { class: "facts" });
  const message = messageFor(start);
  const end = silenceEnd(old, startsAt);
  const startFields = h("div", {}, h("p", { class: "end" }, h("label", {}, "From ", start), inUtc), message.element);
  const singleFields = h("div", {}, startFields, end.elements);
  const repeatingFields = h("div");
  /** @type {ReturnType<typeof repetition> | undefined} */
  let repeating;
  const choices = KINDS.map(([value, text]) => {
    const input = h("input", { type: "radio", name: "kind", checked: value === kind, onchange: () => choose(value) });
    return h("label", {}, input, text);
  });
  const element = h(
    "fieldset",
    {},
    h("legend", {}, "When"),
    hasBegun && h("p", { class: "facts" }, `It has held since ${formatTime(new Date(old.startsAt))}.`),
    !hasBegun && h("p", { class: "kinds" }, choices),
    singleFields,
    repeatingFields,
  );
  start.addEventListener("input", () => {
    time = readField(start.value, "The start is incomplete. Give its date and time.");
    follow();
  });
  choose(kind);
  return { element, take, follow, showTimes, refuse };

  /**
   * @param {string} reason for which the node has refused the repetition
   * @param {string} code of that error
   */
  function refuse(reason, code) {
    repeating?.refuse(reason, code);
  }

  /** From when a duration counts. */
  function startsAt() {
    if (kind === "later" && time instanceof Date) {
      return new Date(Math.max(nowMs(), time.getTime()));
    }
    return new Date(nowMs());
  }

  /** @param {Kind} chosen */
  function choose(chosen) {
    kind = chosen;
    if (kind === "repeating" && !repeating) {
      repeating = repetition(old?.annotations ?? {});
      repeatingFields.append(repeating.element);
    }
    startFields.hidden = kind !== "later";
    singleFields.hidden = kind === "repeating";
    repeatingFields.hidden = !singleFields.hidden;
    // A hidden field that the browser finds invalid would keep the form from being sent, without a word.
    for (const field of element.querySelectorAll("input")) {
      field.disabled = field.closest("[hidden]") !== null;
    }
    follow();
  }

  /**
   * The times of a silence that is sent now, or the annotations of its repetition. If there are none, a field says why.
   *
   * @returns {{ times?: { startsAt: string, endsAt: string }, repeats?: import("../common/api.js").Texts } | undefined}
   */
  function take() {
    if (kind === "repeating") {
      const repeats = repeating?.take();
      return repeats && { repeats };
    }
    // A silence may have begun while its form was open.
    const keepsStart = old && (hasBegun || (kind === "later" && Number(time) === Date.parse(old.startsAt)));
    if (kind === "later" && !keepsStart && !(time instanceof Date && time.getTime() > nowMs())) {
      message.refuse(time instanceof Date ? 'This start is in the past. Choose a later one, or "Now".' : time);
      return undefined;
    }
    const times = end.take();
    return times && { times: keepsStart ? { ...times, startsAt: old.startsAt } : times };
  }

  function follow() {
    inUtc.textContent = time instanceof Date ? utc(time) : "";
    end.follow();
  }

  /** Show the times in another time zone. */
  function showTimes() {
    if (time instanceof Date) {
      start.value = forInput(time);
    } else {
      start.dispatchEvent(new Event("input")); // a time that one zone skips is there in the other
    }
    end.showTimes();
  }
}
