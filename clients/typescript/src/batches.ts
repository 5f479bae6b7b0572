// Reads the counts and the results of a batch. `topic` is the cluster's name for its queue.
import { checkBatchName } from "./batch-fields.js";
import { KontikiError, NOT_FOUND } from "./errors.js";
import { decodeResult } from "./json.js";
import { STDERR } from "./logger.js";
import { callUnless, type Caller, type Request } from "./transport.js";

/** The numbers count members. Every end but an acceptance is `failed`. */
export interface BatchInfo {
    name: string;
    total: number;
    unfinished: number;
    accepted: number;
    failed: number;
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
): Promise<{ results: Map<string, unknown>; members: number }> {
    const first = requestOf(topic, "batch/results", name);
    const results = new Map<string, unknown>();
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

/** It gets the application's name of a queue. */
export type ReadFollowed = (queue: string, batch: string, allowsFailures: boolean) => Promise<Map<string, unknown>>;

/** Reads for a follower. One that has started may meet a late or redriven member, or may be released by hand. */
export async function readFollowed(
    caller: Caller,
    topic: string,
    name: string,
    allowsFailures: boolean,
): Promise<Map<string, unknown>> {
    const { results, members } = await readResults(caller, topic, name);
    const counts = await describeBatch(caller, topic, name);
    if (counts === null) throw new KontikiError(`The batch '${name}' is forgotten.`);
    if (counts.unfinished > 0 || counts.accepted !== members) {
        throw new KontikiError(`The batch '${name}' has an unfinished member, so its results are not complete yet.`);
    }
    if (counts.failed > 0 && !allowsFailures) {
        throw new KontikiError(`The batch '${name}' has a failed member, so its results are not complete. Redrive it.`);
    }
    return results;
}

export function warnOfEmptyBatch(queue: string, name: string): void {
    STDERR.warn(
        `The batch '${name}' has no members in the queue '${queue}', so its follower does not wait. ` +
            "Check the name, and add the members first.",
    );
}

/** `batch` is the flow's first step. */
export function warnOfJoinedFlow(queue: string, batch: string): void {
    STDERR.warn(
        `The flow of the batch '${batch}' in the queue '${queue}' has joined an earlier run of its name, so its ` +
            "steps get the results of both. Give each run its own name, or none.",
    );
}

function requestOf(topic: string, route: string, name: string): Request {
    const query = `name=${encodeURIComponent(checkBatchName("The name of a batch", name))}`;
    return { method: "GET", path: `/api/queues/${topic}/${route}?${query}` };
}
