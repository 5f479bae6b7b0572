// One job on the screen: its name, its state, and the reason for that.
import { get, queuePath, refusable } from "./api.js";
import { h } from "./dom.js";
import { fetchMessage } from "./downloads.js";
import { count, duration, localTime, zone } from "./format.js";
import { showMessage } from "./message-view.js";
import { routes } from "./page.js";
import { badge, link, muted, named } from "./widgets.js";

/** @import {Job, Queue} from "#api" */
/** @import {Child} from "./dom.js" */

/** @type {Record<Job["state"], import("./widgets.js").Tone>} */
const TONES = { ready: "plain", locked: "good", waiting: "warn", dead: "bad", finished: "plain" };
const WAITS = {
  delay: ["delay", ""],
  backoff: ["back-off", ""],
  key: ["its key", "until earlier jobs are done"],
  "key-limit": ["its key's limit", "until a job of the key ends"],
  transaction: ["transaction", "until its producer commits"],
  batch: ["a batch", "until its members have ended"],
  sleep: ["sleep", ""],
  signal: ["a signal", "until it arrives"],
  children: ["its children", "until all have ended"],
};

/** A job without an id is named by its partition and offset. @param {Job} job */
export const nameOf = ({ id, partition, offset }) => id ?? `${partition}:${offset}`;

/** Such as "for 5 min" and "until 18:30:00". A time that is not today has its date. @param {number} ms */
export function until(ms) {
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

/** The job that has called this one. @param {Job} job @returns {Child} */
export function parentOf({ parent }) {
  if (!parent) return null;
  const { queue, partition, offset, step, index } = parent;
  return [
    link(routes.job(queue, { partition, offset }), `${queue} ${partition}:${offset}`),
    muted(`, as child ${count(index)} of the call `, named(step)),
  ];
}

/** The age is by the broker's clock. It is 0 for a timestamp that is missing or lies ahead. @param {Job} job */
const nowOf = ({ timestamp_ms, age_ms }) => (age_ms > 0 ? timestamp_ms + age_ms : Date.now());

/** For how long a locked job has run. @param {Job} job */
export const runningMs = (job) => (job.started_ms ? Math.max(nowOf(job) - job.started_ms, 0) : null);

/** The worker that holds the job, its run time, and the end of its lock. @param {Job} job @returns {Child} */
export function lockOf(job) {
  const { worker, lock_ends_ms, outcome } = job;
  return [
    outcome && [badge("warn", outcome), " "],
    worker && [h("code", { class: "worker", title: worker }, worker), " "],
    !!job.started_ms && h("small", {}, `running for ${duration(runningMs(job))} `),
    lock_ends_ms !== null &&
      h("div", { class: "muted" }, h("small", {}, `lock ends in ${duration(Math.max(lock_ends_ms - nowOf(job), 0))}`)),
  ];
}

/** @param {Job} job */
export function outcomeOf({ outcome }) {
  return outcome && badge(outcome === "accepted" ? "good" : "warn", outcome === "accepted" ? "succeeded" : outcome);
}

/**
 * Only a handler's own verdict proves that it has started. Otherwise the job may just have waited in its worker.
 * @param {string | null | undefined} outcome of a try
 */
export function verbOf(outcome) {
  if (outcome === "running") return outcome;
  return ["accepted", "failed", "rejected", "snoozed"].includes(outcome ?? "") ? "ran" : "was locked";
}

/** @param {Job} job */
export function priorityOf({ priority }) {
  return priority && badge(priority.startsWith("high") ? "warn" : "plain", priority);
}

/** Such as "2 of 5". @param {Job} job @param {Queue} queue */
export function triesOf({ delivery_count: tries }, { tries: most }) {
  return [count(tries), tries !== null && most !== null && muted(` of ${count(most)}`)];
}

/** @param {Job} job */
export const stateOf = (job) => (job.state === "finished" && outcomeOf(job)) || badge(TONES[job.state], job.state);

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
 * A letter of an earlier queue with this name, or one without an origin, has no job. It is shown as a message.
 * @param {Job} listed @param {NonNullable<Job["letter"]>} letter
 */
export async function openDeadJob(listed, letter) {
  const { topic, partition, offset } = listed;
  const from = location.hash;
  const job = await refusable(get(queuePath(topic, "/job"), { partition, offset }));
  const message = JSON.stringify(job.letter) !== JSON.stringify(letter) && (await fetchMessage(letter));
  if (location.hash !== from || document.querySelector("dialog[open]")) return;
  if (message) showMessage(message);
  else location.assign(routes.job(topic, listed));
}
