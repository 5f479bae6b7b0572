// The console names the format of a payload, and lays out JSON without changing it.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

// Node warns about a module in a .js file unless a package.json names its type, and src/console has none.
const source = readFileSync(new URL("../../src/console/payload.js", import.meta.url), "base64");
/** @type {typeof import("../../src/console/payload.js")} */
const { hexDump, indentJson, payloadOf } = await import(`data:text/javascript;base64,${source}`);

const labelOf = (/** @type {string} */ hex) =>
  payloadOf(undefined, Buffer.from(hex.replaceAll(" ", ""), "hex").toString("base64")).label;

test("text, JSON and null are told apart", () => {
  assert.deepEqual(
    [null, "", "{no", '{"a":1}', "\0\0\0\x01"].map((text) => payloadOf(text, undefined).label),
    ["null", "text", "text", "JSON", "binary"],
  );
});

test("a schema id is named with the format that its bytes have", () => {
  assert.equal(labelOf("00 0000002a 06666f6f 02"), "Avro, schema 42");
  assert.equal(labelOf("00 00000107 00 089601 1203666f6f"), "Protobuf, schema 263");
  assert.equal(labelOf("00 00000107 04 02 00 089601"), "Protobuf, schema 263");
  assert.equal(labelOf("00 00000107 00 1209666f6f"), "Avro, schema 263");
  assert.equal(labelOf("00 00000005 7b7d"), "JSON, schema 5");
  assert.equal(labelOf("c301 0102030405060708 02"), "Avro, fingerprint 0102030405060708");
  assert.equal(labelOf("00000000 00000007"), "binary");
});

test("indented JSON keeps large numbers, escapes and repeated names", () => {
  const text = indentJson('{"id":12345678901234567890,"id":["a\\",{",{}]}')
    .map(([, piece]) => piece)
    .join("");
  assert.equal(text, '{\n  "id": 12345678901234567890,\n  "id": [\n    "a\\",{",\n    {}\n  ]\n}');
});

test("a hex dump has offsets and ASCII", () => {
  assert.equal(hexDump(new TextEncoder().encode("0123456789abcdef\n")).split("\n")[1], `000010  0a${" ".repeat(47)}.`);
});
