/**
 * Shows in a list of entries, in the node's words and at their times, what the history lacks.
 */

import { h, show } from "../common/dom.js";
import { time, withTimes } from "../common/sentences.js";
import { formatTime } from "../common/times.js";

/** @typedef {import("../common/api.js").Entry} Entry */
/** @typedef {import("../common/api.js").Lack} Lack */

/** Nodes that stop and start within this time of each other have one gap. */
const TOGETHER_MS = 60_000;
const FROM_TO = /from (\d{4}-\S+Z) to (\d{4}-\S+Z)/;

/**
 * What the history lacks between two times.
 *
 * @param {Lack[]} lacks of an answer
 * @param {Entry[]} entries among which are those in which single nodes report their gaps
 * @param {number} sinceMs
 * @param {number} [untilMs]
 * @returns {Lack[]}
 */
export function gapsWithin(lacks, entries, sinceMs, untilMs = Infinity) {
  const fromMs = (/** @type {Lack} */ { from }) => Math.max(from ? Date.parse(from) : 0, sinceMs);
  const isSaid = (/** @type {Lack} */ own) =>
    lacks.some(
      (lack) =>
        lack.kind === "gap" &&
        fromMs(lack) - TOGETHER_MS < fromMs(own) &&
        Date.parse(own.to) < Date.parse(lack.to) + TOGETHER_MS &&
        Date.parse(own.to) > fromMs(lack),
    );
  const ofNodes = entries.filter(isGap).map(({ missing, at, node, sentence = "" }) => {
    const kind = /** @type {Lack["kind"]} */ (node ? "failures" : "gap");
    return { from: missing?.from ?? null, to: missing?.to ?? at, kind, sentence };
  });
  return [...lacks, ...ofNodes.filter((own) => !isSaid(own))].filter(
    (lack) => fromMs(lack) < untilMs && Date.parse(lack.to) > sinceMs,
  );
}

/**
 * What the history lacks of the time of a group's entries. The first of them may name an earlier start.
 *
 * @param {{ entries: Entry[], lacks: Lack[], hasMore: boolean }} record
 * @param {boolean} isGone
 */
export function gapsOfGroup({ entries, lacks, hasMore }, isGone) {
  const own = entries.filter((entry) => !isGap(entry));
  const starts = hasMore ? [] : own.flatMap(({ alerts }) => alerts.flatMap(({ startsAt }) => startsAt ?? []));
  const timesMs = [...own.map(({ at }) => at), ...starts].map(Date.parse);
  const hasEnded = isGone && own.find(({ event }) => event === "fired" || event === "ended")?.event === "ended";
  const sinceMs = own.length > 0 ? Math.min(...timesMs) : 0;
  return gapsWithin(lacks, entries, sinceMs, hasEnded ? Date.parse(own[0].at) : Infinity).filter(
    ({ kind, to }) => kind !== "beginning" || Date.parse(to) - sinceMs > TOGETHER_MS,
  );
}

/**
 * Whether an entry is shown as a gap, and so not as a line of its own.
 *
 * @param {Entry} entry
 */
export function isGap({ event }) {
  return event === "damaged";
}

/**
 * As `show`, with a line for each gap before the first item that is not later than its end.
 *
 * @template T
 * @param {Element} list
 * @param {Lack[]} gaps
 * @param {(item: T) => string} timeOf
 * @param {T[]} items the newest first
 * @param {(item: T) => string} keyOf
 * @param {(item: T) => Element} make
 */
export function showAmongGaps(list, gaps, timeOf, items, keyOf, make) {
  /** @type {({ item: T } | { gap: Lack })[]} */
  const rows = items.map((item) => ({ item }));
  for (const gap of gaps) {
    const index = rows.findIndex(
      (row) => Date.parse("gap" in row ? row.gap.to : timeOf(row.item)) < Date.parse(gap.to),
    );
    rows.splice(index < 0 ? rows.length : index, 0, { gap });
  }
  show(
    list,
    rows,
    (row) => ("gap" in row ? `${row.gap.to} ${row.gap.sentence}` : keyOf(row.item)),
    (row) => ("gap" in row ? line(row.gap) : make(row.item)),
  );
}

/**
 * The sentence of a gap. One that begins and ends in the same minute names that once.
 *
 * @param {Lack} gap
 */
export function wordsOfGap({ sentence }) {
  return withTimes(
    sentence.replace(FROM_TO, (both, from, to) =>
      formatTime(new Date(from)) === formatTime(new Date(to)) ? `at ${to}` : both,
    ),
  );
}

/** @param {Lack} gap */
function line(gap) {
  return h("li", { class: "gap" }, time(gap.to), " ", h("div", {}, wordsOfGap(gap)));
}
