/**
 * Lists the alerts of a group. What alerts have in common is shown once, so each alert shows only what is its own. A
 * few alerts are shown in full, with a heading for each alertname if there are several. More are a table, with a search
 * field.
 */

import { groupAddress, newSilenceAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h, link, show, texted, webAddress } from "../common/dom.js";
import { LOADED } from "./finding_group.js";
import { alertTable } from "./group_table.js";
import {
  alertCount,
  badge,
  besides,
  breakable,
  labelList,
  linksIn,
  MEANINGS,
  LOCATION_LABELS,
  shared,
  summaryOf,
  sumOf,
  withCommas,
} from "../common/labels.js";
import { matchersFor } from "../common/matchers.js";
import { narrowing } from "./narrowing.js";
import { formatTime, utc } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/api.js").Alert} Alert */
/** @typedef {import("../common/api.js").OpenGroup} OpenGroup */
/** @typedef {import("../common/api.js").Texts} Texts */
/** @typedef {{ labels: Texts, annotations: Texts }} Common what some alerts have in common */
/** @typedef {{ key: string, make: () => Element }} Item */
/** @typedef {keyof typeof MEANINGS | "unprocessed"} State */

/** The most that the node sends of one group. */
const MOST = 1000;
/** A group with more alerts than this is a table. */
const FEW = 8;
/** A group with up to this many alerts is listed whole without being asked for. */
const WHOLE = 300;
/** Above a button there is room for so many labels, and values of each. */
const [DIFFERING, VALUES] = [2, 4];
const NOTHING = { labels: {}, annotations: {} };
/** @type {Record<State, string>} */
const EXPLAINED = {
  ...MEANINGS,
  unprocessed: "the cluster is still checking silences and inhibitions, and counts them as active",
};

/**
 * @param {string} id of the group
 * @param {import("./narrowing.js").AlertSelection & { sort: string }} initial what the address asks for
 * @param {() => void} onSearch is called when the search has changed
 */
export function alertList(id, initial, onSearch) {
  let { sort } = initial;
  const narrow = narrowing(id, initial, onSearch, () => sort);
  const searchStatus = h("p", { class: "facts", role: "status" });
  const silence = h("a", {}, "Silence these");
  const above = h("div", { class: "above" });
  const list = h("ul", { class: "alerts" });
  const table = alertTable({
    stateOf,
    details: (alert) => item(alert, NOTHING, stateOf(alert), true).make(),
    filtered(matcher) {
      const { matchers, words } = selection;
      return groupAddress(id, { matchers: [...matchers, matcher], words, sort });
    },
    onSort(key) {
      sort = key;
      narrow.writeAddress();
      askAgain();
    },
  });
  const legend = h("p", { class: "facts" });
  const holder = h("div");
  const more = h("button", { class: "more", onclick: showAll }, "");
  const section = h(
    "section",
    { class: "listed", hidden: true },
    h("h2", {}, "Alerts"),
    narrow.element,
    searchStatus,
    above,
    holder,
    legend,
    more,
  );
  let isWhole = false;
  let turn = 0;
  /** @type {OpenGroup | undefined} */
  let group;
  /** @type {string[]} */
  let acknowledgements = [];
  /** What the head of the view is about. The list follows it, so that both show the same alerts. */
  let selection = narrow.selection();
  narrow.element.addEventListener("input", aimSilence);
  return { section, update, searched: narrow.selection, search: () => narrow.element.hidden || narrow.focus() };

  /**
   * @param {OpenGroup | undefined} current with the first alerts
   * @param {import("./narrowing.js").AlertSelection} searched
   * @param {string[]} ids of the silences that are acknowledgements
   * @param {boolean} [isLive] whether the node has reported a change
   */
  function update(current, searched, ids, isLive) {
    group = current;
    selection = searched;
    acknowledgements = ids;
    askAgain(isLive);
  }

  /** @param {boolean} [isLive] */
  function askAgain(isLive) {
    ask(isLive).catch((error) => {
      searchStatus.replaceChildren(
        h("span", { class: "problem" }, `These may not be the alerts asked for. ${error.message}`),
      );
    });
  }

  function showAll() {
    isWhole = true;
    askAgain();
  }

  /**
   * @param {Alert} alert
   * @returns {State}
   */
  function stateOf({ status: { state, silencedBy, inhibitedBy } }) {
    if (silencedBy.length > 0) {
      const isTaken =
        group?.alerts.silenced === 0 || silencedBy.every((silenceId) => acknowledgements.includes(silenceId));
      return isTaken ? "acknowledged" : "silenced";
    }
    if (inhibitedBy.length > 0) {
      return "inhibited";
    }
    return state === "suppressed" ? "muted" : /** @type {State} */ (state);
  }

  /** Show the alerts that are selected. Ask for them, unless they came with the group. */
  async function ask(isLive = false) {
    const current = ++turn;
    const total = group ? sumOf(group.alerts) : 0;
    const isNarrow = selection.matchers.length + selection.words.length > 0;
    section.hidden = total < 2; // The head of the view shows everything about a single alert.
    narrow.element.hidden = total <= FEW && !isNarrow;
    if (!group || section.hidden) {
      narrow.noteShown(selection);
      return;
    }
    const isMore = total > LOADED && (isWhole || sort !== "" || total <= WHOLE);
    if (isMore && !isNarrow && !holder.hasChildNodes()) {
      paint(group, group, new Map(), false); // The alerts that came with the group need not wait for the others.
    }
    const limit = isMore ? MOST : LOADED;
    const needsRequest = isNarrow || isMore;
    const part = needsRequest ? await api.group(id, limit, { ...selection, isLive }) : group;
    const isTableOfSeveralNames = part && total > FEW && !part.commonLabels.alertname;
    const names = isTableOfSeveralNames ? await namesOf(id, selection) : new Map();
    if (current === turn) {
      paint(group, part, names, isNarrow);
      narrow.noteShown(selection);
    }
  }

  /**
   * @param {OpenGroup} group
   * @param {OpenGroup | undefined} part with the alerts to list
   * @param {Map<string, number>} names how many alerts of a table have each alertname
   * @param {boolean} isNarrow
   */
  function paint(group, part, names, isNarrow) {
    const alerts = part?.worst ?? [];
    const total = part ? sumOf(part.alerts) : 0;
    const ofGroup = { labels: group.commonLabels, annotations: group.commonAnnotations };
    const isTable = sumOf(group.alerts) > FEW && total > 0;
    let ofPart = ofGroup;
    if (isTable && part && total > 1) {
      ofPart = { labels: part.commonLabels, annotations: part.commonAnnotations };
    }
    const common = {
      labels: besides(ofPart.labels, ofGroup.labels),
      annotations: besides(ofPart.annotations, ofGroup.annotations),
    };
    show(
      above,
      [{ common, names: [...names] }],
      () => "above",
      () => overview(common, names, narrow.add),
    );
    if (isTable) {
      table.paint(alerts, ofPart.labels, sort, [selection, sort]);
    } else {
      show(
        list,
        itemsOf(group, alerts, isNarrow, stateOf),
        ({ key }) => key,
        ({ make }) => make(),
      );
    }
    const shown = isTable ? table.element : list;
    if (shown.parentNode !== holder) {
      holder.replaceChildren(shown);
    }
    const states = [...new Set(alerts.map(stateOf))].filter((state) => state !== "active");
    legend.textContent = states
      .map((state) => `${state[0].toUpperCase()}${state.slice(1)}: ${EXPLAINED[state]}.`)
      .join(" ");
    more.hidden = alerts.length >= Math.min(total, MOST) || Boolean(part?.isCut);
    more.textContent = total > MOST ? `Show ${withCommas(MOST)} of ${withCommas(total)}` : `Show all ${total}`;
    searchStatus.replaceChildren();
    if (isNarrow) {
      aimSilence();
      const offersSilence = part && user.allowedBySummary(part).silence && selection.matchers.length > 0;
      searchStatus.append(`${alertCount(total)} of ${withCommas(sumOf(group.alerts))}. `, offersSilence ? silence : "");
    }
    if (total > alerts.length) {
      searchStatus.append(part?.isCut ? " The node is short of memory." : "");
      searchStatus.append(` These are the worst ${withCommas(alerts.length)}. Find others by their labels and texts.`);
    }
  }

  /** Have the link to the form take along all that was typed, whether it was entered or not. */
  function aimSilence() {
    const { matchers, words } = narrow.written();
    silence.href = newSilenceAddress([...matchersFor(group?.labels ?? {}), ...matchers], { from: id, words });
  }
}

/**
 * Says whose alerts a button is for, as several teams may share a group. Whatever label names the owner has few values.
 * Each value leads to its alerts alone.
 *
 * @param {{ labels: Texts }[]} alerts which may be only the worst ones
 * @param {Texts} common the labels that all have
 * @param {string} id of the group
 * @param {api.AlertSelection} selection
 */
export function differences(alerts, common, id, { matchers = [], words }) {
  const names = new Set(alerts.flatMap(({ labels }) => Object.keys(besides(labels, common))));
  // The team comes first, then the labels with the fewest values, then hosts and the like, and the severity last.
  const rank = (/** @type {{ name: string, values: string[] }} */ { name, values }) => {
    if (name === "team") {
      return 0;
    }
    if (name === "severity") {
      return MOST;
    }
    return LOCATION_LABELS.includes(name) ? values.length + LOADED : values.length;
  };
  const parts = [...names]
    .map((name) => ({ name, values: [...new Set(alerts.map(({ labels }) => labels[name] ?? ""))].sort() }))
    .sort((left, right) => rank(left) - rank(right))
    .slice(0, DIFFERING)
    .flatMap(({ name, values }, nameIndex) => [
      `${nameIndex > 0 ? "; " : ""}${name} `,
      ...values.slice(0, VALUES).flatMap((value, valueIndex) => {
        const href = groupAddress(id, { matchers: [...matchers, { name, op: "=", value }], words, acknowledge: true });
        return [valueIndex > 0 && ", ", h("a", { href }, value.replace(/(?<=^.{30}).+/su, "…") || "none")];
      }),
      (values.length > VALUES || values.length === 1) && " and others",
    ]);
  return parts.length > 0 && h("p", { class: "whose" }, "These are alerts of ", parts, ".");
}

/**
 * What stands above a table: what the alerts of a search have in common, and a button for each alertname.
 *
 * @param {Common} common
 * @param {Map<string, number>} names
 * @param {(more: { matchers: import("../common/matchers.js").Matcher[] }) => void} narrow
 */
function overview({ labels, annotations }, names, narrow) {
  const buttons = [...names].map(([alertname, count]) =>
    h(
      "button",
      { class: "chip", onclick: () => narrow({ matchers: matchersFor({ alertname }) }) },
      `${alertname} · ${alertCount(count)}`,
    ),
  );
  return h(
    "div",
    {},
    texts(annotations),
    labelList(labels, []),
    h("div", { class: "chips" }, buttons, linksIn(annotations)),
  );
}

/**
 * The items for a few alerts.
 *
 * @param {OpenGroup} group
 * @param {Alert[]} alerts
 * @param {boolean} isNarrow
 * @param {(alert: Alert) => State} stateOf
 * @returns {Item[]}
 */
function itemsOf(group, alerts, isNarrow, stateOf) {
  const ofGroup = { labels: group.commonLabels, annotations: group.commonAnnotations };
  const names = [...new Set(alerts.map(({ labels }) => labels.alertname ?? ""))];
  if (group.commonLabels.alertname || !names.some(Boolean)) {
    return alerts.map((alert) => item(alert, ofGroup, stateOf(alert)));
  }
  return names.flatMap((name) => {
    const namesakes = alerts.filter(({ labels }) => (labels.alertname ?? "") === name);
    const common = commonOf(namesakes);
    const href = newSilenceAddress(matchersFor({ ...group.labels, alertname: name }), { from: group.id });
    const hasOwn = namesakes.some(({ labels }) => user.maySilence(matchersFor(labels)));
    const offersSilence = hasOwn && !isNarrow && namesakes.length > 1;
    const actions = offersSilence ? [h("a", { class: "button", href }, "Silence these")] : [];
    return [
      heading({
        name,
        severity: namesakes[0].labels.severity ?? "",
        count: namesakes.length,
        common,
        ofGroup,
        actions,
      }),
      ...namesakes.map((alert) => item(alert, common, stateOf(alert))),
    ];
  });
}

/**
 * How many alerts of a group have each alertname.
 *
 * @param {string} id
 * @param {import("./narrowing.js").AlertSelection} selection
 * @returns {Promise<Map<string, number>>}
 */
async function namesOf(id, selection) {
  const { labels } = await api.labels({ ...selection, group: id, name: "alertname", limit: 100 });
  return new Map(labels.map(({ value, alerts }) => [value, alerts]));
}

/**
 * @param {Alert[]} alerts
 * @returns {Common}
 */
function commonOf(alerts) {
  return {
    labels: shared(alerts.map((alert) => alert.labels)),
    annotations: shared(alerts.map((alert) => alert.annotations)),
  };
}

/**
 * The heading for the alerts of a name.
 *
 * @param {object} facts
 * @param {string} facts.name
 * @param {string} facts.severity of the worst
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
        h("h3", {}, badge(severity), " ", breakable(name || "Without a name"), " ", h("small", {}, alertCount(count))),
        texts(annotations),
        labelList(labels, ["alertname", "severity"]),
        links.length > 0 && h("p", { class: "actions" }, links),
      ),
  };
}

/**
 * @param {Alert} alert
 * @param {Common} common what is shown already
 * @param {State} state
 * @param {boolean} [isAlone] whether it stands outside of the list, and with its links
 */
function item(alert, common, state, isAlone = false) {
  const ownLabels = besides(alert.labels, common.labels);
  const annotations = besides(alert.annotations, common.annotations);
  const matchers = matchersFor(alert.labels);
  const start = new Date(alert.startsAt);
  const source = webAddress(alert.generatorURL);
  return {
    key: alert.fingerprint,
    ...{ ownLabels, annotations, state, startsAt: alert.startsAt, source },
    make: () =>
      h(
        isAlone ? "div" : "li",
        { class: alert.status.state },
        labelList(ownLabels, []),
        texts(annotations),
        h(
          "span",
          { class: "facts" },
          h("time", { datetime: alert.startsAt, title: utc(start) }, `since ${formatTime(start)}`),
          state !== "active" && ` · ${state}`,
          source && [" · ", link(source, "Graph")],
          user.maySilence(matchers) && [" · ", h("a", { href: newSilenceAddress(matchers) }, "Silence this one")],
        ),
        isAlone && h("span", { class: "actions" }, linksIn(annotations)),
      ),
  };
}

/**
 * The summary, and below it the other texts that are no links.
 *
 * @param {Texts} annotations
 */
function texts(annotations) {
  const summary = summaryOf(annotations);
  const otherTexts = Object.values(annotations).filter((text) => text && text !== summary && !webAddress(text.trim()));
  return [summary && texted("span", "text", summary), ...otherTexts.map((text) => texted("span", "text facts", text))];
}
