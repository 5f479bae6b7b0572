import type { Caller, Request } from "./transport.js";

/** Ends the ready jobs of a queue, and gives their number. `topic` is the cluster's name for the queue. */
export async function cancelReady(caller: Caller, topic: string): Promise<number> {
    const path = `/api/queues/${topic}/jobs/cancel-all`;
    let count = 0;
    let cursor: string | null = null;
    do {
        const body = { where: { state: "ready" }, cursor };
        const request: Request = { method: "POST", path, body, isSentOnce: true };
        const swept: { count: number; cursor: string | null } = await caller.call(request);
        count += swept.count;
        cursor = swept.cursor;
    } while (cursor !== null);
    return count;
}
