import type { Taken } from "./lease.js";

const enum State {
    Waiting,
    Running,
    Succeeded,
    /** A message of the Runner follows. */
    Ended,
    Aborted,
}

/**
 * The state of each handler, in memory that both threads share. So the Dispatcher sees a start or a success without a
 * message, also while the next handler blocks the application's thread. Of an end and an abort, the first counts.
 */
export class Slots {
    readonly #timeouts: Float64Array;
    readonly #lockEnds: Float64Array;
    readonly #states: Int32Array;
    readonly #lastTries: Uint8Array;

    constructor(
        count: number,
        readonly memory = new SharedArrayBuffer(count * (8 + 8 + 4 + 1)),
    ) {
        this.#timeouts = new Float64Array(memory, 0, count);
        this.#lockEnds = new Float64Array(memory, count * 8, count);
        this.#states = new Int32Array(memory, count * (8 + 8), count);
        this.#lastTries = new Uint8Array(memory, count * (8 + 8 + 4), count);
    }

    // For the Runner.

    /** Returns false if the job was aborted before its start, or if its lock may have ended. */
    start(slot: number, now: number, timeoutMs: number, isLastTry: boolean): boolean {
        if (now >= this.#lockEnds[slot]!) return false;
        this.#timeouts[slot] = now + timeoutMs;
        this.#lastTries[slot] = Number(isLastTry);
        return this.#change(slot, State.Waiting, State.Running);
    }

    /** Returns false if the job was aborted. Otherwise the Dispatcher may use the slot again at any moment. */
    succeed(slot: number): boolean {
        return this.#change(slot, State.Running, State.Succeeded);
    }

    /** Returns false if the job was aborted. */
    end(slot: number): boolean {
        return this.#change(slot, State.Running, State.Ended);
    }

    // For the Dispatcher, and for the Runner while it moves on by the Shortcut.

    noteLock(slot: number, { renewedAt, lockMs }: Taken): void {
        this.#lockEnds[slot] = renewedAt + lockMs;
    }

    reset(slot: number): void {
        Atomics.store(this.#states, slot, State.Waiting);
    }

    // For the Dispatcher.

    /** Returns false if the handler has ended, or was aborted before. */
    abort(slot: number): boolean {
        return this.#change(slot, State.Waiting, State.Aborted) || this.#change(slot, State.Running, State.Aborted);
    }

    hasSucceeded(slot: number): boolean {
        return this.#state(slot) === State.Succeeded;
    }

    /** Undefined unless the handler runs, and is not aborted. */
    timesOutAt(slot: number): number | undefined {
        return this.#state(slot) === State.Running ? this.#timeouts[slot] : undefined;
    }

    isLastTry(slot: number): boolean {
        return this.#lastTries[slot] === 1;
    }

    #state(slot: number): State {
        return Atomics.load(this.#states, slot);
    }

    #change(slot: number, from: State, to: State): boolean {
        const found: State = Atomics.compareExchange(this.#states, slot, from, to);
        return found === from;
    }
}
