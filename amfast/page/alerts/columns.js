/**
 * Lists the groups in a column for each value of a label. The last column has all others, so that none is hidden.
 */

import { alertsAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { row, rowsOf } from "./group_row.js";
import { withCommas } from "../common/labels.js";
import { totalsOf } from "./list_filters.js";
import { literal } from "../common/matchers.js";
import { summaryWithAllowed } from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ title: string, matcher: Matcher, found: import("../common/api.js").Summary }} Column */

/** Each column takes a request, so only the values of the most alerts get their own. */
const VALUES = 11;
const ROWS = 20;

/**
 * @param {string} name of the label
 * @param {import("../common/api.js").Wanted} wanted
 * @param {boolean} isLive
 * @returns {Promise<Column[]>}
 */
export async function ask(name, wanted, isLive) {
  const { matchers = [], words, states = [] } = wanted;
  const shown = { silenced: states.includes("silenced"), inhibited: states.includes("inhibited"), acknowledged: true };
  const { labels } = await api.labels({ matchers, words, name, shown, limit: VALUES + 1 });
  const values = labels
    .slice(0, VALUES)
    .map(({ value }) => value)
    .sort();
  /** @type {{ title: string, matcher: Matcher }[]} */
  const columns = values.map((value) => ({ title: value, matcher: { name, op: "=", value } }));
  columns.push({
    title: labels.length > VALUES ? "All others" : `Without ${name}`,
    matcher:
      values.length > 0 ? { name, op: "!~", value: values.map(literal).join("|") } : { name, op: "=~", value: ".*" },
  });
  const answers = await Promise.all(
    columns.map(({ matcher }) =>
      summaryWithAllowed({ ...wanted, matchers: [...matchers, matcher] }, { limit: ROWS, isLive }),
    ),
  );
  return columns.map((one, at) => ({ ...one, found: answers[at] })).filter(({ found }) => found.groups.length > 0);
}

/**
 * @param {HTMLElement} place
 * @param {Column[]} columns
 * @param {Address} address
 */
export function paint(place, columns, address) {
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
    show(list, rowsOf(found.groups, address, alone), ({ group }) => group.id, row);
    const left = found.total.groups - found.groups.length;
    rest.setAttribute("href", alertsAddress({ ...alone, wall: false }));
    rest.setAttribute("data-left", String(left));
    rest.textContent = `${withCommas(left)} more`;
    rest.toggleAttribute("hidden", left === 0);
  }
}
