/**
 * Lets a person select several silences, and ends them after a question.
 */

import { choose } from "../alerts/fold_actions.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { withCommas } from "../common/labels.js";
import { notice, noticeFailure } from "../common/notices.js";
import * as user from "../common/user.js";
import { isAcknowledgement } from "./acknowledgements.js";
import { endAll } from "./actions.js";
import { nameOf } from "./meanwhile.js";

/** @typedef {import("../common/api.js").Silence} Silence */
/** @typedef {{ key: string, parts: Silence[], count: number }} Row a silence or an acknowledgement, and its alerts */

const NAMED = 5;

/**
 * A recurring silence has two ends, of its window and of its recurrence, so it is ended by its own buttons.
 *
 * @param {Row} row
 */
function maySelect({ parts: [silence] }) {
  return silence.status?.state !== "expired" && !silence.annotations?.amfast_repeat && user.mayChange(silence);
}

/**
 * @param {HTMLElement} region with the rows
 * @param {() => Promise<void>} onEnded
 */
export function selecting(region, onEnded) {
  /** @type {Row[]} */
  let listed = [];
  /** @type {Set<string>} */
  let selected = new Set();
  let doubt = "";
  const all = h("input", { type: "checkbox", oninput: () => select(all.checked ? listed.map(({ key }) => key) : []) });
  const allText = h("span");
  const end = h("button", { onclick: () => ask().catch(noticeFailure) });
  const bar = h("p", { class: "selection" }, h("label", {}, all, " ", allText), end);
  return { bar, box, update };

  /**
   * What the list no longer has is no longer selected.
   *
   * @param {Row[]} rows
   * @param {string} newDoubt why the counts of their alerts may be too low
   */
  function update(rows, newDoubt) {
    listed = rows.filter(maySelect);
    doubt = newDoubt;
    select(listed.map(({ key }) => key).filter((key) => selected.has(key)));
  }

  /** @param {string[]} keys */
  function select(keys) {
    selected = new Set(keys);
    for (const input of /** @type {NodeListOf<HTMLInputElement>} */ (region.querySelectorAll(".select input"))) {
      input.checked = selected.has(input.value);
    }
    all.checked = selected.size > 0 && selected.size === listed.length;
    all.indeterminate = selected.size > 0 && !all.checked;
    allText.textContent = `Select all ${withCommas(listed.length)}`;
    end.textContent = `End ${selected.size > 0 ? withCommas(selected.size) : "the"} selected…`;
    end.disabled = selected.size === 0;
  }

  /** @param {Row} row */
  function box(row) {
    const { key } = row;
    const oninput = () =>
      select(selected.has(key) ? [...selected].filter((other) => other !== key) : [...selected, key]);
    const attributes = { type: "checkbox", name: "select", value: key, checked: selected.has(key), oninput };
    const input = h("input", { ...attributes, "aria-label": `Select ${nameOf(row.parts)}` });
    return maySelect(row) && h("label", { class: "select" }, input);
  }

  async function ask() {
    const rows = listed.filter(({ key }) => selected.has(key));
    if (await choose(`End ${counted(rows)}?`, details(rows, doubt), [`End ${withCommas(rows.length)}`])) {
      notice(`Ending ${counted(rows)}…`);
      await endAsAsked(rows);
      await onEnded().catch(() => {}); // The header says so, and the notice has to keep its Undo.
    }
  }
}

/**
 * One that covered nothing in the question stays if it has got an alert since, which would page.
 *
 * @param {Row[]} rows
 */
async function endAsAsked(rows) {
  const covered = await api.silenced();
  const spared = rows.filter(({ parts, count }) => count === 0 && parts.some(({ id = "" }) => covered[id]));
  if (spared.length > 0) {
    const which = spared.length > 1 ? `${counted(spared)} cover` : `${nameOf(spared[0].parts)} covers`;
    noticeFailure(new Error(`${which} firing alerts by now, and ${spared.length > 1 ? "are" : "is"} not ended.`));
  }
  if (spared.length < rows.length) {
    await endAll(rows.filter((row) => !spared.includes(row)).map(({ parts }) => parts));
  }
}

/**
 * How many rows there are of each kind, the most frequent first.
 *
 * @param {Row[]} rows
 * @param {(row: Row) => string} kindOf
 */
function tally(rows, kindOf) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const kind of rows.map(kindOf)) {
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return [...counts].sort(([, first], [, second]) => second - first);
}

/**
 * `2 silences and 1 acknowledgement`.
 *
 * @param {Row[]} rows
 */
function counted(rows) {
  const kinds = tally(rows, ({ parts }) => (isAcknowledgement(parts[0]) ? "acknowledgement" : "silence"));
  return kinds.map(([kind, count]) => `${withCommas(count)} ${kind}${count > 1 ? "s" : ""}`).join(" and ");
}

/**
 * What ending some rows does, whose they are, and those with the most alerts.
 *
 * @param {Row[]} rows
 * @param {string} doubt
 */
function details(rows, doubt) {
  const covering = rows.filter(({ count }) => count > 0).length;
  let effect = "None covers an alert that the node knows of.";
  if (rows[0].parts[0].status?.state === "pending") {
    effect = "None has begun yet, and none will.";
  } else if (covering > 0) {
    effect = `${withCommas(covering)} of them ${covering > 1 ? "cover" : "covers"} firing alerts, which may then page.`;
  }
  const authors = tally(rows, ({ parts }) => parts[0].createdBy || "no name").map(
    ([author, count]) => `${author} (${withCommas(count)})`,
  );
  const line = (/** @type {Row} */ row) =>
    h("li", {}, h("span", { class: "label" }, nameOf(row.parts)), h("div", { class: "facts" }, row.parts[0].comment));
  const rest = (/** @type {unknown[]} */ { length }) => length > NAMED && ` and ${withCommas(length - NAMED)} more`;
  const named = [...rows].sort((first, second) => second.count - first.count).slice(0, NAMED);
  return [
    h("p", {}, `${effect} ${doubt}`),
    h("p", {}, `By ${authors.slice(0, NAMED).join(", ")}`, rest(authors), "."),
    h("ul", { class: "ending" }, named.map(line), rest(rows) && h("li", {}, rest(rows))),
  ];
}
