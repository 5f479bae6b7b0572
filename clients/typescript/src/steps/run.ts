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

export function suspension(isStop: boolean): Suspended {
    return new Suspended(isStop ? STOPS : WAITS);
}
