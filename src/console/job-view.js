// One job on the screen: its name, the reason for its state, and the dialog with all its parts.
import { get, queuePath } from "./api.js";
import { h } from "./dom.js";
import { fetchMessage } from "./downloads.js";
import { count, duration, localTime, zone } from "./format.js";
import { openDialog } from "./forms.js";
import { progressOf, resultSection } from "./job-reports.js";
import { contentSections } from "./message-view.js";
import { actions, badge, copyButton, facts, muted, named, section } from "./widgets.js";

/** @import {Job, Message, Queue} from "#api" */
/** @import {Child} from "./dom.js" */

/** @type {Record<Job["state"], import("./widgets.js").Tone>} */
const TONES = { ready: "plain", locked: "good", waiting: "warn", dead: "bad", finished: "plain" };
const TRACE_HEADER = "__dlq.errors.output";
const WAITS = {
  delay: ["delay", ""],
  backoff: ["back-off", ""],
  key: ["its key", "until earlier jobs are done"],
  "key-limit": ["its key's limit", "until a job of the key ends"],
  transaction: ["transaction", "until its producer commits"],
};

/** A job without an id is named by its partition and offset. @param {Job} job */
export const nameOf = ({ id, partition, offset }) => id ?? `${partition}:${offset}`;

/** Such as "for 5 min" and "until 18:30:00". A time that is not today has its date. @param {number} ms */
function until(ms) {
  const [full, now] = [localTime(ms).slice(0, 19), Date.now()];
  const shown = full.startsWith(localTime(now).slice(0, 10)) ? full.slice(11) : full;
  const left = ms - now < 1000 ? "ends now" : `for ${duration(Math.round((ms - now) / 1000) * 1000)}`;
  return [h("small", {}, left), " ", h("time", { class: "until", title: `${full} ${zone(ms)}` }, `until ${shown}`)];
}

/** Why the job waits, and until when. @param {Job} job @returns {Child} */
export function waitOf({ why, due_ms }) {
  if (!why) return null;
  const [cause, end] = WAITS[why];
  return [
    badge(why === "backoff" ? "warn" : "plain", cause),
    " ",
    due_ms === null ? h("small", { class: "until muted" }, end) : until(due_ms),
  ];
}

/** The worker that holds the job, and the end of its lock. @param {Job} job @returns {Child} */
export function lockOf({ worker, lock_ends_ms, outcome }) {
  return [
    outcome && [badge("warn", outcome), " "],
    worker && [h("code", { class: "worker", title: worker }, worker), " "],
    lock_ends_ms !== null && until(lock_ends_ms),
  ];
}

/** @param {Job} job */
export function outcomeOf({ outcome }) {
  return outcome && badge(outcome === "accepted" ? "good" : "warn", outcome === "accepted" ? "succeeded" : outcome);
}

/** @param {Job} job */
export function priorityOf({ priority }) {
  return priority && badge(priority.startsWith("high") ? "warn" : "plain", priority);
}

/** Such as "2 of 5". @param {Job} job @param {Queue} queue */
export function triesOf({ delivery_count: tries }, { tries: most }) {
  return [count(tries), tries !== null && most !== null && muted(` of ${count(most)}`)];
}

/**
 * @param {Job} job @param {Queue} queue @param {(close: () => void) => Child} buttons
 * @param {Message} content the job, or its letter
 */
export function showJob(job, queue, buttons, content = job) {
  const { state, partition, offset, timestamp_ms: time, last_error: error, letter } = job;
  /** @type {[string, Child][]} */
  const entries = [
    ["State", state === "finished" && job.outcome ? outcomeOf(job) : badge(TONES[state], state)],
    ["Name", job.name && named(job.name)],
    ["Priority", priorityOf(job)],
    ["Waits for", waitOf(job)],
    ["Locked by", job.worker !== null && lockOf({ ...job, outcome: null })],
    ["Progress", progressOf(job, true)],
    ["Tries", triesOf(job, queue)],
    ["Added", `${localTime(time)} ${zone(time)}, ${duration(job.age_ms)} ago`],
    ["Ended", job.ended_ms && `${localTime(job.ended_ms)} ${zone(job.ended_ms)}`],
    ["Place", `partition ${partition}, offset ${offset}`],
    ["Dead letter", letter && [named(letter.topic), `, partition ${letter.partition}, offset ${letter.offset}`]],
  ];
  const headers = content.headers.filter(({ name }) => !job.trace || name !== TRACE_HEADER);
  /** @type {HTMLDialogElement} */
  const dialog = openDialog(
    ["Job ", named(nameOf(job))],
    "drawer",
    h(
      "div",
      { class: "page" },
      h(
        "div",
        { class: "toolbar top" },
        facts(entries.filter(([, value]) => value)),
        actions(buttons(() => dialog.close())),
      ),
      resultSection(job),
      error && section("Last error", null, h("pre", { class: "error" }, error)),
      job.trace && section("Trace", copyButton(job.trace), h("pre", {}, job.trace.replaceAll("\r\n", "\n"))),
      job.ended_ms && job.size_bytes === 0
        ? muted("The queue no longer keeps the content of this job.")
        : contentSections({ ...content, headers }),
    ),
  );
}

/**
 * The job with this id, or else the one that `nameOf` calls so.
 * @param {string} queue @param {string} name @returns {Promise<Job>}
 */
export function findJob(queue, name) {
  const [, partition, offset] = name.match(/^(\d+):(\d+)$/) ?? [];
  return get(queuePath(queue, "/job"), { id: name }).catch((error) => {
    if (error.status !== 404 || !offset) throw error;
    return get(queuePath(queue, "/job"), { partition, offset });
  });
}

/**
 * A list has only the start of a value, and an older state. The letter of a dead job outlives the job's record.
 * @param {Job} listed @returns {Promise<[Job, Message]>} the job as it is now, and its whole content
 */
export async function fetchJob(listed) {
  const { topic, partition, offset, letter } = listed;
  if (letter) return [listed, await fetchMessage(letter)];
  /** @type {Job} */
  const job = await get(queuePath(topic, "/job"), { partition, offset });
  return [job, job];
}
