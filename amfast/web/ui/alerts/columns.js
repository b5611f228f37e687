/**
 * Lists the groups in a column for each value of a label. One column has all others, so that none is hidden. Not all
 * columns may fit the screen, so those that need a person come first.
 */

import { alertsAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { row, rowsOf } from "./group_row.js";
import { withCommas } from "../common/labels.js";
import { totalsOf } from "./list_filters.js";
import { literal } from "../common/matchers.js";
import { byUrgency } from "./urgency.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ title: string, matcher: Matcher, isMixed?: boolean, summary: import("../common/api.js").Summary }} Column */

/** Each column takes a request, so only the values with the worst alerts get their own. */
const VALUES = 11;
const ROWS = 20;

/**
 * @param {Address} address
 * @param {import("../common/api.js").AlertSelection} selection
 * @param {boolean} isLive
 * @param {typeof import("../common/user.js").summaryWithAllowed} askSummary asks for the rows of the listed teams
 * @returns {Promise<Column[]>}
 */
export async function ask({ by: name, scopes, unfolded }, selection, isLive, askSummary) {
  const { matchers = [] } = selection;
  const scopesToAsk = scopes?.length ? scopes : [[]];
  const ofTeams = await Promise.all(
    scopesToAsk.map((scope) => api.worstValues({ ...selection, matchers: [...matchers, ...scope] }, name)),
  );
  const worst = ofTeams.flat().sort((first, second) => second.urgency - first.urgency || second.alerts - first.alerts);
  const allValues = [...new Set(worst.map(({ value }) => value))];
  const values = allValues.slice(0, VALUES).sort();
  /** @type {Omit<Column, "summary">[]} */
  const columns = values.map((value) => ({ title: value, matcher: { name, op: "=", value } }));
  const isMixed = allValues.length > VALUES;
  columns.push({
    title: isMixed ? "All others" : `Without ${name}`,
    isMixed,
    matcher:
      values.length > 0 ? { name, op: "!~", value: values.map(literal).join("|") } : { name, op: "=~", value: ".*" },
  });
  const answers = await Promise.all(
    columns.map(({ matcher }) =>
      askSummary({ ...selection, matchers: [...matchers, matcher] }, { limit: ROWS, isLive, mayFold: !unfolded }),
    ),
  );
  return columns
    .map((column, index) => ({ ...column, summary: answers[index] }))
    .filter(({ summary }) => summary.groups.length > 0)
    .sort((first, second) => byUrgency(first.summary.groups[0], second.summary.groups[0]));
}

/**
 * @param {HTMLElement} container
 * @param {Column[]} columns
 * @param {Address} address
 * @param {import("../common/api.js").AlertSelection} selection of all columns
 * @param {import("./row_labels.js").Usual} usual the labels that are named above the columns
 */
export function paint(container, columns, address, selection, usual) {
  const make = () =>
    h("section", {}, h("h2"), h("p", { class: "totals" }), h("ul", { class: "groups" }), h("a", { class: "rest" }));
  show(
    container,
    columns.map(({ title }) => title),
    (title) => title,
    make,
  );
  for (const [index, { title, matcher, isMixed, summary }] of columns.entries()) {
    const [heading, totals, list, rest] = container.children[index].children;
    const columnAddress = { ...address, by: "", matchers: [...address.matchers, matcher] };
    heading.textContent = title;
    show(
      totals,
      totalsOf(summary, columnAddress),
      ({ href }) => href,
      ({ href, kind, text }) => h("a", { href, class: `total ${kind}` }, text),
    );
    const rows = rowsOf(summary.groups, address, { ...selection, matchers: columnAddress.matchers }, usual, isMixed);
    show(list, rows, ({ group }) => group.id, row);
    const omittedCount = (summary.total.rows ?? summary.total.groups) - summary.groups.length;
    rest.setAttribute("href", alertsAddress({ ...columnAddress, wall: false }));
    rest.setAttribute("data-left", String(omittedCount));
    rest.textContent = `${withCommas(omittedCount)} more`;
    rest.toggleAttribute("hidden", omittedCount === 0);
  }
}
