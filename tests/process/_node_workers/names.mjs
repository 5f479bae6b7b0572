// The second forms of names, on a broker and on the fake client.
import { createRequire } from "node:module";

import { assert, client, kontiki, name, queue, until, work } from "./rig.mjs";

const { FakeClient } = createRequire(import.meta.url)("../../../clients/typescript/dist/testing.js");

function fail({ data }) {
    throw new kontiki.Reject(`the bank has answered ${data}`);
}

export async function rulesInCamelCase() {
    await queue.ensure({ backoffMs: 7, backoff_max_ms: 9, uniqueUntil: "finished" });
    const { backoff_ms, backoff_max_ms, unique_until } = await queue.describe();
    assert.deepEqual([backoff_ms, backoff_max_ms, unique_until], [7, 9, "finished"]);
    await assert.rejects(queue.ensure({ lockMs: 1, lock_ms: 2 }), /two spellings/);
    const topic = client.topic(`${name}-events`);
    await topic.ensure();
    await topic.subscription("audit").ensure({ lockMs: 20_000 });
    await assert.rejects(topic.subscription("audit").ensure({ lockMs: -5 }), /lock/);
}

export async function aRedriveByNameAndByAPartOfTheError() {
    const jobs = ["pay", "refund"].flatMap((one) => [402, 503].map((data) => ({ name: one, data })));
    const fake = new FakeClient();
    await queue.ensure();
    await queue.addMany(jobs);
    await fake.queue(name).addMany(jobs);
    const { end } = work(fail);
    await until(async () => (await queue.describe()).dead === jobs.length);
    await end();
    const inline = new kontiki.Worker(fake, name).handle("*", fail);
    while (fake.jobs.length > 0) await assert.rejects(fake.drain(inline), kontiki.Reject);
    for (const one of [queue, fake.queue(name)]) {
        assert.equal(await one.redrive({ errorContains: "503", name: "pay" }), 1);
        assert.equal(await one.redrive({ error_contains: "402" }), 2);
    }
}

export async function getAndCancelTakeTheAnswerOfAdd() {
    await queue.ensure();
    for (const one of [queue, new FakeClient().queue(name)]) {
        const [first, second] = await one.addMany([1, 2].map((data) => ({ name: "pay", data, id: "same" })));
        assert.equal((await one.get(first)).data, 1);
        assert.deepEqual([await one.cancel(first), await one.cancel(first)], [true, false]);
        assert.equal((await one.get(second)).state, "ready");
        const stranger = { ...second, id: "other" };
        assert.deepEqual([await one.get(stranger), await one.cancel(stranger)], [null, false]);
    }
}
