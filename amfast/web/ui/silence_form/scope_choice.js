/**
 * Gives a silence the matchers that the rules demand of its author, such as that of their team.
 */

import { h, show } from "../common/dom.js";
import * as user from "../common/user.js";
import * as api from "../common/api.js";

/** @typedef {import("../common/matchers.js").Matcher} Matcher */

/**
 * Add the user's scope if just one fits. That only narrows: a link for another team does not become one for theirs.
 *
 * @param {Matcher[]} matchers
 */
export async function withOwnScope(matchers) {
  let fitting = user.scopesFor(matchers);
  if (fitting.length > 0 && matchers.length > 0 && !user.maySilence(matchers)) {
    // The labels of a group often do not name the team, but its alerts do.
    const requests = [[], ...fitting].map((scope) => api.summary({ matchers: [...matchers, ...scope] }, { limit: 1 }));
    const [ofAnybody, ...ofScopes] = await Promise.all(requests).catch(() => []);
    if (ofAnybody?.total.groups) {
      fitting = fitting.filter((_, index) => ofScopes[index].total.groups);
    }
  }
  return fitting.length === 1 ? withScope(matchers, fitting[0]) : matchers;
}

/**
 * @param {Matcher[]} matchers
 * @param {Matcher[]} scope
 */
function withScope(matchers, scope) {
  const compatibleMatchers = matchers.filter((matcher) => !user.rulesOut(matcher, scope));
  return [...compatibleMatchers, ...scope.filter((needed) => !user.hasScope(compatibleMatchers, [needed]))];
}

/**
 * A button for each scope, for somebody who has several or whose silence has none.
 *
 * @param {() => Matcher[]} matchersNow
 * @param {(matchers: Matcher[]) => void} choose
 */
export function scopeChoice(matchersNow, choose) {
  const words = h("p", { class: "facts" });
  const buttons = h("p", { class: "choices", role: "group", "aria-label": "Whose alerts" });
  const element = h("div", {}, words, buttons);
  return { element, update };

  function update() {
    element.hidden = user.maySilence([]);
    const scopes = element.hidden ? [] : user.scopes();
    words.textContent = element.hidden ? "" : user.limits("silence only alerts");
    buttons.hidden = scopes.length === 1 && user.maySilence(matchersNow());
    show(buttons, scopes, (scope) => user.writeScopes([scope]), button);
    scopes.forEach((scope, index) => {
      buttons.children[index].ariaPressed = String(user.hasScope(matchersNow(), scope));
    });
  }

  /** @param {Matcher[]} scope */
  function button(scope) {
    const onclick = () => choose(withScope(matchersNow(), scope));
    return h("button", { type: "button", onclick }, user.writeScopes([scope]));
  }
}

/**
 * The form fills in the scope, so one slip with Enter would silence a whole team.
 *
 * @param {Matcher[]} matchers
 */
export function questionAboutScope(matchers) {
  const isWhole = user.scopes().some((scope) => user.hasScope(scope, matchers));
  return isWhole ? `Silence every alert with ${user.writeScopes([matchers])}?` : "";
}
