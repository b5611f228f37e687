/**
 * What has happened in the whole cluster: a time line, the noisiest alerts, and the entries themselves.
 */

import { nowMs } from "../common/clock.js";
import { groupAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { breakable, labelList, nameOf, shared, withCommas } from "../common/labels.js";
import { matchersFor, readSearch, writeMatchers } from "../common/matchers.js";
import { noticeFailure } from "../common/notices.js";
import { showUnasked, time } from "../common/sentences.js";
import { whyOfEntry } from "../common/why.js";
import { gapsWithin, isGap, showAmongGaps } from "./gaps.js";
import { howOften, nodesOf, words } from "./notifications.js";
import { recordedLabels } from "../silences/acknowledgements.js";
import { timeLine } from "./time_line.js";
import { formatTime } from "../common/times.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ range: string, show: string, step: number, matchers: Matcher[] }} HistoryQuery */

const MINUTE = 60_000;
/** The text, the number of steps and the length of one. @type {Record<string, [string, number, number]>} */
const RANGES = { hour: ["Hour", 60, MINUTE], day: ["Day", 48, 30 * MINUTE], week: ["Week", 56, 180 * MINUTE] };
const OF_NODES = ["started", "stopped", "reloaded", "lost", "joined", "damaged"];
/** @type {Record<string, [string, string[]]>} */
const KINDS = {
  all: ["All", []],
  fired: ["Fired", ["fired", "ended"]],
  notified: ["Notified", ["notified"]],
  notices: ["Notices", ["notice"]],
  failed: ["Failed", ["failed"]],
  muted: ["Muted", ["silenced", "inhibited", "muted", "silence"]],
  nodes: ["Nodes", OF_NODES],
};
const [PAGE, MOST, MARKS, NAMED, NOISIEST] = [50, 1000, 300, 3, 10];
/** A large history takes the nodes a while, so the web UI waits this many times as long before it asks again. */
const PATIENCE = 20;

/**
 * @param {HTMLElement} container
 * @param {import("../common/address.js").Address} address
 */
export async function open(container, address) {
  const query = queryIn(address);
  const [, steps, stepMs] = RANGES[query.range];
  const [gaps, chart, noisy] = [h("div"), h("div"), h("div")];
  const partly = h("p", { class: "facts" });
  const entries = h("ul", { class: "entries" });
  const emptyNote = h("p", { class: "none", hidden: true }, "The history has no such entry in this time.");
  const more = h("button", { class: "more", onclick: showMore }, "Show more");
  const cut = h("p", { class: "facts" }, "There are more. Choose a part of the time line, or a kind, to see them.");
  let limit = PAGE;
  let nextMs = 0;
  container.append(
    h("h1", {}, "History"),
    search(query),
    address.unread ? h("p", { class: "problem" }, `This part of the link cannot be read: ${address.unread}`) : "",
    gaps,
    chart,
    partly,
    h(
      "div",
      { class: "halves" },
      h("section", {}, h("h2", {}, `Noisiest alerts of the last ${query.range}`), noisy),
      h("section", {}, h("h2", {}, "What happened"), narrowed(query), emptyNote, entries, more, cut),
    ),
  );
  try {
    await load();
  } catch (error) {
    if (!(error instanceof api.Failed) || error instanceof api.Unreached) {
      throw error;
    }
    chart.replaceChildren(h("p", { class: "problem", role: "alert" }, `The history cannot be shown: ${error.message}`));
    container.querySelector(".halves")?.remove();
    return { title: "History" };
  }
  // What is left out here is asked for with the next "cluster", which comes every 15 seconds.
  return {
    title: "History",
    refresh: (/** @type {string} */ topic) => (topic === "all" || nowMs() >= nextMs) && load(),
  };

  async function load() {
    const beganMs = nowMs();
    nextMs = Infinity;
    const until = Math.ceil(beganMs / stepMs) * stepMs;
    const whole = between(until - steps * stepMs, until);
    // Without an end, the list has the latest entries even if the browser's clock is behind.
    const part = query.step ? between(query.step, query.step + stepMs) : { since: whole.since };
    const [counts, ofNodes, listing] = await Promise.all([
      api.historyCounts({ ...whole, steps }, query),
      api.history({ ...whole, event: OF_NODES, limit: MARKS, alerts: 1 }),
      api.history({ ...part, event: KINDS[query.show][1], limit, alerts: NAMED, join: "true" }, query),
    ]).finally(() => {
      nextMs = nowMs() + Math.min(PATIENCE * (nowMs() - beganMs), MINUTE);
    });
    const unasked = [counts, listing].flatMap(({ cluster }) => cluster?.unasked ?? []);
    showUnasked(gaps, [...new Map(unasked.map((member) => [member.node, member])).values()]);
    const gapsOf = (/** @type {typeof listing} */ { lacks = [] }, /** @type {string} */ since, untilMs = Infinity) =>
      gapsWithin(lacks, ofNodes.entries, Date.parse(since), untilMs).filter(({ kind }) => kind !== "beginning");
    const unrecorded = gapsOf(ofNodes, whole.since);
    const oldest = (listing.next !== null && listing.entries.at(-1)?.at) || part.since;
    const listedGaps = gapsOf(listing, oldest, query.step ? query.step + stepMs : Infinity).filter(
      ({ kind }) => kind === "gap" || ["all", "failed", "nodes"].includes(query.show),
    );
    const marks = ofNodes.entries.filter((entry) => !isGap(entry)).map(markOf);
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
    ]
      .filter(Boolean)
      .join(" ");
    show(
      noisy,
      [counts.noisiest],
      () => "noisy",
      (ranking) => noisiest(ranking, query),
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
function queryIn({ id, matchers }) {
  const parameters = new URLSearchParams(location.hash.split("?")[1]);
  const kind = parameters.get("show") ?? "";
  return {
    range: Object.hasOwn(RANGES, id) ? id : "day",
    show: Object.hasOwn(KINDS, kind) ? kind : "all",
    step: Date.parse(parameters.get("at") ?? "") || 0,
    matchers,
  };
}

/** @param {HistoryQuery} query */
function addressOf({ range, show, step, matchers }) {
  // The filter comes last, because it takes whatever follows it.
  const parameters = [
    show !== "all" && `show=${show}`,
    step && `at=${new Date(step).toISOString()}`,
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

/** @param {HistoryQuery} query */
function search(query) {
  const field = h("input", {
    type: "search",
    placeholder: "team=db, or a part of a name",
    "aria-label": "Search the history",
    autocapitalize: "none",
    value: query.matchers.length > 0 && writeMatchers(query.matchers),
  });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const { matchers, words: parts } = readSearch(field.value);
    const patterns = parts.map((part) => `(?i).*${part.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}.*`);
    const named = patterns.map((value) => /** @type {Matcher} */ ({ name: "alertname", op: "=~", value }));
    location.assign(addressOf({ ...query, matchers: [...matchers, ...named] }));
  };
  return h(
    "form",
    { class: "search", role: "search", onsubmit },
    field,
    h("span", { class: "chips" }, choices(query, "range")),
  );
}

/** @param {HistoryQuery} query */
function narrowed(query) {
  const [from, to] = [0, RANGES[query.range][2]].map((ms) => formatTime(new Date(query.step + ms)));
  const part = h("a", { class: "chip", href: addressOf({ ...query, step: 0 }) }, `${from} to ${to} ×`);
  return h("p", { class: "chips" }, choices(query, "show"), query.step > 0 && part);
}

/** @param {import("../common/api.js").Entry} entry */
function markOf(entry) {
  const text = h("span", {}, entry.node ? `${entry.node}: ` : "", words(entry)).textContent;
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
      words(entry),
      howOften(entry),
      nodes && h("span", { class: "facts" }, ` · ${nodes}`),
      " ",
      entry.silence ? h("span", { class: "labels" }, recordedLabels(entry.silence)) : labelList(common),
      whyOfEntry(entry),
    ),
  );
}
