/**
 * Shows the sentences of a node, with their times in the user's time zone.
 */

import { h, show, withLinks } from "./dom.js";
import { formatTime, utc } from "./times.js";

/** @typedef {import("./dom.js").Child} Child */

const TIME = /(\d{4}-\d\d-\d\dT[\d:.]+Z)/;
/** A flush may just miss the time of a repeat, which is then notified with the next flush. */
const EITHER_TIME = new RegExp(`${TIME.source} or ${TIME.source}`, "g");

/**
 * A sentence with its times in the user's time zone. Two that are the same to the minute become one.
 *
 * @param {string} text
 * @returns {Child[]}
 */
export function withTimes(text) {
  const once = text.replace(EITHER_TIME, (both, earlier, later) =>
    formatTime(new Date(earlier)) === formatTime(new Date(later)) ? later : both,
  );
  return once.split(TIME).flatMap((part, index) => (index % 2 ? time(part) : withLinks(part)));
}

/** @param {string} text */
export function time(text) {
  const at = new Date(text);
  return h("time", { datetime: text, title: utc(at) }, formatTime(at));
}

/**
 * Name the members whose knowledge an answer lacks.
 *
 * @param {HTMLElement} container
 * @param {import("./api.js").Unasked[]} unasked
 */
export function showUnasked(container, unasked) {
  show(
    container,
    unasked.filter(({ retired }) => !retired),
    ({ node }) => node,
    ({ node, reason }) => h("p", { class: "facts" }, `${node} could not be asked: `, withTimes(reason)),
  );
}
