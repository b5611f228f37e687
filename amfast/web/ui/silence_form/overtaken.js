/**
 * Shows in a form what somebody else has done to its silence, until the person chooses to go on from there.
 */

import { h } from "../common/dom.js";
import { isAcknowledgement } from "../silences/acknowledgements.js";
import { changeSince, hasEnded } from "../silences/meanwhile.js";

/** @typedef {import("../common/api.js").Silence} Silence */

const KEPT = " If you go on, what you have typed stays, and the other fields take the change.";

/**
 * It takes a button of its own, so that a second tap on Save overwrites nothing.
 *
 * @param {() => Silence[]} seen
 * @param {(current: Silence) => unknown} goOn
 */
export function overtaken(seen, goOn) {
  const element = h("div", { class: "overtaken", hidden: true });
  let turn = 0;
  let shown = "";
  return { element, check, refuse, clear };

  /** Gives whether there is a change. */
  async function check() {
    const ownTurn = ++turn;
    const change = seen().length > 0 ? await changeSince(seen()) : undefined;
    if (ownTurn === turn && change && shown !== JSON.stringify(change)) {
      shown = JSON.stringify(change);
      show(change);
    }
    return Boolean(change);
  }

  /** Take the person to the change for which the node has refused theirs. Gives whether it is known. */
  async function refuse() {
    const isKnown = await check().catch(() => false);
    element.scrollIntoView({ block: "nearest" });
    return isKnown;
  }

  function clear() {
    turn++;
    shown = "";
    element.hidden = true;
    element.replaceChildren();
  }

  /** @param {import("../silences/meanwhile.js").Change} change */
  function show({ current, words }) {
    const text = hasEnded(current) ? "Make it a new silence" : "Go on from there";
    // Its alerts may have come and gone, so it is for the list of alerts to acknowledge them anew.
    const mayGoOn = !(hasEnded(current) && isAcknowledgement(current));
    element.hidden = false;
    element.replaceChildren(
      h("p", { class: "problem", role: "alert" }, words),
      h("p", { class: "facts" }, `Nothing of yours is saved.${mayGoOn ? KEPT : ""}`),
      h(
        "p",
        { class: "actions" },
        mayGoOn && h("button", { type: "button", onclick: () => goOn(current) }, text),
        h("a", { class: "button", target: "_blank", href: `#/silences/${current.id}` }, "See it"),
      ),
    );
  }
}
