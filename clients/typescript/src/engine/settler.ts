import { isAboutBody, isFinal, KontikiError } from "../errors.js";
import { ResultLost } from "../worker-errors.js";
import { batchesBy } from "./batches.js";
import type { Lease, Taken } from "./lease.js";
import type { Reporter } from "./reporter.js";
import type { Decision, Reply, Routes } from "./routes.js";
import { ACCEPT, acceptWithoutResult, type Verdict } from "./verdict.js";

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

    constructor(
        private readonly routes: Routes,
        private readonly reporter: Reporter,
        private readonly onReply: (settled: Lease[], taken: Taken[]) => void,
    ) {}

    /** Only the first verdict of a lease counts. */
    add(lease: Lease, verdict: Verdict): void {
        if (lease.isDecided) return;
        lease.isDecided = true;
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
