/**
 * The alerts that fire, in one row for each group, the worst first.
 */

import { alertsAddress, readAddress, STATES } from "../common/address.js";
import * as api from "../common/api.js";
import { afterFrame, growing, h, show } from "../common/dom.js";
import { row, rowsOf } from "./group_row.js";
import { alertCount, MEANINGS, sumOf, withCommas } from "../common/labels.js";
import { menus, only, search, statesOf, totalsOf } from "./list_filters.js";
import { together } from "../frame/live.js";
import { matchersFor, writeMatcher } from "../common/matchers.js";
import { readSearch } from "../common/search.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").State} State */
/** @typedef {import("../common/api.js").Summary} Summary */
/** @typedef {{ question: string, count: number, found: Summary, columns?: import("./columns.js").Column[] }} Answer */

const PAGE = 50;
const MOST = 1000;
/** @type {State[]} */
const FIRING = ["active", "acknowledged"];

/** The last answer, to show it at once after Back, or after Enter in the search field. @type {Answer | undefined} */
let last;
/** The link of the row that was left last, which gets the focus again. */
let left = "";

// The document preloads the usual list. Unless that is shown now, the browser would give the old answer hours later.
const first = readAddress(location.hash);
if (first.view !== "alerts" || first.unread || alertsAddress(first) !== "#/alerts") {
  api.summary({}).catch(() => {});
}

/**
 * @param {HTMLElement} place
 * @param {Address} asked
 */
export async function open(place, asked) {
  const address = await withoutFingerprint(asked);
  const [columns, wall] = await Promise.all([
    address.by ? import("./columns.js") : undefined,
    address.wall ? import("./wall.js") : undefined,
  ]);
  const totals = h("p", { class: "totals" });
  const choices = menus(address);
  const problem = h("p", { class: "problem", role: "alert", hidden: true });
  const remarks = remarksOn(address);
  const list = columns ? h("div", { class: "columns" }) : h("ul", { class: "groups" });
  const rest = wall && !columns ? h("p", { class: "rest" }) : undefined;
  const more = h("button", { class: "more", hidden: true, onclick: showMore }, "Show more");
  const showRows = growing(list, (/** @type {import("./group_row.js").Row} */ { group }) => group.id, row);
  const fit = wall?.fitting(place);
  const refreshSoon = together(refresh);
  /** Words in the search field that are not in the address yet. @type {string[]} */
  let typed = [];
  let turn = 0;
  const known = last?.question === JSON.stringify([question(), address.by]) ? last : undefined;
  let count = known?.count ?? PAGE;

  place.classList.toggle("wall", address.wall);
  const leave = wall && h("a", { class: "chip", href: alertsAddress({ ...address, wall: false }) }, "Leave the wall");
  place.append(
    h("h1", { class: "unseen" }, "Alerts"),
    h("div", { class: "bar" }, totals, search(address, look), leave ?? choices.element),
  );
  place.append(...unreadNote(address), problem, remarks.element, list, rest ?? more);
  if (address.unread && address.matchers.length === 0) {
    return { title: "Alerts" };
  }
  for (const type of ["click", "focusin"]) {
    list.addEventListener(type, ({ target }) => {
      left = /** @type {Element} */ (target).closest(".row")?.querySelector(".open")?.getAttribute("href") ?? "";
    });
  }
  if (known) {
    paint(known, MOST); // all rows at once, so that the page can scroll to where it was
    refresh().catch(complain);
    afterFrame(() =>
      linksIn(list)
        .find((link) => link.getAttribute("href") === left)
        ?.focus(),
    );
  } else {
    await refresh();
  }
  return {
    title: "Alerts",
    /** @param {string} what */
    async refresh(what) {
      if (what === "minute" && last) {
        paint(last); // Durations go on even if the node does not answer.
      }
      // No event reports time intervals, nor an attempt that gets no answer. So each minute asks too.
      if (what !== "cluster") {
        await refreshSoon(what !== "all");
      }
    },
    press: (/** @type {KeyboardEvent} */ event) => press(event, place, address),
  };

  /** A search finds alerts in any state, unless the address names some. */
  function states() {
    return (
      statesOf(address) ?? (address.matchers.length + address.words.length + typed.length > 0 ? [...STATES] : FIRING)
    );
  }

  /** @returns {import("../common/api.js").Wanted} */
  function question() {
    const { matchers, receiver, shown, by, wall } = address;
    // The usual list needs no states, as the groups that it leaves out come last. So most pages share one answer.
    return {
      matchers,
      receiver,
      words: [...address.words, ...typed],
      ...((shown || by || wall) && { states: states() }),
    };
  }

  async function refresh(isLive = false) {
    const current = ++turn;
    const wanted = question();
    /** @type {Summary | undefined} */
    let found;
    try {
      const [all, some] = await Promise.all([
        user.summaryWithAllowed(wanted, { limit: count, isLive }),
        columns?.ask(address.by, wanted, isLive),
      ]);
      found = all;
      if (current === turn) {
        last = { question: JSON.stringify([wanted, address.by]), count, found, columns: some };
        problem.hidden = true;
        paint(last, wall && MOST);
      }
    } finally {
      afterFrame(() => current === turn && finish(wanted, found));
    }
  }

  /**
   * Do what the first rows must not wait for.
   *
   * @param {import("../common/api.js").Wanted} wanted
   * @param {Summary} [found]
   */
  function finish(wanted, found) {
    choices.learn(found?.groups ?? []);
    Promise.all([import("../frame/tab.js"), import("../common/acknowledging.js")]).then(
      ([tab]) => tab.follow(wanted, found),
      () => {}, // The header says that the node does not answer.
    );
    if (list.querySelector(".hours")) {
      import("./row_hours.js").then(
        (hours) => hours.follow(list),
        () => {},
      );
    }
  }

  /**
   * @param {Answer} answer
   * @param {number} [added] how many rows there may be more than before
   */
  function paint({ found, columns: some = [] }, added) {
    const now = { ...address, words: question().words ?? [] };
    const listed = states();
    const groups = found.groups.filter(({ alerts }) => listed.some((state) => alerts[state]));
    show(
      totals,
      totalsOf(found, now),
      ({ href }) => href,
      ({ href, kind, text, title }) => h("a", { href, class: `total ${kind}`, title: title || false }, text),
    );
    if (columns) {
      columns.paint(list, some, now);
    } else {
      showRows(rowsOf(groups, now, now, found.groups), added);
    }
    const hasMore = !columns && found.next !== null && groups.length === found.groups.length;
    more.hidden = !hasMore || count === MOST;
    remarks.update(found, now, listed, groups.length, hasMore && count === MOST);
    rest?.setAttribute("data-left", String(found.total.groups - found.groups.length));
    if (fit) {
      afterFrame(fit);
    }
  }

  /** @param {Error} error */
  function complain(error) {
    problem.textContent = `The list below may not be what you have asked for. ${error.message}`;
    problem.hidden = false;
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
      refresh().catch(complain);
    }
  }

  function showMore() {
    count = Math.min(count * 4, MOST);
    refresh().catch(complain);
  }
}

/**
 * What the rows do not say: that there are none, and what is left out.
 *
 * @param {Address} address
 */
function remarksOn(address) {
  const none = h("p", { class: "none", hidden: true });
  const lines = h("div", { class: "remarks" });
  const doubt = h("p", { class: "doubt" });
  let turn = 0;
  return { element: h("div", {}, none, lines, doubt), update };

  /**
   * @param {Summary} found
   * @param {Address} now with the words that are typed
   * @param {State[]} listed
   * @param {number} rows
   * @param {boolean} isCut whether there are more groups than a list can have
   */
  function update({ total }, now, listed, rows, isCut) {
    const isFiltered = now.matchers.length + now.words.length > 0 || now.receiver !== "";
    const hidden = STATES.filter((state) => !listed.includes(state) && total.alerts[state]);
    const others = hidden.map((state) => `${withCommas(total.alerts[state] ?? 0)} ${state}`).join(", ");
    const isEmpty = sumOf(total.alerts) === 0;
    none.hidden = rows > 0;
    none.textContent = isEmpty
      ? isFiltered
        ? "No firing alert matches this."
        : "No alerts are firing."
      : `Alerts are firing, but are not listed: ${others}. `;
    if (!isEmpty) {
      none.append(h("a", { href: alertsAddress({ ...now, ...only(STATES) }) }, "Show them"));
    }
    const [state] = listed;
    const texts = [
      address.shown &&
        listed.length === 1 &&
        state !== "active" &&
        `These alerts fire and are ${state}: ${MEANINGS[state]}.`,
      total.unprocessed &&
        `For ${alertCount(total.unprocessed)} the node is still checking silences and inhibitions. They count as active.`,
      isCut && `These are the worst ${withCommas(MOST)} groups. Search to find the others.`,
    ].filter((text) => typeof text === "string");
    show(
      lines,
      texts,
      (text) => text,
      (text) => h("p", { class: "facts" }, text),
    );
    const current = ++turn;
    if (!isEmpty) {
      doubt.replaceChildren();
      return;
    }
    import("./empty_list.js")
      .then(({ doubts }) => doubts(isFiltered))
      .catch(() => [])
      .then((words) => current === turn && doubt.replaceChildren(h("span", {}, words)));
  }
}

/** @param {Address} address */
function unreadNote({ unread, matchers }) {
  const read =
    matchers.length > 0 ? `These alerts have ${matchers.map(writeMatcher).join(", ")}.` : "So nothing is shown.";
  const words = [`This part of the link cannot be read: ${unread}`, h("br"), read, " "];
  return unread
    ? [h("p", { class: "problem", role: "alert" }, words, h("a", { href: "#/alerts" }, "Show all alerts"))]
    : [];
}

/** @param {Element} place */
function linksIn(place) {
  return [.../** @type {NodeListOf<HTMLElement>} */ (place.querySelectorAll(".open"))];
}

/**
 * @param {KeyboardEvent} event
 * @param {HTMLElement} place
 * @param {Address} address
 */
function press(event, place, address) {
  if (document.activeElement?.matches("select")) {
    return; // Letters choose among its options.
  }
  const links = linksIn(place);
  const focused = document.activeElement?.closest(".row");
  const at = links.findIndex((link) => focused?.contains(link));
  const to = { j: at + 1, k: Math.max(at - 1, 0) }[event.key];
  const aimed =
    event.key === "s" ? (focused ?? place.querySelector(".row:hover") ?? place.querySelector(".row")) : focused;
  if (to !== undefined) {
    links[Math.min(to, links.length - 1)]?.focus();
  } else if (["a", "s"].includes(event.key) && aimed && !aimed.hasAttribute("data-silence")) {
    user.noticeLimits();
  } else if (event.key === "s") {
    aimed?.querySelector("a")?.focus();
    location.hash = aimed?.getAttribute("data-silence") ?? location.hash;
  } else if (event.key === "a") {
    event.preventDefault(); // The field for the name must not get the letter.
    /** @type {HTMLElement | null | undefined} */ (focused?.querySelector(".acknowledge"))?.click();
  } else if (event.key === "/") {
    event.preventDefault();
    place.querySelector("input")?.focus();
  } else if (event.key === "Escape" && address.wall) {
    location.hash = alertsAddress({ ...address, wall: false });
  }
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
  return alert ? { ...address, shown: undefined, matchers: matchersFor(alert.labels) } : address;
}
