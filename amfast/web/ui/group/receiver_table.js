/**
 * A row for each receiver of a group: its last message, its next one, and what goes wrong. No cell stays empty, as that
 * would pass for good news.
 */

import * as api from "../common/api.js";
import { nowMs } from "../common/clock.js";
import { h, show } from "../common/dom.js";
import { alertCount } from "../common/labels.js";
import { formatTime } from "../common/times.js";
import { withTimes } from "../common/sentences.js";
import { explanationOf } from "./problem_record.js";

/** @typedef {{ text: string, note?: string, kind?: "problem" | "unknown" | "blank" }} Cell its times are the API's */
/** @typedef {{ receiver: string, integration: string, cells: Cell[] }} Row */
/** @typedef {api.ExplainedIntegration & { route: api.ExplainedGroup }} Routed an integration on one of its routes */
/** @typedef {{ integrations: api.IntegrationHealth[], doubt: string }} Health with what keeps it from being certain */

const COLUMNS = ["Last message", "Next message", "Trouble"];
/** The API says only in words that the last message may not have told this integration of this firing. */
const CAVEAT = /earlier firing|came back|changed or moved|only what had changed/;
/** @type {Cell} */
const NOT_KNOWN = { text: "Not known", kind: "unknown" };

/** The section, and a function that fills it and gives the time at which the node's answer may change. */
export function receiverTable() {
  const body = h("tbody");
  const head = h(
    "tr",
    {},
    ["Receiver", ...COLUMNS].map((name) => h("th", { scope: "col" }, name)),
  );
  const table = h("table", {}, h("thead", {}, head), body);
  const sentences = h("ul", { class: "explanation" });
  const reasons = h("details", {}, h("summary", {}, "Why"), sentences);
  const scope = h("p", { class: "facts" }, "The times are those of the worst alert. Another may be due sooner.");
  const problem = h("p", { class: "problem" });
  const section = h(
    "section",
    { class: "deliveries", hidden: true },
    h("h2", {}, "Notifications"),
    problem,
    table,
    scope,
    reasons,
  );
  return { section, load };

  /** @param {api.OpenGroup | undefined} group */
  async function load(group) {
    let changesMs = Number.NaN;
    let failure = "";
    try {
      changesMs = group ? await fill(group) : Infinity;
    } catch (error) {
      failure = `It is not known who was notified. ${/** @type {Error} */ (error).message}`;
    }
    problem.textContent = failure;
    problem.hidden = !failure;
    table.hidden = reasons.hidden = !problem.hidden;
    scope.hidden = table.hidden || (group?.worst.length ?? 0) < 2;
    section.hidden = !group;
    return changesMs;
  }

  /** @param {api.OpenGroup} group */
  async function fill(group) {
    const [explained, statuses] = await Promise.all([explanationOf(group), api.receivers().catch(() => undefined)]);
    // What is shown has to be made anew when the user switches the time zone.
    const zone = formatTime(new Date(0));
    show(
      body,
      rowsOf(group, explained.routes, statuses).map((row) => ({ ...row, zone })),
      ({ receiver, integration }) => `${receiver}/${integration}`,
      tableRow,
    );
    show(
      sentences,
      explained.sentences.map((text) => ({ text, zone })),
      ({ text }) => text,
      ({ text }) => h("li", {}, withTimes(text)),
    );
    return Math.min(...explained.routes.map(({ nextFlush }) => (nextFlush ? Date.parse(nextFlush) : Infinity)));
  }
}

/** @param {Row} row */
function tableRow({ receiver, integration, cells }) {
  return h(
    "tr",
    {},
    h("th", { scope: "row" }, receiver, " ", h("small", {}, integration)),
    cells.map(({ text, note, kind }, index) =>
      h(
        "td",
        { "data-column": COLUMNS[index] },
        h("span", { class: kind }, withTimes(text)),
        note ? [" ", h("small", {}, withTimes(note))] : [],
      ),
    ),
  );
}

/**
 * Several routes may lead to one receiver, as one for the day and one for the night do. They share its rows.
 *
 * @param {api.OpenGroup} group
 * @param {api.ExplainedGroup[]} allRoutes
 * @param {any[] | undefined} statuses of all receivers, unless the node has not given them
 * @returns {Row[]}
 */
function rowsOf(group, allRoutes, statuses) {
  const names = new Set([...group.receivers, ...allRoutes.map(({ receiver }) => receiver)].map(({ name }) => name));
  return [...names].flatMap((receiver) => {
    const routes = allRoutes.filter((route) => route.receiver.name === receiver);
    const summary = group.receivers.find(({ name }) => name === receiver);
    if (routes.length === 0) {
      return [{ receiver, integration: "", cells: [NOT_KNOWN, NOT_KNOWN, NOT_KNOWN] }];
    }
    if (routes[0].integrations.length === 0) {
      const cells = [{ text: "None" }, { text: "None" }, { text: "It has no integrations, and notifies nobody" }];
      return [{ receiver, integration: "", cells }];
    }
    const rows = routes[0].integrations.map((first, position) => {
      const integration = nameOf(first);
      const routed = routes.map((route) => ({ ...route.integrations[position], route }));
      const late = summary?.undelivered?.find((undelivered) => undelivered.integration === integration);
      const isQueued = summary?.queued?.includes(integration);
      const trouble = troubleOf(healthOf(statuses, receiver, integration), routed, late?.reason, isQueued);
      const lacking = (summary?.lacks ?? 0) + (summary?.unsent?.[integration] ?? 0);
      return { receiver, integration, cells: [lastOf(routed, lacking), nextOf(routed, trouble), trouble] };
    });
    return [...rows, ...fallbackRows(routes, summary, statuses)];
  });
}

/** @param {{ name: string, index: number }} integration */
function nameOf({ name, index }) {
  return `${name}[${index}]`;
}

/**
 * A fallback has a row once it was notified, or is about to be.
 *
 * @param {api.ExplainedGroup[]} routes to one receiver
 * @param {api.Receiver | undefined} summary of that receiver
 * @param {any[] | undefined} statuses
 * @returns {Row[]}
 */
function fallbackRows(routes, summary, statuses) {
  const due = routes.find(({ fallback }) => fallback?.dueAt)?.fallback;
  const notified = summary?.fallback;
  const receiver = notified?.name ?? due?.receiver.name;
  if (!receiver) {
    return [];
  }
  const owner = routes[0].receiver.name;
  const isAhead = Date.parse(due?.dueAt ?? "") > nowMs();
  const cells = [
    { text: notified?.notifiedAt ?? "None recorded" },
    { text: isAhead && !notified ? `By ${due?.dueAt}` : `While ${owner} fails` },
    troubleOf(healthOf(statuses, receiver), []),
  ];
  return [{ receiver, integration: `fallback of ${owner}`, cells }];
}

/**
 * @param {Routed[]} routed
 * @param {number} lacking how many alerts of the group the integration has not got
 * @returns {Cell}
 */
function lastOf(routed, lacking) {
  const doubt = routed.find(({ notKnown }) => notKnown)?.notKnown;
  const [latest] = routed
    .filter(({ lastTold }) => lastTold)
    .sort((left, right) => (right.lastTold?.at ?? "").localeCompare(left.lastTold?.at ?? ""));
  const caveat = routed.find(({ sentence }) => CAVEAT.test(sentence))?.sentence;
  if (doubt) {
    return { ...NOT_KNOWN, note: doubt };
  }
  if (!latest?.lastTold) {
    const unanswered = routed.find(({ sentence }) => sentence.startsWith("It is not known"));
    return unanswered ? { ...NOT_KNOWN, note: "an attempt may have arrived" } : { text: "None yet", note: caveat };
  }
  const { at, state, cut } = latest.lastTold;
  const notes = [
    state === "resolved" && "said “resolved”",
    cut && "was cut, and only counted some alerts",
    lacking > 0 && `${alertCount(lacking)} not sent`,
    caveat,
  ];
  return { text: at ?? "Earlier", note: notes.filter(Boolean).join("; "), kind: caveat ? "unknown" : undefined };
}

/**
 * @param {Routed[]} routed
 * @param {Cell} trouble
 * @returns {Cell}
 */
function nextOf(routed, trouble) {
  const [first] = routed
    .filter(({ nextTold }) => nextTold)
    .sort((left, right) => (left.nextTold?.at ?? "").localeCompare(right.nextTold?.at ?? ""));
  if (!first?.nextTold) {
    const horizon = routed.find(({ route }) => route.foreseenUntil)?.route.foreseenUntil;
    return horizon ? { ...NOT_KNOWN, note: `none by ${horizon}` } : { text: "None due" };
  }
  const { at, earliest, state } = first.nextTold;
  const isDue = Date.parse(at) <= nowMs();
  // The forecast takes every attempt for a success.
  const isInDoubt = trouble.kind === "problem";
  if (isInDoubt && (isDue || first.attempt)) {
    return { text: "Overdue", note: first.attempt?.next ? `next attempt by ${first.attempt.next}` : "" };
  }
  const notes = [
    state === "resolved" && "the resolution",
    first.route.minAge && !first.lastTold && !isDue && "unless acknowledged then",
    isInDoubt && "if it works then",
  ];
  const time = earliest === at ? at : `${earliest} or ${at}`;
  return { text: isDue ? "Due now" : time, note: notes.filter(Boolean).join("; ") };
}

/**
 * An integration that fails for another group will fail for this one too, which only the receivers' status tells.
 *
 * @param {any[] | undefined} statuses
 * @param {string} receiver
 * @param {string} [integration] or else all of the receiver
 * @returns {Health}
 */
function healthOf(statuses, receiver, integration) {
  const status = statuses?.find(({ name }) => name === receiver);
  if (!status) {
    return { integrations: [], doubt: "the node has not said how sending goes" };
  }
  /** @type {{ integrations: api.IntegrationHealth[], unasked?: api.Unasked[] }} */
  const { integrations, unasked = [] } = { ...status, unasked: statuses?.[0].unasked };
  const silentNodes = unasked.filter(({ retired }) => !retired).map(({ node }) => node);
  return {
    integrations: integrations.filter((health) => !integration || nameOf(health) === integration),
    doubt: silentNodes.length > 0 ? `${silentNodes.join(", ")} could not be asked` : "",
  };
}

/**
 * @param {Health} health
 * @param {Routed[]} routed
 * @param {string} [whyLate] why the summary has the group as not delivered
 * @param {boolean} [isQueued]
 * @returns {Cell}
 */
function troubleOf({ integrations, doubt }, routed, whyLate, isQueued) {
  const failing = integrations.find(({ failingSince }) => failingSince);
  const attempts = routed.flatMap(({ attempt, otherAttempts = [] }) => [
    ...(attempt ? [attempt] : []),
    ...otherAttempts,
  ]);
  const error = attempts.find((attempt) => attempt.error)?.error || whyLate;
  const warning = routed.find(({ lastTold }) => lastTold?.warning)?.lastTold?.warning;
  if (failing) {
    const note = error || failing.lastNotifyAttemptError || "no answer";
    return { text: `Failing since ${failing.failingSince}`, note, kind: "problem" };
  }
  if (error) {
    return { text: "Not delivered", note: error, kind: "problem" };
  }
  if (warning) {
    return { text: "Not all of it worked", note: warning, kind: "problem" };
  }
  if (isQueued) {
    return { text: "Queued", note: "It waits for a rate limit." };
  }
  if (attempts.length > 0) {
    return { text: "No answer yet", kind: "unknown" };
  }
  if (doubt) {
    return { ...NOT_KNOWN, note: doubt };
  }
  if (integrations.some(({ throttled }) => throttled)) {
    return { text: "Rate limit", note: "The last message was queued." };
  }
  const isTried = integrations.some(({ lastNotifyAttempt }) => lastNotifyAttempt);
  return { text: isTried ? "None seen" : "Not tried yet", kind: "blank" };
}
