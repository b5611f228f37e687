/**
 * What has happened in the whole cluster: a time line, the noisiest alerts, and the entries themselves.
 */

import { nowMs } from "../common/clock.js";
import { groupAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { breakable, labelList, nameOf, shared, withCommas } from "../common/labels.js";
import { matchersFor, writeMatchers, writeWords } from "../common/matchers.js";
import { noticeFailure } from "../common/notices.js";
import { showUnasked, time } from "../common/sentences.js";
import { whyOfEntry } from "../common/why.js";
import { gapsWithin, isGap, showAmongGaps } from "./gaps.js";
import { howOften, nodesOf, words as wordsOf } from "./notifications.js";
import { recordedLabels } from "../silences/acknowledgements.js";
import { searchField, selectionOf } from "./search.js";
import { timeLine } from "./time_line.js";
import { formatTime } from "../common/times.js";

/** @typedef {{ range: string, show: string, step: number } & import("./search.js").Search} HistoryQuery */

const MINUTE = 60_000;
/** The text, the number of steps and the length of one. @type {Record<string, [string, number, number]>} */
const RANGES = { hour: ["Hour", 60, MINUTE], day: ["Day", 48, 30 * MINUTE], week: ["Week", 56, 180 * MINUTE] };
const OF_NODES = ["started", "stopped", "reloaded", "lost", "joined"];
/** @type {Record<string, [string, string[]]>} */
const KINDS = {
  all: ["All", []],
  fired: ["Fired", ["fired", "ended"]],
  notified: ["Notified", ["notified"]],
  notices: ["Notices", ["notice"]],
  failed: ["Failed", ["failed"]],
  muted: ["Muted", ["silenced", "inhibited", "muted", "silence"]],
  nodes: ["Nodes", [...OF_NODES, "damaged"]],
};
const [PAGE, MOST, MARKS, NAMED, NOISIEST] = [50, 1000, 300, 3, 10];
/** A large history takes the nodes a while, so the web UI waits this many times as long before it asks again. */
const PATIENCE = 20;
/** A search reads the whole history, so it waits for a pause in the typing. */
const TYPING_MS = 300;

/**
 * @param {HTMLElement} container
 * @param {import("../common/address.js").Address} address
 */
export async function open(container, address) {
  let query = queryIn(address);
  const [, steps, stepMs] = RANGES[query.range];
  const [gaps, chart, noisy] = [h("div"), h("div"), h("div")];
  const partly = h("p", { class: "facts" });
  const entries = h("ul", { class: "entries" });
  const emptyNote = h("p", { class: "none", hidden: true }, "The history has no such entry in this time.");
  const more = h("button", { class: "more", onclick: showMore }, "Show more");
  const cut = h("p", { class: "facts" }, "There are more. Choose a part of the time line, or a kind, to see them.");
  const [ranges, kinds] = [h("span", { class: "chips" }), h("p", { class: "chips" })];
  const problem = h("p", { class: "problem", role: "alert" });
  const results = h(
    "div",
    {},
    gaps,
    chart,
    partly,
    h(
      "div",
      { class: "halves" },
      h("section", {}, h("h2", {}, `Noisiest alerts of the last ${query.range}`), noisy),
      h("section", {}, h("h2", {}, "What happened"), kinds, emptyNote, entries, more, cut),
    ),
  );
  let unread = address.unread && `This part of the link cannot be read: ${address.unread}`;
  let limit = PAGE;
  let nextMs = 0;
  let turn = 0;
  /** Back leads to the search before, and not through each letter. */
  let isTyping = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const form = h("form", { class: "search", role: "search", onsubmit }, searchField(query, type), ranges);
  container.append(h("h1", {}, "History"), form, problem, results);
  showChoices();
  await load();
  // What is left out here is asked for with the next "cluster", which comes every 15 seconds.
  return {
    title: "History",
    refresh: (/** @type {string} */ topic) => (topic === "all" || nowMs() >= nextMs) && load(),
  };

  /**
   * The address and the links follow each letter, and the entries when the typing pauses.
   *
   * @param {Omit<import("./search.js").Search, "receiver">} typed
   */
  function type(typed) {
    query = { ...query, ...typed, receiver: typed.terms.length > 0 ? "" : query.receiver };
    if (addressOf(query) === location.hash) {
      return;
    }
    history[isTyping ? "replaceState" : "pushState"](null, "", addressOf(query));
    [isTyping, unread, limit, nextMs] = [true, "", PAGE, nowMs() + TYPING_MS];
    turn++;
    results.ariaBusy = "true";
    showChoices();
    clearTimeout(timer);
    timer = setTimeout(() => form.isConnected && load().catch(noticeFailure), TYPING_MS);
  }

  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    isTyping = false;
    clearTimeout(timer);
    load().catch(noticeFailure);
  }

  function showChoices() {
    ranges.replaceChildren(...choices(query, "range"));
    kinds.replaceChildren(...choices(query, "show"), ...narrowings(query));
  }

  /** If the node refuses a search, the field stays, and no entries of another search do. */
  async function load() {
    const current = ++turn;
    let problems;
    let isRefused = false;
    try {
      const meaning = await selectionOf(query);
      problems = meaning.problems;
      await showResults(meaning.selection, current);
    } catch (error) {
      if (!(error instanceof api.Failed) || error instanceof api.Unreached) {
        throw error;
      }
      [problems, isRefused] = [[`The history cannot be shown: ${error.message}`], true];
    }
    if (current === turn) {
      problem.textContent = [unread, ...problems].filter(Boolean).join(" ");
      problem.hidden = problem.textContent === "";
      results.hidden = isRefused;
      results.ariaBusy = "false";
    }
  }

  /**
   * @param {api.AlertSelection} selection
   * @param {number} current the turn
   */
  async function showResults(selection, current) {
    const beganMs = nowMs();
    nextMs = Infinity;
    const until = Math.ceil(beganMs / stepMs) * stepMs;
    const whole = between(until - steps * stepMs, until);
    // Without an end, the list has the latest entries even if the browser's clock is behind.
    const part = query.step ? between(query.step, query.step + stepMs) : { since: whole.since };
    const [counts, ofNodes, ofGaps, listing] = await Promise.all([
      api.historyCounts({ ...whole, steps }, selection),
      api.history({ ...whole, event: OF_NODES, limit: MARKS, alerts: 1 }),
      api.history({ ...whole, event: ["damaged"], limit: MOST, alerts: 1 }),
      api.history({ ...part, event: KINDS[query.show][1], limit, alerts: NAMED, join: "true" }, selection),
    ]).finally(() => {
      nextMs = nowMs() + Math.min(PATIENCE * (nowMs() - beganMs), MINUTE);
    });
    if (current !== turn) {
      return;
    }
    const unasked = [counts, listing].flatMap(({ cluster }) => cluster?.unasked ?? []);
    showUnasked(gaps, [...new Map(unasked.map((member) => [member.node, member])).values()]);
    const gapsOf = (/** @type {typeof listing} */ { lacks = [] }, /** @type {string} */ since, untilMs = Infinity) =>
      gapsWithin(lacks, ofGaps.entries, Date.parse(since), untilMs).filter(({ kind }) => kind !== "beginning");
    const unrecorded = gapsOf(ofGaps, whole.since);
    const oldest = (listing.next !== null && listing.entries.at(-1)?.at) || part.since;
    const listedGaps = gapsOf(listing, oldest, query.step ? query.step + stepMs : Infinity).filter(
      ({ kind }) => kind === "gap" || ["all", "failed", "nodes"].includes(query.show),
    );
    const marks = ofNodes.entries.map(markOf);
    const choose = (/** @type {number} */ step) =>
      location.assign(addressOf({ ...query, step: step === query.step ? 0 : step }));
    show(
      chart,
      [[counts, marks, unrecorded]],
      () => "chart",
      () => timeLine(counts, marks, unrecorded, query.step, choose),
    );
    partly.textContent = [
      counts.knownSince > counts.since &&
        `The shaded time before ${formatTime(new Date(counts.knownSince))} is not counted.`,
      unrecorded.length > 0 && "The history has gaps, which are shaded. Choose one to list it with its reason.",
      listing.isCut && "The node is short of memory, so it lists fewer events and alerts.",
      ofNodes.next && `Only the latest ${marks.length} events of nodes are marked.`,
      ofGaps.next && "Only the latest gaps of single nodes are shown.",
      counts.failedGroups.steps[(query.step - until) / stepMs + steps] > 0 &&
        "Retries are listed only where they begin and end, which may be outside the chosen time.",
    ]
      .filter(Boolean)
      .join(" ");
    show(
      noisy,
      [[counts.noisiest, query]],
      () => "noisy",
      () => noisiest(counts.noisiest, query),
    );
    showAmongGaps(
      entries,
      listedGaps,
      ({ at }) => at,
      listing.entries.filter((entry) => !isGap(entry)),
      ({ id }) => id,
      (entry) => line(entry, (listing.cluster?.asked.length ?? 0) + unasked.length > 1),
    );
    emptyNote.hidden = listing.entries.length > 0 || listing.next !== null;
    const isAtMost = limit === MOST || Boolean(listing.isCut);
    more.hidden = listing.next === null || isAtMost;
    cut.hidden = listing.next === null || !isAtMost;
  }

  function showMore() {
    limit = Math.min(limit * 4, MOST);
    load().catch(noticeFailure);
  }
}

/**
 * @param {number} since
 * @param {number} until
 */
function between(since, until) {
  return { since: new Date(since).toISOString(), until: new Date(until).toISOString() };
}

/**
 * @param {import("../common/address.js").Address} address
 * @returns {HistoryQuery}
 */
function queryIn({ id, matchers, words, terms, receiver }) {
  const parameters = new URLSearchParams(location.hash.split("?")[1]);
  const kind = parameters.get("show") ?? "";
  return {
    range: Object.hasOwn(RANGES, id) ? id : "day",
    show: Object.hasOwn(KINDS, kind) ? kind : "all",
    step: Date.parse(parameters.get("at") ?? "") || 0,
    matchers,
    words,
    terms,
    receiver,
  };
}

/** @param {HistoryQuery} query */
function addressOf({ range, show, step, matchers, words, terms, receiver }) {
  const search = [writeWords(words), ...terms].join(" ").trim();
  // The filter comes last, because it takes whatever follows it.
  const parameters = [
    show !== "all" && `show=${show}`,
    step && `at=${new Date(step).toISOString()}`,
    search && `search=${encodeURIComponent(search)}`,
    receiver && `receiver=${encodeURIComponent(receiver)}`,
    matchers.length > 0 && `filter=${encodeURIComponent(writeMatchers(matchers))}`,
  ].filter(Boolean);
  return `#/history/${range}${parameters.length > 0 ? "?" : ""}${parameters.join("&")}`;
}

/**
 * A link for each choice, of which one is the current one.
 *
 * @param {HistoryQuery} query
 * @param {"range" | "show"} name
 */
function choices(query, name) {
  return Object.entries(name === "range" ? RANGES : KINDS).map(([value, [text]]) => {
    const href = addressOf({ ...query, [name]: value, ...(name === "range" && { step: 0 }) });
    return h("a", { class: "chip", href, "aria-current": value === query[name] && "true" }, text);
  });
}

/**
 * A link for what narrows the entries beside the search, which takes that away.
 *
 * @param {HistoryQuery} query
 */
function narrowings(query) {
  const [from, to] = [0, RANGES[query.range][2]].map((ms) => formatTime(new Date(query.step + ms)));
  const chip = (/** @type {string} */ text, /** @type {Partial<HistoryQuery>} */ without) =>
    h("a", { class: "chip", href: addressOf({ ...query, ...without }) }, `${text} ×`);
  return [
    ...(query.step > 0 ? [chip(`${from} to ${to}`, { step: 0 })] : []),
    ...(query.receiver ? [chip(`receiver ${query.receiver}`, { receiver: "" })] : []),
  ];
}

/** @param {import("../common/api.js").Entry} entry */
function markOf(entry) {
  const text = h("span", {}, entry.node ? `${entry.node}: ` : "", wordsOf(entry)).textContent;
  return { at: Date.parse(entry.at), text, isBad: Boolean(entry.error) || entry.event === "lost" };
}

/**
 * @param {import("../common/api.js").Noise[]} ranking
 * @param {HistoryQuery} query
 */
function noisiest(ranking, query) {
  if (ranking.length === 0) {
    return h("p", { class: "none" }, "None is recorded in this time.");
  }
  const otherMatchers = query.matchers.filter(({ name }) => name !== "alertname");
  const rows = ranking.slice(0, NOISIEST).map(({ alertname, fired, alerts, notifications }) => {
    const href = addressOf({ ...query, matchers: [...otherMatchers, ...matchersFor({ alertname })] });
    const numbers = [fired, alerts, notifications].map((count) => h("td", {}, withCommas(count)));
    return h("tr", {}, h("th", { scope: "row" }, h("a", { href }, breakable(alertname))), numbers);
  });
  const heads = ["Name", "Times fired", "Different alerts", "Notified"].map((text) => h("th", { scope: "col" }, text));
  return h(
    "div",
    {},
    h("table", { class: "noisiest" }, h("thead", {}, h("tr", {}, heads)), h("tbody", {}, rows)),
    ranking.slice(0, NOISIEST).some(({ fired }) => fired === 0) &&
      h("p", { class: "facts" }, "Alerts that fired 0 times began before the counted time, and were notified in it."),
  );
}

/**
 * @param {import("../common/api.js").Entry} entry
 * @param {boolean} namesNodes
 */
function line(entry, namesNodes) {
  const { group, alerts, total, event } = entry;
  const common = group?.labels ?? (alerts.length === total ? shared(alerts.map(({ labels }) => labels)) : {});
  const names = [...new Set(alerts.flatMap(({ labels }) => labels.alertname ?? []))].join(", ");
  let about;
  if (group) {
    about = h("a", { href: groupAddress(group.id) }, nameOf(common, alerts[0]?.labels));
  } else if (!entry.silence && names) {
    about = alerts.length < total ? `${names}, …` : names;
  }
  const nodes = namesNodes && nodesOf(entry);
  return h(
    "li",
    { class: entry.error ? `${event} failed` : event },
    time(entry.at),
    h(
      "div",
      {},
      about ? [h("strong", {}, about), " "] : [],
      wordsOf(entry),
      howOften(entry),
      nodes && h("span", { class: "facts" }, ` · ${nodes}`),
      " ",
      entry.silence ? h("span", { class: "labels" }, recordedLabels(entry.silence)) : labelList(common),
      whyOfEntry(entry),
    ),
  );
}
