// The list of consumer groups and share groups, with the worst lag first.
import { ApiError, get, queuePath, refusable } from "./api.js";
import { h, replace } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { badge, heading, link, queueMark, table } from "./widgets.js";

/** @import {Groups, QueueStats} from "#api" */

/** The names of the groups that record which dead letters are handled begin with this. */
export const REDRIVE_PREFIX = "kontiki-dlq.";
export const GROUP_TYPES = { classic: "consumer (classic)", consumer: "consumer", share: "share" };

/**
 * The figures of the queue whose own group this is. They list the workers of the libraries, which are not members.
 * @param {{name: string, queue: string | null}} group @param {AbortSignal} signal
 * @returns {Promise<QueueStats | ApiError | undefined>}
 */
export async function queueStatsOf({ name, queue }, signal) {
  return queue === name ? refusable(get(queuePath(name, "/stats"), {}, signal)) : undefined;
}

/** @param {{workers?: unknown[] | null} | ApiError | undefined} stats of a queue, a subscription or a group */
export const workerCount = (stats) => (stats instanceof ApiError ? null : (stats?.workers?.length ?? null));

/**
 * Kafka's state of a group, such as "PreparingRebalance", in plain words.
 * @param {string} state @param {number | null} workers
 */
export function stateBadge(state, workers) {
  if (workers !== null) return workers > 0 ? badge("good", plural(workers, "worker")) : badge("plain", "no workers");
  const words = state.replace(/(?<=[a-z])(?=[A-Z])/g, " ").toLowerCase();
  if (words === "empty") return badge("plain", "no members");
  return badge(words === "stable" ? "good" : "warn", words);
}

/**
 * All groups, or those that read one topic, with their lag in it.
 * @param {import("./page.js").Page} page @param {string} [topic]
 */
export function groupList(page, topic) {
  return pagedList(page, "Filter groups", async (slice, signal, order) => {
    /** @type {Groups} */
    const { total, groups } = await get("api/groups", { topic, ...slice }, signal);
    const stats = await Promise.all(groups.map((one) => queueStatsOf(one, signal)));
    const none = topic ? "No group reads this topic." : "There are no groups yet.";
    return {
      total,
      content: table(
        groups.map((one, index) => ({ ...one, workers: workerCount(stats[index] ?? one.subscription ?? one) })),
        [
          {
            title: "Group",
            sort: "name",
            kind: "grow",
            cell: (one) => [
              link(routes.group(one.name), one.name),
              queueMark(one),
              one.subscription && h("span", { class: "badge mark" }, "subscription"),
            ],
          },
          { title: "Type", sort: "type", kind: "wide", cell: ({ type }) => GROUP_TYPES[type] },
          { title: "State", sort: "state", kind: "wide", cell: ({ state, workers }) => stateBadge(state, workers) },
          {
            title: "Kafka members",
            sort: "member_count",
            kind: "number wide",
            cell: ({ member_count }) => count(member_count),
          },
          {
            title: "Messages behind",
            sort: "lag_messages",
            kind: "number",
            cell: ({ lag_messages }) => count(lag_messages),
          },
          { title: "Time behind", sort: "lag_ms", kind: "number", cell: ({ lag_ms }) => duration(lag_ms) },
        ],
        slice.filter ? "No group has this text in its name." : `${none} A group appears when its first consumer joins.`,
        order,
      ),
    };
  }).element;
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  replace(page.root, heading("Consumers", null), groupList(page));
}
