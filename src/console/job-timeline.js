// The timeline of a job: its arrival, its tries, and the waits between them.
import { h } from "./dom.js";
import { duration, localTime, zone } from "./format.js";
import { runningMs, verbOf, waitOf } from "./job-view.js";
import { badge, bar, muted, named, notice, section } from "./widgets.js";

/** @import {Job} from "#api" */
/** @import {Child} from "./dom.js" */
/** @import {Tone} from "./widgets.js" */

const TRIES_KEPT = 10;

/** @type {Record<string, [Tone, string] | undefined>} */
const OUTCOMES = {
  accepted: ["good", "succeeded"],
  failed: ["bad", "failed"],
  rejected: ["bad", "failed for good"],
  lost: ["bad", "lost its worker"],
  snoozed: ["warn", "snoozed"],
  cancelled: ["warn", "cancelled"],
};

/** @param {Tone} tone @param {number | null} time @param {Child} title @param {Child[]} lines */
function step(tone, time, title, ...lines) {
  const when = time !== null && h("time", { title: zone(time) }, localTime(time).slice(0, 19));
  return h("li", { class: tone }, h("div", { class: "toolbar" }, h("span", {}, title), when), ...lines);
}

/** @param {Job} job */
export function timelineSection(job) {
  const tries = job.history ?? [];
  const runs = tries.map(({ outcome, started_ms, ended_ms }) => {
    if (outcome === "running") return runningMs(job);
    return started_ms === null || ended_ms === null ? null : Math.max(ended_ms - started_ms, 0);
  });
  // Snoozes cost no attempt, so a full history may lack tries although it begins with the first attempt.
  const mayLackTries = (tries[0]?.attempt ?? 1) > 1 || tries.length >= TRIES_KEPT;
  // A dead letter whose job has left the queue has only the time of its own arrival.
  const added = job.letter && job.timestamp_ms > (tries[0]?.started_ms ?? 0) ? null : job.timestamp_ms;
  const steps = tries.map(({ attempt, worker, started_ms, outcome, error }, index) => {
    const [tone, words] = OUTCOMES[outcome] ?? ["plain", outcome];
    const before = index > 0 ? tries[index - 1].ended_ms : !mayLackTries && !job.history_incomplete && added;
    const run = runs[index];
    return step(
      tone,
      started_ms,
      [h("strong", {}, `Try ${attempt} `), badge(tone, words)],
      muted(
        run !== null && bar(run, Math.max(...runs.map(Number)), "Run time, beside the longest", tone),
        run === null ? verbOf(outcome) : `${verbOf(outcome)} for ${duration(run)}`,
        worker && [" on ", named(worker)],
        !!before && started_ms !== null && started_ms >= before && `, after a wait of ${duration(started_ms - before)}`,
      ),
      error && h("div", { class: tone === "bad" && "error" }, named(error)),
    );
  });
  return section(
    "Timeline",
    null,
    job.history_incomplete && notice("plain", "The broker no longer has all tries of this job."),
    h(
      "ol",
      { class: "card timeline" },
      step("plain", added, h("strong", {}, "Added")),
      mayLackTries && step("plain", null, muted("Earlier tries are not kept.")),
      steps,
      job.state === "ready" && step("plain", null, "Waits for a worker"),
      job.why && step("warn", null, waitOf(job)),
    ),
  );
}
