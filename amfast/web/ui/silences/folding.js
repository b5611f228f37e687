/**
 * Shows matchers so that a long one, such as a list of 130 pods, takes one line until somebody asks for more.
 */

import { h, texted } from "../common/dom.js";
import { withCommas } from "../common/labels.js";
import { writeMatcher } from "../common/matchers.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */

const LONG = 100;
const KEPT = 40;

/** @param {Matcher} matcher */
export function isLong({ value }) {
  return value.length > LONG;
}

/**
 * `pod=~"cart-1|cart-2|…" (130 values)`. A short matcher stays as it is.
 *
 * @param {Matcher} matcher
 */
export function folded(matcher) {
  if (!isLong(matcher)) {
    return writeMatcher(matcher);
  }
  const characters = [...matcher.value];
  const signs = matcher.value.replace(/\\./gs, "");
  const isList = matcher.op.endsWith("~") && signs.includes("|") && signs.indexOf("(") === signs.lastIndexOf("(");
  const size = isList ? `${withCommas(signs.split("|").length)} values` : `${withCommas(characters.length)} characters`;
  return `${writeMatcher({ ...matcher, value: `${characters.slice(0, KEPT).join("")}…` })} (${size})`;
}

/**
 * A matcher that a tap unfolds if it is long.
 *
 * @param {Matcher} matcher
 */
export function matcherLabel(matcher) {
  const whole = texted("span", "label", writeMatcher(matcher));
  return isLong(matcher) ? h("details", { class: "long-matcher" }, h("summary", {}, folded(matcher)), whole) : whole;
}
