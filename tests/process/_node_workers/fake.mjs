// The client for unit tests. No broker runs.
import { FakeClient } from "../../../clients/typescript/dist/testing.js";
import { assert, kontiki } from "./rig.mjs";

const client = new FakeClient({
    hooks: [{ aroundAdd: (_, jobs, next) => ((jobs[0].headers.tenant = "acme"), next()) }],
});
const queue = client.queue("purge");
const worker = new kontiki.Worker(client, "purge:2");

export async function jobsAreRecordedAndRunByPriority() {
    await queue.ensure({ tries: 3 });
    await queue.schedule("often", "job", null, { everyMs: 1000 });
    const options = { key: "ada", delayMs: 60_000, uniqueId: "one" };
    await queue.add("job", new Date(0), options);
    assert((await queue.add("job", 2, options)).isRepeat);
    const data = new Date(0).toJSON();
    const headers = { tenant: "acme" };
    assert.deepEqual(client.jobs, [
        { queue: "purge", id: "one", name: "job", data, priority: "normal", headers, ...options },
    ]);
    await queue.add("job", "urgent", { priority: "high" });
    await client.queue("other").add("job");
    const seen = [];
    worker.handle("job", async (job) => {
        job.progress(job.data);
        seen.push((await queue.get(job.id)).progress);
        if (job.priority === "high") await queue.add("job", "follow-up");
        return job.headers;
    });
    assert.equal(await client.drain(worker), 3);
    assert.deepEqual(seen, ["urgent", data, "follow-up"]);
    assert.deepEqual(await queue.wait("one"), headers);
    assert.deepEqual([await queue.purge(), await client.queue("other").purge()], [0, 1]);
    client.clear();
    assert.equal(await queue.get("one"), null);
}

export async function mistakesReachTheTest() {
    worker.handle("fails", () => Promise.reject(new RangeError("no"))).handle("loops", () => queue.add("loops"));
    const [failing, , cancelled] = await queue.addMany(["fails", "typo", "fails", "loops"].map((name) => ({ name })));
    assert.deepEqual([await queue.cancel(cancelled.id), await queue.cancel(cancelled.id)], [true, false]);
    for (const error of [RangeError, kontiki.UnknownName, /adds itself/])
        await assert.rejects(client.drain(worker), error);
    await assert.rejects(queue.wait(failing), { outcome: "dead", reason: "RangeError: no" });
    await assert.rejects(queue.describe(), /startBroker/);
    await assert.rejects(worker.run(), /startBroker/);
    for (const headers of [new Map(), null, { count: 1 }, { ttl: "1" }]) {
        await assert.rejects(queue.add("job", 1, { headers }), /header/);
    }
    await assert.rejects(queue.add("job", 1, { id: "a", uniqueId: "b" }), /either/);
    assert.equal(client.jobs.length, 1);
}

export async function eachSubscriptionGetsEachEvent() {
    const orders = client.topic("orders");
    await orders.ensure();
    const { id } = await orders.publish("placed", 17, { key: "ada" });
    await client.topic("other").publish("placed");
    const event = { queue: "orders", id, name: "placed", data: 17, key: "ada", headers: { tenant: "acme" } };
    assert.deepEqual([client.events[0], client.jobs], [event, []]);
    for (const name of ["billing", "shipping"]) {
        await orders.subscription(name).ensure();
        const reader = new kontiki.Worker(client, [orders.subscription(name)]);
        reader.handle("placed", (job) => assert.deepEqual([job.id, job.data, job.headers], [id, 17, event.headers]));
        assert.deepEqual([await client.drain(reader), await client.drain(reader)], [1, 0]);
    }
    client.clear();
    assert.deepEqual(client.events, []);
}
