// Arguments and answers of `Queue`, with the field names of the HTTP API.
import type { ParentInfo, SavedStep, StepInfo } from "./steps/types.js";

/** The place of a job in its queue. Unlike an id, it never names another job. */
export interface Place {
    partition: number;
    offset: number;
}

/** The broker gives these headers a meaning. */
export const RESERVED_HEADER = /^(x-opt-|__|kafka_|ttl$)/;

export const PRIORITIES = ["highest", "high", "normal", "low", "lowest"] as const;
export type Priority = (typeof PRIORITIES)[number];

export const WHENS = ["accepted", "failed", "ended"] as const;
/** The outcome of a batch after which its follower runs. */
export type When = (typeof WHENS)[number];

/** The rules of a queue. `null` means unlimited, for ever, off, or no dead letters. */
export interface QueueRules {
    /** The tries before a job becomes a dead letter. */
    tries?: number | null;
    /** The first wait between two tries. */
    backoff_ms?: number;
    /** The last wait between two tries. */
    backoff_max_ms?: number;
    /** The jobs of a worker that has died come again after this time. */
    lock_ms?: number;
    /** How long a job stays after its end. */
    keep_ms?: number | null;
    /** The topic or queue for dead letters. */
    dead_letters?: string | null;
    /** A job waits for all earlier jobs of its key. */
    ordered?: boolean;
    /** A job is dropped if its unique id came within this time. */
    unique_ms?: number;
    /** A job is dropped until the job before it with its unique id has finished, or has started. */
    unique_until?: "finished" | "started" | null;
    /** Deliveries to all workers, such as `"100/s"`. */
    rate?: string | null;
    /** The jobs that all workers hold at once. */
    concurrency?: number | null;
    key_rate?: string | null;
    key_concurrency?: number | null;
    /** The keys with ready jobs take turns. */
    fair?: boolean;
    /** How long a job's result stays after its end. With 0, results are dropped. `null` keeps values for a day. */
    results_ms?: number | null;
    /** Jobs of a higher `priority` go first. The first such job turns it on, unless it is `false`. */
    priorities?: boolean;
    /** Jobs may be members and followers of batches, as in `addFlow`. The first one turns it on, unless it is `false`. */
    batches?: boolean;
    partitions?: number;
}

/** The rules and the counts of a queue. A count is `null` if a leader is missing, or if the user lacks a right. */
export interface QueueInfo extends Required<QueueRules> {
    name: string;
    paused: boolean;
    /** Nobody has chosen these rules. The first job that needs one turns it on. */
    unset: string[];
    ready: number | null;
    locked: number | null;
    waiting: number | null;
    delayed: number | null;
    /** These jobs wait for a batch. They are a part of `waiting`. */
    followers: number | null;
    dead: number | null;
    written: number | null;
    oldest_ready_ms: number | null;
    has_workers: boolean | null;
    limited_by: "rate" | "concurrency" | null;
    blocking_key: { key: string; partition: number; jobs: number } | null;
}

/** Bytes that are not UTF-8 are in the field that ends with `_base64`. */
export interface Message extends Place {
    topic: string;
    timestamp_ms: number;
    key?: string | null;
    key_base64?: string;
    value?: string | null;
    value_base64?: string;
    headers: { name: string; value?: string | null; value_base64?: string }[];
}

export interface TakenMessage extends Message {
    delivery_count: number;
    receipt: string;
    is_last_try?: boolean;
    /** Only a last try that follows another try has it. */
    is_suspect?: boolean;
    priority?: Priority;
    batch?: string;
    after?: string;
    when?: When | null;
    has_steps?: boolean;
    /** @internal It is missing if the steps are too large for the take. */
    steps?: SavedStep[];
}

/** One try of a job. */
export interface JobTry {
    attempt: number;
    worker: string | null;
    started_ms: number | null;
    ended_ms: number | null;
    outcome: "running" | "accepted" | "failed" | "rejected" | "lost" | "snoozed" | "returned" | "cancelled";
    /** It also has the reason of a snooze. */
    error: string | null;
}

/** A job as the broker shows it. */
export interface JobInfo extends Message {
    id: string | null;
    state: "ready" | "locked" | "waiting" | "dead" | "finished";
    outcome: "accepted" | "cancelled" | "dropped" | "redriven-or-dropped" | null;
    why: "delay" | "backoff" | "key" | "key-limit" | "transaction" | "batch" | "sleep" | "signal" | "children" | null;
    age_ms: number;
    due_ms: number | null;
    delivery_count: number | null;
    last_error: string | null;
    worker: string | null;
    lock_ends_ms: number | null;
    /** The start of the running or last try. */
    started_ms: number | null;
    /** The run time of the last try, once it has ended. */
    run_ms: number | null;
    /** The last ten tries, oldest first. Lists have `null`. */
    history: JobTry[] | null;
    /** Some of those tries are no longer known. */
    history_incomplete: boolean | null;
    name: string | null;
    /** A job without a name lacks it, and so does a job of a list whose value is cut. */
    data?: unknown;
    is_cut?: boolean;
    /** `null` in a queue without priorities. */
    priority: Priority | null;
    /** The job is a member of this batch. */
    batch: string | null;
    /** The job follows this batch. */
    after: string | null;
    when: When | null;
    /** The newest value of `job.progress` in the running try. */
    progress: unknown;
    /** The value that the handler has returned. Lists lack it. */
    result: unknown;
    /** Says why an accepted job has no result. */
    result_error: string | null;
    /** The time of the acceptance, if the queue has stored a result. */
    ended_ms?: number | null;
    letter: (Place & { topic: string }) | null;
    /** Those of an unfinished or dead job. Lists have `null`. */
    steps: StepInfo[] | null;
    parent: ParentInfo | null;
    /** The letter of this dead job has not arrived yet. */
    is_complete?: false;
}
