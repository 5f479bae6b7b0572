// The application's code around each add, run and step.
import { IS_ON_FAILURE, ON_FAILURE, ON_FAILURE_BYTES_MAX } from "./batch-fields.js";
import type { Job } from "./job.js";
import { headersIn, naming, packJob, type Added, type GivenJob, type PackedJob } from "./new-job.js";

/** A job on its way into a queue. A hook may change its headers. */
export interface OutgoingJob {
    readonly name: string;
    readonly data: unknown;
    headers: Record<string, string>;
}

/**
 * Serves logs, metrics and error trackers. Each method must call `next`, or throw. An error of a hook counts as an error
 * of the add or of the handler. Otherwise the outcome of `next` counts, whatever the hook returns.
 */
export interface Hook {
    /** Runs once for each call of `add`, `addMany` or `addFlow`, and for the children that a job adds to one queue. */
    aroundAdd?(queue: string, jobs: readonly OutgoingJob[], next: () => Promise<Added[]>): unknown;
    /** Runs once for each try. `next` rejects with the handler's error, also with `Retry`, `Snooze` or `Suspended`. */
    aroundRun?(job: Job, next: () => Promise<unknown>): unknown;
    /** Runs around the function of a step. A step that an earlier delivery has saved does not pass it. */
    aroundStep?(job: Job, name: string, next: () => Promise<unknown>): unknown;
}

export function checkHooks(hooks: readonly Hook[]): Hook[] {
    const isHook = (hook?: Hook) => {
        const kinds = [typeof hook?.aroundAdd, typeof hook?.aroundRun, typeof hook?.aroundStep].filter(
            (kind) => kind !== "undefined",
        );
        return kinds.length > 0 && kinds.every((kind) => kind === "function");
    };
    if (typeof hooks?.every === "function" && hooks.every(isHook)) return [...hooks];
    throw new TypeError("hooks must be a list of objects with the method aroundAdd, aroundRun or aroundStep.");
}

/** Packs all jobs inside the hooks, so `send` gets none unless each has passed its checks. */
export async function addWithHooks(
    hooks: readonly Hook[],
    queue: string,
    jobs: GivenJob[],
    send: (packed: PackedJob[]) => Promise<Added[]>,
): Promise<Added[]> {
    if (jobs.length === 0) return [];
    const shown = jobs.map((job) => ({
        name: job.name,
        data: job.data,
        headers: naming(job, () => headersIn(job.options)),
    }));
    const pack = (job: GivenJob, index: number) =>
        naming(job, () => packJob(job.name, job.data, { ...job.options, headers: shown[index]!.headers }));
    const packAll = () => {
        const last = jobs.length - 1;
        if (!jobs[last]!.options.headers?.[IS_ON_FAILURE]) return jobs.map(pack);
        const onFailure = checkOnFailure(pack(jobs[last]!, last));
        const members = jobs.slice(0, last).map((job, index) => {
            if (job.options.batch === onFailure.after) shown[index]!.headers[ON_FAILURE] = onFailure.json;
            return pack(job, index);
        });
        return [...members, onFailure];
    };
    return around(
        hooks,
        (hook, next) => hook.aroundAdd?.(queue, shown, next),
        () => send(packAll()),
    );
}

function checkOnFailure(job: PackedJob): PackedJob {
    const bytes = Buffer.byteLength(job.json);
    if (bytes <= ON_FAILURE_BYTES_MAX) return job;
    throw new RangeError(
        `onFailure has ${bytes} bytes of JSON, and may have ${ON_FAILURE_BYTES_MAX}. Give it the id of its data instead.`,
    );
}

/** The first hook is the outermost. */
export async function around<Result>(
    [hook, ...others]: readonly Hook[],
    call: (hook: Hook, next: () => Promise<Result>) => unknown,
    work: () => Result | Promise<Result>,
): Promise<Result> {
    if (!hook) return work();
    let outcome: Promise<Result> | undefined;
    try {
        await call(hook, () => (outcome ??= around(others, call, work)));
    } catch (error) {
        await Promise.allSettled([outcome]); // a verdict must not overtake its handler
        throw error;
    }
    if (!outcome) throw new TypeError("A hook has returned without calling next().");
    return outcome;
}
