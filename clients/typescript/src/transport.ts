// Requests to a cluster: the choice of the broker, the login, JSON and repeats.
import { Backoff, type Failure } from "./backoff.js";
import { nowMs, sleep, timerMsUntil } from "./clock.js";
import {
    errorIn,
    foreignError,
    isFinal,
    KontikiError,
    OLD_BROKER,
    reworded,
    Unavailable,
    withSentence,
    WRONG_METHOD,
} from "./errors.js";
import { Address } from "./http/address.js";
import type { Incoming } from "./http/answer-reader.js";
import type { Certificates } from "./http/certificates.js";
import { parseObject } from "./json.js";
import { LastRefusal } from "./last-refusal.js";
import { STDERR } from "./logger.js";
import { Login, type Credentials } from "./login.js";
import { Semaphore } from "./semaphore.js";
import { VERSION } from "./version.js";

const CALLS_MAX = 32; // under way at once, which bounds a client's connections
const POLLS_MAX = 16;
const NOTICE_MS = 1000;
const FIRST_BYTE_MS = 1000;
const SEARCH_MS = 2000; // A broker searches so long before it answers with a page.
const SLOW_LINK_BYTES_PER_MS = 100;
const ATTEMPT_MS_MAX = 60_000;
const ATTEMPT_SHARE_MAX = 0.8; // of the timeout. A single address may be a load balancer, so it gets a second attempt
// Brokers compare the library's version with their own. Those up to 0.7 refuse the parameter.
const UNKNOWN_VERSION = 'The parameter "library" is unknown';

export interface Settings extends Credentials {
    urls: string[];
    certificates: Certificates;
    timeoutMs: number;
    prefix?: string;
}

export interface Request {
    method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
    path: string;
    /** A string is JSON already. */
    body?: object | string;
    /** A repeat gets the same answer, also while the first request is under way. Every GET counts as such. */
    isIdempotent?: boolean;
    /** A repeat could do harm, so the call ends once a request may have been sent. */
    isSentOnce?: boolean;
    /** Polls wait only for each other, so they hold up no other call. */
    isPoll?: boolean;
    isSearch?: boolean;
    /** No attempt begins after its abort. */
    signal?: AbortSignal;
    /** It is called for each failed attempt that may have taken effect. */
    onLostAnswer?: () => void;
}

/** The part of a Transport that a Queue uses. */
export interface Caller {
    readonly timeoutMs: number;
    readonly prefix: string;
    call<Fields>(request: Request, timeoutMs?: number): Promise<Fields>;
}

/** An answer to several verdicts can have both fields and an error. */
export type Answer<Fields> = { fields: Fields; error?: undefined } | ({ fields?: Partial<Fields> } & Failure);

/** Stays with one address until it fails. */
export class Transport {
    readonly timeoutMs: number;
    readonly prefix: string;
    readonly #addresses: Address[];
    readonly #login: Login;
    readonly #calls = new Semaphore(CALLS_MAX);
    readonly #polls = new Semaphore(POLLS_MAX);
    /** Only a client that has never reached a broker warns, because its address may be wrong. */
    #mayWarn = true;
    /** The index of the address in use. */
    #current = 0;

    constructor(settings: Settings) {
        if (settings.urls.length === 0) throw new TypeError("Give at least one URL, such as http://localhost:9094.");
        this.timeoutMs = settings.timeoutMs;
        this.prefix = settings.prefix ?? "";
        this.#addresses = settings.urls.map((url) => new Address(url, settings.certificates));
        this.#login = new Login(settings);
    }

    /** Repeats the request until the timeout. It must be safe to repeat, or have `isSentOnce`. */
    async call<Fields>(
        request: Request,
        timeoutMs = this.timeoutMs,
        deadline = nowMs() + timeoutMs,
        refusal = new LastRefusal(),
    ): Promise<Fields> {
        // One silent broker must not use all the time.
        const shareMs = request.isSentOnce
            ? timeoutMs
            : Math.min(this.timeoutMs * Math.min(1 / this.#addresses.length, ATTEMPT_SHARE_MAX), ATTEMPT_MS_MAX);
        const backoff = this.newBackoff();
        let last: Unavailable | undefined;
        let mayHaveEffect = false;
        const [room, size] = request.isPoll ? [this.#polls, POLLS_MAX] : [this.#calls, CALLS_MAX];
        while (await room.enter(deadline)) {
            let answer;
            try {
                request.signal?.throwIfAborted();
                const firstByteMs = last ? Infinity : firstByteMsOf(request);
                answer = await this.attempt<Fields>(request, Math.min(shareMs, deadline - nowMs()), firstByteMs);
            } finally {
                room.leave();
            }
            if (!(answer.error instanceof Unavailable)) this.#mayWarn = false;
            if (!answer.error) return answer.fields;
            if (!(answer.error instanceof Unavailable)) throw answer.error;
            last = answer.error;
            if (request.isSentOnce && last.mayHaveEffect) {
                throw reworded(
                    last,
                    withSentence(last, "The call may have taken effect, so it is not repeated."),
                    true,
                );
            }
            if (last.mayHaveEffect) request.onLostAnswer?.();
            mayHaveEffect ||= last.mayHaveEffect;
            refusal.note(last);
            if (this.#mayWarn && nowMs() >= deadline - timeoutMs + NOTICE_MS) {
                this.#mayWarn = false;
                STDERR.warn(`Waiting up to ${Math.round(timeoutMs / 1000)} s for a broker. ${last.message}`);
            }
            const nextAt = nowMs() + backoff.pauseMsAfter(answer);
            await sleep(timerMsUntil(Math.min(nextAt, deadline)));
            if (nextAt >= deadline) break;
        }
        const reason = last?.message ?? `It has waited behind ${size} other calls of this client.`;
        const message = `No broker has served the call within ${Math.round(timeoutMs)} ms. ${reason}`;
        throw refusal.explain(reworded(last ?? {}, message, mayHaveEffect), deadline - timeoutMs);
    }

    newBackoff(): Backoff {
        return new Backoff(this.#addresses.length);
    }

    /** Asks one broker. If that broker cannot serve, the next attempt goes to the next address. */
    async attempt<Fields>(request: Request, timeoutMs: number, firstByteMs = Infinity): Promise<Answer<Fields>> {
        const index = this.#current;
        const address = this.#addresses[index]!;
        let answer: Answer<Fields>;
        try {
            answer = read(address, request, await this.#exchange(address, request, nowMs() + timeoutMs, firstByteMs));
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

    /** Also ends the attempts that are under way. */
    destroy(): void {
        for (const address of this.#addresses) address.destroy();
    }

    async #exchange(
        address: Address,
        request: Request,
        deadline: number,
        firstByteMs: number,
        mayRenew = true,
    ): Promise<Incoming> {
        const { method, body } = request;
        const path = withVersion(request.path);
        const json = typeof body === "object" ? JSON.stringify(body) : body;
        const login = await this.#login.header(deadline);
        const incoming = await address.exchange({ method, path, login, json }, deadline, firstByteMs);
        const hasNewToken = incoming.status === 401 && this.#login.discard(login);
        return hasNewToken && mayRenew ? this.#exchange(address, request, deadline, firstByteMs, false) : incoming;
    }
}

/** Gives `null` in place of an error with one of these codes. */
export async function callUnless<Fields>(caller: Caller, request: Request, ...codes: number[]): Promise<Fields | null> {
    try {
        return await caller.call<Fields>(request);
    } catch (error) {
        if (error instanceof KontikiError && codes.includes(error.code ?? 0)) return null;
        throw error;
    }
}

/** The version comes first, because a broker names only the first parameter that it refuses. */
function withVersion(path: string): string {
    return path.includes("?") ? path.replace("?", `?library=${VERSION}&`) : `${path}?library=${VERSION}`;
}

/** The first attempt of a call gives a silent connection up early, unless that could change the call's result. */
function firstByteMsOf({ method, isIdempotent, isSearch, body }: Request): number {
    if (method !== "GET" && !isIdempotent) return Infinity;
    if (isSearch) return FIRST_BYTE_MS + SEARCH_MS;
    return FIRST_BYTE_MS + (typeof body === "string" ? body.length / SLOW_LINK_BYTES_PER_MS : 0);
}

function read<Fields>(address: Address, request: Request, { status, text, retryAfterMs }: Incoming): Answer<Fields> {
    const fields = parseObject(text);
    if (fields && status === 200) return { fields: fields as Fields };
    const { error_code, message } = fields ?? {};
    if (typeof error_code === "number" && typeof message === "string") {
        if (error_code === WRONG_METHOD || message.startsWith(UNKNOWN_VERSION)) {
            const versions = `The library has version ${VERSION}, and the broker has 0.7 or older.`;
            return { error: errorIn({ error_code: OLD_BROKER, message: `${versions} Upgrade the brokers first.` }) };
        }
        return { fields: fields as Partial<Fields>, error: errorIn({ error_code, message }), retryAfterMs };
    }
    const route = `${request.method} ${request.path.split("?")[0]}`;
    const problem = `${address.url} has answered ${route} with status ${status}, and without the JSON of Kontiki's API.`;
    return { error: foreignError(`${problem} Check the URL, and any proxy before the brokers.`, status), retryAfterMs };
}
