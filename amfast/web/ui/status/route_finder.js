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
    const answer = await answerTo(asked).catch((/** @type {Error} */ error) => ({ problem: error.message }));
    if (asked === question) {
      show(tree, [answer], () => "answer", shown);
    }
  }
}

/** @param {ReturnType<typeof readMatchers>} question */
async function answerTo({ matchers, unread, advice }) {
  const [root, { problems }] = await Promise.all([api.routes(matchers), api.healthCheck()]);
  const isDisputed = problems.some(({ kind }) => kind === "configuration");
  return { root, isDisputed, problem: unread && `This cannot be read: ${unread}\n${advice}` };
}

/** @param {{ root?: api.Route, isDisputed?: boolean, problem?: string }} answer */
function shown({ root, isDisputed, problem }) {
  return h(
    "div",
    {},
    problem && h("p", { class: "problem" }, problem),
    isDisputed && h("p", { class: "facts" }, "The configurations differ, so another node may send it elsewhere."),
    root && h("ul", {}, branch(root)),
  );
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
