// The requests that carry a flow, as a proxy sees them.
import http from "node:http";
import { text } from "node:stream/consumers";

import { assert, kontiki, listen, name, numbers, queue, url, work } from "./rig.mjs";

const jobs = (count, data) => numbers(count).map(() => ({ name: "job", data }));

/** `meddle` gets the jobs and the number of each add that is no dry run. It may give "refuse", or "lose" for the answer. */
async function watched(meddle = () => {}) {
    await queue.ensure({ batches: true });
    const events = [];
    const requests = [];
    const proxy = http.createServer(async (request, response) => {
        const body = await text(request);
        const { jobs, dry_run } = JSON.parse(body);
        if (dry_run) return response.end('{"jobs":[]}');
        const number = requests.push(jobs);
        events.push(`sent ${number}`);
        const fate = await meddle(requests.at(-1), number);
        if (fate === "refuse") return response.writeHead(403).end();
        const answer = await fetch(url + request.url, {
            method: "POST",
            body,
            headers: { "content-type": "application/json" },
        });
        const reply = await answer.text();
        events.push(`stored ${number}`);
        if (fate === "lose") request.socket.destroy();
        else response.writeHead(answer.status).end(reply);
    });
    const client = new kontiki.Client(await listen(proxy.on("connection", (socket) => socket.unref())));
    return { through: client.queue(name), requests, events };
}

/** A slow machine repeats a request, so tests look at the different ones. */
const distinct = (requests) => [
    ...new Map(requests.map((one) => [one.map(({ token }) => token).join(), one])).values(),
];
const sizes = (requests) => distinct(requests).map(({ length }) => length);
const written = async () => (await queue.describe()).written;

export async function aFlowOf900KbIsOneRequest() {
    const { through, requests } = await watched();
    await Promise.all([
        through.add("job"),
        through.addFlow([jobs(1999, "x".repeat(260)), ...jobs(1)]),
        through.add("job"),
    ]);
    const flow = requests.find(({ length }) => length > 1);
    assert.deepEqual([flow.length, Math.round(JSON.stringify(flow).length / 1e5)], [2000, 9]);
    assert.equal(await written(), 2002);
}

export async function theBoundCountsBytes() {
    const { through, requests } = await watched();
    await through.addFlow([jobs(4, "€".repeat(90_000)), ...jobs(1)]);
    assert.deepEqual(sizes(requests), [3, 2]);
}

export async function aLargerFlowStopsAtItsFirstFailure() {
    const { through, requests } = await watched((sent) => sent.some(({ value }) => value.includes("bad")) && "refuse");
    const adding = through.addFlow([jobs(1200), jobs(1, "bad"), jobs(6000)], { onFailure: { name: "undo" } });
    await assert.rejects(adding, { status: 403, message: /^The first 1000 jobs are stored/ });
    assert.deepEqual([distinct(requests).length, requests[0].length, await written()], [2, 1000, 1000]);
}

export async function aLostAnswerStoresNothingTwice() {
    const { through, requests } = await watched((_, number) => number === 1 && "lose");
    const flow = await through.addFlow([jobs(3), ...jobs(1)], { onFailure: { name: "undo" } });
    assert.deepEqual(requests[1], requests[0]);
    assert.deepEqual([await written(), (await queue.batch(flow.batches[0])).total], [5, 3]);
}

export async function aRefusedAddOfAnotherCallerSplitsNoFlow() {
    const { through, requests } = await watched();
    await queue.ensure({ priorities: false });
    const calls = numbers(40).map((number) =>
        number % 7 === 3 ? through.add("job", null, { priority: "high" }) : through.addFlow([jobs(3), ...jobs(1)]),
    );
    for (const [number, { reason }] of (await Promise.allSettled(calls)).entries()) {
        assert.equal(reason?.status, number % 7 === 3 ? 400 : undefined);
    }
    for (const sent of requests) {
        const flows = sent.flatMap(({ batch }) => batch?.split("/")[0] ?? []);
        assert.equal(flows.length, 4 * new Set(flows).size);
    }
    assert.equal(await written(), 34 * 4);
}

export async function aFollowerDoesNotOvertakeTheAddOfItsMember() {
    const later = [];
    const { through, requests, events } = await watched(async (_, number) => {
        if (number > 1) return;
        later.push(through.add("job", null, { id: "follower", after: "b" }));
        // The lane has room for a second request, and has long used it when this call of the same client has its answer.
        await queue.describe();
        await queue.describe();
    });
    await through.add("job", null, { batch: "b" });
    await Promise.all(later);
    const number = 1 + requests.findIndex(([{ after }]) => after);
    assert(
        events.slice(0, events.indexOf(`sent ${number}`)).some((event) => event.startsWith("stored")),
        events.join(),
    );
    assert.equal((await queue.get("follower")).why, "batch");
}

export async function listsHaveFilters() {
    await queue.ensure({ batches: true, results_ms: 0 });
    const [first, second, third] = ["first", "second", "third"].map((id) => ({ name: "job", id }));
    await queue.addFlow([first, second, third], { name: "a&b" });
    const ids = async (filter, state = "unfinished") => {
        const found = [];
        for await (const { id } of queue.jobs(state, filter)) found.push(id);
        return found;
    };
    assert.deepEqual(await ids({ batch: "a&b/1" }), ["first"]);
    assert.deepEqual(await ids({ after: "a&b/1" }), ["second"]);
    assert.deepEqual(await ids({ why: "batch" }, "waiting"), ["second", "third"]);
    const { batches, followers } = await queue.describe();
    assert.deepEqual([batches, followers], [true, 2]);
    await assert.rejects(queue.batchResults("a&b/1"), { status: 409 });
}

export async function hooksAndPrefixesServeFlows() {
    const calls = [];
    const aroundAdd = (queue, outgoing, next) => {
        calls.push([queue, ...outgoing.map(({ name }) => name)]);
        for (const { headers } of outgoing) headers.tenant = "acme";
        return next();
    };
    const by = new kontiki.Client(url, { prefix: "shop.", hooks: [{ aroundAdd }] });
    const own = by.queue(name);
    await own.ensure({ batches: true, results_ms: 600_000 });
    const flow = await own.addFlow([[{ name: "part" }], { name: "sum" }], { onFailure: { name: "undo" } });
    assert.deepEqual(calls, [[name, "part", "sum", "undo"]]);
    const { end } = work(async (job) => [job.headers, ...(await job.results()).values()], { by });
    assert.deepEqual(await own.wait(flow.jobs.at(-1)), [{ tenant: "acme" }, [{ tenant: "acme" }]]);
    await end();
}
