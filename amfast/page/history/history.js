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
import { runs, SEEN_BY_ALL, showUnasked, time, words } from "./notifications.js";
import { recordedLabels } from "../silences/acknowledgements.js";
import { timeLine } from "./time_line.js";
import { formatTime } from "../common/times.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ range: string, show: string, step: number, matchers: Matcher[] }} Asked */

const MINUTE = 60_000;
/** The text, the number of steps and the length of one. @type {Record<string, [string, number, number]>} */
const RANGES = { hour: ["Hour", 60, MINUTE], day: ["Day", 48, 30 * MINUTE], week: ["Week", 56, 180 * MINUTE] };
const OF_NODES = ["started", "stopped", "reloaded", "lost", "joined", "damaged"];
/** @type {Record<string, [string, string[]]>} */
const KINDS = {
  all: ["All", []],
  fired: ["Fired", ["fired", "ended"]],
  notified: ["Notified", ["notified"]],
  failed: ["Failed", ["failed"]],
  muted: ["Muted", ["silenced", "inhibited", "muted", "silence"]],
  nodes: ["Nodes", OF_NODES],
};
const [PAGE, MOST, MARKS, NAMED, NOISIEST] = [50, 1000, 300, 3, 10];
/** A large history takes the nodes a while, so the page waits this many times as long before it asks again. */
const PATIENCE = 20;

/**
 * @param {HTMLElement} place
 * @param {import("../common/address.js").Address} address
 */
export async function open(place, address) {
  const asked = askedIn(address);
  const [, steps, stepMs] = RANGES[asked.range];
  const [gaps, chart, noisy] = [h("div"), h("div"), h("div")];
  const partly = h("p", { class: "facts" });
  const entries = h("ul", { class: "entries" });
  const none = h("p", { class: "none", hidden: true }, "The history has no such entry in this time.");
  const more = h("button", { class: "more", onclick: showMore }, "Show more");
  const cut = h("p", { class: "facts" }, "There are more. Choose a part of the time line, or a kind, to see them.");
  let [limit, nextMs] = [PAGE, 0];
  place.append(
    h("h1", {}, "History"),
    search(asked),
    address.unread ? h("p", { class: "problem" }, `This part of the link cannot be read: ${address.unread}`) : "",
    gaps,
    chart,
    partly,
    h(
      "div",
      { class: "halves" },
      h("section", {}, h("h2", {}, `Noisiest alerts of the last ${asked.range}`), noisy),
      h("section", {}, h("h2", {}, "What happened"), narrowed(asked), none, entries, more, cut),
    ),
  );
  try {
    await load();
  } catch (error) {
    if (!(error instanceof api.Failed) || error instanceof api.Unreached) {
      throw error;
    }
    chart.replaceChildren(h("p", { class: "problem", role: "alert" }, `The history cannot be shown: ${error.message}`));
    place.querySelector(".halves")?.remove();
    return { title: "History" };
  }
  // What is left out here is asked for with the next "cluster", which comes every 15 seconds.
  return {
    title: "History",
    refresh: (/** @type {string} */ what) => (what === "all" || nowMs() >= nextMs) && load(),
  };

  async function load() {
    const beganMs = nowMs();
    nextMs = Infinity;
    const until = Math.ceil(beganMs / stepMs) * stepMs;
    const whole = between(until - steps * stepMs, until);
    // Without an end, the list has the latest entries even if the browser's clock is behind.
    const part = asked.step ? between(asked.step, asked.step + stepMs) : { since: whole.since };
    const [counts, ofNodes, found] = await Promise.all([
      api.historyCounts({ ...whole, steps }, asked),
      api.history({ ...whole, event: OF_NODES, limit: MARKS, alerts: 1 }),
      api.history({ ...part, event: KINDS[asked.show][1], limit, alerts: NAMED }, asked),
    ]).finally(() => {
      nextMs = nowMs() + Math.min(PATIENCE * (nowMs() - beganMs), MINUTE);
    });
    const unasked = [counts, found].flatMap(({ cluster }) => cluster?.unasked ?? []);
    showUnasked(gaps, [...new Map(unasked.map((one) => [one.node, one])).values()]);
    const unrecorded = ofNodes.coverage?.gaps ?? [];
    const marks = ofNodes.entries.map(markOf);
    const choose = (/** @type {number} */ step) =>
      location.assign(addressOf({ ...asked, step: step === asked.step ? 0 : step }));
    show(
      chart,
      [[counts, marks, unrecorded]],
      () => "chart",
      () => timeLine(counts, marks, unrecorded, asked.step, choose),
    );
    partly.textContent = [
      counts.knownSince > counts.since &&
        `The shaded time before ${formatTime(new Date(counts.knownSince))} is not counted.`,
      gapsInWords(unrecorded),
      ofNodes.next && `Only the latest ${marks.length} events of nodes are marked.`,
    ]
      .filter(Boolean)
      .join(" ");
    show(
      noisy,
      [counts.noisiest],
      () => "noisy",
      (all) => noisiest(all, asked),
    );
    show(
      entries,
      runs(found.entries),
      ({ first }) => first.id,
      (run) => line(run, (found.cluster?.asked.length ?? 0) + unasked.length > 1),
    );
    none.hidden = found.entries.length > 0 || found.next !== null;
    more.hidden = found.next === null || limit === MOST;
    cut.hidden = found.next === null || limit < MOST;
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
 * @returns {Asked}
 */
function askedIn({ id, matchers }) {
  const given = new URLSearchParams(location.hash.split("?")[1]);
  const kind = given.get("show") ?? "";
  return {
    range: Object.hasOwn(RANGES, id) ? id : "day",
    show: Object.hasOwn(KINDS, kind) ? kind : "all",
    step: Date.parse(given.get("at") ?? "") || 0,
    matchers,
  };
}

/** @param {Asked} asked */
function addressOf({ range, show, step, matchers }) {
  // The filter comes last, because it takes whatever follows it.
  const query = [
    show !== "all" && `show=${show}`,
    step && `at=${new Date(step).toISOString()}`,
    matchers.length > 0 && `filter=${encodeURIComponent(writeMatchers(matchers))}`,
  ].filter(Boolean);
  return `#/history/${range}${query.length > 0 ? "?" : ""}${query.join("&")}`;
}

/**
 * A link for each choice, of which one is the current one.
 *
 * @param {Asked} asked
 * @param {"range" | "show"} name
 */
function choices(asked, name) {
  return Object.entries(name === "range" ? RANGES : KINDS).map(([value, [text]]) => {
    const href = addressOf({ ...asked, [name]: value, ...(name === "range" && { step: 0 }) });
    return h("a", { class: "chip", href, "aria-current": value === asked[name] && "true" }, text);
  });
}

/** @param {Asked} asked */
function search(asked) {
  const field = h("input", {
    type: "search",
    placeholder: "team=db, or a part of a name",
    "aria-label": "Search the history",
    autocapitalize: "none",
    value: asked.matchers.length > 0 && writeMatchers(asked.matchers),
  });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const { matchers, words: parts } = readSearch(field.value);
    const patterns = parts.map((part) => `(?i).*${part.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}.*`);
    const named = patterns.map((value) => /** @type {Matcher} */ ({ name: "alertname", op: "=~", value }));
    location.assign(addressOf({ ...asked, matchers: [...matchers, ...named] }));
  };
  return h(
    "form",
    { class: "search", role: "search", onsubmit },
    field,
    h("span", { class: "chips" }, choices(asked, "range")),
  );
}

/** @param {Asked} asked */
function narrowed(asked) {
  const [from, to] = [0, RANGES[asked.range][2]].map((ms) => formatTime(new Date(asked.step + ms)));
  const part = h("a", { class: "chip", href: addressOf({ ...asked, step: 0 }) }, `${from} to ${to} ×`);
  return h("p", { class: "chips" }, choices(asked, "show"), asked.step > 0 && part);
}

/** @param {import("../common/api.js").Entry} entry */
function markOf(entry) {
  const text = h("span", {}, entry.node ? `${entry.node}: ` : "", words(entry)).textContent;
  return { at: Date.parse(entry.at), text, isBad: Boolean(entry.error) || entry.event === "lost" };
}

/**
 * @param {import("../common/api.js").Noise[]} all
 * @param {Asked} asked
 */
function noisiest(all, asked) {
  if (all.length === 0) {
    return h("p", { class: "none" }, "None is recorded in this time.");
  }
  const others = asked.matchers.filter(({ name }) => name !== "alertname");
  const rows = all.slice(0, NOISIEST).map(({ alertname, fired, alerts, notifications }) => {
    const href = addressOf({ ...asked, matchers: [...others, ...matchersFor({ alertname })] });
    const numbers = [fired, alerts, notifications].map((count) => h("td", {}, withCommas(count)));
    return h("tr", {}, h("th", { scope: "row" }, h("a", { href }, breakable(alertname))), numbers);
  });
  const heads = ["Name", "Times fired", "Different alerts", "Notified"].map((text) => h("th", { scope: "col" }, text));
  return h(
    "div",
    {},
    h("table", { class: "noisiest" }, h("thead", {}, h("tr", {}, heads)), h("tbody", {}, rows)),
    all.slice(0, NOISIEST).some(({ fired }) => fired === 0) &&
      h("p", { class: "facts" }, "Alerts that fired 0 times began before the counted time, and were notified in it."),
  );
}

/**
 * @param {import("./notifications.js").Run} run
 * @param {boolean} namesNodes
 */
function line({ last: entry, attempts }, namesNodes) {
  const { group, alerts, total, event } = entry;
  const common = group?.labels ?? (alerts.length === total ? shared(alerts.map(({ labels }) => labels)) : {});
  const names = [...new Set(alerts.flatMap(({ labels }) => labels.alertname ?? []))].join(", ");
  const about = group
    ? h("a", { href: groupAddress(group.id) }, nameOf(common, alerts[0]?.labels))
    : !entry.silence && names && `${names}${alerts.length < total ? ", …" : ""}`;
  const node = namesNodes && !SEEN_BY_ALL.includes(event) && entry.node;
  return h(
    "li",
    { class: entry.error ? `${event} failed` : event },
    time(entry.at),
    h(
      "div",
      {},
      about ? [h("strong", {}, about), " "] : [],
      words(entry),
      attempts > 1 && ` (${entry.triesAgain ? "at least " : ""}${attempts} attempts)`,
      node && h("span", { class: "facts" }, ` · ${node}`),
      " ",
      entry.silence ? h("span", { class: "labels" }, recordedLabels(entry.silence)) : labelList(common),
    ),
  );
}

/** @param {import("../common/api.js").Gap[]} gaps */
function gapsInWords(gaps) {
  const lengthMs = (/** @type {import("../common/api.js").Gap} */ gap) => Date.parse(gap.to) - Date.parse(gap.from);
  const [longest] = [...gaps].sort((first, second) => lengthMs(second) - lengthMs(first));
  if (!longest) return "";
  const when = `from ${formatTime(new Date(longest.from))} to ${formatTime(new Date(longest.to))}`;
  const others = gaps.length > 1 ? ` That is the longest of ${gaps.length} gaps, which are shaded.` : "";
  return `Nothing is recorded ${when}: ${longest.reason}.${others}`;
}
