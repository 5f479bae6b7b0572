// The members and followers that a broker refuses.
import { BEGINS_FLOW } from "../batch-fields.js";
import { isStepOf, type Batches } from "./batches.js";
import type { SentJob } from "./entry.js";

export interface FakeQueue {
    name: string;
    batches: Batches;
    isOrdered: boolean;
    /** Gives the unfinished job that has this unique id. */
    holderOf: (uniqueId: string) => { batch?: string } | undefined;
}

/** Gives the first mistake. `packJob` has checked each job by itself. */
export function mistakeIn(jobs: SentJob[], queue: FakeQueue): string | undefined {
    const firsts = new Map<string, SentJob>();
    const stored = [];
    const earlier = new Set<SentJob>();
    for (const job of jobs) {
        const id = job.unique_id;
        const holder = id === undefined ? undefined : queue.holderOf(id);
        if (id !== undefined && !firsts.has(id)) firsts.set(id, job);
        const original = holder ?? (id === undefined ? job : firsts.get(id)!);
        if (job.batch !== undefined && original.batch !== job.batch) {
            return "a job outside of this batch has the same unique id";
        }
        if (holder) earlier.add(job);
        if (original === job) stored.push(job);
    }
    return mistakeOfFlows(jobs, earlier, queue) ?? mistakeOfFollowers(stored, jobs, queue);
}

function mistakeOfFlows(jobs: SentJob[], earlier: Set<SentJob>, { name, batches }: FakeQueue): string | undefined {
    for (const [place, { headers }] of jobs.entries()) {
        const flow = headers?.[BEGINS_FLOW];
        if (flow === undefined) continue;
        const isOwn = ({ batch = "", after = "", when }: SentJob) => isStepOf(flow, when === "failed" ? after : batch);
        const own = jobs.slice(place).filter(isOwn);
        if (own.every((job) => earlier.has(job))) continue;
        if (batches.isUnfinished(name, flow)) {
            return `the flow '${flow}' has not ended yet: if this add repeats it, ignore the refusal; a new run must wait for its end, or have another name`;
        }
        if (own.some((job) => earlier.has(job))) {
            return `only some jobs of the flow '${flow}' repeat a unique id, so it would run in part`;
        }
    }
    return undefined;
}

function mistakeOfFollowers(stored: SentJob[], all: SentJob[], queue: FakeQueue): string | undefined {
    const { name, batches, isOrdered } = queue;
    const joined = new Set(all.map(({ batch }) => batch));
    const links = new Map<string, Set<string>>();
    for (const { key, batch, after, may_be_empty, keeps_place = true } of stored) {
        if (after === undefined) continue;
        if (isOrdered && keeps_place && key !== undefined) {
            return "in an ordered queue, a later job would overtake a job that has a key and follows a batch";
        }
        if (!joined.has(after) && batches.isEmpty(name, after)) {
            if (joined.has(`${after}/1`) || batches.hasSteps(name, after)) {
                return "after names a flow, so the job would run at once: name the flow's last step";
            }
            if (!may_be_empty) {
                return `the batch '${after}' has no members in this queue: add them first, or give mayBeEmpty`;
            }
        }
        if (batch === undefined) continue;
        const waiting = new Set([batch]);
        for (const one of waiting) {
            for (const next of [...(links.get(one) ?? []), ...batches.waitingFor(name, one)]) waiting.add(next);
        }
        if (waiting.has(after)) return `the batch '${after}' waits for this job's batch, so both would wait for ever`;
        links.set(after, (links.get(after) ?? new Set<string>()).add(batch));
    }
    return undefined;
}
