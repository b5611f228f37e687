/**
 * Acknowledges or silences all alerts of a fold, and takes either back. The person learns the number first.
 */

import * as acknowledging from "../common/acknowledging.js";
import { newSilenceAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { nowMs } from "../common/clock.js";
import { h, texted } from "../common/dom.js";
import { alertCount, sumOf, withCommas } from "../common/labels.js";
import { fromSilence, matchersFor, toSilence, writeMatcher } from "../common/matchers.js";
import { notice, showDialog } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";
import { isAcknowledgement } from "../group/acknowledgement.js";
import { save } from "../silence_form/saving.js";
import { withOwnScope } from "../silence_form/scope_choice.js";
import { endAll, finishButton } from "../silences/actions.js";
import { WITH_HEARTBEATS } from "../silences/coverage.js";
import { ownPart } from "./teams.js";

/** @typedef {import("../common/api.js").AlertSelection} AlertSelection */
/** @typedef {import("../common/api.js").Group} Group */

export const { act } = acknowledging;

/** A node refuses to acknowledge more alerts at once. */
const ACKNOWLEDGED_MAX = 10_000;
/** A storm grows all the time. If each new alert made the web UI ask again, nobody could acknowledge it. */
const TOLERATED_GROWTH = 1.1;
/** Longer values could make the address of a request too long for a proxy. */
const VALUE_LENGTH_MAX = 200;
/** A dialog takes no answer for this long, or the second half of a double tap would answer it. */
const UNSEEN_MS = 500;
/** Nobody reads more silences before one answer. */
const SILENCES_NAMED = 20;
const HOUR_MS = 3_600_000;
/** The hours for which a fold can be silenced without the form. */
const DURATIONS = { "Silence for 1 h": 1, "4 h": 4, "1 day": 24 };
/** @type {Partial<Record<Group["stage"], string>>} */
const TROUBLES = { undelivered: "A notification was not delivered.", escalated: "It has escalated." };

/**
 * Ask the node what the fold is now, and the person again if that is more or worse than what they have seen.
 *
 * @param {Group} fold as the person has seen it
 * @param {AlertSelection} listed
 */
export async function acknowledge(fold, listed) {
  const selection = withCommonLabels(fold, listed);
  const name = fold.labels.alertname;
  let [agreedCount, knownStage] = [(fold.allowed?.own ?? fold.alerts).active, fold.stage];
  await user.firstAnswer;
  // The name comes first, as the fold may grow while it is typed.
  const author = agreedCount > ACKNOWLEDGED_MAX ? undefined : await acknowledging.authorFor("Acknowledge");
  if (author === "") {
    return false;
  }
  for (;;) {
    const { alerts, worst } = await ownPart(selection);
    if (alerts.active > ACKNOWLEDGED_MAX) {
      const reason = `One acknowledgement takes at most ${alertCount(ACKNOWLEDGED_MAX)}. Filter the list, or silence them.`;
      return silence(fold, listed, reason);
    }
    const hasGrown = alerts.active > agreedCount * TOLERATED_GROWTH;
    const trouble = worst && ![worst.stage, "undelivered"].includes(knownStage) && TROUBLES[worst.stage];
    if (!hasGrown && !trouble) {
      const offer = (/** @type {string} */ reason) => silence(fold, listed, reason);
      return acknowledging.acknowledgeOr(offer, { id: "", commonLabels: { alertname: name } }, selection, author);
    }
    const growth = hasGrown && `It has grown from ${withCommas(agreedCount)} to ${alertCount(alerts.active)}.`;
    const choices = [`Acknowledge ${alertCount(alerts.active)}`];
    if (!(await choose(`${name} has just changed`, [growth, trouble].map(paragraph), choices))) {
      return false;
    }
    [agreedCount, knownStage] = [alerts.active, worst.stage];
  }
}

/**
 * Ask first if more is acknowledged than the button has said, as when a colleague has just taken some more alerts.
 *
 * @param {Group} fold
 * @param {AlertSelection} listed
 */
export async function takeBack(fold, listed) {
  const selection = withCommonLabels(fold, listed);
  const { acknowledged } = (await ownPart(selection)).alerts;
  if (acknowledged > ACKNOWLEDGED_MAX) {
    notice(
      `At most ${alertCount(ACKNOWLEDGED_MAX)} can be taken back at once. Filter the list, and take back each part.`,
    );
    return false;
  }
  const isAsSeen = acknowledged <= ((fold.allowed?.own ?? fold.alerts).acknowledged ?? 0);
  const question = `More of ${fold.labels.alertname} is acknowledged than the row has shown`;
  if (!isAsSeen && !(await choose(question, [], [`Take back ${alertCount(acknowledged)}`]))) {
    return false;
  }
  return acknowledging.takeBack({ id: "" }, selection);
}

/**
 * @param {Group} fold
 * @param {AlertSelection} listed
 * @param {string} [reason] why the person is asked, if they wanted to acknowledge or have been asked before
 * @returns {Promise<boolean>}
 */
export async function silence(fold, listed, reason) {
  await user.firstAnswer;
  const { words, receiver, matchers: ofFold } = withCommonLabels(fold, listed);
  const matchers = await withOwnScope(ofFold);
  const form = newSilenceAddress(matchers, { words, receiver });
  if (!user.maySilence(matchers)) {
    location.hash = form; // A silence is for one team, which the person chooses there.
    return false;
  }
  const [covered, shown] = await Promise.all([count({ matchers }), count({ matchers, words, receiver })]);
  const excess = `Your list has only ${withCommas(shown)} of them: a silence cannot select by words or by receiver.`;
  const details = [
    paragraph(reason),
    covered > shown && h("p", { class: "problem" }, excess),
    h("p", { class: "facts" }, `It also mutes later alerts with ${matchers.map(writeMatcher).join(", ")}.`),
  ];
  const question = `Silence ${alertCount(covered)} of ${fold.labels.alertname}?`;
  const choice = await choose(question, details, [...Object.keys(DURATIONS), "Other…"]);
  const hours = DURATIONS[/** @type {keyof typeof DURATIONS} */ (choice)];
  if (choice && !hours) {
    location.hash = form;
  }
  const createdBy = hours && (await acknowledging.authorFor("Silence"));
  if (!createdBy) {
    return false;
  }
  if ((await count({ matchers })) > covered * TOLERATED_GROWTH) {
    return silence(fold, listed, `Nothing is silenced yet, as it has grown from ${alertCount(covered)} meanwhile.`);
  }
  const [startsAt, endsAt] = [nowMs(), nowMs() + hours * HOUR_MS].map((ms) => new Date(ms).toISOString());
  await save({ matchers: matchers.map(toSilence), createdBy, comment: "I am on it" }, { times: { startsAt, endsAt } });
  return true;
}

/**
 * Name the silences that mute alerts of a fold now, and end these and no others.
 *
 * @param {Group} fold
 * @param {AlertSelection} listed
 */
export async function endSilences(fold, listed) {
  const name = fold.labels.alertname;
  const [all, inFold, everywhere] = await Promise.all([api.silences(), api.silenced(listed), api.silenced()]);
  const muting = all
    .filter((one) => inFold[one.id ?? ""] && one.status?.state === "active" && !isAcknowledgement(one))
    .sort((first, second) => Number(user.mayChange(second)) - Number(user.mayChange(first)));
  if (muting.length === 0) {
    notice(`No silence mutes these alerts of ${name} any more.`);
    return false;
  }
  const named = muting.slice(0, SILENCES_NAMED);
  // To expire a window would end all later ones, so it has a button of its own.
  const ending = named.filter((one) => user.mayChange(one) && !one.annotations?.amfast_repeat);
  const items = named.map((one) => silenceItem(one, inFold[one.id ?? ""], everywhere[one.id ?? ""]));
  const unnamedCount = muting.length - named.length;
  const details = h(
    "div",
    { class: "fold-silences" },
    h("ul", { tabindex: 0 }, items),
    paragraph(unnamedCount > 0 && `${withCommas(unnamedCount)} more are not listed, and go on.`),
  );
  const action = ending.length === 1 ? "End 1 silence" : `End ${ending.length} silences`;
  if (!(await choose(`What silences ${name}`, [details], ending.length > 0 ? [action] : []))) {
    return false;
  }
  await endAll(ending.map((one) => [one]));
  return true;
}

/**
 * @param {api.Silence} silence
 * @param {number} inFold how many alerts of the fold it mutes
 * @param {number} [inAll]
 */
function silenceItem(silence, inFold, inAll = inFold) {
  const { matchers, createdBy, comment, endsAt, annotations } = silence;
  const mayEnd = user.mayChange(silence);
  const excess = `It covers more than this fold: ${alertCount(inAll - inFold)} outside of it may notify again too.`;
  return h(
    "li",
    {},
    h("p", {}, h("b", {}, createdBy || "Somebody"), ` until ${formatTime(new Date(endsAt))}: ${alertCount(inFold)}`),
    comment && texted("p", "text", comment),
    texted("p", "text facts", matchers.map(fromSilence).map(writeMatcher).join(", ")),
    mayEnd && inAll > inFold && h("p", { class: "problem" }, excess),
    !mayEnd && h("p", {}, "It goes on, as it is not yours to end."),
    mayEnd &&
      annotations?.amfast_repeat &&
      h("p", {}, "It is a window of a recurring silence. ", finishButton(silence)),
  );
}

/** @param {AlertSelection} selection */
async function count(selection) {
  return sumOf((await api.summary({ ...selection, shown: WITH_HEARTBEATS }, { limit: 1 })).total.alerts);
}

/**
 * These matchers select the same alerts as the fold did when it was drawn. If a storm of staging then reaches production,
 * or another team, the new alerts are not covered.
 *
 * @param {Group} fold
 * @param {AlertSelection} selection
 */
function withCommonLabels({ commonLabels }, { matchers = [], words, receiver }) {
  const common = matchersFor(commonLabels).filter(
    (matcher) => matcher.value.length <= VALUE_LENGTH_MAX && !user.hasScope(matchers, [matcher]),
  );
  return { matchers: [...matchers, ...common], words, receiver, isFold: true };
}

/** @param {string | false | undefined} text */
function paragraph(text) {
  return text && h("p", {}, text);
}

/**
 * @param {string} question
 * @param {import("../common/dom.js").Child[]} details
 * @param {string[]} choices of which Enter takes the first
 * @returns {Promise<string>} the choice, or an empty text if the person cancels
 */
export function choose(question, details, choices) {
  const buttons = choices.map((value, index) =>
    h("button", { class: index === 0 && "main", value, disabled: true }, value),
  );
  const cancel = h("button", { value: "" }, "Cancel");
  // A word that misses the search field may open the dialog with its `s`. The Enter after it must not silence anything.
  let isTyping = false;
  const onkeydown = (/** @type {KeyboardEvent} */ { key }) => {
    if (/^\S$/u.test(key)) {
      isTyping = true;
      cancel.focus();
    }
  };
  setTimeout(() => {
    for (const button of buttons) {
      button.removeAttribute("disabled");
    }
    ((!isTyping && buttons[0]) || cancel).focus();
  }, UNSEEN_MS);
  return showDialog(question, () =>
    h(
      "form",
      { method: "dialog", onkeydown },
      h("h2", {}, question),
      details,
      h("p", { class: "actions" }, buttons, cancel),
    ),
  );
}
