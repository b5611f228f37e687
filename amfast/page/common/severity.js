/**
 * Gives each severity a colour. It knows the same names as the node, which sorts by severity.
 */

import { h } from "./dom.js";

/** @type {[string, RegExp][]} */
const KINDS = [
  ["critical", /^(critical|crit|page|fatal|emergency|disaster|p0|p1|sev0|sev1)$/i],
  ["error", /^(error|major|high|severe|p2|sev2)$/i],
  ["warning", /^(warning|warn|minor|medium|moderate)$/i],
  ["info", /^(info|information|informational|notice|low)$/i],
  ["least", /^(none|debug|ok)$/i],
];

/** The kinds, the worst first. */
export const KIND_ORDER = ["critical", "error", "warning", "other", "info", "least"];

/** @param {string} severity */
export function kindOf(severity) {
  return KINDS.find(([, names]) => names.test(severity))?.[0] ?? "other";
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
