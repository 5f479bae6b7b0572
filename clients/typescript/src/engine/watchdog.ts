import {
    GraceEnded,
    HandlerStuck,
    HandlerTimeout,
    WorkerStuck,
    type Aborted,
    type LockLost,
} from "../worker-errors.js";
import type { Lease } from "./lease.js";
import type { LoopWatch } from "./loop-watch.js";
import { pack, type Plan, type ToRunner } from "./messages.js";
import type { Reporter } from "./reporter.js";
import type { Slots } from "./slots.js";
import { GIVE_BACK, type Verdict } from "./verdict.js";

const ABORT_MS = 2000; // for an aborted handler to end
const LOST_NOTICE_MS = 10_000;
const LOST_TIMEOUT_MS = 300_000;
const REMINDER_MS = 60_000;
const STANDSTILL_MS = 10_000;
const KILL_MS = 5000; // after the grace, as a supervisor would

/** Aborts a worker's handlers, and notices those that go on. An abort's verdict frees a key, so it waits for the end. */
export class Watchdog {
    #standsSince = Infinity;

    constructor(
        private readonly plan: Plan,
        private readonly slots: Slots,
        private readonly loop: LoopWatch,
        private readonly reporter: Reporter,
        private readonly post: (message: ToRunner) => void,
    ) {}

    /** A sound handler may ignore this abort. So it is reported soon, but gets minutes before it can end the worker. */
    onLost(lease: Lease, slot: number, error: LockLost, now: number): void {
        const { timesOutAt } = this.slots.at(slot);
        if (timesOutAt !== undefined) lease.lostAt = now;
        this.#abort(lease, GIVE_BACK, error, Math.min(timesOutAt ?? Infinity, lease.lostAt + LOST_TIMEOUT_MS));
    }

    /** Gives the stuck ones. */
    watch(bySlot: Map<number, Lease>, now: number, graceEndsAt: number): Lease[] {
        const stuck = [];
        for (const [slot, lease] of bySlot) {
            if (lease.isStuck(now)) {
                stuck.push(lease);
                if (now < graceEndsAt) this.#remind(lease, now);
            } else if (now >= (this.slots.at(slot).timesOutAt ?? Infinity)) {
                const verdict = this.slots.at(slot).timeoutVerdict;
                this.#abort(lease, verdict, new HandlerTimeout("The handler has exceeded its timeout."), now);
            } else if (now >= graceEndsAt) {
                const message = "The handler has not ended within the grace of the stop. The job is given back.";
                this.#abort(lease, GIVE_BACK, new GraceEnded(message), now);
            } else if (now >= lease.lostAt + LOST_NOTICE_MS) {
                this.#remind(lease, now);
            }
        }
        return stuck;
    }

    /** Gives an error once stuck handlers have held all slots, or the event loop, for STANDSTILL_MS. */
    findStandstill(stuck: number, now: number): WorkerStuck | undefined {
        const { name, concurrency, signals, graceMs } = this.plan;
        const loop = stuck > 0 ? this.loop.probe() : undefined;
        const stands = loop === "stuck" || (loop === "turning" && stuck >= concurrency);
        this.#standsSince = stands ? Math.min(this.#standsSince, now) : Infinity;
        if (now < this.#standsSince + STANDSTILL_MS) return undefined;
        if (loop === "turning") {
            return new WorkerStuck(`All ${stuck} handler(s) of the worker ${name} are stuck. Restart the process.`);
        }
        const problem = `The event loop is blocked beyond the timeout of a handler of the worker ${name}.`;
        this.loop.giveUp(problem, signals ? graceMs + KILL_MS : Infinity);
        return new WorkerStuck(problem);
    }

    #remind(lease: Lease, now: number): void {
        if (now < lease.reportedStuckAt + REMINDER_MS) return;
        lease.reportedStuckAt = now;
        const message = "The handler still runs after its abort, and keeps its slot. Pass job.signal to its calls.";
        this.reporter.report(new HandlerStuck(message), lease);
    }

    #abort(lease: Lease, verdict: Verdict, error: Aborted, dueAt: number): void {
        if (lease.slot !== undefined && this.slots.at(lease.slot).abort()) {
            lease.abortVerdict = verdict;
            this.post({ type: "abort", slot: lease.slot, error: pack(error) });
            this.reporter.report(error, lease);
        }
        if (lease.abortVerdict) lease.stuckAt = Math.min(lease.stuckAt, dueAt + ABORT_MS);
    }
}
