// The list of topics, and the dialog that creates one.
import { get, send } from "./api.js";
import { replace } from "./dom.js";
import { bytes, count, plural, rounded } from "./format.js";
import { ask, field, fieldRow, input } from "./forms.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { Rates } from "./rates.js";
import { badge, changeButton, heading, link, muted, table } from "./widgets.js";

/** @import {Topic, Topics} from "#api" */

/** @param {() => void} done */
function createTopic(done) {
  const number = { type: "number", min: 1, placeholder: "default" };
  ask({
    title: "Create a topic",
    fields: [
      field("Name", input("name", { required: true })),
      fieldRow(field("Partitions", input("partitions", number)), field("Replicas", input("replicas", number))),
    ],
    action: "Create",
    change: async ({ name, partitions, replicas }) => {
      await send("POST", "api/topics", {
        name,
        partitions: Number(partitions) || undefined,
        replication_factor: Number(replicas) || undefined,
      });
      return `The topic ${name} is created.`;
    },
    done,
  });
}

/** @param {Topic} topic */
function health({ offline, behind }) {
  if (offline > 0) return badge("bad", `${plural(offline, "partition")} offline`);
  return behind > 0 ? badge("warn", `${count(behind)} behind`) : muted("in step");
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const rates = new Rates();
  const list = pagedList(page, "Filter topics", async (slice, signal) => {
    /** @type {Topics} */
    const { total, topics } = await get("api/topics", slice, signal);
    const perSecond = rates.next(topics.map(({ name, written }) => [name, written]));
    return {
      total,
      content: table(
        topics,
        [
          {
            title: "Topic",
            kind: "grow",
            cell: ({ name, delivery_topic }) => [
              link(routes.topic(name), name),
              delivery_topic ? muted(` delivers to ${delivery_topic}`) : null,
            ],
          },
          { title: "Partitions", kind: "number wide", cell: ({ partitions }) => count(partitions) },
          { title: "Replicas", kind: "number wide", cell: ({ replication_factor }) => count(replication_factor) },
          { title: "Messages", kind: "number", cell: ({ messages }) => count(messages) },
          { title: "Messages/s", kind: "number wide", cell: ({ name }) => rounded(perSecond.get(name)) },
          { title: "Size", kind: "number wide", cell: ({ size_bytes }) => bytes(size_bytes) },
          { title: "State", cell: health },
        ],
        slice.filter
          ? "No topic has this text in its name."
          : "There are no topics yet. Create one, or send a message from a client.",
      ),
    };
  });
  replace(
    page.root,
    heading(
      "Topics",
      null,
      changeButton("create-topic", "Create topic", () => createTopic(list.refresh), "primary"),
    ),
    list.element,
  );
}
