/**
 * The search field of the history, which takes what that of the list of alerts takes.
 */

import { meaningOf, suggestions } from "../alerts/search_terms.js";
import { completing } from "../common/completion.js";
import { h } from "../common/dom.js";
import { readListSearch, writeMatcher, writeWords } from "../common/matchers.js";

/** @typedef {Pick<import("../common/address.js").Address, "matchers" | "words" | "terms" | "receiver">} Search */

const NO_STATE = "The history has no @state. Choose a kind of event, such as Muted.";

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
 * What to ask the node for, and what is wrong with the terms that hide nothing.
 *
 * @param {Search} search
 */
export async function selectionOf({ matchers, words, terms, receiver }) {
  const meaning = await meaningOf(terms.filter((term) => !isState(term)));
  return {
    selection: { matchers, words, receiver: meaning.receiver ?? receiver },
    problems: terms.some(isState) ? [NO_STATE, ...meaning.problems] : meaning.problems,
  };
}
