// The messages of one topic that are not due yet, and the dialog that cancels one.
import { get, send, topicPath } from "./api.js";
import { h, replace, update } from "./dom.js";
import { fetchMessage } from "./downloads.js";
import { duration, localTime, plural, utcTime, zone } from "./format.js";
import { ask } from "./forms.js";
import { showMessage } from "./message-view.js";
import { routes } from "./page.js";
import { actions, button, changeButton, heading, link, muted, named, table } from "./widgets.js";

/** @import {Cancelled, Waiting} from "#api" */

/** @param {string} topic @param {Waiting["messages"][0]} message @param {() => void} done */
function cancel(topic, { id, partition, offset }, done) {
  ask({
    title: ["Cancel ", id === null ? "a message" : named(id)],
    fields: [
      h("p", {}, `The message at offset ${offset} of partition ${partition} is never delivered. All others stay.`),
    ],
    action: "Cancel the message",
    destroys: true,
    change: async () => {
      /** @type {Cancelled} */
      const { was_waiting } = await send("POST", topicPath(topic, "/waiting/cancel"), { partition, offset });
      return was_waiting ? "The message is cancelled." : "The message was no longer waiting.";
    },
    done,
  });
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const topic = page.path[1];
  const body = h("div", { class: "stack" });
  const refresh = page.poll(async (signal) => {
    /** @type {Waiting} */
    const { total, messages } = await get(topicPath(topic, "/waiting"), {}, signal);
    const now = Date.now();
    update(
      body,
      h(
        "p",
        { class: "muted" },
        `The topic holds ${plural(total, "waiting message")}. `,
        total > messages.length && `These ${messages.length} are due first. `,
        link(routes.topic(topic), "Search the topic"),
      ),
      table(
        messages,
        [
          {
            title: `Due (${zone(now)})`,
            kind: "wide",
            cell: ({ due_ms }) => h("time", { title: `${utcTime(due_ms)} UTC` }, localTime(due_ms)),
          },
          { title: "Due in", kind: "number", cell: ({ due_ms }) => (due_ms > now ? duration(due_ms - now) : "now") },
          { title: "Partition", kind: "number wide", cell: ({ partition }) => partition },
          { title: "Offset", kind: "number wide", cell: ({ offset }) => offset },
          { title: "Id", kind: "grow", cell: ({ id }) => (id === null ? muted("none") : h("code", {}, id)) },
          {
            title: "",
            cell: (message) =>
              actions(
                changeButton("cancel-waiting", "Cancel", () => cancel(topic, message, refresh), "small danger"),
                button("Show", () => fetchMessage({ topic, ...message }).then(showMessage), "small"),
              ),
          },
        ],
        "No message is waiting.",
      ),
    );
  });
  replace(page.root, heading(topic, ["#/waiting", "Delayed messages"]), body);
}
