// The loads of the scenarios `libraries`, `library_speed`, `flows` and `costs`, through Kontiki's library or BullMQ.
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { FILLED_AT_ONCE, host, load, meter, options, port, printRun } from "./job_meter.js";

/**
 * @typedef {object} Library
 * @property {(data: string) => Promise<unknown>} add
 * @property {(jobs: {name: string, data: string, level: number}[]) => Promise<unknown>} addMany
 * @property {(members: string[], follower: string) => Promise<unknown>} addFlow takes the data of the jobs
 * @property {(handler: (job: {data: string}) => Promise<unknown>, over: Promise<unknown>) => Promise<unknown>} work
 * @property {(data: string) => Promise<unknown>} call adds a job, and gives its result
 * @property {() => Promise<unknown>} [close]
 */

const LEVELS = ["highest", "high", "normal", "low", "lowest"];
const FLOWS_AT_ONCE = 8;
/** The broker and the worker are idle again after this time. */
const REST_MS = 2;
const PAUSE_MS = 200;

/** @returns {Library} */
function openKontiki() {
  const { Client, Worker } = load("kontiki");
  const client = new Client([`http://${options.server}`]);
  const queue = client.queue(options.queue);
  return {
    add: (data) => queue.add("job", data),
    call: async (data) => queue.wait(await queue.add("job", data)),
    addMany: (jobs) =>
      queue.addMany(jobs.map(({ level, ...job }) => (options.priorities ? { ...job, priority: LEVELS[level] } : job))),
    addFlow: (members, follower) =>
      queue.addFlow([members.map((data) => ({ name: "job", data })), { name: "job", data: follower }]),
    work(handler, over) {
      const worker = new Worker(client, [options.queue], { concurrency: options.workers, prefetch: options.prefetch });
      worker.handle("job", handler);
      return Promise.all([worker.run(), over.then(() => worker.stop())]);
    },
  };
}

/** @returns {Library} */
function openBullmq() {
  const { FlowProducer, Queue, QueueEvents, Worker, createPostgresBackend } = load("bullmq");
  const backend = options.store === "postgres" ? createPostgresBackend : undefined;
  const connection = { host, port: Number(port), ...(backend && { user: "postgres", migrate: true }) };
  const queue = new Queue(options.queue, { connection }, backend);
  const events = options.kind === "wait" ? new QueueEvents(options.queue, { connection }) : undefined;
  const flows = options.members ? new FlowProducer({ connection }) : undefined;
  const inFlow = (/** @type {string} */ data) => ({ name: "job", queueName: options.queue, data });
  return {
    add: (data) => queue.add("job", data),
    addFlow: (members, follower) => flows.add({ ...inFlow(follower), children: members.map(inFlow) }),
    async call(data) {
      await events.waitUntilReady();
      return (await queue.add("job", data)).waitUntilFinished(events);
    },
    addMany: (jobs) =>
      queue.addBulk(
        jobs.map(({ level, ...job }) => (options.priorities ? { ...job, opts: { priority: level + 1 } } : job)),
      ),
    async work(handler, over) {
      const worker = new Worker(options.queue, handler, { connection, concurrency: options.workers }, backend);
      await over;
      await worker.close();
    },
    close: () => Promise.all([queue.close(), events?.close(), flows?.close()]),
  };
}

const library = options.store === "kontiki" ? openKontiki() : openBullmq();
const data = "x".repeat(options.size);

async function keepAdding() {
  while (!meter.isOver) {
    await library.add(data);
    meter.done += 1;
  }
}

/** Each job has the time of its add. The load begins when the worker has had a first job. */
async function addEachMillisecond() {
  const add = () => library.add(String(performance.now()).padEnd(options.size));
  const adds = [add()];
  while (meter.done === 0) await sleep(10);
  for (let due = performance.now(); !meter.isOver; await sleep(1)) {
    for (; due <= performance.now(); due += 1) adds.push(add());
  }
  await Promise.all(adds);
  while (meter.done < adds.length) await sleep(10);
}

/** @param {{data: string}} job */
async function noteDelay(job) {
  meter.rounds.push((performance.now() - Number(job.data)) * 1000);
  meter.done += 1;
}

/** A round is the time from an add to its result, without the time of the handler. */
async function keepCalling() {
  while (!meter.isOver) {
    const beganAt = performance.now();
    const ownMs = await library.call(data);
    if (typeof ownMs !== "number") throw new Error(`A wait has given ${ownMs} in place of its result.`);
    meter.rounds.push((performance.now() - beganAt - ownMs) * 1000);
    meter.done += 1;
  }
}

/** The first call waits for the worker's start, so it does not count. */
async function callTogether() {
  await library.call(data);
  await Promise.all(Array.from({ length: options.workers }, keepCalling));
}

/** The result is the handler's own time. */
async function takeTime() {
  const [least, most] = options.jobMs ?? [0, 0];
  const beganAt = performance.now();
  if (most > 0) await sleep(least + Math.random() * (most - least));
  return performance.now() - beganAt;
}

async function count() {
  if (options.jobMs) await takeTime();
  meter.done += 1;
  return options.results ? data : undefined;
}

/** @param {number} members */
async function fillWithFlows(members) {
  let added = 0;
  for (; added < options.backlog; added += FLOWS_AT_ONCE * (members + 1)) {
    await Promise.all(Array.from({ length: FLOWS_AT_ONCE }, () => library.addFlow(Array(members).fill(data), data)));
  }
  console.log(JSON.stringify({ added }));
}

/** Each caller adds a flow, and then waits for its follower. A follower that overtakes a member fails the run. */
function runFlows() {
  const members = options.members ?? 1;
  const followers = new EventEmitter();
  const unfinished = /** @type {Record<string, number>} */ ({});
  const handle = async (/** @type {{data: string}} */ job) => {
    const [role, caller] = job.data.split(" ", 2);
    meter.done += 1;
    if (role === "member") unfinished[caller] -= 1;
    else followers.emit(caller, unfinished[caller]);
  };
  const keepAddingFlows = async (/** @type {string} */ caller) => {
    const [member, follower] = ["member", "follower"].map((role) => `${role} ${caller}`.padEnd(options.size));
    while (!meter.isOver) {
      unfinished[caller] = members;
      const [[left]] = await Promise.all([
        once(followers, caller),
        library.addFlow(Array(members).fill(member), follower),
      ]);
      if (left !== 0) throw new Error(`A follower has started with ${left} members unfinished.`);
    }
  };
  return library.work(
    handle,
    Promise.all(Array.from({ length: FLOWS_AT_ONCE }, (_, caller) => keepAddingFlows(String(caller)))),
  );
}

/**
 * A round ends when a job starts. It begins with the job's add, or with the end of the one member that the job follows.
 * @param {boolean} isFollower
 */
function timeStarts(isFollower) {
  const starts = new EventEmitter();
  let beganAt = 0;
  let adding = /** @type {Promise<unknown>} */ (Promise.resolve());
  const handle = async (/** @type {{data: string}} */ job) => {
    if (job.data === "member") {
      await adding;
      await sleep(REST_MS);
      beganAt = performance.now();
    } else {
      meter.rounds.push((performance.now() - beganAt) * 1000);
      meter.done += 1;
      starts.emit("start");
    }
    return options.results ? data : undefined;
  };
  const keepStarting = async () => {
    while (!meter.isOver) {
      beganAt = performance.now();
      adding = isFollower ? library.addFlow(["member"], data) : library.add(data);
      await Promise.all([once(starts, "start"), adding]);
      await sleep(REST_MS);
    }
  };
  return library.work(handle, keepStarting());
}

/** Prints the broker's flushes between each add and its handler. */
async function countFlushes() {
  const starts = new EventEmitter();
  const soFar = async () => {
    const metrics = await (await fetch(`http://${options.server}/metrics`)).text();
    return [...metrics.matchAll(/^kontiki_wal_flushes_total\S* (\S+)/gm)].reduce(
      (sum, line) => sum + Number(line[1]),
      0,
    );
  };
  const flushes = /** @type {number[]} */ ([]);
  const addAfterPauses = async () => {
    while (flushes.length <= options.backlog) {
      await sleep(PAUSE_MS);
      const before = await soFar();
      const [[after]] = await Promise.all([once(starts, "start"), library.add(data)]);
      flushes.push(after - before);
    }
  };
  await library.work(async () => void starts.emit("start", await soFar()), addAfterPauses());
  // The first job has waited for the worker's start.
  console.log(JSON.stringify({ flushes: flushes.slice(1) }));
}

/** @type {Record<string, () => Promise<unknown>>} */
const KINDS = {
  flushes: countFlushes,
  async fill() {
    if (options.members) return fillWithFlows(options.members);
    for (let left = options.backlog; left > 0; left -= FILLED_AT_ONCE) {
      const length = Math.min(left, FILLED_AT_ONCE);
      await library.addMany(
        Array.from({ length }, (_, index) => ({ name: "job", data, level: index % LEVELS.length })),
      );
    }
    console.log(JSON.stringify({ added: options.backlog }));
  },
  work: () => printRun((over) => [library.work(count, over)]),
  add: () => printRun(() => Array.from({ length: options.workers }, keepAdding)),
  delay: () => printRun(() => [library.work(noteDelay, addEachMillisecond())]),
  wait: () => printRun(() => [library.work(takeTime, callTogether())]),
  flows: () => printRun(() => [runFlows()]),
  start: () => printRun(() => [timeStarts(false)]),
  "follower's start": () => printRun(() => [timeStarts(true)]),
  async drain() {
    const events = new EventEmitter();
    const handle = async () => {
      meter.done += 1;
      if (meter.done === options.backlog) events.emit("over");
    };
    await library.work(handle, once(events, "over"));
    console.log(JSON.stringify({ done: meter.done }));
  },
};
await KINDS[options.kind]();
await library.close?.();
