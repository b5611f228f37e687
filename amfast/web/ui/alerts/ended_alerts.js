/**
 * Lists the ended alerts of the history for a search that no firing alert matches.
 */

import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { breakable, labelList, nameOf } from "../common/labels.js";
import { showUnasked, time } from "../common/sentences.js";
import { formatTime } from "../common/times.js";
import { why } from "../common/why.js";

/** @typedef {Awaited<ReturnType<typeof api.history>>} Page */

const SHOWN = 20;
/** An alert that flaps has many of the latest entries. */
const ENTRIES = 200;
/** The history gets the end of an alert a moment after the list has lost it. */
const RECORDED_MS = 2_000;
/** A large history takes the nodes a while, so the web UI waits this many times as long before it asks again. */
const PATIENCE = 20;

/**
 * Returns a function to call with the search whenever its alerts may have changed, or with nothing to hide the section.
 *
 * @param {HTMLElement} section
 */
export function endedAlerts(section) {
  const list = h("ul", { class: "entries" });
  const note = h("p", { class: "facts" });
  const gaps = h("div");
  section.append(h("h2", {}, "Ended alerts"), list, note, gaps);
  let question = "";
  let tookMs = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  return update;

  /** @param {api.AlertSelection | undefined} search */
  function update(search) {
    const asked = search ? api.query(search) : "";
    if (asked !== question) {
      question = asked;
      section.hidden = true;
      clearTimeout(timer);
      timer = undefined;
      if (search) {
        load(search);
      }
    }
    if (search) {
      timer ??= setTimeout(
        () => {
          timer = undefined;
          if (section.isConnected) {
            load(search);
          }
        },
        Math.max(RECORDED_MS, PATIENCE * tookMs),
      );
    }
  }

  /** @param {api.AlertSelection} search */
  async function load(search) {
    const beganMs = Date.now();
    const page = await api
      .history({ event: "ended", limit: ENTRIES, alerts: SHOWN }, search)
      .catch((/** @type {Error} */ error) => error);
    if (api.query(search) !== question) {
      return;
    }
    tookMs = Date.now() - beganMs;
    const hasFailed = page instanceof Error;
    const ends = hasFailed ? [] : lastEnds(page.entries);
    show(list, ends.slice(0, SHOWN), ({ fingerprint }) => fingerprint, line);
    note.textContent = hasFailed ? `It is not known whether one has ended: ${page.message}` : extent(page, ends.length);
    showUnasked(gaps, hasFailed ? [] : (page.cluster?.unasked ?? []));
    section.hidden = false;
  }
}

/**
 * Each alert once, with its last end.
 *
 * @param {api.Entry[]} entries the newest first
 */
function lastEnds(entries) {
  const ends = entries.flatMap(({ alerts, at, endedBy }) =>
    alerts.map(({ fingerprint, labels }) => ({ fingerprint, labels, at, endedBy })),
  );
  const seen = new Set();
  return ends.filter(({ fingerprint }) => !seen.has(fingerprint) && seen.add(fingerprint));
}

/**
 * Says what the list may lack.
 *
 * @param {Page} page
 * @param {number} count of the alerts in it
 */
function extent({ entries, next, coverage }, count) {
  if (count > SHOWN || next !== null || entries.some(({ alerts, total }) => total > alerts.length)) {
    return "These are the latest. Search for more labels to find others.";
  }
  return [
    count === 0 && "The history has none that matches this.",
    coverage?.since && `The history begins at ${formatTime(new Date(coverage.since))}.`,
    coverage?.gaps.length && "It has gaps, which the view History shows.",
  ]
    .filter(Boolean)
    .join(" ");
}

/** @param {ReturnType<typeof lastEnds>[number]} end */
function line(end) {
  const { labels, at, endedBy } = end;
  const how = endedBy === "expiry" ? " expired, without a resolution from the sender " : " ended ";
  const name = h("strong", {}, breakable(nameOf(labels)));
  return h("li", {}, time(at), h("div", {}, name, how, labelList(labels), why([end], { at })));
}
