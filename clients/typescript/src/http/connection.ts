import net from "node:net";
import tls from "node:tls";

import { atDeadline, nowMs } from "../clock.js";
import { KontikiError, Unavailable } from "../errors.js";
import { AnswerReader, type Incoming } from "./answer-reader.js";
import { renewed, type Certificates } from "./certificates.js";

const KAFKA_PORT = 9092;
const IDLE_MS_MAX = 30_000; // a broker closes a connection after 60 s
export const CONNECT_MS_FIRST = 1000;
const CONNECT_MS_MAX = 8000;
/** The connections of a thread share it, because each piece is consumed at once. */
const READ_BUFFER = Buffer.allocUnsafeSlow(1 << 18);

/** The connections of one address share it. */
export interface Target {
    readonly url: string;
    readonly host: string;
    readonly port: number;
    /** Only for https. */
    readonly certificates?: Certificates;
    /** The time for the TCP handshake. A timeout doubles it, so that a slow link works too. */
    connectMs: number;
}

interface Exchange {
    request: string;
    deadline: number;
    firstByteMs: number;
    reader: AnswerReader;
    resolve: (incoming: Incoming) => void;
    reject: (error: KontikiError) => void;
}

/** Carries one request at a time. Only the timer of a request keeps the process alive. */
export class Connection {
    readonly #socket: net.Socket;
    #isConnected = false; // no byte of a request is sent before
    #exchange?: Exchange;
    #cancelTimer?: () => void;
    #usedAt = 0;

    constructor(private readonly target: Target) {
        const { host, port, certificates } = target;
        const begunAt = nowMs();
        const servername = net.isIP(host) ? undefined : host;
        const callback = (bytes: number) => {
            this.#read(READ_BUFFER.subarray(0, bytes));
            return true;
        };
        const options = { host, port, onread: { buffer: READ_BUFFER, callback } };
        const socket = certificates
            ? tls.connect({ ...options, servername, ...renewed(certificates) })
            : net.connect(options);
        this.#socket = socket;
        socket.once("lookup", () => this.#limitConnect());
        socket.once("connect", () => {
            if (nowMs() < begunAt + CONNECT_MS_FIRST) target.connectMs = CONNECT_MS_FIRST;
            this.#limit(this.#exchange?.firstByteMs ?? Infinity); // for the TLS handshake
        });
        socket.once(certificates ? "secureConnect" : "connect", () => {
            socket.setNoDelay().unref();
            this.#isConnected = true;
            this.#send();
        });
        socket.on("error", (error: NodeJS.ErrnoException) => this.close(error.message || error.code));
        socket.on("end", () => {
            this.#finish(this.#exchange?.reader.end());
            this.close("it has closed the connection");
        });
    }

    get isReusable(): boolean {
        return !this.#socket.destroyed && nowMs() - this.#usedAt < IDLE_MS_MAX;
    }

    /** Fails with a KontikiError unless the answer begins within `firstByteMs`, and is whole at the deadline. */
    exchange(request: string, deadline: number, firstByteMs: number): Promise<Incoming> {
        return new Promise((resolve, reject) => {
            this.#exchange = { request, deadline, firstByteMs, reader: new AnswerReader(), resolve, reject };
            if (this.#isConnected) this.#send();
            else if (net.isIP(this.target.host)) this.#limitConnect();
            else this.#limit(Infinity); // until DNS has answered
        });
    }

    /** A request that is under way fails. */
    close(reason = "the client has closed the connection"): void {
        this.#takeExchange()?.reject(this.#errorFor(reason));
        this.#socket.destroy();
    }

    #send(): void {
        if (!this.#exchange) return;
        const { request, firstByteMs } = this.#exchange;
        this.#socket.write(request);
        this.#limit(firstByteMs);
    }

    #limitConnect(): void {
        const { connectMs } = this.target;
        this.#limit(connectMs, () => {
            this.target.connectMs = Math.min(2 * connectMs, CONNECT_MS_MAX);
            this.close("the connect timed out");
        });
    }

    /** Sets the time for the next step of the exchange. */
    #limit(ms: number, expire = () => this.close("timed out")): void {
        this.#cancelTimer?.();
        if (this.#exchange) this.#cancelTimer = atDeadline(Math.min(nowMs() + ms, this.#exchange.deadline), expire);
    }

    #read(piece: Buffer): void {
        if (!this.#exchange) return this.close();
        try {
            this.#finish(this.#exchange.reader.read(piece));
        } catch (error) {
            this.close((error as Error).message);
        }
        if (this.#exchange && this.#exchange.firstByteMs < Infinity) {
            this.#exchange.firstByteMs = Infinity;
            this.#limit(Infinity);
        }
    }

    #finish(incoming: Incoming | undefined): void {
        if (!incoming) return;
        const exchange = this.#takeExchange();
        if (!exchange?.reader.keepsAlive || this.#socket.writableLength > 0) this.close();
        this.#usedAt = nowMs();
        exchange?.resolve(incoming);
    }

    #errorFor(reason: string): KontikiError {
        const { url, port } = this.target;
        if ((this.#socket as tls.TLSSocket).authorizationError) {
            return new KontikiError(`The certificate of ${url} is not trusted: ${reason}. Check caFile.`);
        }
        const alert = /alert:?[ _]([\w ]*certificate[\w ]*|unknown[ _]?ca)/i.exec(reason)?.[1];
        if (alert) {
            return new KontikiError(`${url} needs a client certificate that it trusts: ${alert}. Check certFile.`);
        }
        const hint =
            port === KAFKA_PORT
                ? ". That port is usually for Kafka's clients. Use the HTTP port, by default 9094."
                : "";
        return new Unavailable(`${url} has not answered: ${reason}${hint}`, { mayHaveEffect: this.#isConnected });
    }

    #takeExchange(): Exchange | undefined {
        const exchange = this.#exchange;
        this.#exchange = undefined;
        this.#cancelTimer?.();
        this.#cancelTimer = undefined;
        return exchange;
    }
}
