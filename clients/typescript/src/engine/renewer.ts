import { isFinal, NO_QUEUE } from "../errors.js";
import { LockLost } from "../worker-errors.js";
import { batchesBy, type Batch } from "./batches.js";
import type { Lease } from "./lease.js";
import type { Reporter } from "./reporter.js";
import type { Routes } from "./routes.js";

const TIMEOUT_MS_MAX = 15_000;

/** Renews a lock until its verdict is answered, because the verdict may be stuck at a silent broker. */
export class Renewer {
    constructor(
        private readonly routes: Routes,
        private readonly reporter: Reporter,
        private readonly onRenewed: (lease: Lease) => void,
        private readonly onLost: (lease: Lease, error: LockLost) => void,
    ) {}

    /** Renews all locks of a queue once a third of one has passed. A failed renewal is due at the next tick. */
    tick(leases: Iterable<Lease>, now: number): void {
        const held = [...leases].filter((lease) => !(lease.isRenewing || lease.isLost || lease.isSettled));
        for (const batch of batchesBy(held, (lease) => `${lease.delivery.queue} ${lease.lockMs}`)) {
            if (batch.some((lease) => now >= lease.renewedAt + lease.lockMs / 3)) void this.#renew(batch, now);
        }
    }

    async #renew(leases: Batch<Lease>, sentAt: number): Promise<void> {
        for (const lease of leases) lease.isRenewing = true;
        const reply = await this.routes.extend(leases, Math.min(leases[0].lockMs / 6, TIMEOUT_MS_MAX));
        for (const lease of leases) {
            lease.isRenewing = false;
            const error = reply.refusalOf(lease);
            const hasEnded = sentAt >= lease.renewedAt + lease.lockMs;
            if (!error) {
                lease.renewedAt = sentAt;
                this.onRenewed(lease);
            } else if (error.status === 409 || error.code === NO_QUEUE || (hasEnded && isFinal(error))) {
                lease.isLost = true;
                this.onLost(lease, new LockLost(error.message, error));
            } else {
                this.reporter.reportRepeated(error);
            }
        }
    }
}
