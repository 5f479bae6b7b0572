import { isFinal, KontikiError, NO_QUEUE } from "../errors.js";
import { LockLost } from "../worker-errors.js";
import { batchesBy, type Batch } from "./batches.js";
import type { Lease } from "./lease.js";
import type { Reporter } from "./reporter.js";
import type { Routes } from "./routes.js";

const TIMEOUT_MS_MAX = 15_000;
const PAUSE_MS_MAX = 4000; // only a renewal tells the worker that a job is cancelled
const PROGRESS_PAUSE_MS = 500;

/** Renews a lock until its verdict is answered, because the verdict may be stuck at a silent broker. */
export class Renewer {
    constructor(
        private readonly routes: Routes,
        private readonly reporter: Reporter,
        private readonly onRenewed: (lease: Lease) => void,
        private readonly onLost: (lease: Lease, error: LockLost) => void,
    ) {}

    /** Renews all locks of a queue once one is due. A failed renewal is due at the next tick. */
    tick(leases: Iterable<Lease>, now: number): void {
        const held = [...leases].filter((lease) => !(lease.isRenewing || lease.isLost || lease.isSettled));
        for (const batch of batchesBy(
            held,
            (lease) => `${lease.delivery.queue} ${lease.lockMs}`,
            (lease) => lease.progress?.length ?? 0,
        )) {
            if (batch.some((lease) => now >= lease.renewedAt + pauseMsOf(lease))) void this.#renew(batch, now);
        }
    }

    async #renew(leases: Batch<Lease>, sentAt: number): Promise<void> {
        for (const lease of leases) {
            lease.isRenewing = true;
            lease.sentProgress = lease.progress;
        }
        const reply = await this.routes.extend(leases, Math.min(leases[0].lockMs / 6, TIMEOUT_MS_MAX), (error) => {
            this.reporter.report(new KontikiError(`The progress of jobs is not shown. ${error.message}`, error));
        });
        for (const lease of leases) {
            lease.isRenewing = false;
            const error = reply.refusalOf(lease);
            const hasEnded = sentAt >= lease.renewedAt + lease.lockMs;
            if (!error) {
                lease.renewedAt = sentAt;
                this.onRenewed(lease);
            } else if (isFinal(error) && (error.status === 409 || error.code === NO_QUEUE || hasEnded)) {
                lease.isLost = true;
                this.onLost(lease, new LockLost(error.message, error));
            } else {
                lease.sentProgress = undefined;
                this.reporter.reportRepeated(error);
            }
        }
    }
}

function pauseMsOf({ lockMs, progress, sentProgress }: Lease): number {
    return Math.min(lockMs / 3, progress === sentProgress ? PAUSE_MS_MAX : PROGRESS_PAUSE_MS);
}
