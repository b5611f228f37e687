/**
 * Finds the acknowledgements and silences of alerts in a gap. No list of alerts has them, as they do not fire.
 */

import * as api from "../common/api.js";
import { literal } from "../common/matchers.js";
import { ask } from "../common/request.js";
import { namedBy } from "./acknowledgement.js";
import { matchersOf } from "./problem_record.js";

/**
 * The active silences for an alertname, or all if there is none.
 *
 * @param {api.Texts} labels
 */
export async function silencesOf({ alertname }) {
  /** @type {api.Silence[]} */
  const silences = await ask(`silences?${api.query({ matchers: alertname ? matchersOf({ alertname }) : [] })}`);
  return silences.filter(({ status }) => status?.state === "active");
}

/**
 * The acknowledgements of any of some alerts.
 *
 * @param {api.Silence[]} silences
 * @param {string[]} fingerprints
 */
export function naming(silences, fingerprints) {
  return silences.filter((silence) => namedBy(silence).some((named) => fingerprints.includes(named)));
}

/**
 * A silence that spells out the values of all these alerts, as one from the form does. Only the node reads other
 * expressions.
 *
 * @param {api.Silence[]} silences
 * @param {{ labels: api.Texts }[]} alerts
 */
export function coveringAll(silences, alerts) {
  const spellsOut = (/** @type {api.Silence["matchers"][number]} */ { name, value, isRegex, isEqual = true }) =>
    isEqual &&
    alerts
      .map(({ labels }) => labels[name] ?? "")
      .every((text) => (isRegex ? value.split("|").includes(literal(text)) : value === text));
  const ordinary = silences.filter(({ annotations }) => !annotations?.amfast_alerts);
  return alerts.length > 0 ? ordinary.find(({ matchers }) => matchers.every(spellsOut)) : undefined;
}
