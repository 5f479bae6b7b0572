// The settings of a queue in plain words, and the dialog that changes them.
import { get, queuePath, send, withQuery } from "./api.js";
import { h } from "./dom.js";
import { TIME_UNITS, count, duration, plural } from "./format.js";
import { ask, checkbox, field, fieldRow, input, select, unitSelect } from "./forms.js";
import { routes } from "./page.js";
import { warningsOf } from "./settings.js";
import { changeButton, facts, link, muted, notice, section } from "./widgets.js";

/** @import {Queue, QueueChange} from "#api" */
/** @import {Values} from "./forms.js" */

/** @type {Record<string, string>} */
const RATE_UNITS = { s: "second", m: "minute", h: "hour", d: "day" };
const RATE_PERIODS = ["s", "5s", "10s", "30s", "m", "5m", "10m", "15m", "30m", "h", "6h", "12h", "d", "7d", "30d"];

/** @type {[string, string][]} */
const UNTIL = [
  ["", "off"],
  ["finished", "its job has finished"],
  ["started", "its job has started"],
];

/** @param {string} label @param {HTMLElement} amount @param {HTMLElement} unit */
function withUnit(label, amount, unit) {
  amount.setAttribute("aria-label", label);
  unit.setAttribute("aria-label", `${label}: unit`);
  return h("div", { class: "field" }, h("span", {}, label), h("div", { class: "with-unit" }, amount, unit));
}

/**
 * A field for a duration. Without a placeholder it may not be empty.
 * @param {string} label @param {string} name @param {number | null} ms @param {string} [placeholder]
 */
export function durationField(label, name, ms, placeholder) {
  const size = ms ? TIME_UNITS.find(([, one]) => ms % one === 0)?.[1] : undefined;
  const value = ms === null ? "" : ms / (size ?? 1);
  const amount = input(name, { type: "number", min: 0, step: "any", value, placeholder, required: !placeholder });
  return withUnit(label, amount, unitSelect(`${name}_unit`, TIME_UNITS, size, amount));
}

/** The milliseconds in such a field; null if it is empty. @param {Values} values @param {string} name */
export function durationIn(values, name) {
  return values[name] ? Math.round(Number(values[name]) * Number(values[`${name}_unit`])) : null;
}

/** Such as "per minute" or "per 10 seconds". @param {string} period such as "m" or "10s" */
function periodWords(period) {
  const unit = RATE_UNITS[period.slice(-1)];
  return `per ${period.length === 1 ? unit : plural(Number(period.slice(0, -1)), unit)}`;
}

/** @param {string} label @param {string} name @param {string | null} rate such as "100/s" */
function rateField(label, name, rate) {
  const [amount, unit] = rate?.split("/") ?? ["", "s"];
  return withUnit(
    label,
    input(name, { type: "number", min: 1, value: amount, placeholder: "unlimited" }),
    select(
      `${name}_unit`,
      [...new Set([...RATE_PERIODS, unit])].map((one) => [one, periodWords(one)]),
      unit,
    ),
  );
}

/**
 * @typedef {object} Rule
 * @property {keyof QueueChange & keyof Queue} name as in the API
 * @property {"count" | "duration" | "rate" | "switch" | "topic" | "choice"} form
 * @property {string} label
 * @property {string} [none] the word for an empty field that means null
 * @property {string} [zero] the word for an empty field that means 0
 * @property {[string, string][]} [choices] values and their words; an empty value means null
 */

/**
 * The dialog: its parts, their lines, and the rules of each line. A test compares it with the broker's table of rules.
 * @type {{title: string, note?: (queue: Queue) => string | false, lines: Rule[][]}[]}
 */
const RULE_FORM = [
  {
    title: "Tries",
    lines: [
      [
        { name: "tries", form: "count", label: "Tries of a job", none: "unlimited" },
        { name: "lock_ms", form: "duration", label: "Lock of a job" },
      ],
      [
        { name: "backoff_ms", form: "duration", label: "First wait between tries" },
        { name: "backoff_max_ms", form: "duration", label: "Longest wait between tries" },
      ],
    ],
  },
  {
    title: "Limits, over all workers",
    note: (queue) => queue.partitions > 1 && "Rates, limits of jobs at once and priorities need one partition.",
    lines: [
      [
        { name: "rate", form: "rate", label: "Rate of the queue" },
        { name: "concurrency", form: "count", label: "Jobs at once", none: "unlimited" },
      ],
      [
        { name: "key_rate", form: "rate", label: "Rate of each key" },
        { name: "key_concurrency", form: "count", label: "Jobs of each key at once", none: "unlimited" },
      ],
      [{ name: "fair", form: "switch", label: "Keys take turns" }],
      [{ name: "priorities", form: "switch", label: "Jobs of a higher priority go first" }],
      [{ name: "ordered", form: "switch", label: "Run the jobs of one key in their order" }],
    ],
  },
  {
    title: "Batches",
    note: (queue) => queue.partitions > 1 && "Batches need one partition.",
    lines: [[{ name: "batches", form: "switch", label: "Jobs may join batches, and run after them" }]],
  },
  {
    title: "Storage",
    lines: [
      [
        { name: "keep_ms", form: "duration", label: "Keep finished jobs for", none: "ever" },
        { name: "results_ms", form: "duration", label: "Keep results for (0: never)", none: "a day, unless null" },
      ],
      [
        { name: "unique_ms", form: "duration", label: "Drop a repeated id within", zero: "off" },
        { name: "unique_until", form: "choice", label: "Or drop it until", choices: UNTIL },
      ],
      [{ name: "dead_letters", form: "topic", label: "Dead letters go to", none: "nowhere: failed jobs are dropped" }],
    ],
  },
];

/** A rule that the user may not see has no field. @param {Rule} rule @param {Queue} queue */
function ruleField({ name, form, label, none, zero, choices = [] }, queue) {
  const value = queue[name];
  if (value === undefined) return false;
  const text = value === null || (zero && value === 0) ? null : String(value);
  switch (form) {
    case "count":
      return field(label, input(name, { type: "number", min: 1, value: text, placeholder: none }));
    case "duration":
      return durationField(label, name, text === null ? null : Number(text), none ?? zero);
    case "rate":
      return rateField(label, name, text);
    case "switch":
      return checkbox(name, label, value === true);
    case "choice":
      return field(label, select(name, choices, text ?? ""));
    case "topic":
      return field(label, input(name, { value: text, placeholder: none }));
  }
}

/** @param {Rule} rule @param {Values} values */
function ruleIn({ name, form, none }, values) {
  switch (form) {
    case "count":
      return values[name] ? Number(values[name]) : null;
    case "duration":
      return durationIn(values, name) ?? (none ? null : 0);
    case "rate":
      return values[name] ? `${Number(values[name])}/${values[`${name}_unit`]}` : null;
    case "switch":
      return name in values;
    case "choice":
    case "topic":
      return values[name].trim() || null;
  }
}

/** The rules as the API names them. @param {Values} values @param {Queue} queue @returns {QueueChange} */
function rulesIn(values, queue) {
  const shown = RULE_FORM.flatMap(({ lines }) => lines.flat()).filter(({ name }) => queue[name] !== undefined);
  return Object.fromEntries(shown.map((rule) => [rule.name, ruleIn(rule, values)]));
}

/** @param {Queue} queue */
function ruleFields(queue) {
  return RULE_FORM.map(({ title, note, lines }) => {
    const words = note?.(queue);
    const rows = lines.map((line) => line.map((rule) => ruleField(rule, queue)));
    return h(
      "fieldset",
      { class: "stack" },
      h("legend", {}, title),
      words && muted(words),
      ...rows.map((row) => (row.length > 1 ? fieldRow(...row) : row[0])),
    );
  });
}

/** The broker names a rule as the API does, and the user knows its label. @param {Error} error */
function inOwnWords(error) {
  error.message = error.message
    .replace("The body is wrong: ", "")
    .replace(
      /(?<=_ms" must be )a whole number from (\d+) to (\d+)/,
      (_, least, most) => `from ${duration(Number(least))} to ${duration(Number(most))}`,
    )
    .replace(/"(\w+)"/g, (quoted, name) => {
      const label = document.querySelector(`dialog [name="${name}"]`)?.ariaLabel;
      return label ? `"${label}"` : quoted;
    });
  throw error;
}

/** What becomes of the dead letters of a queue that gives up their topic. @param {string} name */
async function lettersLeft(name) {
  /** @type {Queue} */
  const { dead, dead_letters: topic } = await get(queuePath(name));
  if (dead === 0 || !topic) return "";
  return `The topic ${topic} keeps ${dead ? plural(dead, "dead letter") : "the dead letters"}, which the queue no longer counts or lists.`;
}

/** It sends only the rules that the user has changed. @param {Queue} queue @param {() => void} done */
function changeRules(queue, done) {
  const { name } = queue;
  /** @param {Values} values @returns {QueueChange} */
  const changesIn = (values) => {
    const wanted = rulesIn(values, queue);
    if ((wanted.backoff_ms ?? 0) > (wanted.backoff_max_ms ?? 0)) {
      throw new Error("The first wait between tries is longer than the longest. Change one of them.");
    }
    return Object.fromEntries(
      Object.entries(wanted).filter(([rule, value]) => value !== queue[/** @type {keyof Queue} */ (rule)]),
    );
  };
  const patch = (/** @type {object} */ body) => send("PATCH", queuePath(name), body).catch(inOwnWords);
  // Null stands for a day.
  const resultsMs = (/** @type {QueueChange} */ { results_ms }) => results_ms ?? TIME_UNITS[0][1];
  ask({
    title: `Change the settings of ${name}`,
    fields: ruleFields(queue),
    action: "Apply",
    warning: async (values) => {
      const changes = changesIn(values);
      const warnings = warningsOf("", await patch({ ...changes, dry_run: true }));
      if (resultsMs({ ...queue, ...changes }) < resultsMs(queue)) warnings.push("Older results are then deleted.");
      if (changes.dead_letters === null) warnings.push("A job that fails for good then leaves no dead letter.");
      if (changes.dead_letters !== undefined && queue.dead_letters) warnings.push(await lettersLeft(name));
      const text = warnings.join(" ").trim();
      return text !== "" && notice("warn", text, " Apply again to go on.");
    },
    change: async (values) => {
      const changes = changesIn(values);
      if (Object.keys(changes).length === 0) return "The settings stay as they are.";
      await patch(changes);
      return `The settings of ${name} are changed.`;
    },
    done,
  });
}

/** @param {Queue} queue @param {() => void} done */
export function rulesButton(queue, done) {
  return changeButton("change-settings", "Change settings", () => changeRules(queue, done));
}

/** Such as "100 jobs per second". @param {string} rate */
function rateWords(rate) {
  const [amount, unit] = rate.split("/");
  return `${plural(Number(amount), "job")} ${periodWords(unit)}`;
}

/** @param {string | null} rate @param {number | null} concurrency */
export function limitWords(rate, concurrency) {
  const limits = [rate !== null && rateWords(rate), concurrency !== null && `${plural(concurrency, "job")} at once`];
  return limits.filter(Boolean).join(", and ") || "none";
}

/** @param {Queue} queue */
function backoffWords({ backoff_ms: first, backoff_max_ms: last }) {
  if (first === 0) return "none";
  return first < last ? `grows from ${duration(first)} to ${duration(last)}` : duration(first);
}

/** @param {Queue} queue */
function resultWords({ results_ms: ms }) {
  if (ms === null) return "stay for a day, unless they are null";
  return ms ? `stay for ${duration(ms)}` : "are dropped";
}

/** @param {Queue} queue @param {string} rule */
function offWords({ unset = [], partitions, ordered }, rule) {
  const comesByItself = unset.includes(rule) && partitions === 1 && (!ordered || rule === "unique_until");
  return comesByItself ? "off until a job asks" : "off";
}

/** @param {Queue} queue */
function repeatWords(queue) {
  const { unique_ms: ms, unique_until: until } = queue;
  if (until) return `are dropped until their job has ${until}`;
  return ms ? `are dropped for ${duration(ms)}` : `their check is ${offWords(queue, "unique_until")}`;
}

/** @param {Queue} queue */
export function rulesSection(queue) {
  const { name, keep_ms: keep, dead_letters: letters } = queue;
  return section(
    "Settings",
    muted(link(withQuery("#/schedules", { queue: name }), "Schedules"), " · ", link(routes.topic(name), "The topic")),
    h(
      "div",
      { class: "card halves" },
      facts([
        ["Tries of a job", queue.tries === null ? "unlimited" : count(queue.tries)],
        ["Lock of a job", duration(queue.lock_ms)],
        ["Wait between tries", backoffWords(queue)],
        [
          "Dead letters",
          letters ? link(routes.queue("dead-letters", letters), letters) : "none: failed jobs are dropped",
        ],
        [
          "Finished jobs",
          keep === undefined ? muted("not shown to you") : `stay for ${keep === null ? "ever" : duration(keep)}`,
        ],
        ["Results", resultWords(queue)],
        ["Repeated ids", repeatWords(queue)],
      ]),
      facts([
        ["Limit of the queue", limitWords(queue.rate, queue.concurrency)],
        ["Limit of each key", limitWords(queue.key_rate, queue.key_concurrency)],
        ["Fairness", queue.fair ? "keys take turns" : "none: the oldest job goes first"],
        ["Priorities", queue.priorities ? "higher levels go first" : offWords(queue, "priorities")],
        ["Order", queue.ordered ? "by key" : "none"],
        [
          "Batches",
          link(routes.batches(name), queue.batches ? "jobs may run after others" : offWords(queue, "batches")),
        ],
        ["Partitions", count(queue.partitions)],
      ]),
    ),
  );
}
