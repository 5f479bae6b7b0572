// The schedules of a queue. `topic` is the cluster's name for that queue.
import { checkDuration, checkOptions, checkText } from "./checks.js";
import { NO_QUEUE, NOT_FOUND } from "./errors.js";
import { parseExactly, parseObject } from "./json.js";
import { listed } from "./listing.js";
import { checkPriority } from "./new-job.js";
import { callUnless, type Caller } from "./transport.js";
import type { Priority } from "./types.js";

export interface ScheduleOptions {
    /** The times, such as `"30 2 * * *"`. */
    cron?: string;
    /** The time zone of `cron`, such as `"Europe/Berlin"`. Default: UTC. */
    zone?: string;
    /** The time between two jobs, in place of `cron`. */
    everyMs?: number;
    /** Leaves a time out while the schedule's last job is not finished. */
    skipUnfinished?: boolean;
    /** The key of its jobs. Default: the schedule's id, with the prefix. */
    key?: string;
    /** The priority of its jobs. Default: `"normal"`. */
    priority?: Priority;
}

/** `id` and `queue` lack the client's prefix. `name` and `data` are those of its jobs, if its `value` has them. */
export interface ScheduleInfo {
    id: string;
    queue: string;
    name: string | null;
    data?: unknown;
    value: string | null;
    cron: string | null;
    zone: string;
    every_ms: number | null;
    key: string | null;
    priority: Priority;
    skip_unfinished: boolean;
    paused: boolean;
    creator: string | null;
    created_ms: number;
    next_ms: number | null;
    last_ms: number | null;
    problem: string | null;
    advice: string | null;
}

/** A schedule as a broker shows it. */
export type ScheduleRow = Omit<ScheduleInfo, "id" | "name" | "data"> & { name: string };

export async function putSchedule(
    caller: Caller,
    topic: string,
    id: string,
    value: string,
    options: ScheduleOptions,
): Promise<void> {
    const { cron, zone, everyMs, skipUnfinished, key, priority } = checkOptions(options, [
        "cron",
        "zone",
        "everyMs",
        "skipUnfinished",
        "key",
        "priority",
    ]);
    if ((cron === undefined) === (everyMs === undefined)) throw new TypeError("Give either cron or everyMs.");
    const every_ms = everyMs === undefined ? undefined : checkDuration("everyMs", everyMs);
    if (key !== undefined) checkText("key", key);
    if (priority !== undefined) checkPriority(priority);
    const body = { queue: topic, value, cron, zone, every_ms, skip_unfinished: skipUnfinished, key, priority };
    await caller.call({ method: "PUT", path: pathOf(caller, id), body });
}

export async function deleteSchedule(caller: Caller, topic: string, id: string): Promise<void> {
    await callUnless(caller, { method: "DELETE", path: `${pathOf(caller, id)}?queue=${topic}` }, NOT_FOUND, NO_QUEUE);
}

/** Without a `topic`, it lists those of all queues with the client's prefix. */
export async function listSchedules(caller: Caller, topic?: string): Promise<ScheduleInfo[]> {
    const { prefix } = caller;
    const rows = await listed<ScheduleRow>(caller, "schedules", topic === undefined ? {} : { queue: topic });
    return rows
        .filter(({ queue }) => queue.startsWith(prefix))
        .map((row) => ({
            ...row,
            id: row.name.slice(prefix.length),
            queue: row.queue.slice(prefix.length),
            ...jobIn(row.value),
        }));
}

/** A command may have given the schedule any value, and a user who may not read the queue gets none. */
function jobIn(value: string | null): Pick<ScheduleInfo, "name" | "data"> {
    const { name, data } = parseObject(value ?? "", parseExactly) ?? {};
    return typeof name === "string" ? { name, data } : { name: null };
}

function pathOf({ prefix }: Caller, id: string): string {
    return `/api/schedules/${encodeURIComponent(prefix + checkText("The id of a schedule", id))}`;
}
