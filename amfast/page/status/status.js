/**
 * The state of this node: its cluster, its receivers and its configuration.
 */

import * as api from "../common/api.js";
import { clusterOf, findingsOf } from "./cluster.js";
import { completing } from "../common/completion.js";
import { h, show } from "../common/dom.js";
import { readMatchers } from "../common/matchers.js";
import { showUnasked } from "../history/notifications.js";
import { formatTime } from "../common/times.js";

/** @param {HTMLElement} place */
export async function open(place) {
  const findings = h("div");
  const cluster = h("section", { class: "cluster" });
  const receivers = h("tbody");
  const gaps = h("div");
  const about = h("dl");
  const labels = h("input", {
    type: "text",
    placeholder: "severity=critical, team=db",
    "aria-label": "Labels of an alert",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  const tree = h("div", { class: "routes" });
  const config = h("pre", { class: "config", tabindex: 0 });
  place.append(
    h("h1", {}, "Status"),
    findings,
    cluster,
    h("h2", {}, "Who gets this alert?"),
    h("form", { class: "search", onsubmit: find }, completing(labels), h("button", {}, "Find")),
    tree,
    h("h2", {}, "Receivers"),
    h(
      "table",
      {},
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          ["Receiver", "Integration", "Last notification"].map((name) => h("th", { scope: "col" }, name)),
        ),
      ),
      receivers,
    ),
    gaps,
    h("h2", {}, "Node"),
    about,
    h("h2", {}, "Configuration"),
    config,
  );
  await refresh();
  return { title: "Status", refresh: (/** @type {string} */ what) => what !== "silences" && refresh() };

  /** @param {Event} event */
  async function find(event) {
    event.preventDefault();
    const { matchers, unread, advice } = readMatchers(labels.value);
    try {
      const root = await api.routes(matchers);
      tree.replaceChildren(
        unread ? h("p", { class: "problem" }, `This cannot be read: ${unread}\n${advice}`) : "",
        h("ul", {}, branch(root)),
      );
    } catch (error) {
      tree.replaceChildren(h("p", { class: "problem" }, error instanceof Error ? error.message : ""));
    }
  }

  async function refresh() {
    const [status, all, { time: _, ...health }] = await Promise.all([api.status(), api.receivers(), api.health()]);
    show(findings, [health], () => "findings", findingsOf);
    show(cluster, [health], () => "cluster", clusterOf);
    const hasOthers = status.cluster.peers?.length > 1 || all[0]?.unasked;
    const rows = all.flatMap(({ name, integrations }) =>
      (integrations.length > 0 ? integrations : [{}]).map((/** @type {any} */ one) => ({
        receiver: name,
        ...one,
        node: hasOthers && one.node,
      })),
    );
    showUnasked(gaps, all[0]?.unasked ?? []);
    show(receivers, rows, (one) => `${one.receiver}/${one.name}/${one.index}`, integration);
    const began = new Date(status.uptime);
    show(
      about,
      Object.entries({
        Version: status.versionInfo.version,
        Running: `since ${formatTime(began)}`,
        Built: [status.versionInfo.revision, status.versionInfo.buildDate].filter(Boolean).join(", "),
      }).filter(([, value]) => value),
      ([name]) => name,
      ([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value)),
    );
    const { original, extra } = status.config;
    const text = extra ? `${original}---\n# amfast.yml\n${extra}` : original;
    if (config.textContent !== text) {
      config.textContent = text;
    }
  }
}

/**
 * A route and those below it. The routes that take the alert are highlighted.
 *
 * @param {import("../common/api.js").Route} route
 * @returns {Element}
 */
function branch(route) {
  const matchers = route.matchers.length > 0 ? route.matchers.join(", ") : "everything";
  const own = h(
    "span",
    { class: route.takes ? "taken" : "" },
    h("code", {}, matchers),
    " → ",
    h("strong", {}, route.receiver),
    route.takes && " gets it",
    route.continue && " (the search goes on below)",
  );
  return h("li", {}, own, route.routes.length > 0 && h("ul", {}, route.routes.map(branch)));
}

/** @param {any} one */
function integration(one) {
  return h(
    "tr",
    {},
    h("th", { scope: "row" }, one.receiver),
    h("td", {}, one.name && `${one.name}[${one.index}]`),
    h("td", {}, one.name ? lastResult(one) : "notifies nobody, as it has no integrations"),
  );
}

/** @param {any} one */
function lastResult({
  lastNotifyAttempt,
  lastNotifyAttemptDuration,
  fromLog,
  lastNotifyAttemptError,
  nextNotifyAttempt,
  node,
}) {
  if (!lastNotifyAttempt || lastNotifyAttempt.startsWith("0001")) {
    return "no attempt is known";
  }
  const at = formatTime(new Date(lastNotifyAttempt)) + (node ? ` on ${node}` : "");
  if (!lastNotifyAttemptError && !lastNotifyAttemptDuration && !fromLog) {
    return `attempted at ${at}, without an answer so far`;
  }
  return lastNotifyAttemptError
    ? [
        `failed at ${at}: `,
        h("span", { class: "problem" }, lastNotifyAttemptError),
        nextNotifyAttempt && `, next attempt at ${formatTime(new Date(nextNotifyAttempt))}`,
      ]
    : `delivered at ${at}`;
}
