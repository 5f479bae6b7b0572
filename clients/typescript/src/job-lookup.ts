// Reads and lists jobs, and waits for the end of one.
import { checkMs, checkOptions, checkText } from "./checks.js";
import { atDeadline, jittered, nowMs, sleep } from "./clock.js";
import { JobFailed, KontikiError, NOT_FOUND, Unavailable, WaitTimeout } from "./errors.js";
import { decode, decodeResult, parseExactly, parseObject } from "./json.js";
import { LATE_LETTERS } from "./letters.js";
import { STDERR } from "./logger.js";
import { decodedSteps } from "./steps/shown.js";
import type { Caller, Request } from "./transport.js";
import type { JobInfo, Place } from "./types.js";
import type { Watcher } from "./watcher.js";

const PAGE_JOBS = 200;
const POLL_MS_MIN = 20;
const POLL_MS_MAX = 1000;
/** A wait that lasts so long looks its job up once, because another job may have its place. */
const CHECK_MS = 10_000;

export const FILTERS = ["key", "error", "batch", "after", "why"] as const;

export interface JobFilter {
    /** It serves the states `waiting`, `retrying` and `unfinished`. */
    key?: string;
    /** The whole last error. It serves the states `waiting` and `retrying`. */
    error?: string;
    /** Lists the members of this batch. */
    batch?: string;
    /** Lists the followers of this batch. */
    after?: string;
    /** Lists the jobs that wait for this reason. It serves the state `waiting`. */
    why?: "batch" | "sleep" | "signal" | "children";
    /** Reads each cut job by a further request, so that it has its `data` too. */
    whole?: boolean;
}

export interface WaitOptions {
    /** Default: 60,000. */
    timeoutMs?: number;
    /** Its abort rejects the wait with the signal's reason. The job stays in its queue. */
    signal?: AbortSignal;
}

/** Shared by the queues of a client. While the application shuts down, no wait goes beyond this time. */
export interface WaitLimit {
    endsAt: number;
}

interface Wait {
    queue: string;
    place?: Place;
}

/** The open waits of this process. */
const waits = new Set<Wait>();

export function isAwaited(queue: string, { partition, offset }: Place): boolean {
    return [...waits].some(
        (one) => one.queue === queue && one.place?.partition === partition && one.place.offset === offset,
    );
}

export function isPlace(job: Place | string): job is Place {
    return Number.isInteger((job as Place)?.offset);
}

export function cancellationOf(topic: string, job: Place | string): Request {
    const body =
        typeof job === "string" ? { ids: [job] } : { jobs: [{ partition: job.partition, offset: job.offset }] };
    return { method: "POST", path: `/api/queues/${topic}/jobs/cancel`, body };
}

export function lookupOf(queue: string, job: Place | string): Request {
    const query =
        typeof job === "string"
            ? `id=${encodeURIComponent(checkText("The id of a job", job))}`
            : `partition=${job.partition}&offset=${job.offset}`;
    return { method: "GET", path: `/api/queues/${queue}/job?${query}` };
}

export function decoded(job: JobInfo): JobInfo {
    const value = job.name ? parseObject(job.value ?? "", parseExactly) : undefined;
    const values = { progress: decode(job.progress), result: decode(job.result), steps: decodedSteps(job.steps) };
    return { ...job, ...(value && { data: value.data }), ...values };
}

export async function* pagesOf(
    caller: Caller,
    topic: string,
    state: string,
    filter: JobFilter,
): AsyncGenerator<JobInfo[]> {
    let path = `/api/queues/${topic}/jobs?limit=${PAGE_JOBS}${parameter("state", state)}`;
    for (const name of FILTERS) if (filter[name] !== undefined) path += parameter(name, filter[name]);
    for (let cursor = ""; ;) {
        const request: Request = { method: "GET", path: path + cursor, isSearch: true };
        const page = await caller.call<{ jobs: JobInfo[]; cursor: string | null; is_complete?: false }>(request);
        if (page.is_complete === false) {
            STDERR.warn(`The list of the queue "${topic}" may be incomplete. ${LATE_LETTERS}`);
        }
        yield page.jobs;
        if (!page.cursor) return;
        cursor = parameter("cursor", page.cursor);
    }
}

type Wanted = (Place & { id?: string | null; isRepeat?: boolean }) | string;
type Patience = { timeoutMs: number; signal?: AbortSignal; limit: WaitLimit; watcher?: Watcher };

export function awaitResult(caller: Caller, queue: string, wanted: Wanted, patience: Patience): Promise<unknown> {
    const wait = { queue };
    waits.add(wait);
    return follow(caller, wait, wanted, patience).finally(() => waits.delete(wait));
}

async function follow(caller: Caller, wait: Wait, wanted: Wanted, patience: Patience): Promise<unknown> {
    const { timeoutMs, signal, limit } = patience;
    const { queue } = wait;
    const beganAt = nowMs();
    const label = typeof wanted === "string" ? `'${wanted}'` : `${wanted.partition}-${wanted.offset}`;
    const subject = `The job ${label} of the queue '${queue}'`;
    for (let checkMs = CHECK_MS; ; checkMs = Infinity) {
        wait.place = typeof wanted === "string" ? undefined : wanted;
        const watchesUntil = beganAt + Math.min(timeoutMs, checkMs);
        const ended = wait.place && (await watch(caller.prefix + queue, wait.place, watchesUntil, patience));
        const needsPause = wait.place && nowMs() < watchesUntil;
        const deadline = Math.min(beganAt + timeoutMs, limit.endsAt);
        const when = (word: string) =>
            deadline === limit.endsAt ? "at the application's shutdown" : `${word} ${timeoutMs} ms`;
        const patienceMs = Math.min(Math.max(deadline - nowMs(), POLL_MS_MAX), caller.timeoutMs);
        const isLastCall = deadline - nowMs() <= patienceMs;
        const request = { ...lookupOf(caller.prefix + queue, wanted), signal, isPoll: true };
        const job: JobInfo =
            ended ??
            (await unlessAborted(signal, () => caller.call<JobInfo>(request, patienceMs)).catch((cause: unknown) => {
                if (!(cause instanceof Unavailable && isLastCall)) throw cause;
                throw new WaitTimeout(`${subject} was not seen to end ${when("within")}. ${cause.message}`, { cause });
            }));
        // The job that a repeat names may have another id beside its unique one.
        if (typeof wanted !== "string" && !wanted.isRepeat && wanted.id && job.id && job.id !== wanted.id) {
            throw new KontikiError(`${subject} is gone. Another job has its place, as in a recreated queue.`, {
                status: 404,
                code: NOT_FOUND,
            });
        }
        if (isAccepted(job, subject)) {
            if (!job.result_error) return decodeResult(`${subject} is accepted, but its result`, job.result);
            throw new KontikiError(`${subject} is accepted, but has no result: ${job.result_error}`);
        }
        // A later job may get the same id, so the wait stays with this place.
        wanted = { partition: job.partition, offset: job.offset, id: job.id };
        wait.place = wanted;
        const leftMs = deadline - nowMs();
        if (leftMs <= 0) throw new WaitTimeout(`${subject} is still ${job.state} ${when("after")}.`);
        if (!needsPause) continue;
        const pauseMs = jittered(Math.min((nowMs() - beganAt) / 4, POLL_MS_MAX), 0.75, 1);
        await unlessAborted(signal, () => sleep(Math.min(Math.max(pauseMs, POLL_MS_MIN), leftMs)));
    }
}

/** Gives the job once a broker reports its end. Gives nothing if the job must be looked up, as at the time `until`. */
async function watch(
    topic: string,
    place: Place,
    until: number,
    { signal, limit, watcher }: Patience,
): Promise<JobInfo | undefined> {
    let forget: (() => void) | undefined;
    let cancelTimer: (() => void) | undefined;
    const listen = (resolve: (job: JobInfo | undefined) => void) => {
        forget = watcher?.listen(topic, place, resolve);
        // A shutdown may lower the limit at any time.
        const checkTime = () => {
            const deadline = Math.min(until, limit.endsAt);
            if (!forget || nowMs() >= deadline) resolve(undefined);
            else cancelTimer = atDeadline(Math.min(deadline, nowMs() + POLL_MS_MAX), checkTime);
        };
        checkTime();
    };
    try {
        return await unlessAborted(signal, () => new Promise(listen));
    } finally {
        forget?.();
        cancelTimer?.();
    }
}

/** Rejects with the signal's reason at once, without waiting for the step. */
async function unlessAborted<Value>(signal: AbortSignal | undefined, step: () => Promise<Value>): Promise<Value> {
    if (!signal) return step();
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
        const abort = () => reject(signal.reason as Error);
        signal.addEventListener("abort", abort);
        step()
            .finally(() => signal.removeEventListener("abort", abort))
            .then(resolve, reject);
    });
}

/** Returns false for a job that has not ended. Throws for every end but the acceptance. */
function isAccepted(job: JobInfo, subject: string): boolean {
    const outcome = job.state === "dead" ? "dead" : job.outcome;
    if (outcome === null && job.state === "finished") {
        throw new KontikiError(`${subject} has ended, and the queue has forgotten how.`, {
            status: 404,
            code: NOT_FOUND,
        });
    }
    if (outcome !== null && outcome !== "accepted") {
        const reason = job.last_error;
        throw new JobFailed(`${subject} is ${outcome}${reason ? `: ${reason}` : "."}`, outcome, reason);
    }
    return outcome === "accepted";
}

function parameter(name: string, value: string): string {
    return `&${name}=${encodeURIComponent(checkText(name, value))}`;
}

export function checkWaitArguments(job: Place | string, options: WaitOptions): WaitOptions & { timeoutMs: number } {
    if (typeof job !== "string" && (job?.partition === undefined || job.offset === undefined)) {
        throw new TypeError("wait() takes the awaited result of add(), an id, or an object with partition and offset.");
    }
    const { timeoutMs = 60_000, signal } = checkOptions(options, ["timeoutMs", "signal"]);
    checkMs("timeoutMs", timeoutMs);
    if (signal !== undefined && !signal?.throwIfAborted) throw new TypeError("signal must be an AbortSignal.");
    return { timeoutMs, signal };
}
