import type { Adder } from "./adder.js";
import { checkDuration, checkMs, checkOptions, checkQueueName, checkText } from "./checks.js";
import { jittered, nowMs, sleep } from "./clock.js";
import {
    CONFLICT,
    JobFailed,
    KontikiError,
    NO_QUEUE,
    NOT_FOUND,
    TOPIC_EXISTS,
    Unavailable,
    WaitTimeout,
} from "./errors.js";
import { STDERR } from "./logger.js";
import { jobValue, packJob, type Added, type AddOptions, type NewJob } from "./new-job.js";
import { changedRules } from "./rules.js";
import type { Request, Transport } from "./transport.js";
import type { JobInfo, Place, QueueInfo, QueueRules } from "./types.js";

const POLL_MS_FIRST = 50;
const POLL_MS_MAX = 1000;

export interface WaitOptions {
    /** Default: 60,000. */
    timeoutMs?: number;
}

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

/** A queue, from `Client.queue`. Every call can fail with a `KontikiError`, with status 404 if the queue is missing. */
export class Queue {
    readonly name: string;
    readonly #transport: Transport;
    readonly #adder: Adder;
    readonly #path: string;

    /** @internal */
    constructor(transport: Transport, adder: Adder, name: string) {
        this.name = checkQueueName(name);
        this.#transport = transport;
        this.#adder = adder;
        this.#path = `/api/queues/${name}`;
    }

    /**
     * Stores a job, and resolves once it is on disk. The queue gets one job, also if an answer is lost.
     *
     * @param name Chooses the handler.
     * @param data Any value that JSON can hold.
     * @throws {Unavailable} With `mayHaveEffect`, the job may be stored or not.
     */
    async add<Data = unknown>(name: string, data?: Data, options: AddOptions = {}): Promise<Added> {
        const added = await this.#adder.add(this.name, [packJob(name, data, options)]);
        return added[0]!;
    }

    /** Stores any number of jobs in their order, in requests of up to 1,000. An error says how many are stored. */
    async addMany<Data = unknown>(jobs: Iterable<NewJob<Data>>): Promise<Added[]> {
        const packed = [...jobs].map(({ name, data, ...options }) => packJob(name, data, options));
        return this.#adder.addMany(this.name, packed);
    }

    /** Creates the queue, or alters only the given rules. Many processes may call it at once. */
    async ensure(rules: QueueRules & { replication_factor?: number } = {}): Promise<void> {
        if (typeof rules !== "object") throw new TypeError("Give the rules as an object, such as { tries: 7 }.");
        for (const [rule, value] of Object.entries(rules)) {
            // JSON would turn it into null, which lifts the limit.
            if (Number.isNaN(value)) throw new RangeError(`${rule} must be a number, not NaN.`);
        }
        let found = await this.#callUnless<QueueInfo>({ method: "GET", path: this.#path }, NO_QUEUE);
        if (!found) {
            const body = { ...rules, name: this.name };
            if (await this.#callUnless({ method: "POST", path: "/api/queues", body }, TOPIC_EXISTS)) return;
            found = await this.describe();
        }
        const body = changedRules(rules, found);
        const changed = Object.keys(body).join();
        try {
            if (changed) await this.#transport.call({ method: "PATCH", path: this.#path, body });
        } catch (error) {
            const isHidden = changed === "keep_ms" && !("keep_ms" in found);
            if (!(isHidden && error instanceof KontikiError && error.status === 403)) throw error;
            STDERR.warn(
                `keep_ms of the queue '${this.name}' stays as it is, because this user may neither read nor alter it. ` +
                    "To have it checked, allow describe-configs on the topic.",
            );
        }
    }

    /** Gives the queue's rules, and the counts of its jobs. */
    async describe(): Promise<QueueInfo> {
        return this.#transport.call({ method: "GET", path: this.#path });
    }

    /** Hands out no more jobs, to any worker. Running jobs go on, and new jobs are stored. */
    async pause(): Promise<void> {
        await this.#transport.call({ method: "POST", path: `${this.#path}/pause` });
    }

    /** Ends a pause. */
    async resume(): Promise<void> {
        await this.#transport.call({ method: "POST", path: `${this.#path}/resume` });
    }

    /** Gives the newest job with this id, or `null`. A finished job is known for the queue's `keep_ms`. */
    async get(id: string): Promise<JobInfo | null> {
        checkText("The id of a job", id);
        return this.#callUnless(this.#show(`id=${encodeURIComponent(id)}`), NOT_FOUND);
    }

    /**
     * Ends the jobs with this id, and gives `false` if all are unknown or over. It needs the right `delete`.
     * The handler of a running job is aborted at the next renewal of its lock.
     */
    async cancel(id: string): Promise<boolean> {
        checkText("The id of a job", id);
        const request: Request = {
            method: "POST",
            path: `${this.#path}/jobs/cancel`,
            body: { ids: [id] },
            since: "0.3.0",
        };
        return (await this.#callUnless(request, NOT_FOUND, CONFLICT)) !== null;
    }

    /**
     * Resolves when a worker has accepted the job.
     *
     * @throws {JobFailed} The job has ended in another way.
     * @throws {WaitTimeout} The job has not ended in time.
     * @throws {KontikiError} With status 404 if the queue has forgotten the job.
     */
    async wait(added: Place, options: WaitOptions = {}): Promise<void> {
        if (added?.partition === undefined || added.offset === undefined) {
            throw new TypeError("wait() takes the awaited result of add(), or an object with partition and offset.");
        }
        const { timeoutMs = 60_000 } = checkOptions(options, ["timeoutMs"]);
        const deadline = nowMs() + checkMs("timeoutMs", timeoutMs);
        const request = this.#show(`partition=${added.partition}&offset=${added.offset}`);
        const subject = `The job ${added.partition}-${added.offset} of the queue '${this.name}'`;
        for (let pauseMs = POLL_MS_FIRST; ; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
            const patienceMs = Math.min(Math.max(deadline - nowMs(), POLL_MS_MAX), this.#transport.timeoutMs);
            const isLastCall = deadline - nowMs() <= patienceMs;
            const job = await this.#transport.call<JobInfo>(request, patienceMs).catch((cause: unknown) => {
                if (!(cause instanceof Unavailable && isLastCall)) throw cause;
                throw new WaitTimeout(`${subject} was not seen to end within ${timeoutMs} ms. ${cause.message}`, {
                    cause,
                });
            });
            if (isAccepted(job, subject)) return;
            const leftMs = deadline - nowMs();
            if (leftMs <= 0) throw new WaitTimeout(`${subject} is still ${job.state} after ${timeoutMs} ms.`);
            await sleep(Math.min(jittered(pauseMs, 0.75, 1), leftMs));
        }
    }

    /**
     * Creates or replaces a schedule, so an application may call it at each start. A pause stays.
     *
     * @param id Names the schedule in the whole cluster, and is the key of its jobs.
     * @param name Chooses the handler.
     */
    async schedule<Data = unknown>(id: string, name: string, data: Data, options: ScheduleOptions): Promise<void> {
        const { cron, zone, everyMs, skipUnfinished } = checkOptions(options, [
            "cron",
            "zone",
            "everyMs",
            "skipUnfinished",
        ]);
        if ((cron === undefined) === (everyMs === undefined)) throw new TypeError("Give either cron or everyMs.");
        const every_ms = everyMs === undefined ? undefined : checkDuration("everyMs", everyMs);
        const body = {
            queue: this.name,
            value: jobValue(name, data),
            cron,
            zone,
            every_ms,
            skip_unfinished: skipUnfinished,
        };
        await this.#transport.call({ method: "PUT", path: schedulePath(id), body, since: "0.4.0" });
    }

    /** Deletes a schedule of this queue. An unknown id is no error, but a schedule of another queue is. */
    async unschedule(id: string): Promise<void> {
        const request: Request = { method: "GET", path: schedulePath(id), since: "0.3.0" };
        const schedule = await this.#callUnless<{ queue: string }>(request, NOT_FOUND);
        if (!schedule) return;
        if (schedule.queue !== this.name) {
            const message = `The schedule '${id}' belongs to the queue '${schedule.queue}', not to '${this.name}'.`;
            throw new KontikiError(message, { status: 409, code: CONFLICT });
        }
        await this.#callUnless({ ...request, method: "DELETE" }, NOT_FOUND, NO_QUEUE);
    }

    #show(query: string): Request {
        return { method: "GET", path: `${this.#path}/job?${query}`, since: "0.3.0" };
    }

    /** Gives `null` in place of an error with one of these codes. */
    async #callUnless<Fields>(request: Request, ...codes: number[]): Promise<Fields | null> {
        try {
            return await this.#transport.call<Fields>(request);
        } catch (error) {
            if (error instanceof KontikiError && codes.includes(error.code ?? 0)) return null;
            throw error;
        }
    }
}

function schedulePath(id: string): string {
    return `/api/schedules/${encodeURIComponent(checkText("The id of a schedule", id))}`;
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
