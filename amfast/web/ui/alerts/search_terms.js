/**
 * Understands and suggests karma's terms for the state and the receiver. As there, letter case does not count, and an
 * expression may match any part of a name.
 */

import { STATES } from "../common/address.js";
import * as api from "../common/api.js";
import { literal, readSearch } from "../common/matchers.js";

/** @typedef {{ name: string, isNegative: boolean, values: string[] }} Term with the states or receivers that it names */
/** @typedef {{ states?: api.State[], isUnprocessed?: boolean, receiver?: string, problems: string[], remarks: string[] }} Meaning */

const [STATE, RECEIVER] = ["@state", "@receiver"];
const SUPPRESSED = STATES.filter((state) => state !== "active");
const STATE_NAMES = ["active", "suppressed", ...SUPPRESSED, "unprocessed"];
/** @type {Record<string, string>} */
const SYNONYMS = { acked: "acknowledged", unacknowledged: "active", unacked: "active" };
const RECEIVERS_NAMED = 20;

/**
 * What some terms select. One that cannot be understood gives a problem and hides nothing.
 *
 * @param {string[]} texts
 * @returns {Promise<Meaning>}
 */
export async function meaningOf(texts) {
  const receivers = texts.some((text) => text.toLowerCase().startsWith(RECEIVER)) ? await receiverNames() : [];
  const results = texts.map((text) => readTerm(text, receivers));
  const terms = results.filter((result) => typeof result !== "string");
  const problems = results.filter((result) => typeof result === "string");
  const states = selected(terms, STATE, [...STATES, "unprocessed"]);
  const names = selected(terms, RECEIVER, receivers);
  const isUnprocessed = states?.join() === "unprocessed";
  if (names?.length === 0) {
    problems.push("These terms leave no receiver.");
  }
  const remarks = [
    isUnprocessed && "An alert is unprocessed only while its silences are checked, and is then listed as active.",
    terms.some(({ name, isNegative }) => name === RECEIVER && isNegative) &&
      "Alerts that also go to another receiver are still listed.",
  ];
  return {
    states: isUnprocessed ? ["active"] : states && STATES.filter((state) => states.includes(state)),
    isUnprocessed,
    receiver: names?.map(literal).join("|"),
    problems,
    remarks: remarks.filter((remark) => remark !== false),
  };
}

/**
 * The values that any term asks for and none excludes; nothing if no term has this name.
 *
 * @param {Term[]} terms
 * @param {string} name
 * @param {string[]} candidates
 */
function selected(terms, name, candidates) {
  const named = terms.filter((term) => term.name === name);
  const included = named.flatMap(({ isNegative, values }) => (isNegative ? [] : values));
  const excluded = named.flatMap(({ isNegative, values }) => (isNegative ? values : []));
  const isSelected = (/** @type {string} */ value) =>
    (included.length === 0 || included.includes(value)) && !excluded.includes(value);
  return named.length > 0 ? candidates.filter(isSelected) : undefined;
}

/**
 * @param {string} text
 * @param {string[]} receivers
 * @returns {Term | string} or what is wrong with it
 */
function readTerm(text, receivers) {
  const [matcher] = readSearch(text).matchers;
  const name = matcher?.name.toLowerCase();
  if (name !== STATE && name !== RECEIVER) {
    return `The search does not know ${text}. It knows @state=… and @receiver=…. To find a text with @, put it in quotes.`;
  }
  const { op, value } = matcher;
  const candidates = name === STATE ? STATE_NAMES : receivers;
  const searchedName = String((name === STATE && SYNONYMS[value.toLowerCase()]) || value);
  let pattern;
  try {
    pattern = new RegExp(op.endsWith("~") ? searchedName.replace(/^\(\?i\)/, "") : `^${literal(searchedName)}$`, "i");
  } catch {
    return `The regular expression of ${text} cannot be read.`;
  }
  const values = candidates
    .filter((candidate) => pattern.test(candidate))
    .flatMap((match) => (name === STATE && match === "suppressed" ? SUPPRESSED : match));
  if (values.length === 0) {
    const more = candidates.length > RECEIVERS_NAMED ? " and more" : "";
    return `${text} names no ${name.slice(1)}. There are ${candidates.slice(0, RECEIVERS_NAMED).join(", ")}${more}.`;
  }
  return { name, isNegative: op.startsWith("!"), values };
}

/**
 * How a term that is being typed may go on. A suggestion that ends with `=` is not complete.
 *
 * @param {{ name: string, op?: string, value: string }} typed
 */
export async function suggestions({ name, op, value }) {
  const lowered = name.toLowerCase();
  if (!op) {
    return [STATE, RECEIVER].filter((candidate) => candidate.startsWith(lowered)).map((candidate) => `${candidate}=`);
  }
  /** @type {string[]} */
  let values = [];
  if (lowered === STATE) {
    values = STATE_NAMES;
  } else if (lowered === RECEIVER) {
    values = await receiverNames();
  }
  return values
    .filter((candidate) => candidate.toLowerCase().includes(value.toLowerCase()))
    .map((candidate) => (op.endsWith("~") ? literal(candidate) : candidate))
    .map((candidate) => `${lowered}${op}${/^[\w./-]+$/.test(candidate) ? candidate : JSON.stringify(candidate)}`);
}

/** @returns {Promise<string[]>} */
async function receiverNames() {
  return (await api.receivers()).map(({ name }) => name);
}
