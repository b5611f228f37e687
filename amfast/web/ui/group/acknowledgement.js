/**
 * Reads the silences that are acknowledgements.
 */

/** @typedef {import("../common/api.js").Silence} Silence */

/** Only this beginning of its comment makes a silence of karma an acknowledgement. */
const KARMA = "ACK!";
/** The node writes this where nobody has given a comment. */
const NO_COMMENT = "Acknowledged";

/** @param {Silence} silence */
export function isAcknowledgement({ annotations, comment }) {
  return !annotations?.amfast_repeat && (Boolean(annotations?.amfast_acknowledged) || comment.startsWith(KARMA));
}

/**
 * The fingerprints of the alerts that it still covers. One of karma names none.
 *
 * @param {Silence} silence
 */
export function namedBy({ annotations = {} }) {
  const released = new Set(annotations.amfast_released?.split(" "));
  return (annotations.amfast_alerts?.split(" ") ?? []).filter((fingerprint) => !released.has(fingerprint));
}

/** @param {{ comment?: string }} acknowledgement */
export function commentOf({ comment = "" }) {
  return comment === NO_COMMENT ? "" : comment;
}

/**
 * @param {Silence} silence
 * @param {string} text
 */
export function withComment(silence, text) {
  const changed = { ...silence, comment: text || NO_COMMENT };
  return isAcknowledgement(changed) ? changed : { ...silence, comment: `${KARMA} ${text}` };
}
