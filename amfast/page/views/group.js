/**
 * One group: its summary, its links, who has silenced it, when it was notified, and its alerts.
 */

import { alertsAddress, newSilenceAddress } from "../address.js";
import * as api from "../api.js";
import { h, link, show, texted, webAddress, withLinks } from "../dom.js";
import { findGroup, LOADED } from "../finding_group.js";
import { alertList, countOf } from "../group_alerts.js";
import { alertCount, breakable, labelList, linksIn, nameOf, summaryOf, withCommas } from "../labels.js";
import { together } from "../live.js";
import { matchersFor } from "../matchers.js";
import { notificationSections } from "../notifications.js";
import { badge } from "../severity.js";
import { formatTime, short, utc } from "../times.js";

/** @typedef {import("../address.js").Address} Address */
/** @typedef {import("../api.js").OpenGroup} OpenGroup */
/** @typedef {Awaited<ReturnType<typeof factsOf>>} Facts */

const INHIBITORS = 5;

/**
 * @param {HTMLElement} place
 * @param {Address} address
 */
export async function open(place, address) {
  const found = await findGroup(address);
  if (!found) {
    const { matchers, receiver, unread } = address;
    const shown = { active: true, silenced: true, inhibited: true, muted: true };
    place.append(
      h("h1", {}, unread ? "Which group?" : "No longer firing"),
      unread && h("p", { class: "problem", role: "alert" }, `This part of the link cannot be read: ${unread}`),
      h("p", {}, h("a", { href: alertsAddress({ matchers, receiver, shown }) }, "What is firing with these labels")),
    );
    return { title: "Group" };
  }
  const { id } = found;
  const head = h("div", { class: "about" });
  const sections = notificationSections(id);
  const list = alertList(id, address.id ? address : { matchers: [], words: [] });
  const view = { title: "Group", refresh, press };
  const askSoon = together(async (isLive) => take(await api.group(id, LOADED, { isLive }), isLive));
  /** @type {Facts | undefined} */
  let facts;
  place.append(head, sections.reasons, list.section, sections.history);
  await take(found.group);
  return view;

  /** @param {string} what */
  async function refresh(what) {
    if (what === "minute") {
      paint();
    } else if (what !== "cluster") {
      await askSoon(what !== "all");
    }
  }

  /**
   * @param {OpenGroup | undefined} group
   * @param {boolean} [isLive]
   */
  async function take(group, isLive) {
    facts = group && (await factsOf(group));
    paint();
    sections.update(group);
    list.update(group, isLive).catch(() => {}); // the old ones stay
  }

  function paint() {
    if (facts) {
      view.title = nameOf(facts.group.commonLabels, facts.worst.labels);
    }
    show(
      head,
      [{ facts, ago: facts && short(Date.now() - Date.parse(facts.group.startsAt)) }],
      () => "about",
      () => (facts ? about(facts) : over()),
    );
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    if (event.key === "s" && facts) {
      location.hash = silenceAddress(facts.group);
    } else if (event.key === "/") {
      event.preventDefault();
      list.search();
    }
  }
}

/**
 * What the head of the view says of a group.
 *
 * @param {OpenGroup} group
 */
async function factsOf({ worst: alerts, silencedBy, inhibitedBy, ...group }) {
  const [silences, inhibitors] = await Promise.all([
    Promise.all(Object.keys(silencedBy).map(api.silence)),
    Promise.all(Object.keys(inhibitedBy).slice(0, INHIBITORS).map(inhibitor)),
  ]);
  const { commonLabels, commonAnnotations, oldest } = group;
  /** The worst alert stands for the group where its alerts differ. */
  const worst = {
    labels: { ...commonLabels, ...oldest.labels },
    annotations: { ...commonAnnotations, ...oldest.annotations },
    generatorURL: alerts[0]?.generatorURL ?? "",
  };
  return { group, worst, silences, silencedBy, inhibitors, inhibitedBy };
}

function over() {
  return h(
    "div",
    {},
    h("h1", {}, "No longer firing"),
    h("p", {}, "All alerts of this group are resolved. ", h("a", { href: "#/alerts" }, "What is firing now")),
  );
}

/** @param {Facts} facts */
function about({ group, worst, silences, silencedBy, inhibitors, inhibitedBy }) {
  const { commonLabels: labels, commonAnnotations: annotations } = group;
  const count = countOf(group);
  const inhibited = Object.values(inhibitedBy).reduce((sum, one) => sum + one, 0); // some of them may be silenced, too
  const oldest = new Date(group.startsAt);
  const summary = summaryOf(annotations) || summaryOf(worst.annotations);
  const others = Object.entries(annotations).filter(
    ([, value]) => value && value !== summary && !webAddress(value.trim()),
  );
  const source = webAddress(worst.generatorURL);
  return h(
    "div",
    {},
    h("p", {}, badge(worst.labels.severity ?? "")),
    h("h1", {}, breakable(nameOf(labels, worst.labels))),
    summary && texted("p", "text summary", summary),
    others.map(([name, value]) =>
      texted("p", "text", value, name === "description" ? false : h("span", { class: "name" }, `${name}: `)),
    ),
    h(
      "p",
      { class: "facts" },
      `${alertCount(count)} since `,
      h("time", { datetime: group.startsAt, title: utc(oldest) }, formatTime(oldest)),
      ` (${short(Date.now() - oldest.getTime())}) · receiver ${group.receiver.name}`,
    ),
    h(
      "p",
      { class: "actions" },
      linksIn({ ...worst.annotations, ...annotations }),
      source && link(source, "Graph", { class: "button" }),
      h(
        "a",
        { class: "button main", href: silenceAddress(group) },
        count > 1 ? `Silence ${alertCount(count)}…` : "Silence…",
      ),
    ),
    silences.map((silence) =>
      h(
        "p",
        { class: "by" },
        `${partOf(silencedBy[silence.id ?? ""], count)} `,
        h("a", { href: `#/silences/${silence.id}` }, "silenced"),
        ` by ${silence.createdBy} until ${formatTime(new Date(silence.endsAt))}: `,
        withLinks(silence.comment),
      ),
    ),
    inhibitors.length > 0 &&
      h(
        "p",
        { class: "by" },
        `${partOf(Math.max(inhibited, group.alerts.inhibited), count)} inhibited by `,
        inhibitors.flatMap(({ name, fingerprint }, place) => [
          place > 0 && ", ",
          h("a", { href: `#/alerts?filter=${encodeURIComponent(`{fingerprint="${fingerprint}"}`)}` }, name),
        ]),
        Object.keys(inhibitedBy).length > INHIBITORS && " and others",
      ),
    labelList(labels, ["alertname", "severity"]),
  );
}

/**
 * The form for a silence of the whole group.
 *
 * @param {import("../api.js").Group} group
 */
function silenceAddress({ id, labels, commonLabels }) {
  const isNamed = Object.keys(labels).length > 0;
  const { alertname } = commonLabels;
  return newSilenceAddress(matchersFor(isNamed ? { ...labels, ...(alertname && { alertname }) } : commonLabels), {
    from: id,
  });
}

/** @param {string} fingerprint of an alert that inhibits others */
async function inhibitor(fingerprint) {
  const found = await api.alerts({ words: [fingerprint] });
  return { fingerprint, name: nameOf(found.find((one) => one.fingerprint === fingerprint)?.labels ?? {}) };
}

/**
 * How many of the alerts, as the beginning of a sentence.
 *
 * @param {number} some
 * @param {number} count
 */
function partOf(some, count) {
  return some < count
    ? `${withCommas(some)} of ${withCommas(count)}`
    : count > 1
      ? `All ${withCommas(count)}`
      : "It is";
}
