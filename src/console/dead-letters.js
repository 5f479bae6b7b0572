// The dead letters of one topic by reason, and the dialogs that put them back or drop them.
import { get, send, topicPath } from "./api.js";
import { h, replace, update } from "./dom.js";
import { bytes, plural } from "./format.js";
import { ask } from "./forms.js";
import { messageTable } from "./message-view.js";
import { routes, showFailure } from "./page.js";
import { button, changeButton, heading, link, muted, named } from "./widgets.js";

/** @import {DeadLetters, Handled, Reason} from "#api" */

const WAYS = {
  redrive: {
    verb: "Put back",
    past: "Put back",
    effect: "Each message goes to its original topic again. Every group of that topic sees it.",
  },
  drop: { verb: "Drop", past: "Dropped", effect: "The messages leave this list, and are not delivered again." },
};

/**
 * The broker keeps one position in each partition, so it takes the letters in order, whatever their reasons.
 * @param {string} topic @param {keyof WAYS} way @param {() => void} done
 */
function handleAll(topic, way, done) {
  const { verb, past, effect } = WAYS[way];
  ask({
    title: `${verb} all dead letters of ${topic}`,
    fields: [h("p", {}, effect)],
    action: verb,
    destroys: way === "drop",
    change: async (_, progress) => {
      for (let total = 0; ;) {
        /** @type {Handled} */
        const { count, is_complete } = await send("POST", topicPath(topic, `/dead-letters/${way}`));
        total += count;
        const sentence = `${past} ${plural(total, "dead letter")}.`;
        if (is_complete || !progress(`${sentence} Close this dialog to stop.`)) return sentence;
      }
    },
    done,
  });
}

/** @param {Reason} one */
function reasonSection({ reason, topic, count, examples }) {
  const title = reason || "no reason";
  const amount = muted(
    plural(count, "dead letter"),
    topic && [" from ", link(routes.topic(topic), topic)],
    count > examples.length && `, such as these ${examples.length}`,
  );
  return h(
    "section",
    { "aria-label": title },
    h("header", {}, h("h2", {}, named(title)), amount),
    messageTable(examples, "There are no examples."),
  );
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const topic = page.path[1];
  const body = h("div", { class: "page" }, h("p", { class: "card empty loading" }, "Reading…"));

  // The broker reads the topic for each answer, so this page does not poll.
  async function load() {
    /** @type {DeadLetters} */
    const { reasons, read, is_complete } = await get(topicPath(topic, "/dead-letters"), {}, page.signal);
    showFailure(null);
    update(
      body,
      h(
        "p",
        { class: "muted" },
        `Read ${plural(read.messages, "message")} (${bytes(read.bytes)}). `,
        !is_complete && "The topic has more, so the counts are too low. ",
        link(routes.topic(topic), "Search the topic"),
      ),
      reasons.length > 0 ? reasons.map(reasonSection) : h("p", { class: "card empty" }, "No dead letters are left."),
    );
  }
  replace(
    page.root,
    heading(
      topic,
      ["#/dead-letters", "Dead letters"],
      button("Refresh", load),
      changeButton("finish-letters", "Put back all", () => handleAll(topic, "redrive", load)),
      changeButton("finish-letters", "Drop all", () => handleAll(topic, "drop", load), "danger"),
    ),
    body,
  );
  load();
}
