import type { BatchInfo, ResultPage } from "../batches.js";
import { KontikiError, NOT_FOUND } from "../errors.js";
import type { Entry } from "./entry.js";

export const REASON_OF_DEAD_FOLLOWER = "a member of its batch has failed";

interface Batch {
    /** They are in the order of their first adds. A redriven job takes the place of its predecessor. */
    members: Entry[];
    /** Invariant: each is among the members. */
    unfinished: Set<Entry>;
    /** Invariant: each is among the members, and none is unfinished. */
    failed: Set<Entry>;
    /** These followers have not ended. */
    followers: Set<Entry>;
}

export type Decision = "run" | "kill" | "cancel";

export function isStepOf(flow: string, batch: string): boolean {
    return batch.startsWith(`${flow}/`) && /^\d+$/.test(batch.slice(flow.length + 1));
}

/** The batches of a FakeClient. It forgets one only when its flow begins anew. */
export class Batches {
    readonly #byName = new Map<string, Batch>();
    readonly #joined = new WeakMap<Entry, [batch: Batch, place: number]>();
    readonly #followed = new WeakMap<Entry, Batch>();
    /** The followers of these batches may be due for their decision. */
    readonly #changed = new Set<Batch>();
    /** The followers of these batches wait for an earlier step. */
    readonly #held = new Set<Batch>();

    hasSteps(queue: string, flow: string): boolean {
        return this.#stepsOf(queue, flow).length > 0;
    }

    isEmpty(queue: string, name: string): boolean {
        return !this.#find(queue, name)?.members.length;
    }

    isUnfinished(queue: string, flow: string): boolean {
        return this.#stepsOf(queue, flow).some(([, { unfinished, followers }]) => unfinished.size + followers.size > 0);
    }

    /** Gives the batches with a member that waits for this one. */
    waitingFor(queue: string, name: string): string[] {
        const followers = [...(this.#find(queue, name)?.followers ?? [])];
        return followers.flatMap(({ job, info }) => (info.why === "batch" ? (job.batch ?? []) : []));
    }

    awaitsFailure(queue: string, name: string): boolean {
        const followers = [...(this.#find(queue, name)?.followers ?? [])];
        return followers.some(({ info }) => info.why === "batch" && info.when === "failed");
    }

    /** The flow must have ended. */
    begin(queue: string, flow: string): void {
        for (const [key] of this.#stepsOf(queue, flow)) this.#byName.delete(key);
    }

    /** The member has returned. It is false if its batch has begun anew, or will fail again. */
    isRepairedBy(member: Entry): boolean {
        const own = this.#joined.get(member)?.[0];
        if (!own || own !== this.#find(member.job.queue, member.job.batch!)) return false;
        const steps = new Set([own]);
        for (const step of steps) {
            if ([...step.failed].some(({ info }) => info.state === "dead")) return false;
            for (const one of step.unfinished) if (one.info.when === "accepted") steps.add(this.#followed.get(one)!);
        }
        return true;
    }

    /** A follower needs its own batch, and not a later one of that name. */
    mayReturn(dead: Entry): boolean {
        const { queue, after } = dead.job;
        return after === undefined || this.#followed.get(dead) === this.#find(queue, after);
    }

    /** A redriven job takes the place of the dead one. */
    join(entry: Entry, dead?: Entry): void {
        const { queue, batch, after } = entry.job;
        if (batch !== undefined) {
            const earlier = dead && this.#joined.get(dead);
            const own = earlier?.[0] ?? this.#open(queue, batch);
            const place = earlier?.[1] ?? own.members.length;
            this.#joined.set(entry, [own, place]);
            own.members[place] = entry;
            own.unfinished.add(entry);
            if (dead) own.failed.delete(dead);
        }
        if (after !== undefined) {
            const followed = this.#open(queue, after);
            this.#followed.set(entry, followed);
            followed.followers.add(entry);
            this.#changed.add(followed);
        }
    }

    noteEnd(entry: Entry): void {
        this.#followed.get(entry)?.followers.delete(entry);
        const own = this.#joined.get(entry)?.[0];
        if (!own?.unfinished.delete(entry)) return;
        if (entry.info.outcome !== "accepted") own.failed.add(entry);
        for (const batch of [own, ...this.#held]) this.#changed.add(batch);
        this.#held.clear();
    }

    /** Gives each waiting follower whose time has come. It sees the changes that the caller makes meanwhile. */
    *decisions(): Generator<[Entry, Decision]> {
        for (const batch of this.#changed) {
            this.#changed.delete(batch);
            if (batch.unfinished.size > 0) continue;
            const isEarly = this.#hasUnfinishedEarlierStep(batch);
            if (isEarly) this.#held.add(batch);
            for (const follower of batch.followers) {
                const { why, when } = follower.info;
                if (why !== "batch" || (isEarly && when !== "accepted")) continue;
                if (batch.failed.size > 0) yield [follower, when === "accepted" ? "kill" : "run"];
                else yield [follower, when === "failed" ? "cancel" : "run"];
            }
        }
    }

    describe(queue: string, name: string): BatchInfo {
        const { members, unfinished, failed } = this.#get(queue, name);
        const accepted = members.length - unfinished.size - failed.size;
        return { name, total: members.length, unfinished: unfinished.size, accepted, failed: failed.size };
    }

    results(queue: string, name: string): ResultPage {
        const results = this.#get(queue, name)
            .members.filter(({ info }) => info.outcome === "accepted")
            .map(({ job, info: { id, offset, result, result_error } }) => ({
                id,
                offset,
                result: (result ?? null) as string | null,
                result_error: result_error ?? null,
                is_unique: job.uniqueId !== undefined,
            }));
        return { results, cursor: null };
    }

    clear(): void {
        for (const all of [this.#byName, this.#changed, this.#held]) all.clear();
    }

    /** A member may be cancelled while it still follows an earlier step. */
    #hasUnfinishedEarlierStep(batch: Batch): boolean {
        const steps = new Set([batch]);
        for (const step of steps) {
            if (step.unfinished.size > 0) return true;
            for (const member of step.failed) steps.add(this.#followed.get(member) ?? step);
        }
        return false;
    }

    #stepsOf(queue: string, flow: string): [string, Batch][] {
        return [...this.#byName].filter(([key]) => isStepOf(`${queue} ${flow}`, key));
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
            members: [],
            unfinished: new Set(),
            failed: new Set(),
            followers: new Set(),
        };
        this.#byName.set(`${queue} ${name}`, batch);
        return batch;
    }
}
