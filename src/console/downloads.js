// Messages as files. The text of users cannot act in a terminal or a spreadsheet that opens them.
import { get, topicPath } from "./api.js";
import { HIDDEN, h } from "./dom.js";
import { bytes, utcTime } from "./format.js";

/** @import {Found, Message} from "#api" */

const FILE_BYTES_MAX = 256 << 20;
const SAVED_FIELDS =
  "topic partition offset timestamp_ms name name_base64 key key_base64 value value_base64 headers".split(" ");

/** Hidden characters as \uXXXX. @param {string} text */
export function escapeHidden(text) {
  return text.replace(HIDDEN, (run) =>
    run.replace(/[^]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`),
  );
}

/**
 * A spreadsheet runs a cell that begins like a formula, unless an apostrophe stands before it.
 * @param {string | number} value
 */
function csvCell(value) {
  const text = escapeHidden(String(value)).replace(/(^|[;\t\n])(?= *[=+\-@＝＋－＠])/g, "$1'"); // some split at ; and tab, too
  return `"${text.replaceAll('"', '""')}"`;
}

/** @param {Message[]} messages */
function csv(messages) {
  const rows = messages.map((one) => [
    one.topic,
    one.partition,
    one.offset,
    utcTime(one.timestamp_ms),
    one.key ?? "",
    one.key_base64 ?? "",
    one.value ?? "",
    one.value_base64 ?? "",
    JSON.stringify(one.headers),
  ]);
  const names = ["topic", "partition", "offset", "time_utc", "key", "key_base64", "value", "value_base64", "headers"];
  return ["\ufeff", ...[names, ...rows].map((row) => `${row.map(csvCell).join(",")}\r\n`)];
}

/**
 * The lines of `kontiki consume --json`, in the order of their offsets.
 * So `kontiki produce` writes the newest value of a key last.
 * @param {Message[]} messages
 */
function jsonLines(messages) {
  return [...messages]
    .sort((one, other) => one.partition - other.partition || one.offset - other.offset)
    .map((one) => `${escapeHidden(JSON.stringify(one, SAVED_FIELDS))}\n`);
}

/** @param {string} name @param {BlobPart[]} parts */
export function save(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** The message at an offset, with all of its value. @param {Pick<Message, "topic" | "partition" | "offset">} place */
export async function fetchMessage({ topic, partition, offset }) {
  /** @type {Found} */
  const {
    messages: [found],
  } = await get(topicPath(topic, "/messages"), { partition, from: offset, limit: 1, whole: true, decode: true });
  if (found?.offset !== offset) throw new Error(`Partition ${partition} no longer has a message at offset ${offset}.`);
  return found;
}

/** @param {string} topic @param {Message[]} messages @param {"csv" | "jsonl"} format */
export async function saveMessages(topic, messages, format) {
  if (messages.reduce((sum, one) => sum + (one.size_bytes ?? 0), 0) > FILE_BYTES_MAX) {
    throw new Error(`These messages have more than ${bytes(FILE_BYTES_MAX)}. Save them with kontiki consume --json.`);
  }
  const whole = [];
  for (const one of messages) whole.push(one.is_cut ? await fetchMessage(one) : one);
  save(`${topic}.${format}`, format === "csv" ? csv(whole) : jsonLines(whole));
}
