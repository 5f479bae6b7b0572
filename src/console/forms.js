// Fields, and the dialogs that ask before a change. A change takes what its dialog has shown, and a second click adds
// nothing to it.
import { h, replace } from "./dom.js";
import { explain, toast } from "./page.js";
import { actions, button, notice } from "./widgets.js";

/** @import {Child, Props} from "./dom.js" */
/** The text of each field by its name. A box that is not ticked is missing. @typedef {Record<string, string>} Values */

// These fields take a name or an id, which people paste with blanks around it. In keys and data each blank counts.
const NAMES = /^(name|job_name|typed|id|batch|after|queue|topic|user|host|from|zone|pattern|exclude)$/;
// The second click of a double click comes sooner.
const REST_MS = 500;

/** Buttons and rows take no click while it is set. @type {object | null} */
let resting = null;

/** @param {object | null} reason */
function setResting(reason) {
  resting = reason;
  document.body.classList.toggle("resting", reason !== null);
}
addEventListener("hashchange", () => setResting(null));

/** After a click, another button may move under the pointer. @param {Promise<unknown>} work must not fail */
async function restAfter(work = Promise.resolve()) {
  setResting(work);
  await work;
  await new Promise((resolve) => setTimeout(resolve, REST_MS));
  if (resting === work) setResting(null);
}

/** Runs the work of a button, unless that of another one has just run. @param {() => Promise<unknown>} work */
export function act(work) {
  if (!resting) restAfter(work().catch((error) => toast(explain(error))));
}

/** @param {HTMLFormElement} form @returns {Values} */
export function valuesOf(form) {
  return Object.fromEntries(
    [...new FormData(form)].map(([name, value]) => [name, NAMES.test(name) ? String(value).trim() : String(value)]),
  );
}

/** @param {string} label @param {HTMLElement} control */
export function field(label, control) {
  control.setAttribute("aria-label", label); // else the text of the control is part of its name
  return h("label", { class: "field" }, h("span", {}, label), control);
}

/** @param {string} name @param {Props} props */
export function input(name, props = {}) {
  return h("input", { name, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...props });
}

/**
 * @param {string} name
 * @param {(string | [string, string])[]} options each a value, or value and text
 * @param {string} [chosen]
 */
export function select(name, options, chosen) {
  return h(
    "select",
    { name },
    options.map((option) => {
      const [value, text] = typeof option === "string" ? [option, option] : option;
      return h("option", { value, selected: value === chosen }, text);
    }),
  );
}

/**
 * The unit of `amount`. If the old value has none, the user must choose one for any amount above 0.
 * @param {string} name @param {[string, number][]} units @param {number | undefined} size
 * @param {HTMLInputElement} amount
 */
export function unitSelect(name, units, size, amount) {
  /** @type {[string, string][]} */
  const options = units.map(([unit, one]) => [String(one), unit]);
  const control = select(name, size ? options : [["", "unit"], ...options], String(size));
  const follow = () => (control.required = Number(amount.value) > 0);
  amount.addEventListener("input", follow);
  follow();
  return control;
}

export function prioritySelect(chosen = "normal") {
  return select("priority", ["highest", "high", "normal", "low", "lowest"], chosen);
}

/** @param {string} name @param {string} label @param {boolean} checked */
export function checkbox(name, label, checked = false) {
  return h("label", { class: "check" }, h("input", { type: "checkbox", name, checked }), label);
}

/** @param {Child[]} children */
export function fieldRow(...children) {
  return h("div", { class: "field-row" }, ...children);
}

/**
 * Shows and sends a field only while `control` has that value.
 * @param {HTMLSelectElement} control
 * @param {string} value
 * @param {HTMLElement} label
 */
export function onlyFor(control, value, label) {
  const follow = () => {
    label.hidden = control.value !== value;
    label.querySelector("input, select")?.toggleAttribute("disabled", label.hidden);
  };
  control.addEventListener("change", follow);
  follow();
  return label;
}

/** A field for a time in the browser's zone. @param {string} name @param {Props} props */
export function timeInput(name, props = {}) {
  return input(name, { type: "datetime-local", step: 1, ...props });
}

/** The value of such a field, as the API takes it. @param {string} local */
export function apiTime(local) {
  return `@${new Date(local).getTime()}`;
}

/** Opens a dialog that Escape closes. @param {Child} title @param {string} kind a class @param {Child[]} children */
export function openDialog(title, kind, ...children) {
  /** @type {HTMLDialogElement} */
  const dialog = h(
    "dialog",
    { class: kind, "aria-labelledby": "dialog-title", onclose: () => dialog.remove() },
    h(
      "header",
      {},
      h("h2", { id: "dialog-title" }, title),
      button("Close", () => dialog.close(), "small"),
    ),
    ...children,
  );
  document.body.append(dialog);
  dialog.showModal();
  /** @type {HTMLElement | null} */ (dialog.querySelector("input:enabled, select:enabled, textarea"))?.focus();
  return dialog;
}

/**
 * @typedef {object} Question
 * @property {Child} title
 * @property {Child[]} fields
 * @property {string} action the text of the button
 * @property {boolean} [destroys] colours the button as a warning
 * @property {(values: Values) => Promise<Child>} [preview] tells the effect; the user sees it before each change
 * @property {(values: Values) => Promise<Child>} [warning] in place of a preview: only if it has a result, the user
 *   sees that and must confirm again
 * @property {(values: Values, progress: (sentence: string) => boolean) => Promise<string>} change returns the
 *   confirmation.
 *   `progress` shows a sentence, and tells whether the dialog is still open.
 * @property {() => unknown} done
 */

/** Asks in a dialog, and makes the change. A failure stays in the dialog. @param {Question} question */
export function ask({ title, fields, action, destroys, preview, warning, change, done }) {
  const outcome = h("div", { class: "stack", "aria-live": "polite" });
  const submit = h("button");
  let previewed = ""; // the values whose effect is on the screen
  const isShown = () => previewed === JSON.stringify(valuesOf(form));
  const isConfirming = () => !preview || isShown();
  const labelButton = () => {
    replace(submit, isConfirming() ? action : "Preview");
    submit.className = destroys && isConfirming() ? "primary danger" : "primary";
  };
  const step = async () => {
    const values = valuesOf(form);
    const effect = !isShown() && (await (preview ?? warning)?.(values));
    if (effect) {
      replace(outcome, effect);
      submit.scrollIntoView({ block: "nearest" });
      previewed = JSON.stringify(values);
      labelButton();
      return restAfter();
    }
    toast(
      await change(values, (sentence) => {
        replace(outcome, notice("plain", sentence));
        return dialog.open;
      }),
    );
    dialog.close();
    restAfter();
    done();
  };
  const form = h(
    "form",
    {
      class: "stack",
      oninput: () => {
        previewed = "";
        replace(outcome);
        labelButton();
      },
      onsubmit: async (/** @type {Event} */ event) => {
        event.preventDefault();
        if (submit.ariaDisabled) return;
        submit.ariaDisabled = "true"; // a disabled button would lose the focus
        await step().catch((error) => {
          previewed = "";
          if (dialog.open) replace(outcome, notice("bad", explain(error)));
          else toast(explain(error));
        });
        submit.ariaDisabled = null;
        labelButton();
      },
    },
    ...fields,
    outcome,
    actions(submit),
  );
  labelButton();
  const dialog = openDialog(title, "", form);
  restAfter();
}

/**
 * Lets the broker tell the effect of a change, and then asks. A sentence in place of the question says that there is
 * nothing to change.
 * @template Effect @param {() => Promise<Effect>} look @param {(effect: Effect) => Question | string} questionOf
 */
export function askAbout(look, questionOf) {
  act(async () => {
    const page = location.hash;
    const slow = setTimeout(() => toast("Finding out what this changes…"), 1000);
    const question = questionOf(await look().finally(() => clearTimeout(slow)));
    if (location.hash !== page || document.querySelector("dialog[open]")) return;
    if (typeof question === "string") toast(question);
    else ask(question);
  });
}
