/**
 * The search field for the alerts of one group. Matchers and words that were entered stand beside it. Words count
 * as soon as they are typed, for the address too.
 */

import { groupAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { completing } from "../common/completion.js";
import { h } from "../common/dom.js";
import { readSearch, writeMatcher } from "../common/matchers.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ matchers: Matcher[], words: string[] }} AlertSelection */

const PAUSE_MS = 80;

/**
 * @param {string} id of the group
 * @param {AlertSelection} initial what was entered before
 * @param {() => void} onChange
 * @param {() => string} sorted gives the order of the table, which stands in the address too
 */
export function narrowing(id, initial, onChange, sorted) {
  let { matchers, words } = initial;
  /** Words in the field that were not entered yet. @type {string[]} */
  let typed = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  let isEntering = false;
  /** The selection whose alerts the view shows. */
  let shown = { matchers, words };
  const problem = h("p", { class: "problem", role: "alert", hidden: true });
  const chips = h("span", { class: "chips" });
  const field = h("input", {
    type: "search",
    placeholder: "instance=web-1, or a word",
    "aria-label": "Find alerts of this group",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  field.addEventListener("input", () => {
    problem.hidden = true;
    // A matcher counts only after Enter, as it may be incomplete until then.
    const { words } = readSearch(field.value);
    if (words.join() !== typed.join()) {
      typed = words;
      writeAddress();
      markSearching();
      clearTimeout(timer);
      timer = setTimeout(onChange, PAUSE_MS);
    }
  });
  const element = h(
    "form",
    { class: "search", role: "search", onsubmit: submit },
    completing(field, {
      group: id,
      among: () => matchers,
      choose: (matcher) => add({ matchers: [matcher], words: readSearch(field.value).words }),
    }),
    chips,
    problem,
  );
  showChips();
  return {
    element,
    add,
    written,
    writeAddress,
    selection,
    noteShown,
    focus: () => field.focus(),
  };

  function selection() {
    return { matchers, words: [...words, ...typed] };
  }

  /** @param {AlertSelection} answered */
  function noteShown(answered) {
    shown = answered;
    markSearching();
  }

  function markSearching() {
    const isShown = api.query(shown) === api.query(selection());
    element.closest(".view")?.classList.toggle("searching", isEntering || !isShown);
  }

  /** What was entered, and all that is still in the field. */
  function written() {
    const more = readSearch(field.value);
    return { matchers: [...matchers, ...more.matchers], words: [...words, ...more.words] };
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const text = field.value;
    isEntering = true;
    markSearching();
    problem.textContent = await api.searchProblem({ ...written(), matchers: readSearch(text).matchers });
    isEntering = false;
    if (field.value === text) {
      problem.hidden = problem.textContent === "";
      if (problem.hidden) {
        add(readSearch(text));
      }
    }
    markSearching();
  }

  /** @param {{ matchers: Matcher[], words?: string[] }} more */
  function add(more) {
    clearTimeout(timer);
    typed = [];
    field.value = "";
    field.dispatchEvent(new Event("input")); // closes the suggestions
    change({ matchers: [...matchers, ...more.matchers], words: [...words, ...(more.words ?? [])] });
  }

  /** @param {AlertSelection} entered */
  function change(entered) {
    ({ matchers, words } = entered);
    writeAddress();
    showChips();
    markSearching();
    onChange();
  }

  /** The address serves to come back, and to show the search to others. */
  function writeAddress() {
    // While another view is being opened, and afterwards, the address is that view's.
    if (element.closest('[aria-busy="false"]')) {
      history.replaceState(null, "", groupAddress(id, { ...selection(), sort: sorted() }));
    }
  }

  function showChips() {
    chips.replaceChildren(
      ...matchers.map((matcher) =>
        chip(writeMatcher(matcher), () => ({
          matchers: matchers.filter((otherMatcher) => otherMatcher !== matcher),
          words,
        })),
      ),
      ...words.map((word) => chip(word, () => ({ matchers, words: words.filter((otherWord) => otherWord !== word) }))),
    );
  }

  /**
   * @param {string} text
   * @param {() => AlertSelection} without
   */
  function chip(text, without) {
    const onclick = () => {
      change(without());
      field.focus();
    };
    return h("button", { type: "button", class: "chip", "aria-label": `Without ${text}`, onclick }, text, " ×");
  }
}
