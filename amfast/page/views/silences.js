/**
 * All silences, with author, comment and time left. The one that ends next comes first.
 */

import * as api from "../api.js";
import { h, show, texted } from "../dom.js";
import { alertCount } from "../labels.js";
import { fromSilence, writeMatcher } from "../matchers.js";
import { recall } from "../memory.js";
import { notice } from "../notices.js";
import { readSearch } from "../search.js";
import { formatTime, short } from "../times.js";

/** @typedef {import("../address.js").Address} Address */
/** @typedef {import("../api.js").Silence} Silence */

const HOUR = 3_600_000;
const FIRST = 100;
const STATES = ["active", "pending", "expired"];
const PAUSE_MS = 80;
/** The next silence moves up when one expires. The second half of a double tap must not expire that one, too. */
const SECOND_TAP_MS = 800;
let expiredMs = 0;

/**
 * @param {HTMLElement} place
 * @param {Address} address
 */
export async function open(place, address) {
  /** @type {Silence[]} */
  let all = [];
  /** @type {Record<string, number>} */
  let covered = {};
  /** How many alerts each silence covers of those that the search field describes. @type {Record<string, number>} */
  let described = {};
  let state = "active";
  let most = FIRST;
  const field = h("input", {
    type: "search",
    placeholder: "Who, why, or an alert",
    "aria-label": "Search silences",
    value: address.matchers.map(writeMatcher).join(" "),
  });
  const mine = h("input", { type: "checkbox" });
  const tabs = h("p", { class: "tabs", role: "group", "aria-label": "State" });
  const list = h("ul", { class: "silences" });
  const none = h("p", { class: "none", hidden: true }, "No silences.");
  const more = h("button", { class: "more", hidden: true, onclick: showAll }, "Show all");
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let waiting;
  field.addEventListener("input", () => {
    paint();
    clearTimeout(waiting);
    waiting = setTimeout(async () => {
      const [text, found] = [field.value, await describedNow()];
      if (text === field.value) {
        described = found;
        paint();
      }
    }, PAUSE_MS);
  });
  mine.addEventListener("input", paint);
  place.append(
    h("h1", {}, "Silences"),
    h(
      "form",
      { class: "search", role: "search", onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
      field,
      h("label", {}, mine, " Mine"),
      h("a", { class: "button main", href: "#/silences/new" }, "New"),
    ),
    tabs,
    none,
    list,
    more,
  );
  await refresh();
  return {
    title: "Silences",
    refresh: (/** @type {string} */ what) => (what === "minute" ? paint() : what !== "cluster" && refresh(what)),
  };

  async function refresh(what = "all") {
    const [silences, counts, wanted] = await Promise.all([
      what === "alerts" ? all : api.silences(),
      api.silenced(),
      describedNow(),
    ]);
    all = silences.sort((one, other) => Date.parse(one.endsAt) - Date.parse(other.endsAt));
    covered = counts;
    described = wanted;
    paint();
  }

  /** @returns {Promise<Record<string, number>>} */
  async function describedNow() {
    const wanted = readSearch(field.value);
    // While somebody types a regular expression, it may be invalid.
    return wanted.matchers.length + wanted.words.length > 0 ? api.silenced(wanted).catch(() => ({})) : {};
  }

  function showAll() {
    most = Infinity;
    paint();
  }

  /** @param {string} wanted */
  function showOnly(wanted) {
    state = wanted;
    paint();
  }

  function paint() {
    const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = all.filter(
      (one) =>
        (words.every((word) => textOf(one).includes(word)) || described[one.id ?? ""]) &&
        (!mine.checked || one.createdBy === recall("defaultCreator")),
    );
    tabs.replaceChildren(
      ...STATES.map((one) => {
        const count = found.filter((silence) => silence.status?.state === one).length;
        return h("button", { "aria-pressed": String(one === state), onclick: () => showOnly(one) }, `${one} ${count}`);
      }),
    );
    const wanted = found.filter((one) => one.status?.state === state);
    if (state === "expired") {
      wanted.reverse();
    }
    show(
      list,
      wanted
        .slice(0, most)
        .map((silence) => ({ silence, left: leftOf(silence), count: covered[silence.id ?? ""] ?? 0 })),
      ({ silence }) => silence.id ?? "",
      ({ silence, left, count }) => item(silence, left, count),
    );
    none.hidden = wanted.length > 0;
    more.hidden = wanted.length <= most;
  }
}

/** @param {Silence} silence */
function textOf({ createdBy, comment, matchers, id }) {
  return [createdBy, comment, id, ...matchers.map((one) => writeMatcher(fromSilence(one)))].join(" ").toLowerCase();
}

/** @param {Silence} silence */
export function leftOf({ startsAt, endsAt, status }) {
  const [start, end, now] = [Date.parse(startsAt), Date.parse(endsAt), Date.now()];
  if (status?.state === "expired") {
    return `ended ${formatTime(new Date(end))}`;
  }
  return status?.state === "pending"
    ? `begins ${formatTime(new Date(start))}`
    : `${short(end - now)} left, until ${formatTime(new Date(end))}`;
}

/**
 * @param {Silence} silence
 * @param {string} left
 * @param {number} count of alerts that it covers
 */
function item(silence, left, count) {
  return h(
    "li",
    {},
    h(
      "a",
      { href: `#/silences/${silence.id}`, class: "title" },
      silence.matchers.map((one) => h("span", { class: "label" }, writeMatcher(fromSilence(one)))),
    ),
    texted("span", "text", silence.comment),
    h(
      "span",
      { class: "facts" },
      `${silence.createdBy} · ${left}`,
      silence.status?.state !== "expired" && ` · covers ${count ? alertCount(count) : "no alerts"}`,
    ),
    actions(silence),
  );
}

/**
 * Buttons for a silence. Each action can be undone.
 *
 * @param {Silence} silence
 */
export function actions(silence) {
  const id = silence.id ?? "";
  const again = { ...silence, id: undefined }; // the node moves a start in the past to the present
  if (silence.status?.state === "expired") {
    const address = `#/silences/${id}/edit`;
    return h("p", { class: "actions" }, h("a", { class: "button", href: address }, "Silence again"));
  }
  return h(
    "p",
    { class: "actions" },
    h(
      "button",
      {
        async onclick() {
          const endsAt = new Date(Date.parse(silence.endsAt) + HOUR).toISOString();
          await attempt(async () => {
            await api.setSilence({ ...silence, endsAt });
            notice(`Silenced until ${formatTime(new Date(endsAt))}`, {
              label: "Undo",
              act: () => api.setSilence(silence),
            });
          });
        },
      },
      "+1 h",
    ),
    h("a", { class: "button", href: `#/silences/${id}/edit` }, "Edit"),
    h(
      "button",
      {
        async onclick() {
          if (Date.now() - expiredMs < SECOND_TAP_MS) {
            return;
          }
          expiredMs = Date.now();
          await attempt(async () => {
            await api.expire(id);
            expiredMs = Date.now();
            notice("Expired", { label: "Undo", act: () => api.setSilence(again) });
          });
        },
      },
      "Expire",
    ),
  );
}

/** @param {() => Promise<void>} act */
async function attempt(act) {
  try {
    await act();
  } catch (error) {
    notice(error instanceof Error ? error.message : "That did not work.");
  }
}
