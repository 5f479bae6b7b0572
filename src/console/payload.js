// Tells what the bytes of a key, value or header are: JSON, text, a record with a schema, or binary.

/**
 * @typedef {object} Payload
 * @property {"null" | "json" | "text" | "binary"} kind
 * @property {string} label such as "JSON" or "Avro, schema 7"
 * @property {string} text empty if it is binary
 * @property {Uint8Array<ArrayBuffer>} bytes
 * @property {string} [error] why the broker could not decode it
 */

const SCHEMA_PREFIX_BYTES = 5; // of Confluent's wire format: a zero, then the id of the schema
const FINGERPRINT_END = 10; // of Avro's single-object encoding: C3 01, then eight bytes
const INDENT_MAX = 16;

/** @param {string} text */
function isJson(text) {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

/** Whether the bytes are a list of message indexes and then whole Protobuf fields. @param {Uint8Array} bytes */
function isProtobuf(bytes) {
  let at = 0;
  const varint = () => {
    let value = 0;
    for (let scale = 1; at < bytes.length; scale *= 128) {
      value += (bytes[at] & 127) * scale;
      if (bytes[at++] < 128) return value;
    }
    return NaN;
  };
  const indexes = varint() / 2; // zigzag
  if (!Number.isInteger(indexes) || indexes > bytes.length) return false;
  for (let index = 0; index < indexes; index++) if (varint() % 2 !== 0) return false;
  while (at < bytes.length) {
    const tag = varint();
    const wireType = tag % 8;
    if (tag < 8 || ![0, 1, 2, 5].includes(wireType)) return false;
    const number = wireType === 0 || wireType === 2 ? varint() : 0;
    if (Number.isNaN(number)) return false;
    at += [0, 8, number, 0, 0, 4][wireType];
  }
  return at === bytes.length;
}

/** @param {Uint8Array} bytes @param {string} between */
export function hex(bytes, between = " ") {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(between);
}

/**
 * The two fields in which the API gives bytes. For bytes that the broker has not decoded, the label guesses the format
 * from the shape of the bytes.
 * @param {string | null | undefined} text @param {string | undefined} base64 @returns {Payload}
 */
export function payloadOf(text, base64) {
  const bytes =
    base64 === undefined
      ? new TextEncoder().encode(text ?? "")
      : Uint8Array.from(atob(base64), (one) => one.charCodeAt(0));
  const binary = (/** @type {string} */ label) => ({ kind: /** @type {const} */ ("binary"), label, text: "", bytes });
  if (typeof text !== "string" && base64 === undefined) return { kind: "null", label: "null", text: "", bytes };
  if (bytes.length > SCHEMA_PREFIX_BYTES && bytes[0] === 0 && bytes[1] === 0) {
    const schema = `schema ${new DataView(bytes.buffer).getUint32(1)}`;
    const body = bytes.subarray(SCHEMA_PREFIX_BYTES);
    const bodyText = new TextDecoder().decode(body);
    if (isJson(bodyText)) return { kind: "json", label: `JSON, ${schema}`, text: bodyText, bytes };
    if (schema !== "schema 0") return binary(`${isProtobuf(body) ? "Protobuf" : "Avro"}, ${schema}`);
  }
  if (bytes.length >= FINGERPRINT_END && bytes[0] === 0xc3 && bytes[1] === 1) {
    return binary(`Avro, fingerprint ${hex(bytes.subarray(2, FINGERPRINT_END), "")}`);
  }
  if (typeof text !== "string" || bytes.some((byte) => byte < 7)) return binary("binary");
  return isJson(text) ? { kind: "json", label: "JSON", text, bytes } : { kind: "text", label: "text", text, bytes };
}

/**
 * A key or a value, as JSON if the broker has decoded it.
 * @param {import("#api").Message} message @param {"key" | "value"} part @returns {Payload}
 */
export function partOfMessage(message, part) {
  const raw = payloadOf(message[part], message[`${part}_base64`]);
  const text = message[`${part}_decoded`];
  if (text === undefined) return { ...raw, error: message[`${part}_decode_error`] };
  return { kind: "json", label: `schema ${message[`${part}_schema`]}`, text, bytes: raw.bytes };
}

/** Whether it may name a schema, and its request did not decode. @param {import("#api").Message} message */
export function awaitsDecoding(message) {
  if (message.key_schema !== undefined || message.value_schema !== undefined) return false;
  return (
    message.headers.some(({ name }) => /^__(key|value)_schema_id$/.test(name)) ||
    [partOfMessage(message, "key"), partOfMessage(message, "value")].some(
      ({ bytes }) => bytes.length >= SCHEMA_PREFIX_BYTES && bytes[0] <= 1,
    )
  );
}

/** Lines of offset, 16 bytes and their ASCII. @param {Uint8Array} bytes */
export function hexDump(bytes) {
  return Array.from({ length: Math.ceil(bytes.length / 16) }, (_, line) => {
    const part = bytes.subarray(16 * line, 16 * line + 16);
    const ascii = Array.from(part, (byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : ".")).join("");
    return `${(16 * line).toString(16).padStart(6, "0")}  ${hex(part).padEnd(47)}  ${ascii}`;
  }).join("\n");
}

/**
 * Valid JSON as indented pieces, each with its class. The text is not parsed, so numbers keep all their digits.
 * @param {string} json @returns {["name" | "string" | "literal" | "", string][]}
 */
export function indentJson(json) {
  const tokens = json.match(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];
  let depth = 0;
  const newLine = (/** @type {number} */ step) => `\n${"  ".repeat(Math.min((depth += step), INDENT_MAX))}`;
  return tokens.map((token, index) => {
    if (token === "{" || token === "[") return ["", token + newLine(1)];
    if (token === "}" || token === "]") return ["", newLine(-1) + token];
    if (token === ",") return ["", token + newLine(0)];
    if (token === ":") return ["", ": "];
    if (token.startsWith('"')) return [tokens[index + 1] === ":" ? "name" : "string", token];
    return ["literal", token];
  });
}
