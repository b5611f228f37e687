/**
 * What can be done with a silence, a maintenance window or an acknowledgement in one tap.
 */

import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { notice, noticeFailure } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";
import { isAcknowledgement, titleOf } from "./acknowledgements.js";
import { listedOnce } from "./recurring.js";

/** @typedef {import("../common/api.js").Silence} Silence */

const HOUR = 3_600_000;
/** The next silence moves up when one expires. The second half of a double tap must not expire that one, too. */
const SECOND_TAP_MS = 800;
let expiredMs = 0;
/** A row is made anew every minute, and must not fold up under the user's thumb. @type {Set<string>} */
const unfoldedIds = new Set();

/**
 * Buttons for a silence, if the user may change it. Each action can be undone.
 *
 * @param {Silence[]} parts the silence, or all those of an acknowledgement
 * @param {string} [next] the id of the window that follows it in its recurring silence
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
  const longer = button("+1 h", () => extend(parts));
  if (!silence.annotations?.amfast_repeat) {
    let end;
    if (isAcknowledgement(silence)) {
      end = button("Take back", () => takeBack(parts));
    } else {
      end = button("Expire", () => expire(silence));
    }
    return h("p", { class: "actions" }, longer, edit(id, "Edit"), end);
  }
  const endRecurrence = button("End recurrence", () => expire(silence, next));
  if (silence.status?.state !== "active") {
    return h("p", { class: "actions" }, skipButton(id), edit(id, "Edit recurrence"), endRecurrence);
  }
  return h(
    "p",
    { class: "actions" },
    longer,
    finishButton(silence),
    moreButton(id),
    skipButton(next),
    edit(id, "Edit window"),
    next && edit(next, "Edit recurrence"),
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
  return button("End this window", () => finish(running));
}

/** @param {string} [pendingId] of the first window that has not begun */
export function skipButton(pendingId) {
  return pendingId && button("Skip the next", () => skip(pendingId));
}

/**
 * @param {string} text
 * @param {() => Promise<void>} act
 */
function button(text, act) {
  return h("button", { onclick: () => act().catch(noticeFailure) }, text);
}

/** @param {Silence[]} parts */
async function extend(parts) {
  const [first] = parts;
  const endsAt = new Date(Date.parse(first.endsAt) + HOUR);
  await Promise.all(parts.map((part) => api.setSilence({ ...part, endsAt: endsAt.toISOString() })));
  let verb = "Planned";
  if (first.status?.state === "active") {
    verb = isAcknowledgement(first) ? "Acknowledged" : "Silenced";
  }
  notice(`${verb} until ${formatTime(endsAt)}`, { label: "Undo", act: () => Promise.all(parts.map(api.setSilence)) });
}

/** @param {Silence[]} parts */
async function takeBack(parts) {
  if (isSecondTap()) {
    return;
  }
  await Promise.all(parts.map(({ id = "" }) => api.expire(id)));
  expiredMs = Date.now();
  notice(`Taken back: ${titleOf(parts)}`, {
    label: "Undo",
    async act() {
      const [id] = await Promise.all(parts.map(api.setSilence));
      if (location.hash === `#/silences/${parts[0].id}`) {
        location.hash = `#/silences/${id}`;
      }
    },
  });
}

/** Whether this is the second half of a double tap. The clock of the nodes may be corrected between the two. */
function isSecondTap() {
  if (Date.now() - expiredMs < SECOND_TAP_MS) {
    return true;
  }
  expiredMs = Date.now();
  return false;
}

/** @param {Silence} running */
async function finish(running) {
  if (!isSecondTap()) {
    const { next } = await api.changeWindow("finish", running.id ?? "");
    notice(`The window ends in two seconds. ${wordsForNext(next)}`, {
      label: "Undo",
      act: () => api.setSilence(running),
    });
  }
}

/** @param {string} id of the pending window */
async function skip(id) {
  if (!isSecondTap()) {
    const pending = await api.silence(id);
    const { window, next } = await api.changeWindow("skip", id);
    notice(`Skipped ${formatTime(new Date(window.startsAt))}. ${wordsForNext(next)}`, {
      label: "Undo",
      act: () => api.setSilence(pending),
    });
  }
}

/** @param {{ startsAt: string }} [next] */
function wordsForNext(next) {
  return next ? `The next begins ${formatTime(new Date(next.startsAt))}.` : "It was the last one.";
}

/**
 * @param {Silence} silence
 * @param {string} [next] the id of the window that follows it, which may have been edited or skipped
 */
async function expire(silence, next) {
  if (isSecondTap()) {
    return;
  }
  const pending = next ? await api.silence(next) : undefined;
  const answer = await api.expire(silence.id ?? "");
  const ended = answer?.runningID
    ? "The recurring silence has ended. Its running window goes on."
    : "The recurring silence has ended";
  expiredMs = Date.now();
  // The node moves a start in the past to the present.
  // By the id it knows the author; a recurring silence has its own for that.
  const restored = { ...silence, id: silence.annotations?.amfast_repeat ? undefined : silence.id };
  notice(silence.annotations?.amfast_repeat ? ended : "Expired", {
    label: "Undo",
    async act() {
      const id = await api.setSilence(restored);
      const successor = pending && (await listedOnce()).following.get(id);
      if (successor) {
        await api.setSilence({ ...pending, id: successor });
      }
      if (location.hash === `#/silences/${silence.id}`) {
        location.hash = `#/silences/${id}`;
      }
    },
  });
}
