/**
 * The web UI begins here. This module shows the view that the address names, and keeps it up to date.
 *
 * Each view is a module with a function `open`, which fills an element and returns a `View`; `MODULES` lists them.
 * `frame/live.js` says when to refresh, `common/api.js` has the requests, and `common/dom.js` makes the elements.
 * Answers may arrive out of order. So a module counts its requests in `turn`, and drops all but the latest answer.
 */

import { readAddress, settled } from "./common/address.js";
import * as api from "./common/api.js";
import { clockSet } from "./common/clock.js";
import { h, replaceContent } from "./common/dom.js";
import * as frame from "./frame/frame.js";
import { noteFailure, watch } from "./frame/live.js";
import { recall, remember } from "./common/memory.js";
import { isUtc } from "./common/times.js";
import * as alerts from "./alerts/alerts.js";
import * as user from "./common/user.js";

/** @typedef {import("./common/address.js").Address} Address */
/**
 * @typedef {object} View
 * @property {string} title
 * @property {(topic: string) => unknown} [refresh] called when the node says that something has changed
 * @property {(event: KeyboardEvent) => void} [press] called for keys that no field takes
 * @property {() => void} [showTimes] called when the user has changed the time zone; without it, the view opens again
 * @property {() => void} [showRules] called for new rules or a new name; without it, new rules open the view again
 */
/** @typedef {{ open: (container: HTMLElement, address: Address, isAgain: boolean) => Promise<View> }} Module */

/** A view's module is loaded when it is first needed. @type {Record<string, () => Promise<Module>>} */
const MODULES = {
  alerts: async () => alerts,
  group: () => import("./group/group.js"),
  silences: () => import("./silences/silences.js"),
  silence: () => import("./silences/silence.js"),
  new: () => import("./silence_form/silence_form.js"),
  edit: () => import("./silence_form/silence_form.js"),
  plan: () => import("./silences/plan.js"),
  history: () => import("./history/history.js"),
  status: () => import("./status/status.js"),
  settings: () => import("./status/status.js"), // a page of Alertmanager's, of which nothing else is left
};
const NAVIGATION = /** @type {Record<string, string>} */ ({
  group: "alerts",
  silence: "silences",
  new: "silences",
  edit: "silences",
  plan: "silences",
  settings: "status",
});

/** The document preloads the user, so the answer is mostly there. If it is late, the alerts are shown without it. */
const USER_WAIT_MS = 100;
const FRAME_WAIT_MS = 500;
const userOrTimeout = Promise.race([user.firstAnswer, new Promise((resolve) => setTimeout(resolve, USER_WAIT_MS))]);
/** The rules for which the view was made. */
let shownRules = "";

const container = /** @type {HTMLElement} */ (document.getElementById("view"));
/** @type {View | undefined} */
let shownView;
let turn = 0;
/** This ends when the latest view has opened, or has failed to. @type {Promise<void>} */
let opening;
/** How far each view was scrolled, to go on there. @type {Map<string, number>} */
const scrolled = new Map();
let hash = location.hash;

function route() {
  opening = openView();
  return opening;
}

/** Open the shown view again. It takes the keys until its successor is there, which gets its focus. */
function reopen() {
  opening = openView(shownView !== undefined);
}

async function openView(isAgain = false) {
  const address = readAddress(location.hash);
  const current = ++turn;
  if (shownView) {
    scrolled.set(hash, scrollY);
  }
  hash = location.hash;
  const load = MODULES[address.view];
  mark(NAVIGATION[address.view] ?? address.view);
  const content = h("div", { class: `view ${address.view}` });
  container.ariaBusy = "true";
  try {
    shownView = isAgain ? shownView : undefined;
    // The list and a group need no time before their own answer has brought it.
    const clockReady = ["alerts", "group"].includes(address.view) || Promise.race([clockSet, user.firstAnswer]);
    const meaning = settled(address, api.hasAlert);
    const [module, meant] = await Promise.all([load && loaded(load), meaning, userOrTimeout, clockReady]);
    const rules = user.rulesAsText();
    const opened = module ? await module.open(content, meant, isAgain) : missing(content);
    if (current !== turn) {
      return; // the user has opened another view meanwhile
    }
    shownView = opened;
    shownRules = rules;
  } catch (error) {
    if (current === turn) {
      shownView = undefined;
    }
    if (!(error instanceof api.Failed) || error.status >= 500) {
      noteFailure(error);
    }
    content.replaceChildren(
      h("p", { class: "problem", role: "alert" }, error instanceof Error ? error.message : "Something went wrong."),
    );
    content.append(h("button", { onclick: route }, "Try again"));
  }
  if (current === turn) {
    const isNew = container.firstElementChild?.className !== content.className;
    if (isAgain) {
      replaceContent(container, content);
    } else {
      container.replaceChildren(content);
    }
    container.ariaBusy = "false";
    frame.showTitle(shownView?.title ?? "Alerts");
    if (current > 1 && !isAgain) {
      // Not for the first view: both are right already, and scrolling would make the browser compute the layout twice.
      scrollTo(0, scrolled.get(hash) ?? 0);
      if (isNew) {
        container.focus({ preventScroll: true });
      }
    }
  }
}

/**
 * The module of a view. If that fails although the node answers, the node was upgraded since the web UI was loaded, and
 * its files do not fit those that are here. Then everything is loaded again.
 *
 * @param {() => Promise<Module>} load
 */
async function loaded(load) {
  try {
    return await load();
  } catch (error) {
    await api.healthCheck(); // If the node does not answer, this says why.
    if (turn > 1) {
      location.reload();
    }
    throw error;
  }
}

/** @param {HTMLElement} content */
function missing(content) {
  content.append(h("h1", {}, "There is no such page"), h("p", {}, h("a", { href: "#/alerts" }, "All alerts")));
  return { title: "Not found" };
}

/** @param {string} view */
function mark(view) {
  for (const link of document.querySelectorAll("nav a")) {
    link.toggleAttribute("aria-current", link.getAttribute("data-view") === view);
  }
}

/** @param {KeyboardEvent} event */
function press(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  if (event.ctrlKey || event.metaKey || event.altKey) {
    return;
  }
  if (target.closest("input, textarea")) {
    if (event.key === "Escape") {
      target.blur(); // The next press of the key leads back.
    }
  } else if (event.key === "Escape" && readAddress(location.hash).view !== "alerts") {
    releaseKey();
    if (history.length > 1) {
      history.back();
    } else {
      location.assign("#/alerts");
    }
  } else {
    pressInView(event);
  }
}

/** The letters of a word follow each other within this time. */
const WORD_MS = 400;
let typedMs = -WORD_MS;
/** The press of `a` that waits to see whether it is a part of a word. @type {KeyboardEvent | undefined} */
let heldKey;

/**
 * A word that misses the search field must not acknowledge anything. So no key counts soon after a letter without a
 * meaning, and `a` only if no other letter than `j` follows at once.
 *
 * @param {KeyboardEvent} event
 */
function pressInView(event) {
  const shortcutKeys = heldKey ? "j" : "ajks";
  const isShortcut = shortcutKeys.includes(event.key) && event.timeStamp - typedMs >= WORD_MS;
  if (/^\p{L}$/u.test(event.key) && !isShortcut) {
    typedMs = event.timeStamp;
    heldKey = undefined;
  } else if (event.key === "a") {
    heldKey = event;
    setTimeout(releaseKey, WORD_MS);
  } else {
    releaseKey();
    shownView?.press?.(event);
  }
}

function releaseKey() {
  const event = heldKey;
  heldKey = undefined;
  if (event) {
    shownView?.press?.(event);
  }
}

/** The link on which a finger or the mouse button is down. @type {Element | null} */
let pressed = null;
addEventListener("pointerdown", (event) => {
  releaseKey();
  pressed = /** @type {Element} */ (event.target).closest('a[href^="#"]');
});
addEventListener("pointerup", () => {
  if (pressed && !pressed.isConnected) {
    // A change has replaced the link by another element meanwhile, so the browser does not count this as a click.
    location.hash = pressed.getAttribute("href") ?? "";
  }
});

const zone = /** @type {HTMLButtonElement} */ (document.getElementById("zone"));
function showZone() {
  zone.textContent = isUtc() ? "UTC" : "Local time";
}
function changeZone() {
  showZone();
  if (shownView?.showTimes) {
    shownView.showTimes();
  } else {
    route();
  }
}
zone.addEventListener("click", () => {
  remember("zone", recall("zone") === "UTC" ? "" : "UTC");
  changeZone();
});
// All tabs share the zone. A time that is typed here must be read in the zone that is shown here.
addEventListener("storage", ({ key }) => {
  if (key === "zone") {
    changeZone();
  }
});

history.scrollRestoration = "manual";
addEventListener("hashchange", ({ oldURL }) => {
  hash = new URL(oldURL).hash; // which a view may have changed without opening another one
  route();
});
addEventListener("keydown", press);
user.follow(async () => {
  frame.showUser();
  await opening;
  const areRulesNew = shownRules !== user.rulesAsText();
  shownRules = user.rulesAsText();
  if (shownView?.showRules) {
    shownView.showRules();
  } else if (areRulesNew) {
    reopen();
  }
});
watch(async (topic) => {
  await opening; // What a view gets while it opens may be older than the change.
  const view = shownView;
  if (!view && topic === "all") {
    await route(); // Nobody is there to press "Try again" on a screen on the wall.
  }
  await view?.refresh?.(topic);
  if (view && view === shownView) {
    frame.showTitle(view.title);
  }
});
const firstView = route();
// The first view must not wait for the number in the tab. If that cannot be loaded, the header says why.
firstView.then(() => import("./frame/tab.js").catch(() => {}));
// Nor must it wait for the browser's storage or for events, unless it is late itself.
Promise.race([firstView, new Promise((resolve) => setTimeout(resolve, FRAME_WAIT_MS))]).then(() =>
  setTimeout(() => {
    showZone();
    frame.start();
  }),
);
