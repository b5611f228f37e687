/**
 * Orders the rows of several answers as the node orders those of one.
 */

import { KIND_ORDER, kindOf } from "../common/labels.js";

/** @typedef {import("../common/api.js").Group} Group */

const STAGES = ["undelivered", "escalated", "unacknowledged", "acknowledged", "quiet"];

/**
 * @param {Group} first
 * @param {Group} second
 */
export function byUrgency(first, second) {
  return STAGES.indexOf(first.stage) - STAGES.indexOf(second.stage) || bySeverity(first.severity, second.severity);
}

/**
 * @param {string} first
 * @param {string} second
 */
export function bySeverity(first, second) {
  return KIND_ORDER.indexOf(kindOf(first)) - KIND_ORDER.indexOf(kindOf(second));
}
