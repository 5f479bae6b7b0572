// The figures of a queue's page: its rates, its charts, its workers, and the keys with most jobs.
import { ApiError } from "./api.js";
import { Chart } from "./chart.js";
import { h } from "./dom.js";
import { UNKNOWN, count, duration, rounded } from "./format.js";
import { filterQuery, sweepButton } from "./job-filter.js";
import { routes } from "./page.js";
import { bar, figures, link, muted, named, notice, section, table, workCommand } from "./widgets.js";

/** @import {Queue, QueueKeys, QueueSample, QueueStats} from "#api" */
/** @import {Point} from "./chart.js" */

const GAP_MS = 150_000; // the brokers take a sample each minute
const POLLS_KEPT = 720; // an hour
const RATE_MS_MIN = 2000; // a poll after a click comes too soon for a rate
const WORKERS_SHOWN_MAX = 10;
export const COUNTS = /** @type {const} */ ([
  ["Ready", "ready"],
  ["Locked", "locked"],
  ["Waiting", "waiting"],
  ["Dead", "dead"],
]);

/** The growth per second of a counter. @param {Point[]} points @returns {Point[]} */
function perSecond(points) {
  let before = points[0];
  return points.flatMap(
    /** @returns {Point[]} */ ([time, value]) => {
      const [since, old] = before;
      if (time - since < RATE_MS_MIN) return [];
      before = [time, value];
      return [[time, value === null || old === null ? null : (1000 * Math.max(0, value - old)) / (time - since)]];
    },
  );
}

/** The charts of the brokers' samples and of this page's polls. */
export class Course {
  /** @type {QueueSample[] | null} */
  history = null;
  /** @type {{time_ms: number, queue: Queue, succeeded: number | null, failed: number | null}[]} */
  #polls = [];
  #jobs = new Chart("Jobs", rounded, GAP_MS);
  #rates = new Chart("Jobs per second", rounded, GAP_MS);
  element = h("div", { class: "charts" }, this.#jobs.element, this.#rates.element);

  /** @param {Queue} queue @param {QueueStats | null} stats */
  add(queue, stats) {
    const now = {
      time_ms: Date.now(),
      queue,
      succeeded: stats?.succeeded_per_second ?? null,
      failed: stats?.failed_per_second ?? null,
    };
    const polls = (this.#polls = [...this.#polls.filter((one) => one.time_ms < now.time_ms), now].slice(-POLLS_KEPT));
    const samples = (this.history ?? []).filter((one) => one.time_ms < polls[0].time_ms);
    const past = (/** @type {keyof QueueSample} */ key) =>
      samples.map(/** @returns {Point} */ (one) => [one.time_ms, one[key] ?? null]);
    const counts = (/** @type {keyof QueueSample & keyof Queue} */ key) =>
      past(key).concat(polls.map((one) => [one.time_ms, one.queue[key]]));
    const rates = (/** @type {"succeeded" | "failed"} */ key) =>
      perSecond(past(key)).concat(polls.map((one) => [one.time_ms, one[key]]));
    this.#jobs.show(
      "",
      COUNTS.map(([name, key]) => ({ name, points: counts(key) })),
    );
    this.#rates.show("", [
      { name: "Succeeded", points: rates("succeeded") },
      { name: "Failed tries", points: rates("failed") },
      { name: "Added", points: perSecond(counts("written")) },
    ]);
  }
}

/** @param {string} value @param {string | false} note */
const noted = (value, note) => [h("span", {}, value), note && h("small", { class: "muted" }, ` ${note}`)];

/** @param {QueueStats} stats */
export function headline({
  workers,
  succeeded,
  failed,
  succeeded_per_second,
  failed_per_second,
  wait_p50_ms,
  wait_max_ms,
}) {
  const share = failed > 0 && `, ${rounded((100 * failed) / (succeeded + failed))}%`;
  return figures([
    ["Workers", count(workers.length)],
    ["Succeeded in 1 min", noted(count(succeeded), `${rounded(succeeded_per_second)}/s`)],
    ["Failed tries in 1 min", noted(count(failed), `${rounded(failed_per_second)}/s${share || ""}`)],
    [
      "Time in the queue, median",
      noted(duration(wait_p50_ms), wait_max_ms !== null && `at most ${duration(wait_max_ms)}`),
    ],
  ]);
}

/** @param {string} name of the queue @param {QueueStats | ApiError} stats */
export function workerSection(name, stats) {
  if (stats instanceof ApiError) return section("Workers", null, notice("plain", stats.message));
  const busiest = stats.workers.toSorted((a, b) => b.locked - a.locked).slice(0, WORKERS_SHOWN_MAX);
  return section(
    "Workers",
    busiest.length < stats.workers.length && muted(`the ${busiest.length} busiest of ${count(stats.workers.length)}`),
    table(
      busiest,
      [
        {
          title: "Worker",
          kind: "grow",
          cell: ({ id, client_id }) => [client_id && [named(client_id), " "], h("code", { class: "muted" }, id)],
        },
        { title: "Host", cell: ({ host }) => (host ? h("code", {}, host) : muted(UNKNOWN)) },
        { title: "Locked jobs", kind: "number", cell: ({ locked }) => count(locked) },
      ],
      ["No worker is running. This command starts one:", h("br"), workCommand(name)],
    ),
  );
}

/** @param {QueueKeys["keys"][number]} counted */
const keyFilter = ({ key, key_base64 }) => (key_base64 === undefined ? { key } : { key_base64 });

/** @param {string} name of the queue @param {QueueKeys | ApiError} found @param {() => void} done */
export function keySection(name, found, done) {
  const title = "Keys with most jobs";
  if (found instanceof ApiError) return section(title, null, notice("plain", found.message));
  const { keys, is_estimate } = found;
  return section(
    title,
    is_estimate && muted("estimated from a sample"),
    table(
      keys,
      [
        {
          title: "Key",
          kind: "grow",
          cell: (one) =>
            one.is_cut
              ? named(`${one.key}…`)
              : link(`${routes.jobs(name, "unfinished")}&${filterQuery(keyFilter(one))}`, one.key),
        },
        { title: "", cell: ({ jobs }) => bar(jobs, keys[0].jobs, "Jobs, beside those of the first key") },
        { title: "Unfinished jobs", kind: "number", cell: ({ jobs }) => count(jobs) },
        {
          title: "",
          cell: (one) =>
            one.is_cut
              ? muted("key too long")
              : sweepButton("Cancel all", name, "cancel", { state: "unfinished", ...keyFilter(one) }, done),
        },
      ],
      "No unfinished job has a key.",
    ),
  );
}
