/**
 * Shows for a moment what was done, with a button such as Undo, and asks in a dialog.
 */

import { h } from "./dom.js";

const SHOWN_MS = 12_000;

/** @typedef {{ label: string, act: () => unknown }} Action */

/**
 * @param {string} text
 * @param {...Action} actions
 */
export function notice(text, ...actions) {
  const element = h("p", { class: actions.length > 1 && "choice" }, text, actions.map(buttonFor));
  put(element);
  setTimeout(() => element.remove(), SHOWN_MS);
}

/**
 * A notice takes the place of the one before, but of a failure only if it says the same.
 *
 * @param {HTMLElement} element
 */
function put(element) {
  for (const older of document.querySelectorAll("#notices > p")) {
    if (!older.matches(".failure") || older.textContent === element.textContent) {
      older.remove();
    }
  }
  document.getElementById("notices")?.prepend(element);
}

/** @param {Action} action */
function buttonFor({ label, act }) {
  const button = h("button", { onclick: choose }, label);
  return button;

  async function choose() {
    button.parentElement?.remove();
    try {
      await act();
    } catch (error) {
      noticeFailure(error);
    }
  }
}

/**
 * Say that something has not worked. That stays until it is closed, because the user may have looked away.
 *
 * @param {unknown} error
 * @param {...Action} actions for the part that has worked
 */
export function noticeFailure(error, ...actions) {
  const buttons = [...actions, { label: "Close", act() {} }].map(buttonFor);
  const text = `That did not work. ${error instanceof Error ? error.message : ""}`;
  const element = h("p", { class: "failure", role: "alert" }, text, buttons);
  put(element);
}

/**
 * @param {string} name
 * @param {(close: (answer?: string) => void) => Element} content
 * @returns {Promise<string>} the answer with which the dialog is closed, which is empty if the user cancels
 */
export function showDialog(name, content) {
  // Escape closes the dialog, and must not leave the view as well.
  const onkeydown = (/** @type {Event} */ event) => event.stopPropagation();
  const dialog = h("dialog", { class: "naming", "aria-label": name, onkeydown });
  dialog.append(content((answer = "") => dialog.close(answer)));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) =>
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue);
    }),
  );
}
