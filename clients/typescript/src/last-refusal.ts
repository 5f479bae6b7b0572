// Keeps a broker's reason for the error of a call whose time is over.
import { nowMs } from "./clock.js";
import { reworded, withSentence, type Unavailable } from "./errors.js";

/** A call's last attempt often gets no answer, because the deadline cuts it short. */
export class LastRefusal {
    #noted?: { whenMs: number; refusal: Unavailable };

    /** A proxy's answer counts too, but does not replace a broker's. */
    note(error: Unavailable): void {
        const hasReason = this.#noted?.refusal.code !== undefined;
        if (error.code !== undefined || (error.status !== undefined && !hasReason)) {
            this.#noted = { whenMs: nowMs(), refusal: error };
        }
    }

    /** Adds the refusal to an error without a broker's reason, unless the refusal is older than the call. */
    explain(error: Unavailable, sinceMs: number): Unavailable {
        if (error.code !== undefined || !this.#noted || this.#noted.whenMs < sinceMs) return error;
        const { message, status, code } = this.#noted.refusal;
        if (code === undefined && error.status !== undefined) return error;
        const both = withSentence(error, `An earlier request was refused: ${message}`);
        return reworded({ status, code, cause: error.cause }, both, error.mayHaveEffect);
    }
}
