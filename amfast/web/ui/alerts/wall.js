/**
 * Fits lists of groups on a screen that nobody scrolls, and says how many groups have found no room.
 */

import { withCommas } from "../common/labels.js";

/**
 * Returns a function to call whenever the lists have changed.
 *
 * @param {HTMLElement} container with lists, each of which is followed by an element for the number of the others
 */
export function fitting(container) {
  new ResizeObserver(fit).observe(container);
  return fit;

  function fit() {
    for (const rest of container.querySelectorAll(".rest")) {
      const list = /** @type {Element} */ (rest.previousElementSibling);
      const { bottom } = list.getBoundingClientRect();
      const items = [...list.children];
      const cut = items.filter((item) => item.getBoundingClientRect().bottom > bottom + 1);
      for (const item of items) {
        item.classList.toggle("cut", cut.includes(item));
      }
      const omittedCount = cut.length + Number(rest.getAttribute("data-left"));
      rest.textContent = `and ${withCommas(omittedCount)} more`;
      rest.toggleAttribute("hidden", false);
      rest.classList.toggle("cut", omittedCount === 0);
    }
  }
}
