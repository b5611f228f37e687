/**
 * One group as a problem: its summary, its links, who is on it, what each receiver has got, and its alerts.
 */

import { nowMs } from "../common/clock.js";
import { alertsAddress, groupAddress, groupSilenceAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { afterFrame, h, link, show, texted, webAddress, withLinks } from "../common/dom.js";
import { isAcknowledgement } from "./acknowledgement.js";
import { findGroup, LOADED, missingFrom } from "./finding_group.js";
import { alertList, differences } from "./group_alerts.js";
import { acknowledgeButton, notes, refusesWhileSearching } from "../alerts/group_row.js";
import {
  alertCount,
  badge,
  breakable,
  labelList,
  linksIn,
  MEANINGS,
  nameOf,
  LOCATION_LABELS,
  summaryOf,
  sumOf,
  withCommas,
} from "../common/labels.js";
import { writeMatcher } from "../common/matchers.js";
import { noteFailure, together } from "../frame/live.js";
import { formatTime, short, utc } from "../common/times.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/api.js").OpenGroup} OpenGroup */
/** @typedef {import("./narrowing.js").AlertSelection} AlertSelection */
/**
 * Which alerts of a group the head of the view is about.
 *
 * @typedef {object} Scope
 * @property {AlertSelection} selection selects them
 * @property {number} more how many other alerts the group has
 * @property {boolean} isOfOthers whether none of them is what the link or the filter means
 * @property {import("./gone_group.js").Fate} [linked] what has become of the alert of the link, if it is not among them
 */
/** @typedef {Awaited<ReturnType<typeof factsOf>> & Scope} Facts */

/** @type {AlertSelection} */
const ALL = { matchers: [], words: [] };
const INHIBITORS = 5;
/** The history gets the end of an alert a moment after the list has lost it. */
const RECORDED_MS = 2_000;

/**
 * @param {HTMLElement} container
 * @param {Address} address
 */
export async function open(container, address) {
  if (address.unread && !address.id) {
    const href = alertsAddress({ matchers: address.matchers, receiver: address.receiver });
    container.append(
      h("h1", {}, "Which group?"),
      h("p", { class: "problem", role: "alert" }, `This part of the link cannot be read: ${address.unread}`),
      h("p", {}, h("a", { href }, "What is firing with these labels")),
    );
    return { title: "Group" };
  }
  const linkedGroup = await findGroup(address);
  const id = linkedGroup?.id ?? "";
  const hash = location.hash;
  const head = h("div", { class: "about" });
  const rest = h("div");
  const side = h("div", { class: "column" });
  /** @type {ReturnType<typeof import("./group_aside.js").aside> | undefined} */
  let showAside;
  const list = alertList(id, address.id ? address : { ...ALL, sort: "" }, () => askSoon(false).catch(noteFailure));
  const view = { title: "Group", refresh, press };
  const askSoon = together(async (isLive) => take(id ? await api.group(id, LOADED, { isLive }) : undefined, isLive));
  /** @type {Facts | undefined} */
  let facts;
  /** @type {OpenGroup | undefined} */
  let lastShown;
  /** @type {typeof import("./gone_group.js") | undefined} */
  let goneModule;
  let turn = 0;
  let isRetried = false;
  let isAmbiguous = false;
  container.append(h("div", { class: "column" }, head, rest, list.section), side);
  await take(linkedGroup?.group);
  if (address.acknowledge) {
    afterFrame(() => button()?.focus());
  }
  return view;

  /** The button for the focus and the key. Beside other active alerts, the person has to choose which are meant. */
  function button() {
    return isAmbiguous ? null : /** @type {HTMLElement | null} */ (head.querySelector(".actions .acknowledge"));
  }

  /** @param {string} topic */
  async function refresh(topic) {
    if (topic === "minute" && facts) {
      paint(facts); // Durations go on even if the node does not answer.
    }
    if (topic !== "cluster") {
      await askSoon(topic !== "all");
    }
  }

  /**
   * @param {OpenGroup | undefined} group
   * @param {boolean} [isLive]
   */
  async function take(group, isLive) {
    const current = ++turn;
    const searched = list.searched();
    const meant = group && (await meantOf(group, searched, isLive));
    const newFacts = meant && { ...(await factsOf(meant.part)), ...meant.scope };
    if (current !== turn) {
      return;
    }
    if (!newFacts && facts?.linked) {
      lastShown = undefined; // The group has had other alerts since, which only the history knows.
    }
    facts = newFacts;
    if (facts) {
      if (!facts.isOfOthers && !facts.linked) {
        lastShown = meant?.part;
        isRetried = false;
      }
      paint(facts);
      awaitRecord(facts.linked);
    } else {
      await showFate(current);
    }
    if (id && current === turn) {
      list.update(group, searched, facts?.acknowledgements ?? [], isLive);
      afterFrame(() =>
        finish(group, meant?.part).catch(() =>
          side.replaceChildren(
            h("p", { class: "problem" }, "Notifications and history could not be loaded. Reload the page."),
          ),
        ),
      );
    }
  }

  /**
   * @param {OpenGroup} group
   * @param {AlertSelection} selection
   * @param {boolean} [isLive]
   * @returns {Promise<{ part: OpenGroup, scope: Scope }>}
   */
  async function meantOf(group, selection, isLive) {
    const whole = { selection: ALL, more: 0, isOfOthers: false };
    if (selection.matchers.length + selection.words.length > 0) {
      const part = await api.group(id, LOADED, { ...selection, isLive }).catch((error) => {
        // Of a bad filter the list of alerts says why, below the field that can mend it.
        if (!api.isBadRequest(error)) {
          throw error;
        }
      });
      if (!part) {
        return { part: group, scope: { ...whole, isOfOthers: true } };
      }
      return { part, scope: { selection, more: sumOf(group.alerts) - sumOf(part.alerts), isOfOthers: false } };
    }
    const missing = await missingFrom(group, address);
    if (!missing) {
      return { part: group, scope: whole };
    }
    goneModule ??= await import("./gone_group.js");
    const linked = await goneModule.fateOfAlert(missing, group);
    return { part: group, scope: { ...whole, isOfOthers: !(await goneModule.goesOnElsewhere(linked, group)), linked } };
  }

  /**
   * Add what the first view must not wait for.
   *
   * @param {OpenGroup | undefined} group
   * @param {OpenGroup | undefined} part that the head is about
   */
  async function finish(group, part) {
    const [{ aside }] = await Promise.all([import("./group_aside.js"), import("../common/acknowledging.js")]);
    showAside ??= aside(side, id, rest, address.id ? [] : address.matchers);
    showAside(group, part);
  }

  /** @param {Facts} facts */
  function paint(facts) {
    view.title = nameOf(facts.group.commonLabels, facts.worst.labels);
    const ago = short(nowMs() - Date.parse(facts.group.startsAt));
    showHead({ facts, ago }, facts.isOfOthers && facts.group.alerts.active > 0, () =>
      about(
        facts,
        address,
        facts.linked && goneModule?.describeAlert(facts.linked, facts.isOfOthers ? {} : facts.group.commonLabels),
      ),
    );
  }

  /**
   * The button to acknowledge keeps the focus, also while a flapping alert comes and goes.
   *
   * @param {object} content
   * @param {boolean} hasOthers whether a button is for other alerts than the link or the filter means
   * @param {() => Element} make
   */
  function showHead(content, hasOthers, make) {
    const hadFocus = document.activeElement === button();
    isAmbiguous = hasOthers;
    // With another key, the focus does not pass to the button of other alerts.
    const opened = head.querySelector(".why[open]");
    show(head, [content], () => (isAmbiguous ? "ambiguous" : "about"), make);
    if (opened && !opened.isConnected) {
      // The head is made anew each minute, which must not close an answer that somebody is reading.
      head.querySelector(`.why[data-alerts="${opened.getAttribute("data-alerts")}"]`)?.replaceWith(opened);
    }
    if (hadFocus) {
      queueMicrotask(() => button()?.focus());
    }
  }

  /** @param {number} current */
  async function showFate(current) {
    goneModule ??= await import("./gone_group.js");
    const { fateOf, describe, isMixed } = goneModule;
    const fate = await fateOf(id, address, list.searched(), lastShown);
    // Without a history, the id of the link's group is known only once it fires again.
    const isBack = !id && fate.moved.length === 1 && Boolean((await findGroup(address))?.group);
    if (current !== turn) {
      return;
    }
    const isOpen = container.isConnected || location.hash === hash;
    if (fate.moved.length === 1 && !fate.isOfOthers && isOpen) {
      location.replace(
        groupAddress(fate.moved[0].id, { ...fate.selection, acknowledge: address.acknowledge, moved: !isBack }),
      );
    }
    view.title = fate.labels.alertname ?? view.title;
    showHead({ fate, minute: Math.floor(nowMs() / 60_000) }, fate.isOfOthers || isMixed(fate), () => describe(fate));
    awaitRecord(fate);
  }

  /** @param {import("./gone_group.js").Fate} [fate] */
  function awaitRecord(fate) {
    if (fate && !fate.end && !isRetried) {
      isRetried = true;
      setTimeout(() => {
        if (container.isConnected) {
          askSoon(false).catch(() => {});
        }
      }, RECORDED_MS);
    }
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    const isForbidden = facts && { a: !facts.allowed.acknowledge, s: !facts.allowed.silence }[event.key];
    if (isForbidden) {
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
  const ordinarySilences = silences.filter(({ id = "" }) => !acknowledgements.includes(id));
  const loadedAlerts = alerts.map(({ labels }) => ({ labels }));
  return {
    group,
    worst,
    loadedAlerts,
    silences: ordinarySilences,
    acknowledgements,
    silencedBy,
    inhibitors,
    inhibitedBy,
    allowed,
  };
}

/**
 * @param {Facts} facts
 * @param {Address} address
 * @param {Element} [linked] tells of the alert of the link, if that is not among these
 */
function about(facts, address, linked) {
  const { group, worst, selection, more, isOfOthers } = facts;
  // After a slip in the search, a click that is meant for a few alerts would take the whole group.
  const isUnmatched = isOfOthers && !facts.linked;
  const allowed = { ...facts.allowed, ...(isUnmatched && { silence: false, acknowledge: false, takeBack: false }) };
  const { active } = group.alerts;
  const { commonLabels: labels, commonAnnotations: annotations } = group;
  const count = sumOf(group.alerts);
  const oldest = new Date(group.startsAt);
  const summary = summaryOf(annotations) || summaryOf(worst.annotations);
  const otherAnnotations = Object.entries(annotations).filter(
    ([, value]) => value && value !== summary && !webAddress(value.trim()),
  );
  const source = webAddress(worst.generatorURL);
  const buttonObject = (/** @type {number} */ alerts) => {
    if (!allowed.isAll) {
      return " yours";
    }
    if (isOfOthers) {
      return ` ${alertCount(alerts).replace(" ", " other ")}`;
    }
    return count + more > 1 ? ` ${alertCount(alerts)}` : "";
  };
  // A silence cannot select by words, so it may cover more alerts than the search has left.
  const silenced = selection.words.length > 0 ? "" : buttonObject(count);
  const buttons = h(
    "p",
    { class: "actions" },
    active > 0 && allowed.acknowledge && acknowledgeButton(group, selection, `Acknowledge${buttonObject(active)}`),
    allowed.silence &&
      h(
        "a",
        { class: "button silencing", href: groupSilenceAddress(group, selection), onclick: stayWhileSearching },
        `Silence${isOfOthers && allowed.isAll ? " the group" : silenced}…`,
      ),
    linksIn({ ...worst.annotations, ...annotations }),
    source && link(source, "Graph", { class: "button" }),
  );
  const actions = [
    (address.acknowledge || !address.id) && active > 0 && differences(facts.loadedAlerts, labels, group.id, selection),
    !allowed.isAll && h("p", { class: "limits" }, user.limits()),
    buttons.hasChildNodes() && buttons,
  ];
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
    isOfOthers && linked,
    scopeNote(facts),
    address.acknowledge && actions,
    summary && texted("p", "text summary", summary),
    otherAnnotations.map(([name, value]) =>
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
    notes(group, selection, allowed),
    !isOfOthers && linked,
    mutes(facts),
    labelList(labels, ["alertname", "severity"], (matcher) => alertsAddress({ matchers: [matcher] })),
  );
}

/** @param {Event} event */
function stayWhileSearching(event) {
  if (refusesWhileSearching(/** @type {Element} */ (event.currentTarget))) {
    event.preventDefault();
  }
}

/**
 * Says that the head is about a part of the group, or about other alerts than were asked for.
 *
 * @param {Facts} facts
 */
function scopeNote({ group, selection, more, isOfOthers, linked }) {
  if (isOfOthers) {
    const isOfTeam = Boolean(group.labels.team) || (linked?.labels.team ?? "") === group.commonLabels.team;
    const caveat = isOfTeam ? "" : ", which may be another team's";
    const text = linked ? `Other alerts fire${caveat}: ` : "No alert matches your filter now. These others fire: ";
    return h("p", { class: "part" }, text, labelList(group.commonLabels, Object.keys(group.labels)));
  }
  const filter = [...selection.matchers.map(writeMatcher), ...selection.words].join(", ");
  const whole = h("a", { href: groupAddress(group.id) }, `The group has ${withCommas(more)} more`);
  return more > 0 && h("p", { class: "part" }, `Only the alerts with ${filter}. `, whole, ".");
}

/**
 * What holds the notifications of a group back.
 *
 * @param {Facts} facts
 */
function mutes({ group, silences, silencedBy, inhibitors, inhibitedBy }) {
  const count = sumOf(group.alerts);
  // Some of these may be silenced, too.
  const inhibited = Object.values(inhibitedBy).reduce((sum, alerts) => sum + alerts, 0);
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
  const candidates = await api.alerts({ words: [fingerprint] });
  return { fingerprint, labels: candidates.find((alert) => alert.fingerprint === fingerprint)?.labels ?? {} };
}

/**
 * Each name once, with what tells its alerts apart: `NodeNotReady (n1, n2), RackDown`.
 *
 * @param {Facts["inhibitors"]} inhibitors
 */
function inhibitorLinks(inhibitors) {
  /** @type {(fingerprint: string, text: string) => Element} */
  const linkTo = (fingerprint, text) => h("a", { href: alertsAddress({ words: [fingerprint] }) }, text);
  return [...new Set(inhibitors.map(({ labels }) => nameOf(labels)))].flatMap((name, nameIndex) => {
    const alike = inhibitors.filter(({ labels }) => nameOf(labels) === name);
    if (alike.length === 1) {
      return [nameIndex > 0 && ", ", linkTo(alike[0].fingerprint, name)];
    }
    const telling = tellingApart(alike.map(({ labels }) => labels));
    const links = alike
      .map(({ fingerprint, labels }) => [fingerprint, telling.map((label) => labels[label] ?? `no ${label}`).join(" ")])
      .sort(([, left], [, right]) => left.localeCompare(right))
      .flatMap(([fingerprint, text], index) => [index > 0 && ", ", linkTo(fingerprint, text || fingerprint)]);
    return [nameIndex > 0 && ", ", `${name} (`, ...links, ")"];
  });
}

/**
 * The name of a label in which all the alerts differ, or else of all labels in which some do.
 *
 * @param {api.Texts[]} alerts
 */
function tellingApart(alerts) {
  const names = [...new Set([...LOCATION_LABELS, ...alerts.flatMap(Object.keys)])];
  const valueCount = (/** @type {string} */ name) => new Set(alerts.map((labels) => labels[name])).size;
  const distinctName = names.find((name) => valueCount(name) === alerts.length);
  return distinctName ? [distinctName] : names.filter((name) => valueCount(name) > 1);
}

/** @param {api.Group} group */
function receiversOf({ receiver, receivers }) {
  const names = [...new Set([...receivers, receiver].map(({ name }) => name))];
  return `${names.length > 1 ? "receivers" : "receiver"} ${names.join(", ")}`;
}

/**
 * How many of the alerts, as the beginning of a sentence.
 *
 * @param {number} partCount
 * @param {number} count
 */
function partOf(partCount, count) {
  if (partCount < count) {
    return `${withCommas(partCount)} of ${withCommas(count)}`;
  }
  return count > 1 ? `All ${withCommas(count)}` : "It is";
}
