// The columns TypeScript, HTTP, SQS and BullMQ of the scenario `ways`. ways/drivers.py says what it reads and prints.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { host, load, options, port } from "./job_meter.js";
import { Connection } from "./plain_http.js";

/** @typedef {{row: string, queue: string, size: number, count: number}} Place */
/** @typedef {{step: () => Promise<number>, close: () => unknown}} Cell `step` gives the number of its items. */

const DELAY_SECONDS = 900;
const NEEDLE = "needle";
const SQS_BATCH_MAX = 10;
const REQUEST_BYTES_MAX = 900_000;
/** Redis copies a delayed job of BullMQ a million times in seconds, where adds take minutes. */
const COPY_JOB = `
  local prefix, id = ARGV[1], ARGV[2]
  local due = redis.call("ZSCORE", prefix .. "delayed", id)
  for number = 1, tonumber(ARGV[3]) do
    redis.call("COPY", prefix .. id, prefix .. "copy-" .. number)
    redis.call("ZADD", prefix .. "delayed", due, "copy-" .. number)
  end`;

/** @param {Promise<unknown>} call */
const one = (call) => call.then(() => 1);

/**
 * @param {Place} place
 * @returns {Promise<Cell>}
 */
async function typescript({ row, queue: name, size, count }) {
  const { Client, Worker } = load("kontiki");
  const client = new Client([`http://${options.server}`]);
  const [queue, topic, data] = [client.queue(name), client.topic(name), "x".repeat(size)];
  const worker = row === "result" ? new Worker(client, [name]) : undefined;
  worker?.handle("job", async () => data);
  const running = worker?.run();
  /** @type {Record<string, Cell["step"]>} */
  const steps = {
    add: () => one(queue.add("job", data)),
    bulk: async () => (await queue.addMany(Array(count).fill({ name: "job", data }))).length,
    delayed: () => one(queue.add("job", data, { delayMs: DELAY_SECONDS * 1000 })),
    unique: () => one(queue.add("job", data, { uniqueId: randomUUID() })),
    result: async () => one(queue.wait(await queue.add("job", data))),
    event: () => one(topic.publish("job", data)),
    redrive: () => queue.redrive(),
    async key() {
      let found = 0;
      for await (const job of queue.jobs("unfinished", { key: NEEDLE })) found += Number(job.key === NEEDLE);
      return found;
    },
    cancel: () => queue.cancelReady(),
  };
  return { step: steps[row], close: () => Promise.all([worker?.stop(), running]).then(() => client.close()) };
}

/**
 * @param {Place} place
 * @returns {Promise<Cell>}
 */
async function http({ row, queue, size, count }) {
  const connection = new Connection();
  const value = "x".repeat(size);
  const job = (more = {}) => ({ value, token: randomUUID(), ...more });
  const add = async (/** @type {object[]} */ jobs) => (await connection.post(`/queues/${queue}/add`, { jobs })).jobs;
  /** @param {string} filter */
  async function search(filter) {
    let found = 0;
    for (let cursor = ""; ;) {
      const page = await connection.ask("GET", `/api/queues/${queue}/jobs?state=unfinished&${filter}${cursor}`);
      found += page.jobs.length;
      if (!page.cursor) return found;
      cursor = `&cursor=${encodeURIComponent(page.cursor)}`;
    }
  }
  /** @type {Record<string, Cell["step"]>} */
  const steps = {
    add: () => one(add([job()])),
    bulk: async () =>
      (await add(Array.from({ length: Math.min(count, REQUEST_BYTES_MAX / size) }, () => job()))).length,
    delayed: () => one(add([job({ delay: `${DELAY_SECONDS}s` })])),
    unique: () => one(add([job({ unique_id: randomUUID() })])),
    async result() {
      const [{ partition, offset }] = await add([job()]);
      const [{ receipt }] = (await connection.post(`/queues/${queue}/${queue}/take?wait=10s`)).messages;
      const waiting = waiter.post(`/queues/${queue}/wait`, { partition, offsets: [offset] });
      await connection.post(`/queues/${queue}/${queue}/accept`, { receipts: [{ receipt, result: value }] });
      if ((await waiting).jobs.length > 0) return 1;
      return one(connection.ask("GET", `/api/queues/${queue}/job?partition=${partition}&offset=${offset}`));
    },
    event: () => one(connection.post(`/topics/${queue}/publish`, { jobs: [job()] })),
    async redrive() {
      for (let moved = 0, ranges; ;) {
        const done = await connection.post(`/api/topics/dlq.${queue}/dead-letters/redrive`, { ranges });
        [moved, ranges] = [moved + done.count, done.rest];
        if (done.is_complete) return moved;
      }
    },
    key: () => search(`key=${NEEDLE}`),
    text: () => search(`value_contains=${NEEDLE}`),
    async cancel() {
      for (let ended = 0, cursor; ;) {
        const done = await connection.post(`/api/queues/${queue}/jobs/cancel-all`, {
          where: { state: "ready" },
          cursor,
        });
        [ended, cursor] = [ended + done.count, done.cursor];
        if (!cursor) return ended;
      }
    },
  };
  const waiter = new Connection();
  return { step: steps[row], close: () => [connection, waiter].forEach(({ socket }) => socket.destroy()) };
}

/**
 * @param {Place} place
 * @returns {Promise<Cell>}
 */
async function sqs({ row, queue, size }) {
  const connection = new Connection();
  const MessageBody = "x".repeat(size);
  const QueueUrl = `http://localhost/000000000000/${queue}`;
  const SourceArn = `arn:aws:sqs:us-east-1:000000000000:dlq.${queue}`;
  const send = (more = {}) => one(connection.sqs("SendMessage", { QueueUrl, MessageBody, ...more }));
  const Entries = Array.from({ length: SQS_BATCH_MAX }, (_, index) => ({ Id: `m${index}`, MessageBody }));
  /** @type {Record<string, Cell["step"]>} */
  const steps = {
    add: send,
    bulk: async () => (await connection.sqs("SendMessageBatch", { QueueUrl, Entries })).Successful.length,
    delayed: () => send({ DelaySeconds: DELAY_SECONDS }),
    unique: () => send({ MessageGroupId: randomUUID(), MessageDeduplicationId: randomUUID() }),
    async redrive() {
      await connection.sqsWithoutQueue("StartMessageMoveTask", { SourceArn });
      for (; ; await sleep(10)) {
        const [task] = (await connection.sqsWithoutQueue("ListMessageMoveTasks", { SourceArn })).Results;
        if (task.Status !== "RUNNING") return task.ApproximateNumberOfMessagesMoved;
      }
    },
  };
  return { step: steps[row], close: () => connection.socket.destroy() };
}

/**
 * It prepares its own queue. The row `backlog` adds the jobs that wait beside the load.
 * @param {Place} place
 * @returns {Promise<Cell>}
 */
async function bullmq({ row, queue: name, size, count }) {
  const { Queue, QueueEvents, Worker } = load("bullmq");
  const settings = { connection: { host, port: Number(port) } };
  const queue = new Queue(name, settings);
  const data = "x".repeat(size);
  const opened = [queue];
  /** @param {number} total */
  async function fill(total, opts = {}) {
    for (let left = total; left > 0; left -= 1000) {
      await queue.addBulk(Array(Math.min(left, 1000)).fill({ name: "job", data, opts }));
    }
    return total;
  }
  if (row === "result") opened.push(new QueueEvents(name, settings), new Worker(name, async () => data, settings));
  if (row === "redrive" || row === "cancel") await fill(count);
  if (row === "redrive") {
    const worker = new Worker(name, () => Promise.reject(new Error("failed")), { ...settings, concurrency: 64 });
    while ((await queue.getFailedCount()) < count) await sleep(10);
    await worker.close();
  }
  await Promise.all(opened.map((part) => part.waitUntilReady()));
  /** @type {Record<string, Cell["step"]>} */
  const steps = {
    async backlog() {
      const { id } = await queue.add("job", data, { delay: 86_400_000 });
      const redis = new (load("ioredis"))(settings.connection);
      await redis.eval(COPY_JOB, 0, queue.toKey(""), id, count - 1).finally(() => redis.disconnect());
      return queue.getDelayedCount();
    },
    add: () => one(queue.add("job", data)),
    bulk: () => fill(count),
    delayed: () => one(queue.add("job", data, { delay: DELAY_SECONDS * 1000 })),
    unique: () => one(queue.add("job", data, { deduplication: { id: randomUUID() } })),
    result: async () => one((await queue.add("job", data)).waitUntilFinished(opened[1])),
    redrive: () => queue.retryJobs().then(() => queue.getWaitingCount()),
    cancel: () => queue.drain().then(async () => count - (await queue.getWaitingCount())),
  };
  return { step: steps[row], close: () => queue.drain().then(() => Promise.all(opened.map((part) => part.close()))) };
}

const open = /** @type {Record<string, typeof http>} */ ({ typescript, http, sqs, bullmq })[options.kind];
/** @type {Cell | undefined} */
let cell;
for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line);
  let items = 0;
  if (cell && "seconds" in order) {
    const end = performance.now() + order.seconds * 1000;
    do items += await cell.step();
    while (performance.now() < end);
  } else {
    await cell?.close();
    cell = "row" in order ? await open(order) : undefined;
  }
  console.log(items);
}
