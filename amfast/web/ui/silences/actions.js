/**
 * What can be done with a silence, a maintenance window or an acknowledgement in one tap.
 */

import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { notice, noticeFailure } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";
import { inBurst } from "../frame/live.js";
import { isAcknowledgement } from "./acknowledgements.js";
import { endParts, follow, setParts } from "./changing.js";
import { explained, nameOf, written } from "./meanwhile.js";
import { listedOnce } from "./recurring.js";

/** @typedef {import("../common/api.js").Silence} Silence */

const HOUR = 3_600_000;
const SECOND_TAP_MS = 800;
const NAMES_SHOWN = 3;
/** A browser has six connections to a host, and the lists need some. */
const AT_ONCE = 4;
/** The buttons whose action is under way, or has just ended. @type {Set<string>} */
const tapped = new Set();
/** What "+1 h" and its Undo have last made of silences, by their ids. @type {Map<string | undefined, Silence>} */
const extended = new Map();
let extending = Promise.resolve();
/** A row is made anew every minute, and must not fold up under the user's thumb. @type {Set<string>} */
const unfoldedIds = new Set();

/**
 * Buttons for a silence, if the user may change it. Each action can be undone.
 *
 * @param {Silence[]} parts the silence, or all those of an acknowledgement
 * @param {Silence} [next] the window that follows it in its recurring silence
 */
export function actions(parts, next) {
  const [silence] = parts;
  if (!user.mayChange(silence)) {
    return undefined;
  }
  const id = silence.id ?? "";
  const edit = (/** @type {string} */ silenceId, /** @type {string} */ text) =>
    h("a", { class: "button", href: `#/silences/${silenceId}/edit` }, text);
  if (silence.status?.state === "expired") {
    // The form could copy only one part.
    return parts.length === 1 && h("p", { class: "actions" }, edit(id, "Silence again"));
  }
  const longer = h("button", { onclick: () => extendInTurn(parts) }, "+1 h");
  if (!silence.annotations?.amfast_repeat) {
    const end = button(isAcknowledgement(silence) ? "Take back" : "Expire", parts, () => endAll([parts]));
    return h("p", { class: "actions" }, longer, edit(id, "Edit"), end);
  }
  const endRecurrence = button("End recurrence", next ? [silence, next] : parts, () => endRecurring(silence, next));
  if (silence.status?.state !== "active") {
    return h("p", { class: "actions" }, skipButton(silence), edit(id, "Edit recurrence"), endRecurrence);
  }
  return h(
    "p",
    { class: "actions" },
    longer,
    finishButton(silence),
    moreButton(id),
    skipButton(next),
    edit(id, "Edit window"),
    next && edit(next.id ?? "", "Edit recurrence"),
    endRecurrence,
  );
}

/**
 * A button that shows or hides those after it. Maintenance mostly ends early or takes longer, so the rest is rare.
 *
 * @param {string} id of the running window
 */
function moreButton(id) {
  const more = h("button", { class: "folding", "aria-expanded": String(unfoldedIds.has(id)), onclick: toggle }, "More");
  return more;

  function toggle() {
    if (!unfoldedIds.delete(id)) {
      unfoldedIds.add(id);
    }
    more.setAttribute("aria-expanded", String(unfoldedIds.has(id)));
  }
}

/** @param {Silence} running */
export function finishButton(running) {
  return button("End this window", [running], () => finish(running));
}

/** @param {Silence} [pending] the first window that has not begun */
function skipButton(pending) {
  return pending && button("Skip the next", [pending], () => skip(pending));
}

/**
 * A button that takes no second half of a double tap, even if its row is made anew between the two.
 *
 * @param {string} text
 * @param {Silence[]} parts
 * @param {() => Promise<unknown>} act
 */
function button(text, parts, act) {
  const key = `${text} ${parts[0].id}`;
  return h("button", { onclick }, text);

  async function onclick() {
    if (!tapped.has(key)) {
      tapped.add(key);
      await explained(parts, act).catch(noticeFailure);
      setTimeout(() => tapped.delete(key), SECOND_TAP_MS);
    }
  }
}

/**
 * Each tap counts, and goes on from the one before, which the row may not show yet.
 *
 * @param {Silence[]} shown
 */
function extendInTurn(shown) {
  extending = extending.then(() => {
    const parts = shown.map(withOwnExtension);
    return explained(parts, () => extend(parts)).catch(noticeFailure);
  });
}

/** @param {Silence} shown */
function withOwnExtension(shown) {
  const own = extended.get(shown.id);
  return own && (own.updatedAt ?? "") > (shown.updatedAt ?? "") ? own : shown;
}

/** @param {Silence[]} parts */
async function extend(parts) {
  const [first] = parts;
  const endsAt = new Date(Date.parse(first.endsAt) + HOUR);
  const longer = parts.map((part) => ({ ...part, endsAt: endsAt.toISOString() }));
  const made = await setOwn(longer, parts);
  let verb = "Planned";
  if (first.status?.state === "active") {
    verb = isAcknowledgement(first) ? "Acknowledged" : "Silenced";
  }
  notice(`${verb} until ${formatTime(endsAt)}: ${nameOf(parts)}`, {
    label: "Undo",
    act: () => explained(made, () => setOwn(parts, made)),
  });
}

/**
 * @param {Silence[]} changed
 * @param {Silence[]} seen
 */
async function setOwn(changed, seen) {
  const made = await setParts(changed, seen);
  for (const silence of made) {
    extended.set(silence.id, silence);
  }
  return made;
}

/**
 * End silences and acknowledgements that do not recur, with one notice and one Undo. Those that somebody has changed
 * since they were shown stay, and the notice names them.
 *
 * @param {Silence[][]} taps each a silence, or all those of an acknowledgement
 */
export async function endAll(taps) {
  const { results, failure } = await eachOf(taps, async (parts) => ({
    parts,
    ended: await explained(parts, () => endParts(parts)),
  }));
  if (results.length === 0) {
    noticeFailure(new Error(failure));
    return;
  }
  const names = results.slice(0, NAMES_SHOWN).map(({ parts }) => nameOf(parts));
  const more = results.length > NAMES_SHOWN ? ` and ${results.length - NAMES_SHOWN} more` : "";
  const verb = results.every(({ parts }) => isAcknowledgement(parts[0])) ? "Taken back" : "Expired";
  const text = `${verb}: ${names.join("; ")}${more}`;
  const undo = {
    label: "Undo",
    async act() {
      const restore = restoring();
      const undone = await eachOf(results, ({ parts, ended }) => explained(ended, () => restore(parts, ended)));
      if (undone.failure) {
        throw new Error(undone.failure);
      }
    },
  };
  if (failure) {
    noticeFailure(new Error(`${failure} ${text}`), undo);
  } else {
    notice(text, undo);
  }
}

/**
 * Act on each item, a few at a time, whatever becomes of the others.
 *
 * @template T, R
 * @param {T[]} items
 * @param {(item: T) => Promise<R>} act
 */
async function eachOf(items, act) {
  /** @type {PromiseSettledResult<R>[]} */
  const outcomes = [];
  await inBurst(async () => {
    for (let start = 0; start < items.length; start += AT_ONCE) {
      outcomes.push(...(await Promise.allSettled(items.slice(start, start + AT_ONCE).map(act))));
    }
  });
  const reasons = outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason.message] : []));
  const others = reasons.length > 1 ? ` Nor did it for ${reasons.length - 1} more.` : "";
  return {
    results: outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : [])),
    failure: reasons.length > 0 ? reasons[0] + others : "",
  };
}

/**
 * Gives a function that brings silences back. The node moves a start in the past to the present, and knows the author
 * by the id. Those with the same matchers go in turn and name each other, or the node would refuse them as twins.
 */
function restoring() {
  /** @type {Map<string, Promise<api.Version[]>>} */
  const restoredByMatchers = new Map();
  return (/** @type {Silence[]} */ parts, /** @type {Silence[]} */ ended) => {
    const key = written(parts[0]).join();
    const earlier = restoredByMatchers.get(key) ?? Promise.resolve([]);
    const restored = earlier.then(async (twins) => {
      const [{ id }] = await setParts(parts, ended, twins);
      follow(parts[0].id, id);
      return [{ id }, ...twins];
    });
    restoredByMatchers.set(
      key,
      restored.catch(() => earlier),
    );
    return restored;
  };
}

/** @param {Silence} running */
async function finish(running) {
  const { next } = await api.changeWindow("finish", running.id ?? "", [running]);
  const made = api.ownVersion(running.id);
  notice(`The window ends in two seconds: ${nameOf([running])}. ${wordsForNext(next)}`, {
    label: "Undo",
    act: () => explained([{ ...running, ...made }], () => api.setSilence(running, [made])),
  });
}

/** @param {Silence} pending */
async function skip(pending) {
  const { window, next } = await api.changeWindow("skip", pending.id ?? "", [pending]);
  const made = api.ownVersion(pending.id);
  notice(`Skipped ${formatTime(new Date(window.startsAt))}: ${nameOf([pending])}. ${wordsForNext(next)}`, {
    label: "Undo",
    act: () => explained([{ ...pending, ...made }], () => api.setSilence(pending, [made])),
  });
}

/** @param {{ startsAt: string }} [next] */
function wordsForNext(next) {
  return next ? `The next begins ${formatTime(new Date(next.startsAt))}.` : "It was the last one.";
}

/**
 * @param {Silence} shown the running or the next window
 * @param {Silence} [pending] the window that follows it, which may have been edited or skipped
 */
async function endRecurring(shown, pending) {
  const answer = await api.expire(shown.id ?? "", pending ? [shown, pending] : [shown]);
  const made = api.ownVersion(shown.id);
  const rest = answer?.runningID ? " Its running window goes on." : "";
  notice(`The recurring silence has ended: ${nameOf([shown])}.${rest}`, {
    label: "Undo",
    async act() {
      // A recurring silence has an id of its own, by which the node knows the author.
      const id = await api.setSilence({ ...shown, id: undefined }, [made]);
      const successor = pending && (await listedOnce()).following.get(id);
      if (successor) {
        await api.setSilence({ ...pending, id: successor.id }, [successor]);
      }
      follow(shown.id, id);
    },
  });
}
