import { Reject, Retry, type Job } from "../job.js";
import { escaped, quoted, STDERR, type Logger } from "../logger.js";
import type { Plan } from "./messages.js";
import { reasonOf } from "./reason.js";

const REASON_LENGTH_MAX = 16_384;

export interface Listeners {
    completed: (job: Job) => unknown;
    failed: (job: Job, error: unknown, isDead: boolean) => unknown;
}

/** Tells the application what its worker does, by `onError` or else by the logger. No method throws. */
export class WorkerLog {
    readonly listeners = { completed: [] as Listeners["completed"][], failed: [] as Listeners["failed"][] };
    readonly #shortOfTries = new Set<string>();

    constructor(
        private readonly plan: Plan,
        private readonly logger: Logger,
        private readonly onError?: (error: unknown, job: Job | undefined) => unknown,
    ) {}

    started(): void {
        const { name, queues, concurrency } = this.plan;
        this.#write("info", `The worker ${name} has started: queues ${queues.join(", ")}; concurrency ${concurrency}.`);
    }

    stopping(running: number, signal?: NodeJS.Signals): void {
        const line = `The worker ${this.plan.name} is stopping.`;
        if (running === 0) return this.#write("info", line);
        const hint = signal === "SIGINT" ? " Press Ctrl-C again to give them back now." : "";
        this.#write(
            signal ? "warn" : "info",
            `${line} ${running} running job(s) get ${this.plan.graceMs / 1000} s.${hint}`,
        );
    }

    stopped(error?: unknown): void {
        const line = `The worker ${this.plan.name} has stopped`;
        if (error instanceof Error) this.#write("error", `${line}: ${escaped(error.message)}`);
        else this.#write("info", `${line}.`);
    }

    lingering(leftMs: number, endsAtCtrlC: boolean): void {
        const why = "The process still runs, because a server, a timer or other work is active.";
        const hint = endsAtCtrlC ? " Press Ctrl-C to end it now." : "";
        this.#write("warn", `${why} It ends in ${Math.round(leftMs / 1000)} s.${hint}`);
    }

    isolating(job: Job): void {
        const news = "has its last try after a crash. It starts once no other job runs.";
        this.#write("warn", `${subjectOf(job)} ${news}`);
    }

    /** It warns once for each queue. */
    lacksTries(job: Job): void {
        if (this.#shortOfTries.has(job.queue)) return;
        this.#shortOfTries.add(job.queue);
        const news = "asks for more tries, but its queue or subscription runs each job only once.";
        this.#write("warn", `${subjectOf(job)} ${news} Raise those tries with ensure.`);
    }

    completed(job: Job): void {
        for (const listener of this.listeners.completed) this.#tell(() => listener(job));
    }

    /** Calls only the listeners. */
    tellFailure(job: Job, error: unknown, isDead: boolean): void {
        for (const listener of this.listeners.failed) this.#tell(() => listener(job, error, isDead));
    }

    failed(job: Job, error: unknown, reason: string, isDead: boolean): void {
        this.tellFailure(job, error, isDead);
        if (this.onError && !(error instanceof Reject || error instanceof Retry)) return this.report(error, job);
        const [summary = "", ...trace] = reason.slice(0, REASON_LENGTH_MAX).split("\n");
        const fate = `${isDead ? "is dead after" : "has failed in"} try ${job.attempt}`;
        const lines = [`${subjectOf(job)} ${fate}: ${quoted(summary)}`, ...trace.map(escaped)];
        this.#write(isDead ? "error" : "warn", lines.join("\n    "));
    }

    report(error: unknown, job?: Job): void {
        const { onError } = this;
        if (onError) guarded("onError", () => onError(error, job));
        else this.#write("warn", `${job ? `${subjectOf(job)}: ` : ""}${escaped(String(error))}`);
    }

    #tell(call: () => unknown): void {
        guarded("A listener", call, (line) => this.#write("error", line));
    }

    #write(level: keyof Logger, message: string): void {
        guarded("The logger", () => this.logger[level](message));
    }
}

function guarded(subject: string, call: () => unknown, write = (line: string) => STDERR.error(line)): void {
    new Promise((resolve) => resolve(call())).catch((error: unknown) => {
        const lines = reasonOf(error, { hasClass: false }).split("\n");
        write(`${subject} has failed: ${lines.map(escaped).join("\n    ")}`);
    });
}

function subjectOf({ id, name, queue }: Job): string {
    return `The job ${quoted(id)}${name === null ? "" : ` (${quoted(name)})`} of the queue ${quoted(queue)}`;
}
