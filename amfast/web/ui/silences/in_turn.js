/**
 * Keeps the answers for a list in order, and changes that come together from each asking for all silences.
 */

/**
 * A function that runs one refresh at a time, for all topics that have come meanwhile.
 *
 * @param {(topics: string[]) => Promise<void>} refresh
 */
export function inTurn(refresh) {
  /** @type {string[]} */
  const topics = [];
  let running = Promise.resolve();
  /** @type {Promise<void> | undefined} */
  let waiting;
  return (/** @type {string} */ topic) => {
    topics.push(topic);
    waiting ??= running.then(() => {
      waiting = undefined;
      return refresh(topics.splice(0));
    });
    running = waiting.catch(() => {});
    return waiting;
  };
}
