/**
 * The fields that say when a silence holds: from now, from a later time, or again and again.
 */

import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { messageFor } from "./messages.js";
import { repetition } from "../silences/repetition.js";
import { silenceEnd } from "./silence_end.js";
import { timeField } from "./time_field.js";
import { formatTime, utc } from "../common/times.js";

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
 * @param {boolean} [mayRepeat] whether it can be given a schedule
 */
export function silenceTimes(old, isPlanned, mayRepeat = true) {
  const hasBegun = old?.status?.state === "active";
  const isPending = old !== undefined && !hasBegun;
  /** @type {Kind} */
  let kind = "now";
  if (mayRepeat && isPending && old.annotations?.amfast_repeat) {
    kind = "repeating";
  } else if (isPending || isPlanned) {
    kind = "later";
  }
  const startField = timeField("Start", "The start is incomplete. Give its date and time.");
  startField.set(new Date(isPending ? old.startsAt : Math.ceil(nowMs() / HOUR + 0.25) * HOUR));
  const start = startField.input;
  const inUtc = h("span", { class: "facts" });
  const message = messageFor(start);
  const end = silenceEnd(old, startsAt);
  const startFields = h("div", {}, h("p", { class: "end" }, h("label", {}, "From ", start), inUtc), message.element);
  const singleFields = h("div", {}, startFields, end.elements);
  const repeatingFields = h("div");
  /** @type {ReturnType<typeof repetition> | undefined} */
  let repeating;
  const choices = KINDS.filter(([value]) => mayRepeat || value !== "repeating").map(([value, text]) => {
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
  start.addEventListener("input", changed);
  choose(kind);
  return { element, take, follow: end.follow, showTimes, refuse };

  /**
   * @param {string} reason for which the node has refused the repetition
   * @param {string} code of that error
   */
  function refuse(reason, code) {
    repeating?.refuse(reason, code);
  }

  /** From when a duration counts. */
  async function startsAt() {
    const time = kind === "later" && (await startField.read());
    return new Date(Math.max(nowMs(), time instanceof Date ? time.getTime() : 0));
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
    changed();
  }

  /**
   * The times of a silence that is sent now, or the annotations of its repetition. If there are none, a field says why.
   * It fails if no node answers, or if the fields are changed before one has.
   *
   * @returns {Promise<{ times?: { startsAt: string, endsAt: string }, repeats?: import("../common/api.js").Texts } | undefined>}
   */
  async function take() {
    if (kind === "repeating") {
      const repeats = repeating?.take();
      return repeats && { repeats };
    }
    const typedBefore = typed();
    const time = kind === "later" ? await startField.read() : "";
    const starts = await startsAt();
    const ends = await end.read(starts);
    if (typed() !== typedBefore) {
      throw new Error("The time was edited while it was being read. Check it, and send the form again.");
    }
    // A silence may have begun while its form was open.
    const keepsStart = old && (hasBegun || (time instanceof Date && time.getTime() === Date.parse(old.startsAt)));
    if (kind === "later" && !keepsStart && !(time instanceof Date && time.getTime() > nowMs())) {
      message.refuse(time instanceof Date ? 'This start is in the past. Choose a later one, or "Now".' : time);
      return undefined;
    }
    if (typeof ends === "string") {
      end.refuse(ends);
      return undefined;
    }
    return { times: { startsAt: keepsStart ? old.startsAt : starts.toISOString(), endsAt: ends.toISOString() } };
  }

  function typed() {
    return JSON.stringify([kind, start.value, end.typed()]);
  }

  async function changed() {
    end.followAnew();
    inUtc.textContent = "";
    const asked = start.value;
    const time = await startField.read().catch(() => undefined); // The fields for the end show the failure.
    if (start.value === asked) {
      inUtc.textContent = time instanceof Date ? utc(time) : "";
    }
  }

  /** Show the times in another time zone. */
  async function showTimes() {
    await Promise.all([startField.showInZone(), end.showInZone()]);
    message.clear();
    changed();
  }
}
