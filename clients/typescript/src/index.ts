export { Client, type ClientOptions } from "./client.js";
export { JobFailed, KontikiError, Unavailable, WaitTimeout } from "./errors.js";
export { Reject, Retry, Snooze, type Job } from "./job.js";
export type { Logger } from "./logger.js";
export type { Added, AddOptions, NewJob } from "./new-job.js";
export { Queue, type ScheduleOptions, type WaitOptions } from "./queue.js";
export type { JobInfo, Place, QueueInfo, QueueRules } from "./types.js";
export {
    Aborted,
    GraceEnded,
    HandlerStuck,
    HandlerTimeout,
    LockLost,
    UnknownName,
    WorkerStuck,
} from "./worker-errors.js";
export { Worker, type HandleOptions, type WorkerOptions } from "./worker.js";
