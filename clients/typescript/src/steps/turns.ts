// Hands saved steps to the handler in the order in which they ended, so that a race keeps its winner.
import { setImmediate } from "../clock.js";

export function nextTurn(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
}

/** The handler sees the outcome of each piece of work before the next one begins. */
export class Turns {
    readonly #waiting = new Map<number, () => Promise<void>>();
    #isServing = false;

    /** No two ranks are equal, and the lowest comes first. */
    take<Value>(rank: number, work: () => Value | Promise<Value>): Promise<Value> {
        const { promise, resolve, reject } = Promise.withResolvers<Value>();
        this.#waiting.set(rank, () => Promise.try(work).then(resolve, reject));
        if (!this.#isServing) void this.#serve();
        return promise;
    }

    async #serve(): Promise<void> {
        this.#isServing = true;
        while (this.#waiting.size > 0) {
            await nextTurn();
            const rank = Math.min(...this.#waiting.keys());
            await this.#waiting.get(rank)!();
            this.#waiting.delete(rank);
            await nextTurn(); // the failure of a wait or a call reaches the handler one turn later
        }
        this.#isServing = false;
    }
}
