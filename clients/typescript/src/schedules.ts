// The schedules of a queue. `topic` is the cluster's name for that queue.
import { checkDuration, checkOptions, checkText } from "./checks.js";
import { CONFLICT, KontikiError, NO_QUEUE, NOT_FOUND } from "./errors.js";
import { callUnless, type Caller, type Request } from "./transport.js";

export interface ScheduleOptions {
    /** The times, such as `"30 2 * * *"`. */
    cron?: string;
    /** The time zone of `cron`, such as `"Europe/Berlin"`. Default: UTC. */
    zone?: string;
    /** The time between two jobs, in place of `cron`. */
    everyMs?: number;
    /** Leaves a time out while the schedule's last job is not finished. */
    skipUnfinished?: boolean;
}

export async function putSchedule(
    caller: Caller,
    topic: string,
    id: string,
    value: string,
    options: ScheduleOptions,
): Promise<void> {
    const { cron, zone, everyMs, skipUnfinished } = checkOptions(options, [
        "cron",
        "zone",
        "everyMs",
        "skipUnfinished",
    ]);
    if ((cron === undefined) === (everyMs === undefined)) throw new TypeError("Give either cron or everyMs.");
    const every_ms = everyMs === undefined ? undefined : checkDuration("everyMs", everyMs);
    const body = { queue: topic, value, cron, zone, every_ms, skip_unfinished: skipUnfinished };
    await caller.call({ method: "PUT", path: pathOf(caller, id), body });
}

export async function deleteSchedule(caller: Caller, topic: string, id: string): Promise<void> {
    const request: Request = { method: "GET", path: pathOf(caller, id) };
    const schedule = await callUnless<{ queue: string }>(caller, request, NOT_FOUND);
    if (!schedule) return;
    if (schedule.queue !== topic) {
        const message = `The schedule '${id}' belongs to the queue '${schedule.queue}', not to '${topic}'.`;
        throw new KontikiError(message, { status: 409, code: CONFLICT });
    }
    await callUnless(caller, { ...request, method: "DELETE" }, NOT_FOUND, NO_QUEUE);
}

function pathOf({ prefix }: Caller, id: string): string {
    return `/api/schedules/${encodeURIComponent(prefix + checkText("The id of a schedule", id))}`;
}
