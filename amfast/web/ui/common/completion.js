/**
 * Suggests names and values of labels while a matcher is typed, with the number of alerts that have them.
 */

import * as api from "./api.js";
import { h } from "./dom.js";
import { alertCount } from "./labels.js";
import { literal, writeMatcher } from "./matchers.js";

/** @typedef {import("./matchers.js").Matcher} Matcher */
/** @typedef {{ text: string, count: string, take: () => void }} Suggestion */

const PAUSE_MS = 80;
const MOST = 8;
/** The end of the text: a name or a word, or a name, an operator and the beginning of a value. */
const TYPED =
  /(?<name>[^\s,{}=!~"'`]*)(?:\s*(?<op>=~|!~|!=|=)\s*(?:"(?<quoted>[^"]*)|(?<bare>(?:(?![\s,]+(?:@|[^\s=!]+[=!]))[^"])*)))?$/;

let lists = 0;

/**
 * An element with the field and its suggestions, to use in place of the field.
 *
 * @param {HTMLInputElement} field
 * @param {object} [options]
 * @param {(matcher: Matcher) => void} [options.choose] what to do with a whole matcher; without it, it is written into
 *   the field
 * @param {() => Matcher[]} [options.among] select the alerts whose labels are suggested
 * @param {string} [options.group] the id of the only group whose alerts count
 * @param {(typed: { name: string, op?: string, value: string }) => Promise<string[]>} [options.terms] suggests what
 *   begins with an at sign; a complete one sends the form of the field
 */
export function completing(field, { choose, among, group, terms } = {}) {
  const id = `suggestions-${++lists}`;
  const list = h("ul", { id, role: "listbox", class: "suggestions", hidden: true, "aria-label": "Labels of alerts" });
  const announcer = h("span", { class: "unseen", role: "status" });
  /** @type {Suggestion[]} */
  let shown = [];
  let active = -1;
  let turn = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;

  field.setAttribute("role", "combobox");
  field.setAttribute("aria-autocomplete", "list");
  field.setAttribute("aria-controls", id);
  close();
  field.addEventListener("input", suggestSoon);
  field.addEventListener("blur", close);
  field.addEventListener("keydown", press);
  return h("span", { class: "completing" }, field, list, announcer);

  function suggestSoon() {
    turn++; // an answer to an earlier text would keep this one from being looked at
    clearTimeout(timer);
    timer = setTimeout(suggest, PAUSE_MS);
  }

  async function suggest() {
    const current = ++turn;
    const offered = field.value.trim() === "" ? [] : await suggestions().catch(() => []);
    if (current === turn && document.activeElement === field) {
      open(offered);
    }
  }

  async function suggestions() {
    const typed = TYPED.exec(field.value);
    const { name = "", op, quoted, bare = "" } = typed?.groups ?? {};
    const before = field.value.slice(0, typed?.index);
    const value = quoted ?? bare;
    if (terms && name.startsWith("@")) {
      return (await terms({ name, op, value })).map((text) => ({
        text,
        count: "",
        take() {
          write(before + text, !op);
          if (op) {
            field.form?.requestSubmit();
          }
        },
      }));
    }
    const matches = await api.labels({ matchers: among?.(), group, ...(op ? { name, part: value } : { part: name }) });
    const names = (op ? [] : matches.names).map((label) => ({
      text: label.name,
      count: `${label.values} ${label.values === 1 ? "value" : "values"}`,
      take: () => write(`${before}${label.name}=`, true),
    }));
    const labels = matches.labels.map((label) => {
      const operator = /** @type {Matcher["op"]} */ (op || "=");
      const matcher = {
        name: label.name,
        op: operator,
        value: operator.endsWith("~") ? literal(label.value) : label.value,
      };
      return {
        text: `${label.name}${operator}${label.value}`,
        count: alertCount(label.alerts),
        take() {
          write(choose ? before : `${before}${writeMatcher(matcher)}, `, false);
          choose?.(matcher);
        },
      };
    });
    return [...names.slice(0, MOST / 2), ...labels].slice(0, MOST);
  }

  /**
   * @param {string} text
   * @param {boolean} goesOn whether there is more to suggest
   */
  function write(text, goesOn) {
    field.value = text;
    field.dispatchEvent(new Event("input", { bubbles: true })); // others follow the text of the field, too
    close();
    if (goesOn) {
      field.focus();
      suggest();
    }
  }

  /** @param {Suggestion[]} offered */
  function open(offered) {
    close();
    shown = offered;
    list.replaceChildren(
      ...offered.map(({ text, count, take }, index) =>
        h(
          "li",
          {
            id: `${id}-${index}`,
            role: "option",
            class: "suggestion",
            "aria-selected": "false",
            onpointerdown: (/** @type {Event} */ event) => event.preventDefault(), // the field keeps the focus
            onclick: take,
          },
          h("span", {}, text),
          " ",
          h("small", {}, count),
        ),
      ),
    );
    list.hidden = offered.length === 0;
    field.setAttribute("aria-expanded", String(!list.hidden));
    announcer.textContent = offered.length > 0 ? `${offered.length} suggestions` : "";
  }

  function close() {
    turn++;
    clearTimeout(timer);
    list.hidden = true;
    active = -1;
    field.setAttribute("aria-expanded", "false");
    field.removeAttribute("aria-activedescendant");
  }

  /** @param {number} index */
  function mark(index) {
    active = index;
    for (const [optionIndex, option] of [...list.children].entries()) {
      option.setAttribute("aria-selected", String(optionIndex === index));
    }
    field.setAttribute("aria-activedescendant", `${id}-${index}`);
    list.children[index]?.scrollIntoView({ block: "nearest" });
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    if (event.key === "Enter" && active < 0) {
      close(); // They would cover what the form says of the text.
    }
    if (list.hidden) {
      return;
    }
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      // While nothing is marked, the arrow up leads to the last suggestion.
      const start = step < 0 ? Math.max(active, 0) : active;
      mark((start + step + shown.length) % shown.length);
    } else if (event.key === "Enter" && active >= 0) {
      shown[active].take();
    } else if (event.key === "Escape") {
      close();
    } else {
      return;
    }
    event.preventDefault();
    event.stopImmediatePropagation();
  }
}
