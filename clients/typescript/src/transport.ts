// Requests to a cluster: the choice of the broker, the login, JSON and repeats.
import { setTimeout as sleep } from "node:timers/promises";

import { nowMs } from "./clock.js";
import { errorIn, errorOf, isFinal, KontikiError, Unavailable } from "./errors.js";
import { Address } from "./http/address.js";
import type { Incoming } from "./http/answer-reader.js";
import { parseObject } from "./json.js";
import { LastRefusal } from "./last-refusal.js";
import { Login, type Credentials } from "./login.js";

const PAUSE_MS = 100;
const ATTEMPT_MS_MAX = 60_000;
const ATTEMPT_SHARE_MAX = 0.8; // of the timeout. A single address may be a load balancer, so it gets a second attempt

export interface Settings extends Credentials {
    urls: string[];
    ca?: string;
    timeoutMs: number;
}

export interface Request {
    method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
    path: string;
    /** A string is JSON already. */
    body?: object | string;
    /** The first version of the broker that is sure to have the route, if that is later than 0.2.0. */
    since?: string;
}

/** An answer to several verdicts can have both fields and an error. */
export type Answer<Fields> = { fields: Fields; error?: undefined } | { fields?: Partial<Fields>; error: KontikiError };

/** Stays with one address until it fails. */
export class Transport {
    readonly timeoutMs: number;
    readonly #addresses: Address[];
    readonly #login: Login;
    #current = 0;

    constructor(settings: Settings) {
        if (settings.urls.length === 0) throw new TypeError("Give at least one URL, such as http://localhost:9094.");
        this.timeoutMs = settings.timeoutMs;
        this.#addresses = settings.urls.map((url) => new Address(url, settings.ca));
        this.#login = new Login(settings);
    }

    /** Repeats the request until the timeout. It must be safe to repeat. */
    async call<Fields>(
        request: Request,
        timeoutMs = this.timeoutMs,
        deadline = nowMs() + timeoutMs,
        refusal = new LastRefusal(),
    ): Promise<Fields> {
        // One silent broker must not use all the time.
        const shareMs = Math.min(
            this.timeoutMs * Math.min(1 / this.#addresses.length, ATTEMPT_SHARE_MAX),
            ATTEMPT_MS_MAX,
        );
        for (;;) {
            const { fields, error } = await this.attempt<Fields>(request, Math.min(shareMs, deadline - nowMs()));
            if (!error) return fields;
            if (!(error instanceof Unavailable)) throw error;
            refusal.note(error);
            const leftMs = deadline - nowMs();
            await sleep(Math.max(0, Math.min(PAUSE_MS, leftMs)));
            if (leftMs <= PAUSE_MS) {
                const message = `No broker has served the call within ${Math.round(timeoutMs)} ms. ${error.message}`;
                throw refusal.explain(new Unavailable(message, error), deadline - timeoutMs);
            }
        }
    }

    /** Asks one broker. If that broker cannot serve, the next attempt goes to the next address. */
    async attempt<Fields>(request: Request, timeoutMs: number): Promise<Answer<Fields>> {
        const index = this.#current;
        const address = this.#addresses[index]!;
        let answer: Answer<Fields>;
        try {
            answer = read(address, request, await this.#exchange(address, request, nowMs() + timeoutMs));
        } catch (error) {
            if (!(error instanceof KontikiError)) throw error;
            answer = { error };
        }
        if (answer.error && !isFinal(answer.error) && this.#current === index) {
            this.#current = (index + 1) % this.#addresses.length;
        }
        return answer;
    }

    close(): void {
        for (const address of this.#addresses) address.close();
    }

    async #exchange(address: Address, request: Request, deadline: number, mayRenew = true): Promise<Incoming> {
        const { method, path, body } = request;
        const json = typeof body === "object" ? JSON.stringify(body) : body;
        const login = await this.#login.header(deadline);
        const incoming = await address.exchange({ method, path, login, json }, deadline);
        const hasNewToken = incoming.status === 401 && this.#login.discard(login);
        return hasNewToken && mayRenew ? this.#exchange(address, request, deadline, false) : incoming;
    }
}

function read<Fields>(address: Address, request: Request, { status, text }: Incoming): Answer<Fields> {
    const fields = parseObject(text);
    if (fields && status === 200) return { fields: fields as Fields };
    const { error_code, message } = fields ?? {};
    if (status !== 405 && typeof error_code === "number" && typeof message === "string") {
        return { fields: fields as Partial<Fields>, error: errorIn({ error_code, message }) };
    }
    const route = `${request.method} ${request.path.split("?")[0]}`;
    const problem =
        status === 404 || status === 405
            ? `does not know ${route}. This call needs Kontiki ${request.since ?? "0.2.0"} or later.`
            : `has answered ${route} with status ${status}, and without the JSON of Kontiki's API.`;
    return { error: errorOf(`${address.url} ${problem}`, status) };
}
