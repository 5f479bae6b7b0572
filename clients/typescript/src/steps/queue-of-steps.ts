import type { NameOf, ResultOf } from "../job-types.js";
import type { Queue } from "../queue.js";
import type { Caller } from "../transport.js";
import type { Place } from "../types.js";
import { listChildren, sendSignal } from "./shown.js";
import type { Child, ChildArguments, ChildInfo, ChildOptions } from "./types.js";

/** A part of `Queue`: its calls for the steps and the children of jobs. */
export abstract class QueueOfSteps<Jobs> {
    readonly #route: { caller: Caller; topic: string };

    /** @internal */
    constructor(route: { caller: Caller; topic: string }) {
        this.#route = route;
    }

    /** @internal */
    get route(): { caller: Caller; topic: string } {
        return this.#route;
    }

    /** Gives a child for `Job.callMany`, with the type of its result. It stores nothing. */
    child<Name extends NameOf<Jobs>>(
        name: Name,
        ...rest: ChildArguments<Jobs, Name, ChildOptions>
    ): Child<ResultOf<Jobs, Name>>;
    child(name: string, data?: unknown, options: ChildOptions = {}): Child {
        return { ...options, queue: this as unknown as Queue, name, data };
    }

    /**
     * Stores the value for the job's `waitFor(name)`, also before the job waits. The same value again is no error.
     *
     * @throws {KontikiError} With status 404, the job is unknown. With 409, it has ended, its wait has timed out, or the
     * signal has another value already.
     * @throws {Unavailable} With `mayHaveEffect`, the job may have got the signal.
     */
    async signal(job: Place | string, name: string, value?: unknown): Promise<void> {
        await sendSignal(this.route.caller, this.route.topic, [job, name], value);
    }

    /** Lists the children of an unfinished job's call, and reads further pages on demand. */
    children(
        job: Place | string,
        step: string,
        filter: { state?: ChildInfo["state"] } = {},
    ): AsyncGenerator<ChildInfo> {
        return listChildren(this.route.caller, this.route.topic, [job, step], filter);
    }
}
