import { KontikiError, NOT_FOUND } from "../errors.js";
import type { Added, PackedJob } from "../new-job.js";
import { PRIORITIES, type JobInfo, type JobTry, type Priority } from "../types.js";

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
}

export interface Entry {
    job: RecordedJob;
    info: JobInfo;
}

type Sent = Partial<Pick<RecordedJob, "priority" | "headers">> & {
    value: string;
    token: string;
    delay?: string;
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

    get ready(): Entry[] {
        return this.#all.filter(({ info }) => info.state === "ready");
    }

    add(queue: string, jobs: PackedJob[]): Promise<Added[]> {
        return Promise.resolve(jobs.map((job) => this.#add(queue, job)));
    }

    readonly addMany = this.add.bind(this);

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
        this.#line(entry.job.queue, entry.job.priority).delete(entry);
        Object.assign(entry.info, { progress: null }, fields);
        if (outcome) noteTry(entry.info, outcome);
        return entry;
    }

    /** Gives the number of the ready jobs that it has ended. */
    end(outcome: JobInfo["outcome"], isChosen: (job: RecordedJob) => boolean): number {
        const chosen = this.ready.filter(({ job }) => isChosen(job));
        for (const entry of chosen) this.change(entry, { state: "finished", outcome });
        return chosen.length;
    }

    clear(): void {
        this.#all.length = 0;
        for (const map of [this.#newest, this.#byToken, this.#lines]) map.clear();
    }

    #add(queue: string, { id, key, json }: PackedJob): Added {
        const { value, token, delay, unique_id, priority = "normal", headers = {} } = JSON.parse(json) as Sent;
        const known = this.#byToken.get(`${queue} ${token}`);
        if (known) return known;
        const last = this.#newest.get(`${queue} ${id}`);
        if (unique_id && last?.job.uniqueId && last.info.state === "ready") {
            return { id, partition: 0, offset: last.info.offset, isRepeat: true };
        }
        const { name, data } = JSON.parse(value) as RecordedJob;
        const offset = this.#all.length;
        const delayMs = delay === undefined ? undefined : parseInt(delay);
        const pairs = Object.entries(headers).map(([name, value]) => ({ name, value }));
        const message = { topic: queue, offset, timestamp_ms: Date.now(), key: key ?? null, value, headers: pairs };
        const entry = {
            job: { queue, id, name, data, key, delayMs, uniqueId: unique_id, priority, headers },
            info: { ...UNTOUCHED, ...message, id, name, priority, history: [] },
        };
        const added = { id, partition: 0, offset, isRepeat: false };
        this.#all.push(entry);
        this.#newest.set(`${queue} ${id}`, entry);
        this.#byToken.set(`${queue} ${token}`, added);
        this.#line(queue, priority).add(entry);
        return added;
    }

    #line(queue: string, priority: Priority): Set<Entry> {
        const line = this.#lines.get(`${queue} ${priority}`) ?? new Set();
        this.#lines.set(`${queue} ${priority}`, line);
        return line;
    }
}
