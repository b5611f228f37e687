/**
 * Orders the rows of several answers as the node orders those of one.
 */

import { KIND_ORDER, kindOf } from "../common/labels.js";

/** @typedef {import("../common/api.js").Group} Group */

const STAGES = ["undelivered", "escalated", "unacknowledged", "acknowledged", "quiet"];

/**
 * Muted rows come last. The others go by severity, and rows of one severity by how much they need a person.
 *
 * @param {Group} first
 * @param {Group} second
 */
export function byUrgency(first, second) {
  return (
    Number(first.stage === "quiet") - Number(second.stage === "quiet") ||
    bySeverity(first.severity, second.severity) ||
    byStage(first, second)
  );
}

/**
 * @param {Group} first
 * @param {Group} second
 */
export function byStage(first, second) {
  return STAGES.indexOf(first.stage) - STAGES.indexOf(second.stage);
}

/**
 * @param {string} first
 * @param {string} second
 */
export function bySeverity(first, second) {
  return KIND_ORDER.indexOf(kindOf(first)) - KIND_ORDER.indexOf(kindOf(second));
}
