import { atDeadline, nowMs } from "./clock.js";
import { KontikiError, Unavailable } from "./errors.js";

const TOKEN_PATIENCE_MS = 10_000; // then a token function that has not answered is called again

export interface Credentials {
    /** The name for a login with `password`. */
    user?: string;
    password?: string;
    /** A bearer token, or a function that gives one. The function is called again when a broker refuses its token. */
    token?: string | (() => string | Promise<string>);
}

/** The header `Authorization`. Concurrent requests share one call of the token function. */
export class Login {
    readonly #newToken?: () => string | Promise<string>;
    #header?: string;
    #pending?: { header: Promise<string>; since: number };

    constructor({ user, password, token }: Credentials) {
        if ((user === undefined) !== (password === undefined)) {
            throw new TypeError("Give both user and password, or neither.");
        }
        if (user !== undefined && token !== undefined) throw new TypeError("Give either user and password, or token.");
        if (user !== undefined) this.#header = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
        else if (typeof token === "function") this.#newToken = token;
        else if (token !== undefined) this.#header = bearer(token);
    }

    async header(deadline: number): Promise<string | undefined> {
        if (this.#header || !this.#newToken) return this.#header;
        if (!this.#pending || nowMs() - this.#pending.since > TOKEN_PATIENCE_MS) {
            this.#pending = { header: this.#renew().finally(() => (this.#pending = undefined)), since: nowMs() };
        }
        const { header } = this.#pending;
        return new Promise((resolve, reject) => {
            const cancel = atDeadline(deadline, () =>
                reject(new Unavailable("The token function has not answered.", { mayHaveEffect: false })),
            );
            header.finally(cancel).then(resolve, reject);
        });
    }

    /** Forgets a header that a broker has refused. Returns false if there can be no other. */
    discard(refused: string | undefined): boolean {
        if (!this.#newToken) return false;
        if (this.#header === refused) this.#header = undefined;
        return true;
    }

    async #renew(): Promise<string> {
        let token;
        try {
            token = await this.#newToken?.();
        } catch (cause) {
            throw new Unavailable("The token function has failed.", { cause, mayHaveEffect: false });
        }
        this.#header = bearer(token);
        return this.#header;
    }
}

function bearer(token: unknown): string {
    if (typeof token === "string" && /^[!-~]+$/.test(token.trim())) return `Bearer ${token.trim()}`;
    throw new KontikiError("A token must be a text of ASCII characters without blanks.");
}
