import { checkOptions, inSnakeCase } from "../checks.js";
import { Client, type ClientOptions } from "../client.js";
import { deliveryOf } from "../engine/delivery.js";
import { reasonOfFailure } from "../engine/handlers.js";
import { shortLine } from "../engine/verdict.js";
import { CONFLICT, KontikiError, needsBroker, NOT_FOUND } from "../errors.js";
import { Reject } from "../job.js";
import type { JobTypes, Untyped } from "../job-types.js";
import { checkLetterFilter, type Action, type RedriveOptions } from "../letters.js";
import { Queue } from "../queue.js";
import { listSchedules, type ScheduleInfo } from "../schedules.js";
import { Topic, type SubscriptionRules } from "../topic.js";
import type { Caller, Request } from "../transport.js";
import type { QueueInfo, QueueRules } from "../types.js";
import type { Worker } from "../worker.js";
import type { Entry, RecordedJob } from "./entry.js";
import { Events, type RecordedEvent } from "./events.js";
import { DROPPED_RESULT } from "./rules.js";
import { Schedules } from "./schedules.js";
import { Store } from "./store.js";

const FOLLOW_UPS_MAX = 10_000; // of one drain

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

    /** The jobs that have not run, in the order of their adds. */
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
                    with_expired,
                } = checkLetterFilter(options);
                const matches = (given: string | undefined, own: string | null) => given === undefined || given === own;
                const isChosen = ({ job, info }: Entry) =>
                    job.queue === name &&
                    matches(reason, info.last_error) &&
                    (info.last_error ?? "").includes(error_contains) &&
                    matches(wanted, job.name) &&
                    matches(batch, info.batch) &&
                    matches(after, info.after);
                resolve(this.#store.moveLetters("redrive", isChosen, with_expired));
            });
        return queue;
    }

    /**
     * Runs the jobs of the worker's queues and their follow-ups, whatever their delays. Gives their number.
     * It rejects with the first error of a handler, and that job is then dead. A further call runs the other jobs.
     */
    async drain(worker: Worker): Promise<number> {
        const { queues, group, run } = worker.inline;
        const countMax = (group ? this.events : this.jobs).length + FOLLOW_UPS_MAX;
        for (let count = 0; count <= countMax; count++) {
            if (group) {
                const event = this.#events.take(queues[0]!, group);
                if (!event) return count;
                await run(deliveryOf(event, false), () => {});
                continue;
            }
            const entry = this.#store.take(queues);
            if (!entry) return count;
            const {
                info,
                job: { id, priority, batch, after },
            } = entry;
            const message = { ...info, priority, batch, after, delivery_count: 1, receipt: "" };
            const delivery = { ...deliveryOf(message, true), id };
            try {
                let { result, result_error } = await run(delivery, (progress) => (info.progress = progress));
                const hasValue = (result ?? "null") !== "null" || result_error !== undefined;
                if (hasValue && this.#store.rules.of(info.topic).results_ms === 0) {
                    [result, result_error] = [undefined, DROPPED_RESULT];
                }
                this.#store.change(entry, { state: "finished", outcome: "accepted", result, result_error }, "accepted");
            } catch (error) {
                const last_error = shortLine(reasonOfFailure(error));
                this.#store.change(
                    entry,
                    { state: "dead", last_error },
                    error instanceof Reject ? "rejected" : "failed",
                );
                throw error;
            }
        }
        throw new KontikiError(
            `drain() has run ${FOLLOW_UPS_MAX} follow-up jobs. Look for a job that always adds itself.`,
        );
    }

    /** Forgets all jobs, events and schedules. */
    clear(): void {
        this.#store.clear();
        this.#events.clear();
        this.#schedules.clear();
    }

    #answer(queue: string, { method, path, body }: Request): object {
        if (path.startsWith("/api/schedules")) return this.#schedules.answer({ method, path, body });
        const action = /^\/api\/topics\/[^/]+\/dead-letters\/(redrive|drop)$/.exec(path)?.[1] as Action | undefined;
        if (action) {
            const { ranges, with_expired } = body as RedriveOptions & { ranges: [{ first: number }] };
            const isChosen = ({ info }: Entry) => info.offset === ranges[0].first;
            return { count: this.#store.moveLetters(action, isChosen, with_expired), is_complete: true };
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
        if (route === "/job") {
            return this.#store.show(queue, parameters.get("id") ?? Number(parameters.get("offset")));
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
