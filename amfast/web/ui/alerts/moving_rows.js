/**
 * Keeps a tap from acknowledging a row that has only just moved under the pointer, as when a new one arrives above.
 */

import { notice } from "../common/notices.js";

/** A person needs about this long to see that another row is there. */
const REACTION_MS = 700;

/** @type {WeakSet<Element>} */
const guarded = new WeakSet();

/** @param {HTMLElement} list */
export function guard(list) {
  if (guarded.has(list)) {
    return;
  }
  guarded.add(list);
  const keyOf = (/** @type {Element} */ row) => row.parentElement?.dataset.key;
  const listedKeys = () => [...list.querySelectorAll(".row")].map(keyOf);
  let keys = listedKeys();
  /** When each position has last got another row. @type {number[]} */
  const changedMs = [];
  /** The position at whose button the mouse points, and since when. */
  let aim = { position: -1, sinceMs: 0 };
  const positionOf = (/** @type {Event} */ { target }) => {
    const row = /** @type {Element} */ (target).closest(".acknowledge")?.closest(".row");
    return row ? keys.indexOf(keyOf(row)) : -1;
  };
  new MutationObserver(() => {
    const present = listedKeys();
    for (const [position, key] of keys.entries()) {
      if (present[position] !== key) {
        changedMs[position] = performance.now();
      }
    }
    keys = present;
  }).observe(list, { childList: true, subtree: true });
  list.addEventListener("pointermove", (event) => {
    if (positionOf(event) !== aim.position) {
      aim = { position: positionOf(event), sinceMs: performance.now() };
    }
  });
  list.addEventListener("click", refuseIfMoved, true);

  /** @param {MouseEvent} event */
  function refuseIfMoved(event) {
    const movedMs = changedMs[positionOf(event)] ?? -Infinity;
    // A finger does not show where it is going.
    const wasAimedBefore = aim.sinceMs < movedMs || matchMedia("(pointer: coarse)").matches;
    if (event.detail > 0 && wasAimedBefore && performance.now() - movedMs < REACTION_MS) {
      event.stopPropagation();
      notice("Nothing is acknowledged, because the rows have just moved. Tap again.");
    }
  }
}
