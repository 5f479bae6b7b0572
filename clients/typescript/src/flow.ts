// Turns the steps of a flow into members and followers.
import { randomBytes } from "node:crypto";
import { inspect } from "node:util";

import {
    AFTER_EMPTY_STEP,
    BATCH_NAME_BYTES_MAX,
    BEGINS_FLOW,
    checkBatchName,
    IS_ON_FAILURE,
    type BatchFields,
} from "./batch-fields.js";
import { checkOptions } from "./checks.js";
import type { Untyped } from "./job-types.js";
import { headersIn, naming, packJob, type Added, type GivenJob, type NewJobOf } from "./new-job.js";

/** A job with a known token would be dropped, and its follower would start too soon. */
const SET_BY_FLOW = ["batch", "after", "when", "token"] as const;

/** A job as in `addMany`. The flow sets its `batch`, `after`, `when` and `token`. */
export type FlowJob<Jobs = Untyped> = NewJobOf<Jobs> & { [Option in (typeof SET_BY_FLOW)[number]]?: never };

/** One job, or jobs that may run at the same time. */
export type FlowStep<Jobs = Untyped> = FlowJob<Jobs> | readonly FlowJob<Jobs>[];

export interface FlowOptions<Jobs = Untyped> {
    /** This job runs after each failure of the flow, also after a redrive. See `Job.failure`. */
    onFailure?: FlowJob<Jobs>;
    /**
     * The steps that have jobs are the batches `NAME/1`, `NAME/2` and so on. While a flow of this name is unfinished, the
     * queue refuses another, unless all its jobs repeat unique ids. Default: a random text.
     */
    name?: string;
}

/** A flow that the queue has on disk. */
export interface Flow {
    name: string;
    /** The batch of each step that has jobs. */
    batches: string[];
    /** The jobs of all steps, in their order. */
    jobs: Added[];
    onFailure: Added | null;
}

/** @internal The job of `onFailure` comes last. A flow without a job in its steps has no jobs at all. */
export function planFlow(
    steps: readonly FlowStep[],
    options: FlowOptions,
): { name: string; batches: string[]; jobs: GivenJob[] } {
    if (!isList(steps)) throw new TypeError("addFlow() takes a list of steps. A step is a job, or a list of jobs.");
    const { onFailure, name = randomBytes(16).toString("hex") } = checkOptions(options, ["onFailure", "name"]);
    const count = steps.filter((step) => !isEmpty(step)).length;
    checkBatchName("The name of this flow", name, BATCH_NAME_BYTES_MAX - `/${count}`.length);
    const batches: string[] = [];
    const jobs: GivenJob[] = [];
    for (const [index, step] of steps.entries()) {
        const first = jobs.length;
        const fields = { batch: `${name}/${batches.length + 1}`, after: batches.at(-1) };
        if (isList(step)) {
            if (step.length === 0) continue;
            for (const [at, job] of step.entries()) {
                jobs.push(placed(job, `Job ${at + 1} of step ${index + 1}`, fields));
            }
        } else {
            jobs.push(placed(step, `Step ${index + 1}`, fields));
        }
        if (first > 0 && isEmpty(steps[index - 1])) {
            for (const job of jobs.slice(first)) mark(job, AFTER_EMPTY_STEP, "true");
        }
        batches.push(fields.batch);
    }
    if (jobs[0] && options.name !== undefined) mark(jobs[0], BEGINS_FLOW, name);
    if (onFailure !== undefined) {
        const job = placed(onFailure, "onFailure", { after: batches.at(-1) ?? name, when: "failed" });
        mark(job, IS_ON_FAILURE, "true");
        if (jobs.length > 0) jobs.push(job);
        else naming(job, () => packJob(job.name, job.data, job.options));
    }
    checkUniqueIds(jobs);
    return { name, batches, jobs };
}

function isList(value: unknown): value is readonly unknown[] {
    return Array.isArray(value);
}

function isEmpty(step: unknown): boolean {
    return isList(step) && step.length === 0;
}

function mark(job: GivenJob, header: string, value: string): void {
    job.options.headers = { ...naming(job, () => headersIn(job.options)), [header]: value };
}

function placed(job: FlowJob, place: string, fields: BatchFields): GivenJob {
    if (typeof job !== "object" || job === null || Symbol.iterator in job || job instanceof Promise) {
        throw new TypeError(`${place} must be a job such as { name: "send" }, not ${inspect(job, { depth: 0 })}.`);
    }
    const own = SET_BY_FLOW.find((option) => job[option] !== undefined);
    if (own) throw new TypeError(`${place} has ${own}, but a flow sets ${own} itself. Remove it, or use addMany.`);
    const { name, data, ...options } = job;
    return { name, data, options: Object.assign(options, fields), place };
}

/** A broker refuses this too, but by then it may have stored the first part of a large flow. */
function checkUniqueIds(jobs: GivenJob[]): void {
    const firstWithId = new Map<string, GivenJob>();
    for (const job of jobs) {
        const { uniqueId, batch } = job.options;
        if (uniqueId === undefined) continue;
        const first = firstWithId.get(uniqueId) ?? job;
        if (first.options.batch !== batch) {
            throw new RangeError(
                `${job.place} repeats the uniqueId ${inspect(uniqueId)} of another step (${first.place}).`,
            );
        }
        firstWithId.set(uniqueId, first);
    }
}
