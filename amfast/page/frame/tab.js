/**
 * Shows in the tab's title and icon how many critical alerts nobody has acknowledged.
 */

import * as api from "../common/api.js";
import * as frame from "./frame.js";
import { kindOf, withCommas } from "../common/labels.js";
import { ROOT, together, watch } from "./live.js";

/** @typedef {import("../common/api.js").Wanted} Wanted */

const MOST_IN_ICON = 99;
const [ICON_TRIES, ICON_PATIENCE_MS] = [5, 1_000];
const icon = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]"));
const plainIcon = icon.getAttribute("href") ?? "";

/** The filter of the list that was shown last, so that a team counts its own alerts. @type {Wanted} */
let wanted = {};
let turn = 0;
let wantedIcon = plainIcon;

/**
 * Count the alerts of a list's filter. Words and severities are left out of it, as they would hide critical alerts.
 *
 * @param {Wanted} filter
 * @param {import("../common/api.js").Summary} [found] what the list has got for it; nothing if its request has failed
 */
export function follow({ matchers = [], words = [], receiver }, found) {
  wanted = { matchers: matchers.filter(({ name }) => name !== "severity"), receiver };
  if (found && words.length === 0 && wanted.matchers?.length === matchers.length) {
    turn++;
    showCount(found);
  } else {
    ask(false);
  }
}

/** @param {boolean} isLive */
async function ask(isLive) {
  const current = ++turn;
  const found = await api.summary(wanted, { limit: 1, isLive }).catch(() => undefined);
  if (current === turn) {
    showCount(found);
  }
}

/** @param {import("../common/api.js").Summary} [found] */
function showCount(found) {
  const count = found?.total.severities
    .filter(({ severity }) => kindOf(severity) === "critical")
    .reduce((sum, { alerts }) => sum + alerts.active, 0);
  frame.showCount(count === undefined ? "(?) " : count > 0 ? `(${withCommas(count)}) ` : "");
  const name = count === undefined ? "unknown" : count > MOST_IN_ICON ? "many" : count;
  const href = name ? `page/icons/${name}.svg` : plainIcon;
  if (wantedIcon !== href) {
    wantedIcon = href;
    showIcon(href);
  }
}

/**
 * The icon is first brought into the cache. The browser's own request to a frozen node would keep a connection busy.
 *
 * @param {string} href
 */
async function showIcon(href) {
  for (let tries = 0; tries < ICON_TRIES && wantedIcon === href; tries++) {
    const loading = fetch(ROOT + href, { signal: AbortSignal.timeout(ICON_PATIENCE_MS) });
    if (await loading.then((answer) => answer.text()).catch((error) => error.name === "TypeError")) {
      break;
    }
  }
  if (wantedIcon === href) {
    icon.setAttribute("href", href);
  }
}

const hasList = () => document.querySelector(".view.alerts") !== null;
const askSoon = together(ask);
watch((what) => hasList() || what === "cluster" || askSoon(what !== "all"));
if (!hasList()) {
  ask(false);
}
