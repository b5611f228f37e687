/**
 * The state of the cluster: its nodes, its receivers and its configuration.
 */

import * as api from "../common/api.js";
import { clusterOf, findingsOf } from "./cluster.js";
import { h, show } from "../common/dom.js";
import { listed, shownName } from "../frame/frame.js";
import { routeFinder } from "./route_finder.js";
import { showUnasked } from "../common/sentences.js";
import { formatTime } from "../common/times.js";

/** A refresh asks all nodes, so a storm of alerts causes one only this often. */
const PAUSE_MS = 1_500;

/** @param {HTMLElement} container */
export async function open(container) {
  const findings = h("div");
  const cluster = h("section", { class: "cluster" });
  const receivers = h("tbody");
  const gaps = h("div");
  const about = h("dl");
  const routing = routeFinder();
  const config = h("pre", { class: "config", tabindex: 0 });
  const configNote = h("p", { class: "facts", hidden: true });
  /** The name of the node whose configuration is shown. */
  let configOf = "";
  let askedMs = 0;
  container.append(
    h("h1", {}, "Status"),
    findings,
    cluster,
    routing.element,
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
    h("h2", {}, "Software"),
    about,
    h("h2", {}, "Configuration"),
    configNote,
    config,
  );
  await refresh();
  return {
    title: "Status",
    refresh(/** @type {string} */ topic) {
      const isDue = topic === "alerts" ? performance.now() - askedMs >= PAUSE_MS : topic !== "silences";
      return isDue ? refresh() : undefined;
    },
  };

  async function refresh() {
    askedMs = performance.now();
    const [status, allReceivers, { time: _, ...health }] = await Promise.all([
      api.status(),
      api.receivers(),
      api.healthCheck(),
      routing.refresh(),
    ]);
    show(findings, [health], () => "findings", findingsOf);
    show(cluster, [health], () => "cluster", clusterOf);
    const hasOthers = status.cluster.peers?.length > 1 || allReceivers[0]?.unasked;
    const rows = allReceivers.flatMap(({ name, integrations }) =>
      (integrations.length > 0 ? integrations : [{}]).map((/** @type {any} */ integration) => ({
        receiver: name,
        ...integration,
        node: hasOthers && integration.node,
      })),
    );
    showUnasked(gaps, allReceivers[0]?.unasked ?? []);
    show(
      receivers,
      rows,
      (integration) => `${integration.receiver}/${integration.name}/${integration.index}`,
      integrationRow,
    );
    show(
      about,
      Object.entries(softwareOf(status, health)).filter(([, value]) => value),
      ([name]) => name,
      ([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value)),
    );
    showConfig(status, health);
  }

  /**
   * Where the configurations differ, the view stays with that of one node, whichever answers.
   *
   * @param {any} status
   * @param {import("../common/api.js").HealthCheckResult} health
   */
  function showConfig(status, { members, problems }) {
    const areAlike = !problems.some(({ kind }) => kind === "configuration");
    if (areAlike || !members.some(({ name }) => name === configOf)) {
      configOf = status.cluster.name;
    }
    const member = members.find(({ name }) => name === configOf);
    configNote.hidden = areAlike;
    configNote.textContent = `The configurations differ. This is that of ${member ? shownName(member) : configOf}.`;
    const { original, extra } = status.config;
    const text = extra ? `${original}---\n# amfast.yml\n${extra}` : original;
    if (configOf === status.cluster.name && config.textContent !== text) {
      config.textContent = text;
    }
  }
}

/**
 * Of a cluster, only what all its nodes would say alike.
 *
 * @param {any} status
 * @param {import("../common/api.js").HealthCheckResult} health
 * @returns {Record<string, string>}
 */
function softwareOf({ versionInfo, uptime }, { members, absent }) {
  if (members.length + absent.length === 1) {
    return {
      Version: versionInfo.version,
      Running: `since ${formatTime(new Date(uptime))}`,
      Built: [versionInfo.revision.slice(0, 9), versionInfo.buildDate].filter(Boolean).join(", "),
    };
  }
  const versions = [...new Set(members.flatMap(({ report }) => report?.version ?? []))];
  const nodesWith = (/** @type {string} */ version) => members.filter(({ report }) => report?.version === version);
  return {
    Version: versions.map((version) => `${version} on ${listed(nodesWith(version).map(shownName))}`).join("; "),
  };
}

/** @param {any} integration */
function integrationRow(integration) {
  return h(
    "tr",
    {},
    h("th", { scope: "row" }, integration.receiver),
    h("td", {}, integration.name && `${integration.name}[${integration.index}]`),
    h("td", {}, integration.name ? lastResult(integration) : "notifies nobody, as it has no integrations"),
  );
}

/** @param {any} integration */
function lastResult({
  lastNotifyAttempt,
  lastNotifyAttemptDuration,
  fromLog,
  lastNotifyAttemptError,
  nextNotifyAttempt,
  node,
  throttled,
}) {
  if (!lastNotifyAttempt || lastNotifyAttempt.startsWith("0001")) {
    return "no attempt is known";
  }
  const at = formatTime(new Date(lastNotifyAttempt)) + (node ? ` on ${node}` : "");
  if (!lastNotifyAttemptError && !lastNotifyAttemptDuration && !fromLog) {
    return `attempted at ${at}, without an answer so far`;
  }
  if (!lastNotifyAttemptError) {
    return `delivered at ${at}`;
  }
  return [
    `${throttled ? "queued by a rate limit" : "failed"} at ${at}: `,
    h("span", { class: throttled ? "facts" : "problem" }, lastNotifyAttemptError),
    nextNotifyAttempt && `, next attempt by ${formatTime(new Date(nextNotifyAttempt))}`,
  ];
}
