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
/** @typedef {{ title: string, matcher: Matcher, found: import("../common/api.js").Summary }} Column */

/** Each column takes a request, so only the values of the most alerts get their own. */
const VALUES = 11;
const ROWS = 20;

/**
 * @param {Address} address
 * @param {import("../common/api.js").Wanted} wanted
 * @param {boolean} isLive
 * @param {typeof import("../common/user.js").summaryWithAllowed} summary asks for the rows of the listed teams
 * @returns {Promise<Column[]>}
 */
export async function ask({ by: name, scopes }, wanted, isLive, summary) {
  const { matchers = [], words, states = [] } = wanted;
  const shown = { silenced: states.includes("silenced"), inhibited: states.includes("inhibited"), acknowledged: true };
  const ofTeams = await Promise.all(
    (scopes?.length ? scopes : [[]]).map((scope) =>
      api.labels({ matchers: [...matchers, ...scope], words, name, shown, limit: VALUES + 1 }),
    ),
  );
  const counted = ofTeams.flatMap(({ labels }) => labels).sort((first, second) => second.alerts - first.alerts);
  const allValues = [...new Set(counted.map(({ value }) => value))];
  const values = allValues.slice(0, VALUES).sort();
  /** @type {{ title: string, matcher: Matcher }[]} */
  const columns = values.map((value) => ({ title: value, matcher: { name, op: "=", value } }));
  columns.push({
    title: allValues.length > VALUES ? "All others" : `Without ${name}`,
    matcher:
      values.length > 0 ? { name, op: "!~", value: values.map(literal).join("|") } : { name, op: "=~", value: ".*" },
  });
  const answers = await Promise.all(
    columns.map(({ matcher }) => summary({ ...wanted, matchers: [...matchers, matcher] }, { limit: ROWS, isLive })),
  );
  return columns
    .map((one, at) => ({ ...one, found: answers[at] }))
    .filter(({ found }) => found.groups.length > 0)
    .sort((first, second) => byUrgency(first.found.groups[0], second.found.groups[0]));
}

/**
 * @param {HTMLElement} place
 * @param {Column[]} columns
 * @param {Address} address
 * @param {import("../common/api.js").Texts} usual the labels that are named above the columns
 */
export function paint(place, columns, address, usual) {
  const make = () =>
    h("section", {}, h("h2"), h("p", { class: "totals" }), h("ul", { class: "groups" }), h("a", { class: "rest" }));
  show(
    place,
    columns.map(({ title }) => title),
    (title) => title,
    make,
  );
  for (const [at, { title, matcher, found }] of columns.entries()) {
    const [heading, totals, list, rest] = place.children[at].children;
    const alone = { ...address, by: "", matchers: [...address.matchers, matcher] };
    heading.textContent = title;
    show(
      totals,
      totalsOf(found, alone),
      ({ href }) => href,
      ({ href, kind, text }) => h("a", { href, class: `total ${kind}` }, text),
    );
    show(list, rowsOf(found.groups, address, alone, usual), ({ group }) => group.id, row);
    const left = found.total.groups - found.groups.length;
    rest.setAttribute("href", alertsAddress({ ...alone, wall: false }));
    rest.setAttribute("data-left", String(left));
    rest.textContent = `${withCommas(left)} more`;
    rest.toggleAttribute("hidden", left === 0);
  }
}
