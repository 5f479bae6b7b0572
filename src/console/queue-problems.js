// The overview's notices about queues: failing tries, ready jobs that nobody takes, and dead letters.
import { get } from "./api.js";
import { h } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { routes } from "./page.js";
import { link, notice, workCommand } from "./widgets.js";

/** @import {Queue, Queues} from "#api" */
/** @typedef {Pick<Queue, "failed" | "succeeded" | "retrying">} Tries of a queue or a subscription */

export const OLD_MS = 15 * 60_000;
// So many problems of each kind are named.
export const NAMED_MAX = 3;
export const PAGE_MAX = 500;
const FAILURES_MIN = 3; // this and the next are those of the alert KontikiJobsFailing
const FAILED_SHARE_MIN = 0.25;

/** @param {Tries} tries */
export function isFailing({ failed, succeeded }) {
  return !!failed && failed >= Math.max(FAILURES_MIN, FAILED_SHARE_MIN * (failed + (succeeded ?? 0)));
}

/** @param {Tries} tries */
export function failureWords({ failed, succeeded }) {
  return `${count(failed)} of ${count((failed ?? 0) + (succeeded ?? 0))} tries failed in the last minute.`;
}

/** During a long back-off no try fails. @param {Tries} queue */
export const awaitsRetries = (queue) => !isFailing(queue) && (queue.retrying ?? 0) > (queue.succeeded ?? 0);

/** @param {Queue} queue @param {string} state @param {string} what @param {import("./dom.js").Child[]} advice */
function problem(queue, state, what, ...advice) {
  const { name } = queue;
  return notice(
    isFailing(queue) ? "bad" : "warn",
    h("strong", {}, "The queue ", link(routes.jobs(name, state), name), ` ${what}.`),
    " ",
    ...advice,
  );
}

/** @param {Queue} queue */
function unservedProblem(queue) {
  const { name, ready, oldest_ready_ms: oldest, paused, limited_by: limit } = queue;
  const jobs = `It has ${plural(ready ?? 0, "ready job")}, the oldest for ${duration(oldest)}.`;
  if (paused) return problem(queue, "ready", "is paused", jobs, " Resume it on its page.");
  if (queue.has_workers === false) {
    return problem(
      queue,
      "ready",
      "has no workers",
      jobs,
      " Start a worker, such as ",
      workCommand(name),
      ", or purge the queue.",
    );
  }
  const advice = limit
    ? `Its ${limit} limit holds them back. Raise it in the queue's settings.`
    : "Start more workers.";
  return problem(queue, "ready", "has old ready jobs", `${jobs} ${advice}`);
}

/** @param {Queue} queue */
function failingProblem(queue) {
  const state = queue.retrying ? "retrying" : queue.dead ? "dead" : "ready";
  return problem(queue, state, "is failing", failureWords(queue), " Its page shows the errors.");
}

/** @param {Queue} queue */
function retryProblem(queue) {
  const what = `has ${plural(queue.retrying ?? 0, "job")} waiting for a retry`;
  return problem(queue, "retrying", what, "Its page shows the errors, and can run the retries now.");
}

/** @param {Queue} queue */
function deadProblem(queue) {
  const advice = "Its page shows the errors. Fix their cause and redrive the jobs, or drop them.";
  return problem(queue, "dead", `has ${plural(queue.dead ?? 0, "dead letter")}`, advice);
}

/** @param {Queue[]} queues @param {(queue: Queue) => HTMLElement} describe @param {string} sort @param {string} what */
function firstOf(queues, describe, sort, what) {
  const first = queues.slice(0, NAMED_MAX).map(describe);
  if (queues.length <= NAMED_MAX) return first;
  return [...first, notice("warn", link(`#/queues?sort=${sort}`, "More queues"), ` have ${what}.`)];
}

/** @param {Queue[]} queues */
function idleNotice(queues) {
  const names = queues
    .slice(0, NAMED_MAX)
    .flatMap(({ name }, index) => [index > 0 && ", ", link(routes.queue("queues", name), name)]);
  const rest = queues.length > NAMED_MAX && ` and ${count(queues.length - NAMED_MAX)} more`;
  return notice("plain", "Queues without workers and without ready jobs: ", names, rest, ".");
}

/** The broker counts the jobs of all queues for it. @param {AbortSignal} signal */
export async function queueProblems(signal) {
  const sorted = async (/** @type {string} */ sort) => {
    /** @type {Queues} */
    const found = await get("api/queues", { sort, limit: PAGE_MAX }, signal);
    // A mirror's copy has no such value. It hands out no job and takes no redrive, so no advice would help.
    return { ...found, queues: found.queues.filter((one) => one.has_workers !== null) };
  };
  const { total, queues } = await sorted("-oldest_ready_ms");
  const unserved = queues.filter(
    (one) => one.ready && ((one.oldest_ready_ms ?? 0) >= OLD_MS || (one.has_workers === false && !one.paused)),
  );
  /** @param {"failed" | "retrying" | "dead"} by @param {(queue: Queue) => unknown} hasTrouble */
  const worst = async (by, hasTrouble) =>
    (total > PAGE_MAX ? (await sorted(`-${by}`)).queues : queues)
      .filter(hasTrouble)
      .sort((a, b) => (b[by] ?? 0) - (a[by] ?? 0));
  const failing = await worst("failed", isFailing);
  const retrying = await worst("retrying", awaitsRetries);
  const dead = await worst("dead", (one) => one.dead);
  const idle = queues.filter((one) => one.has_workers === false && one.ready === 0 && !one.paused);
  return {
    total,
    areServed: unserved.length + failing.length + retrying.length === 0,
    notices: [
      ...firstOf(failing, failingProblem, "-failed", "failing tries"),
      ...firstOf(retrying, retryProblem, "-retrying", "jobs that wait for a retry"),
      ...firstOf(unserved, unservedProblem, "-oldest_ready_ms", "ready jobs that are old, or no workers"),
      ...firstOf(dead, deadProblem, "-dead", "dead letters"),
      ...(idle.length > 0 ? [idleNotice(idle)] : []),
    ],
  };
}
