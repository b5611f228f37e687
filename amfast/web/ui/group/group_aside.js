/**
 * What the first view of a group does not wait for: its notifications, and beside it its last day and its history.
 */

import { alertsAddress, groupAddress } from "../common/address.js";
import * as api from "../common/api.js";
import { h, show } from "../common/dom.js";
import { alertCount, badge, sumOf } from "../common/labels.js";
import { matchersFor } from "../common/matchers.js";
import { lastDay } from "./last_day.js";
import { liveHistory } from "../history/notifications.js";
import { paced } from "./pacing.js";
import { receiverTable } from "./receiver_table.js";

/** @typedef {import("../common/api.js").OpenGroup | undefined} Group */

/** Counting a day takes the history a while, so it is asked at most this often. */
const DAY_PAUSE_MS = 10_000;

/**
 * Returns a function to call with the group and its filtered part whenever they may have changed, or with nothing once
 * the group is gone.
 *
 * @param {HTMLElement} container
 * @param {string} id of the group
 * @param {HTMLElement} rest for a note on those alerts of the problem that the group lacks. The receivers follow it
 * @param {import("../common/matchers.js").Matcher[]} [matchers] for the labels of the group, if a link has them
 */
export function aside(container, id, rest, matchers = []) {
  const receivers = receiverTable();
  const { history, update } = liveHistory(id, receivers);
  const day = h("section", { class: "day" });
  /** @type {Group} */
  let group;
  let ofLabels = matchers;
  const askForDay = paced(showDay, container, DAY_PAUSE_MS);
  const askForRest = paced(() => (group ? showRest(rest, group) : showStillFiring(rest, ofLabels)), container);
  rest.after(receivers.section);
  container.append(day, history);
  return (/** @type {Group} */ current, /** @type {Group} */ part) => {
    group = current;
    ofLabels = current ? matchersFor(current.labels) : ofLabels;
    update(part);
    askForDay();
    askForRest();
  };

  async function showDay() {
    // The section of the history says what has failed.
    day.replaceChildren(...(await lastDay(id, group).catch(() => [])));
  }
}

/**
 * A pager's link acts only on what has paged. The row in the list may also have warnings that only the channel gets.
 *
 * @param {HTMLElement} container
 * @param {Group} group
 */
async function showRest(container, group) {
  const otherIds = group?.receivers.flatMap(({ groups }) => groups).filter((id) => id !== group.id) ?? [];
  if (!group || otherIds.length === 0) {
    container.replaceChildren();
    return;
  }
  // The header says if the server does not answer.
  const summary = await api.summary({ matchers: matchersFor(group.labels) }, { isLive: true }).catch(() => undefined);
  const wider = (summary?.groups ?? [])
    .filter((row) => otherIds.includes(row.id) && !row.without)
    .map((row) => ({ id: row.id, more: sumOf(row.alerts) - sumOf(group.alerts) }))
    .filter(({ more }) => more > 0);
  show(
    container,
    wider,
    ({ id }) => id,
    ({ id, more }) =>
      h(
        "p",
        { class: "by" },
        `This problem also has ${alertCount(more)} that ${group.receiver.name} does not get. `,
        h("a", { href: groupAddress(id) }, "Open the whole problem"),
      ),
  );
}

/**
 * A page may have ended while its problem goes on as a warning. Such alerts may also be another team's, so this only
 * leads to the list.
 *
 * @param {HTMLElement} container
 * @param {import("../common/matchers.js").Matcher[]} ofLabels
 */
async function showStillFiring(container, ofLabels) {
  const matchers = ofLabels.filter(({ name }) => name !== "severity");
  const summary =
    matchers.length > 0 && (await api.summary({ matchers }, { limit: 1, isLive: true }).catch(() => undefined));
  const count = summary ? sumOf(summary.total.alerts) : 0;
  const worst = summary ? summary.total.severities[0]?.severity : "";
  const difference = matchers.length < ofLabels.length ? " but for the severity" : ", on other routes";
  show(container, count > 0 ? [[count, worst]] : [], String, () =>
    h(
      "p",
      { class: "by" },
      `Still firing with the same labels${difference}: `,
      h("a", { href: alertsAddress({ matchers }) }, alertCount(count)),
      worst && [count > 1 ? ", the worst " : ", ", badge(worst)],
    ),
  );
}
