import { AFTER_EMPTY_STEP, BEGINS_FLOW } from "../batch-fields.js";
import { warnOfEmptyBatch, warnOfJoinedFlow } from "../batches.js";
import { BAD_REQUEST, KontikiError, NOT_FOUND } from "../errors.js";
import { JobBatchHomes } from "../job-batch-homes.js";
import type { Action } from "../letters.js";
import { STDERR } from "../logger.js";
import type { Added, PackedJob } from "../new-job.js";
import { PRIORITIES, type JobInfo, type JobTry, type Priority } from "../types.js";
import { Batches, isStepOf, REASON_OF_DEAD_FOLLOWER } from "./batches.js";
import type { Entry, RecordedJob } from "./entry.js";
import { Rules, type Asked } from "./rules.js";

type Sent = Partial<Pick<RecordedJob, "priority" | "headers" | "when">> & {
    value: string;
    token: string;
    delay?: string;
    ttl?: string;
    unique_id?: string;
};

const UNTOUCHED = {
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
} as const;

function isPending({ info }: Entry): boolean {
    return info.state === "ready" || info.state === "waiting";
}

function noteTry(info: JobInfo, outcome: JobTry["outcome"]): void {
    const started_ms = (info.started_ms ??= Date.now());
    const ended_ms = outcome === "running" ? null : Math.max(Date.now(), started_ms);
    info.run_ms = ended_ms === null ? null : ended_ms - started_ms;
    info.history = [{ attempt: 1, worker: null, started_ms, ended_ms, outcome, error: info.last_error }];
}

/** The jobs of a FakeClient. It stands in for the Adder. Offsets count over all queues. */
export class Store {
    readonly #all: Entry[] = [];
    readonly #newest = new Map<string, Entry>(); // by queue and id
    readonly #byToken = new Map<string, Added>(); // by queue and token
    readonly #lines = new Map<string, Set<Entry>>(); // the ready jobs, by queue and priority
    readonly batches = new Batches();
    readonly homes = new JobBatchHomes();
    readonly rules = new Rules();

    /** The jobs that are ready, or that wait for a batch. */
    get pending(): Entry[] {
        return this.#all.filter(isPending);
    }

    add(queue: string, jobs: PackedJob[]): Promise<Added[]> {
        return new Promise((resolve) => {
            const asked = jobs.map(({ json }) => JSON.parse(json) as Asked);
            this.rules.check(queue, asked);
            this.#checkBatches(queue, jobs);
            for (const job of asked) this.rules.noteStored(queue, job);
            const added = jobs.map((job) => this.#add(queue, job));
            for (const [place, { after }] of jobs.entries()) {
                if (after === undefined || !this.batches.isEmpty(queue, after)) continue;
                added[place]!.followsEmptyBatch = true;
                warnOfEmptyBatch(queue, after);
            }
            resolve(added);
            this.#decideFollowers();
        });
    }

    readonly addMany = this.add.bind(this);
    readonly addWhole = this.add.bind(this);

    show(queue: string, idOrOffset: string | number): JobInfo {
        const entry =
            typeof idOrOffset === "string" ? this.#newest.get(`${queue} ${idOrOffset}`) : this.#all[idOrOffset];
        if (entry?.job.queue === queue) return entry.info;
        throw new KontikiError(`The queue '${queue}' has no such job.`, { status: 404, code: NOT_FOUND });
    }

    /** Locks the oldest job of the highest priority. */
    take(queues: string[]): Entry | undefined {
        for (const priority of PRIORITIES) {
            const heads = queues.flatMap((queue) => this.#line(queue, priority).values().next().value ?? []);
            const [oldest] = heads.sort((one, other) => one.info.offset - other.info.offset);
            if (oldest) return this.change(oldest, { state: "locked", delivery_count: 1 }, "running");
        }
        return undefined;
    }

    /** The job is no longer ready after it. With an `outcome`, its try begins or ends. */
    change(entry: Entry, fields: Partial<JobInfo>, outcome?: JobTry["outcome"]): Entry {
        this.#change(entry, fields);
        if (outcome) noteTry(entry.info, outcome);
        this.#decideFollowers();
        return entry;
    }

    /** Gives the number of the pending jobs that it has ended. */
    end(outcome: JobInfo["outcome"], isChosen: (entry: Entry) => boolean): number {
        const chosen = this.pending.filter(isChosen);
        for (const entry of chosen) this.#change(entry, { state: "finished", outcome });
        this.#decideFollowers();
        return chosen.length;
    }

    /** Gives the number of the dead letters that it has added again, or dropped. */
    moveLetters(action: Action, isChosen: (entry: Entry) => boolean): number {
        const dead = this.#all.filter((entry) => entry.info.state === "dead" && isChosen(entry));
        const chosen = dead.filter((entry) => action === "drop" || this.batches.mayReturn(entry));
        if (chosen.length < dead.length) {
            STDERR.warn("The letters of some followers stay, because their flow has begun anew.");
        }
        for (const entry of chosen) {
            Object.assign(entry.info, { state: "finished", outcome: "redriven-or-dropped", letter: null });
            if (action === "drop") continue;
            this.#store({ ...entry.job, delayMs: undefined }, entry.info.value!, entry.info.headers, entry);
        }
        this.#decideFollowers();
        return chosen.length;
    }

    clear(): void {
        this.#all.length = 0;
        this.rules.forgetFirstUses();
        for (const map of [this.#newest, this.#byToken, this.#lines, this.batches, this.homes]) map.clear();
    }

    #change(entry: Entry, fields: Partial<JobInfo>): void {
        this.#line(entry.job.queue, entry.job.priority).delete(entry);
        Object.assign(entry.info, { progress: null, why: null }, fields);
        const { topic, offset, state } = entry.info;
        if (state === "dead") entry.info.letter = { topic: `dlq.${topic}`, partition: 0, offset };
        if (state !== "locked") this.batches.noteEnd(entry);
    }

    #decideFollowers(): void {
        for (const [entry, decision] of this.batches.decisions()) {
            if (decision === "kill") this.#change(entry, { state: "dead", last_error: REASON_OF_DEAD_FOLLOWER });
            else if (decision === "cancel") this.#change(entry, { state: "finished", outcome: "cancelled" });
            else this.#makeReady(entry);
        }
    }

    #makeReady(entry: Entry): void {
        Object.assign(entry.info, { state: "ready", why: null });
        this.#line(entry.job.queue, entry.job.priority).add(entry);
    }

    /** A refusal comes before any job of the request is stored. */
    #checkBatches(queue: string, jobs: PackedJob[]): void {
        if (jobs.every(({ batch, after }) => batch === undefined && after === undefined)) return;
        const refusal = (message: string) => new KontikiError(message, { status: 400, code: BAD_REQUEST });
        const holders = new Map<string, Pick<RecordedJob, "batch">>();
        const joined = new Set<string | undefined>();
        for (const { batch, after, json } of jobs) {
            const isEmpty = after !== undefined && !joined.has(after) && this.batches.isEmpty(queue, after);
            if (isEmpty && (joined.has(`${after}/1`) || this.batches.hasSteps(queue, after))) {
                throw refusal("after names a flow, so the job would run at once. Name the flow's last step.");
            }
            joined.add(batch);
            const { unique_id, token } = JSON.parse(json) as Sent;
            if (unique_id === undefined || this.#byToken.has(`${queue} ${token}`)) continue;
            const holder = holders.get(unique_id) ?? this.#holderOf(queue, unique_id)?.job ?? { batch };
            if (batch !== undefined && holder.batch !== batch) {
                throw refusal(
                    `A member of '${batch}' repeats the unique id '${unique_id}' of a job outside its batch.`,
                );
            }
            holders.set(unique_id, holder);
        }
    }

    #holderOf(queue: string, uniqueId: string): Entry | undefined {
        const last = this.#newest.get(`${queue} ${uniqueId}`);
        if (!last?.job.uniqueId) return undefined;
        const { unique_ms, unique_until } = this.rules.of(queue);
        if (unique_ms) return Date.now() - last.info.timestamp_ms < unique_ms ? last : undefined;
        return isPending(last) || (last.info.state === "locked" && unique_until !== "started") ? last : undefined;
    }

    #add(queue: string, { id, key, batch, after, json }: PackedJob): Added {
        const {
            value,
            token,
            delay,
            ttl,
            unique_id,
            when,
            priority = "normal",
            headers = {},
        } = JSON.parse(json) as Sent;
        const known = this.#byToken.get(`${queue} ${token}`);
        if (known) return known;
        const holder = unique_id && this.#holderOf(queue, unique_id);
        if (holder) return { id, partition: 0, offset: holder.info.offset, isRepeat: true };
        const { name, data } = JSON.parse(value) as RecordedJob;
        const delayMs = delay === undefined ? undefined : parseInt(delay);
        const pairs = Object.entries(headers).map(([name, value]) => ({ name, value }));
        const flow = headers[BEGINS_FLOW];
        if (flow !== undefined && batch !== undefined && isStepOf(flow, batch)) {
            this.batches.begin(queue, flow);
            if (!this.batches.isEmpty(queue, batch)) warnOfJoinedFlow(queue, batch);
        }
        for (const mark of [BEGINS_FLOW, AFTER_EMPTY_STEP]) delete headers[mark];
        const job: RecordedJob = { queue, id, name, data, key, delayMs, uniqueId: unique_id, priority, headers };
        if (ttl !== undefined) job.ttlMs = parseInt(ttl);
        if (batch !== undefined) job.batch = batch;
        if (after !== undefined) job.after = after;
        if (when !== undefined) job.when = when;
        const added = { id, partition: 0, offset: this.#store(job, value, pairs), isRepeat: false };
        this.#byToken.set(`${queue} ${token}`, added);
        return added;
    }

    /** Gives the job's offset. */
    #store(job: RecordedJob, value: string, headers: JobInfo["headers"], dead?: Entry): number {
        const { queue, id, name, key, priority, batch = null, after = null } = job;
        const offset = this.#all.length;
        const message = { topic: queue, offset, timestamp_ms: Date.now(), key: key ?? null, value, headers };
        const when = after === null ? null : (job.when ?? "accepted");
        const entry: Entry = {
            job,
            info: { ...UNTOUCHED, ...message, id, name, priority, batch, after, when, history: [] },
        };
        this.#all.push(entry);
        this.#newest.set(`${queue} ${id}`, entry);
        this.batches.join(entry, dead);
        if (after === null) this.#makeReady(entry);
        else Object.assign(entry.info, { state: "waiting", why: "batch" });
        return offset;
    }

    #line(queue: string, priority: Priority): Set<Entry> {
        const line = this.#lines.get(`${queue} ${priority}`) ?? new Set();
        this.#lines.set(`${queue} ${priority}`, line);
        return line;
    }
}
