/**
 * The search field for the alerts of one group. Matchers and words that were entered stand beside it, and in the
 * address.
 */

import { groupAddress } from "../common/address.js";
import { completing } from "../common/completion.js";
import { h } from "../common/dom.js";
import { readSearch, writeMatcher } from "../common/matchers.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ matchers: Matcher[], words: string[] }} AlertSelection */

const PAUSE_MS = 80;

/**
 * @param {string} id of the group
 * @param {AlertSelection} initial what was entered before
 * @param {(isEntered: boolean) => void} onChange
 * @param {() => string} sorted gives the order of the table, which stands in the address too
 */
export function narrowing(id, initial, onChange, sorted) {
  let { matchers, words } = initial;
  /** Words in the field that were not entered yet. @type {string[]} */
  let typed = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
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
    clearTimeout(timer);
    timer = setTimeout(() => {
      // A matcher counts only after Enter, as it may be incomplete until then.
      const { words } = readSearch(field.value);
      if (words.join() !== typed.join()) {
        typed = words;
        onChange(false);
      }
    }, PAUSE_MS);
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
  );
  showChips();
  return {
    element,
    add,
    written,
    writeAddress,
    entered: () => ({ matchers, words }),
    selection: () => ({ matchers, words: [...words, ...typed] }),
    focus: () => field.focus(),
  };

  /** What was entered, and all that is still in the field. */
  function written() {
    const more = readSearch(field.value);
    return { matchers: [...matchers, ...more.matchers], words: [...words, ...more.words] };
  }

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    add(readSearch(field.value));
  }

  /** @param {{ matchers: Matcher[], words?: string[] }} more */
  function add(more) {
    clearTimeout(timer);
    typed = [];
    field.value = "";
    field.dispatchEvent(new Event("input")); // closes the suggestions
    change({ matchers: [...matchers, ...more.matchers], words: [...words, ...(more.words ?? [])] });
  }

  /** @param {AlertSelection} selection */
  function change(selection) {
    ({ matchers, words } = selection);
    writeAddress();
    showChips();
    onChange(true);
  }

  /** The address serves to come back, and to show the search to others. */
  function writeAddress() {
    history.replaceState(null, "", groupAddress(id, { matchers, words, sort: sorted() }));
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
