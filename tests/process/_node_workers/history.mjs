// The lines of errors, and the tries of a job. library_history.py expects the same lines of Python.
import { FakeClient } from "../../../clients/typescript/dist/testing.js";
import { assert, kontiki, queue, RULES, work } from "./rig.mjs";

class BankError extends Error {}

const ISSUES = [
    { code: "invalid_type", path: ["to", 0], message: "Required" },
    { path: [], message: "Too late" },
];
const LINES = [
    ["5000", "BankError: 5000"],
    ["no such column\nLINE 1: select a\n     ^\nHINT: try b", "BankError: no such column | LINE 1: select a HINT: try b"],
    [JSON.stringify(ISSUES, null, 2), "BankError: to.0: Required; Too late"],
    [`${"x".repeat(5000)} denied`, `BankError: ${"x".repeat(104)} [...] ${"x".repeat(71)} denied`],
];
const story = (job) => job.history.map(({ outcome, error }) => `${outcome} ${error}`);

export async function aJobShowsItsSnoozeAndItsError() {
    await queue.ensure({ ...RULES, tries: 1 });
    const seen = new Set();
    const worker = work(({ data }) => {
        if (seen.has(data)) throw new BankError(data);
        seen.add(data);
        throw new kontiki.Snooze(1, "not yet");
    });
    for (const [message, line] of LINES) {
        const added = await queue.add("job", message);
        await assert.rejects(queue.wait(added), { reason: line });
        assert.deepEqual(story(await queue.get(added.id)), ["snoozed not yet", `failed ${line}`]);
    }
    await worker.end();
}

export async function theFakeAgrees() {
    const client = new FakeClient();
    const worker = new kontiki.Worker(client, "q").handle("job", ({ data }) => Promise.reject(new BankError(data)));
    for (const [message, line] of LINES) {
        const { id } = await client.queue("q").add("job", message);
        assert.deepEqual(story(await client.queue("q").get(id)), []);
        await assert.rejects(client.drain(worker), BankError);
        assert.deepEqual(story(await client.queue("q").get(id)), [`failed ${line}`]);
    }
}
