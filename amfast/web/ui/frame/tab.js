/**
 * Shows in the tab's title and icon how many critical alerts nobody has acknowledged.
 */

import * as api from "../common/api.js";
import * as frame from "./frame.js";
import { kindOf, withCommas } from "../common/labels.js";
import { ROOT, together, watch } from "./live.js";

/** @typedef {import("../common/api.js").AlertSelection} AlertSelection */

const MOST_IN_ICON = 99;
const [ICON_TRIES, ICON_PATIENCE_MS] = [5, 1_000];
const icon = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]"));
const plainIcon = icon.getAttribute("href") ?? "";

/** The filter of the list that was shown last, so that a team counts its own alerts. @type {AlertSelection} */
let selection = {};
let turn = 0;
let latestIcon = plainIcon;

/**
 * Count the alerts of a list's filter. Words and severities are left out of it, as they would hide critical alerts.
 *
 * @param {AlertSelection} filter
 * @param {import("../common/api.js").Summary} [summary] what the list has got for it; nothing if its request has failed
 */
export function follow({ matchers = [], words = [], receiver }, summary) {
  selection = { matchers: matchers.filter(({ name }) => name !== "severity"), receiver };
  if (summary && words.length === 0 && selection.matchers?.length === matchers.length) {
    turn++;
    showCount(summary);
  } else {
    ask(false);
  }
}

/** @param {boolean} isLive */
async function ask(isLive) {
  const current = ++turn;
  const summary = await api.summary(selection, { limit: 1, isLive }).catch(() => undefined);
  if (current === turn) {
    showCount(summary);
  }
}

/** @param {import("../common/api.js").Summary} [summary] */
function showCount(summary) {
  const count = summary?.total.severities
    .filter(({ severity }) => kindOf(severity) === "critical")
    .reduce((sum, { alerts }) => sum + alerts.active, 0);
  let href = plainIcon;
  if (count === undefined) {
    frame.showCount("(?) ");
    href = "page/icons/unknown.svg";
  } else if (count > 0) {
    frame.showCount(`(${withCommas(count)}) `);
    const name = count > MOST_IN_ICON ? "many" : count;
    href = `page/icons/${name}.svg`;
  } else {
    frame.showCount("");
  }
  if (latestIcon !== href) {
    latestIcon = href;
    showIcon(href);
  }
}

/**
 * The icon is first brought into the cache. The browser's own request to a frozen node would keep a connection busy.
 *
 * @param {string} href
 */
async function showIcon(href) {
  for (let tries = 0; tries < ICON_TRIES && latestIcon === href; tries++) {
    const loading = fetch(ROOT + href, { signal: AbortSignal.timeout(ICON_PATIENCE_MS) });
    if (await loading.then((answer) => answer.text()).catch((error) => error.name === "TypeError")) {
      break;
    }
  }
  if (latestIcon === href) {
    icon.setAttribute("href", href);
  }
}

const hasList = () => document.querySelector(".view.alerts") !== null;
const askSoon = together(ask);
watch((topic) => {
  // A list that is open hands over its own answers, through `follow`.
  if (hasList() || topic === "cluster") {
    return undefined;
  }
  return askSoon(topic !== "all");
});
if (!hasList()) {
  ask(false);
}
