/**
 * One silence, and what it covers. The id of a past window shows its recurring silence, as long as that goes on.
 */

import { alertsAddress } from "../common/address.js";
import * as api from "../common/api.js";
import {
  isAcknowledgement,
  labelsOf,
  linkToRest,
  namesAlerts,
  partsOf,
  sharedMatchers,
  titleOf,
} from "./acknowledgements.js";
import { actions } from "./actions.js";
import { ALL_STATES, countCovered, fitsAddress, WITH_HEARTBEATS } from "./coverage.js";
import { isLong, matcherLabel } from "./folding.js";
import { nameOf } from "./meanwhile.js";
import { listedOnce } from "./recurring.js";
import { h, show } from "../common/dom.js";
import { row, rowsOf } from "../alerts/group_row.js";
import { guard } from "../alerts/moving_rows.js";
import { alertCount, sumOf } from "../common/labels.js";
import { fromSilence } from "../common/matchers.js";
import { repeatsOf, recurringId } from "./repetition.js";
import { formatTime, utc, writeDuration } from "../common/times.js";
import { authorOf, commentOf, leftOf } from "./silences.js";
import * as user from "../common/user.js";

/** @typedef {import("../common/address.js").Address} Address */

const MOST = 50;
const WINDOWS = 5;
const NOT_FOUND = 404;

/**
 * @param {HTMLElement} container
 * @param {Address} address
 */
export async function open(container, address) {
  const heading = h("h1", {}, "Silence");
  const subject = h("div");
  const head = h("div");
  const covered = h("h2");
  const groups = h("ul", { class: "groups" });
  const more = h("p", { hidden: true }, h("a", {}, "Show all"));
  let shownId = address.id;
  container.append(heading, subject, head, covered, groups, more);
  guard(groups);
  await refresh();
  return {
    title: heading.textContent ?? "",
    refresh: (/** @type {string} */ topic) => topic !== "cluster" && refresh(),
  };

  async function refresh() {
    const { silence, note } = await silenceFor(address.id, shownId);
    shownId = silence.id ?? address.id;
    const [start, end] = [new Date(silence.startsAt), new Date(silence.endsAt)];
    const [{ windows, next }, { parts, rest }] = await Promise.all([comingOf(silence), partsOf(silence)]);
    heading.textContent = isAcknowledgement(silence) ? "Acknowledgement" : "Silence";
    // This stands apart from the time left, so that an unfolded matcher stays so.
    show(subject, [parts], () => "subject", subjectOf);
    show(
      head,
      [{ parts, rest, timeLeft: leftOf(silence), windows, next, note }],
      () => "head",
      ({ timeLeft }) =>
        h(
          "div",
          {},
          note && h("p", { class: "facts" }, note),
          commentOf(silence),
          h("p", { class: "facts" }, `${authorOf(silence)} · ${silence.status?.state} · ${timeLeft}`),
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
          next && nameOf([next]) !== nameOf([silence]) && h("p", {}, `The later windows cover ${nameOf([next])}.`),
          linkToRest(rest),
          actionsOrLimits(parts, next),
        ),
    );
    const alerts = await coveredBy(parts);
    covered.hidden = !alerts;
    const verb = silence.status?.state === "active" ? "Covers" : "Would cover";
    covered.textContent = `${verb} ${alertCount(alerts?.count ?? 0)} now`;
    more.hidden = !alerts?.next;
    more.firstElementChild?.setAttribute(
      "href",
      alertsAddress({ matchers: alerts?.matchers ?? [], shown: ALL_STATES }),
    );
    show(groups, rowsOf(alerts?.groups ?? []), ({ group }) => group.id, row);
  }
}

/**
 * @param {api.Silence[]} parts
 * @param {api.Silence} [next] the window that follows in its recurring silence
 */
function actionsOrLimits(parts, next) {
  if (user.mayChange(parts[0])) {
    return actions(parts, next);
  }
  return h("p", { class: "limits" }, user.limits("change only silences"));
}

/** @param {api.Silence[]} parts */
function subjectOf(parts) {
  const chips = parts.map(({ matchers }) => h("div", { class: "chips" }, matchers.map(fromSilence).map(matcherLabel)));
  if (!namesAlerts(parts[0])) {
    return h("div", { class: "subject" }, chips);
  }
  return h(
    "div",
    { class: "subject" },
    h("h2", {}, titleOf(parts)),
    h("div", { class: "chips" }, labelsOf(parts)),
    h(
      "details",
      {},
      h("summary", {}, parts.length > 1 ? `Matchers of its ${parts.length} silences` : "Matchers"),
      chips,
    ),
  );
}

/**
 * The number of covered alerts and their groups. An acknowledgement that has ended has no such alerts.
 *
 * @param {api.Silence[]} parts
 */
async function coveredBy(parts) {
  const shared = sharedMatchers(parts);
  const matchers = fitsAddress(shared) ? shared : shared.filter((matcher) => !isLong(matcher));
  const selection = { matchers, shown: WITH_HEARTBEATS };
  if (!namesAlerts(parts[0]) && matchers === shared) {
    const { groups, next, total } = await api.summary(selection, { limit: MOST });
    return { matchers, groups, next, count: sumOf(total.alerts) };
  }
  if (parts[0].status?.state === "expired") {
    return undefined;
  }
  const [count, { groups, next }] = await Promise.all([
    countCovered(parts),
    api.openGroups({ ...selection, states: ["acknowledged", "silenced"] }, { limit: MOST, alerts: 1 }),
  ]);
  return {
    matchers,
    next,
    count,
    groups: groups.filter(({ silencedBy }) => parts.some(({ id = "" }) => silencedBy[id])),
  };
}

/**
 * The silence with an id. For a past window it is the running or next one, with a note that says so.
 *
 * @param {string} id
 * @param {string} shownId of the window in the web UI, which stays there if the recurrence ends and the id names
 * nothing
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
  const recurring = await api.recurringWith(id);
  if (!recurring) {
    return { silence: named ?? (await api.silence(shownId)) };
  }
  const silence = await api.silence(recurring.silenceID);
  const adjective = silence.status?.state === "pending" ? "next" : "running";
  let rest = `The silence recurs, and this is its ${adjective} window`;
  if (recurring.hasEnded) {
    rest = "The recurrence ends with this window";
  }
  const note = `The window of this link ${named ? leftOf(named) : "is over"}. ${rest}.`;
  return { silence, note };
}

/**
 * The coming windows of a recurring silence, and the next one while `silence` runs.
 *
 * @param {import("../common/api.js").Silence} silence
 */
async function comingOf(silence) {
  const { id = "", annotations, status } = silence;
  if (!annotations?.amfast_repeat || status?.state === "expired") {
    return { windows: [] };
  }
  const [recurringSilences, listed] = await Promise.all([
    api.recurringSilences(WINDOWS),
    status?.state === "active" ? listedOnce() : undefined,
  ]);
  const own =
    recurringSilences.find(({ silenceID }) => silenceID === id) ??
    recurringSilences.find((recurring) => recurring.id === recurringId(silence));
  // A window that still runs may have other matchers than this one.
  const windows = (own?.windows ?? []).filter(({ endsAt }) => Date.parse(endsAt) > Date.parse(silence.startsAt));
  return { windows, next: listed?.following.get(id) };
}
