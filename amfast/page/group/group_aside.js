/**
 * What stands beside a group: its notifications, its last day and its history. The first view does not wait for it.
 */

import { h } from "../common/dom.js";
import { knownSinceMs, lastDay } from "./last_day.js";
import { notificationSections } from "../history/notifications.js";
import { paced } from "./pacing.js";

/** @typedef {import("../common/api.js").OpenGroup | undefined} Group */

/** Counting a day takes the history a while, so it is asked at most this often. */
const DAY_PAUSE_MS = 10_000;

/**
 * Returns a function to call with the group and its filtered part whenever they may have changed, or with nothing once
 * the group is gone.
 *
 * @param {HTMLElement} place
 * @param {string} id of the group
 */
export function aside(place, id) {
  const sections = notificationSections(id);
  const day = h("section", { class: "day" });
  const known = knownSinceMs();
  /** @type {Group} */
  let group;
  const askForDay = paced(showDay, place, DAY_PAUSE_MS);
  place.append(sections.reasons, day, sections.history);
  return (/** @type {Group} */ current, /** @type {Group} */ part) => {
    group = current;
    sections.update(part);
    askForDay();
  };

  async function showDay() {
    // The section of the history says what has failed.
    day.replaceChildren(...(await lastDay(id, known, group).catch(() => [])));
  }
}
