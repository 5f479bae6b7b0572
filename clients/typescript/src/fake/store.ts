import { BEGINS_FLOW, FLOW_MARKS, ON_FAILURE } from "../batch-fields.js";
import { BAD_REQUEST, KontikiError, NOT_FOUND } from "../errors.js";
import { JobBatchHomes } from "../job-batch-homes.js";
import type { Action, RedriveOptions } from "../letters.js";
import { STDERR } from "../logger.js";
import type { Added, PackedJob } from "../new-job.js";
import type { Wait } from "../steps/types.js";
import { PRIORITIES, type JobInfo, type JobTry, type Priority, type QueueInfo } from "../types.js";
import { Batches, isStepOf, REASON_OF_DEAD_FOLLOWER } from "./batches.js";
import { isPending, noteTry, ttlLeftMs, UNTOUCHED, type Entry, type RecordedJob, type SentJob } from "./entry.js";
import { mistakeIn } from "./refusals.js";
import { Rules } from "./rules.js";
import { FakeSteps } from "./steps.js";

/** The jobs of a FakeClient. It stands in for the Adder. Offsets count over all queues. */
export class Store {
    readonly #all: Entry[] = [];
    readonly #newest = new Map<string, Entry>(); // by queue and id
    readonly #byToken = new Map<string, Added>(); // by queue and token
    readonly #lines = new Map<string, Set<Entry>>(); // the ready jobs, by queue and priority
    readonly batches = new Batches();
    readonly homes = new JobBatchHomes();
    readonly rules = new Rules();
    readonly steps = new FakeSteps({
        rules: this.rules,
        add: (queue, job) => this.#all[this.#add(queue, { ...job, token: `child ${this.#all.length}` }).offset]!,
        makeReady: (entry) => this.#makeReady(entry),
        cancel: (entry) => this.#change(entry, { state: "finished", outcome: "cancelled" }),
    });

    /** The jobs that are ready, or that wait. */
    get pending(): Entry[] {
        return this.#all.filter(isPending);
    }

    add(queue: string, jobs: PackedJob[]): Promise<Added[]> {
        return new Promise((resolve) => {
            const sent = jobs.map(({ json }) => JSON.parse(json) as SentJob);
            this.rules.check(queue, sent);
            this.#checkBatches(queue, sent);
            for (const job of sent) this.rules.noteStored(queue, job);
            resolve(sent.map((job) => this.#add(queue, job)));
            this.#decideFollowers();
        });
    }

    readonly addMany = this.add.bind(this);
    readonly addWhole = this.add.bind(this);

    find(queue: string, idOrOffset: string | number): Entry {
        const entry =
            typeof idOrOffset === "string" ? this.#newest.get(`${queue} ${idOrOffset}`) : this.#all[idOrOffset];
        if (entry?.job.queue === queue) return entry;
        throw new KontikiError(`The queue '${queue}' has no such job.`, { status: 404, code: NOT_FOUND });
    }

    /** Each has only its name, the rules that are set, and four counts. */
    get queues(): Partial<QueueInfo>[] {
        const names = new Set([...this.rules.queues, ...this.#all.map(({ job }) => job.queue)]);
        return [...names].sort().map((name) => {
            const counts = { ready: 0, locked: 0, waiting: 0, dead: 0 };
            for (const { job, info } of this.#all) {
                if (job.queue !== name || info.state === "finished") continue;
                counts[info.state === "ready" && job.delayMs ? "waiting" : info.state]++;
            }
            return { ...this.rules.of(name), name, ...counts };
        });
    }

    deadMembers(queue: string, batch: string): JobInfo[] {
        const isWanted = ({ job, info }: Entry) => job.queue === queue && job.batch === batch && info.state === "dead";
        return this.#all.filter(isWanted).map(({ info }) => info);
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

    /** The job's handler has unwound. */
    suspend(entry: Entry, waits: Wait[]): void {
        const why = this.steps.wait(entry, waits);
        Object.assign(entry.info, { state: "waiting", why, progress: null });
        noteTry(entry.info, "returned");
        if (why === null) this.#makeReady(entry);
    }

    /** Gives the number of the pending jobs that it has ended. */
    end(outcome: JobInfo["outcome"], isChosen: (entry: Entry) => boolean): number {
        const chosen = this.pending.filter(isChosen);
        // The end of its parent may have come first.
        for (const entry of chosen) if (isPending(entry)) this.#change(entry, { state: "finished", outcome });
        this.#decideFollowers();
        return chosen.length;
    }

    /** Gives the number of the dead letters that it has added again, or dropped. */
    moveLetters(action: Action, isChosen: (entry: Entry) => boolean, options: RedriveOptions): number {
        const { with_expired: withExpired = false, from_start } = options;
        const dead = this.#all.filter((entry) => entry.info.state === "dead" && isChosen(entry));
        const chosen = action === "drop" ? dead : this.#returning(dead, withExpired);
        if (chosen.length < dead.length) {
            STDERR.warn(
                "Some letters stay, because their ttl is over, an unfinished job has their unique id, " +
                    "or their flow has begun anew.",
            );
        }
        for (const entry of chosen) {
            if (from_start) this.steps.drop(entry);
            Object.assign(entry.info, { state: "finished", outcome: "redriven-or-dropped", letter: null });
        }
        const count = action === "drop" ? chosen.length : this.#sendBack(chosen, withExpired);
        this.#decideFollowers();
        return count;
    }

    clear(): void {
        this.#all.length = 0;
        this.rules.forgetFirstUses();
        for (const map of [this.#newest, this.#byToken, this.#lines, this.batches, this.homes]) map.clear();
    }

    #returning(letters: Entry[], withExpired: boolean): Entry[] {
        const ids = new Set<string>();
        return letters.filter((entry) => {
            const { queue, uniqueId } = entry.job;
            if ((!withExpired && ttlLeftMs(entry) <= 0) || !this.batches.mayReturn(entry)) return false;
            if (uniqueId === undefined) return true;
            const state = this.#holderOf(queue, uniqueId)?.info.state;
            const isTwin = ids.has(uniqueId) || (state !== undefined && state !== "finished" && state !== "dead");
            ids.add(uniqueId);
            return !isTwin;
        });
    }

    /** The later steps of their flows return too, and `onFailure` waits again. Gives the number of all letters. */
    #sendBack(chosen: Entry[], withExpired: boolean): number {
        let count = 0;
        for (let letters = chosen; letters.length > 0;) {
            count += letters.length;
            const returned = letters.map((dead) => {
                Object.assign(dead.info, { state: "finished", outcome: "redriven-or-dropped", letter: null });
                const job = { ...dead.job, delayMs: undefined };
                const leftMs = ttlLeftMs(dead);
                if (leftMs <= 0) delete job.ttlMs;
                else if (job.ttlMs !== undefined) job.ttlMs = leftMs;
                return this.#all[this.#store(job, dead.info.value!, dead.info.headers, dead)]!;
            });
            const members = new Map(returned.map((one) => [`${one.job.queue} ${one.job.batch}`, one]));
            const repaired = new Map([...members].filter(([, member]) => this.batches.isRepairedBy(member)));
            for (const member of repaired.values()) this.#addOnFailureAgain(member);
            const followers = this.#all.filter((entry) => {
                const { state, last_error, topic, after } = entry.info;
                if (state !== "dead" || last_error !== REASON_OF_DEAD_FOLLOWER) return false;
                return repaired.has(`${topic} ${after}`);
            });
            letters = this.#returning(followers, withExpired);
        }
        return count;
    }

    #addOnFailureAgain({ job: { queue, batch }, info }: Entry): void {
        const json = info.headers.find(({ name }) => name === ON_FAILURE)?.value;
        if (!json || this.batches.awaitsFailure(queue, batch!)) return;
        const { unique_id, id = unique_id, ...job } = JSON.parse(json) as SentJob;
        this.#add(queue, { ...job, id, token: `${job.token} ${info.offset}` });
    }

    #change(entry: Entry, fields: Partial<JobInfo>): void {
        this.#line(entry.job.queue, entry.job.priority).delete(entry);
        Object.assign(entry.info, { progress: null, why: null }, fields);
        const { topic, offset, state } = entry.info;
        if (state === "dead") entry.info.letter = { topic: `dlq.${topic}`, partition: 0, offset };
        if (state === "locked") return;
        this.batches.noteEnd(entry);
        this.steps.noteEnd(entry);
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
    #checkBatches(queue: string, jobs: SentJob[]): void {
        if (jobs.every(({ batch, after }) => batch === undefined && after === undefined)) return;
        const refusal = (message: string) => new KontikiError(message, { status: 400, code: BAD_REQUEST });
        const mistake = mistakeIn(
            jobs.filter(({ token }) => !this.#byToken.has(`${queue} ${token}`)),
            {
                name: queue,
                batches: this.batches,
                isOrdered: Boolean(this.rules.of(queue).ordered),
                holderOf: (uniqueId) => this.#holderOf(queue, uniqueId)?.job,
            },
        );
        if (mistake) throw refusal(`A job is refused: ${mistake}.`);
    }

    #holderOf(queue: string, uniqueId: string): Entry | undefined {
        const last = this.#newest.get(`${queue} ${uniqueId}`);
        if (!last?.job.uniqueId) return undefined;
        const { unique_ms, unique_until } = this.rules.of(queue);
        if (unique_ms) return Date.now() - last.info.timestamp_ms < unique_ms ? last : undefined;
        if (unique_until === "started" && last.info.delivery_count) return undefined;
        return isPending(last) || last.info.state === "locked" ? last : undefined;
    }

    #add(queue: string, sent: SentJob): Added {
        const {
            value,
            token,
            key,
            delay,
            ttl,
            unique_id,
            batch,
            after,
            when,
            priority = "normal",
            headers = {},
        } = sent;
        const id = unique_id ?? sent.id!;
        const known = this.#byToken.get(`${queue} ${token}`);
        if (known) return known;
        const holder = unique_id && this.#holderOf(queue, unique_id);
        if (holder) return { id, partition: 0, offset: holder.info.offset, isRepeat: true };
        const { name, data } = JSON.parse(value) as RecordedJob;
        const delayMs = delay === undefined ? undefined : parseInt(delay);
        const pairs = Object.entries(headers).map(([name, value]) => ({ name, value }));
        const flow = headers[BEGINS_FLOW];
        if (flow !== undefined && batch !== undefined && isStepOf(flow, batch)) this.batches.begin(queue, flow);
        for (const mark of FLOW_MARKS) delete headers[mark];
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
        if (dead) this.steps.redrive(dead, entry);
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
