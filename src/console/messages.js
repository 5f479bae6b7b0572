// The messages of a topic: the newest, a search over a range, or those that arrive now.
import { follow, get, topicPath } from "./api.js";
import { h, replace, update } from "./dom.js";
import { saveMessages } from "./downloads.js";
import { bytes, count, plural } from "./format.js";
import { apiTime, field, input, onlyFor, select, timeInput, valuesOf } from "./forms.js";
import { messageTable } from "./message-view.js";
import { sendMessage } from "./send-message.js";
import { actions, badge, button, changeButton } from "./widgets.js";

/** @import {Found, Message} from "#api" */
/** @import {Child} from "./dom.js" */
/** @import {Values} from "./forms.js" */
/** @import {Page} from "./page.js" */

const STEP_MESSAGES = 50;
const STEP_REQUESTS = 15; // about 30 s; the user then decides whether the search goes on
const HELD_MESSAGES_MAX = 500; // further ones push out the first
const LIVE_MESSAGES_MAX = 100;
const LIVE_CHARACTERS_MAX = 64 << 20;
const LIVE_DRAW_MS = 250;

/** @param {URLSearchParams} query @param {() => void} submit */
function searchForm(query, submit) {
  const kept = (/** @type {string} */ name) => ({ value: query.get(name) });
  const from = select(
    "from",
    [
      ["newest", "Newest"],
      ["beginning", "Beginning"],
      ["-15m", "15 minutes ago"],
      ["-1h", "An hour ago"],
      ["-1d", "A day ago"],
      ["time", "A time"],
      ["offset", "An offset"],
    ],
    query.get("from") ?? "newest",
  );
  return h(
    "form",
    {
      class: "search",
      role: "search",
      onsubmit: (/** @type {Event} */ event) => {
        event.preventDefault();
        submit();
      },
    },
    field("Start at", from),
    onlyFor(from, "time", field("Time", timeInput("time", { required: true, ...kept("time") }))),
    onlyFor(from, "time", field("Until", timeInput("until", kept("until")))),
    onlyFor(
      from,
      "offset",
      field("Offset", input("offset", { type: "number", min: 0, required: true, ...kept("offset") })),
    ),
    field("Partition", input("partition", { type: "number", min: 0, placeholder: "all", ...kept("partition") })),
    field("Text anywhere", input("text", { "aria-keyshortcuts": "/", ...kept("text") })),
    field("Key contains", input("key", kept("key"))),
    field("Value contains", input("value", kept("value"))),
    field("Header contains", input("header", { placeholder: "name: value", ...kept("header") })),
    h("button", { class: "primary" }, "Search"),
  );
}

/** @param {Values} values */
function queryOf({ from, time, until, offset, partition, key, value, text, header }) {
  return {
    from: time ? apiTime(time) : (offset ?? from),
    until: until && apiTime(until),
    partition,
    key,
    value,
    text,
    header,
  };
}

/** The broker's rules of a search, for the messages of a stream. @param {Message} message @param {Values} wanted */
function isWanted(message, wanted) {
  const textOf = (/** @type {{value?: string | null, value_base64?: string}} */ one) =>
    one.value ?? atob(one.value_base64 ?? "");
  const key = message.key_decoded ?? message.key ?? atob(message.key_base64 ?? "");
  const value = message.value_decoded ?? textOf(message);
  return (
    key.includes(wanted.key) &&
    value.includes(wanted.value) &&
    [key, value, ...message.headers.map(textOf)].some((one) => one.includes(wanted.text)) &&
    (wanted.header === "" || message.headers.some((one) => `${one.name}: ${textOf(one)}`.includes(wanted.header)))
  );
}

/** The newest of the messages that fit the bounds of a live table. @param {Message[]} messages newest first */
function boundLive(messages) {
  let characters = 0;
  return messages
    .slice(0, LIVE_MESSAGES_MAX)
    .filter(
      (one, index) =>
        (characters += (one.value ?? one.value_base64 ?? "").length + (one.value_decoded ?? "").length) <=
          LIVE_CHARACTERS_MAX || index === 0,
    );
}

class Messages {
  /** @type {Message[]} */
  #held = [];
  #running = new AbortController();
  #isLive = false;
  #status = h("p", { role: "status", class: "muted" });
  #buttons = h("div");
  #list = h("div", { class: "stack" });

  /** @param {Page} page @param {string} topic */
  constructor(page, topic) {
    this.page = page;
    this.topic = topic;
    this.form = searchForm(page.query, () => this.search());
    this.element = h(
      "div",
      { class: "stack" },
      this.form,
      h("div", { class: "toolbar" }, this.#status, this.#buttons),
      this.#list,
    );
  }

  /**
   * Ends the search or stream that is under way, and runs this one.
   * @param {(signal: AbortSignal) => Promise<void>} work
   */
  async #run(work) {
    this.#running.abort();
    this.#running = new AbortController();
    const signal = AbortSignal.any([this.page.signal, this.#running.signal]);
    this.page.report(null);
    try {
      await work(signal);
    } catch (error) {
      if (signal.aborted) return;
      this.page.report(error);
      this.#stop();
    }
  }

  #stop() {
    this.#running.abort();
    this.#isLive = false;
    this.#draw("Stopped.", "No messages.");
  }

  /** @param {Child} status @param {string} empty @param {Child} [below] */
  #draw(status, empty, below) {
    const download = (/** @type {string} */ text, /** @type {"csv" | "jsonl"} */ format) =>
      h(
        "button",
        {
          type: "button",
          class: "wide",
          disabled: this.#held.length === 0,
          onclick: () => saveMessages(this.topic, this.#held, format),
        },
        text,
      );
    this.#status.ariaLive = this.#isLive ? "off" : "polite";
    replace(this.#status, status);
    update(
      this.#buttons,
      actions(
        download("Save JSON", "jsonl"),
        download("Save CSV", "csv"),
        this.#isLive ? button("Stop following", () => this.#stop()) : button("Follow live", () => this.#follow()),
        changeButton("send", "Send message", () => sendMessage(this.topic, () => this.#isLive || this.search())),
      ),
    );
    update(this.#list, messageTable(this.#held, empty), below && actions(below));
  }

  search() {
    const values = valuesOf(this.form);
    this.page.remember(values);
    const query = queryOf(values);
    const total = { messages: 0, bytes: 0, found: 0 };
    const summary = () =>
      `Found ${plural(total.found, "message")}. Read ${plural(total.messages, "message")} (${bytes(total.bytes)}).` +
      (total.found > this.#held.length ? ` The table keeps the last ${count(this.#held.length)}.` : "");
    /** @type {string | null} */
    let cursor = null;
    const step = () =>
      this.#run(async (signal) => {
        const wanted = total.found + STEP_MESSAGES;
        for (
          let requests = 0;
          requests === 0 || (cursor !== null && total.found < wanted && requests < STEP_REQUESTS);
          requests++
        ) {
          this.#draw(
            ["Reading… ", total.messages > 0 && summary()],
            "Reading…",
            button("Stop", () => this.#stop()),
          );
          /** @type {Found} */
          const answer = await get(
            topicPath(this.topic, "/messages"),
            { ...query, cursor, decode: true, limit: wanted - total.found },
            signal,
          );
          this.#held = this.#held.concat(answer.messages).slice(-HELD_MESSAGES_MAX);
          total.found += answer.messages.length;
          total.messages += answer.read.messages;
          total.bytes += answer.read.bytes;
          cursor = answer.cursor;
        }
        this.#draw(
          [summary(), cursor === null ? " That is the whole range." : " The range has more."],
          cursor === null ? "No message in this range matches." : "No message has matched so far.",
          cursor !== null && button("Search further", step),
        );
      });
    this.#held = [];
    this.#isLive = false;
    step();
  }

  #follow() {
    const wanted = valuesOf(this.form);
    const { partition } = wanted;
    const matches = (/** @type {Message} */ one) => isWanted(one, wanted);
    let arrived = 0;
    let timer = 0;
    this.#held = [];
    this.#isLive = true;
    this.#run((signal) =>
      follow(this.topic, partition, signal, (messages) => {
        arrived += messages.length;
        this.#held = boundLive(messages.filter(matches).reverse().concat(this.#held));
        timer ||= window.setTimeout(() => {
          timer = 0;
          if (signal.aborted) return;
          this.#draw(
            [
              badge("good", "live"),
              ` Read ${plural(arrived, "new message")}. The table keeps the newest ${LIVE_MESSAGES_MAX} that match.`,
            ],
            "New messages appear here.",
          );
        }, LIVE_DRAW_MS);
      }),
    );
  }
}

/** @param {Page} page @param {string} topic */
export function messagesTab(page, topic) {
  const messages = new Messages(page, topic);
  messages.search();
  return messages.element;
}
