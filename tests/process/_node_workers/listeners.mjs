// The errors of listeners reach the worker's logger.
import { assert, fill, queue, RULES, until, work } from "./rig.mjs";

export async function theLoggerGetsTheErrorsOfListeners() {
    await queue.ensure({ ...RULES, tries: 1, lock_ms: 600_000 });
    const lines = [];
    const logger = { info() {}, warn() {}, error: (line) => lines.push(line) };
    const { worker, end } = work(({ data }) => assert.equal(data, 0), { logger });
    worker.on("completed", () => Promise.reject(new Error("no counter")));
    worker.on("failed", () => assert.fail("no gauge"));
    await fill(2);
    await until(() => ["no counter", "no gauge"].every((text) => lines.some((line) => line.includes(text))));
    await end();
}
