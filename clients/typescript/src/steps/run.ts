// Tells whether the calling code is inside the function of a step, and makes the error that unwinds it.
import { AsyncLocalStorage } from "node:async_hooks";

import { Suspended } from "./errors.js";

const WAITS = "The job waits, and its handler runs again afterwards. Let this error pass.";
const STOPS = "The worker stops, and another one continues the job. Let this error pass.";

/** The function of a step. */
export interface Run {
    /** These are the steps of its job. */
    steps: object;
    name: string;
    hasEnded: boolean;
    isInterrupted: boolean;
}

export const inside = new AsyncLocalStorage<Run>();

let isListening = false;

/** An `async` function that the handler has not awaited yet rejects with `Suspended` too, which would end the process. */
function onUnhandledRejection(reason: unknown): void {
    if (reason instanceof Suspended || process.listenerCount("unhandledRejection") > 1) return;
    // Node then deals with it as if this listener had never been there.
    process.off("unhandledRejection", onUnhandledRejection);
    isListening = false;
    void Promise.resolve().then(() => {
        throw reason;
    });
}

export function suspension(isStop: boolean): Suspended {
    if (!isListening) process.on("unhandledRejection", onUnhandledRejection);
    isListening = true;
    return new Suspended(isStop ? STOPS : WAITS);
}
