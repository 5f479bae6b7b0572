// Decides how many jobs wait in the Runner beyond the concurrency, so that many jobs share a request and its flush.
import { nowMs } from "../clock.js";
import type { Lease } from "./lease.js";
import type { Plan } from "./messages.js";
import type { Ask } from "./routes.js";

const WORK_MS = 20; // the held jobs last about this long at the recent rate
export const QUICK_MS_MAX = 10;
const HOLD_MS_MAX = 100; // a broker answers a pause, a purge or a cancellation only after this time
const JOBS_PER_SLOT_MAX = 64;
const JOBS_MAX = 512;
const PAUSE_ROUNDS = 3;
export const PREFETCH_TRIES_MIN = 3; // as for a queue

export interface Load {
    /** The concurrency less the leases. It is negative while jobs are held. */
    free: number;
    /** The request carries the verdicts of these leases, so `free` leaves them out. */
    carried: Lease[];
    /** The answers to verdicts take long. */
    isSlow: boolean;
}

export interface Prefetch {
    /** Gives `max` and `prefetch` for the next request. */
    demand(load: Load, now: number): Pick<Ask, "slots" | "prefetch">;
    /** Whether the job may go to the Runner, which has so many others. */
    admits(lease: Lease, others: number): boolean;
    /** The first `count` leases of the answer are for free slots. */
    onTaken?(leases: Lease[], count: number, allowsPrefetch: boolean): void;
    /** The job has left the Runner. It has an end time only if its handler was quick. */
    onEnded(lease: Lease, quickEndAt: number | undefined): void;
    /** The job has not started. */
    onGivenBack?(lease: Lease): void;
    onSettled?(lease: Lease): void;
}

export function prefetchOf(plan: Plan): Prefetch {
    return plan.prefetch === undefined ? new AutomaticPrefetch(plan) : new ChosenPrefetch(plan, plan.prefetch);
}

/** The most jobs that can wait in the Runner beyond the concurrency. */
export function roomMaxOf({ prefetch, concurrency }: Plan): number {
    return prefetch ?? Math.min(JOBS_PER_SLOT_MAX * concurrency, JOBS_MAX);
}

/** The default. The worker decides how many jobs it holds, and the queue's leader decides which. */
class AutomaticPrefetch implements Prefetch {
    #isAllowed = false; // by the rules of the queue of the last jobs
    readonly #quickEnds: number[] = [];
    /** The prefetched jobs that have left the Runner, until they are settled. */
    readonly #ended = new Set<Lease>();
    /** Last tries and given-back jobs close the room until they are settled. */
    readonly #closers = new Set<Lease>();
    #gaveBackAt = -Infinity;

    constructor(private readonly plan: Plan) {}

    /** The worker has at most twice the room beyond its concurrency: once for held jobs, and once for their verdicts. */
    demand({ free, carried, isSlow }: Load, now: number) {
        const room = isSlow ? 0 : this.#room(now);
        const unconfirmed = carried.reduce((count, lease) => count - Number(this.#ended.has(lease)), this.#ended.size);
        free += Math.min(unconfirmed, room);
        return { slots: Math.max(free, 0), prefetch: Math.max(room + Math.min(free, 0), 0) };
    }

    /** A job for a free slot finds none after a lowered concurrency. The leader has not allowed it to wait. */
    admits({ delivery, renewedAt }: Lease, others: number): boolean {
        if (!delivery.isPrefetched) return others < this.plan.concurrency;
        return renewedAt > this.#gaveBackAt && others < this.plan.concurrency + roomMaxOf(this.plan);
    }

    onTaken(leases: Lease[], count: number, allowsPrefetch: boolean): void {
        if (leases.length > 0) this.#isAllowed = allowsPrefetch;
        leases.forEach((lease, place) => {
            if (lease.delivery.isLastTry) this.#closers.add(lease);
            if (place < count) return;
            lease.delivery.isPrefetched = true;
            lease.delivery.startBy = lease.renewedAt + HOLD_MS_MAX;
        });
    }

    onEnded(lease: Lease, quickEndAt: number | undefined): void {
        if (quickEndAt !== undefined && this.#quickEnds.push(quickEndAt) > 2 * JOBS_MAX) {
            this.#quickEnds.splice(0, JOBS_MAX);
        }
        if (lease.delivery.isPrefetched && !lease.isSettled) this.#ended.add(lease);
    }

    /** The jobs of the request that is under way must not pass it. */
    onGivenBack(lease: Lease): void {
        if (!lease.delivery.isPrefetched || lease.isSettled) return;
        this.#gaveBackAt = nowMs();
        this.#quickEnds.length = 0;
        this.#closers.add(lease);
    }

    onSettled(lease: Lease): void {
        this.#ended.delete(lease);
        this.#closers.delete(lease);
    }

    #room(now: number): number {
        const oldest = this.#quickEnds.findIndex((endAt) => endAt >= now - WORK_MS);
        this.#quickEnds.splice(0, oldest < 0 ? Infinity : oldest);
        if (!this.#isAllowed || this.#closers.size > 0 || this.plan.hasFewTries) return 0;
        return Math.min(this.#quickEnds.length, roomMaxOf(this.plan));
    }
}

/** A number as the option `prefetch`: a fixed room, whose jobs wait without a deadline. None is a last try. */
class ChosenPrefetch implements Prefetch {
    #pausedJobs = 0;

    constructor(
        private readonly plan: Plan,
        private readonly size: number,
    ) {}

    demand({ free }: Load) {
        return { slots: Math.max(free + (this.#pausedJobs > 0 ? 0 : this.size), 0), prefetch: 0 };
    }

    /** A last try goes back to the head of its queue. The room then closes until takes for free slots have brought it. */
    admits({ delivery }: Lease, others: number): boolean {
        const { concurrency } = this.plan;
        if (others < concurrency) return true;
        delivery.isPrefetched = true;
        if (delivery.isLastTry) this.#pausedJobs = this.size + PAUSE_ROUNDS * concurrency;
        return !delivery.isLastTry && others < concurrency + this.size;
    }

    onEnded(): void {
        this.#pausedJobs = Math.max(this.#pausedJobs - 1, 0);
    }
}
