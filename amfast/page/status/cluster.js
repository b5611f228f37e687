/**
 * Shows the cluster: what is wrong with it, its members and those it has lost, who shares alerts and who notifies first.
 */

import { draw, h } from "../common/dom.js";
import { listed, nodeCount, shownName } from "../frame/frame.js";
import { withTimes } from "../history/notifications.js";

/** @typedef {import("../common/api.js").Health} Health */
/** @typedef {import("../common/api.js").Member} Member */
/** @typedef {{ name: string, mark: string, kind: string, member?: Member, facts: string[] }} Place */

const [WIDTH, HEIGHT, RADIUS, DOT] = [340, 270, 98, 20];
/** A larger cluster is only listed. */
const DRAWN = 12;
const NAME_CHARS = 20;
const ABSENT = /** @type {Record<string, string>} */ ({
  lost: "Lost since",
  left: "Left at",
  unreachable: "Cannot be joined since",
});

/** @param {Health} health */
export function findingsOf(health) {
  const { problems, unknown, warnings = [] } = health;
  const nodes = [...health.members, ...health.absent].filter(({ name }) => name);
  const lines = (/** @type {import("../common/api.js").Finding[]} */ all, /** @type {string} */ kind) =>
    all.map(({ text }) => {
      const named = nodes
        .filter((node) => shownName(node) !== node.name)
        .reduce((so, { name, address }) => so.replaceAll(`${name} (${address})`, name).replaceAll(name, address), text);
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

/** @param {Health} health */
export function clusterOf(health) {
  if (health.name === "") {
    return h("p", {}, "There is one node: clustering is off.");
  }
  /** @type {Place[]} */
  const places = [
    ...health.members.map((member) => placeOf(member, health)),
    ...health.absent.map((one) => ({
      name: shownName(one),
      mark: "×",
      kind: one.missing ? "lost" : "left",
      facts: [`${ABSENT[one.state] ?? one.state} ${one.since}.`],
    })),
  ];
  return h(
    "div",
    {},
    h("h2", {}, nodeCount(health)),
    h(
      "div",
      { class: "picture" },
      places.length > 1 && places.length <= DRAWN && drawing(places),
      h(
        "ol",
        {},
        places.map(({ name, mark, kind, facts }) =>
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
 * @param {Health} health
 * @returns {Place}
 */
function placeOf(member, { members, problems }) {
  const { report, position } = member;
  const others = members.filter((one) => one !== member);
  const from = others.filter((one) => gets(member, one)).map(shownName);
  const wait = report ? `${report.peerWaitSeconds} s` : "its peer wait";
  const facts = [
    position === 0 ? "Notifies first." : `Notifies after ${wait}, if no node before it has.`,
    report ? "" : member.answer === "noAnswer" ? "Does not answer." : "Cannot say how it is.",
    from.length > 0 ? `Gets alerts from ${listed(from)}.` : "",
    ...others.map((one) => {
      const why = report?.notSharingWith[one.name];
      return typeof why === "string"
        ? `Gets no alerts from ${shownName(one)}: ${why.replace("this node", shownName(member))}.`
        : "";
    }),
  ];
  const isFailing = problems.some((one) => one.members.length === 1 && one.members[0] === member.name);
  const kind = isFailing ? "failing" : report ? "working" : "unknown";
  return { name: shownName(member), mark: `${position + 1}`, kind, member, facts };
}

/**
 * Whether a member is known to get alerts from another one.
 *
 * @param {Member} member
 * @param {Member} other
 */
function gets({ report }, other) {
  return report !== null && !Object.hasOwn(report.notSharingWith, other.name);
}

/**
 * The nodes in a circle, numbered in the order in which they notify.
 *
 * @param {Place[]} places
 */
function drawing(places) {
  const points = places.map((place, at) => {
    const angle = (2 * Math.PI * at) / places.length - Math.PI / 2;
    return { ...place, x: WIDTH / 2 + RADIUS * Math.cos(angle), y: HEIGHT / 2 + 6 + RADIUS * Math.sin(angle) };
  });
  const lines = points.flatMap(({ member: one, x, y }, at) =>
    points.slice(at + 1).map(({ member: other, x: x2, y: y2 }) => {
      // Of a member without a report, only what the other one says is known.
      const shares =
        one &&
        other &&
        (one.report || other.report) &&
        [
          [one, other],
          [other, one],
        ].every(([to, from]) => !to.report || gets(to, from));
      return one && other && draw("line", { x1: x, y1: y, x2, y2, class: shares ? "shared" : "apart" });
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
