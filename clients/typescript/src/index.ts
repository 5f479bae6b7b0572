export type { BatchInfo, Failure } from "./batches.js";
export { Client, type ClientOptions } from "./client.js";
export { JobFailed, KontikiError, Unavailable, WaitTimeout } from "./errors.js";
export type { Flow, FlowJob, FlowOptions, FlowStep } from "./flow.js";
export type { Hook, OutgoingJob } from "./hooks.js";
export type { JobFilter, WaitOptions } from "./job-lookup.js";
export type { HandlerOf, JobOf, JobTypes } from "./job-types.js";
export { Reject, Retry, Snooze, type Job } from "./job.js";
export type { LetterFilter, RedriveOptions } from "./letters.js";
export type { Logger } from "./logger.js";
export type { Added, AddOptions, NewJob, NewJobOf } from "./new-job.js";
export { Queue } from "./queue.js";
export type { ScheduleInfo, ScheduleOptions } from "./schedules.js";
export { ChildFailed, StepRefused, Suspended, type ChildOutcome } from "./steps/errors.js";
export type { CallOptions, Child, ChildInfo, ChildOptions, ParentInfo, StepInfo, Stored } from "./steps/types.js";
export {
    Subscription,
    Topic,
    type PublishOptions,
    type SubscriptionInfo,
    type SubscriptionRules,
    type TopicOptions,
} from "./topic.js";
export type { JobInfo, JobTry, Place, Priority, QueueInfo, QueueRules, When } from "./types.js";
export {
    Aborted,
    GraceEnded,
    HandlerStuck,
    HandlerTimeout,
    LockLost,
    ResultLost,
    UnknownName,
    WorkerStuck,
} from "./worker-errors.js";
export { Worker, type HandleOptions, type WorkerOptions } from "./worker.js";
