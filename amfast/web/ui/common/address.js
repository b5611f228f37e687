/**
 * Reads addresses, in all the spellings that templates, runbooks and chats use, and makes the addresses of the views.
 *
 * Some templates escape a value with Go's `urlquery`, and others do not escape it at all. So `"a+b"` is `a b` in one link
 * and `a+b` in another. Where a value does not show how it was written, it has several readings, and `settled` takes
 * the one that an alert has.
 */

import { inQuotes, matchersFor, readListSearch, readMatchers, writeMatchers, writeWords } from "./matchers.js";

/** @typedef {import("./matchers.js").Matcher} Matcher */
/** @typedef {Partial<Record<import("./api.js").State, boolean>>} Shown */
/**
 * @typedef {object} Address
 * @property {string} view
 * @property {string} id of a silence or a group
 * @property {Matcher[]} matchers
 * @property {Matcher[][]} [readings] what each matcher may mean, the likeliest first, if any is ambiguous
 * @property {string[]} words that alerts have anywhere
 * @property {string[]} terms of the list's search that begin with an at sign
 * @property {Matcher[][]} [scopes] the teams whose alerts are listed, if the address says; empty for all
 * @property {boolean} heartbeats whether the list is to find the heartbeats
 * @property {string} receiver an expression for the names of receivers, empty for all
 * @property {Shown} [shown] the states of the alerts to list, if the address names any
 * @property {string} by the label whose values get a column each
 * @property {boolean} wall whether the list is for a screen on the wall
 * @property {boolean} unfolded whether each group has a row, also in a storm
 * @property {string} sort the column by which a group's table is sorted, after a minus for descending order
 * @property {boolean} acknowledge whether the link was made to acknowledge its group
 * @property {boolean} moved whether a link to another group has led here
 * @property {SilenceFilter} silences what the list of silences shows
 * @property {string} comment
 * @property {string} from the id of the group that a new silence is to cover
 * @property {string} unread what could not be read of the filter, empty if all was
 * @property {string[]} unused the parameters, with their values, that a silence cannot express
 */

/**
 * @typedef {object} SilenceFilter
 * @property {string} search as it was typed
 * @property {string} state
 * @property {boolean} mine
 * @property {boolean} unused whether only those that cover nothing are listed
 * @property {boolean} all whether a long list is shown whole
 */

export const SILENCE_STATES = ["active", "pending", "expired"];
const OF_SILENCES = ["state", "mine", "unused", "all"];
/** The states of alerts, in the order in which the web UI names them. */
export const STATES = /** @type {const} */ (["active", "acknowledged", "silenced", "inhibited", "muted"]);
const PARAMETERS = new Set([
  ..."filter search receiver group customGrouping comment from".split(" "),
  ..."by wall fold sort acknowledge moved scope heartbeats".split(" "),
  ...STATES,
  ...OF_SILENCES,
]);
/** These parameters select alerts, but not by their labels. */
const NO_MATCHERS = new Set(["search", "receiver", "scope", ...OF_SILENCES]);
/** An unescaped plus is a blank, unless it belongs to a regular expression. */
const BLANK = /(?<!(?<!%5C)(?:[.\])}]|%5D|%29|%7D|%2E)|\\|(?:\\|%5C)[dsw])\+/gi;
const QUOTE = '(?:"|%22)';
const OPERATOR_END = "(?:[=~]|%3D|%7E)(?:[ +]|%20)*";
const OPENING = OPERATOR_END + QUOTE;
const SEPARATORS = "(?:[ +,]|%20|%2C)*";
const NEXT_MATCHER = String.raw`${QUOTE}?(?:[\w.@-]|%40|%[89A-F]\w)+${QUOTE}?(?:[=!]|%3D|%21)`;
const CLOSING = `${QUOTE}(?=${SEPARATORS}(?:${NEXT_MATCHER}|(?:\\}|%7D)?(?:$|&|/#/)))`;
/** The end of a value such as `YQ==`, which looks like the beginning of another one. */
const LAST_SIGN = `${OPERATOR_END}(?=${CLOSING})(?!${QUOTE}(?!${QUOTE})${NEXT_MATCHER})`;
/** The value of a matcher within a value, as in `up{job="a"}`. */
const NESTED = `${OPENING}(?:(?!${QUOTE}).)*${QUOTE}`;
/** A value in a link, with its quotes. It may have quotes itself, so it ends only before the next matcher or parameter. */
const VALUE = new RegExp(`(${OPENING})((?:(?!${OPENING}).|${LAST_SIGN}|${NESTED})*?)(${CLOSING})`, "gi");
/** A sign that every function for escaping would have replaced. */
const RAW_SIGN = /[^\w.~+%!'()*-]|%(?![0-9a-f]{2})/i;
/** The escapes that a browser puts into a link by itself: of blanks, quotes, angle brackets, and all beyond ASCII. */
const BROWSER_ESCAPES = /%(?:20|22|3C|3E|60)|(?:%[89A-F][0-9A-F])+/g;
/** A version with the name of its build, such as `v1.31.4+k3s1`. */
const VERSION = /^v?\d+\.\d+\.\d+[\w.-]*\+[\w.-]+$/;

/**
 * @param {string} hash as the browser has it, with `#`
 * @returns {Address}
 */
export function readAddress(hash) {
  const text = hash
    .replace(/^#/, "")
    .replace(/&quot;|&#34;/g, "%22")
    .replace(/&amp;/g, "&");
  // Two templates in a row make two links, of which the second counts. A link in a value or a comment is none of them.
  const secondLink = masked(text)
    .replace(/[?&]comment=.*/, "")
    .lastIndexOf("/#/");
  const [path, ...query] = text.slice(secondLink < 0 ? 0 : secondLink + 2).split("?");
  const [, view = "", id = "", action = ""] = path.replace(/\/+$/, "").split("/");
  const parameters = readParameters(query.join("?"));
  const valuesByName = new Map(parameters);
  // The API takes a filter for each matcher, and some links are written like that.
  const valuesOf = (/** @type {string} */ parameterName) =>
    parameters.flatMap(([name, value]) => (name === parameterName ? value : []));
  const filters = valuesOf("filter").map((value) => readFilter(value, ["", "alerts"].includes(view)));
  const readings = filters.flatMap((filter) => filter.readings);
  const search = readListSearch(decoded(valuesByName.get("search") ?? ""));
  const customGrouping = valuesByName.has("customGrouping") ? valuesByName.get("group") : "";
  /** @type {Address} */
  const address = {
    view: view || "alerts",
    id: decoded(id),
    matchers: filters.flatMap(({ matchers }) => matchers),
    readings: readings.some(({ length }) => length > 1) ? readings : undefined,
    words: search.words,
    terms: [search, ...filters].flatMap(({ terms }) => terms),
    scopes: valuesByName.has("scope") ? readScopes(valuesOf("scope")) : undefined,
    heartbeats: readBoolean(valuesByName.get("heartbeats"), false),
    receiver: decoded(valuesByName.get("receiver") ?? ""),
    shown: readShown(valuesByName),
    by: decoded(valuesByName.get("by") ?? customGrouping ?? "").split(",")[0],
    wall: readBoolean(valuesByName.get("wall"), false),
    unfolded: !readBoolean(valuesByName.get("fold"), true),
    sort: decoded(valuesByName.get("sort") ?? ""),
    acknowledge: readBoolean(valuesByName.get("acknowledge"), false),
    moved: readBoolean(valuesByName.get("moved"), false),
    silences: readSilenceFilter(valuesByName),
    comment: readComment(valuesByName.get("comment") ?? ""),
    from: decoded(valuesByName.get("from") ?? ""),
    unread: filters.flatMap(({ unread }) => unread || []).join(", "),
    unused: parameters
      .filter(([name, value]) => (NO_MATCHERS.has(name) ? value : name && !PARAMETERS.has(name)))
      .map(([name, value]) => decoded(value ? `${name}=${value}` : name)),
  };
  if (address.view === "silences" && id) {
    if (id === "new" || id === "plan") {
      address.view = "new";
    } else {
      address.view = action === "edit" ? "edit" : "silence";
    }
  }
  return address;
}

/**
 * The address with that reading of each ambiguous value which an alert has. Without such an alert, or without an answer
 * of the node, the likeliest reading stays.
 *
 * @param {Address} address
 * @param {(matchers: Matcher[]) => Promise<boolean>} hasAlert
 * @returns {Promise<Address>}
 */
export async function settled({ readings = [], ...address }, hasAlert) {
  const matchers = [...address.matchers];
  for (const [index, choices] of readings.entries()) {
    if (choices.length === 1) {
      continue;
    }
    const known = matchers.filter((_, other) => other < index || readings[other].length === 1);
    // A negative matcher also names a value that some alert has.
    const op = choices[0].op.endsWith("~") ? "=~" : "=";
    const found = await Promise.all(
      choices.map((choice) => hasAlert([...known, { ...choice, op }]).catch(() => false)),
    );
    matchers[index] = choices[Math.max(0, found.indexOf(true))];
  }
  return { ...address, matchers };
}

/**
 * A text of the same length without the values of its matchers, whose signs separate nothing.
 *
 * @param {string} text
 */
function masked(text) {
  return text.replace(VALUE, ({ length }) => "_".repeat(length));
}

/** @param {Map<string, string>} valuesByName */
function readSilenceFilter(valuesByName) {
  return {
    search: readComment(valuesByName.get("search") ?? ""),
    state: SILENCE_STATES.find((state) => state === valuesByName.get("state")) ?? "active",
    mine: readBoolean(valuesByName.get("mine"), false),
    unused: readBoolean(valuesByName.get("unused"), false),
    all: readBoolean(valuesByName.get("all"), false),
  };
}

/** @param {Map<string, string>} valuesByName */
function readShown(valuesByName) {
  if (!STATES.some((state) => valuesByName.has(state))) {
    return undefined;
  }
  const active = readBoolean(valuesByName.get("active"), true);
  return Object.fromEntries(
    STATES.map((state) => [state, readBoolean(valuesByName.get(state), isUsual(state, active))]),
  );
}

/**
 * Whether a state is listed if an address names only other states. Acknowledged alerts go with the active ones.
 *
 * @param {string} state
 * @param {boolean} active
 */
function isUsual(state, active) {
  return active && (state === "active" || state === "acknowledged");
}

/** @param {string} text */
function readParameters(text) {
  /** @type {[name: string, value: string][]} */
  const parameters = [];
  const pieces = [...masked(text).matchAll(/(?<=^|&)[^&]*/g)].map(({ 0: { length }, index }) =>
    text.slice(index, index + length),
  );
  for (const piece of text ? pieces : []) {
    const [name, ...value] = piece.split("=");
    const last = parameters.at(-1);
    // A filter keeps whatever follows it, and says if that cannot be read. Other values would swallow a parameter.
    if (last && !PARAMETERS.has(name) && (last[0] === "filter" || last[1].includes("?") || value.length === 0)) {
      last[1] += `&${piece}`; // the value had an unescaped `&`
    } else {
      parameters.push([name, value.join("=")]);
    }
  }
  return parameters;
}

/**
 * Whatever is not the labels of a team, such as `all`, hides no alert.
 *
 * @param {string[]} texts
 */
function readScopes(texts) {
  const scopes = texts.map((text) => readFilter(text, false).matchers);
  return scopes.every((scope) => scope.length > 0 && scope.every(({ op }) => op === "=")) ? scopes : [];
}

/**
 * @param {string} text as it stands in the address
 * @param {boolean} takesTerms
 */
function readFilter(text, takesTerms) {
  const hasExpression = /([=!]|%(25)*(3D|21))(~|%(25)*7E)/i.test(text);
  const likeliest = (/** @type {string} */ value) =>
    unescaped(keepsPlus(value) ? value : value.replace(hasExpression ? BLANK : /\+/g, " "));
  /** @param {(value: string) => string} reading makes what stands between the quotes of a matcher */
  const read = (reading, spelling = text) => {
    const escaped = spelling.replace(
      VALUE,
      (_, opening, value, closing) => opening + encodeURIComponent(reading(value)) + closing,
    );
    const filter = decoded(hasExpression ? escaped : escaped.replaceAll("+", " "));
    const { terms, rest } = takesTerms ? readListSearch(filter) : { terms: [], rest: filter };
    return { ...readMatchers(rest), terms };
  };
  /** @param {(value: string) => string} reading of a value that no template has escaped */
  const readRaw = (reading) => read((value) => (RAW_SIGN.test(value) ? inQuotes(reading(value)) : likeliest(value)));
  const usual = read(likeliest);
  // A value with a quote, or with a backslash at its end, can only be read if it is taken as it stands.
  const literal = usual.unread ? read((value) => inQuotes(likeliest(value))) : usual;
  const filter = literal.unread ? usual : literal;
  const withBlanks = text.replaceAll("+", "%20");
  const others = [
    read(unescaped),
    read(unescaped, withBlanks),
    // `urlquery` alone leaves backslashes and quotes as they are in the label.
    read((value) => inQuotes(unescaped(value))),
    read((value) => inQuotes(unescaped(value)), withBlanks),
    read((value) => withoutJsonEscapes(likeliest(value))),
    readRaw((value) => value.replace(BROWSER_ESCAPES, unescaped)),
    readRaw((value) => value),
  ].filter(({ matchers, unread }) => !unread && matchers.length === filter.matchers.length);
  const readings = filter.matchers.map((matcher, index) => {
    const values = new Set([filter, ...others].map(({ matchers }) => matchers[index].value));
    return [...values].map((value) => ({ ...matcher, value }));
  });
  return { ...filter, readings };
}

/**
 * Whether a value was not made by `urlquery`, which escapes every plus, and writes a plus for each blank.
 *
 * @param {string} value as it stands in the address
 */
function keepsPlus(value) {
  return RAW_SIGN.test(value) || value.includes("%20") || VERSION.test(value);
}

/**
 * Alertmanager's web UI and Go's `%q` also write such escapes as `\t` and `\u00a0`.
 *
 * @param {string} text what stands between the quotes of a matcher
 */
function withoutJsonEscapes(text) {
  try {
    return inQuotes(JSON.parse(`"${text}"`));
  } catch {
    return text;
  }
}

/**
 * A comment that has blanks of its own does not write them as pluses.
 *
 * @param {string} text as it stands in the address
 */
function readComment(text) {
  return unescaped(/ |%20/.test(text) ? text : text.replaceAll("+", " "));
}

/**
 * A value without its escapes. Some links are escaped twice.
 *
 * @param {string} text
 */
function decoded(text) {
  let value = unescaped(text.replace(BLANK, " "));
  // Once an operator and its quote are unescaped, what looks like an escape belongs to the value of a label.
  for (let layer = 1; layer < 3 && /%(25|7B|22|3D)/i.test(value) && !/[=~]\s*"/.test(value); layer++) {
    value = unescaped(value);
  }
  return value;
}

/**
 * A text without one layer of escapes. A percent sign that begins none stays.
 *
 * @param {string} text
 */
function unescaped(text) {
  return text.replace(/(%[0-9a-f]{2})+/gi, (escapes) => {
    try {
      return decodeURIComponent(escapes);
    } catch {
      return escapes;
    }
  });
}

/**
 * @param {string | undefined} value
 * @param {boolean} otherwise
 */
function readBoolean(value, otherwise) {
  return value === undefined ? otherwise : value.toLowerCase() !== "false";
}

/**
 * The address of the list of alerts.
 *
 * @param {Partial<Address>} address
 */
export function alertsAddress(address) {
  const { matchers = [], words = [], terms = [], receiver = "", shown, scopes, by = "" } = address;
  const active = shown?.active ?? false;
  const states = STATES.filter(
    (state) => state === "active" || (shown?.[state] ?? isUsual(state, active)) !== isUsual(state, active),
  );
  return withParameters("#/alerts", {
    ...(shown && Object.fromEntries(states.map((state) => [state, String(shown[state] ?? false)]))),
    filter: matchers.length > 0 && writeMatchers(matchers),
    search: [writeWords(words), ...terms].join(" ").trim(),
    receiver,
    scope: scopes?.length === 0 ? "all" : scopes?.map(writeMatchers),
    heartbeats: address.heartbeats && "true",
    by,
    wall: address.wall && "true",
    fold: address.unfolded && "false",
  });
}

/**
 * One group, or those of its alerts that have these labels and words.
 *
 * @param {string} id
 * @param {Partial<Address>} [selection]
 */
export function groupAddress(id, { matchers = [], words = [], sort = "", acknowledge = false, moved = false } = {}) {
  return withParameters(`#/group/${id}`, {
    filter: matchers.length > 0 && writeMatchers(matchers),
    search: writeWords(words),
    sort,
    acknowledge: acknowledge && "true",
    moved: moved && "true",
  });
}

/**
 * The address of the list of silences.
 *
 * @param {SilenceFilter} filter
 */
export function silencesAddress({ search, state, mine, unused, all }) {
  return withParameters("#/silences", {
    state: state !== "active" && state,
    mine: mine && "true",
    unused: unused && "true",
    all: all && "true",
    search: search.trim(),
  });
}

/**
 * The form for a silence of a group, or of those of its alerts that are selected.
 *
 * @param {import("./api.js").Group} group
 * @param {{ matchers?: Matcher[], words?: string[] }} [selection]
 */
export function groupSilenceAddress({ id, labels, commonLabels, routedBy }, { matchers = [], words = [] } = {}) {
  const { alertname } = commonLabels;
  const hasGroupLabels = Object.keys(labels).length > 0;
  const groupLabels = hasGroupLabels ? { ...labels, ...(alertname && { alertname }), ...routedBy } : commonLabels;
  const furtherMatchers = matchers.filter(({ name }) => !(name in groupLabels));
  return newSilenceAddress([...matchersFor(groupLabels), ...furtherMatchers], { from: id, words });
}

/**
 * The form for a new silence.
 *
 * @param {Matcher[]} matchers
 * @param {object} [more]
 * @param {string} [more.from] the id of the group that they are to cover
 * @param {string[]} [more.words] by which the alerts were selected, too; the form says that a silence cannot have them
 * @param {string} [more.receiver] likewise
 */
export function newSilenceAddress(matchers, { from = "", words = [], receiver = "" } = {}) {
  const filter = matchers.length > 0 && writeMatchers(matchers);
  return withParameters("#/silences/new", { filter, from, search: writeWords(words), receiver });
}

/**
 * @param {string} path
 * @param {Record<string, string | string[] | false | undefined>} parameters
 */
function withParameters(path, parameters) {
  const query = Object.entries(parameters).flatMap(([name, values]) =>
    [values || []].flat().map((value) => `${name}=${encodeURIComponent(value)}`),
  );
  return query.length > 0 ? `${path}?${query.join("&")}` : path;
}
