// A call may go with its job's verdict. That saves a request, and the handler's slot is free before the two commits.
import type { Job } from "../job.js";
import type { CheckedChild } from "./children.js";

const CHILDREN_MAX = 100;
const REFUSED_MAX = 1000;

type Place = Pick<Job, "queue" | "partition" | "offset">;

function keyOf({ queue, partition, offset }: Place): string {
    return `${queue} ${partition} ${offset}`;
}

/**
 * Decides which calls of a worker go that way. No handler can catch the error of such a call. So after any error the
 * job is given back, and its next delivery calls from within the handler.
 */
export class LateCalls {
    /** A call to each of these queues has succeeded since the last error. */
    readonly #proven = new Set<string>();
    readonly #refused = new Set<string>();

    allows(job: Place, children: CheckedChild[]): boolean {
        const isSmall = children.length > 0 && children.length <= CHILDREN_MAX;
        return isSmall && !this.#refused.has(keyOf(job)) && children.every(({ topic }) => this.#proven.has(topic));
    }

    noteSuccess(children: CheckedChild[]): void {
        for (const { topic } of children) this.#proven.add(topic);
    }

    noteError(job: Place): void {
        this.#proven.clear();
        if (this.#refused.add(keyOf(job)).size > REFUSED_MAX) {
            this.#refused.delete(this.#refused.values().next().value!);
        }
    }
}
