// The dialog that sends one message.
import { produce } from "./api.js";
import { h } from "./dom.js";
import { ask, field, fieldRow, input, select } from "./forms.js";

export function headersField() {
  return field("Headers", h("textarea", { name: "headers", rows: 2, spellcheck: "false", placeholder: "name: value" }));
}

/** @param {string} lines "name: value" each */
export function headersOf(lines) {
  return lines
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")
    .map((line) => {
      const [name, value] = line.split(/: ?(.*)/s);
      if (value === undefined) throw new Error(`The header "${line}" has no colon. Write each header as name: value.`);
      return { name, value };
    });
}

/** @param {string} topic @param {() => void} done */
export function sendMessage(topic, done) {
  ask({
    title: `Send a message to ${topic}`,
    fields: [
      fieldRow(
        field("Key", input("key", { placeholder: "none" })),
        field("Partition", input("partition", { type: "number", min: 0, placeholder: "by the key" })),
      ),
      field("Value", h("textarea", { name: "value", rows: 7, spellcheck: "false" })),
      field(
        "Send the value as",
        select("encoding", [
          ["text", "text (UTF-8)"],
          ["base64", "bytes, written above in base64"],
          ["null", "null, which deletes the key in a compacted topic"],
        ]),
      ),
      headersField(),
    ],
    action: "Send",
    change: async ({ key, partition, value, encoding, headers }) => {
      const place = await produce(topic, {
        key: key === "" ? null : key,
        partition: partition === "" ? undefined : Number(partition),
        ...(encoding === "base64"
          ? { value_base64: value.replace(/\s/g, "") }
          : { value: encoding === "null" ? null : value }),
        headers: headersOf(headers),
      });
      return `The message is in partition ${place.partition} at offset ${place.offset}.`;
    },
    done,
  });
}
