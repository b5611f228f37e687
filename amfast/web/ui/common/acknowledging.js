/**
 * Acknowledges the alerts of a group, amends that, and takes it back. A name is asked for once, unless the node knows
 * the user.
 */

import { groupSilenceAddress } from "./address.js";
import * as api from "./api.js";
import { h } from "./dom.js";
import { alertCount } from "./labels.js";
import { matchersFor } from "./matchers.js";
import { notice, noticeFailure, showDialog } from "./notices.js";
import { formatTime } from "./times.js";
import * as user from "./user.js";

/** @typedef {{ id: string, commonLabels?: api.Texts, acknowledgement?: { silenceIDs?: string[] } }} Group */
/** @typedef {import("./api.js").AlertSelection} AlertSelection */

/** A button takes no second tap for this long, in which the node reports the change. */
const BUSY_MS = 1_500;
const NOT_CONFIRMED = 409;

/**
 * Do what a button is for, once, and say if it fails.
 *
 * @param {HTMLElement} button
 * @param {() => Promise<boolean>} action gives whether it has changed anything
 */
export async function act(button, action) {
  if (button.ariaDisabled) {
    return;
  }
  button.ariaDisabled = "true";
  const isDone = await action().catch(noticeFailure);
  setTimeout(() => button.removeAttribute("aria-disabled"), isDone ? BUSY_MS : 0);
}

/**
 * @param {api.Group} group
 * @param {AlertSelection} selection
 */
export function acknowledge(group, selection) {
  return acknowledgeOr((reason) => offerSilence(reason, groupSilenceAddress(group, selection)), group, selection);
}

/**
 * @param {(reason: string) => Promise<boolean>} silence offers a silence, as a node refuses beside an Alertmanager
 * @param {Group} group
 * @param {AlertSelection} selection
 * @param {string} [givenAuthor] if the person has just been asked for their name
 */
export async function acknowledgeOr(silence, group, selection, givenAuthor) {
  try {
    return await acknowledgeAndTell(group, selection, givenAuthor);
  } catch (error) {
    if (error instanceof api.Failed && error.code === "alertmanagerMember") {
      return silence(`${error.message[0].toUpperCase()}${error.message.slice(1)}.`);
    }
    throw error;
  }
}

/**
 * @param {string} reason why nothing is acknowledged
 * @param {string} formAddress
 */
export async function offerSilence(reason, formAddress) {
  const title = "Nothing is acknowledged";
  const answer = await showDialog(title, () =>
    h(
      "form",
      { method: "dialog" },
      h("h2", {}, title),
      h("p", {}, reason),
      h(
        "p",
        { class: "actions" },
        h("button", { class: "main", value: "yes" }, "Silence…"),
        h("button", { value: "" }, "Cancel"),
      ),
    ),
  );
  if (answer) {
    location.hash = formAddress;
  }
  return false;
}

/**
 * @param {Group} group
 * @param {AlertSelection} selection
 * @param {string} [givenAuthor]
 */
async function acknowledgeAndTell(group, selection, givenAuthor) {
  await user.firstAnswer;
  const knownAuthor = givenAuthor || user.author() || user.typedName();
  const author = knownAuthor || (await askName("Acknowledge"));
  if (!author) {
    return false;
  }
  const acknowledgements = await acknowledgeShown(
    group,
    knownAuthor ? selection : asAtTheTap(group, selection),
    author,
  );
  if (acknowledgements.length === 0) {
    return false;
  }
  const count = acknowledgements.reduce((sum, acknowledgement) => sum + acknowledgement.alerts, 0);
  const ids = acknowledgements.map(({ silenceID }) => silenceID);
  const made = ids.map(api.ownVersion);
  const name = group.commonLabels?.alertname;
  const alerts = name ? `${alertCount(count)} of ${name}` : alertCount(count);
  notice(
    `Acknowledged ${alerts} until ${formatTime(new Date(acknowledgements[0].endsAt))}.${remarks(acknowledgements[0])}`,
    { label: "Comment or deadline…", act: () => amendByIds(ids) },
    { label: "Undo", act: () => Promise.all(made.map((one) => api.expire(one.id ?? "", [one]))).catch(explain) },
  );
  return true;
}

/**
 * Another team's alert, or a worse one, may join the group while the person types their name.
 *
 * @param {Group} group
 * @param {AlertSelection} selection
 */
function asAtTheTap({ commonLabels = {} }, selection) {
  const shownLabels = Object.entries(commonLabels).filter(([name]) => ["alertname", "severity", "team"].includes(name));
  return { ...selection, matchers: [...(selection.matchers ?? []), ...matchersFor(Object.fromEntries(shownLabels))] };
}

/**
 * A node refuses heartbeats alone, unless the person confirms.
 *
 * @param {Group} group
 * @param {AlertSelection} selection
 * @param {string} author
 * @returns {Promise<api.Acknowledged[]>}
 */
function acknowledgeShown({ id }, selection, author) {
  return api.acknowledge(id, selection, author, false).catch((error) => {
    if (!(error instanceof api.Failed && error.status === NOT_CONFIRMED)) {
      throw error;
    }
    const question = `${error.message.replace(/ \(confirm=.*/, "")}. Acknowledge it all the same?`;
    return confirm(question) ? api.acknowledge(id, selection, author, true) : [];
  });
}

/**
 * Ask for a comment and another deadline for what is acknowledged of a group.
 *
 * @param {api.Group} group
 */
export async function amend({ acknowledgement }) {
  return amendByIds(acknowledgement?.silenceIDs ?? []);
}

/** @param {string[]} ids of silences */
export async function amendByIds(ids) {
  const { amendSilences } = await import("../group/amending.js");
  return amendSilences(ids, user.author() || user.typedName());
}

/**
 * @param {Group} group
 * @param {AlertSelection} selection
 */
export async function takeBack(group, selection) {
  const shown = group.acknowledgement?.silenceIDs?.map((id) => ({ id, status: { state: "active" } }));
  // Nobody is asked for a name here, as nothing may stand in the way of being notified again.
  const ended = await api.unacknowledge(group.id, selection, user.author() || user.typedName(), shown).catch(explain);
  const [{ restores = [], notAllowed = 0 }] = ended;
  const authors = [...new Set(ended.map(({ createdBy }) => createdBy))].sort();
  const [noun, verb] = authors.length > 1 ? ["acknowledgements", "are"] : ["acknowledgement", "is"];
  const outcome = restores.length > 0 ? `That of ${restores.join(", ")} holds again.` : "The alerts notify again.";
  const rest = notAllowed > 0 ? ` Still acknowledged, as not yours: ${alertCount(notAllowed)}.` : "";
  notice(`The ${noun} of ${authors.join(", ")} ${verb} taken back. ${outcome}${rest}`);
  return true;
}

/**
 * @param {unknown} error
 * @returns {never}
 */
function explain(error) {
  const isChanged = error instanceof api.Failed && error.code === "changed";
  throw isChanged ? new Error("The acknowledgement has ended or changed meanwhile. Look at it again.") : error;
}

/**
 * @param {"Acknowledge" | "Silence"} action
 * @returns {Promise<string>} the name of the user, or an empty text if they are asked for it and cancel
 */
export async function authorFor(action) {
  return user.author() || user.typedName() || askName(action);
}

/**
 * @param {string} action
 * @returns {Promise<string>} the name, or an empty text if the person cancels
 */
export async function askName(action) {
  const field = h("input", { autocomplete: "name", required: true, pattern: ".*\\S.*", value: user.typedName() });
  const answer = await showDialog(action, (close) =>
    h(
      "form",
      { method: "dialog" },
      h("label", {}, "Your name", field),
      h("p", { class: "facts" }, "Others see who is on it. This browser remembers the name."),
      h(
        "p",
        { class: "actions" },
        h("button", { class: "main", value: "yes" }, action),
        h("button", { type: "button", onclick: () => close() }, "Cancel"),
      ),
    ),
  );
  const name = answer ? field.value.trim() : "";
  if (name) {
    user.rememberName(name);
  }
  return name;
}

/**
 * What the person may not expect of an acknowledgement.
 *
 * @param {import("./api.js").Acknowledged} answer
 */
function remarks({
  stillRinging = [],
  recovered = 0,
  leftOut,
  notAllowed = 0,
  heartbeats = [],
  notNotified,
  replaces,
}) {
  const muted = Object.values(leftOut).reduce((sum, number) => sum + number, 0);
  return [
    ...stillRinging.map((service) => ` ${service} goes on ringing until you acknowledge there too.`),
    recovered > 0 ? ` That includes ${alertCount(recovered)} not firing at the moment.` : "",
    notAllowed > 0 ? ` Left out as not yours to acknowledge: ${alertCount(notAllowed)}.` : "",
    heartbeats.length > 0 ? ` Left out as heartbeats: ${heartbeats.join(", ")}.` : "",
    muted > 0 ? ` Left out as muted: ${alertCount(muted)}.` : "",
    notNotified.alerts > 0 ? ` Nobody was notified of ${alertCount(notNotified.alerts)}.` : "",
    notNotified.receivers.length > 0 ? ` Not notified so far: ${notNotified.receivers.join(", ")}.` : "",
    replaces.length > 0 ? ` This replaces the acknowledgement of ${replaces.join(", ")}.` : "",
  ].join("");
}
