/**
 * Says at a field why its text cannot be used.
 */

import { h } from "../common/dom.js";

let count = 0;

/**
 * The element for a message about one of these fields. It goes when the user changes any of them.
 *
 * @param {...HTMLInputElement} fields
 */
export function messageFor(...fields) {
  const element = h("p", { id: `message-${++count}`, class: "problem", role: "alert", hidden: true });
  for (const field of fields) {
    field.setAttribute("aria-describedby", element.id);
    field.addEventListener("input", clear);
  }
  return { element, show, refuse, clear };

  /** @param {string} text */
  function show(text, field = fields[0]) {
    field.ariaInvalid = "true";
    element.textContent = text;
    element.hidden = false;
  }

  /**
   * Show the message, and take the user to its field.
   *
   * @param {string} text
   */
  function refuse(text, field = fields[0]) {
    show(text, field);
    field.focus();
    element.scrollIntoView({ block: "nearest" });
  }

  function clear() {
    for (const field of fields) {
      field.ariaInvalid = null;
    }
    element.textContent = "";
    element.hidden = true;
  }
}
