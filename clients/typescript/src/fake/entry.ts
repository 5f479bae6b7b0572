// A job in the memory of a FakeClient.
import type { JobInfo, JobTry, Priority, When } from "../types.js";

/** A job that a FakeClient has got. */
export interface RecordedJob {
    queue: string;
    id: string;
    name: string;
    /** It has passed through JSON. */
    data: unknown;
    key: string | undefined;
    delayMs: number | undefined;
    uniqueId: string | undefined;
    priority: Priority;
    headers: Record<string, string>;
    ttlMs?: number;
    batch?: string;
    after?: string;
    when?: When;
}

/** A job as JSON in the request of an add. */
export interface SentJob extends Partial<
    Pick<RecordedJob, "id" | "key" | "priority" | "headers" | "batch" | "after" | "when">
> {
    value: string;
    token: string;
    delay?: string;
    ttl?: string;
    unique_id?: string;
    may_be_empty?: boolean;
    keeps_place?: boolean;
}

export interface Entry {
    job: RecordedJob;
    info: JobInfo;
}

export function isPending({ info }: Entry): boolean {
    return info.state === "ready" || info.state === "waiting";
}

export function ttlLeftMs({ job: { delayMs = 0, ttlMs = Infinity }, info }: Entry): number {
    return info.timestamp_ms + delayMs + ttlMs - Date.now();
}

export const UNTOUCHED = {
    partition: 0,
    state: "ready",
    outcome: null,
    why: null,
    age_ms: 0,
    due_ms: null,
    delivery_count: 0,
    last_error: null,
    worker: null,
    lock_ends_ms: null,
    started_ms: null,
    run_ms: null,
    history_incomplete: false,
    letter: null,
    progress: null,
    result: null,
    result_error: null,
    steps: null,
    parent: null,
} as const;

export function noteTry(info: JobInfo, outcome: JobTry["outcome"]): void {
    const started_ms = (info.started_ms ??= Date.now());
    const ended_ms = outcome === "running" ? null : Math.max(Date.now(), started_ms);
    info.run_ms = ended_ms === null ? null : ended_ms - started_ms;
    info.history = [{ attempt: 1, worker: null, started_ms, ended_ms, outcome, error: info.last_error }];
}
