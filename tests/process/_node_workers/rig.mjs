// What the programs of this folder share.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { writeSync } from "node:fs";
import http from "node:http";
import { createRequire } from "node:module";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

export { assert, sleep };
export const kontiki = createRequire(import.meta.url)("../../../clients/typescript");
export const [name, url] = process.argv.slice(3);
export const client = new kontiki.Client(url);
export const queue = client.queue(name);
export const RULES = { backoff_ms: 0, backoff_max_ms: 0, keep_ms: null };

export const say = (line) => writeSync(1, `${line}\n`);
export const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
export const never = () => new Promise(() => {});
export const numbers = (count) => [...Array(count).keys()];
export const showNow = (id) => JSON.parse(execFileSync("curl", ["-s", `${url}/api/queues/${name}/job?id=${id}`]));
export const fill = (count) => queue.addMany(numbers(count).map((data) => ({ name: "job", data })));

export async function until(condition) {
    for (const end = Date.now() + 90_000; !(await condition()); await sleep(50)) {
        assert(Date.now() < end, `never true: ${condition}`);
    }
}

/** Runs a worker, and collects its errors. */
export function work(handler, { timeoutMs, handles = "*", from = name, by = client, ...options } = {}) {
    const errors = [];
    const worker = new kontiki.Worker(by, from, { onError: (error) => errors.push(error), ...options });
    const running = worker.handle(handles, handler, { timeoutMs }).run();
    const got = (Kind) => errors.some((error) => error instanceof Kind);
    return { worker, running, got, end: () => (worker.stop(), running) };
}

export async function listen(server) {
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    return `http://127.0.0.1:${server.address().port}`;
}

/** Gives a client behind a proxy. If `refusal` gives a status, the proxy answers with it. */
export async function proxied(refusal) {
    const proxy = http.createServer(async (request, response) => {
        const { method, headers } = request;
        const body = await text(request);
        const status = refusal(request.url, body);
        if (status) return response.writeHead(status).end();
        const forward = (answer) => answer.pipe(response.writeHead(answer.statusCode));
        http.request(url + request.url, { method, headers }, forward).end(body);
    });
    return new kontiki.Client(await listen(proxy.on("connection", (socket) => socket.unref())));
}
