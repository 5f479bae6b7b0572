import type { Backoff, Failure } from "../backoff.js";
import { jittered, nowMs, setImmediate, setTimeout, sleep } from "../clock.js";
import { isFinal, Unavailable, type KontikiError } from "../errors.js";
import type { LockLost } from "../worker-errors.js";
import { Admission } from "./admission.js";
import { BATCH_MAX } from "./batches.js";
import type { Delivery } from "./delivery.js";
import { Holdings } from "./holdings.js";
import type { Isolation } from "./isolation.js";
import type { Lease, Taken } from "./lease.js";
import type { LoopWatch } from "./loop-watch.js";
import { pack, type Opening, type Plan, type ToDispatcher, type ToRunner } from "./messages.js";
import { Prefetch } from "./prefetch.js";
import { Renewer } from "./renewer.js";
import { Reporter } from "./reporter.js";
import type { Routes } from "./routes.js";
import { Settler, TIMEOUT_MS_FIRST, TIMEOUT_MS_MAX } from "./settler.js";
import { Slots } from "./slots.js";
import { GIVE_BACK, KEEP_PLACE, type Verdict } from "./verdict.js";
import { Watchdog } from "./watchdog.js";

// Failed renewals and verdicts are repeated at this pace, because a new leader gives an overdue lock only one second.
const TICK_MS = 100;
const PAUSE_MS_MAX = 30_000; // whatever Retry-After says
const CLOSING_MS = 4000; // after the grace, for the aborts and the last verdicts

/** Fills a worker's slots, and follows each job from its take to its verdict. No handler can block its thread. */
export class Dispatcher {
    readonly #plan: Plan;
    readonly #slots = new Slots();
    readonly #prefetch: Prefetch;
    readonly #held: Holdings;
    readonly #reporter: Reporter;
    readonly #admission: Admission;
    readonly #renewer: Renewer;
    readonly #watchdog: Watchdog;
    readonly #settler: Settler;
    readonly #backoff: Backoff;

    #reserved = 0; // for the take that is under way
    #takeAt = Infinity; // until the queues are checked
    #isStopping = false;
    #graceEndsAt = Infinity;
    #failure?: KontikiError;
    #isStepDue = false;
    #isDone = false;

    constructor(
        { plan, slots }: Opening,
        private readonly routes: Routes,
        private readonly isolation: Isolation,
        loop: LoopWatch,
        private readonly post: (message: ToRunner) => void,
    ) {
        this.#plan = plan;
        this.#slots.attach(slots);
        this.#prefetch = new Prefetch(plan);
        this.#held = new Holdings(this.#slots);
        this.#reporter = new Reporter(post);
        this.#admission = new Admission((suspect) => this.#judge(suspect));
        this.#renewer = new Renewer(routes, this.#reporter, this.#onRenewed.bind(this), this.#onLost.bind(this));
        this.#watchdog = new Watchdog(plan, this.#slots, loop, this.#reporter, post);
        this.#settler = new Settler(routes, this.#reporter, (settled, taken) => this.#onSettled(settled, taken));
        this.#backoff = routes.transport.newBackoff();
    }

    get jobsAtRisk(): number {
        return this.#reserved + this.#held.unsettled.filter((lease) => !lease.isStuck(nowMs())).length;
    }

    get busySince(): number {
        return this.#held.busySince(nowMs());
    }

    get hasHandlerInTime(): boolean {
        return this.#held.hasHandlerInTime(nowMs());
    }

    async start(): Promise<void> {
        this.#tick();
        for (let timeoutMs = TIMEOUT_MS_FIRST; ; timeoutMs = Math.min(2 * timeoutMs, TIMEOUT_MS_MAX)) {
            const failure = await this.routes.checkQueues(timeoutMs);
            if (!failure) break;
            if (!(failure.error instanceof Unavailable)) return this.#fail(failure.error);
            await sleep(this.#pauseMsAfter(failure));
            if (this.#isStopping) return;
        }
        this.post({ type: "ready" });
        this.#backoff.reset();
        this.#takeAt = 0;
        this.#stepSoon();
    }

    receive(message: Exclude<ToDispatcher, { type: "token" | "noToken" }>): void {
        switch (message.type) {
            case "succeeded":
                return this.#collectSuccesses(message.slots);
            case "ended":
                return this.#onEnded(message.slot, message.verdict);
            case "awaited":
                return this.isolation.noteAwaited(message.delivery, message.isAwaited);
            case "resize":
                this.#slots.attach(message.slots);
                this.#plan.concurrency = message.concurrency;
                return this.#stepSoon();
            case "tellCompleted":
                this.#plan.tellsCompleted = true;
                return;
            case "stop":
                return this.#stop(message.graceEndsAt);
        }
    }

    /** Negative after a lowered concurrency, or if a request has taken jobs although some of its verdicts have failed. */
    get #free(): number {
        return this.#plan.concurrency + this.#prefetch.room - this.#held.all.size - this.#reserved;
    }

    /** Whether a request with verdicts may also take jobs. */
    get #mayRefill(): boolean {
        return !this.#isStopping && this.#free >= 0 && this.#admission.isEmpty && !this.isolation.isActive;
    }

    #tick(): void {
        if (this.#isDone) return;
        const now = nowMs();
        this.#collectSuccesses(this.#held.bySlot.keys());
        this.#watchHandlers(now);
        this.isolation.tick(now);
        this.#held.readSlots(now);
        this.#renewer.tick(this.#held.all, now);
        this.#settler.tick(this.#mayRefill);
        this.#stepSoon();
        setTimeout(() => this.#tick(), Math.round(jittered(TICK_MS, 0.5, 1.5)));
    }

    /** All events of one turn of the event loop share a step, and so its requests. */
    #stepSoon(): void {
        if (this.#isStepDue || this.#isDone) return;
        this.#isStepDue = true;
        setImmediate(() => {
            this.#isStepDue = false;
            this.#releaseAdmitted();
            this.#settler.flush(this.#mayRefill);
            if (this.#isStopping) this.#endIfOver();
            else if (this.#free > 0 && this.#reserved === 0 && nowMs() >= this.#takeAt) void this.#take();
        });
    }

    #stop(graceEndsAt: number): void {
        this.#isStopping = true;
        // The Runner may be blocked, so these verdicts do not wait for it.
        for (const [slot, lease] of this.#held.bySlot) {
            if (this.#slots.at(slot).withdraw()) this.#settler.add(lease, KEEP_PLACE);
        }
        this.#graceEndsAt = Math.min(this.#graceEndsAt, graceEndsAt);
        this.#stepSoon();
    }

    #fail(error: KontikiError, graceMs = this.#plan.graceMs): void {
        this.#failure = error;
        this.#stop(nowMs() + graceMs);
    }

    #endIfOver(): void {
        const unsettled = this.#held.unsettled.length;
        if (unsettled + this.#reserved > 0 && nowMs() < this.#graceEndsAt + CLOSING_MS) return;
        if (unsettled > 0) {
            const message = `No broker has answered the verdicts of ${unsettled} job(s). They may run again.`;
            this.#reporter.report(new Unavailable(message));
        }
        this.#isDone = true;
        this.isolation.end(this);
        this.post({ type: "done", error: this.#failure && pack(this.#failure) });
    }

    async #take(): Promise<void> {
        if (!this.#admission.isEmpty) return;
        const isSingle = this.isolation.isActive;
        this.#reserved = this.isolation.grantTake(this, Math.min(this.#free, BATCH_MAX), nowMs());
        if (this.#reserved === 0) return;
        // A job that ends during the take may have added another one.
        const endsBurst = this.#plan.burst && this.#held.all.size === 0;
        const { taken, error, retryAfterMs } = await this.routes[endsBurst ? "takeLast" : "take"](this.#reserved);
        this.#reserved = 0;
        if (isSingle && taken.length === 0) this.isolation.end(this);
        if (!error) {
            this.#backoff.reset();
            this.#onTaken(taken);
            if (endsBurst && taken.length === 0) this.#stop(nowMs());
        } else if (isFinal(error)) {
            this.#fail(error);
        } else {
            this.#takeAt = nowMs() + this.#pauseMsAfter({ error, retryAfterMs });
        }
    }

    #pauseMsAfter(failure: Failure): number {
        this.#reporter.reportRepeated(failure.error);
        return Math.min(this.#backoff.pauseMsAfter(failure), PAUSE_MS_MAX);
    }

    #onTaken(taken: Taken[]): void {
        const now = nowMs();
        const leases = taken.map((one) => this.#held.add(one));
        if (this.#isStopping) for (const lease of leases) this.#settler.add(lease, KEEP_PLACE);
        else this.#handOver(leases.filter((lease) => this.#admission.admit(lease, now)));
        if (!this.#admission.isEmpty) this.#renewer.tick(leases, now);
        this.#stepSoon();
    }

    #judge(suspect: Lease): "start" | Verdict {
        this.post({ type: "isolating", delivery: suspect.delivery });
        return this.isolation.judge(this, suspect, nowMs());
    }

    #releaseAdmitted(): void {
        for (const [lease, verdict] of this.#admission.release(this.#isStopping)) {
            if (verdict) this.#settler.add(lease, verdict);
            else this.#handOver([lease]);
        }
    }

    /** The Runner also gets the prefetched jobs, so that it starts each without a message between the threads. */
    #handOver(leases: Lease[]): void {
        const jobs: [number, Delivery][] = [];
        for (const lease of leases) {
            const others = this.#held.bySlot.size;
            lease.delivery.isPrefetched = others >= this.#plan.concurrency;
            // The concurrency may have been lowered during the take.
            if (!lease.delivery.isPrefetched || this.#prefetch.admits(lease, others)) {
                jobs.push([this.#held.place(lease), lease.delivery]);
            } else {
                this.#settler.add(lease, KEEP_PLACE);
            }
        }
        if (jobs.length > 0) this.post({ type: "start", jobs });
    }

    /** The slots are only hints: a tick may have collected a success before its message. */
    #collectSuccesses(slots: Iterable<number>): void {
        for (const slot of slots) {
            const { success } = this.#slots.at(slot);
            if (success) this.#onEnded(slot, success);
        }
    }

    #onEnded(slot: number, verdict: Verdict): void {
        const lease = this.#held.vacate(slot);
        this.#prefetch.onEnded();
        this.#settler.add(lease, lease.abortVerdict ?? verdict);
        this.#stepSoon();
    }

    #onSettled(settled: Lease[], taken: Taken[]): void {
        for (const lease of settled) this.#held.settle(lease);
        if (this.#plan.tellsCompleted) {
            const deliveries = settled.filter((lease) => lease.isAccepted).map((lease) => lease.delivery);
            if (deliveries.length > 0) this.post({ type: "completed", deliveries });
        }
        this.#onTaken(taken);
    }

    #onRenewed(lease: Lease): void {
        if (lease.slot !== undefined) this.#slots.at(lease.slot).noteLock(lease);
        this.#stepSoon();
    }

    #onLost(lease: Lease, error: LockLost): void {
        if (lease.slot !== undefined) {
            this.#watchdog.onLost(lease, lease.slot, error, nowMs());
        } else if (!lease.isDecided && !lease.isSettled) {
            // The Admission holds it.
            lease.abortVerdict = GIVE_BACK;
            this.#reporter.report(error, lease);
        }
    }

    #watchHandlers(now: number): void {
        const { bySlot } = this.#held;
        const stuck = this.#watchdog.watch(bySlot, now, this.#graceEndsAt);
        if (!this.#isStopping) {
            const error = this.#watchdog.findStandstill(stuck.length, now);
            if (error) this.#fail(error, 0);
        } else if ([...bySlot.values()].every((lease) => lease.isDecided || stuck.includes(lease))) {
            for (const lease of stuck) this.#settler.add(lease, lease.abortVerdict!);
        }
    }
}
