// The loads of the scenarios `steps` and `pipelines`. Each process has the workers, and callers that add their jobs.
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { FILLED_AT_ONCE, host, load, meter, options, port, printRun } from "./job_meter.js";

/** @typedef {{call: () => Promise<unknown>, close: () => Promise<unknown>}} Caller `call` gives a job's result. */

const STEPS = 5;
const DAY_MS = 86_400_000;
/** The broker and the worker are idle again after this time. */
const REST_MS = 2;
const data = "x".repeat(options.size);
const childQueue = `${options.queue}-children`;
const children = Array(options.members ?? 0).fill(data);

/** @param {Record<string, (job: any) => Promise<unknown>>} handlers of each queue, which gets its own worker */
function openKontiki(handlers) {
  const { Client, Worker } = load("kontiki");
  const client = new Client(options.server.split(",").map((address) => `http://${address}`));
  const queue = client.queue(options.queue);
  const workers = Object.entries(handlers).map(([name, handler]) => {
    const worker = new Worker(client, [name], { concurrency: options.workers });
    worker.handle("job", handler);
    return worker;
  });
  const running = workers.map((worker) => worker.run());
  return {
    queue,
    call: async () => queue.wait(await queue.add("job", data), { timeoutMs: 200_000 }),
    close: () => Promise.all([...workers.map((worker) => worker.stop()), ...running]),
  };
}

/** @param {(name: string, step: () => Promise<string>) => Promise<string>} runStep */
async function runSteps(runStep) {
  let value = data;
  for (let done = 0; done < STEPS; done += 1) value = await runStep(`step-${done}`, async () => value);
  return value;
}

/** A caller runs its workflow itself, which is faster than a queue of DBOS. */
async function openDbos() {
  const { DBOS } = load("@dbos-inc/dbos-sdk");
  const steps = () => runSteps((name, step) => DBOS.runStep(step, { name }));
  const call = DBOS.registerWorkflow(steps, { name: "job" });
  const systemDatabaseUrl = `postgresql://postgres@${options.server}/dbos`;
  DBOS.setConfig({ name: "bench", systemDatabaseUrl, systemDatabasePoolSize: options.connections, logLevel: "error" });
  await DBOS.launch();
  return { call, close: () => DBOS.shutdown() };
}

/** @param {boolean} isLocal */
async function openTemporal(isLocal) {
  const { DefaultLogger, NativeConnection, Runtime, Worker, bundleWorkflowCode } = load("@temporalio/worker");
  const logger = new DefaultLogger("ERROR");
  Runtime.install({ logger });
  const codePath = `${options.folder}/workflows.js`;
  if (!existsSync(codePath)) {
    const webpackConfigHook = (/** @type {any} */ config) => {
      config.resolve.modules = [`${options.modules}/node_modules`, "node_modules"];
      return config;
    };
    const workflowsPath = `${import.meta.dirname}/temporal_workflows.js`;
    writeFileSync(codePath, (await bundleWorkflowCode({ workflowsPath, webpackConfigHook, logger })).code);
  }
  const connection = await NativeConnection.connect({ address: options.server });
  const client = new (load("@temporalio/client").Client)({ connection });
  const taskQueue = options.queue;
  const activities = { step: async (/** @type {string} */ value) => value };
  const slots = { maxConcurrentWorkflowTaskExecutions: 2 * options.workers };
  const worker = await Worker.create({ connection, taskQueue, workflowBundle: { codePath }, activities, ...slots });
  const running = worker.run();
  const start = { taskQueue, args: [data, STEPS, isLocal], requestEagerStart: true };
  return {
    call: () => client.workflow.execute("job", { ...start, workflowId: randomUUID() }),
    close: () => Promise.all([worker.shutdown(), running]).then(() => connection.close()),
  };
}

/** @param {any} job */
async function callChildren(job) {
  const results = await job.callMany(
    "children",
    children.map((value) => ({ queue: childQueue, name: "job", data: value })),
  );
  return summaryOf(results);
}

/** @param {unknown[]} results */
function summaryOf(results) {
  return results.filter((result) => result === data).length === children.length ? data : "a result is missing";
}

/** @param {{data: unknown}} job */
const echo = async (job) => job.data;

async function openFlows() {
  const { FlowProducer, QueueEvents, Worker } = load("bullmq");
  const settings = { connection: { host, port: Number(port) }, concurrency: options.workers };
  const parent = async (/** @type {any} */ job) => summaryOf(Object.values(await job.getChildrenValues()));
  const [flows, events] = [new FlowProducer(settings), new QueueEvents(options.queue, settings)];
  const parts = [flows, events, new Worker(options.queue, parent, settings), new Worker(childQueue, echo, settings)];
  await events.waitUntilReady();
  const job = (/** @type {string} */ queueName) => ({ name: "job", queueName, data });
  const flow = () => ({ ...job(options.queue), children: children.map(() => job(childQueue)) });
  return {
    call: async () => (await flows.add(flow())).job.waitUntilFinished(events),
    close: () => Promise.all(parts.map((part) => part.close())),
  };
}

const openPipelines = () => openKontiki({ [options.queue]: callChildren, [childQueue]: echo });

/** @param {Caller} caller */
async function callOnce({ call }) {
  const beganAt = performance.now();
  const result = await call();
  if (result !== data) throw new Error(`A job has given '${result}' in place of its data.`);
  meter.rounds.push((performance.now() - beganAt) * 1000);
  meter.done += 1;
}

/** @param {Caller} caller */
async function keepCalling(caller) {
  const loop = async () => {
    while (!meter.isOver) await callOnce(caller);
  };
  await printRun(() => Array.from({ length: options.callers ?? 1 }, loop));
  await caller.close();
}

/** A round begins with a signal, and ends when the handler continues behind its wait. */
async function timeSignals() {
  const starts = new EventEmitter();
  const handle = async (/** @type {any} */ job) => {
    await job.waitFor("go");
    starts.emit("start", performance.now());
  };
  const { queue, close } = openKontiki({ [options.queue]: handle });
  const loop = async () => {
    while (!meter.isOver) {
      const added = await queue.add("job", data);
      while ((await queue.get(added)).state !== "waiting") await sleep(1);
      await sleep(REST_MS);
      const beganAt = performance.now();
      const [[startedAt]] = await Promise.all([once(starts, "start"), queue.signal(added.id, "go", data)]);
      meter.rounds.push((startedAt - beganAt) * 1000);
      meter.done += 1;
    }
  };
  await printRun(() => [loop()]);
  await close();
}

/**
 * Adds a backlog, and ends when all of it waits.
 * @param {((job: any) => Promise<unknown>) | undefined} handler makes a job wait; without one the jobs have a delay
 */
async function park(handler) {
  const { queue, close } = openKontiki(handler ? { [options.queue]: handler } : {});
  const job = { name: "job", data, ...(!handler && { delayMs: 30 * DAY_MS }) };
  for (let left = options.backlog; left > 0; left -= FILLED_AT_ONCE) {
    await queue.addMany(Array(Math.min(left, FILLED_AT_ONCE)).fill(job));
  }
  while ((await queue.describe()).waiting < options.backlog) await sleep(200);
  await close();
  console.log(JSON.stringify({ added: options.backlog }));
}

/** @type {Record<string, () => Promise<unknown>>} */
const KINDS = {
  steps: () => keepCalling(openKontiki({ [options.queue]: (job) => runSteps((name, step) => job.step(name, step)) })),
  dbos: async () => keepCalling(await openDbos()),
  temporal: async () => keepCalling(await openTemporal(false)),
  "temporal, local": async () => keepCalling(await openTemporal(true)),
  pipelines: async () => keepCalling(options.store === "kontiki" ? openPipelines() : await openFlows()),
  async "one pipeline"() {
    const caller = openPipelines();
    await callOnce(caller);
    await caller.close();
    console.log(JSON.stringify({ seconds: meter.rounds[0] / 1e6 }));
  },
  signals: timeSignals,
  delayed: () => park(undefined),
  sleepers: () => park((job) => job.sleep("month", 30 * DAY_MS)),
  parents: () => park(callChildren),
};
await KINDS[options.kind]();
