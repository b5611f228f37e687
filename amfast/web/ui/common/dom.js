/**
 * Makes elements from values. Text from alerts stays text and never becomes markup.
 */

/** @typedef {Node | string | number | false | null | undefined} Child */

const SVG = "http://www.w3.org/2000/svg";
const LONG = 500;
/** Items that are made at a time. A whole list of them would keep a phone busy for too long. */
const SCREEN = 5;

/**
 * An element with attributes and children. A function is a listener (`onclick`), true an attribute without a value, and
 * false or undefined none.
 *
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, unknown>} [attributes]
 * @param {...(Child | Child[])} children
 * @returns {HTMLElementTagNameMap[Name]}
 */
export function h(name, attributes = {}, ...children) {
  return fill(document.createElement(name), attributes, children);
}

/**
 * An SVG element with attributes and children.
 *
 * @param {string} name
 * @param {Record<string, unknown>} [attributes]
 * @param {...(Child | Child[])} children
 * @returns {SVGElement}
 */
export function draw(name, attributes = {}, ...children) {
  return fill(/** @type {SVGElement} */ (document.createElementNS(SVG, name)), attributes, children);
}

/**
 * @template {Element} T
 * @param {T} element
 * @param {Record<string, unknown>} attributes
 * @param {(Child | Child[])[]} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") {
      element.addEventListener(name.slice(2), /** @type {EventListener} */ (value));
    } else if (value === true) {
      element.setAttribute(name, "");
    } else if (value !== false && value != null) {
      element.setAttribute(name, String(value));
    }
  }
  for (const child of children.flat()) {
    if (child !== false && child != null) {
      element.append(typeof child === "number" ? String(child) : child);
    }
  }
  return element;
}

/**
 * Make the children of a list show these items. Children whose item has not changed stay, with focus and selection.
 * In a child that is made again, the focus goes to the control of the same `name` or text, or else to the first.
 *
 * @template T
 * @param {Element} list
 * @param {T[]} items
 * @param {(item: T) => string} keyOf
 * @param {(item: T) => Element} make
 */
export function show(list, items, keyOf, make) {
  /** @type {Map<string, Element>} */
  const childrenByKey = new Map();
  for (const child of list.children) {
    childrenByKey.set(child.getAttribute("data-key") ?? "", child);
  }
  const children = items.map((item) => {
    const key = keyOf(item);
    const json = JSON.stringify(item);
    const oldChild = childrenByKey.get(key);
    if (oldChild && oldChild.getAttribute("data-digest") === digest(json)) {
      return oldChild;
    }
    const newChild = make(item);
    newChild.setAttribute("data-key", key);
    newChild.setAttribute("data-digest", digest(json));
    if (oldChild?.contains(document.activeElement)) {
      const successor = namesakeOfFocused(newChild) ?? newChild.querySelector("a, button");
      // The item may have moved far down, as an acknowledged row does, and the screen must not follow it.
      queueMicrotask(() => /** @type {HTMLElement | null} */ (successor)?.focus({ preventScroll: true }));
    }
    return newChild;
  });
  // Outdated children go first, or all that follow one would be moved, and lose the focus.
  const currentChildren = new Set(children);
  const outdated = [...list.children].filter((child) => !currentChildren.has(child));
  // Chromium computes the layout when the focused child goes. If many had gone before it, the page would scroll up.
  outdated.find((child) => child.contains(document.activeElement))?.remove();
  for (const child of outdated) {
    child.remove();
  }
  let cursor = list.firstElementChild;
  for (const child of children) {
    if (child === cursor) {
      cursor = cursor.nextElementSibling;
    } else {
      list.insertBefore(child, cursor);
    }
  }
}

/**
 * Replace the content of an element by a new version of it. The focus stays with its item, and with the control of the
 * same `name` or text.
 *
 * @param {Element} container
 * @param {Element} content
 */
export function replaceContent(container, content) {
  const focused = container.firstElementChild?.contains(document.activeElement) ? document.activeElement : null;
  const key = focused?.closest("[data-key]")?.getAttribute("data-key");
  const place = key ? content.querySelector(`[data-key="${CSS.escape(key)}"]`) : content;
  const successor = focused && place && namesakeOfFocused(place);
  container.replaceChildren(content);
  /** @type {HTMLElement | null | undefined} */ (successor)?.focus({ preventScroll: true });
}

/** @param {Element} place */
function namesakeOfFocused(place) {
  const nameOf = (/** @type {Element | null} */ control) => control?.getAttribute("name") ?? control?.textContent;
  const controls = [...place.querySelectorAll(":is(a, button, input):not([inert] *)")];
  return controls.find((control) => nameOf(control) === nameOf(document.activeElement));
}

/**
 * Show a long list: only some items are made at once, and the others whenever the browser has painted.
 * The function that it gives shows other items. `added` says how many there may be more than before.
 *
 * @template T
 * @param {Element} list
 * @param {(item: T) => string} keyOf
 * @param {(item: T) => Element} make
 * @param {number} [step] how many are added after each paint
 * @returns {(items: T[], added?: number) => void}
 */
export function growing(list, keyOf, make, step = SCREEN) {
  /** @type {T[]} */
  let allItems = [];
  let isGrowing = false;
  return (items, added = SCREEN) => {
    allItems = items;
    grow(added);
  };

  /** @param {number} added */
  function grow(added) {
    const count = list.childElementCount + added;
    show(list, allItems.slice(0, count), keyOf, make);
    if (count < allItems.length && !isGrowing) {
      isGrowing = true;
      afterFrame(() => {
        isGrowing = false;
        grow(step);
      });
    }
  }
}

/**
 * Call a function after the browser has painted, or at once if the page is hidden.
 *
 * @param {() => void} call
 */
export function afterFrame(call) {
  if (document.hidden) {
    setTimeout(call);
  } else {
    requestAnimationFrame(() => setTimeout(call));
  }
}

/** @param {string} text */
function digest(text) {
  let hash = 5381;
  for (let i = 0; i < text.length; i++) {
    hash = (hash * 33) ^ text.charCodeAt(i);
  }
  return `${text.length}.${hash >>> 0}`;
}

/**
 * An element for a text of any length. A long text scrolls within it, also with the keyboard.
 *
 * @param {"p" | "span"} name
 * @param {string} kind its class
 * @param {string} text
 * @param {...Child} before
 */
export function texted(name, kind, text, ...before) {
  return h(name, { class: kind, tabindex: text.length > LONG && 0 }, ...before, withLinks(text));
}

/**
 * The address if it is one of a web page, else nothing. An alert may contain `javascript:` and worse.
 *
 * @param {string} address
 */
export function webAddress(address) {
  return /^https?:\/\/[^\s]+$/i.test(address) ? address : undefined;
}

/**
 * A text whose web addresses are links.
 *
 * @param {string} text
 * @returns {Child[]}
 */
export function withLinks(text) {
  return text.split(/(https?:\/\/[^\s<>"')\]]+)/i).map((part, index) => (index % 2 ? link(part, part) : part));
}

/**
 * @param {string} address
 * @param {Child} text
 * @param {Record<string, unknown>} [attributes]
 */
export function link(address, text, attributes = {}) {
  return h("a", { href: address, target: "_blank", rel: "noreferrer", ...attributes }, text);
}
