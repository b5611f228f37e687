/**
 * The search field of the history, which takes what that of the list of alerts takes.
 */

import { meaningOf, suggestions } from "../alerts/search_terms.js";
import { completing } from "../common/completion.js";
import { h } from "../common/dom.js";
import { literal, readListSearch, readSearch, writeMatcher, writeWords } from "../common/matchers.js";

/** @typedef {Pick<import("../common/address.js").Address, "matchers" | "words" | "terms" | "receiver">} Search */

const NO_STATE = "The history has no @state. Choose a kind of event, such as Muted.";
const FORMER = "The history is searched for a receiver that had such a name.";

/** @param {string} term */
const isState = (term) => /^@state\b/i.test(term);

/**
 * @param {Search} search that the field begins with
 * @param {(typed: Omit<Search, "receiver">) => void} onTyping
 */
export function searchField({ matchers, words, terms }, onTyping) {
  const field = h("input", {
    type: "search",
    placeholder: "team=db, @receiver=pager, word",
    "aria-label": "Search the history",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
    value: [...matchers.map(writeMatcher), writeWords(words), ...terms].filter(Boolean).join(" "),
  });
  field.addEventListener("input", () => {
    const { matchers, words, terms } = readListSearch(field.value);
    onTyping({ matchers, words, terms });
  });
  return completing(field, { terms: async (typed) => (await suggestions(typed)).filter((term) => !isState(term)) });
}

/**
 * What to ask the node for, and what is wrong with the terms.
 *
 * @param {Search} search
 */
export async function selectionOf({ matchers, words, terms, receiver }) {
  const meaning = await meaningOf(terms.filter((term) => !isState(term)));
  const named = terms.flatMap((term) => readSearch(term).matchers).filter(({ name }) => /^@receiver$/i.test(name));
  const wanted = named.filter(({ op }) => !op.startsWith("!"));
  const isFormer = wanted.length > 0 && meaning.problems.some((problem) => problem.includes("names no receiver"));
  // The node also knows the receivers that were renamed or removed, but its expressions cannot exclude a name.
  const isForNode = isFormer || (wanted.length > 0 && wanted.length === named.length);
  const pattern = isForNode ? wanted.map(patternOf).join("|") : meaning.receiver;
  return {
    selection: { matchers, words, receiver: pattern ?? receiver },
    problems: [...(terms.some(isState) ? [NO_STATE] : []), ...meaning.problems, ...(isFormer ? [FORMER] : [])],
  };
}

/**
 * As in the list, letter case does not count, and an expression may match any part of a name.
 *
 * @param {{ op: string, value: string }} term
 */
function patternOf({ op, value }) {
  return `(?i:${op === "=" ? literal(value) : `.*(?:${value}).*`})`;
}
