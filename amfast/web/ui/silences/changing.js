/**
 * Changes a silence, or all those of an acknowledgement, provided that they are still as the person saw them.
 */

import * as api from "../common/api.js";

/** @typedef {import("../common/api.js").Silence} Silence */

/**
 * Gives the silences as they are stored, which is what an Undo has seen.
 *
 * @param {Silence[]} changed
 * @param {api.Version[]} seen in the same order
 * @param {api.Version[]} [twins] which they are meant to double
 * @returns {Promise<Silence[]>}
 */
export function setParts(changed, seen, twins = []) {
  return eachPart(seen, async (index, versions) => ({
    ...changed[index],
    ...api.ownVersion(await api.setSilence(changed[index], [...versions, ...twins])),
  }));
}

/**
 * @param {Silence[]} parts
 * @returns {Promise<Silence[]>}
 */
export function endParts(parts) {
  return eachPart(parts, async (index, versions) => {
    const { id = "" } = parts[index];
    await api.expire(id, versions);
    return { ...parts[index], ...api.ownVersion(id), status: { state: "expired" } };
  });
}

/**
 * The first request names all parts, so that none is changed if a colleague has changed any.
 *
 * @param {api.Version[]} seen
 * @param {(index: number, versions: api.Version[]) => Promise<Silence>} change
 */
async function eachPart(seen, change) {
  const first = await change(0, seen);
  return [first, ...(await Promise.all(seen.slice(1).map((version, index) => change(index + 1, [version]))))];
}

/**
 * If the person looks at a silence that has got another id, show that one.
 *
 * @param {string | undefined} oldId
 * @param {string | undefined} id
 */
export function follow(oldId, id) {
  if (location.hash === `#/silences/${oldId}`) {
    location.hash = `#/silences/${id}`;
  }
}
