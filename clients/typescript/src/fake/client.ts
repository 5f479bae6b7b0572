import { checkOptions } from "../checks.js";
import { Client, type ClientOptions } from "../client.js";
import { deliveryOf } from "../engine/delivery.js";
import { reasonOfFailure } from "../engine/handlers.js";
import { shortLine } from "../engine/verdict.js";
import { KontikiError, needsBroker, NOT_FOUND } from "../errors.js";
import { Reject } from "../job.js";
import type { JobTypes, Untyped } from "../job-types.js";
import { Queue } from "../queue.js";
import { Topic } from "../topic.js";
import type { Caller, Request } from "../transport.js";
import type { Worker } from "../worker.js";
import { Events, type RecordedEvent, type SentRecord } from "./events.js";
import { Store, type RecordedJob } from "./store.js";

const FOLLOW_UPS_MAX = 10_000; // of one drain

/** Records jobs, and runs them inline. It needs no broker, and ignores the rules of queues. */
export class FakeClient extends Client {
    /** @internal */
    override readonly isFake = true;
    readonly #store = new Store();
    readonly #events = new Events();

    constructor(options: Pick<ClientOptions, "hooks"> = {}) {
        super("http://unused.invalid", checkOptions(options, ["hooks"]));
    }

    /** The jobs that have not run, in the order of their adds. */
    get jobs(): RecordedJob[] {
        return this.#store.ready.map(({ job }) => job);
    }

    /** All published events, in their order. */
    get events(): RecordedEvent[] {
        return this.#events.recorded;
    }

    override topic<Types extends JobTypes<Types> = Untyped>(name: string): Topic<Types> {
        const call = <Fields>({ method, path, body }: Request) => {
            if (!path.startsWith("/topics/")) return Promise.reject(needsBroker(`${method} ${path}`));
            const { records } = body as { records: SentRecord[] };
            return Promise.resolve({ offsets: records.map((one) => this.#events.publish(name, one)) } as Fields);
        };
        const caller = { timeoutMs: Infinity, prefix: "", call };
        return new Topic({ caller, hooks: this.hooks, seen: new Set(), isFake: true }, name);
    }

    override queue<Jobs extends JobTypes<Jobs> = Untyped>(name: string): Queue<Jobs> {
        const caller: Caller = {
            timeoutMs: Infinity,
            prefix: "",
            call: <Fields>(request: Request) =>
                new Promise<Fields>((resolve) => resolve(this.#answer(name, request) as Fields)),
        };
        const queue = new Queue<Jobs>(caller, this.#store, this.hooks, this.waitLimit, name);
        queue.ensure = queue.unschedule = queue.pause = queue.resume = () => Promise.resolve();
        return queue;
    }

    /**
     * Runs the jobs of the worker's queues and their follow-ups, whatever their delays. Gives their number.
     * It rejects with the first error of a handler, and that job is then dead.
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
                job: { id, priority },
            } = entry;
            const delivery = { ...deliveryOf({ ...info, priority, delivery_count: 1, receipt: "" }, true), id };
            try {
                const { result, result_error } = await run(delivery, (progress) => (info.progress = progress));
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

    /** Forgets all jobs and events. */
    clear(): void {
        this.#store.clear();
        this.#events.clear();
    }

    #answer(queue: string, { method, path, body }: Request): object {
        if (path.startsWith("/api/schedules/")) return {};
        const [route, query] = path.slice(`/api/queues/${queue}`.length).split("?");
        if (route === "/purge") return { purged: this.#store.end("dropped", (job) => job.queue === queue) };
        if (route === "/job") {
            const parameters = new URLSearchParams(query);
            return this.#store.show(queue, parameters.get("id") ?? Number(parameters.get("offset")));
        }
        if (route !== "/jobs/cancel") throw needsBroker(`${method} ${path}`);
        const { ids } = body as { ids: string[] };
        if (this.#store.end("cancelled", (job) => job.queue === queue && ids.includes(job.id)) > 0) return {};
        throw new KontikiError("No ready job has this id.", { status: 404, code: NOT_FOUND });
    }
}
