import { checkOptions, inSnakeCase } from "../checks.js";
import { Client, type ClientOptions } from "../client.js";
import { deliveryOf } from "../engine/delivery.js";
import { reasonOfFailure } from "../engine/handlers.js";
import { shortLine } from "../engine/verdict.js";
import { CONFLICT, KontikiError, needsBroker, NOT_FOUND } from "../errors.js";
import { rejects, ungrouped } from "../job.js";
import type { JobTypes, Untyped } from "../job-types.js";
import { checkLetterFilter, type Action, type RedriveOptions } from "../letters.js";
import { Queue } from "../queue.js";
import { listSchedules, type ScheduleInfo } from "../schedules.js";
import type { FailedStep } from "../steps/errors.js";
import { Topic, type SubscriptionRules } from "../topic.js";
import type { Caller, Request } from "../transport.js";
import type { QueueInfo, QueueRules } from "../types.js";
import type { Worker } from "../worker.js";
import type { Entry, RecordedJob } from "./entry.js";
import { Events, type RecordedEvent } from "./events.js";
import { DROPPED_RESULT } from "./rules.js";
import { Schedules } from "./schedules.js";
import type { SentCall } from "./steps.js";
import { Store } from "./store.js";

const FOLLOW_UPS_MAX = 10_000; // of one drain

/** The end of one delivery. Calls and steps have their own bounds, so only "ended" counts for FOLLOW_UPS_MAX. */
type Turn = "ended" | "childEnded" | "waits";

function callerOf(answer: (request: Request) => object): Caller {
    const call = <Fields>(request: Request) => new Promise<Fields>((resolve) => resolve(answer(request) as Fields));
    return { timeoutMs: Infinity, prefix: "", call };
}

/** Records jobs, and runs them inline. It needs no broker, and accepts and refuses the adds that a broker does. */
export class FakeClient extends Client {
    /** @internal */
    override readonly isFake = true;
    readonly #store = new Store();
    readonly #events = new Events();
    readonly #schedules = new Schedules(this.#store.rules);

    constructor(options: Pick<ClientOptions, "hooks"> = {}) {
        super("http://unused.invalid", checkOptions(options, ["hooks"]));
    }

    /** The jobs that are ready or wait, in the order of their adds. */
    get jobs(): RecordedJob[] {
        return this.#store.pending.map(({ job }) => job);
    }

    /** All published events, in their order. */
    get events(): RecordedEvent[] {
        return this.#events.recorded;
    }

    /** Each has only its name, the rules that are set, and the counts `ready`, `locked`, `waiting` and `dead`. */
    override queues(): Promise<QueueInfo[]> {
        return Promise.resolve(this.#store.queues as QueueInfo[]);
    }

    override schedules(): Promise<ScheduleInfo[]> {
        return listSchedules(callerOf((request) => this.#schedules.answer(request)));
    }

    override topic<Types extends JobTypes<Types> = Untyped>(name: string): Topic<Types> {
        const caller = callerOf(({ method, path, body }) => {
            if (!path.includes("/subscriptions/")) throw needsBroker(`${method} ${path}`);
            const group = `${name}.${path.replace(/.*\//, "")}`;
            if (method === "GET") return this.#events.describe(name, group);
            this.#events.subscribe(group, body as SubscriptionRules);
            return {};
        });
        return new Topic({ caller, hooks: this.hooks, adder: this.#events, isFake: true }, name);
    }

    override queue<Jobs extends JobTypes<Jobs> = Untyped>(name: string): Queue<Jobs> {
        const caller = callerOf((request) => this.#answer(name, request));
        const queue = new Queue<Jobs>(caller, this.#store, this.hooks, this.waitLimit, name);
        queue.pause = queue.resume = () => Promise.resolve();
        queue.ensure = (rules = {}) =>
            new Promise((resolve) => resolve(this.#store.rules.ensure(name, inSnakeCase<QueueRules>(rules))));
        queue.redrive = (options = {}) =>
            new Promise((resolve) => {
                const {
                    reason,
                    error_contains = "",
                    name: wanted,
                    batch,
                    after,
                    ...choices
                } = checkLetterFilter(options);
                const matches = (given: string | undefined, own: string | null) => given === undefined || given === own;
                const isChosen = ({ job, info }: Entry) =>
                    job.queue === name &&
                    matches(reason, info.last_error) &&
                    (info.last_error ?? "").includes(error_contains) &&
                    matches(wanted, job.name) &&
                    matches(batch, info.batch) &&
                    matches(after, info.after);
                resolve(this.#store.moveLetters("redrive", isChosen, choices));
            });
        return queue;
    }

    /**
     * Runs the jobs of the workers' queues and their follow-ups, whatever their delays and sleeps. Gives how many have ended.
     * It rejects with the first error of a handler, and that job is then dead. A further call runs the other jobs.
     * The error of a child becomes `ChildFailed` in its parent. A job that waits for a signal stays.
     */
    async drain(worker: Worker, ...more: Worker[]): Promise<number> {
        const workers = [worker, ...more].map(({ inline }) => inline);
        let leftMax = this.events.length * workers.length + this.jobs.length + FOLLOW_UPS_MAX;
        for (let count = 0; leftMax >= 0;) {
            let turn: Turn | undefined;
            for (const one of workers) turn ??= await this.#runNext(one);
            if (!turn) return count;
            if (turn !== "waits") count++;
            if (turn === "ended") leftMax--;
        }
        throw new KontikiError(
            `drain() has run ${FOLLOW_UPS_MAX} follow-up jobs. Look for a job that always adds itself.`,
        );
    }

    /** Lets each wait and call that has a time end now, and gives their number. */
    skipTimeouts(): number {
        return this.#store.steps.skipTimeouts(this.#store.pending);
    }

    /** Forgets all jobs, events and schedules. */
    clear(): void {
        this.#store.clear();
        this.#events.clear();
        this.#schedules.clear();
    }

    async #runNext({ queues, group, run }: Worker["inline"]): Promise<Turn | undefined> {
        if (group) {
            const event = this.#events.take(queues[0]!, group);
            if (event) await run(deliveryOf(event, false), () => {});
            return event && "ended";
        }
        const store = this.#store;
        const entry = store.take(queues);
        if (!entry) return undefined;
        const { info, job } = entry;
        const { id, priority, batch, after } = job;
        const [steps, isChild] = [store.steps.forHandler(entry), store.steps.isChild(entry)];
        const message = { ...info, priority, batch, after, delivery_count: 1, receipt: String(info.offset), steps };
        let failed: FailedStep[] = [];
        try {
            const verdict = await run(
                { ...deliveryOf(message, true, "", true), id },
                (text) => (info.progress = text),
                (named) => (failed = named),
            );
            if (verdict.waits) {
                store.suspend(entry, verdict.waits);
                return "waits";
            }
            let { result, result_error } = verdict;
            const hasValue = (result ?? "null") !== "null" || result_error !== undefined;
            if (hasValue && !isChild && store.rules.of(info.topic).results_ms === 0) {
                [result, result_error] = [undefined, DROPPED_RESULT];
            }
            store.change(entry, { state: "finished", outcome: "accepted", result, result_error }, "accepted");
        } catch (error) {
            const [last_error, isRejected] = [shortLine(reasonOfFailure(error)), rejects(ungrouped(error))];
            store.steps.noteFailure(entry, isRejected ? "rejected" : "tries", failed);
            // A child gets no letter.
            const end = isChild ? ({ state: "finished", outcome: "dropped" } as const) : ({ state: "dead" } as const);
            store.change(entry, { ...end, last_error }, isRejected ? "rejected" : "failed");
            if (!isChild) throw error;
        }
        return isChild ? "childEnded" : "ended";
    }

    /** A receipt is the offset of its job. */
    #answerSteps(queue: string, route: string, body: string): object {
        const { steps } = this.#store;
        const sent = JSON.parse(body) as SentCall & { value: string; id?: string; offset?: number; receipt?: string };
        const entry = this.#store.find(queue, sent.id ?? Number(sent.offset ?? sent.receipt));
        if (route === "call") return { step: steps.call(entry, sent) };
        return route === "signal" ? steps.signal(entry, sent) : steps.save(entry, sent);
    }

    #answer(queue: string, { method, path, body }: Request): object {
        const ofSteps = /^(?:\/queues\/[^/]+|\/api\/queues\/[^/]+\/jobs)\/(steps|call|signal)$/.exec(path)?.[1];
        if (ofSteps) return this.#answerSteps(queue, ofSteps, body as string);
        if (path.startsWith("/api/schedules")) return this.#schedules.answer({ method, path, body });
        const action = /^\/api\/topics\/[^/]+\/dead-letters\/(redrive|drop)$/.exec(path)?.[1] as Action | undefined;
        if (action) {
            const { ranges, ...choices } = body as RedriveOptions & { ranges: [{ first: number }] };
            const isChosen = ({ info }: Entry) => info.offset === ranges[0].first;
            return { count: this.#store.moveLetters(action, isChosen, choices), is_complete: true };
        }
        const [route, query] = path.slice(`/api/queues/${queue}`.length).split("?");
        if (route === "/purge") return { purged: this.#store.end("dropped", ({ job }) => job.queue === queue) };
        const parameters = new URLSearchParams(query);
        if (route === "/batch") return this.#store.batches.describe(queue, parameters.get("name")!);
        if (route === "/batch/results" && this.#store.rules.of(queue).results_ms === 0) {
            const advice = "ensure({ resultsMs: null }) keeps those of later jobs.";
            throw new KontikiError(`The queue '${queue}' keeps no results. ${advice}`, { status: 409, code: CONFLICT });
        }
        if (route === "/batch/results") return this.#store.batches.results(queue, parameters.get("name")!);
        if (
            route === "/jobs" &&
            parameters.size === 2 &&
            parameters.get("state") === "dead" &&
            parameters.has("batch")
        ) {
            return { jobs: this.#store.deadMembers(queue, parameters.get("batch")!), cursor: null };
        }
        if (route === "/job" || route === "/job/children") {
            const entry = this.#store.find(queue, parameters.get("id") ?? Number(parameters.get("offset")));
            const { steps } = this.#store;
            return route === "/job" ? { ...entry.info, ...steps.shown(entry) } : steps.children(entry, parameters);
        }
        if (route === "/jobs/cancel-all") {
            const isReady = ({ job, info }: Entry) => job.queue === queue && info.state === "ready" && !job.delayMs;
            return { count: this.#store.end("cancelled", isReady), cursor: null };
        }
        if (route !== "/jobs/cancel") throw needsBroker(`${method} ${path}`);
        const { ids = [], jobs = [] } = body as { ids?: string[]; jobs?: { offset: number }[] };
        const isNamed = ({ job, info }: Entry) =>
            job.queue === queue && (ids.includes(job.id) || jobs.some(({ offset }) => offset === info.offset));
        if (this.#store.end("cancelled", isNamed) > 0) return {};
        throw new KontikiError("No ready job has this id.", { status: 404, code: NOT_FOUND });
    }
}
