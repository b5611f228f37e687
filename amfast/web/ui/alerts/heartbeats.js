/**
 * Finds the heartbeats among some alerts, by comparing the list that has them with the one that has not.
 */

import * as api from "../common/api.js";
import { sumOf } from "../common/labels.js";
import { matchersFor } from "../common/matchers.js";

const ROWS = 1000;

/**
 * A matcher for their names. It is for their severities where the rows do not tell all names.
 *
 * @param {api.AlertSelection} selection
 */
export async function matchersOfHeartbeats({ matchers = [], receiver }) {
  const [all, problems] = await withAndWithout({ matchers, receiver }, 1);
  const counts = new Map(problems.total.severities.map(({ severity, alerts }) => [severity, sumOf(alerts)]));
  const severities = all.total.severities.filter(({ severity, alerts }) => sumOf(alerts) > (counts.get(severity) ?? 0));
  if (severities.length === 0) {
    return [];
  }
  const bySeverity = matchersFor({ severity: severities.map(({ severity }) => severity) });
  const [alike, others] = await withAndWithout({ matchers: [...matchers, ...bySeverity], receiver }, ROWS);
  const sizes = new Map(others.groups.map(({ id, alerts }) => [id, sumOf(alerts)]));
  const names = alike.groups
    .filter(({ id, alerts }) => sumOf(alerts) > (sizes.get(id) ?? 0))
    .map(({ commonLabels }) => commonLabels.alertname);
  const areAllNamed = names.length > 0 && names.every(Boolean) && !alike.next;
  return areAllNamed ? matchersFor({ alertname: names }) : bySeverity;
}

/**
 * @param {api.AlertSelection} selection
 * @param {number} limit
 */
function withAndWithout(selection, limit) {
  return Promise.all(
    [true, false].map((heartbeats) => api.summary({ ...selection, shown: { heartbeats } }, { limit })),
  );
}
