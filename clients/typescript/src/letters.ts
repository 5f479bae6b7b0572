// Dead letters.
import { checkBatchName } from "./batch-fields.js";
import { checkFlag, checkOptions, checkText, inSnakeCase, type InBothCases } from "./checks.js";
import { Unavailable } from "./errors.js";
import { STDERR } from "./logger.js";
import type { Caller, Request } from "./transport.js";
import type { JobInfo } from "./types.js";

export type Action = "redrive" | "drop";

export const LATE_LETTERS = "Some dead letters have not arrived yet. See `kontiki cluster health`, and try again.";

const EXPIRED = " A redrive with { withExpired: true } runs the expired jobs too.";

export interface Handled {
    count: number;
    is_complete: boolean;
    rest?: unknown;
    expired?: number;
    warning?: string;
}

/** A letter must match each given field. */
export interface LetterFilter {
    /** The whole reason. */
    reason?: string;
    /** A part of the reason. */
    error_contains?: string;
    /** The job's name. */
    name?: string;
    /** Chooses the members of this batch. */
    batch?: string;
    /** Chooses the followers of this batch. */
    after?: string;
}

export interface RedriveOptions {
    /** Also runs the jobs whose `ttlMs` is over. */
    with_expired?: boolean;
    /** Drops the steps of the jobs. Otherwise a job continues at its failed step. */
    from_start?: boolean;
}

export function checkRedriveOptions(options: InBothCases<RedriveOptions>): RedriveOptions {
    return checkLetterFilter(checkOptions(options, ["withExpired", "with_expired", "fromStart", "from_start"]));
}

export function checkLetterFilter(filter: InBothCases<LetterFilter & RedriveOptions>): LetterFilter & RedriveOptions {
    const given = inSnakeCase<LetterFilter & RedriveOptions>(filter, "options");
    const { reason, error_contains, name, batch, after, with_expired, from_start } = checkOptions(given, [
        "reason",
        "error_contains",
        "name",
        "batch",
        "after",
        "with_expired",
        "from_start",
    ]);
    if (error_contains !== undefined) checkText("error_contains", error_contains);
    if (name !== undefined) checkText("name", name);
    if (reason !== undefined) checkText("reason", reason);
    if (batch !== undefined) checkBatchName("batch", batch);
    if (after !== undefined) checkBatchName("after", after);
    if (with_expired !== undefined) checkFlag("withExpired", with_expired);
    if (from_start !== undefined) checkFlag("fromStart", from_start);
    return { reason, error_contains, name, batch, after, with_expired, from_start };
}

/** The cluster's name for the rule `dead_letters`. A broker wants `dlq.` at its start. */
export function letterTopic(prefix: string, name: string): string {
    return name.replace(/^(dlq\.)?/, (start) => start + prefix);
}

/** Gives the number of the chosen letters in the topic. The choice's own `topic` is their origin. */
export async function moveLetters(
    caller: Caller,
    topic: string,
    action: Action,
    choice: LetterFilter & RedriveOptions & { topic: string; ranges?: unknown },
): Promise<number> {
    const path = `/api/topics/${topic}/dead-letters/${action}`;
    for (let count = 0, body = choice; ;) {
        const request: Request = { method: "POST", path, body, isSentOnce: true };
        const done = await caller.call<Handled>(request);
        count += done.count;
        if (done.warning) STDERR.warn(done.warning + (done.expired ? EXPIRED : ""));
        if (done.is_complete) return count;
        body = { ...choice, ranges: done.rest };
    }
}

/** Gives `false` if the job is not dead, or if its letter stays. */
export async function moveLetterOf(
    caller: Caller,
    queue: string,
    action: Action,
    job: JobInfo | null,
    options: RedriveOptions,
): Promise<boolean> {
    if (job?.is_complete === false) {
        throw new Unavailable(`Cannot ${action} the job. ${LATE_LETTERS}`, { mayHaveEffect: false });
    }
    if (job?.state !== "dead" || !job.letter) return false;
    const { topic, partition, offset } = job.letter;
    const ranges = [{ partition, first: offset, last: offset }];
    return (await moveLetters(caller, topic, action, { ...options, topic: queue, ranges })) > 0;
}
