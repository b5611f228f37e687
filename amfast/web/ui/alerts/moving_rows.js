/**
 * Keeps a tap from hitting another row than the one that the person has seen.
 *
 * Every list with buttons has the `guard`, which refuses a tap on a row that has only just moved there. Silences are
 * also `held` in their places under a hand. Alerts are not, because the worst one has to be first at once.
 */

import { show } from "../common/dom.js";
import { notice } from "../common/notices.js";

/** @typedef {{ key?: string, left: number, right: number, top: number, bottom: number }} Place on the page */

/** A person needs about this long to see that another row is there. */
const REACTION_MS = 700;
/** A mouse that stays within this distance still aims at the same button. */
const AIM_PIXELS = 20;
/** A finger does not show where it is going, so it counts as there for this long after a touch. */
const FINGER_MS = 10_000;
/** The click follows the end of a press within this time. */
const CLICK_MS = 50;
const ROW = "li[data-key]";

/** Where the rows of the guarded list are. @type {{ list: Element | null, places: Place[] }} */
let layout = { list: null, places: [] };
/** Where they were before each recent change, and how far the browser has then scrolled to make up for it. */
let changes = /** @type {{ atMs: number, places: Place[], scrolled: number }[]} */ ([]);
let seenScrollY = scrollY;
/** Where the mouse points, and since when. */
let aim = { x: 0, y: 0, sinceMs: 0 };
let isMouse = true;

const observer = new MutationObserver(noteChange);
for (const element of document.querySelectorAll("#view, #warnings")) {
  observer.observe(element, { childList: true, subtree: true, attributeFilter: ["hidden"] });
}
new ResizeObserver(measure).observe(document.body);
addEventListener("scroll", () => {
  seenScrollY = scrollY;
});
addEventListener("pointerdown", ({ pointerType }) => {
  isMouse = pointerType === "mouse";
});
addEventListener("pointermove", ({ clientX: x, clientY: y }) => {
  if (Math.hypot(x - aim.x, y - aim.y) > AIM_PIXELS) {
    aim = { x, y, sinceMs: performance.now() };
  }
});

/** @param {HTMLElement} list the one element of a view that has all its rows */
export function guard(list) {
  if (!list.hasAttribute("data-guarded")) {
    list.toggleAttribute("data-guarded");
    list.addEventListener("click", refuseIfMoved, true);
    measure();
  }
}

function measure() {
  const list = document.querySelector("[data-guarded]");
  const rows = /** @type {HTMLElement[]} */ ([...(list?.querySelectorAll(ROW) ?? [])]);
  const scrolled = list ? scrollY : 0; // Asking for it makes the browser compute the layout.
  const places = rows.map((row) => {
    const { left, right, top, bottom } = row.getBoundingClientRect();
    return { key: row.dataset.key, left, right, top: top + scrolled, bottom: bottom + scrolled };
  });
  layout = { list, places };
  seenScrollY = scrolled;
}

function noteChange() {
  const [{ list, places }, scrollYBefore, atMs] = [layout, seenScrollY, performance.now()];
  measure();
  const recent = changes.filter((change) => atMs - change.atMs < REACTION_MS);
  changes = list === layout.list ? [...recent, { atMs, places, scrolled: seenScrollY - scrollYBefore }] : [];
}

/** @param {MouseEvent} event */
function refuseIfMoved(event) {
  const row = clickedRow(event);
  if (!row) {
    return;
  }
  const hasMoved = changes.some(({ atMs, places }, index) => {
    const y = changes.slice(index).reduce((pageY, { scrolled }) => pageY - scrolled, event.pageY);
    const x = event.clientX;
    const seen = places.filter(({ left, right, top, bottom }) => left <= x && x < right && top <= y && y < bottom);
    const isOther = seen.length > 0 && !seen.some(({ key }) => key === row.getAttribute("data-key"));
    const wasAimedBefore = !isMouse || aim.sinceMs < atMs;
    return isOther && wasAimedBefore && performance.now() - atMs < REACTION_MS;
  });
  if (hasMoved) {
    refuse(event);
  }
}

/**
 * A key goes to the row that has the focus, wherever that is, and so does not count.
 *
 * @param {MouseEvent} event
 */
function clickedRow({ target, detail }) {
  return detail === 0 ? null : /** @type {Element} */ (target).closest("button, input, label")?.closest(ROW);
}

/** @param {MouseEvent} event */
function refuse(event) {
  event.preventDefault();
  event.stopPropagation();
  notice("Nothing was changed, because the rows have just moved. Tap again.");
}

/**
 * Refuse the first click of a mouse that has come to rest on another row. Held rows keep their order, but a longer
 * comment or a warning above them still pushes them down.
 *
 * @param {HTMLElement} region
 */
function guardRestingMouse(region) {
  /** @type {string | null | undefined} */
  let restedOn;
  const forget = () => {
    restedOn = undefined;
  };
  region.addEventListener("pointermove", ({ pointerType, target }) => {
    const row = pointerType === "mouse" ? /** @type {Element} */ (target).closest(ROW) : null;
    restedOn = row?.getAttribute("data-key");
  });
  region.addEventListener("wheel", forget, { passive: true });
  region.addEventListener("pointerleave", forget);
  const refuseOther = (/** @type {MouseEvent} */ event) => {
    const row = clickedRow(event);
    if (restedOn && row && row.getAttribute("data-key") !== restedOn) {
      forget();
      refuse(event);
    }
  };
  region.addEventListener("click", refuseOther, true);
}

/**
 * Guard the lists in an element, and hold their rows in place while the mouse, a finger or the keyboard is there.
 * A row that leaves its list keeps its place until then, and a new one comes last.
 *
 * @param {HTMLElement} region
 * @param {() => void} paint shows the rows again
 */
export function held(region, paint) {
  /** The rows of each list. @type {Map<Element, unknown[]>} */
  const shown = new Map();
  /** The list in which the mouse or a finger is, or what else of the region. @type {Element | undefined} */
  let pointedAt;
  let isPressed = false;
  let timer = 0;
  const after = (/** @type {number} */ ms, /** @type {() => void} */ call) => {
    clearTimeout(timer);
    timer = setTimeout(call, ms);
  };
  const point = (/** @type {Event} */ { target }) => {
    pointedAt = /** @type {Element} */ (target).closest("ul") ?? /** @type {Element} */ (target);
  };
  guard(region);
  guardRestingMouse(region);
  region.addEventListener("pointerover", (event) => {
    clearTimeout(timer);
    point(event);
  });
  region.addEventListener("pointerleave", ({ pointerType }) => {
    isPressed &&= pointerType !== "mouse";
    after(pointerType === "mouse" ? 0 : FINGER_MS, () => {
      pointedAt = undefined;
      paint();
    });
  });
  region.addEventListener("pointerdown", ({ button }) => {
    isPressed = button === 0; // The menu of another button takes the end of its press.
  });
  for (const type of ["pointerup", "pointercancel"]) {
    region.addEventListener(type, () =>
      setTimeout(() => {
        isPressed = false;
        paint();
      }, CLICK_MS),
    );
  }
  region.addEventListener("focusout", () => setTimeout(paint));
  return { show: showHeld, letGo };

  /** Forget the places, because the person has asked for other rows. */
  function letGo() {
    shown.clear();
  }

  /**
   * @template {{ key: string }} Item
   * @template {Item} Row
   * @param {Element} list
   * @param {object} listed
   * @param {Item[]} listed.items
   * @param {number} listed.limit how many of them to show
   * @param {(item: Item) => Row} listed.complete adds what only a shown item needs
   * @param {(row: Row) => Row | undefined} listed.asGone what stays of a row whose item has left
   * @param {(row: Row) => Element} make
   */
  function showHeld(list, { items, limit, complete, asGone }, make) {
    const before = /** @type {Row[] | undefined} */ (shown.get(list));
    if (before && isPressed) {
      return; // A click is lost if its button is replaced in the middle of it.
    }
    const hand = pointedAt ?? region.querySelector(":focus-visible");
    let [kept, added] = [/** @type {Row[]} */ ([]), items.slice(0, limit)];
    if (before && hand) {
      const itemsByKey = new Map(items.map((item) => [item.key, item]));
      kept = before.flatMap((row) => {
        const item = itemsByKey.get(row.key);
        return item ? complete(item) : (asGone(row) ?? []);
      });
      const keys = new Set(before.map(({ key }) => key));
      const isAboveHand = list.compareDocumentPosition(hand) === Node.DOCUMENT_POSITION_FOLLOWING;
      added = isAboveHand ? [] : added.filter(({ key }) => !keys.has(key));
    }
    const rows = [...kept, ...added.map(complete)];
    shown.set(list, rows);
    show(list, rows, ({ key }) => key, make);
  }
}
