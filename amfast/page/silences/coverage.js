/**
 * Says how many alerts a silence would cover, and warns if these are others than those for which it was begun.
 */

import { alertsAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { alertCount } from "../common/labels.js";
import { fromSilence, writeMatcher } from "../common/matchers.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ matchers: Matcher[], unread: string }} Typed what is in the field for another matcher */

const PAUSE_MS = 250;
const NAMED = 5;
/** The group that a silence is for is searched among this many groups. */
const GROUPS = 100;

/**
 * How many alerts an acknowledgement covers of those that it names. Any other silence has no such number.
 *
 * @param {import("../common/api.js").Silence} silence one that has ended is only the pattern of an ordinary silence
 */
export async function countNamed({ annotations = {}, matchers, status }) {
  const { amfast_acknowledged: since, amfast_alerts: named, amfast_released: released = "" } = annotations;
  if (since === undefined || named === undefined || status?.state === "expired") {
    return undefined;
  }
  const alerts = await api.alerts({ matchers: matchers.map(fromSilence) });
  return alerts.filter(({ fingerprint }) => named.includes(fingerprint) && !released.includes(fingerprint)).length;
}

/**
 * @param {Matcher[]} first the matchers with which the silence was begun
 * @param {string} from the id of the group that these stand for
 * @param {import("../common/api.js").Silence} [old] the silence that is changed
 */
export function coverage(first, from, old) {
  const element = h("p", { class: "covers", role: "status" });
  const wanted = first.filter(({ name, op }) => name === "alertname" && op === "=").map(({ value }) => value);
  let turn = 0;
  /** Whether the matchers that were added cover no alert. One that is half typed mostly covers none, and is left out. */
  let isEmpty = true;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let waiting;
  return { element, count, change, isEmpty: () => isEmpty };

  /**
   * @param {Matcher[]} added
   * @param {Typed} typed with them other matchers than before, of which the number is not known yet
   */
  function change(added, typed) {
    element.className = "covers";
    element.textContent = "Counting…";
    count(added, typed);
  }

  /**
   * @param {Matcher[]} added
   * @param {Typed} typed
   */
  function count(added, typed) {
    const current = ++turn;
    const matchers = [...added, ...typed.matchers];
    clearTimeout(waiting);
    if (typed.unread || matchers.length === 0) {
      element.textContent = typed.unread
        ? "Not counted: the text in the field is no matcher yet."
        : "Say which alerts: a silence needs a matcher.";
      return;
    }
    waiting = setTimeout(async () => {
      const result = await describe(matchers).catch((error) => ({ alerts: 0, isWide: false, words: [error.message] }));
      if (current === turn) {
        isEmpty = typed.matchers.length === 0 ? result.alerts === 0 : isEmpty;
        element.className = result.isWide ? "covers wide" : "covers";
        element.replaceChildren(...result.words);
      }
    }, PAUSE_MS);
  }

  /** @param {Matcher[]} matchers */
  async function describe(matchers) {
    // With other matchers, an acknowledgement covers all that they match.
    const isUnchanged = matchers.map(writeMatcher).join() === first.map(writeMatcher).join();
    const named = old && isUnchanged ? await countNamed(old) : undefined;
    if (named !== undefined) {
      return { alerts: named, isWide: false, words: [`Covers ${alertCount(named)} now: only what was acknowledged.`] };
    }
    const [{ groups, total }, { labels }] = await Promise.all([
      api.summary({ matchers }, { limit: from ? GROUPS : 1 }),
      api.labels({ matchers, name: "alertname" }),
    ]);
    const alerts = sum(total.alerts);
    const names = labels.map(({ value }) => value);
    const isOther = wanted.length > 0 && names.some((name) => !wanted.includes(name));
    // Other groups may have the same alerts, for other receivers.
    const group = groups.find(({ id }) => id === from);
    const isMore = from !== "" && alerts > (group ? sum(group.alerts) : 0);
    const all = { active: true, silenced: true, inhibited: true, muted: true };
    return {
      alerts,
      isWide: isOther || isMore,
      words: [
        `Covers ${alertCount(alerts)} now`,
        names.length > 0 ? `: ${names.slice(0, NAMED).join(", ")}${names.length > NAMED ? " and others" : ""}. ` : ". ",
        isMore ? "Not all of them are in the group you came from. " : "",
        isOther && !isMore ? "These are not only the ones you came from. " : "",
        // In another tab, so that what was typed here stays.
        alerts > 0 ? h("a", { target: "_blank", href: alertsAddress({ matchers, shown: all }) }, "See them") : "",
      ],
    };
  }
}

/** @param {import("../common/api.js").Counts} counts */
function sum(counts) {
  return Object.values(counts).reduce((all, one) => all + one, 0);
}
