/**
 * What stands above every view: the installation, the user, whether the web UI is up to date, and whether alerting
 * works.
 */

import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { cluster, listen, ROOT, watch } from "./live.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/api.js").HealthCheckResult} HealthCheckResult */

/** A node that was given no name makes one like this at each start. */
const RANDOM_NAME = /^[0-9A-Z]{26}$/;
/** A sentence names so many nodes or receivers. */
const NAMED = 3;
/** With problems of these kinds, a change at one node may not reach another. */
const SPLITTING = ["lost", "members", "noAnswer", "sharing", "alerts"];

const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));

const titles = { view: "Alerts", installation: "", count: "" };

/** @param {string} [view] the title of the view, if it has changed */
export function showTitle(view = titles.view) {
  titles.view = view;
  const warning = document.body.classList.contains("stale") && "Out of date";
  document.title = [warning, warning ? view : titles.count + view, titles.installation].filter(Boolean).join(" · ");
}

/** @param {string} count what stands before the title of every view while the web UI is up to date */
export function showCount(count) {
  titles.count = count;
  showTitle();
}

/** Begin to keep the frame and the views up to date. */
export function start() {
  byId("installation").textContent = ROOT.replace(/^\w+:\/\/|\/$/g, "");
  watch((topic) => (topic === "cluster" || topic === "all") && Promise.all([checkHealth(), user.learn()]));
  listen(showFreshness);
  byId("name").onclick = async () => (await import("../common/acknowledging.js")).askName("Change the name");
  addEventListener("storage", showTypedName);
  user.firstAnswer.then(showTypedName);
}

export function showUser() {
  const words = user.name() ? `Signed in as ${user.name()}` : "Not signed in";
  const needsSignIn = !user.name() && !user.may("silence");
  const content = needsSignIn ? h("button", { id: "sign-in", onclick: signIn }, "Sign in") : words;
  byId("user").replaceChildren(...(user.hasRules() ? [h("span", {}, content)] : []));
  if (user.signOutUrl()) {
    byId("user").append(h("a", { href: user.signOutUrl() }, "Sign out"));
  }
  byId("user").title = words;
  showTypedName();
}

/** The name is asked for only once, so this is the way to mend a slip. It does not count for one who is signed in. */
function showTypedName() {
  byId("name").textContent = user.typedName();
  byId("name").hidden = user.author() !== "" || user.typedName() === "";
}

/** Where anybody may read, nothing else makes the browser ask for a password. */
async function signIn() {
  const [{ notice }] = await Promise.all([import("../common/notices.js"), api.askForPassword()]);
  await user.learn();
  if (!user.name()) {
    notice("You are not signed in. If you use single sign-on, open this page at the address of its proxy.");
  }
}

/** @param {import("./live.js").Freshness} freshness */
function showFreshness({ state, sinceMs, failure }) {
  const words = { live: "Live", updating: "Updating…", stale: "Out of date" }[state];
  if (byId("freshness").textContent !== words) {
    byId("freshness").textContent = words;
    byId("freshness").className = state;
    document.body.classList.toggle("stale", state === "stale");
    showTitle();
  }
  byId("user").hidden = Boolean(failure?.needsLogin);
  const cause = failure instanceof api.Failed ? failure.message : "The answer of the server cannot be shown.";
  const reason = failure ? cause : "The server does not answer.";
  show(
    byId("outdated"),
    state === "stale" ? [[reason, formatTime(new Date(sinceMs))]] : [],
    () => "outdated",
    ([why, since]) =>
      h(
        "p",
        { class: "strip" },
        h("span", {}, h("strong", {}, why), ` This page is from ${since}. Alerts may have fired since.`),
        failure?.needsLogin && h("button", { onclick: signInAgain }, "Sign in again"),
      ),
  );
}

/** Loading the page again would lose what is typed in a form. This tab takes the new login from another one. */
function signInAgain() {
  const hasOpenedTab = document.querySelector("form.silence") && window.open(location.pathname);
  if (!hasOpenedTab) {
    location.reload();
  }
}

/** @type {Promise<void> | undefined} */
let checking;

/** A frozen node makes each check take seconds. Several at once would use up the browser's six connections. */
function checkHealth() {
  checking ??= showHealth().finally(() => {
    checking = undefined;
  });
  return checking;
}

async function showHealth() {
  try {
    const health = await api.healthCheck();
    cluster.hasSeveralNodes ||= health.members.length + health.absent.length > 1;
    cluster.isSplit = health.problems.some(({ kind }) => SPLITTING.includes(kind));
    if (health.title) {
      byId("installation").textContent = titles.installation = health.title;
      showTitle();
    }
    byId("node").textContent = cluster.hasSeveralNodes ? nodeCount(health) : "";
    byId("node").title = listed(health.members.map(shownName));
    const isStarting = health.unknown.filter(({ kind }) => kind === "settling").length === health.members.length;
    if (health.problems.length > 0) {
      showTrouble("Alerting has a problem.", headlines(health).join(" "), true);
    } else if (health.warnings?.some(({ kind }) => kind === "backlog")) {
      showTrouble("Notifications are queued.", "They wait for their turn.");
    } else {
      showTrouble(isStarting ? "Alerting has just started." : "", "It may not have all alerts and silences yet.");
    }
  } catch (error) {
    if (!(error instanceof api.Unreached)) {
      showTrouble("Whether alerting works is not known.", error instanceof api.Failed ? error.message : "");
    }
  }
}

/**
 * @param {string} lead empty if all is well
 * @param {string} text
 */
function showTrouble(lead, text, isGrave = false) {
  show(
    byId("trouble"),
    lead ? [[lead, text]] : [],
    () => "trouble",
    () =>
      h(
        "p",
        { class: isGrave ? "strip" : "strip mild" },
        h("span", {}, h("strong", {}, lead), " ", text, " ", h("a", { href: "#/status" }, "Details")),
      ),
  );
}

/**
 * A short sentence for each kind of problem, the gravest first.
 *
 * @param {HealthCheckResult} health
 */
function headlines(health) {
  const nodes = new Map(health.members.map((member) => [member.name, shownName(member) || "the server"]));
  const failing = health.members.flatMap(({ report }) => report?.failingIntegrations ?? []);
  const lost = health.absent.filter(({ missing }) => missing).map(shownName);
  /** @type {Record<string, (where: string) => string>} */
  const sentences = {
    receiver: () => `Notifications to ${listed(failing.map(({ receiver }) => `"${receiver}"`))} fail.`,
    backlog: () => "Notifications wait for their turn.",
    lost: () => `The cluster has lost ${listed(lost)}.`,
    noAnswer: (where) => `There is no answer from ${where}.`,
    members: () => "The nodes do not all see each other.",
    reload: (where) => `A reload has failed on ${where}.`,
    configuration: () => "The nodes have different configurations.",
    disk: (where) => `Writing to the disk fails on ${where}.`,
    version: () => "The nodes run different versions.",
  };
  const ofKnownKinds = Object.entries(sentences).flatMap(([kind, sentence]) => {
    const problems = health.problems.filter((problem) => problem.kind === kind);
    const names = problems.flatMap(({ members }) => members).map((name) => nodes.get(name) ?? name);
    return problems.length > 0 ? sentence(listed(names)) : [];
  });
  return [...ofKnownKinds, ...health.problems.filter(({ kind }) => !(kind in sentences)).map(({ text }) => `${text}.`)];
}

/**
 * "3 nodes", or "2 of 3 nodes".
 *
 * @param {HealthCheckResult} health
 */
export function nodeCount({ members, absent }) {
  const expected = members.length + absent.filter(({ missing }) => missing).length;
  return `${expected > members.length ? `${members.length} of ` : ""}${expected} ${expected === 1 ? "node" : "nodes"}`;
}

/** @param {string[]} names */
export function listed(names) {
  let shownNames = [...new Set(names)];
  if (shownNames.length > NAMED + 1) {
    shownNames = [...shownNames.slice(0, NAMED), `${shownNames.length - NAMED} others`];
  }
  return shownNames.length > 1 ? `${shownNames.slice(0, -1).join(", ")} and ${shownNames.at(-1)}` : shownNames.join();
}

/**
 * The name of a node as the history has it: its address if nobody has named it.
 *
 * @param {{ name: string, address: string }} node
 */
export function shownName({ name, address }) {
  return !name || RANDOM_NAME.test(name) ? address : name;
}
