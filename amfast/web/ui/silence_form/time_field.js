/**
 * A field for a date and a time of day, in the zone of the web UI.
 */

import { readTime } from "../common/api.js";
import { h } from "../common/dom.js";
import { forInput, hasZoneName } from "../common/times.js";

/**
 * @param {string} label
 * @param {string} incomplete what to say if its text is
 */
export function timeField(label, incomplete) {
  const input = h("input", { type: "datetime-local", "aria-label": label });
  /**
   * The time, or why there is none. It is kept beside the text, which has neither seconds nor a zone.
   *
   * @type {Promise<Date | string> | undefined}
   */
  let reading;
  input.addEventListener("input", () => {
    reading = undefined;
  });
  return { input, set, read, showInZone };

  /** @param {Date} time */
  function set(time) {
    reading = Promise.resolve(time);
    input.value = forInput(time);
  }

  /** The time, or why the text is none. It fails if no node answers, and the next call asks again. */
  function read() {
    if (!reading) {
      const asked = readText();
      reading = asked;
      asked.catch(() => {
        reading = reading === asked ? undefined : reading;
      });
    }
    return reading;
  }

  async function readText() {
    if (input.value === "") {
      return incomplete;
    }
    if (/^\d{5}/.test(input.value)) {
      return "That is too far ahead. A silence ends before the year 10000.";
    }
    if (!hasZoneName()) {
      return new Date(input.value); // Only the browser knows the offsets of such a zone.
    }
    return readTime(input.value.replace("T", " "), "future");
  }

  /** Show the same time in the zone that the user has just chosen. */
  async function showInZone() {
    const shown = reading;
    const time = await shown?.catch(() => undefined);
    if (shown !== reading) {
      return;
    }
    if (time instanceof Date) {
      set(time);
    } else {
      reading = undefined; // a time that one zone skips is there in the other
    }
  }
}
