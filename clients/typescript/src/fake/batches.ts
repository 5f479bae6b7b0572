import type { BatchInfo, ResultPage } from "../batches.js";
import { KontikiError, NOT_FOUND } from "../errors.js";
import type { Entry } from "./store.js";

export const REASON_OF_DEAD_FOLLOWER = "a member of its batch has failed";

interface Batch {
    /** They are in the order of their adds, so redriven ones come last. */
    members: Set<Entry>;
    /** Invariant: each is among the members. */
    unfinished: Set<Entry>;
    /** Invariant: each is among the members, and none is unfinished. */
    failed: Set<Entry>;
    /** These followers are not decided yet. */
    followers: Set<Entry>;
}

export type Decision = "run" | "kill" | "cancel";

/** The batches of a FakeClient. It forgets none. */
export class Batches {
    readonly #byName = new Map<string, Batch>();
    /** The followers of these batches may be due for their decision. */
    readonly #changed = new Set<Batch>();

    join(entry: Entry): void {
        const { queue, batch, after } = entry.job;
        if (batch !== undefined) {
            const { members, unfinished } = this.#open(queue, batch);
            members.add(entry);
            unfinished.add(entry);
        }
        if (after !== undefined) {
            const followed = this.#open(queue, after);
            followed.followers.add(entry);
            this.#changed.add(followed);
        }
    }

    noteEnd(entry: Entry): void {
        const { queue, batch, after } = entry.job;
        if (after !== undefined) this.#find(queue, after)?.followers.delete(entry);
        const own = batch === undefined ? undefined : this.#find(queue, batch);
        if (!own?.unfinished.delete(entry)) return;
        if (entry.info.outcome !== "accepted") own.failed.add(entry);
        this.#changed.add(own);
    }

    /** A redriven job takes the place of this dead one. */
    leave(entry: Entry): void {
        const { queue, batch } = entry.job;
        const own = batch === undefined ? undefined : this.#find(queue, batch);
        own?.members.delete(entry);
        own?.failed.delete(entry);
    }

    /** Gives each follower once, when no member of its batch is unfinished. It sees the ends that the caller notes meanwhile. */
    *decisions(): Generator<[Entry, Decision]> {
        for (const batch of this.#changed) {
            this.#changed.delete(batch);
            if (batch.unfinished.size > 0) continue;
            for (const follower of batch.followers) {
                batch.followers.delete(follower);
                const { when } = follower.info;
                if (batch.failed.size > 0) yield [follower, when === "accepted" ? "kill" : "run"];
                else yield [follower, when === "failed" ? "cancel" : "run"];
            }
        }
    }

    describe(queue: string, name: string): BatchInfo {
        const { members, unfinished, failed } = this.#get(queue, name);
        const accepted = members.size - unfinished.size - failed.size;
        return { name, total: members.size, unfinished: unfinished.size, accepted, failed: failed.size };
    }

    results(queue: string, name: string): ResultPage {
        const results = [...this.#get(queue, name).members]
            .filter(({ info }) => info.outcome === "accepted")
            .map(({ info: { id, offset, result, result_error } }) => ({
                id,
                offset,
                result: (result ?? null) as string | null,
                result_error: result_error ?? null,
            }));
        return { results, cursor: null };
    }

    clear(): void {
        this.#byName.clear();
        this.#changed.clear();
    }

    #find(queue: string, name: string): Batch | undefined {
        return this.#byName.get(`${queue} ${name}`);
    }

    #get(queue: string, name: string): Batch {
        const batch = this.#find(queue, name);
        if (batch) return batch;
        throw new KontikiError(`The queue '${queue}' has no batch '${name}'.`, { status: 404, code: NOT_FOUND });
    }

    #open(queue: string, name: string): Batch {
        const batch = this.#find(queue, name) ?? {
            members: new Set(),
            unfinished: new Set(),
            failed: new Set(),
            followers: new Set(),
        };
        this.#byName.set(`${queue} ${name}`, batch);
        return batch;
    }
}
