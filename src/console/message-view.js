// Messages on the screen: a table of many, and a dialog with all parts of one.
import { h, replace, update } from "./dom.js";
import { fetchMessage, save } from "./downloads.js";
import { bytes, localTime, utcTime, zone } from "./format.js";
import { openDialog } from "./forms.js";
import { explain } from "./page.js";
import { awaitsDecoding, hex, hexDump, indentJson, partOfMessage, payloadOf } from "./payload.js";
import { actions, badge, button, copyButton, facts, muted, notice, section, table } from "./widgets.js";

/** @import {Header, Message} from "#api" */
/** @import {Payload} from "./payload.js" */

const LINE_CHARACTERS = 200;
const SHOWN_BYTES_MAX = 64 << 10;
const CHARACTER_BYTES_MAX = 4; // the broker cuts between two characters
const HEADERS_SHOWN_MAX = 200;

/** The beginning of a payload, on one line. @param {Payload} payload */
export function oneLine({ kind, label, text, bytes: raw }) {
  if (raw.length === 0 && text === "") return muted(kind === "null" ? "null" : "empty");
  if (kind === "binary") {
    return [badge("plain", label), " ", h("code", { class: "muted" }, hex(raw.subarray(0, LINE_CHARACTERS / 4)))];
  }
  return h("code", {}, text.slice(0, LINE_CHARACTERS));
}

/** @param {Payload} payload @param {boolean} asHex */
export function inFull({ kind, text, bytes: raw }, asHex) {
  if (asHex) return h("pre", { class: "unwrapped", tabindex: 0 }, hexDump(raw.subarray(0, SHOWN_BYTES_MAX)));
  if (kind !== "json" || Math.max(raw.length, text.length) > SHOWN_BYTES_MAX) {
    return h("pre", {}, text.slice(0, SHOWN_BYTES_MAX));
  }
  return h(
    "pre",
    {},
    indentJson(text).map(([style, piece]) => (style ? h("bdi", { class: `json-${style}` }, piece) : piece)),
  );
}

/** @param {Message} message */
const keyOf = (message) => partOfMessage(message, "key");

/** @param {Message} message */
const valueOf = (message) => partOfMessage(message, "value");

/** @param {Message} message @param {"Key" | "Value"} title @param {(message: Message) => Payload} partOf */
function payloadSection(message, title, partOf) {
  const payload = partOf(message);
  const size = Math.max(payload.bytes.length, new Blob([payload.text]).size);
  const reason = payload.error && notice("warn", `Not decoded. ${payload.error}`);
  if (size === 0) return section(title, oneLine(payload), reason);
  const isCut = message.is_cut === true && size > SHOWN_BYTES_MAX - CHARACTER_BYTES_MAX;
  const [body, failure] = [h("div"), h("div", { role: "alert" })];
  const file = `${message.topic}-${message.partition}-${message.offset}-${title.toLowerCase()}.bin`;
  const download = () =>
    (isCut ? fetchMessage(message) : Promise.resolve(message)).then(
      (whole) => save(file, [partOf(whole).bytes]),
      (error) => update(failure, notice("bad", explain(error))),
    );
  /** @type {(asHex: boolean) => void} */
  const draw = (asHex) => {
    const tools = actions(
      muted(payload.label, "\u00a0"),
      payload.kind !== "binary" && button(asHex ? "Show text" : "Show hex", () => draw(!asHex), "small"),
      payload.kind !== "binary" && !isCut && copyButton(payload.text),
      button("Download", download, "small"),
    );
    const warning =
      (isCut || size > SHOWN_BYTES_MAX) &&
      notice("plain", `These are the first ${bytes(SHOWN_BYTES_MAX)}. The download has all of it.`);
    update(body, section(title, tools, reason, warning, inFull(payload, asHex)));
  };
  draw(payload.kind === "binary");
  return h("div", {}, failure, body);
}

/** @param {Header[]} headers */
function headerSection(headers) {
  /** @param {Payload} value */
  const shown = (value) => (value.text ? h("code", {}, value.text.slice(0, SHOWN_BYTES_MAX)) : oneLine(value));
  return section(
    "Headers",
    headers.length > HEADERS_SHOWN_MAX && muted(`the first ${HEADERS_SHOWN_MAX} of ${headers.length}`),
    table(
      headers.slice(0, HEADERS_SHOWN_MAX),
      [
        { title: "Name", kind: "key", cell: ({ name }) => h("code", {}, name) },
        { title: "Value", kind: "grow prose", cell: (header) => shown(payloadOf(header.value, header.value_base64)) },
      ],
      "",
    ),
  );
}

/** The key, the value and the headers. @param {Message} message */
export function contentSections(message) {
  const [key, value] = [h("div"), h("div")];
  /** @param {Message} shown */
  const draw = (shown) => {
    replace(key, payloadSection(shown, "Key", keyOf));
    replace(value, payloadSection(shown, "Value", valueOf));
  };
  draw(message);
  if (awaitsDecoding(message)) {
    fetchMessage(message).then(draw, (error) => draw({ ...message, value_decode_error: explain(error) }));
  }
  return [key, value, message.headers.length > 0 && headerSection(message.headers)];
}

/** @param {Message} message */
export function showMessage(message) {
  const { topic, partition, offset, timestamp_ms: time } = message;
  /** @type {[string, string][]} */
  const entries = [
    ["Topic", topic],
    ["Local time", `${localTime(time)} ${zone(time)}`],
    ["UTC", utcTime(time)],
  ];
  if (message.size_bytes !== undefined) entries.push(["Size", bytes(message.size_bytes)]);
  const parts = h("div", { class: "page" }, facts(entries), contentSections(message));
  openDialog(`Partition ${partition}, offset ${offset}`, "drawer", parts);
}

/**
 * The lines of a message are made once, because a live table is drawn again and again.
 * @type {WeakMap<Message, Node[]>}
 */
const lines = new WeakMap();

/** @param {Message} message @param {0 | 1} which the key or the value */
export function lineOf(message, which) {
  const both =
    lines.get(message) ?? [keyOf(message), valueOf(message)].map((payload) => h("span", {}, oneLine(payload)));
  lines.set(message, both);
  return both[which].cloneNode(true);
}

/** @param {Message[]} messages @param {string} empty */
export function messageTable(messages, empty) {
  return table(
    messages,
    [
      {
        title: `Time (${zone(Date.now())})`,
        kind: "wide",
        cell: ({ timestamp_ms }) => h("time", { title: `${utcTime(timestamp_ms)} UTC` }, localTime(timestamp_ms)),
      },
      { title: "Partition", kind: "number wide", cell: ({ partition }) => partition },
      {
        title: "Offset",
        kind: "number",
        cell: (message) =>
          h(
            "button",
            {
              type: "button",
              class: "row-link",
              "aria-label": `Open partition ${message.partition}, offset ${message.offset}`,
              onclick: () => showMessage(message),
            },
            message.offset,
          ),
      },
      { title: "Key", kind: "key", cell: (message) => lineOf(message, 0) },
      { title: "Value", kind: "grow", cell: (message) => lineOf(message, 1) },
    ],
    empty,
  );
}
