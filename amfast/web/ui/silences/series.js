/**
 * Lists a series of maintenance windows once, although each window is a silence.
 */

import * as api from "../common/api.js";
import { seriesId } from "./repetition.js";

/**
 * All silences by their end, with one window for each series, and the window that follows each running one.
 */
export async function listedOnce() {
  const [allSilences, series] = await Promise.all([api.silences(), api.series(1)]);
  allSilences.sort((first, second) => Date.parse(first.endsAt) - Date.parse(second.endsAt));
  const current = new Map(series.map(({ id, silenceID }) => [id, silenceID]));
  const listed = new Set(current.values());
  const latest = new Map(allSilences.map((silence) => [seriesId(silence), silence]));
  /** @type {Map<string, string>} */
  const following = new Map();
  const silences = allSilences.filter((silence) => {
    const shownId = current.get(seriesId(silence));
    if (!silence.annotations?.amfast_repeat || listed.has(silence.id ?? "")) {
      return true;
    }
    if (silence.status?.state === "pending" && shownId) {
      following.set(shownId, silence.id ?? "");
      return false;
    }
    return silence.status?.state !== "expired" || (!shownId && latest.get(seriesId(silence)) === silence);
  });
  return { silences, following };
}
