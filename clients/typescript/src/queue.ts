import type { JobAdder } from "./adder.js";
import { describeBatch, readFailure, readFollowed, readResults, type BatchInfo, type Followed } from "./batches.js";
import { cancelReady } from "./cancel-ready.js";
import { checkOptions, checkQueueName, checkText, inSnakeCase, type InBothCases } from "./checks.js";
import { CONFLICT, KontikiError, NOT_FOUND } from "./errors.js";
import { planFlow, type Flow, type FlowOptions, type FlowStep } from "./flow.js";
import { addWithHooks, around, type Hook } from "./hooks.js";
import { GuardedAdder } from "./job-batch-homes.js";
import {
    awaitResult,
    cancellationOf,
    checkWaitArguments,
    decoded,
    FILTERS,
    isPlace,
    lookupOf,
    pagesOf,
    type JobFilter,
    type WaitLimit,
    type WaitOptions,
} from "./job-lookup.js";
import type { DataOf, JobTypes, NameOf, ResultOf, Untyped } from "./job-types.js";
import { checkLetterFilter, checkRedriveOptions, moveLetterOf, moveLetters } from "./letters.js";
import type { Action, LetterFilter, RedriveOptions } from "./letters.js";
import { STDERR } from "./logger.js";
import { headersIn, jobValue, packJob } from "./new-job.js";
import type { AddArguments, Added, AddOptions, Awaitable, GivenJob, NewJob, NewJobOf } from "./new-job.js";
import { ensureQueue } from "./rules.js";
import { deleteSchedule, listSchedules, putSchedule, type ScheduleInfo, type ScheduleOptions } from "./schedules.js";
import { QueueOfSteps } from "./steps/queue-of-steps.js";
import { callUnless, type Caller, type Request } from "./transport.js";
import type { JobInfo, Place, QueueInfo, QueueRules } from "./types.js";
import type { Watcher } from "./watcher.js";

/** A queue, from `Client.queue`. Every call can fail with a `KontikiError`, with status 404 if the queue is missing. */
export class Queue<Jobs extends JobTypes<Jobs> = Untyped> extends QueueOfSteps<Jobs> {
    readonly name: string;
    readonly #transport: Caller;
    readonly #adder: GuardedAdder;
    readonly #hooks: Hook[];
    readonly #waitLimit: WaitLimit;
    readonly #watcher?: Watcher;
    /** The cluster's name for the queue. */
    readonly #topic: string;
    readonly #path: string;

    /** @internal */
    constructor(
        transport: Caller,
        adder: JobAdder,
        hooks: Hook[],
        waitLimit: WaitLimit,
        name: string,
        watcher?: Watcher,
    ) {
        super({ caller: transport, topic: transport.prefix + name });
        this.name = checkQueueName(name);
        this.#transport = transport;
        this.#adder = new GuardedAdder(adder, name, (batch) => this.batch(batch));
        this.#hooks = hooks.filter((hook) => hook.aroundAdd !== undefined);
        this.#waitLimit = waitLimit;
        this.#watcher = watcher;
        this.#topic = this.route.topic;
        this.#path = `/api/queues/${this.#topic}`;
    }

    /**
     * Stores a job, and resolves once it is on disk. The queue gets one job, also if an answer is lost.
     *
     * @param name Chooses the handler.
     * @param data Any value that JSON can hold.
     * @throws {Unavailable} With `mayHaveEffect`, the job may be stored or not.
     */
    add<Data = unknown, Name extends NameOf<Jobs> = NameOf<Jobs>>(
        name: Name,
        ...rest: AddArguments<Jobs, Name, Data>
    ): Promise<Added<ResultOf<Jobs, Name>>>;
    async add(name: string, data?: unknown, options: AddOptions = {}): Promise<Added> {
        const added = await (this.#hooks.length > 0
            ? this.#addWithHooks([{ name, data, options }])
            : this.#adder.add(this.#topic, [packJob(name, data, options)]));
        return added[0]!;
    }

    /** Stores any number of jobs in their order, in requests of up to 1,000. An error says how many are stored. */
    addMany<Data = unknown>(jobs: Iterable<NewJobOf<Jobs, Data>>): Promise<Added[]>;
    async addMany(jobs: Iterable<NewJob>): Promise<Added[]> {
        return this.#addWithHooks([...jobs].map(({ name, data, ...options }) => ({ name, data, options })));
    }

    /**
     * Stores steps, of which each waits until all jobs of the one before are accepted.
     * A flow of up to 900 KB is stored whole or not at all. A larger one is checked first, and only an outage can cut it off.
     *
     * @param steps A step is a job, or a list of jobs. An empty step has no results.
     * @example
     * const flow = await queue.addFlow([parts.map((data) => ({ name: "store", data })), { name: "delete", data: 7 }]);
     * await queue.wait(flow.jobs.at(-1)!);
     */
    addFlow(steps: readonly FlowStep<Jobs>[], options?: FlowOptions<Jobs>): Promise<Flow>;
    async addFlow(steps: readonly FlowStep[], options: FlowOptions = {}): Promise<Flow> {
        const { name, batches, jobs } = planFlow(steps, options);
        const added = await this.#addWithHooks(jobs, "addWhole");
        if (jobs.at(-1)?.options.when !== "failed") return { name, batches, jobs: added, onFailure: null };
        return { name, batches, jobs: added.slice(0, -1), onFailure: added.at(-1)! };
    }

    /** Counts the members of a batch. Gives `null` for an unknown or forgotten one. */
    batch(name: string): Promise<BatchInfo | null> {
        return describeBatch(this.#transport, this.#topic, name);
    }

    /**
     * Gives the result of each accepted member by its id, in the order of the first adds.
     * A `uniqueId` has one result. A second member with the same `id` has `ID#OFFSET`.
     *
     * @throws {KontikiError} A result is missing or has expired. With status 404, the batch is unknown or forgotten.
     */
    async batchResults<Result = unknown>(name: string): Promise<Map<string, Result>> {
        return (await readResults(this.#transport, this.#topic, name)).results as Map<string, Result>;
    }

    /** @internal */
    get followed(): Followed {
        return {
            results: (names, allowsFailures) => readFollowed(this.#transport, this.#topic, names, allowsFailures),
            failure: (lastStep) => readFailure(this.#transport, this.#topic, lastStep),
        };
    }

    /**
     * For an outbox: runs the hooks around `store`, which keeps the job with their headers elsewhere, and gives its id.
     * The hooks see -1 as the job's partition and offset.
     */
    stage<Data = unknown>(
        job: NewJobOf<Jobs, Data>,
        store: (job: NewJobOf<Jobs, Data>) => Promise<string>,
    ): Promise<string>;
    async stage({ name, data, ...options }: NewJob, store: (job: never) => Promise<string>): Promise<string> {
        const shown = { name, data, headers: headersIn(options) };
        const keep = async () => {
            const staged = { ...options, headers: shown.headers };
            await this.#adder.check([packJob(name, data, staged)]);
            return [
                { id: await store({ name, data, ...staged } as never), partition: -1, offset: -1, isRepeat: false },
            ];
        };
        const [added] = await around(this.#hooks, (hook, next) => hook.aroundAdd?.(this.name, [shown], next), keep);
        return added!.id;
    }

    /** Like `addMany`, for the jobs of `stage`. It runs no hooks. */
    addStaged<Data = unknown>(jobs: Iterable<NewJobOf<Jobs, Data>>): Promise<Added[]>;
    async addStaged(jobs: Iterable<NewJob>): Promise<Added[]> {
        const packed = [...jobs].map(({ name, data, ...options }) => packJob(name, data, options));
        return this.#adder.addMany(this.#topic, packed);
    }

    /** Creates the queue, or alters only the given rules. Many processes may call it at once. */
    async ensure(
        rules: InBothCases<QueueRules & { replication_factor?: number; adopt?: boolean }> = {},
    ): Promise<void> {
        await ensureQueue(this.#transport, this.#topic, inSnakeCase<QueueRules>(rules));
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

    /** Deletes the ready, locked and waiting jobs, and gives their number. */
    async purge(): Promise<number> {
        const request: Request = { method: "POST", path: `${this.#path}/purge`, isSentOnce: true };
        return (await this.#transport.call<{ purged: number }>(request)).purged;
    }

    /** Adds the matching dead letters again, and gives their number. Expired jobs and repeats of a unique id stay. */
    async redrive(options: InBothCases<LetterFilter & RedriveOptions> = {}): Promise<number> {
        const filter = checkLetterFilter(options);
        const { dead_letters } = await this.describe();
        if (!dead_letters) throw new KontikiError(`The queue '${this.name}' keeps no dead letters.`);
        return moveLetters(this.#transport, dead_letters, "redrive", { topic: this.#topic, ...filter });
    }

    /** Like `redrive` for one job, by its id or place. Gives `false` if it is not dead, or if its letter stays. */
    async redriveJob(job: Place | string, options: InBothCases<RedriveOptions> = {}): Promise<boolean> {
        return this.#moveLetter("redrive", job, checkRedriveOptions(options));
    }

    /** Deletes one dead letter, by its job's id or place. Gives `false` unless that job is dead. */
    dropJob(job: Place | string): Promise<boolean> {
        return this.#moveLetter("drop", job);
    }

    /** Ends the ready jobs, and gives their number. Running and waiting jobs stay. */
    async cancelReady(): Promise<number> {
        return cancelReady(this.#transport, this.#topic);
    }

    /** Lists the jobs in one state, and reads further pages on demand. Keys and values are cut at 1 KiB. */
    async *jobs(state: JobInfo["state"] | "retrying" | "unfinished", filter: JobFilter = {}): AsyncGenerator<JobInfo> {
        const checked = checkOptions(filter, [...FILTERS, "whole"]);
        for await (const page of pagesOf(this.#transport, this.#topic, state, checked)) {
            for (const job of page) yield (filter.whole && job.is_cut && (await this.#find(job))) || decoded(job);
        }
    }

    /**
     * Gives the job that `add` has given, or the newest one with this id, or `null`.
     * A finished job is known for `keep_ms` or `results_ms`.
     */
    async get(job: Place | string): Promise<JobInfo | null> {
        if (!isPlace(job)) return this.#find(checkText("The id of a job", job));
        const found = await this.#find(job);
        const { id, isRepeat } = job as Partial<Added>;
        // In a recreated queue, another job may have the place.
        return found?.id && id && !isRepeat && found.id !== id ? null : found;
    }

    /**
     * Ends the job that `add` has given, or all with this id. Gives `false` if all are unknown or over.
     * It needs the right `delete`. The handler of a running job is aborted within 5 seconds.
     */
    async cancel(job: Place | string): Promise<boolean> {
        const chosen = isPlace(job) ? await this.get(job) : checkText("The id of a job", job);
        if (chosen === null) return false;
        let hasLostAnswer = false;
        const request = { ...cancellationOf(this.#topic, chosen), onLostAnswer: () => (hasLostAnswer = true) };
        const answer = await callUnless<{ warning?: string }>(this.#transport, request, NOT_FOUND, CONFLICT);
        // The repeat finds nothing to cancel if the request before it has done that.
        if (answer === null && hasLostAnswer) return (await this.get(job))?.outcome === "cancelled";
        if (answer?.warning) STDERR.warn(answer.warning);
        return answer !== null;
    }

    /**
     * Gives the job's result once a worker has accepted it.
     *
     * @param job The awaited result of `add`, or an id.
     * @throws {JobFailed} The job has ended in another way.
     * @throws {Unavailable} An outage has outlasted the client's `timeoutMs`. The job stays, so you may wait again.
     * @throws {WaitTimeout} The job has not ended in time.
     * @throws {KontikiError} With status 404 if the queue has forgotten the job. Also if the result is not stored.
     */
    wait<Result>(job: unknown extends Jobs ? never : Awaitable<Result>, options?: WaitOptions): Promise<Result>;
    wait<Result = unknown>(job: unknown extends Jobs ? Place | string : string, options?: WaitOptions): Promise<Result>;
    async wait(job: Place | string, options: WaitOptions = {}): Promise<unknown> {
        const patience = { ...checkWaitArguments(job, options), limit: this.#waitLimit, watcher: this.#watcher };
        return awaitResult(this.#transport, this.name, job, patience);
    }

    /**
     * Creates or replaces a schedule, so an application may call it at each start. A pause stays.
     *
     * @param id Names the schedule among all with the client's prefix.
     * @param name Chooses the handler.
     */
    async schedule<Data = unknown, Name extends NameOf<Jobs> = NameOf<Jobs>>(
        id: string,
        name: Name,
        data: DataOf<Jobs, Name, Data>,
        options: ScheduleOptions,
    ): Promise<void> {
        await putSchedule(this.#transport, this.#topic, id, jobValue(name, data), options);
    }

    /** Deletes a schedule of this queue. An unknown id is no error, but a schedule of another queue is. */
    async unschedule(id: string): Promise<void> {
        await deleteSchedule(this.#transport, this.#topic, id);
    }

    /** Lists this queue's schedules. */
    schedules(): Promise<ScheduleInfo[]> {
        return listSchedules(this.#transport, this.#topic);
    }

    #addWithHooks(jobs: GivenJob[], way: "addMany" | "addWhole" = "addMany"): Promise<Added[]> {
        return addWithHooks(this.#hooks, this.name, jobs, (packed) => this.#adder[way](this.#topic, packed));
    }

    async #find(job: Place | string): Promise<JobInfo | null> {
        const found = await callUnless<JobInfo>(this.#transport, lookupOf(this.#topic, job), NOT_FOUND);
        return found && decoded(found);
    }

    async #moveLetter(action: Action, job: Place | string, options: RedriveOptions = {}): Promise<boolean> {
        const found = await this.#find(isPlace(job) ? job : checkText("The id of a job", job));
        return moveLetterOf(this.#transport, this.#topic, action, found, options);
    }
}
