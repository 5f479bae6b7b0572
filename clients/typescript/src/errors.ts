// The errors of calls, and the broker's codes that the library tells apart.
import { brand } from "./brand.js";

export const BAD_REQUEST = 40001;
export const NO_QUEUE = 40401;
export const NO_GROUP = 40405;
export const NOT_FOUND = 40406;
export const CONFLICT = 40903;
export const WRONG_METHOD = 40501;
export const OLD_BROKER = 41201;

interface Details {
    status?: number;
    code?: number;
    cause?: unknown;
}

/** A call has failed. */
export class KontikiError extends Error {
    /** The HTTP status, if a broker has answered. */
    readonly status: number | undefined;
    /** The API's `error_code`. Its first three digits are the status. */
    readonly code: number | undefined;

    constructor(message: string, details: Details = {}) {
        super(message, details);
        this.name = new.target.prototype.name;
        this.status = details.status;
        this.code = details.code;
    }
}

/** No broker has served the call in time. */
export class Unavailable extends KontikiError {
    /** False if no request was sent. Otherwise a change may have taken effect, or may do so later. */
    readonly mayHaveEffect: boolean;

    constructor(message: string, details: Details & { mayHaveEffect?: boolean } = {}) {
        super(message, details);
        this.mayHaveEffect = details.mayHaveEffect ?? true;
    }
}

/** The timeout of `Queue.wait` or `Job.waitFor` is over. After the first, the awaited job stays in its queue. */
export class WaitTimeout extends KontikiError {
    /** The name in `Job.waitFor`. */
    declare readonly step?: string;
}

/** The job of `Queue.wait` has ended without being accepted. */
export class JobFailed extends KontikiError {
    constructor(
        message: string,
        readonly outcome: "dead" | "cancelled" | "dropped" | "redriven-or-dropped",
        /** The job's last error. */
        readonly reason: string | null,
    ) {
        super(message);
    }
}

brand({ KontikiError, Unavailable, WaitTimeout, JobFailed });

export function needsBroker(subject: string): KontikiError {
    return new KontikiError(
        `${subject} needs a broker, and a FakeClient has none. Use startBroker of kontiki/testing.`,
    );
}

/** Keeps the status, the code and the cause. */
export function reworded({ status, code, cause }: Details, message: string, mayHaveEffect: boolean): Unavailable {
    return new Unavailable(message, { status, code, mayHaveEffect, ...(cause !== undefined && { cause }) });
}

/** An error in the API's form. */
export interface Problem {
    error_code: number;
    message: string;
}

export function errorIn({ error_code: code, message }: Problem): KontikiError {
    const status = Math.floor(code / 100);
    const Kind = [408, 429, 502, 503, 504].includes(status) ? Unavailable : KontikiError;
    return new Kind(message, { status, code });
}

/** For an answer that is not the API's, such as a proxy's. A repeat may pass, unless the request is at fault. */
export function foreignError(message: string, status: number): KontikiError {
    return new ([400, 413, 414, 431].includes(status) ? KontikiError : Unavailable)(message, { status });
}

/** True if a worker gains nothing by repeating the request. Only a broker's answer has a code. */
export function isFinal({ code, status = 0 }: KontikiError): boolean {
    return code !== undefined && [400, 401, 403, 404, 405, 409, 412].includes(status);
}

export function isForbidden(error: unknown): boolean {
    return error instanceof KontikiError && error.status === 403 && isFinal(error);
}

/** True if a broker or a proxy has refused the content or the size of a request. */
export function isAboutBody(error: unknown): boolean {
    return error instanceof KontikiError && (error.status === 400 || error.status === 413);
}

/** The error's message may lack its full stop. */
export function withSentence({ message }: Error, sentence: string): string {
    return `${message.replace(/\.$/, "")}. ${sentence}`;
}
