// The dialog that moves a group to another position, after it has shown the effect.
import { send, withQuery } from "./api.js";
import { h } from "./dom.js";
import { count, plural } from "./format.js";
import { apiTime, ask, field, fieldRow, input, onlyFor, select, timeInput } from "./forms.js";
import { named, notice, table } from "./widgets.js";

/** @import {Group, Rewound} from "#api" */

const ROWS_MAX = 100;

/** @param {Rewound} rewound @param {Group} group */
function effect({ partitions, repeated, skipped, warning }, { type }) {
  return [
    warning && notice("warn", warning),
    notice(
      skipped > 0 ? "warn" : "plain",
      `The group reads ${plural(repeated, "message")} again, and skips ${count(skipped)}.`,
      type === "share" && skipped > 0 && " The skipped messages may include jobs that are cancelled already.",
      partitions.length > ROWS_MAX && ` The table has the first ${ROWS_MAX} of ${count(partitions.length)} partitions.`,
    ),
    table(
      partitions.slice(0, ROWS_MAX),
      [
        { title: "Partition", cell: ({ partition }) => partition },
        { title: "Offset now", kind: "number", cell: ({ offset }) => count(offset) },
        { title: "New offset", kind: "number", cell: ({ new_offset }) => count(new_offset) },
      ],
      "The topic has no partitions.",
    ),
  ];
}

/** @param {Group} group @param {() => void} done */
export function rewind(group, done) {
  const topics = [...new Set(group.partitions.map(({ topic }) => topic))];
  // A relative time would move between the preview and the change.
  const ago = (/** @type {number} */ minutes) => `@${Date.now() - minutes * 60_000}`;
  const target = select("to", [
    [ago(15), "15 minutes ago"],
    [ago(60), "An hour ago"],
    [ago(24 * 60), "A day ago"],
    ["time", "A time"],
    ["beginning", "The beginning"],
    ["end", "The end"],
  ]);
  /** @param {import("./forms.js").Values} values @param {object} more fields @returns {Promise<Rewound>} */
  const move = ({ topic, to, time }, more) =>
    send("POST", withQuery("api/group/rewind", { name: group.name }), {
      topic,
      to: time ? apiTime(time) : to,
      ...more,
    });
  /** The change keeps to the last preview. @type {object} */
  let bounds;
  ask({
    title: ["Rewind ", named(group.name)],
    fields: [
      group.members.length > 0 &&
        notice(
          "warn",
          `The group has ${plural(group.members.length, "member")}. Stop its consumers before you rewind it.`,
        ),
      fieldRow(
        field("Topic", input("topic", { value: topics[0], required: true, list: "group-topics" })),
        field("To", target),
      ),
      h(
        "datalist",
        { id: "group-topics" },
        topics.map((value) => h("option", { value })),
      ),
      onlyFor(target, "time", field("Local time", timeInput("time", { required: true }))),
    ],
    action: "Rewind",
    preview: async (values) => {
      const shown = await move(values, { dry_run: true });
      const new_offsets = shown.partitions.map(({ new_offset }) => new_offset);
      bounds = { new_offsets, repeated_max: shown.repeated, skipped_max: shown.skipped };
      return effect(shown, group);
    },
    change: (values) =>
      move(values, bounds).then(
        ({ partitions }) => `The group has a new position in ${plural(partitions.length, "partition")}.`,
      ),
    done,
  });
}
