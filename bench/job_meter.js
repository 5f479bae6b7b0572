// Measures a load of jobs. Its argument is Options as JSON. It prints a run, as `kontiki_bench load` does.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/**
 * @typedef {object} Options
 * @property {string} kind of the load
 * @property {"kontiki" | "redis" | "postgres"} [store] of library_workers.js
 * @property {boolean} [results] each job gives its data as its result
 * @property {boolean} [priorities] the jobs spread over five levels
 * @property {number} [members] of each batch, which also has a follower; or the children of each parent
 * @property {number} [callers] of step_workers.js. Each adds a job, and waits for its result
 * @property {number} [connections] of DBOS
 * @property {string} [folder] for Temporal's bundle
 * @property {number} [prefetch] of Kontiki's worker
 * @property {[number, number]} [jobMs] the shortest and the longest time of a handler
 * @property {string} server HOST:PORT
 * @property {string} queue
 * @property {number} workers
 * @property {number} take jobs at once
 * @property {number} size of a job
 * @property {number} backlog the run ends before it has done so many jobs; a filling adds at least so many
 * @property {number} warmup seconds
 * @property {number} seconds
 * @property {number[]} watch the servers' processes
 * @property {string} modules the folder with the peer's node_modules
 * @property {string} tree the checkout with Kontiki's library
 */
/** @type {Options} */
export const options = JSON.parse(process.argv[2]);
export const [host, port] = options.server.split(":");
/** @param {string} name of Kontiki's package, or of a peer's */
export const load = (name) =>
  createRequire(name === "kontiki" ? `${options.tree}/clients/typescript/` : `${options.modules}/`)(name);
const TICKS_PER_SECOND = 100;
export const FILLED_AT_ONCE = 1000;
const PERCENTILES = { min: 0, p50: 50, p90: 90, p95: 95, p99: 99, "p99.9": 99.9, "p99.99": 99.99, max: 100 };

/** `rounds` has the microseconds of each round of a worker. */
export const meter = { done: 0, isOver: false, rounds: /** @type {number[]} */ ([]) };

/** @param {number} pid */
function cpuSeconds(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, "latin1").split(") ")[1].split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

function sample() {
  const [, , , idle, waiting, , , stolen] = readFileSync("/proc/stat", "latin1").split(/\s+/, 9).slice(1).map(Number);
  const seconds = performance.now() / 1000;
  return {
    seconds,
    done: meter.done,
    processes: [process.pid, ...options.watch].map(cpuSeconds),
    machine: cpus().length * seconds - (idle + waiting + stolen) / TICKS_PER_SECOND,
    stolen: stolen / TICKS_PER_SECOND,
  };
}

/**
 * Ends early when so many jobs are done.
 * @param {number} seconds
 * @param {number} doneMax
 */
async function pass(seconds, doneMax) {
  const end = performance.now() + seconds * 1000;
  while (performance.now() < end && meter.done < doneMax) await sleep(10);
}

async function measure() {
  while (meter.done === 0) await sleep(10);
  await pass(options.warmup, options.backlog / 4);
  const first = sample();
  meter.rounds = [];
  await pass(options.seconds, options.backlog * 0.9);
  const last = sample();
  meter.isOver = true;
  const seconds = last.seconds - first.seconds;
  const messages = last.done - first.done;
  const sorted = Float64Array.from(meter.rounds).sort();
  const at = (/** @type {number} */ share) => sorted[Math.floor(((sorted.length - 1) * share) / 100)] ?? 0;
  const latency = Object.fromEntries(Object.entries(PERCENTILES).map(([name, share]) => [name, at(share)]));
  const mean = sorted.reduce((sum, one) => sum + one, 0) / Math.max(sorted.length, 1);
  return {
    options,
    seconds,
    processes: last.processes.map((used, place) => ({ cpu_seconds: used - first.processes[place] })),
    machine: { cpu_seconds: last.machine - first.machine, stolen_seconds: last.stolen - first.stolen },
    consumed: {
      messages,
      messages_per_second: messages / seconds,
      bytes_per_second: (messages * options.size) / seconds,
      latency_us: { ...latency, mean, count: sorted.length },
    },
  };
}

/** @param {(over: Promise<unknown>) => Promise<unknown>[]} startWorkers */
export async function printRun(startWorkers) {
  const measuring = measure();
  const [run] = await Promise.all([measuring, ...startWorkers(measuring)]);
  console.log(JSON.stringify({ ...run, consumed: { ...run.consumed, messages_in_all: meter.done } }));
}
