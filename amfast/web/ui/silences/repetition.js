/**
 * The repetition of a maintenance window, which a silence has in its annotations: in words, and as fields of the form.
 */

import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { messageFor } from "../silence_form/messages.js";
import { forInput, shownZone } from "../common/times.js";

/** @typedef {import("../common/api.js").Texts} Texts */

const DAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const WORDS = new Map([
  ["daily", "mon-sun"],
  ["every day", "mon-sun"],
  ["weekdays", "mon-fri"],
  ["weekends", "sat-sun"],
]);
const FORM = /^(.+?) (\d\d?:\d\d) ?[-–] ?(?:([a-z]+) )?(\d\d?:\d\d) (\S+)$/i;
/** A new recurring silence lasts about three months, unless the user says otherwise. */
const USUAL_MS = 91 * 86_400_000;

/**
 * `Repeats tue 02:00-04:00 Europe/Berlin, until 2027-06-30`.
 *
 * @param {Texts} annotations
 */
export function repeatsOf({ amfast_repeat: repeat, amfast_until: until }) {
  return `Repeats ${repeat}, until ${until}`;
}

/**
 * The id of the recurring silence of a window. Any other silence gives its own.
 *
 * @param {import("../common/api.js").Silence} silence
 */
export function recurringId({ id = "", annotations }) {
  return annotations?.amfast_repeat ? (annotations.amfast_origin ?? annotations.amfast_series ?? id) : id;
}

/**
 * The fields for days, times, zone and last day. The days are a text, so that all that the node reads can be edited.
 *
 * @param {Texts} annotations of the silence that is changed
 */
export function repetition({ amfast_repeat: repeat = "", amfast_until: lastDay = "" }) {
  const [, onDays = "", begins = "02:00", onLastDay = "", ends = "04:00", inZone = shownZone()] =
    FORM.exec(repeat.trim().replace(/\s+/g, " ")) ?? [];
  const text = { type: "text", autocapitalize: "none", autocomplete: "off", spellcheck: "false" };
  const days = h("input", { ...text, value: onDays, placeholder: "mon-fri, 2nd tue, day 15" });
  const [from, to] = [begins, ends].map((time) =>
    h("input", { type: "time", value: time.padStart(5, "0").replace("24:00", "00:00") }),
  );
  const endDay = h(
    "select",
    { "aria-label": "Day on which a window ends" },
    h("option", { value: "" }, "within a day"),
    DAYS.map((name) => h("option", { value: name.toLowerCase() }, `on ${name}`)),
  );
  const knownEndDay = DAYS[[...weekdaysIn(onLastDay)][0]]?.toLowerCase() ?? "";
  // The field shows 24:00 as 00:00, which lies in the day after.
  const shownEndDay = knownEndDay && ends === "24:00" ? dayAfter(knownEndDay) : knownEndDay;
  endDay.value = shownEndDay;
  const zone = h("input", { ...text, value: inZone, list: "zones" });
  const until = h("input", { type: "date", value: lastDay || forInput(new Date(nowMs() + USUAL_MS)).slice(0, 10) });
  const fields = [days, from, to, zone, until];
  const message = messageFor(...fields);
  const buttons = DAYS.map((name, day) => h("button", { type: "button", onclick: () => toggle(day) }, name));
  const overnight = h("span", { class: "facts" });
  const zones = ["UTC", ...Intl.supportedValuesOf("timeZone")].map((value) => h("option", { value }));
  const element = h(
    "div",
    { oninput: follow },
    h("p", { class: "choices days", role: "group", "aria-label": "Days of the week" }, buttons),
    h("p", { class: "end" }, h("label", {}, "Days ", days)),
    h("p", { class: "end" }, h("label", {}, "From ", from), h("label", {}, "to ", to), endDay, overnight),
    h("p", { class: "end" }, h("label", {}, "Zone ", zone), h("label", {}, "Last day ", until)),
    h("datalist", { id: "zones" }, zones),
    message.element,
  );
  follow();
  return { element, take, refuse };

  /** The annotations that say all this. If a field is empty, it says so. */
  function take() {
    const empty = fields.find(({ value }) => value.trim() === "");
    if (empty) {
      message.refuse(empty === days ? "Choose the days on which it repeats." : "This field is incomplete.", empty);
      return undefined;
    }
    const isUntouched = [days, from, to, zone].every(({ value, defaultValue }) => value === defaultValue);
    const isSame = repeat && isUntouched && endDay.value === shownEndDay;
    const end = `${endDay.value} ${to.value}`.trim();
    const typed = `${days.value.trim()} ${from.value}-${end} ${zone.value.trim()}`;
    return { amfast_repeat: isSame ? repeat : typed, amfast_until: until.value };
  }

  /**
   * @param {string} reason for which the node has refused the repetition
   * @param {string} code of that error
   */
  function refuse(reason, code) {
    let field = days;
    if (code === "badTimeZone") {
      field = zone;
    } else if (code === "badLastDay") {
      field = until;
    }
    message.refuse(reason.replace(/^invalid silence: (amfast_repeat and amfast_until: )?/, ""), field);
  }

  /** @param {number} day */
  function toggle(day) {
    const chosen = weekdaysIn(days.value);
    const names = DAYS.filter((_, weekday) => chosen.has(weekday) !== (weekday === day));
    days.value = names.length === DAYS.length ? "daily" : names.join().toLowerCase();
    message.clear();
    follow();
  }

  function follow() {
    const chosen = weekdaysIn(days.value);
    buttons.forEach((button, day) => {
      button.ariaPressed = String(chosen.has(day));
    });
    const endsNextDay = !endDay.value && from.value && to.value && to.value <= from.value;
    overnight.textContent = endsNextDay ? "on the next day" : "";
  }
}

/** @param {string} name such as `fri` */
function dayAfter(name) {
  return DAYS[(DAYS.findIndex((day) => day.toLowerCase() === name) + 1) % DAYS.length].toLowerCase();
}

/**
 * The days of the week that a text such as `mon-wed,sat` names, counted from Monday.
 *
 * @param {string} text
 */
function weekdaysIn(text) {
  const typed = text.trim().toLowerCase();
  /** @type {Set<number>} */
  const weekdays = new Set();
  for (const part of (WORDS.get(typed) ?? typed.replace(/^every /, "")).split(",")) {
    const [first, last = first] = part
      .split("-")
      .map((name) => DAYS.findIndex((day) => name.trim().startsWith(day.slice(0, 2).toLowerCase())));
    for (let step = 0; first >= 0 && last >= 0 && step <= (last - first + 7) % 7; step++) {
      weekdays.add((first + step) % 7);
    }
  }
  return weekdays;
}
