/**
 * What stands beside a group: its notifications, its last day and its history. The first view does not wait for it.
 */

import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { sumOf } from "../common/labels.js";
import { knownSinceMs, lastDay } from "./last_day.js";
import { notificationSections } from "../history/notifications.js";

/** Counting the day of a large group takes the history a while, so it is asked at most this often. */
const [LARGE, LARGE_MS] = [100, 10_000];

/**
 * Returns a function to call with the group whenever that may have changed, or with nothing once it is gone.
 *
 * @param {HTMLElement} place
 * @param {string} id of the group
 */
export function aside(place, id) {
  const sections = notificationSections(id);
  const day = h("section", { class: "day" });
  const known = knownSinceMs();
  let askedMs = 0;
  place.append(sections.reasons, day, sections.history);
  return (/** @type {import("../common/api.js").OpenGroup | undefined} */ group) => {
    sections.update(group);
    if (!group || sumOf(group.alerts) < LARGE || nowMs() - askedMs >= LARGE_MS) {
      const began = nowMs();
      askedMs = began;
      lastDay(id, known, group)
        .catch(() => []) // The section of the history says what has failed.
        .then((content) => began === askedMs && day.replaceChildren(...content));
    }
  };
}
