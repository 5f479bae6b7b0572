import { OverdueAnswer } from "../http/overdue-answer.js";
import { parseObject } from "../json.js";
import type { Taken } from "./lease.js";
import type { Plan } from "./messages.js";
import { takenIn } from "./routes.js";
import type { Slots } from "./slots.js";

/** A lock must outlast the deadline of its take, after which the Dispatcher reads the answer. */
export const SHORTCUT_LOCK_MS_MIN = 30_000;
export const ONLY_SLOT = 0;
const JOB_BYTES_MAX = 1 << 16; // a larger job goes by the Dispatcher

const enum Word {
    State,
    Length,
}

const enum State {
    Closed,
    Open,
    Writing,
}

/**
 * With one slot, the two messages between the threads take about as long as the broker needs for a job. So the
 * Dispatcher lets the Runner accept a job and take the next one by itself. The Runner notes its newest job in this shared
 * memory. The Dispatcher closes the shortcut at its next tick, and then renews and watches that job like any other.
 * If other code blocks the event loop during a take, the Dispatcher reads the answer, and gives its job back.
 */
export class Shortcut {
    readonly overdue: OverdueAnswer;
    readonly #words: Int32Array;
    readonly #job: Buffer;

    static serves({ concurrency, queues }: Plan, urls: string[]): boolean {
        return concurrency === 1 && queues.length === 1 && OverdueAnswer.serves(urls);
    }

    constructor(
        readonly memory = new SharedArrayBuffer(2 * 4 + JOB_BYTES_MAX),
        overdue?: SharedArrayBuffer,
    ) {
        this.overdue = new OverdueAnswer(overdue);
        this.#words = new Int32Array(memory, 0, 2);
        this.#job = Buffer.from(memory, this.#words.byteLength);
    }

    // For the Runner.

    get isOpen(): boolean {
        return (Atomics.load(this.#words, Word.State) as State) === State.Open;
    }

    /** Puts the job into the slot, in place of a settled one. Returns false if the Dispatcher must do that. */
    moveOn(taken: Taken, slots: Slots): boolean {
        const json = JSON.stringify(taken);
        if (3 * json.length > JOB_BYTES_MAX || this.#changeIfOpen(State.Writing) !== State.Open) return false;
        this.#words[Word.Length] = this.#job.write(json);
        slots.at(ONLY_SLOT).reset();
        slots.at(ONLY_SLOT).noteLock(taken);
        Atomics.store(this.#words, Word.State, State.Open);
        return true;
    }

    // For the Dispatcher.

    open(): void {
        this.#words[Word.Length] = 0;
        Atomics.store(this.#words, Word.State, State.Open);
    }

    /** Gives the job in the slot, if the Runner has moved on. */
    close(): Taken | undefined {
        let found;
        while ((found = this.#changeIfOpen(State.Closed)) === State.Writing) {
            Atomics.wait(this.#words, Word.State, State.Writing, 1);
        }
        const length = found === State.Open ? this.#words[Word.Length] : 0;
        return length ? (JSON.parse(this.#job.toString("utf8", 0, length)) as Taken) : undefined;
    }

    /** Gives the job of a take whose answer the Runner has not read in time. */
    rescue(now: number): Taken[] {
        return takenIn(parseObject(this.overdue.read(now) ?? ""), now);
    }

    /** Gives the state before. */
    #changeIfOpen(to: State): State {
        return Atomics.compareExchange(this.#words, Word.State, State.Open, to);
    }
}
