/**
 * Says how many alerts a silence would cover, and warns if these are others than those for which it was begun.
 */

import { alertsAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { alertCount, sumOf } from "../common/labels.js";
import { writeMatcher } from "../common/matchers.js";
import { namesAlerts } from "./acknowledgements.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */
/** @typedef {{ matchers: Matcher[], unread: string }} Typed what is in the field for another matcher */

const PAUSE_MS = 250;
const NAMED = 5;
/** Proxies such as nginx refuse an address of more than 8 KiB. */
const QUERY_MAX = 7_000;
/** A silence mutes heartbeats too, which lists leave out unless they are asked for. */
export const WITH_HEARTBEATS = { heartbeats: true };
export const ALL_STATES = { active: true, silenced: true, inhibited: true, muted: true, ...WITH_HEARTBEATS };

/**
 * How many alerts some stored silences cover. An acknowledgement covers only those that it names.
 *
 * @param {import("../common/api.js").Silence[]} parts
 */
export async function countCovered(parts) {
  const counts = await api.silenced();
  return parts.reduce((sum, { id = "" }) => sum + (counts[id] ?? 0), 0);
}

/** @param {Matcher[]} matchers */
export function fitsAddress(matchers) {
  return api.query({ matchers }).length <= QUERY_MAX;
}

/**
 * @param {Matcher[]} initialMatchers the matchers with which the silence was begun
 * @param {string} from the id of the group that these stand for
 * @param {import("../common/api.js").Silence[]} parts the silence that is changed, or all those of an acknowledgement
 */
export function coverage(initialMatchers, from, parts) {
  const element = h("p", { class: "covers", role: "status" });
  const initialNames = initialMatchers
    .filter(({ name, op }) => name === "alertname" && op === "=")
    .map(({ value }) => value);
  let turn = 0;
  /**
   * Whether the matchers that were added cover no alert. One that is half typed mostly covers none, and is left out.
   */
  let isEmpty = true;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  return { element, count, change, isEmpty: () => isEmpty };

  /**
   * @param {Matcher[]} added
   * @param {Typed} typed which with `added` makes new matchers, whose alerts are not counted yet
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
    clearTimeout(timer);
    if (typed.unread) {
      element.textContent = "Not counted: the text in the field is no matcher yet.";
      return;
    }
    if (matchers.length === 0) {
      element.textContent = "Say which alerts: a silence needs a matcher.";
      return;
    }
    timer = setTimeout(async () => {
      const result = await describe(matchers).catch((error) => ({ alerts: 0, isWide: false, words: [error.message] }));
      if (current === turn) {
        if (typed.matchers.length === 0) {
          isEmpty = result.alerts === 0;
        }
        element.className = result.isWide ? "covers wide" : "covers";
        element.replaceChildren(...result.words);
      }
    }, PAUSE_MS);
  }

  /** @param {Matcher[]} matchers */
  async function describe(matchers) {
    // With other matchers, an acknowledgement covers all that they match.
    const isUnchanged = matchers.map(writeMatcher).join() === initialMatchers.map(writeMatcher).join();
    const isNamed = parts.some(namesAlerts);
    if (isUnchanged && parts.length > 0 && (isNamed || !fitsAddress(matchers))) {
      const alerts = await countCovered(parts);
      const restriction = isNamed ? ": only what was acknowledged" : "";
      return { alerts, isWide: false, words: [`Covers ${alertCount(alerts)} now${restriction}.`] };
    }
    const covered = { matchers, shown: WITH_HEARTBEATS };
    const [{ total }, group, { labels }] = await Promise.all([
      api.summary(covered, { limit: 1 }),
      from ? api.group(from, 1, covered) : undefined,
      api.labels({ matchers, name: "alertname" }),
    ]);
    const alerts = sumOf(total.alerts);
    const names = labels.map(({ value }) => value);
    const coversOtherNames = initialNames.length > 0 && names.some((name) => !initialNames.includes(name));
    const alertsInGroup = group ? sumOf(group.alerts) : 0;
    const exceedsGroup = from !== "" && alerts > alertsInGroup;
    const andOthers = names.length > NAMED ? " and others" : "";
    const href = alertsAddress({ matchers, shown: ALL_STATES });
    return {
      alerts,
      isWide: coversOtherNames || exceedsGroup || isNamed,
      words: [
        `Covers ${alertCount(alerts)} now`,
        names.length > 0 ? `: ${names.slice(0, NAMED).join(", ")}${andOthers}. ` : ". ",
        isNamed ? "With other matchers it also covers alerts that begin later. " : "",
        exceedsGroup ? "Not all of them are in the group you came from. " : "",
        coversOtherNames && !exceedsGroup ? "These are not only the ones you came from. " : "",
        // In another tab, so that what was typed here stays.
        alerts > 0 ? h("a", { target: "_blank", href }, "See them") : "",
      ],
    };
  }
}
