// A job in the memory of a FakeClient.
import type { JobInfo, Priority, When } from "../types.js";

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
