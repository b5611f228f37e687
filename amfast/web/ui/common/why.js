/**
 * Says of alerts that have ended who was notified and why not, as `amfast-tool explain` does.
 */

import * as api from "./api.js";
import { h } from "./dom.js";
import { watch } from "../frame/live.js";
import { besides, labelList, shared, withCommas } from "./labels.js";
import { showUnasked, withTimes } from "./sentences.js";

/** @typedef {{ fingerprint: string, labels: api.Texts }} Ended */
/** @typedef {import("./dom.js").Child} Child */

const TRIES = 4;
/** The answers that were opened, each with the function that asks again. @type {Map<HTMLDetailsElement, () => void>} */
const opened = new Map();

// A page or a resolution may still be on its way. Asking at each change of a storm would keep the nodes busy.
watch((topic) => {
  for (const [element, ask] of opened) {
    if (!element.isConnected || !element.open) {
      opened.delete(element);
    } else if (topic === "cluster" || topic === "all") {
      ask();
    }
  }
});

/**
 * "Why" for an entry of the history, if it is the end of alerts.
 *
 * @param {api.Entry} entry
 */
export function whyOfEntry({ event, alerts, total, at }) {
  return event === "ended" && why(alerts, { total, at });
}

/**
 * "Why", which asks the node while it is open. Several alerts have an answer each, of which the first is open.
 *
 * @param {Ended[]} alerts
 * @param {{ total?: number, at?: string }} [end] how many alerts have ended with these, and when
 */
export function why(alerts, { total = alerts.length, at } = {}) {
  if (alerts.length === 0) {
    return false;
  }
  const attributes = { class: "why", "data-alerts": alerts.map(({ fingerprint }) => fingerprint).join() };
  if (total === 1) {
    return answer(alerts[0], "Why", at, attributes);
  }
  const common = shared(alerts.map(({ labels }) => labels));
  const list = h("div");
  const ontoggle = () => {
    const answers = alerts.map((alert, index) => {
      const own = besides(alert.labels, common);
      return answer(alert, labelList(Object.keys(own).length > 0 ? own : alert.labels, []), at, { open: index === 0 });
    });
    list.replaceChildren(...(element.open ? answers : []));
  };
  const rest = `For the other ${withCommas(total - alerts.length)}, search the alerts for their labels.`;
  const note = total > alerts.length && h("p", { class: "facts" }, rest);
  const element = h("details", { ...attributes, ontoggle }, h("summary", {}, "Why"), list, note);
  return element;
}

/**
 * @param {Ended} alert
 * @param {Child} title
 * @param {string | undefined} at
 * @param {Record<string, unknown>} attributes
 */
function answer(alert, title, at, attributes) {
  const body = h("div", { "aria-live": "polite" });
  const element = h("details", { ...attributes, ontoggle }, h("summary", {}, title), body);
  let turn = 0;
  return element;

  function ontoggle() {
    if (element.open) {
      body.replaceChildren(h("p", { class: "facts" }, "Asking…"));
      opened.set(element, ask);
      ask();
    }
  }

  async function ask() {
    const current = ++turn;
    const content = await explanation(alert, at).catch((/** @type {Error} */ error) =>
      h("p", { class: "problem" }, `It is not known who was notified. ${error.message}`),
    );
    // The same answer stays, with what the person has selected in it.
    if (current === turn && content.textContent !== body.textContent) {
      body.replaceChildren(content);
    }
  }
}

/**
 * @param {Ended} alert
 * @param {string} [at] the end of the firing that is asked about
 */
async function explanation(alert, at) {
  const { state, sentences, unasked } = await explainExactly(alert, at);
  const caveat = state === "firing" && "This alert fires again, and the answer is about now.";
  const gaps = h("div");
  showUnasked(gaps, unasked);
  const lines = sentences.map((sentence) => h("li", {}, withTimes(sentence)));
  return h("div", {}, caveat && h("p", { class: "facts" }, caveat), h("ul", {}, lines), gaps);
}

/**
 * A node that has forgotten an alert answers for one with the same labels and more. So those have to be ruled out.
 *
 * @param {Ended} alert
 * @param {string} [at]
 */
async function explainExactly({ fingerprint, labels }, at) {
  let asked = labels;
  for (let tries = 0; tries < TRIES; tries++) {
    const explained = await api.explain(asked, at);
    if (explained?.fingerprint === fingerprint) {
      return explained;
    }
    asked = { ...Object.fromEntries(Object.keys(explained?.labels ?? {}).map((name) => [name, ""])), ...asked };
  }
  throw new Error("The node finds only other alerts with these labels.");
}
