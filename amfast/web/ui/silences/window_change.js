/**
 * The dialog in which one window of a recurring silence is skipped, moved or brought back.
 */

import * as api from "../common/api.js";
import { nowMs } from "../common/clock.js";
import { h } from "../common/dom.js";
import { notice, showDialog } from "../common/notices.js";
import { formatTime } from "../common/times.js";
import { silenceTimes } from "../silence_form/silence_times.js";
import { isOvertaken, nameOf } from "./meanwhile.js";

/**
 * @param {api.PlannedWindow} window
 * @param {boolean} isSkipped
 * @param {api.Silence} latest the stored window that plans it, as the person saw it
 */
export function changeOneWindow({ day, startsAt, endsAt }, isSkipped, latest) {
  const id = latest.id ?? "";
  const when = formatTime(new Date(startsAt));
  const name = nameOf([latest]);
  const timeFields = silenceTimes({ ...latest, startsAt, endsAt, status: { state: "pending" } }, true, false);
  const problem = h("p", { class: "problem", role: "alert", hidden: true });
  let isBusy = false;
  return showDialog("Change one window", (close) => {
    const attempt = async (/** @type {() => Promise<boolean>} */ act) => {
      if (isBusy) {
        return;
      }
      isBusy = problem.hidden = true;
      try {
        if (await act()) {
          close();
        }
      } catch (error) {
        problem.hidden = false;
        problem.textContent = wordsFor(error);
      }
      isBusy = false;
    };
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      attempt(move);
    };
    const [skipText, skipOrNot] = isSkipped ? ["Bring it back", unskip] : ["Skip this window", skip];
    // The second half of a double tap on "Change" may land on this button.
    const onclick = (/** @type {MouseEvent} */ { detail }) => detail < 2 && attempt(skipOrNot);
    return h(
      "form",
      { class: "silence one-window", onsubmit },
      h("h2", { tabindex: -1, autofocus: true }, `The window of ${when}`),
      h("p", { class: "facts" }, `${name}. ${isSkipped ? "It is skipped." : "The other windows stay as they are."}`),
      h("p", {}, h("button", { type: "button", onclick }, skipText)),
      timeFields.element,
      problem,
      h(
        "p",
        { class: "choices" },
        h("button", { type: "submit", class: "main" }, "Move it"),
        h("button", { type: "button", onclick: () => close() }, "Cancel"),
      ),
    );
  });

  async function skip() {
    return done(`Skipped ${when}: ${name}`, await api.changeWindow("skip", id, [latest], { day }));
  }

  async function unskip() {
    return done(`Planned again for ${when}: ${name}`, await api.changeWindow("unskip", id, [latest], { day }));
  }

  async function move() {
    const times = (await timeFields.take())?.times;
    if (!times) {
      return false;
    }
    const change = await api.changeWindow("move", id, [latest], { day, ...times });
    const [start, end] = [times.startsAt, times.endsAt].map((time) => formatTime(new Date(time)));
    const apart = change.singleID ? ". It has passed another window, and so is a silence of its own now." : "";
    return done(`Moved to ${start} until ${end}: ${name}${apart}`, change, Date.parse(times.startsAt) > nowMs());
  }

  /**
   * @param {string} words
   * @param {api.WindowChange} change
   */
  function done(words, { next, singleID }, canBeUndone = true) {
    const [made, single] = [next?.silenceID ?? id, singleID].map(api.ownVersion);
    const putBack = async () => {
      if (!next && latest.status?.state === "pending") {
        await api.setSilence(latest, [made]); // Without any window, the recurring silence had ended.
      } else if (isSkipped && !singleID) {
        await api.changeWindow("skip", id, [made], { day });
      } else if (!isSkipped) {
        await api.changeWindow("move", id, [made], { day, startsAt, endsAt });
      }
    };
    const undo = async () => {
      if (!singleID) {
        return putBack();
      }
      // The node moves no window while that is a silence of its own. If it refuses anyway, the silence is needed again.
      const stored = await api.silence(singleID);
      await api.expire(singleID, [single]);
      await putBack().catch(async (error) => {
        await api.setSilence({ ...stored, id: undefined });
        throw error;
      });
    };
    const act = () => undo().catch((error) => Promise.reject(new Error(wordsFor(error))));
    notice(words, ...(canBeUndone ? [{ label: "Undo", act }] : []));
    return true;
  }
}

/** @param {unknown} error */
function wordsFor(error) {
  return isOvertaken(error)
    ? "This recurring silence has changed meanwhile, so nothing is saved. Look at the plan again."
    : /** @type {Error} */ (error).message;
}
