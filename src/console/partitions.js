// The partitions of a topic on a map of the brokers.
import { get, topicPath } from "./api.js";
import { bytes, count, duration, rounded } from "./format.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { Rates } from "./rates.js";
import { badge, link, table } from "./widgets.js";

/** @import {Cluster, Partition, Partitions} from "#api" */

/** @param {Partition} partition @param {number} broker */
function role({ leader, replicas, in_sync }, broker) {
  if (!replicas.includes(broker)) return null;
  if (leader === null) return badge("bad", "no leader");
  if (leader === broker) return badge("good", "leader");
  return in_sync.includes(broker) ? badge("plain", "in sync") : badge("warn", "behind");
}

/** @param {Partition} partition */
function uploadLag({ upload_lag_messages: messages, upload_lag_ms: ms }) {
  return messages ? `${count(messages)}, for ${duration(ms)}` : count(messages);
}

const SIZE_COLUMNS = [{ title: "Size", kind: "number", cell: (/** @type {Partition} */ one) => bytes(one.size_bytes) }];
const TIER_COLUMNS = [
  { ...SIZE_COLUMNS[0], title: "Local" },
  { title: "In bucket", kind: "number", cell: (/** @type {Partition} */ one) => bytes(one.bucket_bytes) },
  { title: "Not uploaded", kind: "number", cell: uploadLag },
];

/** @param {import("./page.js").Page} page @param {string} topic */
export function partitionsTab(page, topic) {
  const rates = new Rates();
  return pagedList(page, null, async (slice, signal) => {
    /** @type {[Partitions, Cluster]} */
    const [{ total, partitions }, { brokers }] = await Promise.all([
      get(topicPath(topic), slice, signal),
      get("api/cluster", {}, signal),
    ]);
    const perSecond = rates.next(partitions.map(({ partition, end }) => [String(partition), end]));
    return {
      total,
      content: table(
        partitions,
        [
          {
            title: "Partition",
            cell: ({ partition }) => link(routes.topic(topic, "messages", { partition }), String(partition)),
          },
          ...brokers.map(({ id, is_up }) => ({
            title: `Broker ${id}${is_up ? "" : " (down)"}`,
            cell: (/** @type {Partition} */ one) => role(one, id),
          })),
          { title: "First offset", kind: "number wide", cell: ({ start }) => count(start) },
          { title: "Next offset", kind: "number wide", cell: ({ end }) => count(end) },
          {
            title: "Messages/s",
            kind: "number wide",
            cell: ({ partition }) => rounded(perSecond.get(String(partition))),
          },
          ...(partitions.some((one) => "bucket_bytes" in one) ? TIER_COLUMNS : SIZE_COLUMNS),
        ],
        "The topic has no partitions.",
      ),
    };
  }).element;
}
