// Fetches one page of a list of jobs, in a bounded number of requests.
import { ApiError, get, queuePath } from "./api.js";
import { filterQuery } from "./job-filter.js";

/** @import {Job, Jobs} from "#api" */
/**
 * Where a page begins. `lane` counts the states of the list, and `searched` the jobs that earlier pages have looked at.
 * @typedef {{lane: number, cursor: string | null, searched: number}} Place
 * @typedef {{jobs: Job[], searched: number, next: Place | null, refusal?: string}} JobPage
 */

const ROWS = 20;
const REQUESTS_MAX = 10; // the broker may answer with fewer jobs than it has
const ALL_STATES = ["unfinished", "dead", "finished"];

/**
 * @param {string} queue @param {import("./job-filter.js").Filter} filter @param {Place | undefined} from
 * @param {AbortSignal} signal @returns {Promise<JobPage>}
 */
export async function fetchPage(queue, filter, from, signal) {
  const sort = filter.sort || (filter.state === "ready" ? "priority" : undefined);
  const states = filter.state === "any" ? ALL_STATES : [filter.state];
  let { lane = 0, cursor = null, searched = 0 } = from ?? {};
  /** @type {Job[]} */
  const jobs = [];
  let refusal;
  for (let request = 0; request < REQUESTS_MAX && lane < states.length && jobs.length < ROWS; request++) {
    const query = filterQuery({ ...filter, sort, state: states[lane], limit: ROWS - jobs.length, cursor });
    /** @type {Jobs} */
    const answer = await get(queuePath(queue, `/jobs?${query}`), {}, signal).catch((error) => {
      // Dead jobs need a right of their own.
      if (lane === 0 || !(error instanceof ApiError) || error.status !== 403) throw error;
      refusal = error.message;
      return { jobs: [], cursor: null };
    });
    jobs.push(...answer.jobs);
    searched += answer.searched ?? 0;
    cursor = answer.cursor;
    if (cursor === null) lane++;
  }
  return { jobs, searched, refusal, next: lane < states.length ? { lane, cursor, searched } : null };
}
