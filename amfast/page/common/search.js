/**
 * Reads what people type to find alerts: matchers, and words from anywhere in an alert.
 */

import { matcherOf, OPERATOR, QUOTED } from "./matchers.js";

/** @typedef {import("./matchers.js").Matcher} Matcher */

const PIECE = new RegExp(
  `(?<name>${QUOTED}|[^\\s{}!=~,"'\`]+)\\s*(?<op>${OPERATOR})\\s*(?<value>${QUOTED}|[^\\s,}]*)|(?<phrase>${QUOTED})|(?<word>[^\\s,{}]+)`,
  "g",
);

/**
 * @param {string} text
 * @returns {{ matchers: Matcher[], words: string[] }}
 */
export function readSearch(text) {
  /** @type {Matcher[]} */
  const matchers = [];
  const words = [];
  for (const { groups } of text.matchAll(PIECE)) {
    if (groups?.op) {
      matchers.push(matcherOf(groups.name, groups.op, groups.value));
    } else if (groups) {
      words.push(groups.phrase?.slice(1, -1) ?? groups.word);
    }
  }
  return { matchers, words: words.filter(Boolean) };
}

/**
 * The search of the list of alerts also takes terms that begin with an at sign, which are kept as they were typed.
 *
 * @param {string} text
 */
export function readListSearch(text) {
  /** @type {string[]} */
  const terms = [];
  const rest = text.replace(PIECE, (piece) => {
    if (!piece.startsWith("@")) {
      return piece;
    }
    terms.push(piece);
    return "";
  });
  return { ...readSearch(rest), terms, rest };
}

/**
 * Words as one text, which {@link readSearch} can read.
 *
 * @param {string[]} words
 */
export function writeWords(words) {
  return words.map((word) => (/^@|[\s,=~{}]/.test(word) ? `"${word}"` : word)).join(" ");
}
