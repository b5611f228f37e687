/**
 * Chooses the labels of a row. Those that tell it from the other rows come first, and as many follow as have room.
 */

import { LOCATION_LABELS, sumOf, summaryOf } from "../common/labels.js";
import { recall, remember } from "../common/memory.js";

/** @typedef {import("../common/api.js").Group} Group */
/** @typedef {import("../common/api.js").Texts} Texts */
/** @typedef {{ name: string, values: string[], isPartial: boolean }} RowLabel */
/** @typedef {Texts | null} Usual the labels that nearly all rows have; null if not all rows are loaded */

/** A row shows these in elements of their own. */
export const IN_HEADING = ["alertname", "severity"];
const HIDDEN = "hiddenLabels";
/** One tap acknowledges a whole row, so it has to show if its alerts differ in one of these. */
const OWNERS = ["team", "env", "environment"];
const NEARLY_ALL = 0.8;
const FEWEST_SHARING = 3;
/** With more labels in which its groups differ, a fold would have no room for their values. */
const DIFFERING_SHOWN = 3;
/** The margins of a value, and the words "+ more", are as wide as this many characters. */
const [MARGINS, MORE] = [4, 7];

/** The names that this person does not want to see in rows. */
export function hiddenLabels() {
  return recall(HIDDEN).split("\n").filter(Boolean);
}

/** @param {string[]} names */
export function hideLabels(names) {
  remember(HIDDEN, names.join("\n"));
}

/**
 * The labels that nearly all rows have with the same value, and nearly all groups too, of which a fold has many.
 *
 * @param {Group[]} groups
 * @returns {Texts}
 */
export function usualLabels(groups) {
  const fewest = Math.max(NEARLY_ALL * countGroups(groups), FEWEST_SHARING);
  const isInNearlyAllRows = (/** @type {string[]} */ [name, value]) =>
    groups.filter(({ commonLabels }) => commonLabels[name] === value).length >= NEARLY_ALL * groups.length;
  return Object.fromEntries(
    [...countValues(groups)].flatMap(([name, counts]) =>
      [...counts]
        .filter(([, count]) => count >= fewest)
        .map(([value]) => [name, value])
        .filter(isInNearlyAllRows),
    ),
  );
}

/**
 * A fold counts as all of its groups.
 *
 * @param {Group[]} groups
 */
function countGroups(groups) {
  return groups.reduce((sum, { fold }) => sum + (fold?.groups ?? 1), 0);
}

/**
 * For each label, how many groups have each of its values.
 *
 * @param {Group[]} groups
 */
function countValues(groups) {
  /** @type {Map<string, Map<string, number>>} */
  const byName = new Map();
  for (const group of groups) {
    for (const [name, value] of Object.entries(group.commonLabels).filter(([name]) => !IN_HEADING.includes(name))) {
      const counts = byName.get(name) ?? new Map();
      byName.set(name, counts.set(value, (counts.get(value) ?? 0) + countGroups([group])));
    }
  }
  return byName;
}

/**
 * The labels of each row of a list.
 *
 * @param {Group[]} groups
 * @param {{ usual: Usual, column?: string, room: number }} list what it says above its rows, and the characters in each
 */
export function labelsOfRows(groups, { usual: knownUsual, column, room }) {
  const usual = knownUsual ?? {};
  const leftOut = [...IN_HEADING, ...hiddenLabels(), column];
  const ofAll = countValues(groups);
  const groupCount = countGroups(groups);
  const isOfAll = (/** @type {string} */ name, /** @type {string} */ value) =>
    knownUsual !== null && ofAll.get(name)?.get(value) === groupCount;
  const ofNamesakes = new Map(
    [...new Set(groups.map(({ commonLabels }) => commonLabels.alertname))].map((alertname) => [
      alertname,
      countValues(groups.filter(({ commonLabels }) => commonLabels.alertname === alertname)),
    ]),
  );
  return groups.map((group) => {
    const { labels, commonLabels, varying } = group;
    const names = Object.keys(commonLabels).filter(
      (name) => !leftOut.includes(name) && usual[name] !== commonLabels[name],
    );
    const variety = (/** @type {string} */ name) => ofNamesakes.get(commonLabels.alertname)?.get(name)?.size ?? 0;
    names.sort((first, second) => variety(second) - variety(first));
    const hasSummary = summaryOf({ ...group.oldest.annotations, ...group.commonAnnotations }) !== "";
    // These have made rows of their own for alerts with the same name.
    const separating = { ...labels, ...usual, ...group.routedBy };
    const ranked = new Set([
      ...names.filter((name) => (name in separating || OWNERS.includes(name)) && variety(name) > 1),
      ...mixedLabels(group, usual).filter((name) => !leftOut.includes(name)),
      ...(varying && !leftOut.includes(varying.name) ? [varying.name] : []),
      ...LOCATION_LABELS.filter((name) => names.includes(name)).slice(0, 1),
      ...names.filter((name) => group.fold && OWNERS.includes(name)),
      ...names.filter((name) => name in usual),
      ...names.filter((name) => name in labels),
      ...names.filter((name) => !hasSummary || !isOfAll(name, commonLabels[name])),
    ]);
    const has = (/** @type {string} */ name) => name in commonLabels || name in group.oldest.labels;
    // Below "Mostly env=staging", a row without that label would look like one of staging.
    const lacking = OWNERS.filter((name) => name in usual && !has(name) && !leftOut.includes(name));
    return [
      ...lacking.map((name) => ({ name, values: [], isPartial: false })),
      ...fitting(group, [...ranked], room, usual),
    ];
  });
}

/**
 * What a row has of one label, however usual or hidden that is.
 *
 * @param {Group} group
 * @param {string} name
 * @returns {RowLabel}
 */
export function labelOfRow({ commonLabels, oldest, fold }, name) {
  if (name in commonLabels) {
    return { name, values: [commonLabels[name]], isPartial: false };
  }
  const ofFold = fold?.differing.find((label) => label.name === name);
  const values = ofFold?.values.map(({ value }) => value) ?? (name in oldest.labels ? [oldest.labels[name]] : []);
  return { name, values, isPartial: ofFold ? ofFold.distinct > values.length : values.length > 0 };
}

/**
 * The labels in which the alerts of a row differ, although a reader would take them to be alike.
 *
 * @param {Group} group
 * @param {Texts} usual
 */
function mixedLabels({ oldest, varying, fold, commonLabels }, usual) {
  const named = fold
    ? [...Object.keys(commonLabels), ...differingLabels(fold).map(({ name }) => name)]
    : [varying?.name];
  return Object.keys(oldest.labels).filter((name) => !named.includes(name) && (name in usual || OWNERS.includes(name)));
}

/**
 * The labels in which the groups of a fold differ, as far as its row has room. Those that say whose they are come first,
 * then the one that the node finds most telling, and then those with few values, which say where a storm is.
 *
 * @param {import("../common/api.js").Fold} fold
 */
export function differingLabels({ differing }) {
  const hidden = hiddenLabels();
  const listed = differing.filter(({ name }) => !hidden.includes(name));
  return [...listed.slice(0, 1), ...listed.slice(1).sort((first, second) => first.distinct - second.distinct)]
    .sort((first, second) => Number(OWNERS.includes(second.name)) - Number(OWNERS.includes(first.name)))
    .slice(0, DIFFERING_SHOWN);
}

/**
 * Some labels are shown even if they have to be cut short: the first, a second that says where the alerts are, and any
 * that a reader would else take to have its usual value.
 *
 * @param {Group} group
 * @param {string[]} names the most telling first
 * @param {number} room in characters
 * @param {Texts} usual
 * @returns {RowLabel[]}
 */
function fitting(group, names, room, usual) {
  const { labels, commonLabels, oldest, varying, alerts } = group;
  const [mixed, ofOldest] = [mixedLabels(group, usual), { ...commonLabels, ...oldest.labels }];
  const valuesOf = (/** @type {string} */ name) => (name === varying?.name ? varying.values : [ofOldest[name]]);
  const widthOf = (/** @type {string} */ name) =>
    name.length + valuesOf(name)[0].length + MARGINS + (mixed.includes(name) ? MORE : 0);
  const isWhere = (/** @type {string} */ name) =>
    name in labels || name === varying?.name || LOCATION_LABELS.includes(name);
  const alwaysShown = names.filter(
    (name, index) => index === 0 || (index === 1 && isWhere(name)) || name in usual || mixed.includes(name),
  );
  const roomForMore = varying && sumOf(alerts) > 2 ? MORE : 0;
  let roomLeft = room - roomForMore - alwaysShown.reduce((sum, name) => sum + widthOf(name), 0);
  const fits = (/** @type {number} */ width) => {
    roomLeft -= width;
    return roomLeft >= 0;
  };
  return names.flatMap((name) => {
    if (!alwaysShown.includes(name) && !fits(widthOf(name))) {
      return [];
    }
    const values = valuesOf(name).filter((value, index) => index === 0 || fits(value.length + MARGINS));
    return {
      name,
      values,
      isPartial: mixed.includes(name) || (name === varying?.name && values.length < sumOf(alerts)),
    };
  });
}
