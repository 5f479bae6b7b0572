// One step or one child of a job on the screen, and the dialog that sends a signal.
import { queuePath, send } from "./api.js";
import { h } from "./dom.js";
import { count, localTime, zone } from "./format.js";
import { ask, field, openDialog } from "./forms.js";
import { until } from "./job-view.js";
import { inFull, oneLine } from "./message-view.js";
import { routes } from "./page.js";
import { payloadOf } from "./payload.js";
import { actions, badge, button, changeButton, copyButton, link, muted, named } from "./widgets.js";

/** @import {Child as ChildJob, Step} from "#api" */
/** @import {Child} from "./dom.js" */
/** @import {Tone} from "./widgets.js" */
/** @typedef {{queue: string, partition: number, offset: number}} JobPlace */

const SHORT_VALUE_BYTES = 80; // a longer one may not fit into its line

/** @type {Record<Step["state"] | ChildJob["state"], [Tone, string]>} */
const STATES = {
  done: ["good", "done"],
  waiting: ["warn", "waiting"],
  timed_out: ["bad", "timed out"],
  failed: ["bad", "failed"],
  accepted: ["good", "succeeded"],
  unfinished: ["plain", "unfinished"],
};
/** @type {Record<NonNullable<ChildJob["cause"]>, string>} */
const CAUSES = {
  rejected: "failed for good",
  tries: "out of tries",
  expired: "expired",
  cancelled: "cancelled",
  purged: "purged",
  lost: "lost",
  timeout: "timed out",
  result: "result not stored",
};

/** @param {Child} title @param {string | null | undefined} text @param {string | undefined} base64 */
function valueLine(title, text, base64) {
  const payload = payloadOf(text, base64);
  if (payload.kind === "null") return null;
  const isBinary = payload.kind === "binary";
  const open = () =>
    openDialog(
      title,
      "drawer",
      h("div", { class: "stack" }, actions(!isBinary && copyButton(payload.text)), inFull(payload, isBinary)),
    );
  return h(
    "div",
    { class: "value-line" },
    h("span", {}, oneLine(payload)),
    payload.bytes.length > SHORT_VALUE_BYTES && button("Show value", open, "small"),
  );
}

/** @param {string | undefined} error */
const errorLine = (error) => error && h("div", { class: "error wrapped", title: error }, named(error));

/** A signal cannot be changed later, and the libraries read it as JSON. @param {string} text */
function checkedJson(text) {
  try {
    JSON.parse(text);
    return text;
  } catch (error) {
    throw new Error('The value is not JSON. Put a text into quotes, as in "yes".', { cause: error });
  }
}

/** @param {JobPlace} job @param {string} name @param {() => void} done */
function askForSignal({ queue, partition, offset }, name, done) {
  ask({
    title: ["Send the signal ", named(name)],
    fields: [
      field("Value, as JSON", h("textarea", { name: "value", rows: 4, spellcheck: "false", placeholder: "null" })),
      h("p", {}, "The job goes on with this value. A signal cannot be taken back."),
    ],
    action: "Send the signal",
    change: async ({ value }) => {
      const body = { partition, offset, name, value: checkedJson(value.trim() || "null") };
      await send("POST", queuePath(queue, "/jobs/signal"), body);
      return "The signal is sent.";
    },
    done,
  });
}

/** @param {Step} step @param {JobPlace | null} job null: it has ended @param {() => void} done @returns {Child[]} */
export function stepLines(step, job, done) {
  const { kind, name, state, at_ms: time, until_ms: end } = step;
  const isWaiting = state === "waiting";
  const title = name ? named(name) : kind;
  const head = h(
    "span",
    { class: "tree-head" },
    h("strong", {}, title),
    name && kind !== "step" && muted(kind),
    badge(...STATES[state]),
    isWaiting && job && end !== undefined && h("span", {}, until(end)),
    step.is_failed && muted("a redrive repeats it"),
    isWaiting &&
      job &&
      kind === "signal" &&
      changeButton("send", "Send signal", () => askForSignal(job, name, done), "small primary"),
  );
  const when = time > 0 && h("time", { title: zone(time) }, isWaiting && "since ", localTime(time).slice(0, 19));
  return [
    h("div", { class: "toolbar" }, head, when),
    valueLine(["The value of ", title], step.value, step.value_base64),
    errorLine(step.error),
  ];
}

/** @param {ChildJob} child @param {Child} more stands behind its state @returns {Child[]} */
export function childLines(child, more) {
  const { index, queue, partition, offset, state, cause } = child;
  const title = `Child ${count(index)}`;
  return [
    h(
      "div",
      { class: "tree-head" },
      offset === undefined ? h("span", {}, title) : link(routes.job(queue, { partition, offset }), title),
      muted("in ", named(queue)),
      badge(STATES[state][0], cause ? CAUSES[cause] : STATES[state][1]),
      more,
    ),
    valueLine(`The result of child ${count(index)}`, child.result, child.result_base64),
    errorLine(child.error),
  ];
}
