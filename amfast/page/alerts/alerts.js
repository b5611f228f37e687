/**
 * The alerts that fire, in one row for each incident. What needs a person comes first.
 */

import { alertsAddress, readAddress, STATES } from "../common/address.js";
import * as api from "../common/api.js";
import { afterFrame, growing, h, show } from "../common/dom.js";
import { row, rowsOf } from "./group_row.js";
import { sumOf } from "../common/labels.js";
import { menus, search, statesOf, totalsOf } from "./list_filters.js";
import { together } from "../frame/live.js";
import { matchersFor, readListSearch } from "../common/matchers.js";
import * as user from "../common/user.js";
import { remarksOn, unreadNote } from "./remarks.js";
import { usualLabels } from "./row_labels.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").State} State */
/** @typedef {import("./teams.js").TeamSummary} Summary */
/** @typedef {import("./search_terms.js").Meaning} Meaning */
/**
 * @typedef {object} Answer
 * @property {string} question the address, with the words that were typed
 * @property {number} count of the rows that were asked for
 * @property {Summary} found
 * @property {Meaning} [meaning]
 * @property {boolean} [areHeartbeats]
 * @property {import("./columns.js").Column[]} [columns]
 */

const PAGE = 50;
const MOST = 1000;
/** @type {State[]} */
const FIRING = ["active", "acknowledged"];

/** The last answer, to show it at once after Back, or after Enter in the search field. @type {Answer | undefined} */
let last;
/** The link of the row that was left last, which gets the focus again. */
let left = "";
/** An acknowledged row moves down, and `j` goes on with this link, which stood below it. @type {string | null | undefined} */
let belowAcknowledged;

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
  const address = await withHeartbeats(await withoutFingerprint(withOwnTeams(asked)));
  const [columns, wall, teams, terms] = await Promise.all([
    address.by ? import("./columns.js") : undefined,
    address.wall ? import("./wall.js") : undefined,
    address.scopes?.length ? import("./teams.js") : undefined,
    address.terms.length > 0 ? import("./search_terms.js") : undefined,
    // This saves a phone the round in which it would learn that the teams need this module.
    address.scopes?.length ? import("./urgency.js") : undefined,
  ]);
  const summary = teams?.summary.bind(null, address.scopes ?? []) ?? user.summaryWithAllowed;
  const totals = h("p", { class: "totals" });
  const choices = menus(address);
  const problem = h("p", { class: "problem", role: "alert", hidden: true });
  const remarks = remarksOn(() => last && paint(last));
  const list = columns ? h("div", { class: "columns" }) : h("ul", { class: "groups" });
  const rest = wall && !columns ? h("p", { class: "rest" }) : undefined;
  const more = h("button", { class: "more", hidden: true, onclick: showMore }, "Show more");
  const showRows = growing(list, (/** @type {import("./group_row.js").Row} */ { group }) => group.id, row);
  const fit = wall?.fitting(place);
  const refreshSoon = together(refresh);
  /** Words in the search field that are not in the address yet. @type {string[]} */
  let typed = [];
  let turn = 0;
  const known = last?.question === alertsAddress(address) ? last : undefined;
  let count = known?.count ?? PAGE;

  place.classList.toggle("wall", address.wall);
  const leave = wall && h("a", { class: "chip", href: alertsAddress({ ...address, wall: false }) }, "Leave the wall");
  place.append(
    h("h1", { class: "unseen" }, "Alerts"),
    h(
      "div",
      { class: "bar" },
      totals,
      search(address, look),
      leave ?? [choices.toggle, choices.element],
      remarks.context,
    ),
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

  function withTyped() {
    return { ...address, words: [...address.words, ...typed] };
  }

  async function refresh(isLive = false) {
    const current = ++turn;
    const now = withTyped();
    const meaning = terms && (await terms.meaningOf(now.terms));
    const wanted = question(now, meaning);
    /** @type {Answer | undefined} */
    let answer;
    try {
      answer = { question: alertsAddress(now), count, meaning, ...(await ask(wanted, isLive)) };
      const { alerts, heartbeats } = answer.found.total;
      if (heartbeats && sumOf(alerts) === 0 && !wall && (wanted.receiver || now.matchers.some(isPositive))) {
        // The filter is of heartbeats alone, as the link in the notification of one is.
        answer = { ...answer, areHeartbeats: true, ...(await ask({ ...wanted, shown: { heartbeats: true } }, isLive)) };
      }
      if (current === turn) {
        last = answer;
        problem.hidden = true;
        paint(last, wall && MOST);
      }
    } finally {
      afterFrame(() => current === turn && finish(wanted, answer?.found));
    }
  }

  /**
   * @param {import("../common/api.js").Wanted} wanted
   * @param {boolean} isLive
   */
  async function ask(wanted, isLive) {
    // An active alert would stand for its row, and hide the silenced ones that were asked for. The totals keep it.
    const isHeldBack = wanted.states?.length && !wanted.states.some((state) => ["active", "muted"].includes(state));
    const ofRows = isHeldBack ? { ...wanted, shown: { ...wanted.shown, active: false } } : wanted;
    const [found, ofTotals, byValue] = await Promise.all([
      summary(ofRows, { limit: count, isLive }),
      isHeldBack ? summary(wanted, { limit: 1, isLive }) : undefined,
      columns?.ask(address, ofRows, isLive, summary),
    ]);
    return { found: { ...(ofTotals ?? found), groups: found.groups, next: found.next }, columns: byValue };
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
      ([tab]) => tab.follow({ ...wanted, matchers: [...address.matchers, ...(found?.scope ?? [])] }, found),
      () => {}, // The header says that the node does not answer.
    );
    import("./moving_rows.js").then(
      ({ guard }) => guard(list),
      () => {},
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
  function paint({ found, meaning, areHeartbeats, columns: some = [] }, added) {
    const now = withTyped();
    const listed = meaning?.isUnprocessed && !found.total.unprocessed ? [] : statesFor(now, meaning);
    const groups = found.groups.filter(({ alerts }) => listed.some((state) => alerts[state]));
    show(
      totals,
      totalsOf(found, now),
      ({ href }) => href,
      ({ href, kind, text, title }) => h("a", { href, class: `total ${kind}`, title: title || false }, text),
    );
    const usual = usualLabels(groups);
    if (columns) {
      columns.paint(list, listed.length > 0 ? some : [], now, usual);
    } else {
      showRows(rowsOf(groups, now, now, usual), added);
    }
    const hasMore = !columns && found.next !== null && groups.length === found.groups.length;
    more.hidden = !hasMore || count === MOST;
    remarks.update({
      summary: found,
      address: now,
      states: listed,
      groups,
      usual,
      meaning,
      areHeartbeats,
      isCut: hasMore && count === MOST,
    });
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
    const { words } = readListSearch(text); // a matcher counts when it is complete, and that only Enter says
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
 * A search finds alerts in any state, unless the address names some.
 *
 * @param {Address} address
 * @param {Meaning} [meaning] of its terms
 */
function statesFor(address, meaning) {
  const isSearch = address.matchers.length + address.words.length > 0;
  return meaning?.states ?? statesOf(address) ?? (isSearch ? [...STATES] : FIRING);
}

/**
 * @param {Address} address
 * @param {Meaning} [meaning] of its terms
 * @returns {import("../common/api.js").Wanted}
 */
function question(address, meaning) {
  const { matchers, words, receiver, shown, by, wall } = address;
  const isByName = matchers.some((matcher) => matcher.name === "alertname" && isPositive(matcher));
  return {
    matchers,
    words,
    receiver: meaning?.receiver || receiver,
    ...((address.heartbeats || isByName || words.length > 0) && { shown: { heartbeats: true } }),
    // The usual list needs no states, as the groups that it leaves out come last. So most pages share one answer.
    ...((shown || meaning?.states || by || wall) && { states: statesFor(address, meaning) }),
  };
}

/** @param {import("../common/matchers.js").Matcher} matcher */
function isPositive({ op }) {
  return op.startsWith("=");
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
  const follower = links.findIndex((link) => link.getAttribute("href") === belowAcknowledged);
  const to = { j: follower >= 0 ? follower : at + 1, k: Math.max(at - 1, 0) }[event.key];
  belowAcknowledged = event.key === "a" && focused ? links[at + 1]?.getAttribute("href") : undefined;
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

/**
 * A team starts with its own alerts. An address that asks for anything gets just that.
 *
 * @param {Address} address
 * @returns {Address}
 */
function withOwnTeams(address) {
  const isPlain = alertsAddress(address) === "#/alerts" && !address.unread;
  return isPlain && user.teams().length > 0 ? { ...address, scopes: user.teams() } : address;
}

/**
 * Replace the wish for heartbeats by a matcher for them.
 *
 * @param {Address} address
 * @returns {Promise<Address>}
 */
async function withHeartbeats(address) {
  const [matcher] = address.heartbeats ? await (await import("./heartbeats.js")).matchersOfHeartbeats(address) : [];
  if (!matcher || user.hasScope(address.matchers, [matcher])) {
    return address;
  }
  return { ...address, matchers: [...address.matchers, matcher], heartbeats: matcher.name !== "alertname" };
}
