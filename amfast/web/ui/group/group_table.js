/**
 * Lists many alerts in a table, with a column for each label in which they differ. A click on a heading sorts it.
 */

import { nowMs } from "../common/clock.js";
import { growing, h, show } from "../common/dom.js";
import { badge, KIND_ORDER, kindOf, label, LOCATION_LABELS, summaryOf } from "../common/labels.js";
import { ago } from "../common/times.js";

/** @typedef {import("../common/api.js").Alert} Alert */
/** @typedef {import("../common/labels.js").Filtered} Filtered */
/**
 * @typedef {object} Column
 * @property {string} key by which the address names it
 * @property {string} title
 * @property {(alert: Alert) => string} text
 * @property {(alert: Alert) => string} [order] by which it is sorted, if not by its text
 * @property {boolean} [isLabel]
 * @property {string} [kind] its class; a phone leaves out those that are `extra`
 */
/**
 * @typedef {object} Helpers
 * @property {(alert: Alert) => string} stateOf
 * @property {(alert: Alert) => Element} details
 * @property {Filtered} filtered
 * @property {(sort: string) => void} onSort
 */

const LABELS = 6;
const STEP = 32;

/** @param {Helpers} helpers */
export function alertTable({ stateOf, details, filtered, onSort }) {
  // The heading is an item like the alerts, because each of them has a `tbody` for its row and its details.
  const table = h("table", { class: "alerts" });
  const element = h("div", { class: "scrolling", tabindex: 0, role: "region", "aria-label": "Table of alerts" }, table);
  const showItems = growing(
    table,
    (/** @type {{ key: string, make: () => Element }} */ { key }) => key,
    ({ make }) => make(),
    STEP,
  );
  /** The fingerprints of the alerts whose details are open. */
  const opened = new Set();
  const headings = h("tr");
  const head = h("thead", {}, headings);
  return { element, paint };

  /**
   * @param {Alert[]} alerts
   * @param {import("../common/api.js").Texts} common the labels that are shown elsewhere
   * @param {string} sort
   * @param {unknown} filter a value that changes when the links of the labels do
   */
  function paint(alerts, common, sort, filter) {
    const columns = columnsOf(alerts, common, stateOf);
    const cells = [...columns, undefined].map((column) => ({ column, sort }));
    show(
      headings,
      cells,
      ({ column }) => column?.key ?? "",
      ({ column }) => heading(column, sort),
    );
    const rows = sorted(alerts, columns, sort).map((alert) => ({
      key: alert.fingerprint,
      // An alert's end moves each time that it is sent again, which must not make its row anew.
      shown: [columns.map(({ key, text }) => [key, text(alert)]), alert.annotations, alert.status, filter],
      make: () => body(alert, columns),
    }));
    showItems([{ key: "head", make: () => head }, ...rows]);
  }

  /**
   * @param {Column | undefined} column nothing for the buttons
   * @param {string} sort
   */
  function heading(column, sort) {
    if (!column) {
      return h("th", {}, h("span", { class: "unseen" }, "Details"));
    }
    const { key, title, kind } = column;
    const order = sort === key ? "ascending" : sort === `-${key}` && "descending";
    return h(
      "th",
      { class: kind, "aria-sort": order },
      h("button", { onclick: () => onSort(sort === key ? `-${key}` : key) }, title),
    );
  }

  /**
   * @param {Alert} alert
   * @param {Column[]} columns
   */
  function body(alert, columns) {
    const cells = columns.map(({ key, text, isLabel, kind }) => {
      const value = text(alert);
      let content;
      if (key === "severity") {
        content = badge(value);
      } else if (isLabel && value) {
        content = label(key, value, filtered, false);
      } else {
        content = value;
      }
      return h("td", { class: kind }, content);
    });
    const toggle = () => {
      if (opened.has(alert.fingerprint)) {
        opened.delete(alert.fingerprint);
      } else {
        opened.add(alert.fingerprint);
      }
      showDetails();
    };
    const button = h("button", { onclick: toggle }, "Details");
    const tbody = h("tbody", { class: alert.status.state }, h("tr", {}, cells, h("td", {}, button)));
    showDetails();
    return tbody;

    function showDetails() {
      const isOpen = opened.has(alert.fingerprint);
      button.ariaExpanded = String(isOpen);
      tbody.children[1]?.remove();
      if (isOpen) {
        tbody.append(h("tr", { class: "details" }, h("td", { colspan: columns.length + 1 }, details(alert))));
      }
    }
  }
}

/**
 * @param {Alert[]} alerts
 * @param {import("../common/api.js").Texts} common
 * @param {(alert: Alert) => string} stateOf
 * @returns {Column[]}
 */
function columnsOf(alerts, common, stateOf) {
  const differingNames = new Set(
    alerts.flatMap(({ labels }) => Object.keys(labels)).filter((name) => !(name in common)),
  );
  const names = [...new Set(["severity", "alertname", ...LOCATION_LABELS, ...[...differingNames].sort()])].filter(
    (name) => differingNames.has(name),
  );
  const first = names.find((name) => name !== "severity" && name !== "alertname");
  /** @type {Column[]} */
  const columns = names.slice(0, LABELS).map((name) => ({
    key: name,
    title: name,
    isLabel: true,
    kind: name === first || name === "alertname" ? undefined : "extra",
    text: ({ labels }) => labels[name] ?? "",
    ...(name === "severity" && { order: ({ labels }) => String(KIND_ORDER.indexOf(kindOf(labels.severity ?? ""))) }),
  }));
  const summary = (/** @type {Alert} */ { annotations }) => summaryOf(annotations);
  if (alerts.length === 1 || new Set(alerts.map(summary)).size > 1) {
    columns.push({ key: "@summary", title: "Summary", kind: "extra wide", text: summary });
  }
  if (alerts.some((alert) => stateOf(alert) !== "active")) {
    columns.push({ key: "@state", title: "State", text: stateOf });
  }
  const age = (/** @type {Alert} */ { startsAt }) => Math.max(nowMs() - Date.parse(startsAt), 0);
  columns.push({ key: "@age", title: "Age", text: (alert) => ago(age(alert)), order: (alert) => String(age(alert)) });
  return columns;
}

/**
 * The alerts in the order of a column, where `web-2` comes before `web-10`; as they are if no column has that key.
 *
 * @param {Alert[]} alerts
 * @param {Column[]} columns
 * @param {string} sort
 */
function sorted(alerts, columns, sort) {
  const column = columns.find(({ key }) => sort === key || sort === `-${key}`);
  if (!column) {
    return alerts;
  }
  const { compare } = new Intl.Collator("en", { numeric: true });
  const sign = sort === column.key ? 1 : -1;
  const keyed = alerts.map((alert) => ({ alert, order: (column.order ?? column.text)(alert) }));
  return keyed.sort((first, second) => sign * compare(first.order, second.order)).map(({ alert }) => alert);
}
