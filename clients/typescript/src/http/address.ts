import { VERSION } from "../version.js";
import type { Incoming } from "./answer-reader.js";
import type { Certificates } from "./certificates.js";
import { CONNECT_MS_FIRST, Connection, type Target } from "./connection.js";

const IDLE_CONNECTIONS_MAX = 32; // further ones are closed
// The broker words its advice with this library's calls.
const AGENT = `User-Agent: kontiki-node/${VERSION}\r\n`;

export interface Outgoing {
    method: string;
    path: string;
    /** The header `Authorization`. */
    login?: string;
    json?: string;
}

/** HTTP with one broker. It uses plain sockets, because `node:http` takes much more CPU time for a request. */
export class Address {
    readonly #target: Target;
    readonly #host: string;
    readonly #prefix: string;
    readonly #idle: Connection[] = [];
    readonly #busy = new Set<Connection>();

    constructor(
        readonly url: string,
        certificates: Certificates = {},
    ) {
        if (/:\/\/.*:\/\//s.test(url)) throw new TypeError("Give several URLs as a list, not in one string.");
        if (/@/.test(url)) throw new TypeError("A URL must not contain a login. Give user and password as options.");
        if (!/^https?:\/\/[^?#]+$/i.test(url) || !URL.canParse(url)) {
            throw new TypeError("Each URL must have the form http://HOST:PORT or https://HOST:PORT.");
        }
        const parts = new URL(url);
        const isSecure = parts.protocol === "https:";
        if (!isSecure && (certificates.ca ?? certificates.cert)) {
            throw new TypeError(`${certificates.ca ? "caFile" : "certFile"} has no effect on ${url}. Use https.`);
        }
        this.#target = {
            url,
            host: parts.hostname.replace(/^\[|\]$/g, ""),
            port: Number(parts.port || (isSecure ? 443 : 80)),
            certificates: isSecure ? certificates : undefined,
            connectMs: CONNECT_MS_FIRST,
        };
        this.#host = parts.host;
        this.#prefix = parts.pathname.replace(/\/+$/, "");
    }

    /** Fails with a KontikiError if no whole answer comes before the deadline. */
    async exchange(
        { method, path, login, json = "" }: Outgoing,
        deadline: number,
        firstByteMs = Infinity,
    ): Promise<Incoming> {
        if (/[^!-~]/.test(path)) throw new TypeError(`${JSON.stringify(path)} cannot be a part of a URL.`);
        let head = `${method} ${this.#prefix}${path} HTTP/1.1\r\nHost: ${this.#host}\r\n${AGENT}`;
        if (login) head += `Authorization: ${login}\r\n`;
        if (json) head += "Content-Type: application/json\r\n";
        if (method !== "GET") head += `Content-Length: ${Buffer.byteLength(json)}\r\n`;
        const connection = this.#reuse() ?? new Connection(this.#target);
        this.#busy.add(connection);
        try {
            const incoming = await connection.exchange(`${head}\r\n${json}`, deadline, firstByteMs);
            if (this.#idle.length < IDLE_CONNECTIONS_MAX) this.#idle.push(connection);
            else connection.close();
            return incoming;
        } catch (error) {
            this.close(); // after a failover, the idle connections are dead too
            throw error;
        } finally {
            this.#busy.delete(connection);
        }
    }

    /** Also ends the requests that are under way. */
    destroy(): void {
        this.close();
        for (const connection of this.#busy) connection.close();
    }

    close(): void {
        for (const connection of this.#idle.splice(0)) connection.close();
    }

    #reuse(): Connection | undefined {
        for (;;) {
            const connection = this.#idle.pop();
            if (!connection || connection.isReusable) return connection;
            connection.close();
        }
    }
}
