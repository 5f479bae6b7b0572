import { Body } from "./body.js";

const HEAD_BYTES_MAX = 1 << 16;
const HEAD_END = Buffer.from("\r\n\r\n");
const LINE_END = Buffer.from("\r\n");

export interface Incoming {
    status: number;
    text: string;
    retryAfterMs?: number;
}

/** Reads one answer of HTTP/1.1 from the pieces in which it arrives. It throws for bytes that are no such answer. */
export class AnswerReader {
    /** Whether the connection can carry another request after this answer. */
    keepsAlive = false;

    readonly #body = new Body();
    #expects: "head" | "chunk" | "trailer" | "nothing" = "head";
    #bodyBytesFirst = 0; // these come before the expected part. Infinity: until the connection ends
    #unread?: Buffer;
    #status = 0;
    #retryAfterMs?: number;

    /** Gives the answer once it is whole. The caller may then write over the piece. */
    read(piece: Buffer): Incoming | undefined {
        const bytes = this.#unread ? Buffer.concat([this.#unread, piece]) : piece;
        this.#unread = undefined;
        for (let at = 0; ;) {
            if (this.#bodyBytesFirst > 0) {
                const part = bytes.subarray(at, at + this.#bodyBytesFirst);
                this.#body.add(part);
                this.#bodyBytesFirst -= part.length;
                if (this.#bodyBytesFirst > 0) return undefined;
                at += part.length;
            }
            if (this.#expects === "nothing") {
                this.keepsAlive &&= at === bytes.length;
                return this.#answer();
            }
            const mark = this.#expects === "head" ? HEAD_END : LINE_END;
            const end = bytes.indexOf(mark, at);
            if (end < 0) {
                if (bytes.length - at > HEAD_BYTES_MAX) throw new Error("the head of its answer is too long");
                this.#unread = Buffer.from(bytes.subarray(at));
                return undefined;
            }
            const text = bytes.toString("latin1", at, end);
            if (this.#expects === "head") this.#readHead(text);
            else this.#readLine(text);
            at = end + mark.length;
        }
    }

    /** For the end of the connection, which completes only an answer without a length. */
    end(): Incoming | undefined {
        return this.#bodyBytesFirst === Infinity ? this.#answer() : undefined;
    }

    #readHead(head: string): void {
        const [, minor, status] = /^HTTP\/1\.([01]) (\d{3})/.exec(head) ?? [];
        if (status === undefined) throw new Error("its answer is not HTTP");
        this.#status = Number(status);
        if (this.#status < 200) return;
        if (this.#status >= 400) this.#retryAfterMs = retryAfterMsIn(head);
        this.keepsAlive = minor === "1" && !/^connection:.*\bclose\b/im.test(head);
        this.#expects = /^transfer-encoding:.*\bchunked\b/im.test(head) ? "chunk" : "nothing";
        if (this.#expects === "chunk" || this.#status === 204 || this.#status === 304) return;
        this.#bodyBytesFirst = Number(/^content-length:[ \t]*(\d+)/im.exec(head)?.[1] ?? Infinity);
    }

    #readLine(line: string): void {
        if (this.#expects === "trailer") {
            if (line === "") this.#expects = "nothing";
        } else if (line !== "") {
            if (!/^[\da-f]+\b/i.test(line)) throw new Error("a chunk of its answer has no size");
            this.#bodyBytesFirst = parseInt(line, 16);
            if (this.#bodyBytesFirst === 0) this.#expects = "trailer";
        }
    }

    #answer(): Incoming {
        return { status: this.#status, text: this.#body.takeText(), retryAfterMs: this.#retryAfterMs };
    }
}

/** The header has seconds, or a date. */
function retryAfterMsIn(head: string): number | undefined {
    const value = /^retry-after:(.*)/im.exec(head)?.[1]?.trim() ?? "";
    const ms = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - Date.now();
    return ms > 0 ? ms : undefined;
}
