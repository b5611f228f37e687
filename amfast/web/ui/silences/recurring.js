/**
 * Lists a recurring silence once, although each window is a silence.
 */

import * as api from "../common/api.js";
import { recurringId } from "./repetition.js";

/**
 * All silences by their end, with one window for each recurring silence, and the window that follows each running one.
 */
export async function listedOnce() {
  const [allSilences, recurringSilences] = await Promise.all([api.silences(), api.recurringSilences(1)]);
  allSilences.sort((first, second) => Date.parse(first.endsAt) - Date.parse(second.endsAt));
  const current = new Map(recurringSilences.map(({ id, silenceID }) => [id, silenceID]));
  const listed = new Set(current.values());
  const latest = new Map(allSilences.map((silence) => [recurringId(silence), silence]));
  /** @type {Map<string, api.Silence>} */
  const following = new Map();
  const silences = allSilences.filter((silence) => {
    const shownId = current.get(recurringId(silence));
    if (!silence.annotations?.amfast_repeat || listed.has(silence.id ?? "")) {
      return true;
    }
    if (silence.status?.state === "pending" && shownId) {
      following.set(shownId, silence);
      return false;
    }
    return silence.status?.state !== "expired" || (!shownId && latest.get(recurringId(silence)) === silence);
  });
  return { silences, following };
}
