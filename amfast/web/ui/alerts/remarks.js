/**
 * Says what the rows of a list do not: whose alerts they are, what is left out, and why there are none.
 */

import { alertsAddress, STATES } from "../common/address.js";
import { h, show } from "../common/dom.js";
import { alertCount, kindOf, MEANINGS, LOCATION_LABELS, sumOf, withCommas } from "../common/labels.js";
import { writeMatcher } from "../common/matchers.js";
import * as user from "../common/user.js";
import { inStates } from "./list_filters.js";
import { hiddenLabels } from "./row_labels.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").Summary["total"]} Total */
/** @typedef {{ kind: string, text: string, href?: string }} Remark */
/**
 * @typedef {object} Listing
 * @property {import("./teams.js").TeamSummary} summary
 * @property {Address} address with the words that are typed
 * @property {import("../common/api.js").State[]} states that are listed
 * @property {import("../common/api.js").Group[]} groups that have a row
 * @property {import("../common/api.js").Texts} usual the labels that the rows leave out because nearly all have them
 * @property {import("./search_terms.js").Meaning} [meaning]
 * @property {boolean} [areHeartbeats] whether the filter matches nothing else
 * @property {boolean} isCut whether there are more groups than a list can have
 */

/** @param {() => void} repaint called when the person has hidden a label or brought one back */
export function remarksOn(repaint) {
  const context = h("span");
  const labels = h("button", { hidden: true });
  const emptyNote = h("p", { class: "none", hidden: true });
  const lines = h("div", { class: "remarks" });
  const doubt = h("p", { class: "doubt" });
  const ended = h("section", { class: "ended-alerts", hidden: true });
  /** @type {ReturnType<typeof import("./ended_alerts.js").endedAlerts> | undefined} */
  let showEnded;
  let turn = 0;
  return {
    context: h("p", { class: "context" }, context, labels),
    element: h("div", {}, emptyNote, lines, doubt, ended),
    update,
  };

  /** @param {Listing} listing */
  function update(listing) {
    const { summary, address, groups, usual } = listing;
    showRemarks(context, "span", [
      ...onTeams(listing),
      ...onHeartbeats(listing),
      ...onFolds(listing),
      ...onLabels(listing),
    ]);
    showRemarks(lines, "p", explanations(listing));
    const hidden = hiddenLabels().length;
    labels.hidden = groups.length === 0;
    labels.textContent = hidden > 0 ? `Labels (${hidden} hidden)` : "Labels";
    labels.onclick = async () => (await import("./label_choice.js")).chooseLabels(groups, usual, repaint);
    emptyNote.hidden = groups.length > 0;
    emptyNote.replaceChildren(...(emptyNote.hidden ? [] : whyEmpty(listing)));
    const current = ++turn;
    const search = searchWithoutMatch(listing);
    if (search) {
      import("./ended_alerts.js").then(
        ({ endedAlerts }) => {
          showEnded ??= endedAlerts(ended);
          if (current === turn) {
            showEnded(search);
          }
        },
        () => {}, // The header says that the node does not answer.
      );
    } else {
      showEnded?.(undefined);
    }
    if (sumOf((summary.ofAll ?? summary.total).alerts) > 0) {
      doubt.replaceChildren();
      return;
    }
    import("./empty_list.js")
      .then(({ doubts }) => doubts(isFiltered(address), allAlerts()))
      .catch(() => [])
      .then((words) => {
        if (current === turn) {
          doubt.replaceChildren(h("span", {}, words));
        }
      });
  }
}

/**
 * @param {Element} container
 * @param {"p" | "span"} name of the element for a remark that is no link
 * @param {Remark[]} remarks
 */
function showRemarks(container, name, remarks) {
  show(
    container,
    remarks,
    ({ text }) => text,
    ({ kind, text, href }) => h(href ? "a" : name, { class: kind, href, role: kind === "problem" && "alert" }, text),
  );
}

/** @param {Address} address */
function isFiltered({ matchers, words, terms, receiver }) {
  return matchers.length + words.length + terms.length > 0 || receiver !== "";
}

/**
 * What a person has searched for, if no firing alert matches it.
 *
 * @param {Listing} listing
 */
function searchWithoutMatch({ summary, meaning, address }) {
  const { matchers, words, wall } = address;
  const receiver = meaning?.receiver || address.receiver;
  const isSearch = !wall && (matchers.length + words.length > 0 || receiver !== "");
  return isSearch && sumOf(summary.total.alerts) === 0 ? { matchers, words, receiver } : undefined;
}

/** The address of the alerts of all teams. */
function allAlerts() {
  return alertsAddress(user.teams().length > 0 ? { scopes: [] } : {});
}

/**
 * @param {Listing} listing
 * @returns {Remark[]}
 */
function onTeams({ summary: { total, ofAll }, address, states }) {
  if (!ofAll) {
    const href = alertsAddress({ ...address, scopes: user.teams() });
    if (user.teams().length === 0) {
      return [];
    }
    return [
      { kind: "whose", text: "All teams" },
      { kind: "own", text: "Only yours", href },
    ];
  }
  const listed = (/** @type {Total} */ { alerts }) => states.reduce((sum, state) => sum + (alerts[state] ?? 0), 0);
  const critical = (/** @type {Total} */ { severities }) =>
    severities
      .filter((entry) => kindOf(entry.severity) === "critical" && states.includes("active"))
      .reduce((sum, entry) => sum + entry.alerts.active, 0);
  const [otherCount, criticalCount] = [listed, critical].map((count) => Math.max(count(ofAll) - count(total), 0));
  const criticalNote = criticalCount ? `, ${withCommas(criticalCount)} critical` : "";
  const text = `${withCommas(otherCount)} ${otherCount === 1 ? "other" : "others"}${criticalNote}`;
  return [
    {
      kind: "whose",
      text: `${user.areTeams(address.scopes) ? "Your alerts:" : "Only"} ${user.writeScopes(address.scopes)}`,
    },
    { kind: "others", text, href: alertsAddress({ ...address, scopes: [] }) },
  ];
}

/** @param {Listing} listing */
function onHeartbeats({ summary, address: { matchers, receiver } }) {
  const { heartbeats = 0 } = summary.ofAll ?? summary.total;
  const text = `${withCommas(heartbeats)} ${heartbeats === 1 ? "heartbeat" : "heartbeats"}`;
  if (heartbeats > 0) {
    return [{ kind: "heartbeats", text, href: alertsAddress({ matchers, receiver, heartbeats: true }) }];
  }
  return [];
}

/** @param {Listing} listing */
function onFolds({ groups, address }) {
  const href = alertsAddress({ ...address, unfolded: true });
  return groups.some(({ fold }) => fold) && !address.wall ? [{ kind: "unfolding", text: "Unfold all", href }] : [];
}

/** @param {Listing} listing */
function onLabels({ usual, groups, address, summary }) {
  const chosen = [...address.matchers, ...(summary.scope ?? [])].flatMap(({ name, op }) => (op === "=" ? name : []));
  const names = Object.keys(usual).filter((name) => ![...chosen, ...hiddenLabels()].includes(name));
  // A phone cuts the line short, and a host that all rows have is worth knowing.
  names.sort((first, second) => Number(LOCATION_LABELS.includes(second)) - Number(LOCATION_LABELS.includes(first)));
  const isAll = groups.every(({ commonLabels }) => names.every((name) => commonLabels[name] === usual[name]));
  const text = `${isAll ? "Shared:" : "Mostly"} ${names.map((name) => `${name}=${usual[name]}`).join(", ")}`;
  return names.length > 0 ? [{ kind: "usual", text }] : [];
}

/** @param {Listing} listing */
function explanations({ summary: { total }, states, groups, meaning, areHeartbeats, isCut }) {
  const [state] = states;
  const texts = [
    states.length === 1 && state !== "active" && `These alerts fire and are ${state}: ${MEANINGS[state]}.`,
    areHeartbeats && "Only heartbeats match this. They always fire, and are no problems.",
    ...(meaning?.remarks ?? []),
    total.unprocessed &&
      `For ${alertCount(total.unprocessed)} the cluster is still checking silences and inhibitions. They count as active.`,
    total.omitted &&
      `The node is short of memory, so rows may be missing for ${alertCount(total.omitted)}. The numbers of alerts include them, and those of groups do not. Search to find them.`,
    total.isCut && "The node is short of memory, so it lists fewer groups.",
    isCut && `These are the first ${withCommas(groups.length)} groups. Search to find the others.`,
  ];
  return [
    ...(meaning?.problems ?? []).map((text) => ({ kind: "problem", text: `${text} The list is shown without it.` })),
    ...texts.filter((text) => typeof text === "string").map((text) => ({ kind: "facts", text })),
  ];
}

/** @param {Listing} listing */
function whyEmpty({ summary: { total, ofAll }, address, states }) {
  const link = (/** @type {Address} */ wider) => h("a", { href: alertsAddress(inStates(wider, STATES)) }, "Show them");
  if (sumOf(total.alerts) > 0) {
    const hidden = STATES.filter((state) => !states.includes(state) && total.alerts[state]);
    const counts = hidden.map((state) => `${withCommas(total.alerts[state] ?? 0)} ${state}`).join(", ");
    return [`Alerts are firing, but are not listed: ${counts}. `, link(address)];
  }
  if (ofAll && sumOf(ofAll.alerts) > 0) {
    const verb = isFiltered(address) ? "matches this" : "is firing";
    const text = `Nothing with ${user.writeScopes(address.scopes)} ${verb}, but others have alerts. `;
    return [text, link({ ...address, scopes: [] })];
  }
  return [isFiltered(address) ? "No firing alert matches this." : "No alerts are firing."];
}

/** @param {Address} address */
export function unreadNote({ unread, matchers }) {
  if (!unread) {
    return [];
  }
  const consequence =
    matchers.length > 0 ? `These alerts have ${matchers.map(writeMatcher).join(", ")}.` : "So nothing is shown.";
  const words = [`This part of the link cannot be read: ${unread}`, h("br"), consequence, " "];
  return [h("p", { class: "problem", role: "alert" }, words, h("a", { href: allAlerts() }, "Show all alerts"))];
}
