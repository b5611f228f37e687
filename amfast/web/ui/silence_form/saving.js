/**
 * Makes or changes a silence as the form says, and offers to take that back.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { notice } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import { isAcknowledgement } from "../silences/acknowledgements.js";

/** @typedef {import("../common/api.js").Silence} Silence */
/** @typedef {import("../common/api.js").Texts} Texts */

const OF_RECURRING = /^amfast_(repeat|until|series|window|origin|day)$/;
/** In every zone, a day is over so long after it has begun in UTC. */
const TWO_DAYS_MS = 2 * 86_400_000;

/**
 * Gives the id of the silence.
 *
 * @param {Pick<Silence, "matchers" | "createdBy" | "comment">} fields
 * @param {{ times?: { startsAt: string, endsAt: string }, repeats?: Texts }} when
 * @param {Silence} [original] the silence that is changed. One that has ended is only the pattern of another
 */
export async function save(fields, { times, repeats }, original) {
  const old = original?.status?.state === "expired" ? undefined : original;
  // A copy must not bring a recurring silence back, nor pass for an acknowledgement.
  const annotations = without(original?.annotations, old ? undefined : /^amfast_/);
  // A single silence becomes a recurring one, or the other way round.
  const isOtherKind = old?.status?.state === "pending" && Boolean(repeats) !== Boolean(annotations.amfast_repeat);
  // The node answers with the recurring silence that it has already, which may be a colleague's.
  const startsRecurring = repeats && (!old || isOtherKind);
  const existingRecurring = startsRecurring ? await api.recurringSilences(1) : [];
  if (old?.annotations?.amfast_repeat || old?.annotations?.amfast_acknowledged) {
    await refuseIfStale(old, Boolean(repeats));
  }
  let id;
  if (old && repeats && !isOtherKind) {
    // A day in the past is a slip, such as the wrong year, and must not end the recurring silence.
    if (Date.parse(repeats.amfast_until) < nowMs() - TWO_DAYS_MS) {
      throw new api.Failed(`no window is left until ${repeats.amfast_until}`, 0, "badLastDay");
    }
    // Without times, the node takes the next window of the repetition.
    const unchangedFields = repeats.amfast_repeat === annotations.amfast_repeat ? old : { id: old.id };
    id = await api.setSilence({ ...unchangedFields, ...fields, annotations: { ...annotations, ...repeats } });
  } else if (old && !isOtherKind) {
    id = await api.setSilence({ ...old, ...fields, ...times });
  } else {
    id = await api.setSilence({
      ...fields,
      ...times,
      annotations: { ...without(annotations, OF_RECURRING), ...repeats },
    });
    if (old) {
      await api.expire(old.id ?? "").catch((error) => {
        throw new Error(`The new silence is made, but the old one may still hold. ${error.message}`);
      });
    }
  }
  const savedRecurring = repeats && (await api.recurringWith(id));
  const planned = savedRecurring && !savedRecurring.hasEnded && savedRecurring;
  if (planned && existingRecurring.some((recurring) => recurring.id === planned.id)) {
    notice(`This recurring silence exists already. It now repeats until ${planned.until}.`);
  } else {
    const hasEndedRecurring = old && repeats && !planned;
    const words = hasEndedRecurring
      ? "The recurring silence has ended: no window is left until that day"
      : wordsFor(times, old);
    notice(words, { label: "Undo", act: () => undo(id, old, isOtherKind) });
  }
  return id;
}

/**
 * Give all silences of an acknowledgement another end, author or comment. Gives the id of the first.
 *
 * @param {Pick<Silence, "createdBy" | "comment">} fields
 * @param {{ times?: { startsAt: string, endsAt: string } }} when
 * @param {Silence[]} parts
 */
export async function saveParts({ createdBy, comment }, { times }, parts) {
  await Promise.all(parts.map((part) => refuseIfStale(part, false)));
  const { endsAt } = times ?? parts[0];
  const [id] = await Promise.all(parts.map((part) => api.setSilence({ ...part, createdBy, comment, endsAt })));
  notice(wordsFor(times, parts[0]), { label: "Undo", act: () => Promise.all(parts.map(api.setSilence)) });
  return id;
}

/**
 * A form posts the whole silence as it was when the form was opened. That would take back what a colleague has done
 * since, such as a skip, the end of a recurring silence, or taking an alert out of an acknowledgement.
 *
 * @param {Silence} shown
 * @param {boolean} isForRecurring
 */
async function refuseIfStale(shown, isForRecurring) {
  const stored = await api.silence(shown.id ?? "");
  // A window that has begun has a successor already, which would not get a change of the recurring silence.
  const hasBegun = isForRecurring && shown.status?.state === "pending" && stored.status?.state !== "pending";
  if (hasBegun || stored.updatedAt !== shown.updatedAt) {
    throw new Error("This has begun, ended or changed meanwhile, so nothing is saved. Open it again from the list.");
  }
}

/**
 * @param {{ startsAt: string, endsAt: string }} [times]
 * @param {Silence} [old]
 */
function wordsFor(times, old) {
  if (!times) {
    return "The recurring silence is planned";
  }
  const [start, end] = [new Date(times.startsAt), new Date(times.endsAt)];
  const isLater = start.getTime() > nowMs();
  const verb = old && isAcknowledgement(old) ? "Acknowledged" : "Silenced";
  return isLater ? `Planned from ${formatTime(start)} until ${formatTime(end)}` : `${verb} until ${formatTime(end)}`;
}

/**
 * @param {string} id that the silence has now: with other matchers or another repetition it became another one
 * @param {Silence | undefined} old
 * @param {boolean} isOtherKind
 */
async function undo(id, old, isOtherKind) {
  // An edit of its matchers would take the names of its alerts from an acknowledgement.
  const isMadeAgain = isOtherKind || (id !== old?.id && old?.annotations?.amfast_alerts !== undefined);
  const restored = old && (await api.setSilence({ ...old, id: isMadeAgain ? undefined : id }));
  if (!old || isMadeAgain) {
    await api.expire(id);
  }
  if (restored && location.hash === `#/silences/${id}`) {
    location.hash = `#/silences/${restored}`;
  }
}

/**
 * @param {Texts | undefined} annotations
 * @param {RegExp} [names]
 */
function without(annotations, names) {
  return Object.fromEntries(Object.entries(annotations ?? {}).filter(([name]) => !names?.test(name)));
}
