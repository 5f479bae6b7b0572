import { types } from "node:util";

import type { Followed } from "../batches.js";
import { checkWait } from "../checks.js";
import { KontikiError } from "../errors.js";
import { around, type Hook } from "../hooks.js";
import { Reject, rejects, Retry, Snooze, ungrouped, type Job } from "../job.js";
import { encode } from "../json.js";
import type { Queue } from "../queue.js";
import { NOT_HOLDER, STEPS_LOST, type FailedStep } from "../steps/errors.js";
import type { LateCalls } from "../steps/late-calls.js";
import type { Link } from "../steps/link.js";
import { LockLost, ResultLost, UnknownName } from "../worker-errors.js";
import { DeliveredJob, type Delivery } from "./delivery.js";
import { firstLineOf, reasonOf } from "./reason.js";
import { waitOfUnknownJob, type UnknownNames } from "./unknown-names.js";
import {
    ACCEPT,
    acceptWith,
    acceptWithoutResult,
    failure,
    DROP_RESULT,
    GIVE_BACK,
    RESULT_BYTES_MAX,
    snooze,
    type Verdict,
} from "./verdict.js";
import type { WorkerLog } from "./worker-log.js";

export interface Handler {
    work: (job: Job) => unknown;
    tries: number;
    timeoutMs: number;
    backoffMs?: number | ((job: Job, error: unknown) => number | undefined);
}

/** Runs the application's functions on its own thread, and turns their ends into verdicts. */
export class Handlers {
    /** The next step that is not saved gives its job back. */
    isStopping = false;
    /** Only a worker with a broker has it. */
    lateCalls?: LateCalls;
    readonly #byName = new Map<string | null, Handler>();
    readonly #missing: Handler = { work: (job) => this.#refuse(job), tries: Infinity, timeoutMs: Infinity };
    readonly #hooks: Hook[];

    constructor(
        private readonly log: WorkerLog,
        private readonly unknownNames: UnknownNames,
        private readonly queueOf: (name: string) => Queue,
        private readonly allHooks: Hook[] = [],
    ) {
        this.#hooks = allHooks.filter((hook) => hook.aroundRun !== undefined);
    }

    get isEmpty(): boolean {
        return this.#byName.size === 0;
    }

    followedIn(queue: string): Followed {
        return this.queueOf(queue).followed;
    }

    linkOf(job: Job): Link {
        const report = (error: KontikiError) => this.log.report(error, job);
        const { allHooks: hooks, lateCalls } = this;
        return { ...this.queueOf(job.queue).route, hooks, lateCalls, isStopping: () => this.isStopping, report };
    }

    add(name: string, handler: Handler): void {
        if (typeof name !== "string" || typeof handler.work !== "function") {
            throw new TypeError("handle() takes the name of the jobs, and then a function.");
        }
        if (types.isGeneratorFunction(handler.work)) {
            throw new TypeError(`The handler of '${name}' is a generator, so a call would not run it. Make it async.`);
        }
        if (this.#byName.has(name)) throw new TypeError(`The name '${name}' has a handler already.`);
        const { work } = handler;
        const withHooks = (job: Job) =>
            around(
                this.#hooks,
                (hook, next) => hook.aroundRun?.(job, next),
                () => toItsEnd(work, job as DeliveredJob),
            );
        this.#byName.set(name, this.#hooks.length > 0 ? { ...handler, work: withHooks } : handler);
    }

    find(name: string | null): Handler {
        return this.#byName.get(name) ?? this.#byName.get("*") ?? this.#missing;
    }

    /** Never rejects. */
    async run({ work, tries, backoffMs }: Handler, job: DeliveredJob, keepsResult: boolean): Promise<Verdict> {
        if (job.isLastTry && job.attempt === 1 && tries > 1 && tries !== Infinity) this.log.lacksTries(job);
        try {
            if (work !== this.#missing.work) DeliveredJob.checkData(job);
            const reading = work === this.#missing.work ? undefined : DeliveredJob.readSteps(job);
            if (reading) await reading;
            const result = await work(job);
            const ending = DeliveredJob.end(job);
            if (ending) await ending;
            if (keepsResult) return this.#accept(job, result);
            return result === undefined || result === null ? ACCEPT : DROP_RESULT;
        } catch (thrown) {
            const replaced = await DeliveredJob.end(job, { error: thrown })?.catch((other: unknown) => other);
            const error = ungrouped(replaced ?? thrown);
            if (job.signal.aborted) return GIVE_BACK; // the abort was reported, and has chosen the real verdict
            const suspension = DeliveredJob.suspension(job);
            if (suspension) return suspension;
            if (error instanceof Snooze) {
                return { ...snooze(error.waitMs, error.reason), failed_step: DeliveredJob.failedSteps(job, thrown) };
            }
            if (error instanceof LockLost && (error.code === NOT_HOLDER || error.code === STEPS_LOST)) {
                this.log.report(error, job);
                return GIVE_BACK;
            }
            const isLast = rejects(error) || job.attempt >= tries;
            const reason = reasonOfFailure(error);
            const isDead = isLast || job.isLastTry;
            this.log.failed(job, error, reason, isDead);
            const ownWaitMs = isDead || error instanceof Retry ? undefined : this.#waitMs(backoffMs, job, error);
            const waitMs = error instanceof Retry ? error.waitMs : ownWaitMs;
            const fate = { isLast, waitMs, tries: DeliveredJob.moreTries(job) };
            return { ...failure(reason, fate), failed_step: DeliveredJob.failedSteps(job, thrown) };
        }
    }

    /** Rejects with the handler's error. */
    async runInline(
        delivery: Delivery,
        onProgress: (text: string) => void,
        onFailure?: (steps: FailedStep[]) => void,
    ): Promise<Verdict> {
        const job = new DeliveredJob(delivery, this, onProgress);
        const handler = this.find(job.name);
        try {
            if (handler === this.#missing) throw new UnknownName(noHandlerFor(job));
            const verdict = this.#accept(job, await toItsEnd(handler.work, job));
            this.log.completed(job);
            return verdict;
        } catch (error) {
            const suspension = DeliveredJob.suspension(job);
            if (suspension) return suspension;
            onFailure?.(DeliveredJob.failedSteps(job, error) ?? []);
            this.log.tellFailure(job, error, true);
            throw error;
        }
    }

    #accept(job: Job, result: unknown): Verdict {
        if (result === undefined || result === null) return ACCEPT;
        try {
            return acceptWith(encode("The result", result, RESULT_BYTES_MAX));
        } catch (cause) {
            const problem = `The result cannot be stored: ${firstLineOf(cause)}`;
            this.log.report(new ResultLost(problem, { cause }), job);
            return acceptWithoutResult(problem);
        }
    }

    #waitMs(backoffMs: Handler["backoffMs"], job: Job, error: unknown): number | undefined {
        if (typeof backoffMs !== "function") return backoffMs;
        try {
            const waitMs = backoffMs(job, error) ?? undefined;
            return waitMs === undefined ? undefined : checkWait("Its value", waitMs);
        } catch (cause) {
            const problem = `backoffMs has failed, so the queue's back-off counts: ${firstLineOf(cause)}`;
            this.log.report(new KontikiError(problem, { cause }), job);
            return undefined;
        }
    }

    #refuse(job: Job): never {
        const problem = noHandlerFor(job);
        if (job.name === null || !this.unknownNames.mayWait(job.name)) throw new UnknownName(problem);
        if (this.unknownNames.isDueForReport(job.name)) {
            const { patienceMs } = this.unknownNames;
            const limit = patienceMs === Infinity ? "" : ` up to ${patienceMs / 1000} s`;
            const advice = "If a subscription does not want such events, give it a handler '*' that does nothing.";
            this.log.report(new UnknownName(`${problem} Such jobs wait${limit} for another worker. ${advice}`), job);
        }
        throw new Snooze(waitOfUnknownJob(job.addedAt), problem);
    }
}

/** Also waits for the handler's steps, and rejects with the error that counts. */
async function toItsEnd(work: Handler["work"], job: DeliveredJob): Promise<unknown> {
    try {
        const result = await work(job);
        await DeliveredJob.end(job);
        return result;
    } catch (error) {
        await DeliveredJob.end(job, { error });
        throw error;
    }
}

function noHandlerFor({ name }: Job): string {
    return `This worker has no handler for ${name === null ? "jobs without a name" : `the name '${name}'`}.`;
}

export function reasonOfFailure(error: unknown): string {
    if (error instanceof UnknownName) return reasonOf(error, { hasClass: false });
    if (!(error instanceof Reject || error instanceof Retry)) return reasonOf(error);
    if (error.cause === undefined) return error.message;
    return error instanceof Retry ? reasonOf(error.cause) : reasonOf(error, { hasClass: false });
}
