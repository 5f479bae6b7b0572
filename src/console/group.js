// One group: its lag over time, its members, and its position in each partition.
import { get } from "./api.js";
import { Chart } from "./chart.js";
import { askToDelete } from "./deletion.js";
import { h, replace, update } from "./dom.js";
import { TIME_UNITS, UNKNOWN, count, duration, plural, rounded } from "./format.js";
import { openDialog } from "./forms.js";
import { GROUP_TYPES, queueStatsOf, stateBadge, workerCount } from "./groups.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { workerSection } from "./queue-figures.js";
import { rewind } from "./rewind.js";
import { eventFigures, noticesOf, subscriberSection } from "./subscriptions.js";
import {
  actions,
  badge,
  button,
  changeButton,
  figures,
  heading,
  link,
  muted,
  named,
  notice,
  section,
  table,
} from "./widgets.js";

/** @import {Group, LagSample, Locks, Member, Position} from "#api" */

const GAP_MS = 150_000; // the broker takes a sample each minute
const POLLS_KEPT = 720; // an hour
const MEMBERS_SHOWN_MAX = 200;

/** The charts of the broker's samples and of this page's polls. */
class Lag {
  /** @type {LagSample[]} */
  #polled = [];
  #messages = new Chart("Messages behind", rounded, GAP_MS);
  #time = new Chart("Time behind", duration, GAP_MS, TIME_UNITS);
  element = h("div", { class: "charts" }, this.#messages.element, this.#time.element);

  /** @param {Group} group */
  add({ lag_messages, lag_ms, history }) {
    if (lag_messages !== null) {
      this.#polled = [...this.#polled, { time_ms: Date.now(), lag_messages, lag_ms }].slice(-POLLS_KEPT);
    }
    const samples = history.concat(this.#polled).sort((a, b) => a.time_ms - b.time_ms);
    this.#messages.show("", [
      {
        name: "Messages that the group has not finished",
        points: samples.map((one) => [one.time_ms, one.lag_messages]),
      },
    ]);
    this.#time.show("", [
      { name: "Age of the oldest of them", points: samples.map((one) => [one.time_ms, one.lag_ms]) },
    ]);
  }
}

/** @param {Group} group @param {string | null} id */
function memberName(group, id) {
  const member = group.members.find((one) => one.id === id);
  return member ? [named(member.client_id), muted(" ", named(member.host))] : muted(id ?? UNKNOWN);
}

/** @param {Group} group @param {Position} position */
async function showLocks(group, { topic, partition }) {
  /** @type {Locks} */
  const { ranges } = await get("api/group/locks", { name: group.name, topic, partition });
  openDialog(
    `Locks: ${topic}, partition ${partition}`,
    "drawer",
    table(
      ranges,
      [
        {
          title: "Offsets",
          cell: ({ first, last }) =>
            link(
              routes.topic(topic, "messages", { from: "offset", offset: first, partition }),
              first === last ? `${first}` : `${first} to ${last}`,
            ),
        },
        {
          title: "State",
          cell: ({ state }) => badge(state === "locked" ? "good" : state === "available" ? "plain" : "warn", state),
        },
        { title: "Locked by", kind: "grow", cell: ({ member }) => memberName(group, member) },
        { title: "Deliveries", kind: "number", cell: ({ deliveries }) => deliveries },
      ],
      "No worker has a message of this partition.",
    ),
  );
}

/** @param {Group} group @param {import("./widgets.js").Order} order */
function positionTable(group, order) {
  return table(
    group.partitions,
    [
      {
        title: "Topic",
        sort: "topic",
        kind: "key",
        cell: ({ topic, partition, offset }) =>
          link(
            routes.topic(topic, "messages", offset === null ? { partition } : { from: "offset", offset, partition }),
            topic,
          ),
      },
      { title: "Partition", sort: "partition", kind: "number", cell: ({ partition }) => partition },
      { title: "Group's offset", sort: "offset", kind: "number wide", cell: ({ offset }) => count(offset) },
      { title: "End offset", sort: "end", kind: "number wide", cell: ({ end }) => count(end) },
      {
        title: "Behind",
        sort: "lag_messages",
        kind: "number",
        cell: ({ lag_messages }) => (lag_messages ? h("strong", {}, count(lag_messages)) : muted(count(lag_messages))),
      },
      group.type === "share"
        ? {
            title: "Locked by",
            kind: "grow",
            cell: (position) => button("Show locks", () => showLocks(group, position), "small"),
          }
        : { title: "Read by", kind: "wide grow", cell: ({ member }) => memberName(group, member) },
    ],
    "The group has no position in any topic.",
    order,
  );
}

/** Such as "orders 0, 1; payments 2". @param {Member} member */
function assignment({ partitions }) {
  return [...Map.groupBy(partitions, ({ topic }) => topic)]
    .map(([topic, own]) => `${topic} ${own.map(({ partition }) => partition).join(", ")}`)
    .join("; ");
}

/** @param {Member[]} members */
function memberSection(members) {
  return section(
    "Members",
    members.length > MEMBERS_SHOWN_MAX && muted(`the first ${MEMBERS_SHOWN_MAX}`),
    table(
      members.slice(0, MEMBERS_SHOWN_MAX),
      [
        { title: "Client", kind: "key", cell: ({ client_id }) => named(client_id) },
        { title: "Host", cell: ({ host }) => h("code", {}, host) },
        { title: "Partitions", kind: "grow prose", cell: (member) => assignment(member) || muted("none") },
        { title: "Member id", kind: "wide key", cell: ({ id }) => h("code", { class: "muted" }, id) },
      ],
      "No consumer of this group is running.",
    ),
  );
}

/** @param {Group} group */
function deleteGroup({ name, subscription }) {
  askToDelete("group", name, () => [
    h("p", {}, "This deletes the positions of the group. The messages stay in their topics."),
    subscription &&
      notice(
        "warn",
        h("strong", {}, "This is a subscription. "),
        "If its service starts again, it creates a new one, which by default runs all stored events again.",
        !!subscription.dead && ` Until then, a redrive keeps its ${plural(subscription.dead, "dead letter")}.`,
      ),
  ]);
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const name = page.query.get("name") ?? "";
  const [buttons, summary, members, lag] = [
    h("div"),
    h("div", { class: "stack" }),
    h("div", { class: "page" }),
    new Lag(),
  ];
  const list = pagedList(page, null, async (slice, signal, order) => {
    /** @type {Group} */
    const group = await get("api/group", { name, ...slice }, signal);
    const isOfQueue = group.queue === name;
    const stats = await queueStatsOf(group, signal);
    const { subscription } = group;
    const workers = workerCount(stats ?? subscription ?? group);
    update(
      buttons,
      actions(
        changeButton("rewind", "Rewind", () => rewind(group, list.refresh)),
        !isOfQueue && changeButton("delete-group", "Delete group", () => deleteGroup(group), "danger"),
      ),
    );
    update(
      summary,
      isOfQueue &&
        notice(
          "plain",
          "This group belongs to the queue ",
          link(routes.queue("queues", name), name),
          ", and is deleted with it. The queue's page shows the jobs.",
        ),
      subscription && noticesOf({ ...subscription, name, lag_ms: group.lag_ms }),
      figures([
        ["Messages behind", count(group.lag_messages)],
        ["Time behind", duration(group.lag_ms)],
        stats || subscription || group.workers ? ["Workers", count(workers)] : ["Members", count(group.members.length)],
        ["State", [stateBadge(group.state, workers), " ", badge("plain", GROUP_TYPES[group.type])]],
      ]),
      subscription && eventFigures(subscription),
    );
    update(
      members,
      stats && workerSection(name, stats),
      subscription && subscriberSection(subscription),
      group.workers && subscriberSection({ workers: group.workers }),
      (!(stats || subscription || group.workers) || group.members.length > 0) && memberSection(group.members),
    );
    lag.add(group);
    return { total: group.total, content: positionTable(group, order) };
  });
  replace(
    page.root,
    heading(name, ["#/consumers", "Consumers"], buttons),
    summary,
    lag.element,
    section("Partitions", null, list.element),
    members,
  );
}
