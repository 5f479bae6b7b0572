import assert from "node:assert";

import { nowMs } from "../clock.js";
import { Lease, type Taken } from "./lease.js";
import type { Slots } from "./slots.js";

/** The leases of a worker, and their slots. A lease stays until it is settled and has left its slot. */
export class Holdings {
    readonly all = new Set<Lease>();
    readonly bySlot = new Map<number, Lease>();
    readonly #emptySlots: number[] = []; // of those that were used before

    constructor(private readonly slots: Slots) {}

    get unsettled(): Lease[] {
        return [...this.all].filter((lease) => !lease.isSettled);
    }

    /** Whether a handler is within its timeout. One with a lost lock may be. */
    hasHandlerInTime(now: number): boolean {
        return [...this.bySlot].some(
            ([slot, { stuckAt }]) =>
                this.slots.at(slot).timesOutAt !== undefined || (now < stuckAt && stuckAt < Infinity),
        );
    }

    busySince(now: number): number {
        const running = [...this.bySlot.values()].filter((lease) => !lease.isStuck(now));
        return running.reduce((oldest, lease) => Math.min(oldest, lease.startedAt), Infinity);
    }

    /** The time by which the oldest job of the automatic prefetch must start. */
    get dueAt(): number {
        let dueAt = Infinity;
        for (const [slot, { delivery }] of this.bySlot) {
            if (this.slots.at(slot).isWaiting) dueAt = Math.min(dueAt, delivery.startBy ?? Infinity);
        }
        return dueAt;
    }

    /** Prevents the start of the chosen jobs, oldest first, and gives those that had not started. */
    withdraw(isChosen: (lease: Lease) => boolean): Lease[] {
        const chosen = [...this.bySlot].filter(([, lease]) => isChosen(lease));
        return chosen.filter(([slot]) => this.slots.at(slot).withdraw()).map(([, lease]) => lease);
    }

    readSlots(now: number): void {
        for (const [index, lease] of this.bySlot) {
            const slot = this.slots.at(index);
            if (slot.isWaiting) lease.startedAt = now;
            lease.progress = slot.progress ?? lease.progress;
        }
    }

    add(taken: Taken): Lease {
        const lease = new Lease(taken);
        this.all.add(lease);
        return lease;
    }

    /** Gives the lease a slot. */
    place(lease: Lease): number {
        lease.slot = this.#emptySlots.pop() ?? this.bySlot.size;
        assert(lease.slot < this.slots.count, "A take has brought more jobs than there are slots.");
        lease.startedAt = nowMs();
        this.bySlot.set(lease.slot, lease);
        this.slots.at(lease.slot).noteLock(lease);
        return lease.slot;
    }

    vacate(slot: number): Lease {
        this.slots.at(slot).reset();
        const lease = this.bySlot.get(slot);
        assert(lease, "A handler has ended in an empty slot.");
        lease.slot = undefined;
        this.bySlot.delete(slot);
        this.#emptySlots.push(slot);
        if (lease.isSettled) this.all.delete(lease);
        return lease;
    }

    settle(lease: Lease): void {
        lease.isSettled = true;
        if (lease.slot === undefined) this.all.delete(lease);
    }
}
