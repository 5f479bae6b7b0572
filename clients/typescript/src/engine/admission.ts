import type { Failure } from "../backoff.js";
import { nowMs } from "../clock.js";
import type { Delivery } from "./delivery.js";
import type { Isolation } from "./isolation.js";
import { isFresh, type Lease } from "./lease.js";
import type { Routes } from "./routes.js";
import type { Verdict } from "./verdict.js";

const RULES_AGE_MS_MAX = 60_000;
const LOOKUP_MS = 2000;
const CRASH_REASON_END = "without a verdict";

/** Holds a taken job until its lock is certain, and until it is known whether the job is a suspect (see Isolation). */
export class Admission {
    /** The shortest lock of the queues. */
    lockMs = Infinity;

    readonly #rules = new Map<string, { tries: number; readAt: number; reading?: Promise<unknown> }>();
    readonly #held = new Map<Lease, "unknown" | "plain" | "suspect">();

    constructor(
        private readonly routes: Routes,
        private readonly judge: (suspect: Lease) => ReturnType<Isolation["judge"]>,
        private readonly onExamined: (suspect?: Delivery) => void,
    ) {}

    get isEmpty(): boolean {
        return this.#held.size === 0;
    }

    /** A take alone would also work on a plain topic. */
    async checkQueues(timeoutMs: number): Promise<Failure | undefined> {
        for (const queue of this.routes.queues) {
            const failure = await this.#readRules(queue.replace(/:.*/, ""), timeoutMs);
            if (failure) return failure;
        }
        this.routes.useLock(this.lockMs);
        return undefined;
    }

    /** Returns true if the job may start at once. Otherwise it comes from `release`. */
    admit(lease: Lease, now: number): boolean {
        const { delivery } = lease;
        const rules = this.#rules.get(delivery.queue)!;
        const areRulesOld = delivery.isLastTry === undefined && now >= rules.readAt + RULES_AGE_MS_MAX;
        delivery.isLastTry ??= delivery.attempt >= rules.tries;
        if (delivery.attempt > 1 && (delivery.isLastTry || areRulesOld)) {
            // If this fails, the old rules serve.
            if (areRulesOld) {
                rules.reading ??= this.#readRules(delivery.queue, LOOKUP_MS).then(() => (rules.reading = undefined));
            }
            this.#held.set(lease, "unknown");
            void this.#examine(lease, areRulesOld ? rules.reading : undefined);
        } else if (isFresh(lease, now)) {
            return true;
        } else {
            this.#held.set(lease, "plain");
        }
        return false;
    }

    /** Gives the jobs that need not wait any longer. One with a verdict must not start. */
    *release(isStopping: boolean): Iterable<[Lease, Verdict?]> {
        for (const [lease, kind] of this.#held) {
            let verdict;
            if (isStopping || lease.isLost) {
                verdict = lease.putBack;
            } else if (kind === "unknown" || !isFresh(lease, nowMs())) {
                continue;
            } else if (kind === "suspect") {
                const fate = this.judge(lease);
                if (fate === "wait") continue;
                if (fate !== "start") verdict = fate;
            }
            this.#held.delete(lease);
            yield [lease, verdict];
        }
    }

    async #examine(lease: Lease, readingRules: Promise<unknown> | undefined): Promise<void> {
        const { delivery } = lease;
        await readingRules;
        if (readingRules) delivery.isLastTry = delivery.attempt >= this.#rules.get(delivery.queue)!.tries;
        const isSuspect = delivery.isLastTry && (await this.#mayHaveCrashed(delivery));
        if (this.#held.has(lease)) this.#held.set(lease, isSuspect ? "suspect" : "plain");
        this.onExamined(isSuspect ? delivery : undefined);
    }

    async #mayHaveCrashed(delivery: Delivery): Promise<boolean> {
        if (delivery.isSuspect !== undefined) return delivery.isSuspect;
        // No broker shows the last error of an event.
        if (this.routes.group) return false;
        // Brokers before 0.6.0 lack the field, and tell it only in the text of the last error.
        const { fields } = await this.routes.show(delivery, LOOKUP_MS);
        return fields?.last_error?.endsWith(CRASH_REASON_END) ?? true;
    }

    async #readRules(queue: string, timeoutMs: number): Promise<Failure | undefined> {
        const answer = await this.routes.describe(queue, timeoutMs);
        if (answer.error) return answer;
        this.#rules.set(queue, { tries: answer.fields.tries ?? Infinity, readAt: nowMs() });
        this.lockMs = Math.min(this.lockMs, answer.fields.lock_ms);
        return undefined;
    }
}
