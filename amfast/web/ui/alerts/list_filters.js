/**
 * What stands above the list of alerts and changes its address: the numbers, the search field and the menus.
 */

import { alertsAddress, newSilenceAddress, STATES } from "../common/address.js";
import * as api from "../common/api.js";
import { completing } from "../common/completion.js";
import { h } from "../common/dom.js";
import { afterNumber, kindOf, MEANINGS, withCommas } from "../common/labels.js";
import { literal, readListSearch, writeMatcher } from "../common/matchers.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").State} State */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */

/**
 * An address that lists these states and no others, or else the usual ones.
 *
 * @param {Address} address
 * @param {readonly State[]} [states]
 * @returns {Address}
 */
export function inStates(address, states) {
  const shown = states && Object.fromEntries(STATES.map((state) => [state, states.includes(state)]));
  return { ...address, shown, terms: address.terms.filter((term) => subjectOf(term) !== "@state") };
}

/** @param {string} term */
function subjectOf(term) {
  return term.toLowerCase().split(/[\s=!]/)[0];
}

/**
 * An address with what was typed. A term replaces an earlier choice of state or receiver, but exclusions add up.
 *
 * @param {Address} address
 * @param {Pick<Address, "matchers" | "words" | "terms">} typed
 */
function withSearch(address, { matchers, words, terms }) {
  const subjects = terms.map(subjectOf);
  const replaced = terms.filter((term) => /^@\w+\s*=/.test(term)).map(subjectOf);
  return alertsAddress({
    ...address,
    matchers: [...address.matchers, ...matchers],
    words: [...address.words, ...words],
    terms: [...new Set([...address.terms.filter((term) => !replaced.includes(subjectOf(term))), ...terms])],
    shown: subjects.includes("@state") ? undefined : address.shown,
    receiver: subjects.includes("@receiver") ? "" : address.receiver,
  });
}

/**
 * The states that an address names; nothing if it leaves them open.
 *
 * @param {Address} address
 */
export function statesOf({ shown }) {
  return shown && STATES.filter((state) => shown[state]);
}

/**
 * The numbers of alerts by severity, and by what holds them back. Each is a link to these alerts.
 *
 * @param {import("../common/api.js").Summary} summary
 * @param {Address} address
 */
export function totalsOf({ total }, address) {
  const otherMatchers = address.matchers.filter(({ name }) => name !== "severity");
  const severities = total.severities
    .filter(({ alerts }) => alerts.active > 0)
    .map(({ severity, alerts }) => ({
      href: alertsAddress({
        ...inStates(address),
        matchers: [...otherMatchers, { name: "severity", op: "=", value: severity }],
      }),
      kind: kindOf(severity),
      text: `${withCommas(alerts.active)} ${afterNumber(severity)}`,
      title: "",
    }));
  const held = STATES.filter((state) => state !== "active" && total.alerts[state]).map((state) => ({
    href: alertsAddress(inStates(address, [state])),
    kind: "held",
    text: `${withCommas(total.alerts[state] ?? 0)} ${state}`,
    title: `They fire, but ${MEANINGS[state]}.`,
  }));
  return [...severities, ...held];
}

/**
 * The search field for matchers and words, with those that are chosen already.
 *
 * @param {Address} address
 * @param {(text: string) => void} onTyping called with what is typed
 * @param {(href: Promise<string | undefined>) => void} onEnter called with the next address, unless it has a problem
 */
export function search(address, onTyping, onEnter) {
  const field = h("input", {
    type: "search",
    name: "filter",
    placeholder: "team=db, @state=active, word",
    "aria-label": "Filter",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  const { matchers, words, terms, receiver, scopes } = address;
  const problem = h("p", { class: "problem", role: "alert" });
  /** @param {Matcher[]} chosen among the suggestions */
  const add = (...chosen) => {
    const typed = readListSearch(field.value);
    const href = problemsOf(typed, words).then((text) => {
      problem.textContent = text;
      if (text) {
        field.form?.append(problem);
      }
      return text ? undefined : withSearch(address, { ...typed, matchers: [...typed.matchers, ...chosen] });
    });
    onEnter(href);
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    add();
  };
  const silence = h("a", { class: "button" }, "Silence these");
  /** Have the link to the form take along all that was typed, whether it was entered or not. */
  const aimSilence = () => {
    const more = readListSearch(field.value);
    const labels = [...matchers, ...more.matchers];
    const [team = [], secondTeam] = scopes ?? [];
    const ofTeam = secondTeam ? [] : team.filter((matcher) => !user.hasScope(labels, [matcher]));
    // The form has people choose among their own teams. For other teams it has to say that they do not limit it.
    const listsForeignTeams = secondTeam && !user.areTeams(scopes);
    const teams = listsForeignTeams ? [user.writeScopes(scopes)] : [];
    const unused = [...words, ...more.words, ...terms, ...more.terms, ...teams];
    silence.href = newSilenceAddress([...labels, ...ofTeam], { words: unused, receiver });
  };
  aimSilence();
  const filterChips = chips(address);
  field.addEventListener("input", () => {
    problem.remove();
    aimSilence();
    for (const [index, { href }] of chips(address, readListSearch(field.value).words).entries()) {
      filterChips[index].href = href;
    }
    onTyping(field.value);
  });
  // A phone keeps an unused field small. It does not shrink again, as the rows would move away under a tap.
  field.addEventListener("focus", () => field.form?.classList.remove("unused"));
  return h(
    "form",
    { class: filterChips.length > 0 || address.wall ? "search" : "search unused", role: "search", onsubmit: submit },
    completing(field, {
      among: () => matchers,
      choose: add,
      terms: async (typed) => (await import("./search_terms.js")).suggestions(typed),
    }),
    filterChips,
    matchers.length > 0 && !address.unread && user.scopesFor(matchers).length > 0 && silence,
  );
}

/**
 * @param {Pick<Address, "matchers" | "words" | "terms">} typed
 * @param {string[]} enteredWords which count too, as the node takes only so many
 * @returns {Promise<string>}
 */
async function problemsOf({ matchers, words, terms }, enteredWords) {
  const problems = await Promise.all([
    matchers.length + words.length > 0 && api.searchProblem({ matchers, words: [...enteredWords, ...words] }),
    terms.length > 0 &&
      import("./search_terms.js")
        .then(async ({ meaningOf }) => (await meaningOf(terms)).problems)
        .catch((error) => error.message),
  ]);
  return problems.flat().filter(Boolean).join("\n");
}

/**
 * A link for each part of the filter, which takes that part away.
 *
 * @param {Address} address
 * @param {string[]} [typed] the words in the field, which stay
 */
function chips(address, typed = []) {
  /**
   * @param {string} text
   * @param {string} label
   * @param {Partial<Address>} without
   */
  const chip = (text, label, without) => {
    const href = alertsAddress({ ...address, ...without, words: [...(without.words ?? address.words), ...typed] });
    return h("a", { class: "chip", href, "aria-label": label }, text, " ×");
  };
  const { matchers, words, terms, receiver } = address;
  const states = statesOf(address);
  const isNarrow = states !== undefined && !(states.includes("active") && states.includes("acknowledged"));
  return [
    ...matchers.map((matcher) => {
      const text = writeMatcher(matcher);
      return chip(text, `Without ${text}`, {
        matchers: matchers.filter((otherMatcher) => otherMatcher !== matcher),
        heartbeats: false,
      });
    }),
    ...words.map((word) => chip(word, `Without ${word}`, { words: words.filter((otherWord) => otherWord !== word) })),
    ...terms.map((term) => chip(term, `Without ${term}`, { terms: terms.filter((otherTerm) => otherTerm !== term) })),
    receiver !== "" && chip(`receiver ${receiver}`, "For all receivers", { receiver: "" }),
    isNarrow && chip(`only ${states.join(", ") || "no state"}`, "In the usual states", { shown: undefined }),
    address.unfolded && chip("unfolded", "Fold again", { unfolded: false }),
  ].filter((link) => link !== false);
}

/**
 * The menus for the state, the receiver and the label of the columns. They begin with the names that the listed groups
 * have, and ask the node for all others when the user comes near them.
 *
 * @param {Address} address
 */
export function menus(address) {
  /** The words in the search field count too. */
  let { words } = address;
  const termsOn = (/** @type {string} */ subject) =>
    address.terms.filter((term) => subjectOf(term) === subject).join(" ");
  const chosen = termsOn("@state") || (statesOf(address)?.join() ?? "");
  const state = menu(
    "State",
    address.matchers.length + address.words.length > 0 ? "Any state" : "Not muted",
    chosen,
    (value) =>
      inStates({ ...address, words }, value ? STATES.filter((name) => value.split(",").includes(name)) : undefined),
  );
  state.offer([
    ["active", "Not acknowledged"],
    ...STATES.slice(1).map((name) => [name, name[0].toUpperCase() + name.slice(1)]),
    [STATES.join(), "All states"],
  ]);
  const receiver = menu("Receiver", "All receivers", termsOn("@receiver") || address.receiver, (value) => ({
    receiver: value,
    terms: address.terms.filter((term) => subjectOf(term) !== "@receiver"),
  }));
  const by = menu("Columns", "No columns", address.by, (value) => ({ by: value }));
  /** @param {string[]} receivers @param {string[]} labels */
  const offer = (receivers, labels) => {
    receiver.offer(receivers.sort().map((name) => [literal(name), name]));
    by.offer(labels.sort().map((name) => [name, `By ${name}`]));
  };
  let isAsking = false;
  // This asks each time, as a reload may have changed the receivers.
  const complete = async () => {
    if (!isAsking) {
      isAsking = true;
      try {
        const [root, { names }] = await Promise.all([api.routes([]), api.labels({ limit: 100 })]);
        receiver.keepOnly(receiversOf(root).map(literal));
        offer(
          receiversOf(root),
          names.map(({ name }) => name),
        );
      } catch {
        // The names of the listed groups stay.
      }
      isAsking = false;
    }
  };
  const wall = h("a", { class: "button", href: alertsAddress({ ...address, wall: true }) }, "Wall");
  const element = h(
    "div",
    { class: "menus", onpointerenter: complete, onfocusin: complete },
    [state, receiver, by].map(({ select }) => select),
    wall,
  );
  /** @param {import("../common/api.js").Group[]} groups */
  const learn = (groups) =>
    offer(
      groups.flatMap((group) => [group.receiver, ...group.receivers].map(({ name }) => name)),
      [...new Set(groups.flatMap((group) => Object.keys({ ...group.commonLabels, ...group.oldest.labels })))],
    );
  offer([], []);
  // A phone folds the menus away, as it needs the room for rows.
  const toggle = h("button", { class: "unfold", "aria-expanded": String(address.by !== "") }, "View");
  toggle.addEventListener("click", () =>
    toggle.setAttribute("aria-expanded", String(toggle.getAttribute("aria-expanded") !== "true")),
  );
  return { element, toggle, learn, keepWords };

  /** @param {string[]} searched */
  function keepWords(searched) {
    words = searched;
    wall.href = alertsAddress({ ...address, words, wall: true });
  }

  /**
   * @param {string} name
   * @param {string} usual the text for no choice
   * @param {string} value that is chosen
   * @param {(value: string) => Partial<Address>} change
   */
  function menu(name, usual, value, change) {
    const onchange = () => location.assign(alertsAddress({ ...address, words, ...change(select.value) }));
    const select = h("select", { "aria-label": name, onchange }, h("option", { value: "" }, usual));
    const offeredValues = new Set([""]);
    /** @param {string[][]} options each a value and its text */
    const offer = (options) => {
      const chosenText = name === "Columns" ? `By ${value}` : value;
      for (const [optionValue, text] of [...options, [value, chosenText]]) {
        if (!offeredValues.has(optionValue)) {
          offeredValues.add(optionValue);
          select.append(h("option", { value: optionValue, selected: optionValue === value }, text));
        }
      }
    };
    /** @param {string[]} values that stay beside the chosen one */
    const keepOnly = (values) => {
      const kept = new Set(["", value, ...values]);
      for (const option of [...select.options].filter((option) => !kept.has(option.value))) {
        offeredValues.delete(option.value);
        option.remove();
      }
    };
    return { select, offer, keepOnly };
  }
}

/**
 * @param {import("../common/api.js").Route} route
 * @returns {string[]}
 */
function receiversOf(route) {
  return [route.receiver, ...route.routes.flatMap(receiversOf)];
}
