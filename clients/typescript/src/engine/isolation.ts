import { jittered } from "../clock.js";
import type { Delivery } from "./delivery.js";
import type { Lease } from "./lease.js";
import { KEEP_PLACE, snooze, type Verdict } from "./verdict.js";

const SINGLE_TAKES = 3; // a suspect that was given back may come behind other jobs
const GIVEN_BACK_MAX = 1000; // then the oldest is forgotten
const BUSY_REASON = "The job must run alone after a crash, and this worker is busy.";
const DRAIN_MS_FIRST = 5000;
const DRAIN_MS_MAX = 60_000;
const DRAIN_GROWTH = 0.25; // for each millisecond that the suspect has waited

export interface Member {
    /** The jobs that a crash would cost a try: those that the worker holds, and those that its take may bring. */
    readonly jobsAtRisk: number;
    /** The start of the oldest running job that is not stuck, or Infinity. */
    readonly busySince: number;
}

/**
 * A suspect is a last try whose previous try has ended without a verdict. It has crashed its process, or has run beside
 * a job that did. It runs alone in the process, so all workers share this class. For that they drain: they let their
 * other jobs end, for a limited time. The suspect is alone only at its start, because it may be long, or may wait for
 * another job.
 */
export class Isolation {
    /** The workers that have seen a suspect, with the number of their further takes of one job. */
    readonly #singleTakes = new Map<Member, number>();
    readonly #firstSeenAt = new Map<string, number>(); // of the suspects that were given back
    /** The suspects that were given back, and for which this process waits. */
    readonly #awaited = new Set<string>();
    readonly #started = new Set<Lease>();
    #chosen?: Lease; // runs alone
    #drain = { beganAt: 0, limitMs: 0 };

    constructor(private readonly members: Set<Member>) {}

    get isActive(): boolean {
        return this.#singleTakes.size > 0;
    }

    /** A crash would cost a waiting suspect its try, so it is given back, and keeps its place. */
    judge(member: Member, suspect: Lease, now: number): "start" | Verdict {
        if (this.#jobsAtRisk() === 1) {
            this.#singleTakes.set(member, SINGLE_TAKES);
            this.#drain = { beganAt: now, limitMs: DRAIN_MS_FIRST };
            this.#chosen = suspect;
            this.#started.add(suspect);
            return "start";
        }
        const limitMs = Math.min(DRAIN_MS_FIRST + DRAIN_GROWTH * this.#waitedMs(suspect, now), DRAIN_MS_MAX);
        const hasRival = [...this.#started].some((lease) => lease.slot !== undefined && !lease.isStuck(now));
        if (hasRival || now >= this.#busySince() + limitMs) {
            // A running job may be waiting for this one, and then no drain can succeed.
            if (!this.#awaited.delete(placeOf(suspect.delivery))) {
                return snooze(jittered(hasRival ? DRAIN_MS_FIRST : limitMs, 1, 2), BUSY_REASON);
            }
            this.#started.add(suspect);
            return "start";
        }
        this.#singleTakes.set(member, SINGLE_TAKES);
        if (!this.#chosen || this.#chosen.isDecided || this.#chosen.isStuck(now)) {
            this.#drain = { beganAt: now, limitMs };
        }
        return KEEP_PLACE;
    }

    /** The Runner says this after each delivery of a suspect, so it counts at the next one. */
    noteAwaited(suspect: Delivery, isAwaited: boolean): void {
        if (!isAwaited) return void this.#awaited.delete(placeOf(suspect));
        const [oldest = ""] = this.#awaited.add(placeOf(suspect));
        if (this.#awaited.size > GIVEN_BACK_MAX) this.#awaited.delete(oldest);
    }

    /** Ends a drain that takes too long, and the time in which a suspect is alone. */
    tick(now: number): void {
        for (const lease of this.#started) if (lease.isDecided) this.#started.delete(lease);
        if (!this.isActive) return;
        const { beganAt, limitMs } = this.#drain;
        if (this.#chosen?.slot !== undefined && !this.#chosen.isStuck(now)) {
            this.#drain.beganAt = now;
            if (now >= this.#chosen.startedAt + DRAIN_MS_FIRST) this.#singleTakes.clear();
        } else if (now >= Math.min(beganAt, this.#busySince()) + limitMs) {
            this.#singleTakes.clear();
        }
    }

    /** Whether a worker with a free slot may take one job during a drain. It must then send that take. */
    grantsSingleTake(member: Member, now: number): boolean {
        const left = this.#singleTakes.get(member);
        if (left === undefined || this.#jobsAtRisk() > 0) return false;
        this.#drain.beganAt = now; // the take may bring another job, which must end first
        if (left > 1) this.#singleTakes.set(member, left - 1);
        else this.end(member);
        return true;
    }

    /** For a worker that has ended, or whose single take has found no job. */
    end(member: Member): void {
        this.#singleTakes.delete(member);
    }

    /** Returns the time since the suspect first came. */
    #waitedMs({ delivery }: Lease, now: number): number {
        const place = placeOf(delivery);
        const seenAt = this.#firstSeenAt.get(place);
        if (seenAt !== undefined) return now - seenAt;
        const [oldest = ""] = this.#firstSeenAt.set(place, now).keys();
        if (this.#firstSeenAt.size > GIVEN_BACK_MAX) this.#firstSeenAt.delete(oldest);
        return 0;
    }

    #busySince(): number {
        return Math.min(...[...this.members].map((member) => member.busySince));
    }

    #jobsAtRisk(): number {
        return [...this.members].reduce((sum, member) => sum + member.jobsAtRisk, 0);
    }
}

function placeOf({ queue, partition, offset }: Delivery): string {
    return `${queue} ${partition} ${offset}`;
}
