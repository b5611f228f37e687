/**
 * Writes matchers as text, and reads them in all the forms that people and programs use, also among words.
 */

/** @typedef {{ name: string, op: Operator, value: string }} Matcher */
/** @typedef {"=" | "!=" | "=~" | "!~"} Operator */

/** A text in quotes. Phones and chats make curly ones of those that were typed, and not always a pair. */
export const QUOTED = [
  /"(?:[^"\\]|\\.)*"/,
  /'(?:[^'\\]|\\.)*'/,
  /[“”„«»](?:[^“”«»"\\]|\\.)*[“”«»"]/,
  /[‘’‚](?:[^‘’'\\]|\\.)*[‘’']/,
]
  .map(({ source }) => source)
  .join("|");
export const OPERATOR = "=~|!~|!=|==|=";
const QUOTE = `"'“”„«»‘’‚`;
const NAME = String.raw`[\p{L}\p{N}_:][\p{L}\p{M}\p{N}_:./-]*`;
/** A value without quotes. It has nothing that may be a slip in the operator, a further matcher, or invisible. */
const BARE = String.raw`(?![!~])[^\s\p{Cf}{}=,\x60${QUOTE}]+`;
const HEAD = String.raw`(${QUOTED}|${NAME})\s*(${OPERATOR})\s*`;
/** Behind a value without quotes, a word that begins no matcher may be a part of the value or a remark. */
const MATCHER = new RegExp(String.raw`^${HEAD}(${QUOTED}|${BARE}(?=\s*(?:[,}]|$)|\s+${HEAD}))[\s,]*`, "su");
const BEGUN = new RegExp(`^${HEAD}`, "su");
const IN_QUOTES = new RegExp(`^(?:${QUOTED})$`, "s");
const SIMPLE = /^[a-zA-Z_][a-zA-Z0-9_]*$/;

/**
 * What can be read of `{a="b", c=~"d"}`, with or without braces, quotes, blanks and commas.
 *
 * @param {string} text
 * @returns {{ matchers: Matcher[], unread: string, advice: string }} with what cannot be read, from where it begins, and
 *   what to write there
 */
export function readMatchers(text) {
  const whole = text.trim();
  const isBraced = whole.startsWith("{");
  let rest = whole.replace(/^\{?[\s,]*/, "");
  /** @type {Matcher[]} */
  const matchers = [];
  for (let match = MATCHER.exec(rest); match; match = MATCHER.exec(rest)) {
    matchers.push(matcherOf(match[1], match[2], match[3]));
    rest = rest.slice(match[0].length);
  }
  if (isBraced && rest === "") {
    // Chats end a link at the first blank, and the matchers behind it are lost.
    return { matchers, unread: whole, advice: "The closing brace is missing, and perhaps matchers before it." };
  }
  if (isBraced && rest.startsWith("}")) {
    const unread = rest.slice(1).trim();
    return { matchers, unread, advice: unread && "Nothing may follow the closing brace." };
  }
  const unread = isBraced ? rest.replace(/\}$/, "") : rest;
  return { matchers, unread, advice: unread && adviceOn(unread) };
}

/** @param {string} unread */
function adviceOn(unread) {
  const begun = BEGUN.exec(unread);
  if (!begun) {
    return 'Write a name, one of = != =~ !~ and a value, as in instance="db-1", with commas between matchers.';
  }
  const value = unread.slice(begun[0].length);
  if (/^(,|$)/.test(value)) {
    return 'The value is missing. An empty one is written "".';
  }
  if (/^[=!~]/.test(value)) {
    return "The operator is one of = != =~ !~.";
  }
  if (QUOTE.includes(value[0])) {
    return "The closing quote is missing, or is of another kind than the first.";
  }
  return 'Put a value with spaces or signs in double quotes, as in job="a b", with commas between matchers.';
}

/**
 * A matcher of its parts as they were written.
 *
 * @param {string} name
 * @param {string} op
 * @param {string} value
 * @returns {Matcher}
 */
export function matcherOf(name, op, value) {
  return { name: unquoted(name), op: /** @type {Operator} */ (op === "==" ? "=" : op), value: unquoted(value) };
}

/**
 * A text without its quotes and escapes. As at the node, other backslashes stay, which regular expressions need.
 *
 * @param {string} text
 */
function unquoted(text) {
  const [inner, quote] = IN_QUOTES.test(text) ? [text.slice(1, -1), text.slice(-1)] : [text, ""];
  return inner.replace(/\\(.)/gs, (sequence, char) => {
    if (char === "n") {
      return "\n";
    }
    return `\\"${quote}`.includes(char) ? char : sequence;
  });
}

/** @param {Matcher} matcher */
export function writeMatcher({ name, op, value }) {
  return `${SIMPLE.test(name) ? name : quoted(name)}${op}${quoted(value)}`;
}

/** @param {Matcher[]} matchers */
export function writeMatchers(matchers) {
  return `{${matchers.map(writeMatcher).join(", ")}}`;
}

/** @param {string} text */
function quoted(text) {
  return `"${inQuotes(text)}"`;
}

/**
 * A text as it has to stand between the quotes of a matcher.
 *
 * @param {string} text
 */
export function inQuotes(text) {
  return text.replace(/\\/g, "\\\\").replace(/"/g, '\\"').replace(/\n/g, "\\n");
}

/**
 * Matchers for exactly these labels. Several values of one label become one expression.
 *
 * @param {Record<string, string | string[]>} labels
 * @returns {Matcher[]}
 */
export function matchersFor(labels) {
  return Object.entries(labels).map(([name, value]) => {
    const values = [...new Set(Array.isArray(value) ? value : [value])];
    if (values.length === 1) {
      return { name, op: "=", value: values[0] };
    }
    return { name, op: "=~", value: values.map(literal).join("|") };
  });
}

/**
 * An expression for a text as it is.
 *
 * @param {string} text
 */
export function literal(text) {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}

/**
 * A matcher in the form of the API's silences.
 *
 * @param {Matcher} matcher
 */
export function toSilence({ name, op, value }) {
  return { name, value, isRegex: op.endsWith("~"), isEqual: !op.startsWith("!") };
}

/**
 * @param {{ name: string, value: string, isRegex: boolean, isEqual?: boolean }} matcher
 * @returns {Matcher}
 */
export function fromSilence({ name, value, isRegex, isEqual }) {
  if (isEqual === false) {
    return { name, op: isRegex ? "!~" : "!=", value };
  }
  return { name, op: isRegex ? "=~" : "=", value };
}

const PIECE = new RegExp(
  `(?<name>${QUOTED}|[^\\s{}!=~,"'\`]+)\\s*(?<op>${OPERATOR})\\s*(?<value>${QUOTED}|[^\\s,}]*)|(?<phrase>${QUOTED})|(?<word>[^\\s,{}]+)`,
  "g",
);

/**
 * @param {string} text
 * @returns {{ matchers: Matcher[], words: string[] }}
 */
export function readSearch(text) {
  /** @type {Matcher[]} */
  const matchers = [];
  const words = [];
  for (const { groups } of text.matchAll(PIECE)) {
    if (groups?.op) {
      matchers.push(matcherOf(groups.name, groups.op, groups.value));
    } else if (groups) {
      words.push(groups.phrase?.slice(1, -1) ?? groups.word);
    }
  }
  return { matchers, words: words.filter(Boolean) };
}

/**
 * The search of the list of alerts also takes terms that begin with an at sign, which are kept as they were typed.
 *
 * @param {string} text
 */
export function readListSearch(text) {
  /** @type {string[]} */
  const terms = [];
  const rest = text.replace(PIECE, (piece) => {
    if (!piece.startsWith("@")) {
      return piece;
    }
    terms.push(piece);
    return "";
  });
  return { ...readSearch(rest), terms, rest };
}

/**
 * Words as one text, which {@link readSearch} can read.
 *
 * @param {string[]} words
 */
export function writeWords(words) {
  return words.map((word) => (/^@|[\s,=~{}]/.test(word) ? `"${word}"` : word)).join(" ");
}
