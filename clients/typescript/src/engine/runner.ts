import { AsyncResource } from "node:async_hooks";

import { clearTimeout, nowMs, setImmediate, setTimeout } from "../clock.js";
import type { KontikiError } from "../errors.js";
import { isAwaited } from "../job-lookup.js";
import type { Settings } from "../transport.js";
import { LateCalls } from "../steps/late-calls.js";
import { Aborted, HandlerTimeout } from "../worker-errors.js";
import { DeliveredJob, type Delivery } from "./delivery.js";
import type { Handlers } from "./handlers.js";
import { unpack, type Fact, type Opening, type Plan, type ToRunner } from "./messages.js";
import { networkFor } from "./network.js";
import { QUICK_MS_MAX, roomMaxOf } from "./prefetch.js";
import { SharedThread, type Link } from "./shared-thread.js";
import { Slots } from "./slots.js";
import { startInTurn } from "./turns.js";
import { GIVE_BACK, KEEP_PLACE, TIMEOUT_REASON, type Verdict } from "./verdict.js";
import type { WorkerLog } from "./worker-log.js";

const COLLECT_MS = 1;

/** The half of a worker on the application's thread. It runs the jobs that its Dispatcher hands over. */
export class Runner {
    readonly #slots = new Slots();
    /** These jobs wait for a handler to end. The oldest is first. */
    readonly #prefetched = new Map<number, Delivery>();
    /** These wait only for their turns. */
    readonly #waiting: [slot: number, delivery: Delivery][] = [];
    readonly #running = new Map<number, DeliveredJob>();
    readonly #succeeded: number[] = [];
    /** The jobs that run, or whose turn is due. */
    #busy = 0;
    #collecting?: NodeJS.Timeout;
    #isReportDue = false;
    #link?: Link;
    /** The async context of `run()`. Each job starts in it, whichever job or worker has caused the start. */
    #context?: AsyncResource;
    #isStopping = false;
    /** A held job was late. Those behind it must not pass it, so none starts until a job for a free handler comes. */
    #isLate = false;

    constructor(
        readonly plan: Plan,
        private readonly settings: Settings,
        private readonly handlers: Handlers,
        readonly log: WorkerLog,
    ) {}

    async run(): Promise<void> {
        if (this.#isStopping) return;
        const context = (this.#context = new AsyncResource("KontikiWorker"));
        const error = await new Promise<KontikiError | undefined>((resolve) => {
            this.#link = SharedThread.open(this.#opening(), (message) => {
                if (message.type === "done") resolve(message.error && unpack(message.error));
                else context.runInAsyncScope(() => this.#receive(message));
            });
        });
        const link = this.#link;
        this.#link = undefined;
        this.#isStopping = true;
        for (const job of this.#running.values()) DeliveredJob.abort(job, new Aborted("The worker has ended."));
        await link?.close();
        this.log.stopped(error);
        if (error) throw error;
    }

    stop(signal?: NodeJS.Signals): void {
        if (this.#isStopping) return;
        this.#isStopping = this.handlers.isStopping = true;
        if (!this.#link) return;
        this.#link.post({ type: "stop", graceEndsAt: nowMs() + this.plan.graceMs });
        this.log.stopping(this.#running.size, signal);
    }

    resize(concurrency: number): void {
        this.plan.concurrency = concurrency;
        this.#link?.post({ type: "resize", concurrency, slots: this.#growSlots() });
        this.#startSome();
    }

    note(fact: Fact): void {
        this.plan[fact] = true;
        this.#link?.post({ type: "note", fact });
    }

    endGrace(): void {
        this.#link?.post({ type: "stop", graceEndsAt: nowMs() });
    }

    #opening(): Opening {
        const asksForTokens = typeof this.settings.token === "function";
        const settings = asksForTokens ? { ...this.settings, token: undefined } : this.settings;
        return { plan: this.plan, settings, network: networkFor(settings), asksForTokens, slots: this.#growSlots() };
    }

    #growSlots(): SharedArrayBuffer {
        return this.#slots.growTo(this.plan.concurrency + roomMaxOf(this.plan));
    }

    #receive(message: Exclude<ToRunner, { type: "done" }>): void {
        switch (message.type) {
            case "callError":
                return this.handlers.lateCalls?.noteError(message.delivery);
            case "ready":
                this.handlers.lateCalls = new LateCalls();
                return this.log.started();
            case "start":
                for (const [slot, delivery] of message.jobs) this.#prefetched.set(slot, delivery);
                return this.#startSome();
            case "late":
                return this.#giveBackHeld();
            case "isolating": {
                const { delivery } = message;
                this.#link?.post({ type: "awaited", delivery, isAwaited: isAwaited(delivery.queue, delivery) });
                return this.log.isolating(new DeliveredJob(delivery, this.handlers));
            }
            case "completed":
                return message.deliveries.forEach((one) => this.log.completed(new DeliveredJob(one, this.handlers)));
            case "abort": {
                if (this.#prefetched.delete(message.slot)) return this.#finish(message.slot, GIVE_BACK);
                const job = this.#running.get(message.slot);
                return job && DeliveredJob.abort(job, unpack(message.error));
            }
            case "report":
                return this.#report(unpack(message.error), message.delivery);
            case "needToken":
                void this.#sendToken();
        }
    }

    /** Turns may overtake each other, so each one starts the oldest job. */
    #startSome(): void {
        const now = nowMs();
        const startOldest = () => {
            const [slot, delivery] = this.#waiting.shift()!;
            void this.#runJob(slot, delivery).then((verdict) => {
                this.#busy -= 1;
                this.#finish(slot, verdict);
                if (this.#prefetched.size > 0) this.#startSome();
            });
        };
        for (const job of this.#prefetched) {
            if (this.#busy >= this.plan.concurrency) return;
            this.#busy += 1;
            this.#prefetched.delete(job[0]);
            this.#waiting.push(job);
            this.#context!.runInAsyncScope(startInTurn, undefined, startOldest, now);
        }
    }

    #giveBackHeld(): void {
        this.#isLate = true;
        for (const [slot, { startBy }] of this.#prefetched) {
            if (startBy !== undefined && this.#prefetched.delete(slot)) this.#finish(slot, KEEP_PLACE);
        }
    }

    async #runJob(slot: number, delivery: Delivery): Promise<Verdict> {
        // The broker ends the job by its own clock. If it disagrees, a take for a free handler brings the job again.
        if (delivery.isPrefetched && Date.now() > (delivery.expiresAtMs ?? Infinity)) return KEEP_PLACE;
        const job = new DeliveredJob(delivery, this.handlers, (progress) => {
            if (this.#running.get(slot) === job) this.#slots.at(slot).noteProgress(progress);
        });
        const named = this.handlers.find(job.name);
        const handler = delivery.limits ? { ...named, ...delivery.limits } : named;
        const [now, { startBy }] = [nowMs(), delivery];
        const moreTries = DeliveredJob.moreTries(job);
        const isLate = startBy !== undefined && (this.#isLate || now >= startBy);
        if (this.#isStopping || isLate || !this.#slots.at(slot).start(now, job.attempt, handler, moreTries)) {
            if (startBy === undefined) return GIVE_BACK;
            this.#giveBackHeld();
            return KEEP_PLACE;
        }
        this.#isLate = false;
        this.#running.set(slot, job);
        const verdict = await this.handlers.run(handler, job, delivery.keepsResult);
        this.#running.delete(slot);
        const endAt = nowMs();
        if (endAt < now + QUICK_MS_MAX) this.#slots.at(slot).noteQuickEnd(endAt);
        return verdict;
    }

    #finish(slot: number, verdict: Verdict): void {
        if (this.#slots.at(slot).succeed(verdict)) {
            this.#succeeded.push(slot);
            this.#reportSuccessesSoon();
        } else {
            this.#slots.at(slot).end();
            this.#link?.post({ type: "ended", slot, verdict });
        }
    }

    /** The successes of one turn of the event loop share a message. So do those of quick prefetched jobs. */
    #reportSuccessesSoon(): void {
        if (this.#isReportDue) return;
        const report = () => {
            this.#collecting = undefined;
            this.#isReportDue = false;
            this.#link?.post({ type: "succeeded", slots: this.#succeeded.splice(0) });
        };
        if (this.#succeeded.length < this.#prefetched.size) {
            this.#collecting ??= setTimeout(report, COLLECT_MS);
        } else {
            clearTimeout(this.#collecting);
            this.#isReportDue = true;
            setImmediate(report);
        }
    }

    #report(error: KontikiError, delivery: Delivery | undefined): void {
        if (!delivery) return this.log.report(error);
        const job = new DeliveredJob(delivery, this.handlers);
        if (!(error instanceof HandlerTimeout)) return this.log.report(error, job);
        this.log.failed(job, error, TIMEOUT_REASON, job.isLastTry);
    }

    async #sendToken(): Promise<void> {
        const { token } = this.settings;
        try {
            const fresh = typeof token === "function" ? await token() : "";
            this.#link?.post({ type: "token", token: fresh });
        } catch (error) {
            this.#link?.post({ type: "noToken", reason: error instanceof Error ? error.message : "" });
        }
    }
}
