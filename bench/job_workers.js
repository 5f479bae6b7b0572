// The workers of the scenario `jobs`, in one process: BullMQ's, or plain keep-alive sockets that speak HTTP or SQS.
import { FILLED_AT_ONCE, host, load, meter, options, port, printRun } from "./job_meter.js";
import { Connection } from "./plain_http.js";

/** @param {{messages: {receipt: string}[]}} answer */
const receiptsOf = (answer) => answer.messages.map((message) => message.receipt);

/**
 * Each kind of round finishes some jobs, and returns their number. `held` has the worker's receipts between two rounds.
 * @type {Record<string, (connection: Connection, queuePath: string, held: string[]) => Promise<number>>}
 */
const ROUNDS = {
  async "two calls"(connection, queuePath) {
    const receipts = receiptsOf(await connection.post(`${queuePath}/take?max=${options.take}&wait=1s`));
    if (receipts.length === 1) await connection.post(`${queuePath}/accept?receipt=${receipts[0]}`);
    if (receipts.length > 1) await connection.post(`${queuePath}/accept`, { receipts });
    return receipts.length;
  },
  async "one call"(connection, queuePath, held) {
    const answer = await connection.post(`${queuePath}/next?max=${options.take}&wait=1s`, { accept: held });
    if (answer.done !== held.length) connection.fail(JSON.stringify(answer).slice(0, 1000));
    held.splice(0, held.length, ...receiptsOf(answer));
    return answer.done;
  },
  async sqs(connection) {
    const { Messages: messages = [] } = await connection.sqs("ReceiveMessage", { WaitTimeSeconds: 1 });
    for (const { ReceiptHandle } of messages) await connection.sqs("DeleteMessage", { ReceiptHandle });
    return messages.length;
  },
};

/** @param {string} queue */
async function workOnSocket(queue) {
  const queuePath = `/queues/${queue}/${queue}`;
  const connection = new Connection();
  const round = ROUNDS[options.kind];
  /** @type {string[]} */
  const held = [];
  while (!meter.isOver) {
    const since = performance.now();
    const count = await round(connection, queuePath, held);
    meter.done += count;
    meter.rounds.push((performance.now() - since) * 1000);
  }
  if (held.length > 0) await connection.post(`${queuePath}/accept`, { receipts: held });
  meter.done += held.length;
  connection.socket.destroy();
}

async function fill() {
  const connection = new Connection();
  const records = Array(Math.min(options.backlog, FILLED_AT_ONCE)).fill({ value: btoa("x".repeat(options.size)) });
  const body = JSON.stringify({ records });
  let added = 0;
  for (; added < options.backlog; added += records.length) {
    await connection.post(`/topics/${options.queue}`, body, "Content-Type: application/vnd.kafka.binary.v2+json\r\n");
  }
  connection.socket.destroy();
  return added;
}

const bullmq = () => load("bullmq");
// Redis keeps no finished job, and the stream of events stays short.
const BULLMQ = { connection: { host, port: Number(port) }, streams: { events: { maxLen: 1 } } };

async function fillBullmq() {
  const queue = new (bullmq().Queue)(options.queue, BULLMQ);
  const job = { name: "job", data: "x".repeat(options.size), opts: { removeOnComplete: true } };
  for (let left = options.backlog; left > 0; left -= FILLED_AT_ONCE) {
    await queue.addBulk(Array(Math.min(left, FILLED_AT_ONCE)).fill(job));
  }
  await queue.close();
  return options.backlog;
}

/** @param {Promise<unknown>} over */
async function workWithBullmq(over) {
  const settings = { ...BULLMQ, concurrency: options.workers, skipStalledCheck: true, skipLockRenewal: true };
  const worker = new (bullmq().Worker)(options.queue, async () => performance.now(), settings);
  worker.on("completed", (/** @type {unknown} */ _, /** @type {number} */ since) => {
    meter.done += 1;
    meter.rounds.push((performance.now() - since) * 1000);
  });
  worker.on("error", (/** @type {Error} */ error) => {
    throw error;
  });
  await over;
  await worker.close();
}

if (options.kind.startsWith("fill")) {
  console.log(JSON.stringify({ added: await (options.kind === "fill" ? fill() : fillBullmq()) }));
} else if (options.kind === "bullmq") {
  await printRun((over) => [workWithBullmq(over)]);
} else {
  await printRun(() => Array.from({ length: options.workers }, () => workOnSocket(options.queue)));
}
