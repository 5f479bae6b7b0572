import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

import { atDeadline, nowMs } from "../clock.js";
import { KontikiError, Unavailable } from "../errors.js";
import { AnswerReader, type Incoming } from "./answer-reader.js";

const KAFKA_PORT = "9092";
const IDLE_MS_MAX = 30_000; // a broker closes a connection after 60 s

interface Exchange {
    reader: AnswerReader;
    resolve: (incoming: Incoming) => void;
    reject: (error: KontikiError) => void;
    cancelDeadline: () => void;
}

function portHint(url: string): string {
    if (new URL(url).port !== KAFKA_PORT) return "";
    return ". That port is usually for Kafka's clients. Use the HTTP port, by default 9094.";
}

/** Carries one request at a time. Only the deadline of a request keeps the process alive. */
export class Connection {
    #exchange?: Exchange;
    #usedAt = 0;

    constructor(
        private readonly url: string,
        private readonly socket: Socket,
    ) {
        socket.setNoDelay().unref();
        socket.on("data", (piece: Buffer) => this.#read(piece));
        socket.on("error", (error: NodeJS.ErrnoException) => this.#fail(error.message || error.code));
        socket.on("end", () => {
            this.#finish(this.#exchange?.reader.end());
            this.#fail("it has closed the connection");
        });
    }

    get isReusable(): boolean {
        return !this.socket.destroyed && nowMs() - this.#usedAt < IDLE_MS_MAX;
    }

    /** Fails with a KontikiError if no whole answer comes before the deadline. */
    exchange(request: string, deadline: number): Promise<Incoming> {
        return new Promise((resolve, reject) => {
            this.socket.write(request);
            const cancelDeadline = atDeadline(deadline, () => this.#fail("timed out"));
            this.#exchange = { reader: new AnswerReader(), resolve, reject, cancelDeadline };
        });
    }

    close(): void {
        this.socket.destroy();
    }

    #read(piece: Buffer): void {
        if (!this.#exchange) return this.close();
        try {
            this.#finish(this.#exchange.reader.read(piece));
        } catch (error) {
            this.#fail((error as Error).message);
        }
    }

    #finish(incoming: Incoming | undefined): void {
        if (!incoming) return;
        if (!this.#exchange?.reader.keepsAlive || this.socket.writableLength > 0) this.close();
        this.#usedAt = nowMs();
        this.#takeExchange()?.resolve(incoming);
    }

    #fail(reason: string | undefined): void {
        this.#takeExchange()?.reject(
            (this.socket as TLSSocket).authorizationError
                ? new KontikiError(`The certificate of ${this.url} is not trusted: ${reason}. Check caFile.`)
                : new Unavailable(`${this.url} has not answered: ${reason}${portHint(this.url)}`),
        );
        this.close();
    }

    #takeExchange(): Exchange | undefined {
        const exchange = this.#exchange;
        this.#exchange = undefined;
        exchange?.cancelDeadline();
        return exchange;
    }
}
