import { isAboutBody, isFinal, KontikiError } from "../errors.js";
import { nowMs } from "../clock.js";
import { ResultLost } from "../worker-errors.js";
import { batchesBy } from "./batches.js";
import type { Lease, Taken } from "./lease.js";
import type { Reporter } from "./reporter.js";
import { FALLBACK_MS, type Decision, type Reply, type Routes } from "./routes.js";
import {
    ACCEPT,
    acceptWithoutResult,
    duration,
    GIVE_BACK,
    OLD_WAIT_MS_MAX,
    WAIT_MS_MAX,
    waitMsOf,
    type Verdict,
} from "./verdict.js";

const REQUESTS_USUAL = 2;
export const TIMEOUT_MS_FIRST = 2000;
export const TIMEOUT_MS_MAX = 16_000; // a broker needs 10 s to say which receipts have no leader

interface Entry extends Decision {
    lease: Lease;
    timeoutMs: number;
    needsOwnRequest?: boolean;
}

/**
 * Sends a verdict at once. While REQUESTS_USUAL are under way, verdicts collect and share the next request.
 * Each entry counts against the worker's concurrency and prefetch, which bound the lists and the requests.
 */
export class Settler {
    readonly #new: Entry[] = [];
    readonly #failed: Entry[] = [];
    #requests = 0;
    #plainSnoozesUntil = 0;

    constructor(
        private readonly routes: Routes,
        private readonly reporter: Reporter,
        private readonly onReply: (settled: Lease[], taken: Taken[]) => void,
    ) {}

    /** Only the first verdict of a lease counts. */
    add(lease: Lease, verdict: Verdict): void {
        if (lease.isDecided) return;
        lease.isDecided = true;
        if (verdict.kind === "give_back" && nowMs() < this.#plainSnoozesUntil) {
            verdict = { ...verdict, reason: undefined };
        }
        if (waitMsOf(verdict) > WAIT_MS_MAX) {
            verdict = this.#shortened(lease, verdict, WAIT_MS_MAX, "24 days. For more, add a job with a delay.");
        }
        this.#new.push({ lease, verdict, timeoutMs: TIMEOUT_MS_FIRST });
    }

    /** With `mayTake`, the request also refills the slots of its verdicts. */
    flush(mayTake: boolean): void {
        if (this.#new.length > 0 && this.#requests < REQUESTS_USUAL) this.#sendNew(mayTake);
    }

    /** Repeats failed verdicts, and lets new ones pass the requests that hang. */
    tick(mayTake: boolean): void {
        this.#sendAlone(this.#failed.splice(0));
        this.#sendNew(mayTake);
    }

    #sendNew(mayTake: boolean): void {
        const entries = this.#new.splice(0);
        if (mayTake && this.routes.queues.length === 1 && entries.every(({ lease }) => lease.slot === undefined)) {
            for (const batch of batchesBy(entries, () => "", charactersOf)) {
                void this.#read(batch, this.routes.settleAndTake(batch));
            }
        } else {
            this.#sendAlone(entries);
        }
    }

    #sendAlone(entries: Entry[]): void {
        for (const batch of batchesBy(entries, keyOf, charactersOf)) {
            void this.#read(batch, this.routes.settle(batch, Math.max(...batch.map((entry) => entry.timeoutMs))));
        }
    }

    async #read(entries: Entry[], request: Promise<Reply>): Promise<void> {
        this.#requests += 1;
        const reply = await request;
        this.#requests -= 1;
        const settled = [];
        for (const entry of entries) {
            const { lease, verdict, timeoutMs } = entry;
            const error = reply.refusalOf(lease);
            if (isAboutBody(error) && entries.length > 1) {
                this.#failed.push({ ...entry, needsOwnRequest: true });
            } else if (error?.status === 400 && waitMsOf(verdict) > OLD_WAIT_MS_MAX) {
                const bound = "12 hours. A longer one needs Kontiki 0.7.0.";
                this.#failed.push({ ...entry, verdict: this.#shortened(lease, verdict, OLD_WAIT_MS_MAX, bound) });
            } else if (isAboutBody(error) && verdict.kind === "give_back" && verdict.reason) {
                // Brokers before 0.6.0 refuse the reason of a snooze.
                this.#plainSnoozesUntil = nowMs() + FALLBACK_MS;
                this.#failed.push({ ...entry, verdict: { ...verdict, reason: undefined } });
            } else if (isAboutBody(error) && verdict.keep_place) {
                this.#failed.push({ ...entry, verdict: GIVE_BACK });
            } else if (error && isAboutBody(error) && (verdict.result ?? verdict.result_error)) {
                this.#failed.push({ ...entry, verdict: this.#withoutResult(entry, error) });
            } else if (error && !isFinal(error)) {
                this.reporter.reportRepeated(error);
                this.#failed.push({ ...entry, timeoutMs: Math.min(2 * timeoutMs, TIMEOUT_MS_MAX) });
            } else {
                if (error && !lease.abortVerdict) this.reporter.report(error, lease);
                lease.isAccepted = verdict.kind === "accept" && !error && !reply.cancelled?.includes(lease.receipt);
                settled.push(lease);
            }
        }
        this.onReply(settled, reply.taken);
    }

    #shortened(lease: Lease, verdict: Verdict, waitMs: number, bound: string): Verdict {
        const problem = `The job comes again earlier than asked. Its wait is cut to ${bound}`;
        this.reporter.report(new KontikiError(problem), lease);
        return { ...verdict, wait: duration(waitMs) };
    }

    /** A refused result must not make its job run again. */
    #withoutResult({ lease, verdict }: Entry, refusal: KontikiError): Verdict {
        if (verdict.result === undefined) return ACCEPT;
        const problem = `The result was refused: ${refusal.message}`;
        this.reporter.report(new ResultLost(problem, refusal), lease);
        return acceptWithoutResult(problem);
    }
}

function keyOf({ lease, verdict: { kind, wait, reason } }: Entry): string {
    return `${lease.delivery.queue} ${kind} ${wait} ${reason}`;
}

function charactersOf({ verdict: { result, result_error, reason }, needsOwnRequest }: Entry): number {
    return needsOwnRequest ? Infinity : (result ?? result_error ?? reason ?? "").length;
}
