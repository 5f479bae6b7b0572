// Ties the name of a job to its data and its result. Nothing here is checked at run time.
import type { Job } from "./job.js";

/**
 * The form of the type argument of `Client.queue` and `Worker`.
 *
 * @example
 * interface Jobs {
 *     export: { data: { user: number }; result: { url: string } };
 *     sweep: { data: undefined };
 * }
 */
export type JobTypes<Jobs> = { [Name in keyof Jobs]: { data: unknown; result?: unknown } };

/** Without a type argument, every name is allowed, and each call may declare its own data. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- only `any` lets a typed Queue pass as a plain Queue
export type Untyped = any;

type FieldOf<Jobs, Name, Field extends string> = Name extends keyof Jobs
    ? Field extends keyof Jobs[Name]
        ? Jobs[Name][Field]
        : unknown
    : unknown;

export type NameOf<Jobs> = keyof Jobs & string;
export type DataOf<Jobs, Name, Declared = unknown> = unknown extends Jobs ? Declared : FieldOf<Jobs, Name, "data">;
export type ResultOf<Jobs, Name> = unknown extends Jobs ? unknown : FieldOf<Jobs, Name, "result">;
export type JobOf<Jobs, Name extends NameOf<Jobs>> = Job<DataOf<Jobs, Name>>;

export type HandlerOf<Jobs, Name, Declared = unknown> = (
    job: Job<DataOf<Jobs, Name, Declared>>,
) => ResultOf<Jobs, Name> | PromiseLike<ResultOf<Jobs, Name>>;
