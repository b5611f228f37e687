/**
 * Lists a series of maintenance windows once, although each window is a silence.
 */

import * as api from "../common/api.js";
import { seriesId } from "./repetition.js";

/**
 * All silences by their end, with one window for each series, and the window that follows each running one.
 */
export async function listedOnce() {
  const [all, series] = await Promise.all([api.silences(), api.series(1)]);
  all.sort((one, other) => Date.parse(one.endsAt) - Date.parse(other.endsAt));
  const current = new Map(series.map(({ id, silenceID }) => [id, silenceID]));
  const listed = new Set(current.values());
  const latest = new Map(all.map((one) => [seriesId(one), one]));
  /** @type {Map<string, string>} */
  const following = new Map();
  const silences = all.filter((one) => {
    const shown = current.get(seriesId(one));
    if (!one.annotations?.amfast_repeat || listed.has(one.id ?? "")) {
      return true;
    }
    if (one.status?.state === "pending" && shown) {
      following.set(shown, one.id ?? "");
      return false;
    }
    return one.status?.state !== "expired" || (!shown && latest.get(seriesId(one)) === one);
  });
  return { silences, following };
}
