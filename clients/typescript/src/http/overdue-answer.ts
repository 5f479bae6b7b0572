import { readSync } from "node:fs";
import type { Socket } from "node:net";

import { AnswerReader } from "./answer-reader.js";

const NONE = 0;
const READING = -1;
const PIECE_BYTES = 1 << 16;

/**
 * Lets another thread read an answer that a blocked event loop has left unread beyond its deadline. For the socket's
 * owner, the request then times out. It serves one request at a time.
 */
export class OverdueAnswer {
    readonly #deadline: Float64Array;
    readonly #descriptor: Int32Array; // or NONE, or READING, during which the owner must not close the socket
    #begun?: { deadline: number; reader: AnswerReader };

    /** It needs a socket with a file descriptor, and without TLS. */
    static serves(urls: string[]): boolean {
        const { bun, deno } = process.versions;
        return !bun && !deno && process.platform !== "win32" && urls.every((url) => /^http:/i.test(url));
    }

    constructor(readonly memory = new SharedArrayBuffer(8 + 4)) {
        this.#deadline = new Float64Array(memory, 0, 1);
        this.#descriptor = new Int32Array(memory, 8, 1);
    }

    // For the socket's owner.

    offer(socket: Socket, deadline: number): void {
        const { fd = NONE } = (socket as { _handle?: { fd?: number } })._handle ?? {};
        this.#deadline[0] = deadline;
        Atomics.store(this.#descriptor, 0, Math.max(fd, NONE));
    }

    withdraw(): void {
        while (this.#replace(NONE) === READING) Atomics.wait(this.#descriptor, 0, READING, 1);
    }

    // For the other thread.

    /** Gives the body once it is whole. It does not wait. */
    read(now: number): string | undefined {
        const descriptor = this.#replace(READING);
        const deadline = this.#deadline[0]!;
        if (descriptor === NONE) return undefined;
        try {
            if (now < deadline) return undefined;
            if (this.#begun?.deadline !== deadline) this.#begun = { deadline, reader: new AnswerReader() };
            for (;;) {
                const piece = Buffer.allocUnsafe(PIECE_BYTES);
                const bytes = readSync(descriptor, piece);
                const answer = bytes > 0 ? this.#begun.reader.read(piece.subarray(0, bytes)) : this.#begun.reader.end();
                if (!answer && bytes > 0) continue;
                this.#deadline[0] = Infinity;
                return answer?.text;
            }
        } catch {
            return undefined; // no further byte has arrived, or the request has failed, which its owner reports
        } finally {
            Atomics.store(this.#descriptor, 0, descriptor);
        }
    }

    /** Replaces only a descriptor. Gives the value before. */
    #replace(value: number): number {
        for (;;) {
            const found = Atomics.load(this.#descriptor, 0);
            if (found <= NONE || Atomics.compareExchange(this.#descriptor, 0, found, value) === found) return found;
        }
    }
}
