// Waits that end early, and the time of a cancelled handler.
import { getEventListeners } from "node:events";
import http from "node:http";

import { Lease } from "../../../clients/typescript/dist/engine/lease.js";
import { Slots } from "../../../clients/typescript/dist/engine/slots.js";
import { Watchdog } from "../../../clients/typescript/dist/engine/watchdog.js";
import { assert, kontiki, listen, queue } from "./rig.mjs";

export async function aSignalEndsAWait() {
    await queue.ensure();
    const added = await queue.add("job");
    await assert.rejects(queue.wait(added, { signal: AbortSignal.abort() }), { name: "AbortError" });
    await assert.rejects(queue.wait(added, { signal: AbortSignal.timeout(200) }), { name: "TimeoutError" });
    await assert.rejects(queue.wait(added, { signal: new AbortController() }), /must be an AbortSignal/);
    const { signal } = new AbortController();
    await assert.rejects(queue.wait(added, { signal, timeoutMs: 100 }), kontiki.WaitTimeout);
    assert.deepEqual(getEventListeners(signal, "abort"), []);
}

/** Further repeats would keep this program alive. */
export async function aSignalEndsTheRepeatsOfAWait() {
    const controller = new AbortController();
    const silent = await listen(http.createServer(() => controller.abort()));
    const remote = new kontiki.Client(silent, { timeoutMs: 3_600_000 }).queue("any");
    await assert.rejects(remote.wait("a", { signal: controller.signal, timeoutMs: Infinity }), { name: "AbortError" });
}

export async function aCancelledHandlerIsStuckAfterFiveMinutes() {
    const [slots, reports] = [new Slots(), []];
    const lease = Object.assign(new Lease({ delivery: {}, renewedAt: 0, lockMs: 1 }), { slot: 0 });
    slots.growTo(1);
    slots.at(0).noteLock(lease);
    slots.at(0).start(0, 1, { timeoutMs: Infinity });
    const watchdog = new Watchdog({}, slots, null, { report: (error) => reports.push(error) }, () => {});
    watchdog.onLost(lease, 0, new kontiki.LockLost("cancelled"), 0);
    for (const [seconds, ...expected] of [[9, 0, 1], [10, 0, 2], [69, 0, 2], [300, 0, 3], [302, 1, 3]]) {
        const stuck = watchdog.watch(new Map([[0, lease]]), 1000 * seconds, Infinity);
        assert.deepEqual([stuck.length, reports.length], expected);
    }
}
