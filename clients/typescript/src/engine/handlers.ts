import { types } from "node:util";

import { Reject, Retry, Snooze, type Job } from "../job.js";
import { UnknownName } from "../worker-errors.js";
import { reasonOf } from "./reason.js";
import type { UnknownNames } from "./unknown-names.js";
import { ACCEPT, failure, GIVE_BACK, snooze, type Verdict } from "./verdict.js";
import type { WorkerLog } from "./worker-log.js";

export interface Handler {
    work: (job: Job) => unknown;
    tries: number;
    timeoutMs: number;
}

/** Runs the application's functions on its own thread, and turns their ends into verdicts. */
export class Handlers {
    readonly #byName = new Map<string | null, Handler>();
    readonly #missing: Handler = { work: (job) => this.#refuse(job), tries: Infinity, timeoutMs: Infinity };

    constructor(
        private readonly log: WorkerLog,
        private readonly unknownNames: UnknownNames,
    ) {}

    get isEmpty(): boolean {
        return this.#byName.size === 0;
    }

    add(name: string, handler: Handler): void {
        if (typeof name !== "string" || typeof handler.work !== "function") {
            throw new TypeError("handle() takes the name of the jobs, and then a function.");
        }
        if (types.isGeneratorFunction(handler.work)) {
            throw new TypeError(`The handler of '${name}' is a generator, so a call would not run it. Make it async.`);
        }
        if (this.#byName.has(name)) throw new TypeError(`The name '${name}' has a handler already.`);
        this.#byName.set(name, handler);
    }

    find(job: Job): Handler {
        return this.#byName.get(job.name) ?? this.#byName.get("*") ?? this.#missing;
    }

    /** Never rejects. */
    async run({ work, tries }: Handler, job: Job, isLastOfQueue: boolean): Promise<Verdict> {
        try {
            await work(job);
            return ACCEPT;
        } catch (error) {
            if (job.signal.aborted) return GIVE_BACK; // the abort was reported, and has chosen the real verdict
            if (error instanceof Snooze) return snooze(error.waitMs);
            const isLast = error instanceof Reject || job.attempt >= tries;
            const reason = reasonOfFailure(error);
            this.log.failed(job, error, reason, isLast || isLastOfQueue);
            return failure(reason, { isLast, waitMs: error instanceof Retry ? error.waitMs : undefined });
        }
    }

    #refuse(job: Job): never {
        if (job.name === null) throw new UnknownName("This worker has no handler for jobs without a name.");
        const problem = `This worker has no handler for the name '${job.name}'.`;
        const wait = this.unknownNames.waitFor(job.name);
        if (!wait) throw new UnknownName(problem);
        if (wait.isFirst) {
            const seconds = this.unknownNames.patienceMs / 1000;
            this.log.report(new UnknownName(`${problem} Such jobs wait up to ${seconds} s for a newer worker.`), job);
        }
        throw new Snooze(wait.ms);
    }
}

function reasonOfFailure(error: unknown): string {
    if (!(error instanceof Reject || error instanceof Retry)) return reasonOf(error);
    if (error.cause === undefined) return error.message;
    return reasonOf(error instanceof Retry ? error.cause : error);
}
