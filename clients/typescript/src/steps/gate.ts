// Lets the running steps of a handler finish before it unwinds.
import assert from "node:assert";

import { nextTurn } from "./turns.js";

/** Counts the running steps of one delivery. */
export class Gate {
    #running = 0;
    /** Invariant: it is unset while no step runs. */
    #idle?: PromiseWithResolvers<void>;
    #use?: PromiseWithResolvers<void>;

    /** No wait unwinds the handler during the work. */
    async entered<Value>(work: () => Promise<Value>): Promise<Value> {
        this.#running++;
        try {
            return await work();
        } finally {
            assert(--this.#running >= 0);
            if (this.#running === 0) {
                this.#idle?.resolve();
                this.#idle = undefined;
            }
        }
    }

    /** The caller's own work is the only one that runs. */
    get hasOnlyOne(): boolean {
        return this.#running === 1;
    }

    async whenIdle(): Promise<void> {
        while (this.#running > 0) await (this.#idle ??= Promise.withResolvers()).promise;
    }

    /** Calls `close` once no step has run for a turn of the event loop, and the handler awaits the wait. */
    async closeWhenQuiet(isAwaited: () => boolean, close: () => void): Promise<void> {
        for (;;) {
            await this.whenIdle();
            await nextTurn();
            if (this.#running > 0) continue;
            if (isAwaited()) return close();
            await (this.#use ??= Promise.withResolvers()).promise;
        }
    }

    /** The handler begins to await one of its steps. */
    readonly noteUse = (): void => {
        this.#use?.resolve();
        this.#use = undefined;
    };
}
