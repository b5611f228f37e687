/**
 * The alerts that fire, in one row for each problem or storm. The worst comes first.
 */

import { alertsAddress, readAddress, STATES } from "../common/address.js";
import * as api from "../common/api.js";
import { afterFrame, growing, h, show } from "../common/dom.js";
import { refusesWhileSearching, row, rowsOf } from "./group_row.js";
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
 * @property {Address} address that it answers, with the words that were typed
 * @property {number} count of the rows that were asked for
 * @property {Summary} summary
 * @property {Meaning} [meaning]
 * @property {boolean} [areHeartbeats]
 * @property {import("./columns.js").Column[]} [columns]
 */

const PAGE = 50;
const MOST = 1000;
/** A button that is held for longer than this no longer keeps the list from showing what is new. */
const PRESS_MAX_MS = 3_000;
const PRESS_POLL_MS = 50;
const TYPING_PAUSE_MS = 80;
/** @type {State[]} */
const FIRING = ["active", "acknowledged"];

/** The last answer, to show it at once after Back, or after Enter in the search field. @type {Answer | undefined} */
let lastAnswer;
/** The link of the row that was left last, which gets the focus again. */
let lastRowHref = "";
/** The list from which a fold was opened, and the link of that fold. @type {{ answer?: Answer, href: string }} */
let aboveFold = { href: "" };
/**
 * An acknowledged row moves down, and `j` goes on with this link, which stood below it.
 *
 * @type {string | null | undefined}
 */
let belowAcknowledged;

// The document preloads the usual list. Unless that is shown now, the browser would give the old answer hours later.
const initialAddress = readAddress(location.hash);
if (initialAddress.view !== "alerts" || initialAddress.unread || alertsAddress(initialAddress) !== "#/alerts") {
  api.summary({}, { mayFold: true }).catch(() => {});
}

/**
 * @param {HTMLElement} container
 * @param {Address} requestedAddress
 * @param {boolean} isAgain whether it replaces itself, so that any row may have to take the focus at once
 */
export async function open(container, requestedAddress, isAgain) {
  const address = await withHeartbeats(await withoutFingerprint(withOwnTeams(requestedAddress)));
  const hasTeams = Boolean(address.scopes?.length) || user.teams().length > 0;
  const [columns, wall, teams, terms] = await Promise.all([
    address.by ? import("./columns.js") : undefined,
    address.wall ? import("./wall.js") : undefined,
    hasTeams ? import("./teams.js") : undefined,
    address.terms.length > 0 ? import("./search_terms.js") : undefined,
    // This saves a phone the round in which it would learn that the teams need this module.
    hasTeams ? import("./urgency.js") : undefined,
  ]);
  const totals = h("p", { class: "totals" });
  const choices = menus(address);
  const problem = h("p", { class: "problem", role: "alert", hidden: true });
  const remarks = remarksOn(() => shownAnswer && paint(shownAnswer));
  const list = columns ? h("div", { class: "columns" }) : h("ul", { class: "groups" });
  const rest = wall && !columns ? h("p", { class: "rest" }) : undefined;
  const more = h("button", { class: "more", hidden: true, onclick: showMore }, "Show more");
  const showRows = growing(list, (/** @type {import("./group_row.js").Row} */ { group }) => group.id, row);
  const fit = wall?.fitting(container);
  const refreshSoon = together(refresh);
  /** Words in the search field that were not entered. @type {string[]} */
  let typed = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let typingTimer;
  /** Whether the node is checking what was entered, or the next list is being opened. */
  let isEntering = false;
  let turn = 0;
  if (isAnswerTo(address, aboveFold.answer)) {
    [lastAnswer, lastRowHref, aboveFold] = [aboveFold.answer, aboveFold.href, { href: "" }];
  }
  const cachedAnswer = isAnswerTo(address, lastAnswer) ? lastAnswer : undefined;
  /** @type {Answer | undefined} */
  let shownAnswer;
  let count = cachedAnswer?.count ?? PAGE;

  container.classList.toggle("wall", address.wall);
  const leave = wall && h("a", { class: "chip", href: alertsAddress({ ...address, wall: false }) }, "Leave the wall");
  container.append(
    h("h1", { class: "unseen" }, "Alerts"),
    h(
      "div",
      { class: "bar" },
      totals,
      search(address, searchWhileTyping, enter),
      leave ?? [choices.toggle, choices.element],
      remarks.context,
    ),
  );
  container.append(...unreadNote(address), problem, remarks.element, list, rest ?? more);
  if (address.unread && address.matchers.length === 0) {
    return { title: "Alerts" };
  }
  for (const type of ["click", "focusin"]) {
    list.addEventListener(type, ({ target }) => {
      const element = /** @type {Element} */ (target);
      lastRowHref = element.closest(".row")?.querySelector(".open")?.getAttribute("href") ?? "";
      if (type === "click" && element.closest(".fold > .open")) {
        aboveFold = { answer: shownAnswer, href: lastRowHref };
      }
    });
  }
  if (cachedAnswer) {
    paint(cachedAnswer, MOST); // all rows at once, so that the page can scroll to where it was
    refresh().catch(complain);
    if (!isAgain) {
      afterFrame(() =>
        linksIn(list)
          .find((link) => link.getAttribute("href") === lastRowHref)
          ?.focus(),
      );
    }
  } else {
    await refresh();
  }
  return {
    title: "Alerts",
    /** @param {string} topic */
    async refresh(topic) {
      if (topic === "minute" && shownAnswer) {
        paint(shownAnswer); // Durations go on even if the node does not answer.
      }
      // No event reports time intervals, nor an attempt that gets no answer. So each minute asks too.
      if (topic !== "cluster") {
        await refreshSoon(topic !== "all");
      }
    },
    press: (/** @type {KeyboardEvent} */ event) => press(event, container, address),
  };

  function withTyped() {
    return { ...address, words: [...address.words, ...typed] };
  }

  async function refresh(isLive = false) {
    const current = ++turn;
    const typedAddress = withTyped();
    const meaning = terms && (await terms.meaningOf(typedAddress.terms));
    const selection = question(typedAddress, meaning);
    /** @type {Answer | undefined} */
    let answer;
    try {
      answer = { address: typedAddress, count, meaning, ...(await ask(selection, isLive)) };
      const { alerts, heartbeats } = answer.summary.total;
      const hasOnlyHeartbeats = heartbeats && sumOf(alerts) === 0;
      if (hasOnlyHeartbeats && !wall && (selection.receiver || typedAddress.matchers.some(isPositive))) {
        // The filter selects only heartbeats, as the link in a heartbeat's notification does.
        answer = {
          ...answer,
          areHeartbeats: true,
          ...(await ask({ ...selection, shown: { heartbeats: true } }, isLive)),
        };
      }
      await untilReleased(list);
      if (current === turn) {
        lastAnswer = answer;
        problem.hidden = true;
        paint(lastAnswer, wall || (isAgain && !shownAnswer) ? MOST : undefined);
      }
    } catch (error) {
      // The field and the chips have to stay, as only they can mend a bad filter.
      if (!api.isBadRequest(error)) {
        throw error;
      }
      if (current === turn) {
        complain(/** @type {Error} */ (error));
      }
    } finally {
      afterFrame(() => {
        if (current === turn) {
          finish(selection, answer?.summary);
        }
      });
    }
  }

  /**
   * @param {import("../common/api.js").AlertSelection} selection
   * @param {boolean} isLive
   */
  async function ask(selection, isLive) {
    // An active alert would stand for its row, and hide the silenced ones that were asked for. The totals keep it.
    const isHeldBack =
      selection.states?.length && !selection.states.some((state) => ["active", "muted"].includes(state));
    const ofRows = isHeldBack ? { ...selection, shown: { ...selection.shown, active: false } } : selection;
    const [summary, ofTotals, byValue] = await Promise.all([
      askSummary(ofRows, { limit: count, isLive, mayFold: !address.unfolded }),
      isHeldBack ? askSummary(selection, { limit: 1, isLive, mayFold: !address.unfolded }) : undefined,
      columns?.ask(address, ofRows, isLive, askSummary),
    ]);
    return { summary: { ...(ofTotals ?? summary), groups: summary.groups, next: summary.next }, columns: byValue };
  }

  /**
   * @param {import("../common/api.js").AlertSelection} selection
   * @param {import("../common/api.js").Page} page
   */
  async function askSummary(selection, page) {
    const { scopes = [] } = address;
    const summary = await (teams && scopes.length > 0
      ? teams.summary(scopes, selection, page)
      : user.summaryWithAllowed(selection, page));
    await teams?.countOwnInFolds(summary.groups, selection);
    return summary;
  }

  /**
   * Do what the first rows must not wait for.
   *
   * @param {import("../common/api.js").AlertSelection} selection
   * @param {Summary} [summary]
   */
  function finish(selection, summary) {
    choices.learn(summary?.groups ?? []);
    Promise.all([import("../frame/tab.js"), import("../common/acknowledging.js")]).then(
      ([tab]) => tab.follow({ ...selection, matchers: [...address.matchers, ...(summary?.scope ?? [])] }, summary),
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
  function paint(answer, added) {
    const { address: typedAddress, summary, meaning, areHeartbeats, columns: answeredColumns = [] } = answer;
    shownAnswer = answer;
    markSearching();
    const selectsNothing = meaning?.isUnprocessed && !summary.total.unprocessed;
    const listedStates = selectsNothing ? [] : statesFor(typedAddress, meaning);
    const groups = summary.groups.filter(({ alerts }) => listedStates.some((state) => alerts[state]));
    show(
      totals,
      totalsOf(summary, typedAddress),
      ({ href }) => href,
      ({ href, kind, text, title }) => h("a", { href, class: `total ${kind}`, title: title || false }, text),
    );
    const hasNextPage = summary.next !== null && groups.length === summary.groups.length;
    // What the loaded rows share may be false of the others.
    const usual = hasNextPage ? null : usualLabels(groups);
    const selection = question(typedAddress, meaning);
    if (columns) {
      columns.paint(list, listedStates.length > 0 ? answeredColumns : [], typedAddress, selection, usual);
    } else {
      showRows(rowsOf(groups, typedAddress, selection, usual), added);
    }
    const hasMore = !columns && hasNextPage;
    const isAtMost = count === MOST || Boolean(summary.total.isCut);
    more.hidden = !hasMore || isAtMost;
    remarks.update({
      summary,
      address: typedAddress,
      states: listedStates,
      groups,
      usual: usual ?? {},
      meaning,
      areHeartbeats,
      isCut: hasMore && isAtMost,
    });
    rest?.setAttribute("data-left", String((summary.total.rows ?? summary.total.groups) - summary.groups.length));
    if (fit) {
      afterFrame(fit);
    }
  }

  /** @param {Error} error */
  function complain(error) {
    const lead = shownAnswer ? "The list below may not be what you have asked for." : "Nothing is listed.";
    problem.textContent = `${lead} ${error.message}`;
    problem.hidden = false;
  }

  function markSearching() {
    container.classList.toggle("searching", isEntering || !isAnswerTo(withTyped(), shownAnswer));
  }

  /** @param {Promise<string | undefined>} checkedHref */
  async function enter(checkedHref) {
    const hash = location.hash;
    isEntering = true;
    markSearching();
    const href = await checkedHref;
    if (href && href !== alertsAddress(address) && location.hash === hash) {
      history.replaceState(null, "", alertsAddress(address)); // Back leads to the list without what was typed.
      location.hash = href;
    } else {
      isEntering = false;
      markSearching();
    }
  }

  /**
   * Show the results for the words in the field before the user presses Enter.
   *
   * @param {string} text
   */
  function searchWhileTyping(text) {
    // A matcher counts only after Enter, as it may be incomplete until then.
    const { words } = readListSearch(text);
    if (words.join() !== typed.join()) {
      typed = words;
      // While another view is being opened, the address is that view's.
      if (!container.closest('[aria-busy="true"]')) {
        history.replaceState(null, "", alertsAddress(withTyped()));
      }
      choices.keepWords(withTyped().words);
      markSearching();
      clearTimeout(typingTimer);
      typingTimer = setTimeout(() => refresh().catch(complain), TYPING_PAUSE_MS);
    }
  }

  function showMore() {
    count = Math.min(count * 4, MOST);
    refresh().catch(complain);
  }
}

/**
 * @param {Address} address
 * @param {Answer} [answer]
 */
function isAnswerTo(address, answer) {
  return answer !== undefined && alertsAddress(answer.address) === alertsAddress(address);
}

/**
 * A fold changes every second, and a click is lost if its button is replaced while the mouse button is down.
 *
 * @param {Element} list
 */
async function untilReleased(list) {
  for (let ms = 0; ms < PRESS_MAX_MS && list.querySelector(".fold button:active"); ms += PRESS_POLL_MS) {
    await new Promise((resolve) => setTimeout(resolve, PRESS_POLL_MS));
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
  const defaultStates = isSearch ? [...STATES] : FIRING;
  return meaning?.states ?? statesOf(address) ?? defaultStates;
}

/**
 * @param {Address} address
 * @param {Meaning} [meaning] of its terms
 * @returns {import("../common/api.js").AlertSelection}
 */
function question(address, meaning) {
  const { matchers, words, receiver, shown, by, wall } = address;
  const isByName = matchers.some((matcher) => matcher.name === "alertname" && isPositive(matcher));
  return {
    matchers,
    words,
    receiver: meaning?.receiver || receiver,
    ...((address.heartbeats || isByName || words.length > 0) && { shown: { heartbeats: true } }),
    // The usual list needs no states, as the groups that it leaves out come last. So most tabs share one answer.
    ...((shown || meaning?.states || by || wall) && { states: statesFor(address, meaning) }),
  };
}

/** @param {import("../common/matchers.js").Matcher} matcher */
function isPositive({ op }) {
  return op.startsWith("=");
}

/** @param {Element} container */
function linksIn(container) {
  return [.../** @type {NodeListOf<HTMLElement>} */ (container.querySelectorAll(".open"))];
}

/**
 * @param {KeyboardEvent} event
 * @param {HTMLElement} container
 * @param {Address} address
 */
function press(event, container, address) {
  if (document.activeElement?.matches("select")) {
    return; // Letters choose among its options.
  }
  if (["a", "s"].includes(event.key) && refusesWhileSearching(container)) {
    return;
  }
  const links = linksIn(container);
  const focused = document.activeElement?.closest(".row");
  const focusedIndex = links.findIndex((link) => focused?.contains(link));
  const follower = links.findIndex((link) => link.getAttribute("href") === belowAcknowledged);
  const nextIndex = { j: follower >= 0 ? follower : focusedIndex + 1, k: Math.max(focusedIndex - 1, 0) }[event.key];
  const acknowledgesRow = event.key === "a" && focused;
  belowAcknowledged = acknowledgesRow ? links[focusedIndex + 1]?.getAttribute("href") : undefined;
  let targetRow = focused;
  if (event.key === "s") {
    targetRow ??= container.querySelector(".row:hover") ?? container.querySelector(".row");
  }
  if (nextIndex !== undefined) {
    links[Math.min(nextIndex, links.length - 1)]?.focus();
  } else if (["a", "s"].includes(event.key) && targetRow && !targetRow.hasAttribute("data-silence")) {
    user.noticeLimits();
  } else if (event.key === "s" && targetRow?.matches(".fold")) {
    targetRow.querySelector("a")?.focus();
    /** @type {HTMLElement | null} */ (targetRow.querySelector(".hush"))?.click();
  } else if (event.key === "s") {
    targetRow?.querySelector("a")?.focus();
    location.hash = targetRow?.getAttribute("data-silence") ?? location.hash;
  } else if (event.key === "a") {
    /** @type {HTMLElement | null | undefined} */ (focused?.querySelector(".acknowledge"))?.click();
  } else if (event.key === "/") {
    event.preventDefault();
    container.querySelector("input")?.focus();
  } else if (event.key === "Escape" && address.wall) {
    location.hash = alertsAddress({ ...address, wall: false });
  } else if (event.key === "Escape" && aboveFold.href === alertsAddress(address)) {
    history.back();
  }
}

/**
 * Replace a fingerprint in the address by the labels of its alert.
 *
 * @param {Address} address
 * @returns {Promise<Address>}
 */
async function withoutFingerprint(address) {
  const linkedFingerprint = address.matchers.find(({ name }) => name === "fingerprint")?.value;
  const alert =
    linkedFingerprint &&
    (await api.alerts({ words: [linkedFingerprint] })).find(({ fingerprint }) => fingerprint === linkedFingerprint);
  return alert ? { ...address, shown: undefined, matchers: matchersFor(alert.labels) } : address;
}

/**
 * A team starts with its own alerts. An address that asks for anything gets just that. The browser's address then says
 * whose alerts these are, as a colleague of another team would start with others.
 *
 * @param {Address} address
 * @returns {Address}
 */
function withOwnTeams(address) {
  // In this tab it stays the start, so that it follows a change of the user or the rules.
  const isStart = history.state?.isStart || (alertsAddress(address) === "#/alerts" && !address.unread);
  if (!isStart || !user.hasRules()) {
    return address;
  }
  const start = { ...address, scopes: user.teams() };
  const present = readAddress(location.hash); // The person may have gone on meanwhile.
  if (present.view === "alerts" && alertsAddress(present) === alertsAddress(address)) {
    history.replaceState({ isStart: true }, "", alertsAddress(start));
  }
  return start;
}

/**
 * Turn the parameter `heartbeats` of an address into a matcher that selects them.
 *
 * @param {Address} address
 * @returns {Promise<Address>}
 */
async function withHeartbeats(address) {
  if (!address.heartbeats) {
    return address;
  }
  const { matchersOfHeartbeats } = await import("./heartbeats.js");
  const [matcher] = await matchersOfHeartbeats(address);
  if (!matcher || user.hasScope(address.matchers, [matcher])) {
    return address;
  }
  return { ...address, matchers: [...address.matchers, matcher], heartbeats: matcher.name !== "alertname" };
}
