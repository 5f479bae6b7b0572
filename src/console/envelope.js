// The value of a job that has a name: {"name": ..., "data": ...}. The data is not parsed, so numbers keep all digits.

const NAME = String.raw`\s*"name"\s*:\s*"(?:[^"\\]|\\.)*"\s*`;
const DATA = String.raw`\s*"data"\s*:`;
const NAME_FIRST = new RegExp(String.raw`^\s*\{${NAME},${DATA}(.*)$`, "s");
const NAME_LAST = new RegExp(String.raw`^\s*\{${DATA}(.*),${NAME}\}\s*$`, "s");

/**
 * The text of the data. Undefined if the value has another form.
 * @param {{value?: string | null, is_cut?: boolean}} job
 */
export function dataOf({ value, is_cut }) {
  const data = value?.match(NAME_FIRST)?.[1].trim();
  if (data === undefined) return value?.match(NAME_LAST)?.[1].trim();
  return is_cut ? data : data.replace(/\}$/, "");
}

/** The arguments of `jobValue` for this value. @param {string} value @returns {[string, string]} */
export function nameAndData(value) {
  const data = dataOf({ value }) ?? "";
  try {
    // This fails if the value has another form, or further fields.
    JSON.parse(data);
    const { name } = JSON.parse(value);
    return name ? [name, data] : ["", value];
  } catch {
    return ["", value];
  }
}

/** Without a name, the data is the whole value. @param {string} name @param {string} data */
export function jobValue(name, data) {
  if (name === "") return data;
  const json = data.trim() || "null";
  try {
    JSON.parse(json);
  } catch (cause) {
    throw new Error('The value of a job with a name must be JSON, such as {"to": "ada"} or "a text".', { cause });
  }
  return `{"name":${JSON.stringify(name)},"data":${json}}`;
}
