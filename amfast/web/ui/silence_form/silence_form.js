/**
 * The form to make or change a silence. It shows which alerts the silence covers before it is sent.
 */

import { nowMs } from "../common/clock.js";
import * as api from "../common/api.js";
import { completing } from "../common/completion.js";
import { isAcknowledgement, namesAlerts, partsOf, titleOf } from "../silences/acknowledgements.js";
import { folded, isLong, matcherLabel } from "../silences/folding.js";
import { hasEnded, isOvertaken, twinsOf } from "../silences/meanwhile.js";
import { coverage } from "../silences/coverage.js";
import { h } from "../common/dom.js";
import { fromSilence, readMatchers, toSilence, writeMatcher, writeMatchers } from "../common/matchers.js";
import { consentFor } from "./consent.js";
import { messageFor } from "./messages.js";
import { overtaken } from "./overtaken.js";
import { save, saveParts } from "./saving.js";
import { silenceTimes } from "./silence_times.js";
import { formatTime } from "../common/times.js";
import * as user from "../common/user.js";
import { questionAboutScope, scopeChoice, withOwnScope } from "./scope_choice.js";

/** @typedef {import("../common/address.js").Address} Address */
/** @typedef {import("../common/matchers.js").Matcher} Matcher */

/** What a change of a maintenance window does, by its state. @type {Record<string, string>} */
const OF_WINDOW = {
  active: "This is the running window of a recurring silence. Another end or comment holds for this window only.",
  pending: "This is the next window of a recurring silence. A change holds for all coming windows.",
};

/**
 * @param {HTMLElement} container
 * @param {Address} address
 */
export async function open(container, address) {
  let [original] = await Promise.all([address.view === "edit" ? api.silence(address.id) : undefined, user.firstAnswer]);
  /** The silence that is changed. One that has ended is only the pattern of another. */
  let old = original && hasEnded(original) ? undefined : original;
  let matchers = original ? original.matchers.map(fromSilence) : address.matchers;
  if (!old) {
    matchers = await withOwnScope(matchers);
  }

  let parts = old ? (await partsOf(old)).parts : [];
  /**
   * What the person knows: the node refuses to overwrite or to double anything else. A new silence may double any,
   * unless the form has been sent before.
   *
   * @type {api.Version[] | undefined}
   */
  let seen = original && (old ? parts : [original]);
  let isSending = false;
  /** Each part of an acknowledgement has other matchers, so the form changes only what they have in common. */
  const hasParts = parts.length > 1;

  const consent = consentFor(address);
  await consent.check(matchers);

  const chips = h("div", { class: "chips" });
  const field = h("input", {
    type: "text",
    placeholder: 'instance="db-1"',
    "aria-label": "Another matcher",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  const message = messageFor(field);
  let covers = coverage(matchers, address.from, parts);
  const isPlanned = address.id === "plan";
  let timeFields = silenceTimes(old, isPlanned);
  let areTimesOwn = false;
  const meanwhile = overtaken(
    () => parts,
    (current) => goOn(current).catch(showProblem),
  );
  const heading = h("h1");
  const author = h("input", {
    type: "text",
    required: true,
    pattern: ".*\\S.*", // blanks are no name
    title: "So that others know whom to ask",
    autocomplete: "name",
  });
  const naming = h("p", {}, h("label", {}, "Your name ", author));
  const limits = h("p", { class: "limits" });
  const scopes = scopeChoice(
    () => matchers,
    (chosen) => {
      matchers = chosen;
      showMatchers();
    },
  );
  const defaultComment = address.comment || (isPlanned ? "Maintenance" : "I am on it");
  const comment = h("textarea", { rows: 2 }, original?.comment ?? defaultComment);
  const send = h("button", { type: "submit", class: "main" });
  const problem = h("p", { class: "problem", role: "alert", hidden: true });

  const form = h(
    "form",
    { class: "silence", onsubmit: submit },
    consent.element,
    old?.annotations?.amfast_repeat && h("p", { class: "facts" }, OF_WINDOW[old.status?.state ?? ""]),
    old && namesAlerts(old) && h("h2", {}, titleOf(parts)),
    !hasParts && [
      chips,
      scopes.element,
      message.element, // above the field, because suggestions cover what is below
      h(
        "p",
        { class: "adding" },
        completing(field, { choose: take, among: () => (covers.isEmpty() ? [] : matchers) }),
        h("button", { type: "button", onclick: add }, "Add"),
      ),
    ],
    covers.element,
    timeFields.element,
    naming,
    h("p", {}, h("label", {}, "Why ", comment)),
    problem,
    h("p", {}, send),
    meanwhile.element, // last, so that it moves nothing under a finger
  );
  container.append(heading, limits, form);
  showRules();

  for (const type of ["input", "click"]) {
    form.addEventListener(type, ({ target }) => {
      const isChoice = type === "input" || target instanceof HTMLButtonElement;
      areTimesOwn ||= isChoice && target instanceof Node && timeFields.element.contains(target);
    });
  }
  field.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && field.value) {
      event.preventDefault();
      add();
    }
  });
  field.addEventListener("input", () => covers.change(matchers, readMatchers(field.value)));
  // Without this part the silence would cover more than the link means, so the user has to correct or delete it.
  field.value = address.unread.replaceAll("\n", "\\n");
  showMatchers();
  if (address.unread) {
    const { advice } = readMatchers(field.value);
    message.show(`This part of the link cannot be read: ${address.unread}\n${advice} Correct or delete it below.`);
  }
  return { title: "Silence", refresh, showTimes: () => timeFields.showTimes(), showRules };

  /** What was typed stays, also while the form is hidden. */
  function showRules() {
    const isAllowed = old ? user.mayChange(old) : user.may("silence");
    const noun = old && isAcknowledgement(old) ? "acknowledgement" : "silence";
    heading.textContent = old ? `Edit ${noun}` : "Silence";
    send.textContent = old ? "Save" : "Silence";
    form.hidden = !isAllowed;
    limits.hidden = isAllowed;
    limits.textContent = isAllowed ? "" : user.limits("change only silences");
    naming.hidden = author.disabled = !user.may("name_author");
    author.defaultValue = old?.createdBy || user.name() || user.typedName() || original?.createdBy || "";
    scopes.update();
  }

  /** @param {string} topic */
  function refresh(topic) {
    if (topic === "alerts" || topic === "all") {
      covers.count(matchers, readMatchers(field.value));
      consent.check([...matchers, ...readMatchers(field.value).matchers]);
    }
    if (topic === "minute" || topic === "all") {
      timeFields.follow();
    }
    if ((topic === "silences" || topic === "all") && !isSending) {
      return meanwhile.check().catch(() => {}); // The node decides when the form is sent.
    }
    return undefined;
  }

  /**
   * Take over what a colleague has changed, in all fields that the person has left alone.
   *
   * @param {api.Silence} current
   */
  async function goOn(current) {
    const before = (original?.matchers ?? []).map(fromSilence);
    old = hasEnded(current) ? undefined : current;
    parts = old ? (await partsOf(old)).parts : [];
    seen = old ? parts : [current];
    matchers = merged(before, matchers, current.matchers.map(fromSilence));
    if (comment.value === comment.defaultValue) {
      comment.value = current.comment;
    }
    comment.defaultValue = current.comment;
    if (!areTimesOwn && (old || original?.status?.state === "active")) {
      const { element } = timeFields;
      timeFields = silenceTimes(old, isPlanned);
      element.replaceWith(timeFields.element);
    }
    const { element } = covers;
    covers = coverage(current.matchers.map(fromSilence), address.from, parts);
    element.replaceWith(covers.element);
    original = current;
    meanwhile.clear();
    showRules();
    showMatchers();
    send.focus();
  }

  /** @param {unknown} error */
  function showProblem(error) {
    problem.hidden = false;
    problem.textContent = error instanceof Error ? error.message : "That did not work.";
  }

  /**
   * Sending the form again makes a second silence, as the person now knows of the first.
   *
   * @param {Matcher[]} formMatchers
   */
  async function showTwins(formMatchers) {
    const twins = await twinsOf({ matchers: formMatchers.map(toSilence) });
    seen = [...parts, ...twins.map(({ id }) => ({ id }))];
    const links = twins.map(({ id, createdBy, status, startsAt, endsAt }) => {
      const from = status?.state === "pending" ? ` from ${formatTime(new Date(startsAt))}` : "";
      const text = `By ${createdBy}${from} until ${formatTime(new Date(endsAt))}`;
      return [h("a", { href: `#/silences/${id}` }, text), ". "];
    });
    problem.hidden = false;
    problem.replaceChildren("This is silenced already. ", ...links.flat(), "To add yours, send the form again.");
  }

  /** The matchers that were added and those in the field. If its text cannot be read, the field says why. */
  function allMatchers() {
    const { matchers: typed, unread, advice } = readMatchers(field.value);
    if (unread) {
      message.refuse(`This cannot be read: ${unread}\n${advice}`);
      return undefined;
    }
    const formMatchers = [...matchers, ...typed];
    if (formMatchers.length === 0) {
      message.refuse('A silence needs a matcher, such as instance="db-1".');
      return undefined;
    }
    return [...new Map(formMatchers.map((matcher) => [writeMatcher(matcher), matcher])).values()];
  }

  function add() {
    const formMatchers = allMatchers();
    if (formMatchers) {
      matchers = formMatchers;
      field.value = "";
      showMatchers();
    }
  }

  /** @param {Matcher} matcher */
  function take(matcher) {
    matchers = [...matchers, matcher];
    showMatchers();
  }

  function showMatchers() {
    message.clear();
    scopes.update();
    chips.replaceChildren(...matchers.map(chip));
    consent.check(matchers);
    covers.change(matchers, readMatchers(field.value));
  }

  /** @param {Matcher} matcher */
  function chip(matcher) {
    const removing = {
      type: "button",
      class: "chip",
      "aria-label": `Without ${folded(matcher)}`,
      onclick() {
        matchers = matchers.filter((otherMatcher) => otherMatcher !== matcher);
        showMatchers();
      },
    };
    if (isLong(matcher)) {
      return h("div", { class: "long-chip" }, matcherLabel(matcher), h("button", removing, "×"));
    }
    return h("button", removing, writeMatcher(matcher), " ×");
  }

  async function takeTimes() {
    send.disabled = true;
    try {
      return await timeFields.take();
    } catch (error) {
      problem.hidden = false;
      problem.textContent = `${/** @type {Error} */ (error).message} Nothing was changed.`;
      return undefined;
    } finally {
      send.disabled = false;
    }
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (!isSending) {
      isSending = true;
      await checkAndSave().finally(() => {
        isSending = false;
      });
    }
  }

  async function checkAndSave() {
    problem.hidden = true;
    const formMatchers = allMatchers();
    if (formMatchers && !user.maySilence(formMatchers)) {
      message.refuse(`This silence needs ${user.writeScopes()}.`);
      return;
    }
    if (!formMatchers) {
      return;
    }
    const formHash = location.hash;
    const times = await takeTimes();
    if (!times) {
      return;
    }
    let question = "";
    if (!old) {
      question = questionAboutScope(formMatchers);
    } else if (old.annotations?.amfast_repeat) {
      question = questionAboutRecurring(old, formMatchers, Boolean(times.repeats));
    }
    if (question && !confirm(question)) {
      return;
    }
    send.disabled = true;
    try {
      // More alerts may have begun since the last check, or the matchers were changed a moment ago.
      if (!(await consent.isGiven(formMatchers))) {
        send.disabled = false;
        return;
      }
      const createdBy = author.disabled ? old?.createdBy || user.author() : author.value;
      const fields = { matchers: formMatchers.map(toSilence), createdBy, comment: comment.value };
      const id = await (hasParts ? saveParts(fields, times, parts) : save(fields, times, original, seen));
      parts = []; // The form is left, and must not take this for a colleague's change.
      meanwhile.clear();
      // The name of a colleague whose silence is edited must not go on this person's next acknowledgement.
      if (!author.disabled && ![author.defaultValue, original?.createdBy].includes(author.value)) {
        user.rememberName(author.value);
      }
      if (location.hash === formHash) {
        // The list of alerts shows nothing of a silence that begins later.
        const isNow = times.times && Date.parse(times.times.startsAt) <= nowMs();
        const returnsToAlerts = !old && isNow && history.length >= 2;
        location.hash = returnsToAlerts ? "#/alerts" : `#/silences/${id}`;
      }
    } catch (error) {
      const text = error instanceof Error ? error.message : "That did not work.";
      const code = error instanceof api.Failed ? error.code : "";
      if (code === "badMatchers") {
        message.refuse(text); // only the node can judge a regular expression
      } else if (times.repeats && ["badRepetition", "badTimeZone", "badLastDay"].includes(code)) {
        timeFields.refuse(text, code);
      } else if (code === "exists") {
        await showTwins(formMatchers).catch(() => showProblem(error));
      } else if (!(isOvertaken(error) && (await meanwhile.refuse()))) {
        showProblem(error);
      }
      if (error instanceof api.Unreached) {
        seen ??= []; // The silence may have been made all the same.
      } else if (!old && isOvertaken(error)) {
        seen = undefined; // A new silence overwrites nothing and may be urgent, so it is refused only once.
      }
      send.disabled = false;
    }
  }
}

/**
 * A colleague's matchers, with what the person has added and removed.
 *
 * @param {Matcher[]} before
 * @param {Matcher[]} own
 * @param {Matcher[]} theirs
 */
function merged(before, own, theirs) {
  const isIn = (/** @type {Matcher[]} */ list, /** @type {Matcher} */ matcher) =>
    list.map(writeMatcher).includes(writeMatcher(matcher));
  return [
    ...theirs.filter((matcher) => isIn(own, matcher) || !isIn(before, matcher)),
    ...own.filter((matcher) => !isIn(before, matcher) && !isIn(theirs, matcher)),
  ];
}

/**
 * What to ask before a change that looks as if it were for one window, and is for the whole recurring silence.
 *
 * @param {import("../common/api.js").Silence} original the window that is changed
 * @param {Matcher[]} matchers
 * @param {boolean} repeats whether the form still has a schedule
 */
function questionAboutRecurring(original, matchers, repeats) {
  if (repeats) {
    return "";
  }
  if (original.status?.state === "pending") {
    return "This ends the recurrence, and leaves a single silence. To move one window, change it in the plan. End the recurrence?";
  }
  const isSame = writeMatchers(matchers) === writeMatchers(original.matchers.map(fromSilence));
  return isSame ? "" : "Other matchers hold for all coming windows too. For this one alone, add a silence. Change all?";
}
