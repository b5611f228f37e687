/**
 * What stands above the list of alerts and changes its address: the numbers, the search field and the menus.
 */

import { alertsAddress, newSilenceAddress, STATES } from "../common/address.js";
import * as api from "../common/api.js";
import { completing } from "../common/completion.js";
import { h } from "../common/dom.js";
import { MEANINGS, withCommas } from "../common/labels.js";
import { literal, writeMatcher } from "../common/matchers.js";
import { readSearch } from "../common/search.js";
import { afterNumber, kindOf } from "../common/severity.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").State} State */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */

const PAUSE_MS = 80;

/**
 * The part of an address that lists these states and no others.
 *
 * @param {readonly State[]} states
 */
export function only(states) {
  return { shown: Object.fromEntries(STATES.map((state) => [state, states.includes(state)])) };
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
 * @param {import("../common/api.js").Summary} found
 * @param {Address} address
 */
export function totalsOf({ total }, address) {
  const others = address.matchers.filter(({ name }) => name !== "severity");
  const severities = total.severities
    .filter(({ alerts }) => alerts.active > 0)
    .map(({ severity, alerts }) => ({
      href: alertsAddress({
        ...address,
        shown: undefined,
        matchers: [...others, { name: "severity", op: "=", value: severity }],
      }),
      kind: kindOf(severity),
      text: `${withCommas(alerts.active)} ${afterNumber(severity)}`,
      title: "",
    }));
  const held = STATES.filter((state) => state !== "active" && total.alerts[state]).map((state) => ({
    href: alertsAddress({ ...address, ...only([state]) }),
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
 * @param {(text: string) => void} look called with what is typed
 */
export function search(address, look) {
  const field = h("input", {
    type: "search",
    name: "filter",
    placeholder: "severity=critical, or a word",
    "aria-label": "Filter",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let waiting;
  field.addEventListener("input", () => {
    clearTimeout(waiting);
    waiting = setTimeout(() => look(field.value), PAUSE_MS);
  });
  const { matchers, words, receiver } = address;
  /** @param {{ matchers: Matcher[], words?: string[] }} more */
  const add = (more) => {
    clearTimeout(waiting);
    location.hash = alertsAddress({
      ...address,
      matchers: [...matchers, ...more.matchers],
      words: [...words, ...(more.words ?? [])],
    });
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    add(readSearch(field.value));
  };
  const silence = h("a", { class: "button" }, "Silence these");
  /** Have the link to the form take along all that was typed, whether it was entered or not. */
  const aimSilence = () => {
    const more = readSearch(field.value);
    silence.href = newSilenceAddress([...matchers, ...more.matchers], { words: [...words, ...more.words], receiver });
  };
  aimSilence();
  field.addEventListener("input", aimSilence);
  return h(
    "form",
    { class: "search", role: "search", onsubmit: submit },
    completing(field, {
      among: () => matchers,
      choose: (matcher) => add({ matchers: [matcher], words: readSearch(field.value).words }),
    }),
    chips(address),
    matchers.length > 0 && !address.unread && user.scopesFor(matchers).length > 0 && silence,
  );
}

/**
 * A link for each part of the filter, which takes that part away.
 *
 * @param {Address} address
 */
function chips(address) {
  /**
   * @param {string} text
   * @param {string} label
   * @param {Partial<Address>} without
   */
  const chip = (text, label, without) =>
    h("a", { class: "chip", href: alertsAddress({ ...address, ...without }), "aria-label": label }, text, " ×");
  const { matchers, words, receiver } = address;
  const states = statesOf(address);
  const isNarrow = states && !(states.includes("active") && states.includes("acknowledged"));
  return [
    ...matchers.map((matcher) => {
      const text = writeMatcher(matcher);
      return chip(text, `Without ${text}`, { matchers: matchers.filter((one) => one !== matcher) });
    }),
    ...words.map((word) => chip(word, `Without ${word}`, { words: words.filter((one) => one !== word) })),
    receiver && chip(`receiver ${receiver}`, "For all receivers", { receiver: "" }),
    isNarrow && chip(`only ${states.join(", ") || "no state"}`, "In the usual states", { shown: undefined }),
  ];
}

/**
 * The menus for the state, the receiver and the label of the columns. They begin with the names that the listed groups
 * have, and ask the node for all others when the user comes near them.
 *
 * @param {Address} address
 */
export function menus(address) {
  const chosen = statesOf(address)?.join() ?? "";
  const state = menu(
    "State",
    address.matchers.length + address.words.length > 0 ? "Any state" : "Not muted",
    chosen,
    (value) => (value ? only(STATES.filter((one) => value.split(",").includes(one))) : { shown: undefined }),
  );
  state.offer([
    ["active", "Not acknowledged"],
    ...STATES.slice(1).map((one) => [one, one[0].toUpperCase() + one.slice(1)]),
    [STATES.join(), "All states"],
  ]);
  const receiver = menu("Receiver", "All receivers", address.receiver, (value) => ({ receiver: value }));
  const by = menu("Columns", "No columns", address.by, (value) => ({ by: value }));
  /** @param {string[]} receivers @param {string[]} labels */
  const offer = (receivers, labels) => {
    receiver.offer(receivers.sort().map((name) => [literal(name), name]));
    by.offer(labels.sort().map((name) => [name, `By ${name}`]));
  };
  let isComplete = false;
  const complete = async () => {
    if (!isComplete) {
      isComplete = true;
      try {
        const [root, { names }] = await Promise.all([api.routes([]), api.labels({ limit: 100 })]);
        offer(
          receiversOf(root),
          names.map(({ name }) => name),
        );
      } catch {
        isComplete = false; // The names of the listed groups stay.
      }
    }
  };
  const element = h(
    "div",
    { class: "menus", onpointerenter: complete, onfocusin: complete },
    [state, receiver, by].map(({ select }) => select),
    h("a", { class: "button", href: alertsAddress({ ...address, wall: true }) }, "Wall"),
  );
  /** @param {import("../common/api.js").Group[]} groups */
  const learn = (groups) =>
    offer(
      groups.map((one) => one.receiver.name),
      [...new Set(groups.flatMap((one) => Object.keys({ ...one.commonLabels, ...one.oldest.labels })))],
    );
  offer([], []);
  return { element, learn };

  /**
   * @param {string} name
   * @param {string} usual the text for no choice
   * @param {string} value that is chosen
   * @param {(value: string) => Partial<Address>} change
   */
  function menu(name, usual, value, change) {
    const onchange = () => location.assign(alertsAddress({ ...address, ...change(select.value) }));
    const select = h("select", { "aria-label": name, onchange }, h("option", { value: "" }, usual));
    const known = new Set([""]);
    /** @param {string[][]} options each a value and its text */
    const offer = (options) => {
      for (const [one, text] of [...options, [value, name === "Columns" ? `By ${value}` : value]]) {
        if (!known.has(one)) {
          known.add(one);
          select.append(h("option", { value: one, selected: one === value }, text));
        }
      }
    };
    return { select, offer };
  }
}

/**
 * @param {import("../common/api.js").Route} route
 * @returns {string[]}
 */
function receiversOf(route) {
  return [route.receiver, ...route.routes.flatMap(receiversOf)];
}
