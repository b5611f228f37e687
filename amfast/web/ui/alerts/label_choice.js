/**
 * Lets a person hide labels from the rows, and bring them back.
 */

import { h } from "../common/dom.js";
import { hiddenLabels, hideLabels, IN_HEADING } from "./row_labels.js";

/**
 * @param {import("../common/api.js").Group[]} groups that are listed
 * @param {import("../common/api.js").Texts} usual the labels that nearly all of them have
 * @param {() => void} onChange
 */
export function chooseLabels(groups, usual, onChange) {
  const listed = groups.flatMap(({ commonLabels, varying, fold }) =>
    Object.keys(commonLabels).concat(varying?.name ?? [], fold?.differing.map(({ name }) => name) ?? []),
  );
  const names = [...new Set([...listed, ...hiddenLabels()])].filter((name) => !IN_HEADING.includes(name)).sort();
  const dialog = h(
    "dialog",
    {
      class: "naming label-choice",
      "aria-label": "Labels in the rows",
      onkeydown: (/** @type {Event} */ event) => event.stopPropagation(), // The keys of the list must not act.
      onclose: () => dialog.remove(),
    },
    h("h2", {}, "Labels in the rows"),
    h("p", { class: "facts" }, "A row shows those that tell it apart. This browser remembers which you hide."),
    h("ul", {}, names.map(choice)),
    h("form", { method: "dialog" }, h("button", { class: "main" }, "Done")),
  );
  document.querySelector(".view")?.append(dialog);
  dialog.showModal();

  /** @param {string} name */
  function choice(name) {
    const box = h("input", { type: "checkbox", checked: !hiddenLabels().includes(name) });
    box.addEventListener("change", () => {
      hideLabels([...hiddenLabels().filter((hidden) => hidden !== name), ...(box.checked ? [] : [name])]);
      onChange();
    });
    return h("li", {}, h("label", {}, box, name, name in usual && h("small", {}, `mostly ${usual[name]}`)));
  }
}
