/**
 * The alerts that fire, in one row for each group, the worst first.
 */

import { alertsAddress, newSilenceAddress } from "../address.js";
import * as api from "../api.js";
import { completing } from "../completion.js";
import { growing, h, show } from "../dom.js";
import { row, rowsOf } from "../group_row.js";
import { withCommas } from "../labels.js";
import { together } from "../live.js";
import { matchersFor, writeMatcher } from "../matchers.js";
import { readSearch } from "../search.js";
import { kindOf } from "../severity.js";

/** @typedef {import("../address.js").Address} Address */
/** @typedef {import("../api.js").Summary} Summary */
/** @typedef {import("../matchers.js").Matcher} Matcher */

const PAGE = 50;
const MOST = 1000;
const STATES = /** @type {const} */ (["active", "silenced", "inhibited", "muted"]);
const PAUSE_MS = 80;

/** The last answer, to show it at once after Back, or after Enter in the search field. */
let last = { question: "", found: /** @type {Summary | undefined} */ (undefined) };

/**
 * @param {HTMLElement} place
 * @param {Address} asked
 */
export async function open(place, asked) {
  const address = await withoutFingerprint(asked);
  let count = PAGE;
  const totals = h("p", { class: "totals" });
  const rows = h("ul", { class: "groups" });
  const none = h("p", { class: "none", hidden: true });
  const more = h("button", { class: "more", hidden: true, onclick: showMore }, "Show more");
  /** Words in the search field that are not in the address yet. @type {string[]} */
  let typed = [];
  let turn = 0;
  /** @type {ReturnType<typeof growing<ReturnType<typeof rowsOf>[number]>>} */
  const showRows = growing(rows, ({ group }) => group.id, row);
  const refreshSoon = together(refresh);
  const view = {
    title: "Alerts",
    async refresh(/** @type {string} */ what) {
      if (what === "minute" && last.found) {
        paint(last.found);
      } else if (what !== "cluster") {
        await refreshSoon(what !== "all");
      }
    },
    press,
  };

  place.append(h("h1", { class: "unseen" }, "Alerts"), totals, search(address, look), none, rows, more);
  if (address.unread) {
    const text = `This part of the link cannot be read: ${address.unread}`;
    const read =
      address.matchers.length > 0
        ? `These alerts have ${address.matchers.map(writeMatcher).join(", ")}.`
        : "So nothing is shown.";
    none.before(
      h(
        "p",
        { class: "problem", role: "alert" },
        text,
        h("br"),
        read,
        " ",
        h("a", { href: "#/alerts" }, "Show all alerts"),
      ),
    );
    if (address.matchers.length === 0) {
      return { title: view.title };
    }
  }
  if (last.found && last.question === JSON.stringify(question())) {
    paint(last.found, MOST); // all rows at once, so that the page can scroll to where it was
    refresh().catch(() => {}); // the old rows stay
  } else {
    await refresh();
  }
  return view;

  function question() {
    // This asks for all states, for the numbers on top. Groups without active alerts come last.
    const { matchers, receiver, shown } = address;
    return { matchers, receiver, words: [...address.words, ...typed], ...(!shown.active && { shown }) };
  }

  async function refresh(isLive = false) {
    const current = ++turn;
    const asked = question();
    const found = await api.summary(asked, { limit: count, isLive });
    if (current === turn) {
      last = { question: JSON.stringify(asked), found };
      paint(found);
    }
  }

  /**
   * @param {Summary} found
   * @param {number} [added] how many rows there may be more than before
   */
  function paint(found, added) {
    const { shown } = address;
    const groups = rowsOf(
      found.groups.filter(({ alerts }) => STATES.some((state) => shown[state] && alerts[state] > 0)),
    );
    show(
      totals,
      totalsOf(found, { ...address, words: question().words }),
      (item) => item.key,
      (item) => item.make(),
    );
    showRows(groups, added);
    none.hidden = groups.length > 0;
    const isFiltered = address.matchers.length + question().words.length > 0 || address.receiver;
    none.textContent = isFiltered ? "No firing alert matches this." : "No alerts are firing.";
    more.hidden = found.next === null || count === MOST || groups.length < found.groups.length;
    const firing = found.total.alerts.active;
    view.title = firing > 0 ? `(${firing}) Alerts` : "Alerts";
  }

  /**
   * Show the results for the words in the field before the user presses Enter.
   *
   * @param {string} text
   */
  function look(text) {
    const { words } = readSearch(text); // a matcher counts when it is complete, and that only Enter says
    if (words.join() !== typed.join()) {
      typed = words;
      refresh().catch(() => {});
    }
  }

  function showMore() {
    count = Math.min(count * 4, MOST);
    return refresh();
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    const links = [...rows.querySelectorAll("a")];
    const at = links.indexOf(/** @type {HTMLAnchorElement} */ (document.activeElement));
    const to = { j: at + 1, k: Math.max(at - 1, 0) }[event.key];
    if (to !== undefined) {
      links[Math.min(to, links.length - 1)]?.focus();
    } else if (event.key === "/") {
      event.preventDefault();
      place.querySelector("input")?.focus();
    }
  }
}

/**
 * The numbers of alerts by severity, and of muted ones. Each is a link to these alerts.
 *
 * @param {Summary} found
 * @param {Address} address
 */
function totalsOf({ total }, address) {
  const others = address.matchers.filter(({ name }) => name !== "severity");
  /** @type {{ key: string, text: string, make: () => Element }[]} */
  const items = total.severities
    .filter(({ alerts }) => alerts.active > 0)
    .map(({ severity, alerts }) => {
      const href = alertsAddress({ ...address, matchers: [...others, { name: "severity", op: "=", value: severity }] });
      const text = `${withCommas(alerts.active)} ${severity || "without severity"}`;
      return { key: severity, text, make: () => h("a", { href, class: `total ${kindOf(severity)}` }, text) };
    });
  for (const state of /** @type {const} */ (["silenced", "inhibited", "muted"])) {
    const count = total.alerts[state];
    const href = alertsAddress({ ...address, shown: { ...address.shown, [state]: !address.shown[state] } });
    const text = address.shown[state] ? `hide ${state}` : `show ${state}`;
    if (count > 0 || address.shown[state]) {
      items.push({
        key: `-${state}`,
        text: `${text}${count}`,
        make: () =>
          h(
            "a",
            { href, class: `total held${address.shown[state] ? " shown" : ""}`, title: text },
            count > 0 ? `${withCommas(count)} ${state}` : text,
          ),
      });
    }
  }
  return items;
}

/**
 * The search field for matchers and words, with those that are chosen already.
 *
 * @param {Address} address
 * @param {(text: string) => void} look called with what is typed
 */
function search(address, look) {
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
  /** @param {{ matchers: Matcher[], words?: string[] }} more */
  const add = ({ matchers, words = [] }) => {
    clearTimeout(waiting);
    location.hash = alertsAddress({
      ...address,
      matchers: [...address.matchers, ...matchers],
      words: [...address.words, ...words],
    });
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    add(readSearch(field.value));
  };
  /**
   * @param {string} text
   * @param {string} label
   * @param {Partial<Address>} without
   */
  const chip = (text, label, without) =>
    h("a", { class: "chip", href: alertsAddress({ ...address, ...without }), "aria-label": label }, text, " ×");
  const { matchers, words, receiver } = address;
  const chips = [
    ...matchers.map((matcher) => {
      const text = writeMatcher(matcher);
      return chip(text, `Without ${text}`, { matchers: matchers.filter((one) => one !== matcher) });
    }),
    ...words.map((word) => chip(word, `Without ${word}`, { words: words.filter((one) => one !== word) })),
    receiver && chip(`receiver ${receiver}`, "For all receivers", { receiver: "" }),
  ];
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
    chips,
    matchers.length > 0 && !address.unread && silence,
  );
}

/**
 * Replace a fingerprint in the address by the labels of its alert.
 *
 * @param {Address} address
 * @returns {Promise<Address>}
 */
async function withoutFingerprint(address) {
  const wanted = address.matchers.find(({ name }) => name === "fingerprint")?.value;
  const alert = wanted && (await api.alerts({ words: [wanted] })).find(({ fingerprint }) => fingerprint === wanted);
  if (!alert) {
    return address;
  }
  const shown = { active: true, silenced: true, inhibited: true, muted: true };
  return { ...address, shown, matchers: matchersFor(alert.labels) };
}
