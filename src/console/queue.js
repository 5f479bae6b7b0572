// One queue: its counts and rates over time, its dead letters by reason, and its rules.
import { ApiError, get, send, topicPath } from "./api.js";
import { Chart } from "./chart.js";
import { allowedReasons, reasonButtons } from "./dead-letters.js";
import { h, replace, update } from "./dom.js";
import { count, duration, plural, rounded } from "./format.js";
import { ask, field, input } from "./forms.js";
import { routes, toast } from "./page.js";
import { finishedOf } from "./queues.js";
import { actions, changeButton, figures, heading, link, muted, named, notice, section, table } from "./widgets.js";

/** @import {DeadLetters, Queue, QueueHistory, QueueSample} from "#api" */
/** @import {Point} from "./chart.js" */

const GAP_MS = 150_000; // the brokers take a sample each minute
const POLLS_KEPT = 720; // an hour
const RATE_MS_MIN = 2000; // a poll after a click comes too soon for a rate
const LETTERS_MS = 30_000; // the broker reads the dead letters for each answer
const COUNTS = /** @type {const} */ ([
  ["Ready", "ready"],
  ["Locked", "locked"],
  ["Waiting", "waiting"],
  ["Dead", "dead"],
]);

/** @param {string} name @param {string} rest */
const queuePath = (name, rest = "") => `api/queues/${encodeURIComponent(name)}${rest}`;

/** The growth per second of a counter. @param {Point[]} points @returns {Point[]} */
function perSecond(points) {
  let before = points[0];
  return points.flatMap(
    /** @returns {Point[]} */ ([time, value]) => {
      const [since, old] = before;
      if (time - since < RATE_MS_MIN) return [];
      before = [time, value];
      return [[time, value === null || old === null ? null : (1000 * Math.max(0, value - old)) / (time - since)]];
    },
  );
}

/** The charts of the brokers' samples and of this page's polls. */
class Course {
  /** @type {QueueSample[]} */
  samples = [];
  #jobs = new Chart("Jobs", rounded, GAP_MS);
  #rates = new Chart("Jobs per second", rounded, GAP_MS);
  element = h("div", { class: "charts" }, this.#jobs.element, this.#rates.element);

  /** @param {Queue} queue */
  add({ ready, locked, waiting, dead, written }) {
    const time_ms = Date.now();
    const earlier = this.samples.filter((one) => one.time_ms < time_ms);
    this.samples = [...earlier, { time_ms, ready, locked, waiting, dead, written }].slice(-POLLS_KEPT);
    const points = (/** @type {(sample: QueueSample) => number | null} */ value) =>
      this.samples.map(/** @returns {Point} */ (one) => [one.time_ms, value(one)]);
    this.#jobs.show(
      "",
      COUNTS.map(([name, key]) => ({ name, points: points((one) => one[key]) })),
    );
    this.#rates.show("", [
      { name: "Added", points: perSecond(points((one) => one.written)) },
      { name: "Finished", points: perSecond(points(finishedOf)) },
    ]);
  }
}

/** @param {string} name @param {() => void} done */
function purge(name, done) {
  ask({
    title: `Purge ${name}`,
    fields: [
      h("p", {}, "This deletes all ready, locked and waiting jobs. It cannot be undone. Dead letters stay."),
      field("Type the name of the queue", input("typed", { required: true })),
    ],
    action: "Purge",
    destroys: true,
    change: async ({ typed }) => {
      if (typed !== name) throw new Error(`The name differs. Type ${name} to purge this queue.`);
      await send("POST", queuePath(name, "/purge"));
      return `The queue ${name} is purged.`;
    },
    done,
  });
}

/** @param {Queue} queue @param {() => void} done */
function queueButtons({ name, paused }, done) {
  const toggle = async () => {
    await send("POST", queuePath(name, paused ? "/resume" : "/pause"));
    toast(`The queue ${name} ${paused ? "runs again" : "is paused"}.`);
    done();
  };
  return actions(
    changeButton("change-settings", paused ? "Resume" : "Pause", toggle, paused ? "primary" : ""),
    changeButton("purge", "Purge", () => purge(name, done), "danger"),
  );
}

/** @param {Queue} queue */
function hindrances({ name, paused, blocking_key: blocking }) {
  return [
    paused && notice("warn", h("strong", {}, "The queue is paused."), " It takes new jobs, and gives none to workers."),
    blocking &&
      notice(
        "plain",
        "The key ",
        link(routes.topic(name, "messages", { key: blocking.key, partition: blocking.partition }), blocking.key),
        ` holds up ${plural(blocking.jobs, "job")}. They run when the first job of that key is finished.`,
      ),
  ];
}

/** @param {Queue} queue */
function backoff({ backoff_ms: first, backoff_max_ms: last }) {
  if (first === 0) return "none";
  return first < last ? `grows from ${duration(first)} to ${duration(last)}` : duration(first);
}

/** @param {Queue} queue */
function rules(queue) {
  const facts = [
    ["Tries", queue.tries === null ? "unlimited" : count(queue.tries)],
    ["Wait between tries", backoff(queue)],
    ["Lock", duration(queue.lock_ms)],
    ["Order", queue.ordered ? "by key" : "none"],
    ["Duplicates", queue.unique_ms ? `dropped if their id came within ${duration(queue.unique_ms)}` : "allowed"],
    ["Partitions", count(queue.partitions)],
  ];
  return section(
    "Rules",
    muted(
      link(routes.topic(queue.name), "Browse the jobs"),
      " · ",
      link(routes.queue("waiting", queue.name), "Delayed jobs"),
      " · ",
      link(routes.topic(queue.name, "settings"), "Settings"),
    ),
    h(
      "dl",
      { class: "card facts" },
      facts.map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]),
    ),
  );
}

/** @param {string} queue @param {string} topic of the letters @param {AbortSignal} signal @param {() => void} done */
async function letters(queue, topic, signal, done) {
  try {
    /** @type {DeadLetters} */
    const { reasons, is_complete } = await get(topicPath(topic, "/dead-letters"), {}, signal);
    const own = reasons.filter((one) => one.topic === queue);
    const allowed = await allowedReasons(topic, own, signal);
    return section(
      "Dead letters",
      muted(!is_complete && "There are more than these. ", link(routes.queue("dead-letters", topic), "Show examples")),
      table(
        own,
        [
          { title: "Reason", kind: "grow prose", cell: ({ reason }) => named(reason || "no reason") },
          { title: "Jobs", kind: "number", cell: (one) => count(one.count) },
          { title: "", cell: (one) => reasonButtons(topic, one, allowed, done) },
        ],
        "The queue has no dead letters.",
      ),
    );
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return section("Dead letters", null, notice("plain", error.message));
  }
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const name = page.path[1];
  const [buttons, summary, dead, ruled] = [h("div"), h("div", { class: "stack" }), h("div"), h("div")];
  const course = new Course();
  /** The count of dead jobs for which the reasons were read. @type {{count?: number | null, timeMs: number}} */
  let read = { timeMs: -Infinity };
  const reload = () => {
    read = { timeMs: -Infinity };
    refresh();
  };
  const refresh = page.poll(async (signal) => {
    /** @type {[Queue, QueueHistory | false]} */
    const [queue, history] = await Promise.all([
      get(queuePath(name), {}, signal),
      course.samples.length === 0 && get(queuePath(name, "/history"), {}, signal),
    ]);
    if (history) course.samples = history.samples;
    const oldest = queue.ready ? h("small", { class: "muted" }, ` (oldest ${duration(queue.oldest_ready_ms)})`) : null;
    update(buttons, queueButtons(queue, refresh));
    update(
      summary,
      hindrances(queue),
      figures(COUNTS.map(([title, key]) => [title, [h("span", {}, count(queue[key])), key === "ready" && oldest]])),
    );
    course.add(queue);
    update(ruled, rules(queue));
    if (!queue.dead_letters || read.count === queue.dead || Date.now() < read.timeMs + LETTERS_MS) return;
    update(dead, await letters(name, queue.dead_letters, signal, reload));
    read = { count: queue.dead, timeMs: Date.now() };
  });
  replace(page.root, heading(name, ["#/queues", "Queues"], buttons), summary, course.element, dead, ruled);
}
