// One step of a FakeClient's job.
import type { SavedStep, StepInfo } from "../steps/types.js";
import type { Contents } from "./contents.js";
import type { Entry } from "./entry.js";

export interface Step extends StepInfo {
    value?: string;
    error?: string;
    digest?: string;
    call?: Call;
    /** It rises with the ends of the steps. */
    rank?: number;
}

export interface Call {
    jobs: Entry[];
    /** These are the children of the first request. */
    contents: Contents[];
    /** Invariant: it counts the jobs that have not ended. */
    unfinished: number;
    /** Its parent has ended. After a redrive, it adds the children again that were not accepted. */
    isClosed?: boolean;
}

export function publicOf(step: Step): SavedStep {
    const shown = { ...step };
    for (const name of ["call", "digest", "rank"] as const) delete shown[name];
    return shown;
}

export function until(duration: string | undefined): { until_ms?: number } {
    return duration === undefined ? {} : { until_ms: Date.now() + parseInt(duration) };
}
