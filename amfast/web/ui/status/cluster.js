/**
 * Shows the cluster: what is wrong with it, its members and those it has lost, who shares alerts and who notifies
 * first.
 */

import { draw, h } from "../common/dom.js";
import { listed, nodeCount, shownName } from "../frame/frame.js";
import { withTimes } from "../common/sentences.js";

/** @typedef {import("../common/api.js").HealthCheckResult} HealthCheckResult */
/** @typedef {import("../common/api.js").Member} Member */
/** @typedef {{ name: string, mark: string, kind: string, member?: Member, facts: string[] }} ShownNode */

const [WIDTH, HEIGHT, RADIUS, DOT] = [340, 270, 98, 20];
/** A larger cluster is only listed. */
const DRAWN = 12;
const NAME_CHARS = 20;
const ABSENT = /** @type {Record<string, string>} */ ({
  lost: "Lost since",
  left: "Left at",
  unreachable: "Cannot be joined since",
});

/** @param {HealthCheckResult} health */
export function findingsOf(health) {
  const { problems, unknown, warnings = [] } = health;
  const nodes = [...health.members, ...health.absent].filter(({ name }) => name);
  const lines = (/** @type {import("../common/api.js").Finding[]} */ findings, /** @type {string} */ kind) =>
    findings.map(({ kind: subject, text }) => {
      if (subject === "silence") {
        return h("li", { class: kind }, withSilenceLinked(text));
      }
      const named = nodes
        .filter((node) => shownName(node) !== node.name)
        .reduce(
          (sentence, { name, address }) => sentence.replaceAll(`${name} (${address})`, name).replaceAll(name, address),
          text,
        );
      return h("li", { class: kind }, withTimes(named.replace(/^the /, "The ")));
    });
  const isWell = problems.length + unknown.length === 0;
  return h(
    "ul",
    { class: "findings" },
    lines(problems, "wrong"),
    lines(unknown, "unknown"),
    lines(warnings, "warned"),
    isWell && h("li", { class: "well" }, "No node reports a problem."),
  );
}

/**
 * The sentence quotes matchers that anybody may have written, so nothing else in it becomes a link or a time.
 *
 * @param {string} text
 */
function withSilenceLinked(text) {
  const [, id, rest] = /^the silence ([\w-]+)( .*)$/s.exec(text) ?? [];
  return id ? ["The silence ", h("a", { href: `#/silences/${id}` }, id), rest] : text;
}

/** @param {HealthCheckResult} health */
export function clusterOf(health) {
  if (health.name === "") {
    return h("p", {}, "There is one node: clustering is off.");
  }
  /** @type {ShownNode[]} */
  const shownNodes = [
    ...health.members.map((member) => describeMember(member, health)),
    ...health.absent.map((node) => ({
      name: shownName(node),
      mark: "×",
      kind: node.missing ? "lost" : "left",
      facts: [`${ABSENT[node.state] ?? node.state} ${node.since}.`],
    })),
  ];
  return h(
    "div",
    {},
    h("h2", {}, nodeCount(health)),
    h(
      "div",
      { class: "picture" },
      shownNodes.length > 1 && shownNodes.length <= DRAWN && drawing(shownNodes),
      h(
        "ol",
        {},
        shownNodes.map(({ name, mark, kind, facts }) =>
          h(
            "li",
            { class: kind },
            h("span", { class: "mark", "aria-hidden": "true" }, mark),
            h("strong", {}, name),
            h("span", { class: "facts" }, withTimes(facts.join(" "))),
          ),
        ),
      ),
    ),
  );
}

/**
 * @param {Member} member
 * @param {HealthCheckResult} health
 * @returns {ShownNode}
 */
function describeMember(member, { members, problems }) {
  const { report, position } = member;
  const peers = members.filter((peer) => peer !== member);
  const from = peers.filter((peer) => getsAlertsFrom(member, peer)).map(shownName);
  const wait = report ? `${report.peerWaitSeconds} s` : "its peer wait";
  const whyNoReport = member.answer === "noAnswer" ? "Does not answer." : "Cannot say how it is.";
  const facts = [
    position === 0 ? "Notifies first." : `Notifies after ${wait}, if no node before it has.`,
    report ? "" : whyNoReport,
    from.length > 0 ? `Gets alerts from ${listed(from)}.` : "",
    ...peers.map((peer) => {
      const why = report?.notSharingWith[peer.name];
      if (typeof why !== "string") {
        return "";
      }
      return `Gets no alerts from ${shownName(peer)}: ${why.replace("this node", shownName(member))}.`;
    }),
  ];
  const isFailing = problems.some((problem) => problem.members.length === 1 && problem.members[0] === member.name);
  let kind = report ? "working" : "unknown";
  if (isFailing) {
    kind = "failing";
  }
  return { name: shownName(member), mark: `${position + 1}`, kind, member, facts };
}

/**
 * Whether a member is known to get alerts from another one.
 *
 * @param {Member} member
 * @param {Member} peer
 */
function getsAlertsFrom({ report }, peer) {
  return report !== null && !Object.hasOwn(report.notSharingWith, peer.name);
}

/**
 * The nodes in a circle, numbered in the order in which they notify.
 *
 * @param {ShownNode[]} shownNodes
 */
function drawing(shownNodes) {
  const points = shownNodes.map((node, index) => {
    const angle = (2 * Math.PI * index) / shownNodes.length - Math.PI / 2;
    return { ...node, x: WIDTH / 2 + RADIUS * Math.cos(angle), y: HEIGHT / 2 + 6 + RADIUS * Math.sin(angle) };
  });
  const lines = points.flatMap(({ member: first, x, y }, index) =>
    points.slice(index + 1).map(({ member: second, x: x2, y: y2 }) => {
      // Of a member without a report, only what the other one says is known.
      const shares =
        first &&
        second &&
        (first.report || second.report) &&
        [
          [first, second],
          [second, first],
        ].every(([to, from]) => !to.report || getsAlertsFrom(to, from));
      return first && second && draw("line", { x1: x, y1: y, x2, y2, class: shares ? "shared" : "apart" });
    }),
  );
  const nodes = points.map(({ name, mark, kind, x, y }) =>
    draw(
      "g",
      { class: kind },
      draw("circle", { cx: x, cy: y, r: DOT }),
      draw("text", { x, y: y + 5, class: "number" }, mark),
      draw(
        "text",
        { x, y: y < HEIGHT / 2 ? y - DOT - 7 : y + DOT + 15, class: "called" },
        name.length > NAME_CHARS ? `…${name.slice(1 - NAME_CHARS)}` : name,
      ),
    ),
  );
  const height = Math.max(...points.map(({ y }) => y)) + DOT + 22;
  return h(
    "figure",
    {},
    draw("svg", { viewBox: `0 0 ${WIDTH} ${height}`, role: "img", "aria-label": "The cluster" }, lines, nodes),
    h("figcaption", { class: "facts" }, "Solid lines join nodes that share alerts."),
  );
}
