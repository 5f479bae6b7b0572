// The mirrors of the cluster, and one mirror with the state and the lag of each topic.
import { get, send } from "./api.js";
import { h, replace, update } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { ask, checkbox, field, input } from "./forms.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { badge, changeButton, figures, heading, link, muted, named, notice, table } from "./widgets.js";

/** @import {Mirror, MirrorReport, Mirrors, MirrorTopic, MirrorWithTopics} from "#api" */
/** @import {Page} from "./page.js" */

const REPORT_LINES_MAX = 100;

/** Every other state is trouble. @type {Map<string, import("./widgets.js").Tone>} */
const TONES = new Map([
  ["copying", "good"],
  ["starting", "plain"],
  ["promoting", "warn"],
  ["promoted", "plain"],
]);

/** @param {string} state */
const stateBadge = (state) => badge(TONES.get(state) ?? "bad", state.replaceAll("_", " "));

/** @param {string} name */
const mirrorPath = (name) => `api/mirrors/${encodeURIComponent(name)}`;

/** @param {number | null} ms */
const ago = (ms) => (ms === null ? duration(ms) : `${duration(ms)} ago`);

/** @param {Mirror} [old] */
const sourceFields = (old) => [
  field("Brokers of the source", input("from", { required: true, placeholder: "kafka1:9092", value: old?.from })),
  field("Topics, as a regular expression", input("pattern", { placeholder: "all", value: old?.topic_pattern })),
  field("Leave out", input("exclude", { placeholder: "none", value: old?.exclude_pattern })),
];

/** @param {() => void} done */
function createMirror(done) {
  ask({
    title: "Create a mirror",
    fields: [
      field("Name", input("name", { required: true })),
      ...sourceFields(),
      muted("For a source with TLS or a login, use ", h("code", {}, "kontiki mirror create --from-config"), "."),
    ],
    action: "Create",
    change: async ({ name, from, pattern, exclude }, progress) => {
      progress("Connecting to the source…");
      const patterns = { topic_pattern: pattern || undefined, exclude_pattern: exclude || undefined };
      await send("POST", "api/mirrors", { name, from, ...patterns });
      return `The mirror ${name} is created.`;
    },
    done,
  });
}

/** It sends only the changed fields, to undo no other change. @param {Mirror} old @param {() => void} done */
function changeMirror(old, done) {
  const changed = (/** @type {string} */ value, /** @type {string | null} */ before) =>
    value === (before ?? "") ? undefined : value || null;
  ask({
    title: ["Change ", named(old.name)],
    fields: [...sourceFields(old), muted("A copy that exists goes on until it is promoted or deleted.")],
    action: "Save",
    change: async ({ from, pattern, exclude }) => {
      await send("PATCH", mirrorPath(old.name), {
        from: changed(from, old.from),
        topic_pattern: changed(pattern, old.topic_pattern),
        exclude_pattern: changed(exclude, old.exclude_pattern),
      });
      return `The mirror ${old.name} is changed.`;
    },
    done,
  });
}

/** The problems stand first. @param {MirrorReport} report */
function reportLines({ lines, omitted_lines }) {
  const shown = [...lines].reverse().slice(0, REPORT_LINES_MAX);
  const more = lines.length - shown.length + omitted_lines;
  return [
    shown.map(({ verdict, message }) =>
      verdict === "ok" ? h("p", {}, message) : notice(verdict === "problem" ? "bad" : "warn", message),
    ),
    more > 0 && muted(`The command kontiki mirror check shows ${plural(more, "more line")}.`),
  ];
}

/** @param {string} name @param {() => void} done */
function promoteMirror(name, done) {
  ask({
    title: ["Promote ", named(name)],
    fields: [
      h("p", {}, "The copies take the last messages and offsets, and become writable. This cannot be undone."),
      muted("Stop the producers and consumers of the source first."),
      field("Topics, as a regular expression", input("pattern", { placeholder: "all" })),
      checkbox("force", "The source is gone: leave behind what has not arrived"),
    ],
    action: "Promote",
    destroys: true,
    preview: async ({ force, pattern }) => {
      if (force !== undefined) return notice("warn", "The source is not asked. Messages may be left behind.");
      /** @type {MirrorReport} */
      const report = await get(`${mirrorPath(name)}/check`, { topic_pattern: pattern || undefined });
      return reportLines(report);
    },
    change: async ({ force, pattern }, progress) => {
      progress("Promoting…");
      const wanted = { force: force !== undefined, topic_pattern: pattern || undefined };
      /** @type {Mirror} */
      const { state } = await send("POST", `${mirrorPath(name)}/promote`, wanted);
      if (state === "promoting") return "The promotion goes on until the lag is gone.";
      return pattern ? `The topics ${pattern} are promoted.` : `The mirror ${name} is promoted.`;
    },
    done,
  });
}

/** @param {Mirror} mirror */
function deleteMirror({ name, state }) {
  const copies = "A mirror cannot be deleted while it has read-only copies. Promote it first, or delete the copies.";
  ask({
    title: ["Delete ", named(name)],
    fields: [h("p", {}, "Its topics stay."), state !== "promoted" && muted(copies)],
    action: "Delete",
    destroys: true,
    change: async () => {
      await send("DELETE", mirrorPath(name));
      return `The mirror ${name} is deleted.`;
    },
    done: () => (location.hash = "#/mirrors"),
  });
}

/** @param {MirrorTopic} topic @param {string | null} reasonOfMirror */
function remarksOn(topic, reasonOfMirror) {
  const { name, reason, lost_offsets, left_out_settings, stopped_partitions } = topic;
  return [
    reason !== reasonOfMirror && reason,
    stopped_partitions.length > 0 && `Only these partitions have stopped: ${stopped_partitions.join(", ")}.`,
    lost_offsets > 0 && `The source deleted ${plural(lost_offsets, "offset")} before they were copied.`,
    left_out_settings.length > 0 && `This cluster refuses the settings ${left_out_settings.join(", ")}.`,
  ].flatMap((remark) => (remark ? [notice("warn", named(name), `: ${remark}`)] : []));
}

/** @param {MirrorTopic} topic */
function cutOf({ name, promoted_at_offsets }) {
  const cut = promoted_at_offsets.map((offset, partition) => `${partition}:${offset ?? "unknown"}`).join(" ");
  return cut !== "" && h("p", { class: "muted" }, named(name), ` was promoted at these offsets, by partition: ${cut}`);
}

/** @param {MirrorTopic} topic */
const topicCell = ({ name, partitions }) => (partitions > 0 ? link(routes.topic(name), name) : named(name));

/** @param {Mirror} mirror */
function summary({ state, reason, from, topic_count, lag, lag_ms, last_contact_ms, promotion_refused, notes }) {
  return [
    reason !== null && notice("bad", reason),
    promotion_refused !== null && notice("warn", `The last promotion was refused. ${promotion_refused}`),
    notes.map((note) => notice("warn", note)),
    figures([
      ["State", stateBadge(state)],
      ["Lag", count(lag)],
      ["Behind", duration(lag_ms)],
      ["Last contact", ago(last_contact_ms)],
    ]),
    h("p", { class: "muted" }, `${plural(topic_count, "topic")} of `, h("code", {}, from)),
  ];
}

/** @param {Page} page @param {string} name */
function showMirror(page, name) {
  const [head, overview] = [h("div"), h("div", { class: "stack" })];
  /** @param {Mirror} [mirror] */
  const showHead = (mirror) =>
    update(
      head,
      heading(
        name,
        ["#/mirrors", "Mirrors"],
        mirror &&
          mirror.state !== "promoted" && [
            changeButton("change-mirrors", "Promote", () => promoteMirror(name, list.refresh), "primary"),
            changeButton("change-mirrors", "Change", () => changeMirror(mirror, list.refresh)),
          ],
        mirror && changeButton("change-mirrors", "Delete", () => deleteMirror(mirror), "danger"),
      ),
    );
  const list = pagedList(page, "Filter topics", async (slice, signal, order) => {
    /** @type {MirrorWithTopics} */
    const mirror = await get(mirrorPath(name), slice, signal);
    showHead(mirror);
    update(overview, summary(mirror));
    return {
      total: mirror.total,
      content: [
        table(
          mirror.topics,
          [
            { title: "Topic", sort: "name", kind: "grow", cell: topicCell },
            { title: "State", sort: "state", cell: ({ state }) => stateBadge(state) },
            { title: "Partitions", kind: "number wide", cell: ({ partitions }) => count(partitions || null) },
            { title: "Lag", sort: "lag", kind: "number", cell: ({ lag }) => count(lag) },
            { title: "Behind", sort: "lag_ms", kind: "number wide", cell: ({ lag_ms }) => duration(lag_ms) },
            {
              title: "Last contact",
              sort: "last_contact_ms",
              kind: "number wide",
              cell: ({ last_contact_ms }) => ago(last_contact_ms),
            },
          ],
          slice.filter ? "No topic has this text in its name." : "The source has no topic for this mirror.",
          order,
        ),
        mirror.topics.flatMap((topic) => remarksOn(topic, mirror.reason)),
        mirror.topics.map(cutOf),
      ],
    };
  });
  showHead();
  replace(page.root, head, overview, list.element);
}

/** @param {Mirror} mirror */
function mirrorState({ state, troubled_topics }) {
  return [
    stateBadge(state),
    troubled_topics > 0 && [" ", badge("bad", `trouble in ${plural(troubled_topics, "topic")}`)],
  ];
}

/** @param {Page} page */
export function show(page) {
  if (page.path[1]) return showMirror(page, page.path[1]);
  const list = pagedList(page, null, async ({ skip, limit }, signal) => {
    /** @type {Mirrors} */
    const { total, mirrors } = await get("api/mirrors", { skip, limit }, signal);
    return {
      total,
      content: table(
        mirrors,
        [
          { title: "Mirror", kind: "grow", cell: ({ name }) => link(`#/mirrors/${encodeURIComponent(name)}`, name) },
          { title: "Source", kind: "wide", cell: ({ from }) => h("code", {}, from) },
          { title: "State", cell: mirrorState },
          { title: "Topics", kind: "number wide", cell: ({ topic_count }) => count(topic_count) },
          { title: "Lag", kind: "number", cell: ({ lag }) => count(lag) },
          { title: "Behind", kind: "number wide", cell: ({ lag_ms }) => duration(lag_ms) },
        ],
        [
          "There are no mirrors. This command creates one:",
          h("br"),
          h("code", {}, "kontiki mirror create old --from kafka1:9092"),
        ],
      ),
    };
  });
  replace(
    page.root,
    heading(
      "Mirrors",
      null,
      changeButton("change-mirrors", "Create mirror", () => createMirror(list.refresh), "primary"),
    ),
    h(
      "p",
      { class: "muted" },
      "A mirror copies the topics of a Kafka or a Kontiki with the same offsets. The copies are read-only until it is promoted.",
    ),
    list.element,
  );
}
