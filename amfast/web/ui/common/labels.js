/**
 * Puts alerts into words: their number, and a name, a severity, a summary and links from their labels and annotations.
 */

import { h, link, texted, webAddress } from "./dom.js";

/** @typedef {import("./api.js").Texts} Texts */
/** @typedef {(matcher: import("./matchers.js").Matcher) => string} Filtered gives the address with one more matcher */

/** What each state means, as a part of a sentence. */
export const MEANINGS = {
  active: "nothing holds notifications back",
  acknowledged: "somebody is on it, so repeats and escalation wait",
  silenced: "somebody has turned notifications off for a while",
  inhibited: "nobody is notified while a more important alert fires",
  muted: "a time interval of the route holds notifications back",
};
/** These labels say best where an alert is, in this order. */
export const LOCATION_LABELS = ["pod", "instance", "host", "hostname", "node", "service"];
/** A longer value does not go into an address. */
const LINKED = 200;
const SUMMARIES = ["summary", "title", "message", "description"];
const LINKS = /runbook|playbook|dashboard|grafana|panel|wiki|docs|link|url/i;

/**
 * `1 alert`, `16,675 alerts`.
 *
 * @param {number} count
 */
export function alertCount(count) {
  return `${withCommas(count)} ${count === 1 ? "alert" : "alerts"}`;
}

/** @param {number} count */
export function withCommas(count) {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ",");
}

/**
 * The alertname of a group, which may have alerts of several names.
 *
 * @param {Texts} common the labels that all alerts have
 * @param {Texts} [sample] the labels of one of them
 */
export function nameOf(common, sample = {}) {
  const mixedName = sample.alertname ? `${sample.alertname} and others` : "Alerts";
  return common.alertname ?? mixedName;
}

/**
 * A name that a narrow screen breaks between its words, as in `KubePod|CrashLooping`.
 *
 * @param {string} name
 */
export function breakable(name) {
  return name
    .split(/(?<=[a-z\d])(?=[A-Z])|(?<=[_.:/-])/)
    .flatMap((word, index) => (index > 0 ? [h("wbr"), word] : word));
}

/** @param {Texts} annotations */
export function summaryOf(annotations) {
  return SUMMARIES.map((name) => annotations[name]).find(Boolean) ?? "";
}

/**
 * Labels as short texts. `without` names those that are shown elsewhere.
 *
 * @param {Texts} labels
 * @param {string[]} [without]
 * @param {Filtered} [filtered] makes each label a link
 */
export function labelList(labels, without = ["alertname"], filtered = undefined) {
  const shown = Object.entries(labels).filter(([name]) => !without.includes(name));
  return h(
    "span",
    { class: "labels" },
    shown.map(([name, value]) => label(name, value, filtered)),
  );
}

/**
 * A label that leads to the alerts that have it. The sign at its end, or a click with Alt, leads to the others.
 *
 * @param {string} name
 * @param {string} value
 * @param {Filtered} [filtered]
 * @param {boolean} [isNamed] whether the name stands before the value
 */
export function label(name, value, filtered, isNamed = true) {
  const before = isNamed && h("span", {}, `${name} `);
  if (!filtered || value.length > LINKED || webAddress(value)) {
    return texted("span", "label", value, before);
  }
  const excludingHref = filtered({ name, op: "!=", value });
  /** @param {MouseEvent} event */
  const onclick = (event) => {
    if (event.altKey) {
      event.preventDefault();
      location.hash = excludingHref;
    }
  };
  const [only, hide] = [`Only ${name}=${value}`, `Hide ${name}=${value}`];
  return h(
    "span",
    { class: "label linked" },
    h("a", { href: filtered({ name, op: "=", value }), title: only, onclick }, before, value),
    h("a", { href: excludingHref, class: "exclude", title: hide, "aria-label": hide }),
  );
}

/**
 * How many alerts there are in all states together.
 *
 * @param {import("./api.js").Counts} counts
 */
export function sumOf(counts) {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

/**
 * Buttons for the links in the annotations, the runbook first.
 *
 * @param {Texts} annotations
 */
export function linksIn(annotations) {
  return Object.entries(annotations)
    .filter(([name, value]) => LINKS.test(name) && webAddress(value.trim()))
    .sort(([first], [second]) => Number(/runbook/i.test(second)) - Number(/runbook/i.test(first)))
    .map(([name, value]) => link(value.trim(), wordsFor(name), { class: "button" }));
}

/** @param {string} name */
function wordsFor(name) {
  const words =
    name
      .replace(/[_-]?(url|link)$/i, "")
      .replace(/[_-]+/g, " ")
      .trim() || name;
  return words[0].toUpperCase() + words.slice(1);
}

/**
 * The pairs that all of them have.
 *
 * @param {Texts[]} textSets
 * @returns {Texts}
 */
export function shared(textSets) {
  const [first = {}, ...others] = textSets;
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((texts) => texts[name] === value)),
  );
}

/**
 * The pairs that the others do not have.
 *
 * @param {Texts} texts
 * @param {Texts} others
 * @returns {Texts}
 */
export function besides(texts, others) {
  return Object.fromEntries(Object.entries(texts).filter(([name, value]) => others[name] !== value));
}

/** The node sorts by severity, and knows the same names. @type {[string, RegExp][]} */
const KINDS = [
  ["critical", /^(critical|crit|page|fatal|emergency|disaster|p0|p1|sev0|sev1|严重|非常严重|紧急|灾难|致命)$/i],
  ["error", /^(error|major|high|severe|p2|sev2|错误|重要|主要|高)$/i],
  ["warning", /^(warning|warn|minor|medium|moderate|警告|一般|次要|中)$/i],
  ["info", /^(info|information|informational|notice|low|信息|提示|通知|提醒|低)$/i],
  ["least", /^(none|debug|ok)$/i],
];

/** The kinds, the worst first. */
export const KIND_ORDER = ["critical", "error", "warning", "other", "info", "least"];

/** @param {string} severity */
export function kindOf(severity) {
  return KINDS.find(([, names]) => names.test(severity.replace(/告警$/, "")))?.[0] ?? "other";
}

/**
 * A severity as it follows a number: `8 critical`, but `1 of severity none`.
 *
 * @param {string} severity
 */
export function afterNumber(severity) {
  if (["other", "least"].includes(kindOf(severity))) {
    return severity ? `of severity ${severity}` : "without severity";
  }
  return severity;
}

/** @param {string} severity */
export function badge(severity) {
  return h("span", { class: `badge ${kindOf(severity)}` }, severity || "no severity");
}
