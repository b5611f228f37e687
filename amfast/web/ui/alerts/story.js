/**
 * Tells what has become of the notifications of a row. What needs a person comes first.
 */

import { h } from "../common/dom.js";
import { alertCount, withCommas } from "../common/labels.js";
import { formatTime } from "../common/times.js";

/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Receiver} Receiver */

/** A fold with more receivers, as of many teams, has one set of numbers for all. */
const RECEIVERS_NAMED = 3;

/** @param {string} time */
export function at(time) {
  return formatTime(new Date(time));
}

/**
 * Words that a narrow row leaves out.
 *
 * @param {string} text
 */
export function detail(text) {
  return h("span", { class: "detail" }, text);
}

/**
 * What has not arrived, and who was notified instead.
 *
 * @param {Group} group
 */
export function failures({ receivers }) {
  return receivers.flatMap(({ name, undelivered = [], fallback }) => {
    const isFailing = undelivered.length > 0;
    return [
      isFailing && notDelivered(` to ${name}`, undelivered),
      fallback &&
        h(
          "span",
          {},
          `Fallback ${fallback.name}${isFailing ? "" : ` of ${name}`} notified at ${at(fallback.notifiedAt)}`,
        ),
    ];
  });
}

/**
 * @param {string} whereTo
 * @param {{ integration: string, reason: string }[]} reasons
 */
function notDelivered(whereTo, reasons) {
  const title = reasons.map(({ integration, reason }) => `by ${integration}: ${reason}`).join("; ");
  const reason = h("span", { class: "detail reason" }, ` ${title}`);
  return h("span", { class: "undelivered", title }, h("b", {}, "Not delivered"), whereTo, reason);
}

/**
 * How many groups a fold has, and what has become of them.
 *
 * @param {import("../common/api.js").Fold} fold
 */
export function storyOfFold({
  groups,
  undelivered,
  failures,
  escalated,
  notified,
  queued,
  waiting,
  acknowledged,
  quiet,
  unsent,
  unrouted,
  receivers,
  acknowledgedBy,
  acknowledgedUntil,
  silencedBy,
  silencedUntil,
}) {
  const namesWith = (/** @type {"undelivered" | "muted" | "toEscalate"} */ state) =>
    receivers.flatMap((receiver) => (receiver[state] ? receiver.name : [])).join(", ");
  const [muted, toEscalate] = [namesWith("muted"), namesWith("toEscalate")];
  const paged = receivers.filter((receiver) => receiver.notified || receiver.queued || receiver.waiting);
  const together = { name: `${paged.length} receivers`, notified, queued, waiting: waiting - unrouted };
  const part = (/** @type {number} */ count, /** @type {string} */ words, attributes = {}) =>
    count > 0 && h("span", attributes, `${withCommas(count)} ${words}`);
  const isAllMuted = undelivered + notified + queued + waiting + acknowledged === 0;
  return [
    h("span", { class: "size" }, `${withCommas(groups)} ${groups === 1 ? "group" : "groups"}`),
    undelivered > 0 && notDelivered(` to ${namesWith("undelivered")} (${withCommas(undelivered)})`, failures),
    ...receivers.map(({ fallback, atFallback = 0 }) => part(atFallback, `sent to the fallback ${fallback}`)),
    escalated > 0 && h("span", { class: "escalated" }, h("b", {}, "Escalated"), ` (${withCommas(escalated)})`),
    ...(paged.length > RECEIVERS_NAMED ? [together] : paged).map(progressAt),
    muted !== "" && h("span", {}, `Muted for ${muted}`, detail(" by a time interval")),
    toEscalate !== "" && h("span", {}, `Escalates to ${toEscalate}`, detail(" unless somebody acknowledges")),
    part(unrouted, "routed to nobody"),
    acknowledgedUntil &&
      h(
        "span",
        { class: "acknowledged" },
        `${acknowledged > 0 ? withCommas(acknowledged) : "Some alerts"} acknowledged by ${acknowledgedBy.join(", ")}`,
        detail(` until ${at(acknowledgedUntil)}`),
      ),
    // An acknowledgement ends the attempts, so a pager that was down never gets these alerts.
    ...Object.entries(unsent).map(([to, count]) => h("span", {}, `${alertCount(count)} not sent to ${to}`)),
    part(quiet, isAllMuted ? "muted" : "more muted"),
    silencedUntil &&
      h(
        "span",
        { class: "silenced" },
        `${isAllMuted ? "Silenced" : "Some are silenced"} by `,
        h("b", {}, silencedBy.map((name) => name || "somebody").join(", ")),
        `${silencedBy.length > 1 ? ", the first" : ""} until ${at(silencedUntil)}`,
      ),
  ];
}

/**
 * `chat: 19 notified, 220 queued`. Each receiver has its own numbers, or a slow one would hide that the pager has rung.
 *
 * @param {import("../common/api.js").FoldReceiver} receiver
 */
function progressAt({ name, notified, queued, waiting }) {
  const counts = Object.entries({ notified, queued, "not notified": waiting });
  const text = counts.flatMap(([words, count]) => (count ? `${withCommas(count)} ${words}` : [])).join(", ");
  return h(
    "span",
    queued ? { class: "queued", title: "Queued messages wait for a rate limit." } : {},
    `${name}: ${text}`,
  );
}

/**
 * Who was notified and when, and who is still to be.
 *
 * @param {Group} group
 */
export function deliveries({ receivers, alerts }) {
  const notified = receivers.filter(({ notifiedAt, notifiedEarlier }) => notifiedAt || notifiedEarlier);
  const escalated = withTimes(
    notified.filter(({ minAge }) => minAge),
    "notifiedAt",
    ", last at",
  );
  const direct = withTimes(notified.filter(({ minAge }) => !minAge));
  return [
    escalated !== "" && h("span", { class: "escalated" }, h("b", {}, "Escalated"), ` to ${escalated}`),
    direct !== "" && h("span", {}, `Notified ${direct}`),
    ...(alerts.active > 0 ? outstanding(receivers) : []),
    ...unsentAlerts(receivers),
  ];
}

/**
 * An acknowledgement ends the attempts, so a pager that was down never gets these alerts.
 *
 * @param {Receiver[]} receivers
 */
function unsentAlerts(receivers) {
  const lacking = receivers.flatMap(({ unsent, ...receiver }) => {
    // Another integration of the receiver may have got them.
    const by = receiver.notifiedAt ? ` by ${Object.keys(unsent ?? {}).join(" and ")}` : "";
    return unsent ? { ...receiver, name: receiver.name + by, lacks: Math.max(...Object.values(unsent)) } : [];
  });
  return namesBy(lacking, howMany).map(({ text, names }) => h("span", {}, `${text} sent to ${names}`));
}

/** @param {Receiver} receiver */
function howMany({ notifiedAt, lacks = 0 }) {
  return notifiedAt ? `${alertCount(lacks)} not` : "Not";
}

/** @param {Receiver[]} receivers of active alerts */
function outstanding(receivers) {
  if (receivers.length === 0) {
    return [h("span", {}, "Routed to nobody")];
  }
  const working = receivers.filter(({ undelivered, fallback }) => !undelivered?.length && !fallback);
  const muted = working.filter(({ mutedBy, escalatesAt }) => mutedBy?.length && !escalatesAt);
  const queued = receivers.filter((receiver) => receiver.queued?.length);
  const waiting = working.filter(
    (receiver) => receiver.lacks && !receiver.escalatesAt && !muted.includes(receiver) && !queued.includes(receiver),
  );
  const lacking = namesBy(waiting, howMany);
  const unknown = working.filter(({ unknown, escalatesAt, mutedBy }) => unknown && !escalatesAt && !mutedBy?.length);
  const coming = working
    .filter(({ escalatesAt }) => escalatesAt)
    .sort((first, second) => Date.parse(first.escalatesAt ?? "") - Date.parse(second.escalatesAt ?? ""));
  const hasEscalatedBefore = coming[0]?.notifiedAt || coming[0]?.notifiedEarlier;
  return [
    queued.length > 0 &&
      h(
        "span",
        { class: "queued" },
        `Queued for ${queued.map(({ name }) => name).join(", ")}`,
        detail(" by a rate limit"),
      ),
    ...lacking.map(({ text, names }) => h("span", {}, `${text} yet sent to ${names}`)),
    ...namesBy(unknown, ({ notifiedAt }) => (notifiedAt ? "all were sent" : "sent")).map(({ text, names }) =>
      h("span", {}, `Not known whether ${text} to ${names}`),
    ),
    coming.length > 0 &&
      h(
        "span",
        {},
        `Escalates${hasEscalatedBefore ? " again" : ""} to ${withTimes(coming, "escalatesAt")}`,
        detail(" unless somebody acknowledges"),
      ),
    ...namesBy(muted, ({ mutedBy = [] }) => mutedBy.join(", ")).map(({ text, names }) =>
      h("span", {}, `Muted for ${names}`, detail(` by the time interval ${text}`)),
    ),
  ];
}

/**
 * `pager, chat at 03:12 and mail at 03:15`.
 *
 * @param {Receiver[]} receivers
 * @param {"notifiedAt" | "escalatesAt"} time
 */
function withTimes(receivers, time = "notifiedAt", word = " at") {
  return namesBy(receivers, (receiver) => (receiver[time] ? `${word} ${at(receiver[time])}` : " earlier"))
    .map(({ text, names }) => names + text)
    .join(" and ");
}

/**
 * Name together the receivers of which the same is to be said.
 *
 * @param {Receiver[]} receivers
 * @param {(receiver: Receiver) => string} textOf
 */
function namesBy(receivers, textOf) {
  const texts = receivers.map(textOf);
  return [...new Set(texts)].map((text) => ({
    text,
    names: receivers.flatMap(({ name }, index) => (texts[index] === text ? name : [])).join(", "),
  }));
}
