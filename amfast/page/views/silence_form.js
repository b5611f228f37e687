/**
 * The form to make or change a silence. It shows which alerts the silence covers before it is sent.
 */

import * as api from "../api.js";
import { completing } from "../completion.js";
import { coverage } from "../coverage.js";
import { h } from "../dom.js";
import { fromSilence, readMatchers, toSilence, writeMatcher } from "../matchers.js";
import { recall, remember } from "../memory.js";
import { messageFor } from "../messages.js";
import { notice } from "../notices.js";
import { silenceEnd } from "../silence_end.js";
import { formatTime } from "../times.js";

/** @typedef {import("../address.js").Address} Address */
/** @typedef {import("../matchers.js").Matcher} Matcher */

/** Alertmanager's page uses the same key, so nobody has to type their name again. */
const AUTHOR = "defaultCreator";

/**
 * @param {HTMLElement} place
 * @param {Address} address
 */
export async function open(place, address) {
  const known = address.view === "edit" ? await api.silence(address.id) : undefined;
  /** The silence that is changed. One that has ended is only the pattern of another. */
  const old = known?.status?.state === "expired" ? undefined : known;
  let matchers = known ? known.matchers.map(fromSilence) : address.matchers;

  const chips = h("p", { class: "chips" });
  const field = h("input", {
    type: "text",
    placeholder: 'instance="db-1"',
    "aria-label": "Another matcher",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
  });
  const message = messageFor(field);
  const covers = coverage(matchers, address.from);
  const end = silenceEnd(old);
  const author = h("input", {
    type: "text",
    required: true,
    pattern: ".*\\S.*", // blanks are no name
    title: "So that others know whom to ask",
    autocomplete: "name",
    value: old?.createdBy ?? (recall(AUTHOR) || known?.createdBy),
  });
  const comment = h("textarea", { required: true, rows: 2 }, known?.comment ?? (address.comment || "I am on it"));
  const send = h("button", { type: "submit", class: "main" }, old ? "Save" : "Silence");
  const problem = h("p", { class: "problem", role: "alert", hidden: true });

  place.append(
    h("h1", {}, old ? "Edit silence" : "Silence"),
    h(
      "form",
      { class: "silence", onsubmit: submit },
      address.unused.length > 0 && consent(address.unused),
      chips,
      message.element, // above the field, because suggestions cover what is below
      h(
        "p",
        { class: "adding" },
        completing(field, { choose: take, among: () => (covers.isEmpty() ? [] : matchers) }),
        h("button", { type: "button", onclick: add }, "Add"),
      ),
      covers.element,
      end.elements,
      h("p", {}, h("label", {}, "Your name ", author)),
      h("p", {}, h("label", {}, "Why ", comment)),
      problem,
      h("p", {}, send),
    ),
  );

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
  return { title: "Silence", refresh, showTimes: end.showTimes };

  /** @param {string} what */
  function refresh(what) {
    if (what === "alerts") {
      covers.count(matchers, readMatchers(field.value));
    } else if (what === "minute") {
      end.follow();
    }
  }

  /** The matchers that were added and those in the field. If its text cannot be read, the field says why. */
  function allMatchers() {
    const { matchers: typed, unread, advice } = readMatchers(field.value);
    if (unread) {
      message.refuse(`This cannot be read: ${unread}\n${advice}`);
      return undefined;
    }
    const all = [...matchers, ...typed];
    if (all.length === 0) {
      message.refuse('A silence needs a matcher, such as instance="db-1".');
      return undefined;
    }
    return [...new Map(all.map((one) => [writeMatcher(one), one])).values()];
  }

  function add() {
    const all = allMatchers();
    if (all) {
      matchers = all;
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
    chips.replaceChildren(
      ...matchers.map((matcher) =>
        h(
          "button",
          {
            type: "button",
            class: "chip",
            "aria-label": `Without ${writeMatcher(matcher)}`,
            onclick() {
              matchers = matchers.filter((one) => one !== matcher);
              showMatchers();
            },
          },
          writeMatcher(matcher),
          " ×",
        ),
      ),
    );
    covers.change(matchers, readMatchers(field.value));
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    problem.hidden = true;
    const all = allMatchers();
    const times = all && end.take();
    if (!all || !times) {
      return;
    }
    const here = location.hash;
    send.disabled = true;
    try {
      const id = await api.setSilence({
        ...(old && { id: old.id }),
        matchers: all.map(toSilence),
        ...times,
        createdBy: author.value,
        comment: comment.value,
        annotations: known?.annotations,
      });
      remember(AUTHOR, author.value);
      notice(`Silenced until ${formatTime(new Date(times.endsAt))}`, {
        label: "Undo",
        act: () => (old ? restore(old, id) : api.expire(id)),
      });
      if (location.hash === here) {
        location.hash = old || history.length < 2 ? `#/silences/${id}` : "#/alerts";
      }
    } catch (error) {
      const text = error instanceof Error ? error.message : "That did not work.";
      if (text.includes("matcher")) {
        message.refuse(text); // only the node can judge a regular expression
      } else {
        problem.hidden = false;
        problem.textContent = text;
      }
      send.disabled = false;
    }
  }
}

/**
 * Have a changed silence be as it was.
 *
 * @param {import("../api.js").Silence} old
 * @param {string} id that it has since: with other matchers it became another silence
 */
async function restore(old, id) {
  const restored = await api.setSilence({ ...old, id });
  if (location.hash === `#/silences/${id}`) {
    location.hash = `#/silences/${restored}`;
  }
}

/**
 * Keeps the form from being sent until the user agrees to a silence without these parts of its address.
 *
 * @param {string[]} unused
 */
function consent(unused) {
  const text = `The silence will not have ${unused.join(", ")}. It has only the matchers and the end below.`;
  return h(
    "div",
    {},
    h("p", { class: "problem", role: "alert" }, text),
    h("p", {}, h("label", {}, h("input", { type: "checkbox", required: true }), " Go on without that")),
  );
}
