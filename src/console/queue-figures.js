// The figures of a queue's page: its rates, its workers, and the keys with most jobs.
import { ApiError } from "./api.js";
import { h } from "./dom.js";
import { UNKNOWN, count, duration, rounded } from "./format.js";
import { filterQuery, sweepButton } from "./job-filter.js";
import { routes } from "./page.js";
import { bar, figures, link, muted, named, notice, section, table, workCommand } from "./widgets.js";

/** @import {QueueKeys, QueueStats} from "#api" */

const WORKERS_SHOWN_MAX = 10;
export const COUNTS = /** @type {const} */ ([
  ["Ready", "ready"],
  ["Locked", "locked"],
  ["Waiting", "waiting"],
  ["Dead", "dead"],
]);

/** @param {string} value @param {string | false} note */
export const noted = (value, note) => [h("span", {}, value), note && h("small", { class: "muted" }, ` ${note}`)];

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
