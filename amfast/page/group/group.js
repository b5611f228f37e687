/**
 * One group as an incident: its summary, its links, who is on it, what each receiver has got, and its alerts.
 */

import { nowMs } from "../common/clock.js";
import { alertsAddress, groupAddress, groupSilenceAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { afterFrame, h, link, show, texted, webAddress, withLinks } from "../common/dom.js";
import { isAcknowledgement } from "./acknowledgement.js";
import { findGroup, LOADED } from "./finding_group.js";
import { alertList } from "./group_alerts.js";
import { acknowledgeButton, notes } from "../alerts/group_row.js";
import {
  alertCount,
  breakable,
  labelList,
  linksIn,
  MEANINGS,
  nameOf,
  PLACES,
  sumOf,
  summaryOf,
  withCommas,
} from "../common/labels.js";
import { together } from "../frame/live.js";
import { badge } from "../common/severity.js";
import { formatTime, short, utc } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").OpenGroup} OpenGroup */
/** @typedef {Awaited<ReturnType<typeof factsOf>>} Facts */

const INHIBITORS = 5;
/** The history gets the end of an alert a moment after the list has lost it. */
const RECORDED_MS = 2_000;

/**
 * @param {HTMLElement} place
 * @param {Address} address
 */
export async function open(place, address) {
  if (address.unread && !address.id) {
    const href = alertsAddress({ matchers: address.matchers, receiver: address.receiver });
    place.append(
      h("h1", {}, "Which group?"),
      h("p", { class: "problem", role: "alert" }, `This part of the link cannot be read: ${address.unread}`),
      h("p", {}, h("a", { href }, "What is firing with these labels")),
    );
    return { title: "Group" };
  }
  const found = await findGroup(address);
  const id = found?.id ?? "";
  const hash = location.hash;
  const head = h("div", { class: "about" });
  const side = h("div", { class: "column" });
  /** @type {((group: OpenGroup | undefined) => void) | undefined} */
  let showAside;
  const list = alertList(id, address.id ? address : { matchers: [], words: [], sort: "" });
  const view = { title: "Group", refresh, press };
  const askSoon = together(async (isLive) => take(id ? await api.group(id, LOADED, { isLive }) : undefined, isLive));
  /** @type {Facts | undefined} */
  let facts;
  /** @type {OpenGroup | undefined} */
  let last;
  let [turn, isRetried] = [0, false];
  place.append(h("div", { class: "column" }, head, list.section), side);
  await take(found?.group);
  if (address.acknowledge) {
    afterFrame(() => button()?.focus());
  }
  return view;

  function button() {
    return /** @type {HTMLElement | null} */ (head.querySelector(".actions .acknowledge"));
  }

  /** @param {string} what */
  async function refresh(what) {
    if (what === "minute" && facts) {
      paint(facts); // Durations go on even if the node does not answer.
    }
    if (what !== "cluster") {
      await askSoon(what !== "all");
    }
  }

  /**
   * @param {OpenGroup | undefined} group
   * @param {boolean} [isLive]
   */
  async function take(group, isLive) {
    const current = ++turn;
    const taken = group && (await factsOf(group));
    if (current !== turn) {
      return;
    }
    facts = taken;
    if (facts) {
      [last, isRetried] = [group, false];
      paint(facts);
    } else {
      await showFate(current);
    }
    if (id && current === turn) {
      list.update(group, facts?.acknowledgements ?? [], isLive);
      afterFrame(() =>
        finish(group).catch(() =>
          side.replaceChildren(
            h("p", { class: "problem" }, "Notifications and history could not be loaded. Reload the page."),
          ),
        ),
      );
    }
  }

  /**
   * Add what the first view must not wait for.
   *
   * @param {OpenGroup | undefined} group
   */
  async function finish(group) {
    const [{ aside }] = await Promise.all([import("./group_aside.js"), import("../common/acknowledging.js")]);
    showAside ??= aside(side, id);
    showAside(group);
  }

  /** @param {Facts} facts */
  function paint(facts) {
    view.title = nameOf(facts.group.commonLabels, facts.worst.labels);
    const ago = short(nowMs() - Date.parse(facts.group.startsAt));
    showHead({ facts, ago }, () => about(facts, address));
  }

  /**
   * The button to acknowledge keeps the focus, also while a flapping alert comes and goes.
   *
   * @param {object} content
   * @param {() => Element} make
   */
  function showHead(content, make) {
    const hadFocus = document.activeElement === button();
    show(head, [content], () => "about", make);
    if (hadFocus) {
      queueMicrotask(() => button()?.focus());
    }
  }

  /** @param {number} current */
  async function showFate(current) {
    const { fateOf, describe } = await import("./gone_group.js");
    const fate = await fateOf(id, address, last);
    if (current !== turn) {
      return;
    }
    const isOpen = place.isConnected || location.hash === hash;
    if (fate.moved.length === 1 && isOpen) {
      location.replace(groupAddress(fate.moved[0].id, { acknowledge: address.acknowledge, moved: true }));
    }
    view.title = fate.labels.alertname ?? view.title;
    showHead({ fate, minute: Math.floor(nowMs() / 60_000) }, () => describe(fate));
    if (!fate.end && !isRetried) {
      isRetried = true;
      setTimeout(() => place.isConnected && askSoon(false).catch(() => {}), RECORDED_MS);
    }
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    if (facts && { a: !facts.allowed.acknowledge, s: !facts.allowed.silence }[event.key]) {
      user.noticeLimits();
    } else if (event.key === "s") {
      /** @type {HTMLElement | null} */ (head.querySelector(".actions .silencing"))?.click();
    } else if (event.key === "a") {
      event.preventDefault(); // The field for the name must not get the letter.
      button()?.click();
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
  const [silences, inhibitors, allowed] = await Promise.all([
    Promise.all(Object.keys(silencedBy).map(api.silence)),
    Promise.all(Object.keys(inhibitedBy).slice(0, INHIBITORS).map(inhibitor)),
    user.allowedByAlerts(group),
  ]);
  const { commonLabels, commonAnnotations, oldest } = group;
  /** The worst alert stands for the group where its alerts differ. */
  const worst = {
    labels: { ...commonLabels, ...oldest.labels },
    annotations: { ...commonAnnotations, ...oldest.annotations },
    generatorURL: alerts[0]?.generatorURL ?? "",
  };
  const acknowledgements = silences.filter(isAcknowledgement).map(({ id = "" }) => id);
  const others = silences.filter(({ id = "" }) => !acknowledgements.includes(id));
  return { group, worst, silences: others, acknowledgements, silencedBy, inhibitors, inhibitedBy, allowed };
}

/**
 * @param {Facts} facts
 * @param {Address} address
 */
function about(facts, address) {
  const { group, worst, allowed } = facts;
  const { active } = group.alerts;
  const { commonLabels: labels, commonAnnotations: annotations } = group;
  const count = sumOf(group.alerts);
  const oldest = new Date(group.startsAt);
  const summary = summaryOf(annotations) || summaryOf(worst.annotations);
  const others = Object.entries(annotations).filter(
    ([, value]) => value && value !== summary && !webAddress(value.trim()),
  );
  const source = webAddress(worst.generatorURL);
  const which = (/** @type {number} */ alerts) =>
    !allowed.isAll ? " yours" : count > 1 ? ` ${alertCount(alerts)}` : "";
  const buttons = h(
    "p",
    { class: "actions" },
    active > 0 && allowed.acknowledge && acknowledgeButton(group, {}, `Acknowledge${which(active)}`),
    allowed.silence &&
      h("a", { class: "button silencing", href: groupSilenceAddress(group) }, `Silence${which(count)}…`),
    linksIn({ ...worst.annotations, ...annotations }),
    source && link(source, "Graph", { class: "button" }),
  );
  const actions = [!allowed.isAll && h("p", { class: "limits" }, user.limits()), buttons.hasChildNodes() && buttons];
  return h(
    "div",
    {},
    address.moved &&
      h(
        "p",
        { class: "moved" },
        "The group of your link is gone, as after a change of the routes. Its alerts still fire, in this group.",
      ),
    h(
      "div",
      { class: "title" },
      badge(worst.labels.severity ?? ""),
      h("h1", {}, breakable(nameOf(labels, worst.labels))),
    ),
    address.acknowledge && actions,
    summary && texted("p", "text summary", summary),
    others.map(([name, value]) =>
      texted("p", "text", value, name === "description" ? false : h("span", { class: "name" }, `${name}: `)),
    ),
    h(
      "p",
      { class: "facts" },
      `${alertCount(count)} since `,
      h("time", { datetime: group.startsAt, title: utc(oldest) }, formatTime(oldest)),
      ` (${short(nowMs() - oldest.getTime())}) · ${receiversOf(group)}`,
    ),
    !address.acknowledge && actions,
    notes(group, {}, allowed),
    mutes(facts),
    labelList(labels, ["alertname", "severity"], (matcher) => alertsAddress({ matchers: [matcher] })),
  );
}

/**
 * What holds the notifications of a group back.
 *
 * @param {Facts} facts
 */
function mutes({ group, silences, silencedBy, inhibitors, inhibitedBy }) {
  const count = sumOf(group.alerts);
  const inhibited = Object.values(inhibitedBy).reduce((sum, one) => sum + one, 0); // some of them may be silenced, too
  const unnamed = Object.keys(inhibitedBy).length - inhibitors.length;
  return [
    ...silences.map((silence) =>
      h(
        "p",
        { class: "by" },
        `${partOf(silencedBy[silence.id ?? ""], count)} `,
        h("a", { href: `#/silences/${silence.id}` }, "silenced"),
        ` by ${silence.createdBy || "somebody"} until ${formatTime(new Date(silence.endsAt))}`,
        silence.comment && ": ",
        withLinks(silence.comment),
      ),
    ),
    inhibitors.length > 0 &&
      h(
        "p",
        { class: "by" },
        `${partOf(Math.max(inhibited, group.alerts.inhibited), count)} inhibited by `,
        inhibitorLinks(inhibitors),
        unnamed > 0 && ` and ${withCommas(unnamed)} more`,
        `: ${MEANINGS.inhibited}.`,
      ),
    group.alerts.muted > 0 && h("p", { class: "by" }, `${partOf(group.alerts.muted, count)} muted: ${MEANINGS.muted}.`),
  ];
}

/** @param {string} fingerprint of an alert that inhibits others */
async function inhibitor(fingerprint) {
  const found = await api.alerts({ words: [fingerprint] });
  return { fingerprint, labels: found.find((alert) => alert.fingerprint === fingerprint)?.labels ?? {} };
}

/**
 * Each name once, with what tells its alerts apart: `NodeNotReady (n1, n2), RackDown`.
 *
 * @param {Facts["inhibitors"]} inhibitors
 */
function inhibitorLinks(inhibitors) {
  /** @type {(fingerprint: string, text: string) => Element} */
  const linkTo = (fingerprint, text) => h("a", { href: alertsAddress({ words: [fingerprint] }) }, text);
  return [...new Set(inhibitors.map(({ labels }) => nameOf(labels)))].flatMap((name, place) => {
    const alike = inhibitors.filter(({ labels }) => nameOf(labels) === name);
    if (alike.length === 1) {
      return [place > 0 && ", ", linkTo(alike[0].fingerprint, name)];
    }
    const telling = tellingApart(alike.map(({ labels }) => labels));
    const links = alike
      .map(({ fingerprint, labels }) => [fingerprint, telling.map((label) => labels[label] ?? `no ${label}`).join(" ")])
      .sort(([, left], [, right]) => left.localeCompare(right))
      .flatMap(([fingerprint, text], at) => [at > 0 && ", ", linkTo(fingerprint, text || fingerprint)]);
    return [place > 0 && ", ", `${name} (`, ...links, ")"];
  });
}

/**
 * The name of a label in which all the alerts differ, or else of all labels in which some do.
 *
 * @param {api.Texts[]} alerts
 */
function tellingApart(alerts) {
  const names = [...new Set([...PLACES, ...alerts.flatMap(Object.keys)])];
  const valueCount = (/** @type {string} */ name) => new Set(alerts.map((labels) => labels[name])).size;
  const enough = names.find((name) => valueCount(name) === alerts.length);
  return enough ? [enough] : names.filter((name) => valueCount(name) > 1);
}

/** @param {api.Group} group */
function receiversOf({ receiver, receivers }) {
  const names = [...new Set([...receivers, receiver].map(({ name }) => name))];
  return `${names.length > 1 ? "receivers" : "receiver"} ${names.join(", ")}`;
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
