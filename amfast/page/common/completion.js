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
  let waiting;

  field.setAttribute("role", "combobox");
  field.setAttribute("aria-autocomplete", "list");
  field.setAttribute("aria-controls", id);
  close();
  field.addEventListener("input", later);
  field.addEventListener("blur", close);
  field.addEventListener("keydown", press);
  return h("span", { class: "completing" }, field, list, announcer);

  function later() {
    turn++; // an answer to an earlier text would keep this one from being looked at
    clearTimeout(waiting);
    waiting = setTimeout(look, PAUSE_MS);
  }

  async function look() {
    const current = ++turn;
    const found = field.value.trim() === "" ? [] : await suggestions().catch(() => []);
    if (current === turn && document.activeElement === field) {
      open(found);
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
    const found = await api.labels({ matchers: among?.(), group, ...(op ? { name, part: value } : { part: name }) });
    const names = (op ? [] : found.names).map((one) => ({
      text: one.name,
      count: `${one.values} ${one.values === 1 ? "value" : "values"}`,
      take: () => write(`${before}${one.name}=`, true),
    }));
    const labels = found.labels.map((one) => {
      const written = /** @type {Matcher["op"]} */ (op || "=");
      const matcher = { name: one.name, op: written, value: written.endsWith("~") ? literal(one.value) : one.value };
      return {
        text: `${one.name}${written}${one.value}`,
        count: alertCount(one.alerts),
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
      look();
    }
  }

  /** @param {Suggestion[]} found */
  function open(found) {
    close();
    shown = found;
    list.replaceChildren(
      ...found.map(({ text, count, take }, place) =>
        h(
          "li",
          {
            id: `${id}-${place}`,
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
    list.hidden = found.length === 0;
    field.setAttribute("aria-expanded", String(!list.hidden));
    announcer.textContent = found.length > 0 ? `${found.length} suggestions` : "";
  }

  function close() {
    turn++;
    clearTimeout(waiting);
    list.hidden = true;
    active = -1;
    field.setAttribute("aria-expanded", "false");
    field.removeAttribute("aria-activedescendant");
  }

  /** @param {number} place */
  function mark(place) {
    active = place;
    for (const [at, option] of [...list.children].entries()) {
      option.setAttribute("aria-selected", String(at === place));
    }
    field.setAttribute("aria-activedescendant", `${id}-${place}`);
    list.children[place]?.scrollIntoView({ block: "nearest" });
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    if (list.hidden) {
      return;
    }
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      mark((active + step + shown.length + (active < 0 && step < 0 ? 1 : 0)) % shown.length);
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
