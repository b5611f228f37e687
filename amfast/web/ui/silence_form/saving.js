/**
 * Makes or changes a silence as the form says, and offers to take that back.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { notice } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import { isAcknowledgement } from "../silences/acknowledgements.js";
import { follow, setParts } from "../silences/changing.js";
import { explained, nameOf } from "../silences/meanwhile.js";

/** @typedef {import("../common/api.js").Silence} Silence */
/** @typedef {import("../common/api.js").Texts} Texts */

const OF_RECURRING = /^amfast_(repeat|until|series|window|origin|day|exceptions|moved_from)$/;
/** In every zone, a day is over so long after it has begun in UTC. */
const TWO_DAYS_MS = 2 * 86_400_000;

/**
 * Gives the id of the silence.
 *
 * @param {Pick<Silence, "matchers" | "createdBy" | "comment">} fields
 * @param {{ times?: { startsAt: string, endsAt: string }, repeats?: Texts }} when
 * @param {Silence} [original] the silence that is changed. One that has ended is only the pattern of another
 * @param {api.Version[]} [seen] the silences on which the person has based this
 */
export async function save(fields, { times, repeats }, original, seen) {
  const old = original?.status?.state === "expired" ? undefined : original;
  // A copy must not bring a recurring silence back, nor pass for an acknowledgement.
  const annotations = without(original?.annotations, old ? undefined : /^amfast_/);
  // A single silence becomes a recurring one, or the other way round.
  const isOtherKind = old?.status?.state === "pending" && Boolean(repeats) !== Boolean(annotations.amfast_repeat);
  // The node answers with the recurring silence that it has already, which may be a colleague's.
  const startsRecurring = repeats && (!old || isOtherKind);
  const existingRecurring = startsRecurring ? await api.recurringSilences(1) : [];
  let id;
  if (old && repeats && !isOtherKind) {
    // A day in the past is a slip, such as the wrong year, and must not end the recurring silence.
    if (Date.parse(repeats.amfast_until) < nowMs() - TWO_DAYS_MS) {
      throw new api.Failed(`no window is left until ${repeats.amfast_until}`, 0, "badLastDay");
    }
    // Without times, the node takes the next window of the repetition.
    const unchangedFields = repeats.amfast_repeat === annotations.amfast_repeat ? old : { id: old.id };
    id = await api.setSilence({ ...unchangedFields, ...fields, annotations: { ...annotations, ...repeats } }, seen);
  } else if (old && !isOtherKind) {
    // The fields for the times may be from before a colleague replaced the silence.
    const start = old.status?.state === "active" && { startsAt: old.startsAt };
    id = await api.setSilence({ ...old, ...fields, ...times, ...start }, seen);
  } else {
    const kept = without(annotations, OF_RECURRING);
    id = await api.setSilence({ ...fields, ...times, annotations: { ...kept, ...repeats } }, seen);
    if (old) {
      await api.expire(old.id ?? "", [old]).catch((error) => {
        throw new Error(`The new silence is made, but the old one may still hold. ${error.message}`);
      });
    }
  }
  const made = api.ownVersion(id);
  const savedRecurring = repeats && (await api.recurringWith(id));
  const planned = savedRecurring && !savedRecurring.hasEnded && savedRecurring;
  if (planned && existingRecurring.some((recurring) => recurring.id === planned.id)) {
    notice(`This recurring silence exists already: ${nameOf([fields])}. It now repeats until ${planned.until}.`);
  } else {
    const hasEndedRecurring = old && repeats && !planned;
    const words = hasEndedRecurring
      ? "The recurring silence has ended: no window is left until that day"
      : wordsFor(times, old);
    const saved = /** @type {Silence} */ ({ ...old, ...fields, ...times, ...made });
    const apart = planned && annotations.amfast_exceptions ? await wordsForSingles(planned.id) : "";
    notice(`${words}: ${nameOf([saved])}${apart}`, {
      label: "Undo",
      act: () => explained([saved], () => undo(made, old, isOtherKind)),
    });
  }
  return id;
}

/**
 * Names the moved windows that have left a recurring silence, as another schedule may have made them do.
 *
 * @param {string} recurringId
 */
async function wordsForSingles(recurringId) {
  return (await api.silences())
    .filter(({ status }) => status?.state !== "expired")
    .filter(({ annotations }) => annotations?.amfast_moved_from?.startsWith(`${recurringId} `))
    .map(({ startsAt }) => formatTime(new Date(startsAt)))
    .map((start) => `. The window moved to ${start} is a silence of its own, which stays if you end the recurrence`)
    .join("");
}

/**
 * Give all silences of an acknowledgement another end, author or comment. Gives the id of the first.
 *
 * @param {Pick<Silence, "createdBy" | "comment">} fields
 * @param {{ times?: { startsAt: string, endsAt: string } }} when
 * @param {Silence[]} parts
 */
export async function saveParts({ createdBy, comment }, { times }, parts) {
  const { endsAt } = times ?? parts[0];
  const made = await setParts(
    parts.map((part) => ({ ...part, createdBy, comment, endsAt })),
    parts,
  );
  notice(`${wordsFor(times, parts[0])}: ${nameOf(parts)}`, {
    label: "Undo",
    act: () => explained(made, () => setParts(parts, made)),
  });
  return made[0].id;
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
 * @param {api.Version} made what the silence is now: with other matchers or another repetition it became another one
 * @param {Silence | undefined} old
 * @param {boolean} isOtherKind
 */
async function undo(made, old, isOtherKind) {
  const { id = "" } = made;
  // An edit of its matchers would take the names of its alerts from an acknowledgement.
  const isMadeAgain = isOtherKind || (id !== old?.id && old?.annotations?.amfast_alerts !== undefined);
  const restored = old && (await api.setSilence({ ...old, id: isMadeAgain ? undefined : id }, [made]));
  if (!old || isMadeAgain) {
    // To make a recurring silence again may change the one that it replaces.
    await api.expire(id, old ? undefined : [made]);
  }
  if (restored) {
    follow(id, restored);
  }
}

/**
 * @param {Texts | undefined} annotations
 * @param {RegExp} [names]
 */
function without(annotations, names) {
  return Object.fromEntries(Object.entries(annotations ?? {}).filter(([name]) => !names?.test(name)));
}
