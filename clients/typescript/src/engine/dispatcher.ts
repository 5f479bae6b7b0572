import { jittered, nowMs, setImmediate, setTimeout, sleep, timerMsUntil } from "../clock.js";
import { Unavailable, type KontikiError } from "../errors.js";
import type { LockLost } from "../worker-errors.js";
import { Admission } from "./admission.js";
import type { Delivery } from "./delivery.js";
import { Holdings } from "./holdings.js";
import type { Isolation } from "./isolation.js";
import type { Lease } from "./lease.js";
import type { LoopWatch } from "./loop-watch.js";
import { pack, type Opening, type Plan, type ToDispatcher, type ToRunner } from "./messages.js";
import { prefetchOf, type Prefetch } from "./prefetch.js";
import { Renewer } from "./renewer.js";
import { Reporter } from "./reporter.js";
import type { Routes } from "./routes.js";
import { Settler, TIMEOUT_MS_FIRST, TIMEOUT_MS_MAX } from "./settler.js";
import { Slots } from "./slots.js";
import { Taker } from "./taker.js";
import { GIVE_BACK, KEEP_PLACE, type Verdict } from "./verdict.js";
import { Watchdog } from "./watchdog.js";

// Failed renewals and verdicts are repeated at this pace, because a new leader gives an overdue lock only one second.
const TICK_MS = 100;
const CLOSING_MS = 4000; // after the grace, for the aborts and the last verdicts

/** Fills a worker's slots, and follows each job from its take to its verdict. No handler can block its thread. */
export class Dispatcher {
    readonly #plan: Plan;
    readonly #slots = new Slots();
    readonly #prefetch: Prefetch;
    readonly #taker: Taker;
    readonly #held: Holdings;
    readonly #reporter: Reporter;
    readonly #admission: Admission;
    readonly #renewer: Renewer;
    readonly #watchdog: Watchdog;
    readonly #settler: Settler;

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
        this.#prefetch = prefetchOf(plan);
        this.#held = new Holdings(this.#slots);
        this.#reporter = new Reporter(post);
        this.#admission = new Admission((suspect) => this.#judge(suspect));
        this.#renewer = new Renewer(routes, this.#reporter, this.#onRenewed.bind(this), this.#onLost.bind(this));
        this.#watchdog = new Watchdog(plan, this.#slots, loop, this.#reporter, post);
        const onCallError = ({ delivery }: Lease) => post({ type: "callError", delivery });
        this.#settler = new Settler(routes, this.#reporter, (settled) => this.#onSettled(settled), onCallError);
        this.#taker = new Taker({
            plan,
            routes,
            held: this.#held,
            prefetch: this.#prefetch,
            settler: this.#settler,
            reporter: this.#reporter,
            onTaken: (leases) => this.#onTaken(leases),
            onEmptySingleTake: () => isolation.end(this),
            onBurstEnded: () => this.#stop(nowMs()),
            onFailed: (error) => this.#fail(error),
        });
    }

    get jobsAtRisk(): number {
        return this.#taker.reserved + this.#held.unsettled.filter((lease) => !lease.isStuck(nowMs())).length;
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
            await sleep(this.#taker.pauseMsAfter(failure));
            if (this.#isStopping) return;
        }
        this.post({ type: "ready" });
        this.#taker.open();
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
            case "note":
                this.#plan[message.fact] = true;
                return;
            case "stop":
                return this.#stop(message.graceEndsAt);
        }
    }

    #tick(): void {
        if (this.#isDone) return;
        const now = nowMs();
        this.#collectSuccesses(this.#held.bySlot.keys());
        if (now >= this.#held.dueAt) this.#withdrawLate();
        this.#watchHandlers(now);
        this.isolation.tick(now);
        this.#held.readSlots(now);
        this.#renewer.tick(this.#held.all, now);
        this.#step();
        this.#settler.tick();
        this.#stepSoon();
        setTimeout(() => this.#tick(), timerMsUntil(Math.min(now + jittered(TICK_MS, 0.5, 1.5), this.#held.dueAt)));
    }

    /** All events of one turn of the event loop share a step, and so its requests. */
    #stepSoon(): void {
        if (this.#isStepDue || this.#isDone) return;
        this.#isStepDue = true;
        setImmediate(() => {
            this.#isStepDue = false;
            this.#step();
            if (this.#isStopping) this.#endIfOver();
        });
    }

    #step(): void {
        this.#releaseAdmitted();
        if (!this.#isStopping && this.#admission.isEmpty) {
            const now = nowMs();
            if (this.isolation.isActive) this.#taker.takeSingle(now, () => this.isolation.grantsSingleTake(this, now));
            else this.#taker.take(now);
        }
        if (this.#isStopping || !this.#taker.collectsVerdicts) this.#settler.flush();
    }

    /** All held jobs go back, because a later one must not pass the late one. The Runner may be blocked. */
    #withdrawLate(): void {
        const held = this.#held.withdraw(({ delivery }) => delivery.startBy !== undefined);
        for (const lease of held) this.#giveBack(lease);
        this.post({ type: "late" });
    }

    #giveBack(lease: Lease): void {
        this.#prefetch.onGivenBack?.(lease);
        this.#settler.add(lease, KEEP_PLACE);
    }

    #stop(graceEndsAt: number): void {
        this.#isStopping = true;
        // The Runner may be blocked, so these verdicts do not wait for it.
        for (const lease of this.#held.withdraw(() => true)) this.#giveBack(lease);
        this.#graceEndsAt = Math.min(this.#graceEndsAt, graceEndsAt);
        this.#stepSoon();
    }

    #fail(error: KontikiError, graceMs = this.#plan.graceMs): void {
        this.#failure = error;
        this.#stop(nowMs() + graceMs);
    }

    #endIfOver(): void {
        const unsettled = this.#held.unsettled.length;
        if (unsettled + this.#taker.reserved > 0 && nowMs() < this.#graceEndsAt + CLOSING_MS) return;
        if (unsettled > 0) {
            const message = `No broker has answered the verdicts of ${unsettled} job(s). They may run again.`;
            this.#reporter.report(new Unavailable(message));
        }
        this.#isDone = true;
        this.isolation.end(this);
        this.post({ type: "done", error: this.#failure && pack(this.#failure) });
    }

    #onTaken(leases: Lease[]): void {
        const now = nowMs();
        if (this.#isStopping) for (const lease of leases) this.#giveBack(lease);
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
            const isAdmitted = this.#prefetch.admits(lease, this.#held.bySlot.size);
            if (isAdmitted) jobs.push([this.#held.place(lease), lease.delivery]);
            else this.#giveBack(lease);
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
        const { quickEndAt } = this.#slots.at(slot);
        const lease = this.#held.vacate(slot);
        this.#taker.onEnded();
        this.#prefetch.onEnded(lease, quickEndAt);
        if (verdict.keep_place) this.#prefetch.onGivenBack?.(lease);
        this.#settler.add(lease, lease.abortVerdict ?? verdict);
        this.#stepSoon();
    }

    #onSettled(settled: Lease[]): void {
        for (const lease of settled) {
            this.#held.settle(lease);
            this.#prefetch.onSettled?.(lease);
        }
        if (this.#plan.tellsCompleted) {
            const deliveries = settled.filter((lease) => lease.isAccepted).map((lease) => lease.delivery);
            if (deliveries.length > 0) this.post({ type: "completed", deliveries });
        }
        this.#stepSoon();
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
