// A queue's last hour, day or week: its totals, its charts, and its tries by the name of the job.
import { ApiError, get, queuePath, refusable } from "./api.js";
import { Chart } from "./chart.js";
import { h, update } from "./dom.js";
import { TIME_UNITS, count, duration, rounded } from "./format.js";
import { filterQuery } from "./job-filter.js";
import { routes } from "./page.js";
import { COUNTS, noted } from "./queue-figures.js";
import { growth } from "./rates.js";
import { actions, button, figures, link, muted, notice, section, table } from "./widgets.js";

/** @import {Queue, QueueHistory, QueueSample, QueueStats, JobFigures, TryFigures} from "#api" */
/** @import {Point} from "./chart.js" */

const POLLS_KEPT = 720; // an hour
const NAMES_AT_FIRST = 10;
const SPANS = [
  { name: "hour", label: "Hour", tries: "Jobs per second" },
  { name: "day", label: "Day", tries: "Jobs per 15 minutes" },
  { name: "week", label: "Week", tries: "Jobs per hour" },
];

/** @param {TryFigures} tries */
const failedShare = ({ succeeded, failed }) => failed > 0 && `${rounded((100 * failed) / (succeeded + failed))}%`;

/** @param {JobFigures} total */
function totals(total) {
  const times = (/** @type {"wait" | "run"} */ kind) =>
    noted(duration(total[`${kind}_p50_ms`]), `p95 ${duration(total[`${kind}_p95_ms`])}`);
  return figures([
    ["Succeeded", count(total.succeeded)],
    ["Failed tries", noted(count(total.failed), failedShare(total))],
    ["Time in the queue, median", times("wait")],
    ["Run time, median", times("run")],
  ]);
}

/** The brokers' history. The last hour also has this page's polls. */
export class Course {
  /** @type {{time_ms: number, queue: Queue, stats: QueueStats | null}[]} */
  #polls = [];
  #showsAllNames = false;
  #buttons = h("div");
  #totals = h("div", { class: "stack" });
  #names = h("div");
  #charts = {
    tries: new Chart("", rounded, 0),
    jobs: new Chart("Jobs", rounded, 0),
    wait: new Chart("Time in the queue", duration, 0, TIME_UNITS),
    run: new Chart("Run time", duration, 0, TIME_UNITS),
  };
  #grid = h(
    "div",
    { class: "charts" },
    Object.values(this.#charts).map((chart) => chart.element),
  );
  element = section("History", this.#buttons, this.#totals, this.#grid, this.#names);
  #span;
  #changed;

  /** @param {string | null} span @param {() => void} changed makes the page call `show` */
  constructor(span, changed) {
    this.#span = SPANS.find(({ name }) => name === span) ?? SPANS[0];
    this.#changed = changed;
  }

  /** For the page's address. */
  get span() {
    return this.#span === SPANS[0] ? null : this.#span.name;
  }

  /** @param {Queue} queue @param {QueueStats | null} stats @param {AbortSignal} signal */
  async show(queue, stats, signal) {
    const now = { time_ms: Date.now(), queue, stats };
    this.#polls = [...this.#polls.filter((one) => one.time_ms < now.time_ms), now].slice(-POLLS_KEPT);
    /** @type {QueueHistory | ApiError} */
    const history = await refusable(get(queuePath(queue.name, "/history"), { span: this.span }, signal));
    signal.throwIfAborted();
    update(this.#buttons, actions(SPANS.map((span) => this.#spanButton(span))));
    this.#grid.hidden = this.#names.hidden = history instanceof ApiError;
    if (history instanceof ApiError) return update(this.#totals, notice("plain", history.message));
    const lack =
      queue.ready === null
        ? "A partition has no leader, or you may not describe the queue's group."
        : "A broker is down, so its tries are missing.";
    update(this.#totals, !history.is_complete && notice("warn", lack), history.total && totals(history.total));
    this.#drawCharts(history);
    update(this.#names, this.#nameSection(queue.name, history.names));
  }

  /** @param {(typeof SPANS)[number]} span */
  #spanButton(span) {
    const onclick = () => {
      this.#span = span;
      this.#changed();
    };
    return h(
      "button",
      { type: "button", class: "small", "aria-pressed": `${span === this.#span}`, onclick },
      span.label,
    );
  }

  /** @param {QueueHistory} history */
  #drawCharts({ samples, periods, start_ms, end_ms, period_ms }) {
    const isHour = this.span === null;
    // In the day and the week, the last poll stands for the period that is under way.
    const polls = isHour ? this.#polls : this.#polls.slice(-1).map((one) => ({ ...one, time_ms: end_ms }));
    const sinceMs = isHour ? polls[0].time_ms : end_ms - (end_ms % period_ms) + 1;
    const isEarlier = (/** @type {Point} */ [time]) => time < sinceMs;
    const counts = (/** @type {keyof QueueSample & keyof Queue} */ key) =>
      samples
        .map(/** @returns {Point} */ (one) => [one.time_ms, one[key]])
        .filter(isEarlier)
        .concat(polls.map((one) => [one.time_ms, one.queue[key]]));
    const past = (/** @type {keyof JobFigures} */ key) =>
      periods.map(/** @returns {Point} */ (one) => [Math.min(one.start_ms + period_ms, end_ms), one[key]]);
    const rates = (/** @type {"succeeded" | "failed"} */ key) =>
      periods
        .map(/** @returns {Point} */ (one) => [one.start_ms + period_ms, (1000 * one[key]) / period_ms])
        .filter(isEarlier)
        .concat(polls.map((one) => [one.time_ms, one.stats?.[`${key}_per_second`] ?? null]));
    const charts = this.#charts;
    for (const chart of Object.values(charts)) {
      chart.gapMs = 1.5 * period_ms;
      chart.times = [isHour ? (periods[0]?.start_ms ?? end_ms) : start_ms, end_ms];
    }
    charts.tries.title = this.#span.tries;
    charts.tries.show("", [
      { name: "Succeeded", points: (isHour ? rates : past)("succeeded") },
      { name: "Failed tries", points: (isHour ? rates : past)("failed") },
      { name: "Added", points: growth(counts("written"), isHour ? 1000 : period_ms) },
    ]);
    charts.jobs.show(
      "",
      COUNTS.map(([name, key]) => ({ name, points: counts(key) })),
    );
    for (const kind of /** @type {const} */ (["wait", "run"])) {
      charts[kind].show("", [
        { name: "Median", points: past(`${kind}_p50_ms`) },
        { name: "p95", points: past(`${kind}_p95_ms`) },
      ]);
    }
  }

  /** @param {string} queue @param {QueueHistory["names"]} names */
  #nameSection(queue, names) {
    if (!names?.some(({ name }) => name !== null)) return null;
    const sorted = names.toSorted((a, b) => b.failed - a.failed || b.succeeded - a.succeeded);
    const rows = this.#showsAllNames ? sorted : sorted.slice(0, NAMES_AT_FIRST);
    const showAll = () => {
      this.#showsAllNames = true;
      this.#changed();
    };
    const jobsOf = (/** @type {string} */ name) => link(`${routes.jobs(queue, "any")}&${filterQuery({ name })}`, name);
    return section(
      "By name",
      rows.length < names.length && button(`Show all ${names.length}`, showAll, "small"),
      table(
        rows,
        [
          { title: "Job", kind: "grow", cell: ({ name }) => (name === null ? muted("other jobs") : jobsOf(name)) },
          { title: "Tries", kind: "number", cell: ({ succeeded, failed }) => count(succeeded + failed) },
          { title: "Failed", kind: "number", cell: ({ failed }) => count(failed) },
          { title: "Failure rate", kind: "number wide", cell: (one) => failedShare(one) || "0%" },
          { title: "Median run", kind: "number", cell: ({ run_p50_ms }) => duration(run_p50_ms) },
          { title: "p95", kind: "number wide", cell: ({ run_p95_ms }) => duration(run_p95_ms) },
        ],
        "",
      ),
    );
  }
}
