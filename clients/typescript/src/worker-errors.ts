// The errors of a worker about its handlers.
import { brand } from "./brand.js";
import { KontikiError } from "./errors.js";

/** The worker has aborted a job. The job's `signal.reason` and `onError` have this error. */
export class Aborted extends KontikiError {}

/** The handler has exceeded its `timeoutMs`. The try has failed. */
export class HandlerTimeout extends Aborted {}

/** The handler has not ended within the grace of a stop. The job is given back. */
export class GraceEnded extends Aborted {}

/** The job was cancelled, or its lock could not be renewed. */
export class LockLost extends Aborted {}

/** A handler ignores its abort. It keeps its slot and its job until it ends. */
export class HandlerStuck extends KontikiError {}

/** Stuck handlers keep the worker from running any job. End the process, so that its supervisor starts it again. */
export class WorkerStuck extends KontikiError {}

/** The worker has no handler for a job. */
export class UnknownName extends KontikiError {}

/** The job is accepted without its result, and does not run again. */
export class ResultLost extends KontikiError {}

/** @internal */
export const WORKER_ERRORS = {
    Aborted,
    HandlerTimeout,
    GraceEnded,
    LockLost,
    HandlerStuck,
    WorkerStuck,
    UnknownName,
    ResultLost,
};
brand(WORKER_ERRORS);
