// Reads the counts and the results of a batch. `topic` is the cluster's name for its queue.
import { checkBatchName } from "./batch-fields.js";
import { KontikiError, NOT_FOUND } from "./errors.js";
import { decodeResult } from "./json.js";
import { callUnless, type Caller, type Request } from "./transport.js";
import type { JobInfo } from "./types.js";

/** The numbers count members. Every end but an acceptance is `failed`. */
export interface BatchInfo {
    name: string;
    total: number;
    unfinished: number;
    accepted: number;
    failed: number;
}

/** The step at which a flow has failed, from `Job.failure`. */
export interface Failure {
    /** It counts the steps that have jobs, from 1 on. */
    step: number;
    batch: string;
    /** The id of a failed job of the step. This and the next two are `null` if it has no letter, as after a cancel. */
    jobId: string | null;
    jobName: string | null;
    error: string | null;
}

export interface ResultPage {
    results: {
        id: string | null;
        offset: number;
        result: string | null;
        result_error: string | null;
        is_unique?: boolean;
    }[];
    cursor: string | null;
}

export async function describeBatch(caller: Caller, topic: string, name: string): Promise<BatchInfo | null> {
    return callUnless(caller, requestOf(topic, "batch", name), NOT_FOUND);
}

/** Gives the results and the number of the accepted members, or throws. Of those with one unique id, the first has the result. */
export async function readResults(
    caller: Caller,
    topic: string,
    name: string,
    results = new Map<string, unknown>(),
): Promise<{ results: Map<string, unknown>; members: number }> {
    const first = requestOf(topic, "batch/results", name);
    const uniqueIds = new Set<string>();
    for (let request = first, members = 0; ;) {
        const page = await caller.call<ResultPage>(request);
        members += page.results.length;
        for (const row of page.results) {
            // A queue with batches has one partition.
            let id = row.id ?? `0-${row.offset}`;
            if (row.is_unique && uniqueIds.has(id)) continue;
            if (row.is_unique) uniqueIds.add(id);
            if (row.result_error !== null) {
                throw new KontikiError(`The member '${id}' of the batch '${name}' has no result: ${row.result_error}`);
            }
            // Members may share an id, and none of their results may get lost.
            while (results.has(id)) id += `#${row.offset}`;
            results.set(id, decodeResult(`The result of the member '${id}'`, row.result));
        }
        if (page.cursor === null) return { results, members };
        request = { ...first, path: `${first.path}&cursor=${encodeURIComponent(page.cursor)}` };
    }
}

/** What a follower may ask its queue. */
export interface Followed {
    results(batches: string[], allowsFailures: boolean): Promise<Map<string, unknown>>;
    failure(lastStep: string): Promise<Failure>;
}

/** Gives the batches of a flow, from the name of its last one. */
export function stepsUntil(last: string): string[] {
    const end = last.lastIndexOf("/") + 1;
    return Array.from({ length: Number(last.slice(end)) }, (_, index) => `${last.slice(0, end)}${index + 1}`);
}

/** Reads for a follower. One that has started may meet a late or redriven member, or may be released by hand. */
export async function readFollowed(
    caller: Caller,
    topic: string,
    names: string[],
    allowsFailures: boolean,
): Promise<Map<string, unknown>> {
    const results = new Map<string, unknown>();
    for (const name of names) {
        const { members } = await readResults(caller, topic, name, results);
        const counts = await knownBatch(caller, topic, name);
        if (counts.unfinished > 0 || counts.accepted !== members) {
            throw new KontikiError(
                `The batch '${name}' has an unfinished member, so its results are not complete yet.`,
            );
        }
        if (counts.failed > 0 && !allowsFailures) {
            throw new KontikiError(
                `The batch '${name}' has a failed member, so its results are not complete. Redrive it.`,
            );
        }
    }
    return results;
}

export async function readFailure(caller: Caller, topic: string, lastStep: string): Promise<Failure> {
    for (const [index, batch] of stepsUntil(lastStep).entries()) {
        if ((await knownBatch(caller, topic, batch)).failed === 0) continue;
        const { id = null, name = null, last_error = null } = (await newestDeadMember(caller, topic, batch)) ?? {};
        return { step: index + 1, batch, jobId: id, jobName: name, error: last_error };
    }
    throw new KontikiError(`The flow of the batch '${lastStep}' has no failed step any more, because it was redriven.`);
}

/** An earlier run of the name may have left letters too. */
async function newestDeadMember(caller: Caller, topic: string, batch: string): Promise<JobInfo | undefined> {
    const first = `/api/queues/${topic}/jobs?state=dead&batch=${encodeURIComponent(batch)}`;
    for (let path = first, newest: JobInfo | undefined; ;) {
        const page = await caller.call<{ jobs: JobInfo[]; cursor: string | null; is_complete?: boolean }>({
            method: "GET",
            path,
        });
        if (page.is_complete === false) {
            throw new KontikiError(`The dead letters of the batch '${batch}' have not arrived yet. Try again.`);
        }
        for (const job of page.jobs) if (job.offset > (newest?.offset ?? -1)) newest = job;
        if (page.cursor === null) return newest;
        path = `${first}&cursor=${encodeURIComponent(page.cursor)}`;
    }
}

async function knownBatch(caller: Caller, topic: string, name: string): Promise<BatchInfo> {
    const counts = await describeBatch(caller, topic, name);
    if (counts === null) throw new KontikiError(`The batch '${name}' is forgotten.`);
    return counts;
}

function requestOf(topic: string, route: string, name: string): Request {
    const query = `name=${encodeURIComponent(checkBatchName("The name of a batch", name))}`;
    return { method: "GET", path: `/api/queues/${topic}/${route}?${query}` };
}
