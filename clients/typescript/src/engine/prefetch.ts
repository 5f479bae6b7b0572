import type { Lease } from "./lease.js";
import type { Plan } from "./messages.js";

const PAUSE_ROUNDS = 3;

/** Decides how many jobs wait in the Runner beyond the concurrency. None is a last try, which a crash would end. */
export class Prefetch {
    #pausedJobs = 0;

    constructor(private readonly plan: Plan) {}

    /** The number of jobs that the worker may take beyond its concurrency. */
    get room(): number {
        return this.#pausedJobs > 0 ? 0 : this.plan.prefetch;
    }

    /**
     * Whether the job may wait behind so many others. A last try goes back to the head of its queue. The room then
     * closes until takes for free handlers have brought that job.
     */
    admits(lease: Lease, others: number): boolean {
        const { prefetch, concurrency } = this.plan;
        if (lease.delivery.isLastTry) this.#pausedJobs = prefetch + PAUSE_ROUNDS * concurrency;
        return !lease.delivery.isLastTry && others < concurrency + prefetch;
    }

    onEnded(): void {
        this.#pausedJobs = Math.max(this.#pausedJobs - 1, 0);
    }
}
