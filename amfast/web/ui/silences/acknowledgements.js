/**
 * Tells acknowledgements from other silences, and puts them into words. One tap may make several silences, its parts.
 */

import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { alertCount } from "../common/labels.js";
import { fromSilence, readMatchers, writeMatcher } from "../common/matchers.js";
import * as user from "../common/user.js";
import { isAcknowledgement } from "../group/acknowledgement.js";
import { isLong, matcherLabel } from "./folding.js";

/** @typedef {import("../common/api.js").Silence} Silence */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {Pick<Silence, "annotations" | "status">} Annotated */

const NAMES_SHOWN = 3;
/** "Undo" brings the parts back one by one, each with a time of its own. */
const SAME_TAP_MS = 10_000;

export { isAcknowledgement };

/**
 * Whether it is for certain alerts only. One of karma is for all that it matches.
 *
 * @param {Annotated} silence
 */
export function namesAlerts({ annotations = {} }) {
  return "amfast_acknowledged" in annotations && "amfast_alerts" in annotations;
}

/**
 * Put the parts of each acknowledgement together. Any other silence stands alone, and so does a part that was changed
 * by itself. The user may change either all parts or none.
 *
 * @param {Silence[]} silences
 */
export function byTap(silences) {
  /** @type {Map<string, Silence[][]>} */
  const tapsByKey = new Map();
  return silences.flatMap((silence) => {
    if (!namesAlerts(silence)) {
      return [[silence]];
    }
    const { createdBy, comment, endsAt, status } = silence;
    const time = status?.state === "expired" ? tappedMs(silence) : endsAt;
    const key = JSON.stringify([createdBy, comment, status?.state, time, user.mayChange(silence)]);
    const taps = tapsByKey.get(key) ?? [];
    const sameTap = taps.find(([first]) => Math.abs(tappedMs(first) - tappedMs(silence)) < SAME_TAP_MS);
    if (sameTap) {
      sameTap.push(silence);
      return [];
    }
    const parts = [silence];
    tapsByKey.set(key, [...taps, parts]);
    return [parts];
  });
}

/** @param {Silence} silence */
function tappedMs({ annotations = {} }) {
  return Date.parse(annotations.amfast_acknowledged);
}

/**
 * A silence with the other parts of its acknowledgement behind it, and the rest that goes on if it has ended.
 *
 * @param {Silence} silence
 */
export async function partsOf(silence) {
  const otherSilences = namesAlerts(silence) ? (await api.silences()).filter(({ id }) => id !== silence.id) : [];
  return { parts: byTap([silence, ...otherSilences])[0], rest: restOf(silence, otherSilences) };
}

/**
 * The silences in which an ended acknowledgement goes on, as after some of its alerts were taken back.
 *
 * @param {Silence} ended
 * @param {Silence[]} silences
 */
export function restOf(ended, silences) {
  if (ended.status?.state !== "expired" || !namesAlerts(ended)) {
    return [];
  }
  return silences
    .filter((silence) => silence.status?.state === "active" && silence.createdBy === ended.createdBy)
    .filter((silence) => namesAlerts(silence) && tappedMs(silence) === tappedMs(ended));
}

/** @param {Silence[]} rest */
export function linkToRest(rest) {
  const text = `Goes on for ${alertCount(countNamed(rest))}`;
  return rest.length > 0 && h("a", { href: `#/silences/${rest[0].id}` }, text);
}

/**
 * How many alerts an acknowledgement still holds for, or how many it had if it has ended.
 *
 * @param {Annotated[]} parts
 */
function countNamed(parts) {
  const fingerprints = parts.flatMap(({ annotations = {}, status }) => {
    const released = new Set(status?.state === "expired" ? [] : annotations.amfast_released?.split(" "));
    return annotations.amfast_alerts.split(" ").filter((fingerprint) => fingerprint && !released.has(fingerprint));
  });
  return new Set(fingerprints).size;
}

/**
 * `130 alerts of KubePodCrashLooping`.
 *
 * @param {Silence[]} parts
 * @param {number} [firing] how many alerts it matches now, which is the only number that one of karma has
 */
export function titleOf(parts, firing = 0) {
  const matched = parts[0].status?.state === "active" ? firing : 0;
  const matcherSets = parts.map(({ matchers }) => matchers.map(fromSilence));
  return alertsOf(namesAlerts(parts[0]) ? countNamed(parts) : matched, matcherSets);
}

/**
 * @param {number} count
 * @param {Matcher[][]} matcherSets
 */
function alertsOf(count, matcherSets) {
  const names = new Set(matcherSets.map((matchers) => matchers.find(isName)?.value));
  const shownNames = [...names].filter(Boolean).sort().slice(0, NAMES_SHOWN);
  const others = shownNames.length < names.size ? " and others" : "";
  return `${count ? alertCount(count) : "Alerts"}${shownNames.length > 0 ? ` of ${shownNames.join(", ")}${others}` : ""}`;
}

/** @param {Matcher} matcher */
function isName(matcher) {
  return matcher.name === "alertname" && matcher.op === "=" && !isLong(matcher);
}

/**
 * The matchers that all parts have.
 *
 * @param {Silence[]} parts
 */
export function sharedMatchers([first, ...otherParts]) {
  const written = otherParts.map(({ matchers }) => new Set(matchers.map(fromSilence).map(writeMatcher)));
  return first.matchers
    .map(fromSilence)
    .filter((matcher) => written.every((texts) => texts.has(writeMatcher(matcher))));
}

/**
 * What tells an acknowledgement from others with the same title.
 *
 * @param {Silence[]} parts
 */
export function labelsOf(parts) {
  // A list of values still has those of the released alerts.
  const hasReleased = parts.some(
    ({ annotations, status }) => annotations?.amfast_released && status?.state === "active",
  );
  return sharedMatchers(parts)
    .filter((matcher) => (namesAlerts(parts[0]) ? isTelling(matcher) : !isName(matcher)))
    .filter(({ op }) => op === "=" || !hasReleased)
    .map(matcherLabel);
}

/** @param {Matcher} matcher */
function isTelling(matcher) {
  return matcher.value !== "" && !isName(matcher) && !isLong(matcher);
}

/**
 * What a silence of the history was for.
 *
 * @param {{ matchers: string[], state: string, annotations?: api.Texts }} silence
 */
export function recordedLabels({ matchers, state, annotations }) {
  const matcherSets = matchers.map((text) => readMatchers(text).matchers);
  if (!namesAlerts({ annotations })) {
    return matcherSets.flatMap((set, index) => [index > 0 && " or ", ...set.map(matcherLabel)]);
  }
  const title = alertsOf(countNamed([{ annotations, status: { state } }]), matcherSets);
  return [h("span", {}, title), ...matcherSets.flat().filter(isTelling).map(matcherLabel)];
}
