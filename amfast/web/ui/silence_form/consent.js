/**
 * Keeps the form from being sent until the user agrees to a silence without the parts of its address that it cannot
 * have. The words of a search need no consent while the silence covers just the alerts that have them.
 */

import * as api from "../common/api.js";
import { h } from "../common/dom.js";
import { sumOf } from "../common/labels.js";
import { writeWords } from "../common/matchers.js";
import { WITH_HEARTBEATS } from "../silences/coverage.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */

/** @param {import("../common/address.js").Address} address */
export function consentFor({ unused, words }) {
  const text = `The silence will not have ${unused.join(", ")}. It has only the matchers and the end below.`;
  const tick = h("input", { type: "checkbox", required: true });
  const warning = h(
    "div",
    {},
    h("p", { class: "problem", role: "alert" }, text),
    h("p", {}, h("label", {}, tick, " Go on without that")),
  );
  const remark = h(
    "p",
    { class: "facts" },
    `All that this covers now matches your search for ${writeWords(words)}. Later alerts need only the matchers.`,
  );
  const element = h("div");
  const lacksOnlyWords = unused.length === 1 && words.length > 0 && unused[0] === `search=${writeWords(words)}`;
  let turn = 0;
  return { element, check, isGiven };

  /**
   * Ask for consent, or no longer, as these matchers need it.
   *
   * @param {Matcher[]} matchers
   */
  async function check(matchers) {
    const current = ++turn;
    const isNeeded = unused.length > 0 && !(lacksOnlyWords && (await allHaveWords(matchers)));
    const shown = isNeeded ? warning : remark;
    // An older answer may still warn, but must not take a warning away.
    if (unused.length > 0 && (isNeeded || current === turn) && !element.contains(shown)) {
      element.replaceChildren(shown);
    }
    return isNeeded;
  }

  /**
   * Whether a silence with these matchers may be made. If not, the user is taken to the warning.
   *
   * @param {Matcher[]} matchers
   */
  async function isGiven(matchers) {
    return tick.checked || !(await check(matchers)) || tick.reportValidity();
  }

  /**
   * Words only narrow a selection, so the same number means the same alerts. Without any alert, nothing is known.
   *
   * @param {Matcher[]} matchers
   */
  async function allHaveWords(matchers) {
    const count = async (/** @type {string[]} */ words) =>
      sumOf((await api.summary({ matchers, words, shown: WITH_HEARTBEATS }, { limit: 1 })).total.alerts);
    const [covered, found] = await Promise.all([count([]), count(words)]).catch(() => [0, 0]);
    return covered > 0 && covered === found;
  }
}
