import { PROGRESS_BYTES_MAX } from "./delivery.js";
import type { Handler } from "./handlers.js";
import type { Taken } from "./lease.js";
import { acceptWith, failure, TIMEOUT_REASON, type Verdict } from "./verdict.js";

const READS_MAX = 1000; // of a progress that the handler changes meanwhile
const HEAD_BYTES = 64;
const SLOT_BYTES = HEAD_BYTES + PROGRESS_BYTES_MAX;

const enum State {
    Waiting,
    Running,
    Succeeded,
    /** A message of the Runner follows. */
    Ended,
    Aborted,
}

const enum Word {
    State,
    IsLastTry,
    /** 0 stands for the queue's tries. */
    MoreTries,
    TextBytes,
    /** Counts the changes of the text. It is odd while the text is no whole progress. */
    Version,
}

const enum Time {
    Timeout,
    LockEnd,
    /** NaN stands for the queue's back-off. */
    Backoff,
    /** 0 unless a quick handler has ended. */
    QuickEnd,
}

/** The slots of a worker's running and prefetched jobs. Each thread has its own views. Their number only grows. */
export class Slots {
    readonly #slots: Slot[] = [];

    get count(): number {
        return this.#slots.length;
    }

    at(index: number): Slot {
        return this.#slots[index]!;
    }

    /** Gives the memory of the new slots, which the other thread must attach. */
    growTo(count: number): SharedArrayBuffer {
        const memory = new SharedArrayBuffer(Math.max(count - this.count, 0) * SLOT_BYTES);
        this.attach(memory);
        return memory;
    }

    attach(memory: SharedArrayBuffer): void {
        for (let at = 0; at < memory.byteLength; at += SLOT_BYTES) this.#slots.push(new Slot(memory, at));
    }
}

/**
 * The state of one handler, in memory that both threads share. So the Dispatcher sees a start, progress or a success
 * without a message, also while a handler blocks the application's thread. Of an end and an abort, the first counts.
 */
export class Slot {
    readonly #words: Int32Array;
    readonly #times: Float64Array;
    readonly #text: Buffer; // the progress, and then the result

    constructor(memory: SharedArrayBuffer, at: number) {
        this.#words = new Int32Array(memory, at, 6);
        this.#times = new Float64Array(memory, at + this.#words.byteLength, 4);
        this.#text = Buffer.from(memory, at + HEAD_BYTES, PROGRESS_BYTES_MAX);
    }

    // For the Runner.

    /** Returns false if the job was aborted before its start, or if its lock may have ended. */
    start(now: number, attempt: number, { timeoutMs, tries, backoffMs }: Handler, moreTries = 0): boolean {
        if (now >= this.#times[Time.LockEnd]!) return false;
        this.#times[Time.Timeout] = now + timeoutMs;
        this.#times[Time.Backoff] = typeof backoffMs === "number" ? backoffMs : NaN;
        this.#words[Word.IsLastTry] = Number(attempt >= tries);
        this.#words[Word.MoreTries] = moreTries;
        return this.#change(State.Waiting, State.Running);
    }

    /** It comes before `succeed` or `end`. */
    noteQuickEnd(now: number): void {
        this.#times[Time.QuickEnd] = now;
    }

    noteProgress(text: string): void {
        this.#write(text);
        Atomics.add(this.#words, Word.Version, 1);
    }

    /** Returns false if the verdict needs a message. Otherwise the Dispatcher may use the slot again at any moment. */
    succeed({ kind, result, result_error }: Verdict): boolean {
        if (kind !== "accept" || result_error || (result && Buffer.byteLength(result) > this.#text.length)) {
            return false;
        }
        this.#write(result);
        return this.#change(State.Running, State.Succeeded);
    }

    end(): void {
        this.#change(State.Running, State.Ended);
    }

    // For the Dispatcher.

    noteLock({ renewedAt, lockMs }: Taken): void {
        this.#times[Time.LockEnd] = renewedAt + lockMs;
    }

    reset(): void {
        this.#words[Word.Version] = 0;
        this.#words[Word.TextBytes] = 0;
        this.#times[Time.QuickEnd] = 0;
        Atomics.store(this.#words, Word.State, State.Waiting);
    }

    get quickEndAt(): number | undefined {
        return this.#times[Time.QuickEnd] || undefined;
    }

    get isWaiting(): boolean {
        return this.#state === State.Waiting;
    }

    /** Prevents the start of the job. Returns false if it has started, or was aborted before. */
    withdraw(): boolean {
        return this.#change(State.Waiting, State.Aborted);
    }

    /** Returns false if the handler has ended, or was aborted before. */
    abort(): boolean {
        return this.withdraw() || this.#change(State.Running, State.Aborted);
    }

    get success(): Verdict | undefined {
        return this.#state === State.Succeeded ? acceptWith(this.#read()) : undefined;
    }

    /** Undefined if the handler has none, or keeps changing it. */
    get progress(): string | undefined {
        for (let reads = 0; reads < READS_MAX && this.#state === State.Running; reads++) {
            const version = Atomics.load(this.#words, Word.Version);
            const text = this.#read();
            if (version % 2 === 0 && Atomics.add(this.#words, Word.Version, 0) === version) return text;
        }
        return undefined;
    }

    /** Undefined unless the handler runs, and is not aborted. */
    get timesOutAt(): number | undefined {
        return this.#state === State.Running ? this.#times[Time.Timeout] : undefined;
    }

    get timeoutVerdict(): Verdict {
        const ms = this.#times[Time.Backoff];
        return failure(TIMEOUT_REASON, {
            isLast: this.#words[Word.IsLastTry] === 1,
            waitMs: Number.isNaN(ms) ? undefined : ms,
            tries: this.#words[Word.MoreTries] || undefined,
        });
    }

    get #state(): State {
        return Atomics.load(this.#words, Word.State);
    }

    #change(from: State, to: State): boolean {
        const found: State = Atomics.compareExchange(this.#words, Word.State, from, to);
        return found === from;
    }

    #write(text: string | undefined): void {
        Atomics.add(this.#words, Word.Version, 1);
        this.#words[Word.TextBytes] = text ? this.#text.write(text) : 0;
    }

    #read(): string | undefined {
        const bytes = this.#words[Word.TextBytes];
        return bytes ? this.#text.toString("utf8", 0, bytes) : undefined;
    }
}
