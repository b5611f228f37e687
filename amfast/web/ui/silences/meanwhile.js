/**
 * Says what has become of a silence since the person saw it. The node has refused their change, or would.
 */

import * as api from "../common/api.js";
import { fromSilence, writeMatcher } from "../common/matchers.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";
import { isAcknowledgement, namesAlerts, titleOf } from "./acknowledgements.js";
import { folded } from "./folding.js";
import { recurringId, repeatsOf } from "./repetition.js";

/** @typedef {import("../common/api.js").Silence} Silence */
/**
 * @typedef {object} Change
 * @property {Silence} current the silence as it is now, or the one that has taken its place
 * @property {string} words sentences on what has changed
 */

/** An edit that gives a silence another id ends the old one and makes the new one in the same request. */
const SAME_REQUEST_MS = 250;
const PRECONDITION_FAILED = 412;
const ENTRIES = 50;

/**
 * What tells a silence from others in a sentence.
 *
 * @param {Pick<Silence, "matchers">[]} parts the silence, or all those of an acknowledgement
 */
export function nameOf(parts) {
  const silences = /** @type {Silence[]} */ (parts);
  return namesAlerts(silences[0]) ? titleOf(silences) : parts[0].matchers.map(fromSilence).map(folded).join(", ");
}

/**
 * Whether the node has refused a change because the person has not seen the silence as it is.
 *
 * @param {unknown} error
 */
export function isOvertaken(error) {
  return error instanceof api.Failed && error.status === PRECONDITION_FAILED;
}

/**
 * Make a change. If the node refuses it for somebody else's, the error says what that was.
 *
 * @template T
 * @param {Silence[]} parts as the person saw them
 * @param {() => Promise<T>} change
 */
export async function explained(parts, change) {
  try {
    return await change();
  } catch (error) {
    const other = isOvertaken(error) && (await changeSince(parts).catch(() => undefined));
    throw other ? new Error(`${nameOf(parts)}: ${other.words} Yours is not saved.`) : error;
  }
}

/**
 * @param {Silence[]} parts as the person saw them
 * @returns {Promise<Change | undefined>}
 */
export async function changeSince(parts) {
  const stored = parts.length > 1 ? await api.silences() : [await api.silence(parts[0].id ?? "")];
  const byId = new Map(stored.map((silence) => [silence.id, silence]));
  for (const seen of parts) {
    const now = byId.get(seen.id) ?? seen;
    const isPast = hasEnded(now) || (isNextWindow(seen) && !isNextWindow(now));
    const current = (isPast && successorOf(seen, now, await api.silences())) || now;
    if (current.id !== seen.id || now.updatedAt !== seen.updatedAt || isPast !== hasEnded(seen)) {
      const sentences = hasEnded(current) ? [] : differences(seen, current);
      const editor = await editorOf(now, current);
      return { current, words: [headline(seen, now, current, editor && ` by ${editor}`), ...sentences].join(" ") };
    }
  }
  return undefined;
}

/**
 * A silence that mutes the same as one that the person is about to make.
 *
 * @param {Pick<Silence, "matchers">} planned
 * @returns {Promise<Silence[]>}
 */
export async function twinsOf(planned) {
  return (await api.silences()).filter((other) => isTwin(planned, other));
}

/**
 * @param {Pick<Silence, "matchers">} silence
 * @param {Silence} other
 */
function isTwin(silence, other) {
  const isOrdinary = !namesAlerts(other) && !other.annotations?.amfast_repeat;
  return isOrdinary && !hasEnded(other) && written(other).join() === written(silence).join();
}

/** @param {Silence} silence */
export function hasEnded({ status }) {
  return status?.state === "expired";
}

/** @param {Silence} silence */
function isNextWindow({ annotations, status }) {
  return Boolean(annotations?.amfast_repeat) && status?.state === "pending";
}

/** @param {Pick<Silence, "matchers">} silence */
export function written({ matchers }) {
  return matchers.map(fromSilence).map(writeMatcher).sort();
}

/**
 * The silence that has taken the place of one that is past. No silence names the one that it replaces.
 *
 * @param {Silence} seen
 * @param {Silence} past the same as it is stored
 * @param {Silence[]} silences
 * @returns {Silence | undefined}
 */
function successorOf(seen, past, silences) {
  if (past.annotations?.amfast_repeat) {
    const windows = silences.filter((other) => !hasEnded(other) && recurringId(other) === recurringId(past));
    return windows.find(({ status }) => status?.state === seen.status?.state);
  }
  const others = silences.filter(({ id }) => id !== past.id);
  if (hasEnded(seen)) {
    const twins = others.filter((other) => isTwin(past, other));
    const inTime = twins.filter(({ status, startsAt }) => status?.state === "active" || startsAt <= seen.startsAt);
    return inTime.sort((first, second) => second.endsAt.localeCompare(first.endsAt))[0];
  }
  const edits = past.updatedAt === seen.updatedAt ? [] : others.filter((other) => isEditOf(past, other));
  if (edits.length !== 1) {
    return undefined;
  }
  return hasEnded(edits[0]) ? successorOf(seen, edits[0], others) : edits[0];
}

/**
 * To go on from a stranger's silence would overwrite it. So one with another value in a matcher counts only if it was
 * made in the very millisecond of the end: a script that goes from host to host needs two requests for that.
 *
 * @param {Silence} past
 * @param {Silence} other
 */
function isEditOf(past, other) {
  const isAtOnce = (/** @type {string | undefined} */ time) =>
    Math.abs(Date.parse(time ?? "") - Date.parse(past.updatedAt ?? "")) < SAME_REQUEST_MS;
  const [fewer, more] = [written(past), written(other)].sort((first, second) => first.length - second.length);
  return (
    (isAtOnce(other.startsAt) || (isAtOnce(other.updatedAt) && !hasEnded(other))) &&
    (fewer.every((matcher) => more.includes(matcher)) || [other.startsAt, other.updatedAt].includes(past.endsAt)) &&
    (other.createdBy === past.createdBy || other.comment === past.comment)
  );
}

/**
 * Only the history knows who has changed a silence, and only if people sign in.
 *
 * @param {...Silence} silences
 */
async function editorOf(...silences) {
  const [latest] = silences.sort((first, second) => (second.updatedAt ?? "").localeCompare(first.updatedAt ?? ""));
  const asked = { event: "silence", since: latest.updatedAt, limit: ENTRIES, alerts: 1 };
  const recorded = user.name() ? await api.history(asked).catch(() => undefined) : undefined;
  return recorded?.entries.find(({ silence }) => silence?.id === latest.id)?.user ?? "";
}

/**
 * @param {Silence} seen
 * @param {Silence} now
 * @param {Silence} current
 * @param {string} by
 */
function headline(seen, now, current, by) {
  const at = (/** @type {string | undefined} */ time) => formatTime(new Date(time ?? ""));
  if (now.updatedAt === seen.updatedAt && !hasEnded(seen)) {
    return hasEnded(now) ? `It has run out meanwhile (${at(now.endsAt)}).` : "This window has begun meanwhile.";
  }
  if (hasEnded(current)) {
    return `It was ${isAcknowledgement(seen) ? "taken back" : "ended"} meanwhile${by} (${at(now.endsAt)}).`;
  }
  if (hasEnded(seen)) {
    return `This is silenced again already${by}.`;
  }
  return `It was ${current.id === seen.id ? "changed" : "replaced"} meanwhile${by} (${at(current.updatedAt)}).`;
}

/**
 * @param {Silence} seen
 * @param {Silence} current
 */
function differences(seen, current) {
  /** @type {[string, (silence: Silence) => string | false | undefined][]} */
  const aspects = [
    ["It now covers", (silence) => nameOf([silence])],
    ["It now begins", ({ startsAt, status }) => status?.state === "pending" && formatTime(new Date(startsAt))],
    ["It now ends", ({ endsAt }) => formatTime(new Date(endsAt))],
    ["Its schedule is now:", ({ annotations }) => annotations?.amfast_repeat && repeatsOf(annotations)],
    ["Its comment is now", ({ comment }) => `"${comment}"`],
    ["Its author is now", ({ createdBy }) => createdBy],
  ];
  return aspects
    .filter(([, of]) => of(current) && of(current) !== of(seen))
    .map(([words, of]) => `${words} ${of(current)}.`);
}
