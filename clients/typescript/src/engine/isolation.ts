import type { Lease } from "./lease.js";

const SINGLE_TAKES = 3; // a suspect that was given back may come behind other jobs
const GIVEN_BACK_MAX = 1000; // then the oldest is forgotten

export interface Member {
    /** The jobs that a crash would cost a try: those that the worker holds, and those that its take may bring. */
    readonly jobsAtRisk: number;
}

/**
 * A suspect is a last try whose previous try has ended without a verdict. It has crashed its process, or has run beside
 * a job that did. It runs alone in the process, so all workers share this class.
 */
export class Isolation {
    /** The workers that have seen a suspect, with the number of their further takes of one job. */
    readonly #singleTakes = new Map<Member, number>();
    readonly #givenBack = new Set<string>();
    #waiting?: Lease;

    constructor(private readonly members: Set<Member>) {}

    get isActive(): boolean {
        return this.#singleTakes.size > 0;
    }

    /**
     * A crash would cost a waiting suspect its try, so it is given back. But behind a backlog it would then never come
     * alone. So at its second delivery it waits for the other jobs' ends, unless another suspect waits.
     */
    judge(member: Member, suspect: Lease): "start" | "wait" | "giveBack" {
        this.#singleTakes.set(member, SINGLE_TAKES);
        if (this.#waiting?.isDecided || this.#waiting?.slot !== undefined) this.#waiting = undefined;
        if (this.#jobsAtRisk() === 1) return "start";
        const { queue, partition, offset } = suspect.delivery;
        const place = `${queue} ${partition} ${offset}`;
        if (this.#givenBack.has(place)) this.#waiting ??= suspect;
        if (this.#waiting === suspect) return "wait";
        const [oldest = ""] = this.#givenBack.add(place);
        if (this.#givenBack.size > GIVEN_BACK_MAX) this.#givenBack.delete(oldest);
        return "giveBack";
    }

    /** The number of jobs that a worker with free slots may take now. It must then send that take. */
    grantTake(member: Member, free: number): number {
        if (!this.isActive) return free;
        const left = this.#singleTakes.get(member);
        if (left === undefined || this.#jobsAtRisk() > 0) return 0;
        if (left > 1) this.#singleTakes.set(member, left - 1);
        else this.end(member);
        return 1;
    }

    /** For a worker that has ended, or whose single take has found no job. */
    end(member: Member): void {
        this.#singleTakes.delete(member);
    }

    #jobsAtRisk(): number {
        return [...this.members].reduce((sum, member) => sum + member.jobsAtRisk, 0);
    }
}
