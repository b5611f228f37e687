/**
 * Shows which routes take an alert with the labels that are typed.
 */

import * as api from "../common/api.js";
import { completing } from "../common/completion.js";
import { h, show } from "../common/dom.js";
import { readMatchers } from "../common/matchers.js";

/** `refresh` asks the last question again, as a reload may have changed the answer. */
export function routeFinder() {
  const labels = h("input", {
    type: "text",
    placeholder: "severity=critical, team=db",
    "aria-label": "Labels of an alert",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  const tree = h("div", { class: "routes" });
  /** @type {ReturnType<typeof readMatchers> | undefined} */
  let question;
  const element = h(
    "section",
    {},
    h("h2", {}, "Who gets this alert?"),
    h("form", { class: "search", onsubmit: find }, completing(labels), h("button", {}, "Find")),
    tree,
  );
  return { element, refresh };

  /** @param {Event} event */
  function find(event) {
    event.preventDefault();
    question = readMatchers(labels.value);
    refresh();
  }

  async function refresh() {
    const asked = question;
    if (!asked) {
      return;
    }
    const answer = await api.routes(asked.matchers).then(
      (root) => ({ root, problem: asked.unread && `This cannot be read: ${asked.unread}\n${asked.advice}` }),
      (/** @type {Error} */ error) => ({ root: undefined, problem: error.message }),
    );
    if (asked === question) {
      show(
        tree,
        [answer],
        () => "answer",
        ({ root, problem }) =>
          h("div", {}, problem && h("p", { class: "problem" }, problem), root && h("ul", {}, branch(root))),
      );
    }
  }
}

/**
 * A route and those below it. The routes that take the alert are highlighted.
 *
 * @param {import("../common/api.js").Route} route
 * @returns {Element}
 */
function branch(route) {
  const matchers = route.matchers.length > 0 ? route.matchers.join(", ") : "everything";
  const routeLine = h(
    "span",
    { class: route.takes ? "taken" : "" },
    h("code", {}, matchers),
    " → ",
    h("strong", {}, route.receiver),
    route.takes && " gets it",
    route.continue && " (the search goes on below)",
  );
  return h("li", {}, routeLine, route.routes.length > 0 && h("ul", {}, route.routes.map(branch)));
}
