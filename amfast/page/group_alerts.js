/**
 * Lists the alerts of a group, with a heading for each alertname if there are several. What alerts have in common is
 * shown once, so each alert shows only what is its own. Of a large group the worst alerts are listed, and others are found
 * with a search field.
 */

import { newSilenceAddress } from "./address.js";
import * as api from "./api.js";
import { growing, h, link, texted, webAddress } from "./dom.js";
import { LOADED } from "./finding_group.js";
import { alertCount, besides, breakable, labelList, linksIn, shared, summaryOf, withCommas } from "./labels.js";
import { matchersFor } from "./matchers.js";
import { narrowing } from "./narrowing.js";
import { badge } from "./severity.js";
import { formatTime, utc } from "./times.js";

/** @typedef {import("./api.js").Alert} Alert */
/** @typedef {import("./api.js").OpenGroup} OpenGroup */
/** @typedef {import("./api.js").Texts} Texts */
/** @typedef {{ labels: Texts, annotations: Texts }} Common what some alerts have in common */
/** @typedef {{ key: string, make: () => Element }} Item */

/** The most that the node sends of one group. */
const MOST = 1000;
const FIRST = 50;
const FIRST_OF_NAME = 5;

/**
 * @param {string} id of the group
 * @param {import("./narrowing.js").Wanted} wanted of its alerts
 */
export function alertList(id, wanted) {
  const narrow = narrowing(id, wanted, () => ask().catch(() => {}));
  const found = h("p", { class: "facts", role: "status" });
  const silence = h("a", {}, "Silence these");
  const list = h("ul", { class: "alerts" });
  const more = h("button", { class: "more", onclick: showAll }, "");
  const section = h("section", { hidden: true }, h("h2", {}, "Alerts"), narrow.element, found, list, more);
  const showItems = growing(
    list,
    (/** @type {Item} */ { key }) => key,
    ({ make }) => make(),
  );
  let isWhole = false;
  let turn = 0;
  /** @type {OpenGroup | undefined} */
  let group;
  narrow.element.addEventListener("input", aimSilence);
  return { section, update, search: () => narrow.element.hidden || narrow.focus() };

  /**
   * @param {OpenGroup | undefined} current with the first alerts
   * @param {boolean} [isLive] whether the node has reported a change
   */
  function update(current, isLive) {
    group = current;
    return ask(isLive);
  }

  /** @param {string} name */
  function find(name) {
    narrow.add({ matchers: matchersFor({ alertname: name }) });
  }

  function showAll() {
    isWhole = true;
    ask().catch(() => {});
  }

  /** Show the alerts that are wanted. Ask for them, unless they came with the group. */
  async function ask(isLive = false) {
    const current = ++turn;
    const total = group ? countOf(group) : 0;
    const wanted = narrow.wanted();
    const isNarrow = wanted.matchers.length + wanted.words.length > 0;
    section.hidden = total < 2; // The head of the view shows everything about a single alert.
    narrow.element.hidden = total <= LOADED && !isNarrow;
    if (!group || section.hidden) {
      return;
    }
    const isMore = isWhole && total > LOADED;
    const part = isNarrow || isMore ? await api.group(id, isMore ? MOST : LOADED, { ...wanted, isLive }) : group;
    const names = part && isPartOf(part) && !part.commonLabels.alertname ? await namesOf(id, wanted) : new Map();
    if (current === turn) {
      paint(group, part, names, isNarrow);
    }
  }

  /**
   * @param {OpenGroup} group
   * @param {OpenGroup | undefined} part with the alerts to list
   * @param {Map<string, number>} names how many alerts have each alertname, if not all are there to be counted
   * @param {boolean} isNarrow
   */
  function paint(group, part, names, isNarrow) {
    const alerts = part?.worst ?? [];
    const total = part ? countOf(part) : 0;
    const isLarge = countOf(group) > LOADED;
    const ofGroup = { labels: group.commonLabels, annotations: group.commonAnnotations };
    const named = byName(alerts, names);
    const most = isWhole ? MOST : Math.max(Math.floor(FIRST / named.size), FIRST_OF_NAME);
    const hasNames = !group.commonLabels.alertname && [...named.keys()].some(Boolean);
    const items = [...named].flatMap(([name, some]) => {
      const count = names.get(name) ?? (named.size === 1 ? total : some.length);
      const listed = some.slice(0, most);
      if (!hasNames) {
        return listed.map((alert) => item(alert, ofGroup));
      }
      const common = count === some.length ? commonOf(some) : commonOfName(name, some, ofGroup);
      const matchers = matchersFor({ ...group.labels, alertname: name });
      const actions = [
        isLarge && !isNarrow && listed.length < count && h("button", { onclick: () => find(name) }, "Show these"),
        !isNarrow &&
          count > 1 &&
          h("a", { class: "button", href: newSilenceAddress(matchers, { from: id }) }, "Silence these"),
      ].filter((one) => one !== false);
      return [
        heading({ name, severity: some[0] && (some[0].labels.severity ?? ""), count, common, ofGroup, actions }),
      ].concat(listed.map((alert) => item(alert, common)));
    });
    showItems(items);
    const isAll = [...named.values()].every((some) => some.length <= most) && alerts.length === Math.min(total, MOST);
    more.hidden = isAll;
    more.textContent = total > MOST ? `Show ${withCommas(MOST)} of ${withCommas(total)}` : `Show all ${total}`;
    found.replaceChildren(...(isNarrow ? result(group, total) : []));
    if (isAll && total > alerts.length) {
      found.append(` These are the worst ${withCommas(alerts.length)}. Find others by their labels and texts.`);
    }
  }

  /**
   * @param {OpenGroup} group
   * @param {number} count of the alerts that are wanted
   */
  function result(group, count) {
    aimSilence();
    return [
      `${alertCount(count)} of ${withCommas(countOf(group))}. `,
      count > 0 && narrow.wanted().matchers.length > 0 ? silence : "",
    ];
  }

  /** Have the link to the form take along all that was typed, whether it was entered or not. */
  function aimSilence() {
    const { matchers, words } = narrow.written();
    silence.href = newSilenceAddress([...matchersFor(group?.labels ?? {}), ...matchers], { from: id, words });
  }
}

/** @param {import("./api.js").Group} group */
export function countOf({ alerts }) {
  return Object.values(alerts).reduce((sum, one) => sum + one, 0);
}

/** @param {OpenGroup} group */
function isPartOf(group) {
  return group.worst.length < countOf(group);
}

/**
 * How many alerts of a group have each alertname.
 *
 * @param {string} id
 * @param {import("./narrowing.js").Wanted} wanted
 * @returns {Promise<Map<string, number>>}
 */
async function namesOf(id, wanted) {
  const { labels } = await api.labels({ ...wanted, group: id, name: "alertname", limit: 100 });
  return new Map(labels.map(({ value, alerts }) => [value, alerts]));
}

/**
 * @param {Alert[]} alerts
 * @returns {Common}
 */
function commonOf(alerts) {
  return { labels: shared(alerts.map((one) => one.labels)), annotations: shared(alerts.map((one) => one.annotations)) };
}

/**
 * What is surely common to the alerts of a name if only some of them are there. A link that all of these have counts.
 *
 * @param {string} name
 * @param {Alert[]} some
 * @param {Common} ofGroup
 * @returns {Common}
 */
function commonOfName(name, some, ofGroup) {
  const links = Object.entries(commonOf(some).annotations).filter(([, value]) => webAddress(value.trim()));
  const severity = some[0]?.labels.severity ?? "";
  return {
    labels: { ...ofGroup.labels, alertname: name, severity }, // the heading says both
    annotations: { ...ofGroup.annotations, ...Object.fromEntries(links) },
  };
}

/**
 * The alerts of each alertname, in the order in which the names come first, and then the names of which none is there.
 *
 * @param {Alert[]} alerts
 * @param {Map<string, number>} names
 */
function byName(alerts, names) {
  /** @type {Map<string, Alert[]>} */
  const found = new Map();
  for (const alert of alerts) {
    const name = alert.labels.alertname ?? "";
    found.set(name, [...(found.get(name) ?? []), alert]);
  }
  for (const name of names.keys()) {
    found.set(name, found.get(name) ?? []);
  }
  return found;
}

/**
 * The heading for the alerts of a name.
 *
 * @param {object} facts
 * @param {string} facts.name
 * @param {string | undefined} facts.severity of the worst; undefined if none is there
 * @param {number} facts.count
 * @param {Common} facts.common what they have in common
 * @param {Common} facts.ofGroup what all alerts of the group have, and the head of the view says
 * @param {Element[]} facts.actions
 * @returns {Item}
 */
function heading({ name, severity, count, common, ofGroup, actions }) {
  const labels = besides(common.labels, ofGroup.labels);
  const annotations = besides(common.annotations, ofGroup.annotations);
  const links = [...linksIn(annotations), ...actions];
  const shown = { severity, labels, annotations, count, actions: actions.length };
  return {
    key: `name ${name}`,
    ...shown,
    make: () =>
      h(
        "li",
        { class: "named" },
        h(
          "h3",
          {},
          severity !== undefined && badge(severity),
          " ",
          breakable(name || "Without a name"),
          " ",
          h("small", {}, alertCount(count)),
        ),
        texts(annotations),
        labelList(labels, ["alertname", "severity"]),
        links.length > 0 && h("p", { class: "actions" }, links),
      ),
  };
}

/**
 * @param {Alert} alert
 * @param {Common} common what is shown already
 */
function item(alert, common) {
  const own = besides(alert.labels, common.labels);
  const annotations = besides(alert.annotations, common.annotations);
  const start = new Date(alert.startsAt);
  const source = webAddress(alert.generatorURL);
  return {
    key: alert.fingerprint,
    ...{ own, annotations, status: alert.status, startsAt: alert.startsAt, source },
    make: () =>
      h(
        "li",
        { class: alert.status.state },
        labelList(own, []),
        texts(annotations),
        h(
          "span",
          { class: "facts" },
          h("time", { datetime: alert.startsAt, title: utc(start) }, `since ${formatTime(start)}`),
          alert.status.state === "suppressed" && ` · ${heldBy(alert)}`,
          source && [" · ", link(source, "Graph")],
          " · ",
          h("a", { href: newSilenceAddress(matchersFor(alert.labels)) }, "Silence this one"),
        ),
      ),
  };
}

/** @param {Alert} alert */
function heldBy({ status }) {
  return status.silencedBy.length > 0 ? "silenced" : status.inhibitedBy.length > 0 ? "inhibited" : "muted";
}

/**
 * The summary, and below it the other texts that are no links.
 *
 * @param {Texts} annotations
 */
function texts(annotations) {
  const summary = summaryOf(annotations);
  const others = Object.values(annotations).filter((text) => text && text !== summary && !webAddress(text.trim()));
  return [summary && texted("span", "text", summary), ...others.map((text) => texted("span", "text facts", text))];
}
