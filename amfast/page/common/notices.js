/**
 * Shows for a moment what was done, with a button such as Undo.
 */

import { h } from "./dom.js";

const SHOWN_MS = 12_000;

/**
 * @param {string} text
 * @param {{ label: string, act: () => unknown }} [way]
 */
export function notice(text, way) {
  const place = /** @type {HTMLElement} */ (document.getElementById("notices"));
  const shown = h("p", {}, text);
  const remove = () => shown.remove();
  if (way) {
    shown.append(
      h(
        "button",
        {
          async onclick() {
            remove();
            try {
              await way.act();
            } catch (error) {
              noticeFailure(error);
            }
          },
        },
        way.label,
      ),
    );
  }
  place.replaceChildren(shown);
  setTimeout(remove, SHOWN_MS);
}

/**
 * Say that something has not worked. That stays until it is closed, because the user may have looked away.
 *
 * @param {unknown} error
 */
export function noticeFailure(error) {
  const close = h("button", { onclick: () => shown.remove() }, "Close");
  const text = `That did not work. ${error instanceof Error ? error.message : ""}`;
  const shown = h("p", { class: "failure", role: "alert" }, text, close);
  document.getElementById("notices")?.replaceChildren(shown);
}
