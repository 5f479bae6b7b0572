import { nowMs } from "../clock.js";
import { isAboutBody, isFinal, KontikiError } from "../errors.js";
import { isRefusal, NOT_HOLDER } from "../steps/errors.js";
import { ResultLost } from "../worker-errors.js";
import { batchesBy, type Batch } from "./batches.js";
import type { Lease } from "./lease.js";
import type { Reporter } from "./reporter.js";
import type { Ask, Decision, Reply, Routes } from "./routes.js";
import { ACCEPT, acceptWithoutResult, failure, GIVE_BACK, KEEP_PLACE, type Verdict } from "./verdict.js";

const REQUESTS_USUAL = 2;
const SLOW_MS = 50;
export const TIMEOUT_MS_FIRST = 2000;
export const TIMEOUT_MS_MAX = 16_000; // a broker needs 10 s to say which receipts have no leader

export interface Entry extends Decision {
    lease: Lease;
    timeoutMs: number;
    needsOwnRequest?: boolean;
}

/**
 * A verdict goes with the next take, or alone. While REQUESTS_USUAL go alone, further verdicts share a request.
 * Each entry has one of the worker's leases, which bounds the lists and the requests.
 */
export class Settler {
    /** The last request with verdicts was slow, or must be repeated. */
    isSlow = false;

    readonly #new: Entry[] = [];
    readonly #failed: Entry[] = [];
    #requests = 0;

    constructor(
        private readonly routes: Routes,
        private readonly reporter: Reporter,
        private readonly onSettled: (settled: Lease[]) => void,
        private readonly onCallError: (lease: Lease) => void,
    ) {}

    /** Only the first verdict of a lease counts. */
    add(lease: Lease, verdict: Verdict): void {
        if (lease.isDecided) return;
        lease.isDecided = true;
        const entry = { lease, verdict, timeoutMs: TIMEOUT_MS_FIRST };
        if (verdict.kind === "wait") this.#sendAlone([{ ...entry, needsOwnRequest: true }]);
        else this.#new.push(entry);
    }

    /** Gives the oldest new verdicts that one take can carry. The verdict of a job in the Runner frees no slot. */
    portable(): Batch<Entry> | undefined {
        if (this.#new.some(({ lease }) => lease.slot !== undefined)) return undefined;
        return batchesBy(this.#new, () => "", charactersOf)[0];
    }

    /** The entries come from `portable`. */
    sendWithTake(entries: Batch<Entry>, ask: Ask, then: (reply: Reply) => void): void {
        this.#new.splice(0, entries.length);
        void this.#read(entries, this.routes.settleAndTake(entries, ask), then);
    }

    flush(): void {
        if (this.#new.length > 0 && this.#requests < REQUESTS_USUAL) this.#sendAlone(this.#new.splice(0));
    }

    /** Repeats failed verdicts, and lets new ones pass the requests that hang. */
    tick(): void {
        this.#sendAlone(this.#failed.splice(0));
        this.#sendAlone(this.#new.splice(0));
    }

    #sendAlone(entries: Entry[]): void {
        for (const batch of batchesBy(entries, keyOf, charactersOf)) {
            this.#requests += 1;
            const timeoutMs = Math.max(...batch.map((entry) => entry.timeoutMs));
            void this.#read(batch, this.routes.settle(batch, timeoutMs), () => (this.#requests -= 1));
        }
    }

    async #read(entries: Entry[], request: Promise<Reply>, then: (reply: Reply) => void): Promise<void> {
        const sentAt = nowMs();
        const reply = await request;
        const settled = [];
        for (const entry of entries) {
            const { lease, verdict, timeoutMs } = entry;
            const error = reply.refusalOf(lease);
            if (error && verdict.waits?.[0]?.call) {
                this.onCallError(lease);
                this.#failed.push({ ...entry, verdict: KEEP_PLACE });
            } else if (error && verdict.kind === "wait" && isRefusal(error)) {
                this.reporter.report(error, lease);
                this.#failed.push({ ...entry, verdict: failure(error.message, { isLast: true }) });
            } else if (verdict.kind === "wait" && error?.code === NOT_HOLDER) {
                // A cancelled job stays locked until its verdict.
                this.#failed.push({ ...entry, verdict: GIVE_BACK });
            } else if (isAboutBody(error) && entries.length > 1) {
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
        this.isSlow = this.#failed.length > 0 || nowMs() > sentAt + SLOW_MS;
        this.onSettled(settled);
        then(reply);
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
