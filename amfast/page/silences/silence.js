/**
 * One silence, and what it covers. The id of a past window shows its series, as long as that goes on.
 */

import { alertsAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { countNamed } from "./coverage.js";
import { h, show, texted } from "../common/dom.js";
import { row, rowsOf } from "../alerts/group_row.js";
import { alertCount } from "../common/labels.js";
import { fromSilence, writeMatcher } from "../common/matchers.js";
import { repeatsOf, seriesId } from "./repetition.js";
import { formatTime, utc, writeDuration } from "../common/times.js";
import { actions, leftOf, listedOnce, authorOf } from "./silences.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */

const MOST = 50;
const WINDOWS = 5;
const NOT_FOUND = 404;
const ALL = { active: true, silenced: true, inhibited: true, muted: true };

/**
 * @param {HTMLElement} place
 * @param {Address} address
 */
export async function open(place, address) {
  const head = h("div");
  const covered = h("h2");
  const groups = h("ul", { class: "groups" });
  const more = h("p", { hidden: true }, h("a", {}, "Show all"));
  let shownId = address.id;
  place.append(h("h1", {}, "Silence"), head, covered, groups, more);
  await refresh();
  return { title: "Silence", refresh: (/** @type {string} */ what) => what !== "cluster" && refresh() };

  async function refresh() {
    const { silence, note } = await silenceFor(address.id, shownId);
    shownId = silence.id ?? address.id;
    const [start, end] = [new Date(silence.startsAt), new Date(silence.endsAt)];
    const { windows, next } = await seriesOf(silence);
    show(
      head,
      [{ silence, left: leftOf(silence), windows, next, note }],
      () => "head",
      ({ left }) =>
        h(
          "div",
          {},
          note && h("p", { class: "facts" }, note),
          h(
            "p",
            { class: "chips" },
            silence.matchers.map((one) => texted("span", "label", writeMatcher(fromSilence(one)))),
          ),
          texted("p", "text", silence.comment),
          h("p", { class: "facts" }, `${authorOf(silence)} · ${silence.status?.state} · ${left}`),
          h(
            "p",
            { class: "facts" },
            `From ${formatTime(start)} (${utc(start)}) until ${formatTime(end)} (${utc(end)})`,
          ),
          silence.annotations?.amfast_repeat && h("p", { class: "repeats" }, repeatsOf(silence.annotations)),
          h(
            "ul",
            { class: "windows facts" },
            windows.map(({ startsAt, endsAt }) =>
              h(
                "li",
                {},
                `${formatTime(new Date(startsAt))}, for ${writeDuration(Date.parse(endsAt) - Date.parse(startsAt))}`,
              ),
            ),
          ),
          actions(silence, next) || h("p", { class: "limits" }, user.limits("change only silences")),
        ),
    );
    const matchers = silence.matchers.map(fromSilence);
    const found = await api.summary({ matchers }, { limit: MOST });
    const named = await countNamed(silence);
    const count = named ?? Object.values(found.total.alerts).reduce((sum, one) => sum + one, 0);
    if (named !== undefined) {
      const opened = await api.openGroups({ matchers }, { limit: MOST, alerts: 1 });
      found.groups = opened.groups.filter(({ silencedBy }) => silencedBy[silence.id ?? ""]);
    }
    covered.textContent = `${silence.status?.state === "active" ? "Covers" : "Would cover"} ${alertCount(count)} now`;
    more.hidden = found.next === null;
    more.firstElementChild?.setAttribute("href", alertsAddress({ matchers, shown: ALL }));
    show(groups, rowsOf(found.groups), ({ group }) => group.id, row);
  }
}

/**
 * The silence with an id. For a past window it is the running or next one of its series, with a note that says so.
 *
 * @param {string} id
 * @param {string} shownId of the window on the page, which stays there if its series ends and the id names nothing
 * @returns {Promise<{ silence: import("../common/api.js").Silence, note?: string }>}
 */
async function silenceFor(id, shownId) {
  const named = await api.silence(id).catch((error) => {
    if (error.status !== NOT_FOUND) {
      throw error;
    }
  });
  if (named && !(named.annotations?.amfast_repeat && named.status?.state === "expired")) {
    return { silence: named };
  }
  const series = await api.seriesWith(id);
  if (!series) {
    return { silence: named ?? (await api.silence(shownId)) };
  }
  const silence = await api.silence(series.silenceID);
  const which = silence.status?.state === "pending" ? "next" : "running";
  const rest = series.hasEnded
    ? "The series ends with this window"
    : `The series goes on, and this is its ${which} window`;
  const note = `The window of this link ${named ? leftOf(named) : "is over"}. ${rest}.`;
  return { silence, note };
}

/**
 * The coming windows of a silence's series, and the id of the next one while the silence runs.
 *
 * @param {import("../common/api.js").Silence} silence
 */
async function seriesOf(silence) {
  const { id = "", annotations, status } = silence;
  if (!annotations?.amfast_repeat || status?.state === "expired") {
    return { windows: [] };
  }
  const [all, listed] = await Promise.all([api.series(WINDOWS), status?.state === "active" ? listedOnce() : undefined]);
  const own = all.find(({ silenceID }) => silenceID === id) ?? all.find((one) => one.id === seriesId(silence));
  // A window that still runs may have other matchers than this one.
  const windows = (own?.windows ?? []).filter(({ endsAt }) => Date.parse(endsAt) > Date.parse(silence.startsAt));
  return { windows, next: listed?.following.get(id) };
}
