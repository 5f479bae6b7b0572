// The first page: problems, jobs, traffic, brokers and reassignments.
import { ApiError, get } from "./api.js";
import { Chart } from "./chart.js";
import { h, replace, update } from "./dom.js";
import { SIZE_UNITS, UNKNOWN, bytes, count, duration, plural, rounded } from "./format.js";
import { REDRIVE_PREFIX } from "./groups.js";
import { JobChart } from "./job-chart.js";
import { routes } from "./page.js";
import { PAGE_MAX, queueProblems } from "./queue-problems.js";
import { subscriptionProblems } from "./subscriptions.js";
import { badge, bar, figures, heading, link, muted, named, notice, section, table } from "./widgets.js";

/** @import {Broker, Cluster, Groups, History, Reassignment, Reassignments, Sample} from "#api" */

const HOUR_MS = 3_600_000;
const GAP_MS = 16_000; // three samples
const DISK_WARNING = 0.85;
const FAR_BEHIND_MS = 15 * 60_000;
const NAMED_GROUPS_MAX = 3;
const PAUSE_MS_PER_QUEUE = 50; // between two counts of all queues

/** The samples of the last hour, and their charts. A poll fetches only the new ones. */
class Traffic {
  /** By broker. @type {Map<number, Sample[]>} */
  #samples = new Map();
  /** @type {number | undefined} */
  #sinceMs;
  jobs = new JobChart(GAP_MS);
  #messages = new Chart("Messages in, per second", rounded, GAP_MS);
  #latency = new Chart("Produce latency, p99", duration, GAP_MS);
  #bytesIn = new Chart("Bytes in, per second", bytes, GAP_MS, SIZE_UNITS);
  #bytesOut = new Chart("Bytes out, per second", bytes, GAP_MS, SIZE_UNITS);
  element = h(
    "div",
    { class: "charts" },
    [this.#messages, this.#latency, this.#bytesIn, this.#bytesOut].map((chart) => chart.element),
  );

  /** @param {AbortSignal} signal */
  async load(signal) {
    /** @type {History} */
    const { brokers, interval_ms } = await get("api/history", { since_ms: this.#sinceMs }, signal);
    const newest = Math.max(0, ...brokers.map(({ samples }) => samples?.at(-1)?.time_ms ?? 0));
    this.#samples = new Map(
      brokers.map(({ id, samples }) => {
        const kept = (this.#samples.get(id) ?? []).filter(({ time_ms }) => time_ms > newest - HOUR_MS);
        return [id, kept.concat((samples ?? []).filter(({ time_ms }) => time_ms > (kept.at(-1)?.time_ms ?? 0)))];
      }),
    );
    const latest = brokers.flatMap(({ id, samples }) => (samples && this.#samples.get(id)?.at(-1)) ?? []);
    if (latest.length > 0) this.#sinceMs = Math.min(...latest.map(({ time_ms }) => time_ms));

    this.jobs.showSamples(
      [...this.#samples.values()],
      interval_ms,
      brokers.every(({ samples }) => samples),
    );
    const series = (/** @type {keyof Sample} */ name) =>
      brokers.map(({ id, samples }) => ({
        name: samples ? `Broker ${id}` : `Broker ${id} (no data)`,
        points: (this.#samples.get(id) ?? []).map(
          /** @returns {import("./chart.js").Point} */ (sample) => [sample.time_ms, sample[name] ?? null],
        ),
      }));
    for (const [chart, name] of /** @type {const} */ ([
      [this.#messages, "messages_in"],
      [this.#bytesIn, "bytes_in"],
      [this.#bytesOut, "bytes_out"],
    ])) {
      chart.show(
        chart.format(latest.length > 0 ? latest.reduce((sum, sample) => sum + sample[name], 0) : null),
        series(name),
      );
    }
    const slowest = latest.toSorted((a, b) => (b.produce_p99_ms ?? 0) - (a.produce_p99_ms ?? 0))[0];
    this.#latency.show(
      slowest?.produce_p99_ms
        ? `${duration(slowest.produce_p99_ms)} · median ${duration(slowest.produce_p50_ms)}`
        : UNKNOWN,
      series("produce_p99_ms"),
    );
  }
}

/**
 * Warns of the groups that are far behind. Queues and subscriptions have notices of their own.
 * @param {Groups["groups"]} groups the worst first
 */
function groupProblems(groups) {
  const far = groups.filter(
    ({ name, queue, subscription, lag_ms }) =>
      (lag_ms ?? 0) >= FAR_BEHIND_MS && !queue && !subscription && !name.startsWith(REDRIVE_PREFIX),
  );
  const first = far.slice(0, NAMED_GROUPS_MAX).map(({ name, member_count, workers, lag_ms, lag_messages }) => {
    const readers = workers ? "workers" : member_count > 0 && "consumers";
    const what = ` ${readers ? "is" : "has no members, and is"} ${duration(lag_ms)} behind.`;
    return notice(
      "warn",
      h("strong", {}, "The group ", link(routes.group(name), name), what),
      ` It has ${plural(lag_messages ?? 0, "message")} to read. `,
      readers
        ? `Unless it is catching up, check its ${readers}, or start more.`
        : "Start its consumers, or delete the group.",
    );
  });
  if (far.length <= NAMED_GROUPS_MAX) return first;
  return [...first, notice("warn", link("#/consumers?sort=-lag_ms", "More groups"), " are far behind.")];
}

/**
 * Joins the notices of queues and subscriptions. The queues show also while the groups cannot be listed.
 * @param {AbortSignal} signal @param {(what: string, error: ApiError) => HTMLElement[]} failureOf
 */
async function workProblems(signal, failureOf) {
  const [jobs, events] = await Promise.all([
    queueProblems(signal),
    subscriptionProblems(signal).catch((error) => {
      if (!(error instanceof ApiError)) throw error;
      return { total: 0, areServed: false, notices: failureOf("subscriptions", error) };
    }),
  ]);
  return {
    total: jobs.total,
    counted: jobs.total + events.total,
    areServed: jobs.areServed && events.areServed,
    notices: [...events.notices, ...jobs.notices],
  };
}

/** @param {Cluster} cluster @param {boolean} areReadersWell */
function problems(cluster, areReadersWell) {
  if (cluster.problems.length === 0) {
    return (
      areReadersWell &&
      notice("good", h("strong", {}, "The cluster is healthy."), " Every partition serves at full strength.")
    );
  }
  return cluster.problems.map(({ level, what, advice }) =>
    notice(level === "unavailable" ? "bad" : "warn", h("strong", {}, what), " ", advice),
  );
}

/** The brokers' own topics store groups and transactions. @param {number} all @param {number} internal */
function withInternal(all, internal) {
  return [h("span", {}, count(all)), internal > 0 && h("small", { class: "muted" }, ` (${count(internal)} internal)`)];
}

/** @param {Broker} broker */
function disk({ disk_total_bytes: total, disk_free_bytes: free }) {
  if (total === null || free === null) return muted(UNKNOWN);
  return [
    bar(total - free, total, "Used part of the disk", total - free > DISK_WARNING * total ? "warn" : "plain"),
    `${bytes(free)} free`,
  ];
}

/** @param {Broker} broker */
function state({ is_up, is_gone }) {
  if (is_gone) return muted("gone");
  return is_up ? badge("good", "up") : badge("bad", "down");
}

/** @param {Cluster} cluster */
function brokerTable(cluster) {
  return table(
    cluster.brokers,
    [
      {
        title: "Broker",
        cell: ({ id }) => [
          h("strong", {}, id),
          id === cluster.controller && h("span", { class: "muted wide" }, " controller"),
        ],
      },
      { title: "State", cell: state },
      {
        title: "Address",
        kind: "wide",
        cell: ({ address, rack }) => [h("code", {}, address), rack ? muted(" in ", named(rack)) : null],
      },
      { title: "Leader of", kind: "number", cell: ({ leads }) => count(leads) },
      { title: "Replicas", kind: "number wide", cell: ({ replicas }) => count(replicas) },
      {
        title: "Not in sync",
        kind: "number",
        cell: ({ behind }) => (behind > 0 ? badge("warn", count(behind)) : muted("0")),
      },
      { title: "Disk", cell: disk },
      { title: "Version", kind: "wide", cell: ({ version }) => version ?? muted(UNKNOWN) },
    ],
    "No broker has registered yet.",
  );
}

/**
 * Copies arrive in large steps, so a rate counts from the first poll that saw the reassignment.
 * @param {Reassignments} answer @param {Map<string, {bytes: number, timeMs: number}>} firstSeen
 */
function reassignmentSection({ total, reassignments }, firstSeen) {
  const key = (/** @type {Reassignment} */ move) => `${move.topic}/${move.partition}`;
  const timeMs = performance.now();
  const listed = new Set(reassignments.map(key));
  for (const name of firstSeen.keys()) if (!listed.has(name)) firstSeen.delete(name);
  /** @type {Map<string, number>} */
  const perSecond = new Map();
  for (const move of reassignments) {
    const [first, copied] = [firstSeen.get(key(move)), move.copied_bytes];
    if (copied === null) continue;
    if (!first || copied < first.bytes) firstSeen.set(key(move), { bytes: copied, timeMs });
    else perSecond.set(key(move), (1000 * (copied - first.bytes)) / (timeMs - first.timeMs));
  }
  /** @param {Reassignment} move */
  const timeLeft = (move) => {
    const rate = perSecond.get(key(move));
    if (rate === undefined || move.size_bytes === null || move.copied_bytes === null) return muted(UNKNOWN);
    return rate > 0
      ? duration(1000 * Math.ceil(Math.max(0, move.size_bytes - move.copied_bytes) / rate))
      : muted("no progress");
  };
  return (
    total > 0 &&
    section(
      "Reassignments",
      muted(`${count(reassignments.length)} of ${count(total)}`),
      table(
        reassignments,
        [
          {
            title: "Partition",
            cell: ({ topic, partition }) => [link(routes.topic(topic, "partitions"), topic), muted(` ${partition}`)],
          },
          {
            title: "Brokers",
            cell: ({ replicas, adding, removing }) =>
              [adding, removing]
                .map((without) => replicas.filter((id) => !without.includes(id)).join(", "))
                .join(" → "),
          },
          {
            title: "Copied",
            kind: "wide",
            cell: ({ size_bytes, copied_bytes }) => [
              bar(copied_bytes ?? 0, size_bytes ?? 0, "Copied part"),
              `${bytes(copied_bytes)} of ${bytes(size_bytes)}`,
            ],
          },
          { title: "Time left", kind: "number", cell: timeLeft },
        ],
        "",
      ),
    )
  );
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const health = h("div", { class: "stack", role: "status" });
  const [summary, moves, brokers, refusal] = [h("div"), h("div"), h("div"), h("div")];
  const traffic = new Traffic();
  const firstSeen = new Map();
  replace(
    page.root,
    heading("Overview", null),
    health,
    traffic.jobs.element,
    summary,
    moves,
    brokers,
    refusal,
    traffic.element,
  );

  /** @type {{cluster: Cluster | null, groups: HTMLElement[], queues: HTMLElement[], areQueuesServed: boolean}} */
  const known = { cluster: null, groups: [], queues: [], areQueuesServed: false };
  const drawHealth = () =>
    update(
      health,
      known.cluster && problems(known.cluster, known.groups.length === 0 && known.areQueuesServed),
      known.cluster?.newest_backup ? notice("plain", known.cluster.newest_backup) : null,
      [...known.queues, ...known.groups].map((one) => one.cloneNode(true)),
    );

  /** @param {AbortSignal} signal */
  const loadCluster = async (signal) => {
    /** @type {Cluster} */
    const cluster = (known.cluster = await get("api/cluster", {}, signal));
    drawHealth();
    update(
      summary,
      figures([
        ["Brokers up", `${cluster.brokers.filter(({ is_up }) => is_up).length} of ${cluster.brokers.length}`],
        ["Topics", withInternal(cluster.topics, cluster.internal_topics)],
        ["Partitions", withInternal(cluster.partitions, cluster.internal_partitions)],
        ["Replicas not in sync", count(cluster.brokers.reduce((sum, { behind }) => sum + behind, 0))],
      ]),
    );
    update(brokers, section("Brokers", muted("Cluster ", h("code", {}, cluster.id)), brokerTable(cluster)));
  };
  /** @param {AbortSignal} signal */
  const loadActivity = async (signal) => {
    try {
      const [moving] = await Promise.all([get("api/reassignments", {}, signal), traffic.load(signal)]);
      update(moves, reassignmentSection(moving, firstSeen));
      update(refusal);
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 403)) throw error;
      const reason = "Traffic, disks and reassignments need the permission to describe the cluster.";
      update(refusal, notice("plain", `${reason} ${error.message}`));
    }
  };
  // Coordinators may be slow or away in an outage. The cluster's own problems say why, and do not wait for them.
  const failureOf = (/** @type {string} */ what, /** @type {ApiError} */ error) =>
    known.cluster?.problems.length ? [] : [notice("warn", `The ${what} cannot be checked. ${error.message}`)];
  let isAskingGroups = false;
  const loadGroups = async () => {
    isAskingGroups = true;
    try {
      /** @type {Groups} */
      const { groups } = await get("api/groups", { sort: "-lag_ms", limit: PAGE_MAX }, page.signal);
      known.groups = groupProblems(groups);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      known.groups = failureOf("groups", error);
    } finally {
      isAskingGroups = false;
    }
    drawHealth();
  };
  let queuesDueMs = 0;
  const loadQueues = async () => {
    queuesDueMs = Infinity;
    let pauseMs = 0;
    try {
      const { total, counted, areServed, notices } = await workProblems(page.signal, failureOf);
      Object.assign(known, { queues: notices, areQueuesServed: areServed });
      traffic.jobs.element.hidden = total === 0;
      pauseMs = counted * PAUSE_MS_PER_QUEUE;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      Object.assign(known, { queues: failureOf("queues", error), areQueuesServed: false });
    } finally {
      queuesDueMs = performance.now() + pauseMs;
    }
    drawHealth();
  };
  page.poll(async (signal) => {
    if (!isAskingGroups) loadGroups();
    if (performance.now() >= queuesDueMs) loadQueues();
    await Promise.all([loadCluster(signal), loadActivity(signal)]);
  });
}
