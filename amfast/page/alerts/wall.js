/**
 * Fits lists of groups on a screen that nobody scrolls, and says how many groups have found no room.
 */

import { withCommas } from "../common/labels.js";

/**
 * Returns a function to call whenever the lists have changed.
 *
 * @param {HTMLElement} place with lists, each of which is followed by an element for the number of the others
 */
export function fitting(place) {
  new ResizeObserver(fit).observe(place);
  return fit;

  function fit() {
    for (const rest of place.querySelectorAll(".rest")) {
      const list = /** @type {Element} */ (rest.previousElementSibling);
      const { bottom } = list.getBoundingClientRect();
      const items = [...list.children];
      const cut = items.filter((item) => item.getBoundingClientRect().bottom > bottom + 1);
      for (const item of items) {
        item.classList.toggle("cut", cut.includes(item));
      }
      const left = cut.length + Number(rest.getAttribute("data-left"));
      rest.textContent = `and ${withCommas(left)} more`;
      rest.toggleAttribute("hidden", false);
      rest.classList.toggle("cut", left === 0);
    }
  }
}
