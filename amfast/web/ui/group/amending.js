/**
 * The dialog that gives acknowledgements a comment and another deadline. It edits their silences, which name their
 * alerts, so no alert that has fired since is acknowledged by it.
 */

import * as api from "../common/api.js";
import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { alertCount } from "../common/labels.js";
import { notice, showDialog } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";
import { byTap } from "../silences/acknowledgements.js";
import { setParts } from "../silences/changing.js";
import { isOvertaken, nameOf } from "../silences/meanwhile.js";
import { overtaken } from "../silence_form/overtaken.js";
import { commentOf, isAcknowledgement, namedBy, withComment } from "./acknowledgement.js";

/** @typedef {import("../common/api.js").Silence} Silence */

const DURATIONS = ["30m", "1h", "8h", "1d"];
const ENDED = "The acknowledgement has ended or was replaced meanwhile.";

/**
 * Whoever is on it together with colleagues changes only their own part.
 *
 * @param {string[]} ids of silences, of which only the acknowledgements count
 * @param {string} author the name of the user
 * @returns {Promise<boolean>} whether anything has changed
 */
export async function amendSilences(ids, author) {
  const holding = await withOtherParts(ids);
  const ownSilences = holding.filter(({ createdBy }) => createdBy === author);
  const silences = ownSilences.length > 0 ? ownSilences : holding.filter(user.mayChange);
  if (silences.length === 0) {
    throw new Error(holding.length > 0 ? user.limits() : ENDED);
  }
  return Boolean(await showDialog("Comment and deadline", (close) => form(silences, author, close)));
}

/**
 * One tap makes a silence for each 200 alerts of a name, and no list shows those whose alerts are all in a gap.
 *
 * @param {string[]} ids
 */
async function withOtherParts(ids) {
  const alertname = (/** @type {Silence} */ { matchers }) => matchers.find(({ name }) => name === "alertname")?.value;
  return byTap((await api.silences()).filter(isAcknowledgement).filter(holds)).flatMap((parts) => {
    const names = parts.filter(({ id = "" }) => ids.includes(id)).map(alertname);
    return parts.filter((part) => names.includes(alertname(part)));
  });
}

/** @param {Silence} silence */
function holds({ status }) {
  return status?.state !== "expired";
}

/**
 * @param {Silence[]} silences
 * @param {string} author
 * @param {(answer?: string) => void} close
 */
function form(silences, author, close) {
  const firstEnd = () => new Date(Math.min(...silences.map(({ endsAt }) => Date.parse(endsAt))));
  const meanwhile = overtaken(
    () => silences,
    () => goOn().catch((error) => refuse(error.message)),
  );
  const comment = h("input", { value: silences.map(commentOf).find(Boolean), autocomplete: "off" });
  let firstComment = comment.value;
  const deadline = h("input", { placeholder: "2h, or tomorrow 9am", autocomplete: "off", oninput: showEnd });
  const outcome = h("p", { class: "facts", role: "status" });
  const problem = h("p", { class: "problem", role: "alert", hidden: true });
  const save = h("button", { class: "main" }, "Save");
  const choices = DURATIONS.map((text) => h("button", { type: "button", onclick: () => choose(text) }, text));
  showEnd();
  return h(
    "form",
    { class: "amending", onsubmit: submit },
    h("h2", {}, titleOf(silences)),
    h("label", {}, "Comment", comment),
    h("label", {}, "Another deadline", deadline),
    h("p", { class: "actions" }, choices),
    outcome,
    problem,
    h("p", { class: "actions" }, save, h("button", { type: "button", onclick: () => close() }, "Cancel")),
    meanwhile.element,
  );

  async function goOn() {
    const ids = silences.map(({ id }) => id);
    const stored = (await api.silences()).filter(({ id }) => ids.includes(id)).filter(holds);
    if (stored.length === 0) {
      throw new Error(ENDED);
    }
    silences = stored;
    const theirs = silences.map(commentOf).find(Boolean) ?? "";
    comment.value = comment.value === firstComment ? theirs : comment.value;
    firstComment = theirs;
    meanwhile.clear();
    showEnd();
  }

  /** The new deadline, or why it cannot be one; nothing if the old one stays. */
  async function typedEnd() {
    const end = deadline.value.trim() ? await api.readTime(deadline.value, "length") : undefined;
    const hasPassed = end instanceof Date && end.getTime() <= nowMs();
    return hasPassed ? "That time has passed." : end;
  }

  async function showEnd() {
    const typed = deadline.value;
    problem.hidden = true;
    outcome.style.visibility = "hidden"; // It is about another text until the node has answered.
    const words = await typedEnd().then(
      (end = firstEnd()) =>
        end instanceof Date
          ? `Ends at ${formatTime(end)}. What still fires is notified within one group_interval after that.`
          : "Write a duration or a time.",
      (error) => error.message,
    );
    if (deadline.value === typed) {
      outcome.textContent = words;
      outcome.style.visibility = "";
    }
  }

  /** @param {string} text */
  function choose(text) {
    deadline.value = text;
    showEnd();
  }

  /** @param {string} text */
  function refuse(text) {
    problem.textContent = text;
    problem.hidden = false;
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const typed = deadline.value;
    save.disabled = true;
    try {
      const end = await typedEnd();
      if (!deadline.isConnected) {
        return; // The person has cancelled meanwhile.
      }
      if (deadline.value !== typed) {
        throw new Error("The deadline was changed meanwhile, so nothing is saved. Check it, and save again.");
      }
      if (typeof end === "string") {
        throw new Error(end);
      }
      await store(silences, author, comment.value === firstComment ? undefined : comment.value.trim(), end);
      close("saved");
      notice(`Saved. Acknowledged until ${formatTime(end ?? firstEnd())}: ${nameOf(silences)}`);
    } catch (error) {
      if (!(isOvertaken(error) && (await meanwhile.refuse()))) {
        refuse(/** @type {Error} */ (error).message);
      }
    }
    save.disabled = false;
  }
}

/**
 * An acknowledgement may have more alerts than the row from which it is changed, so the title counts them.
 *
 * @param {Silence[]} silences
 */
function titleOf(silences) {
  const authors = [...new Set(silences.map(({ createdBy }) => createdBy))].sort().join(", ");
  const count = new Set(silences.flatMap(namedBy)).size;
  return count > 0 ? `${alertCount(count)} acknowledged by ${authors}` : `Acknowledged by ${authors}`;
}

/**
 * A comment is shown after the name of who has acknowledged, so anybody else's says whose it is.
 *
 * @param {string} comment
 * @param {string} author empty if the user has given no name
 * @param {Silence} silence
 */
function signed(comment, author, { createdBy }) {
  const signature = ` (comment by ${author || "somebody"})`;
  const needsSignature = comment && author !== createdBy;
  return needsSignature ? comment.replace(signature, "") + signature : comment;
}

/**
 * @param {Silence[]} silences as the person saw them
 * @param {string} author
 * @param {string | undefined} comment
 * @param {Date | undefined} end
 */
function store(silences, author, comment, end) {
  const changed = silences.map((silence) => ({
    ...(comment === undefined ? silence : withComment(silence, signed(comment, author, silence))),
    endsAt: end?.toISOString() ?? silence.endsAt,
  }));
  return setParts(changed, silences);
}
