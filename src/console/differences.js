// The lines in which two texts differ.

/** A kept, added or removed line, or the mark of a gap. @typedef {[" " | "+" | "-" | "…", string]} Line */

const CELLS_MAX = 4_000_000; // beyond it, the changed middle counts as replaced
const CONTEXT_LINES = 4;

/** @param {Line[0]} sign @param {string[]} texts @returns {Line[]} */
const signed = (sign, texts) => texts.map((text) => [sign, text]);

/** By a longest common subsequence. @param {string[]} old @param {string[]} fresh */
function aligned(old, fresh) {
  const width = fresh.length + 1;
  if (old.length * width > CELLS_MAX) return signed("-", old).concat(signed("+", fresh));
  const common = new Uint16Array((old.length + 1) * width);
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = fresh.length - 1, at = i * width + j; j >= 0; j--, at--) {
      common[at] = old[i] === fresh[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }
  /** @type {Line[]} */
  const lines = [];
  let [i, j] = [0, 0];
  while (i < old.length && j < fresh.length) {
    const sign = old[i] === fresh[j] ? " " : common[(i + 1) * width + j] >= common[i * width + j + 1] ? "-" : "+";
    lines.push([sign, sign === "+" ? fresh[j] : old[i]]);
    if (sign !== "+") i++;
    if (sign !== "-") j++;
  }
  return lines.concat(signed("-", old.slice(i)), signed("+", fresh.slice(j)));
}

/** The changed lines, with a few lines around them. @param {string[]} old @param {string[]} fresh @returns {Line[]} */
export function differences(old, fresh) {
  const shorter = Math.min(old.length, fresh.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === fresh[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === fresh.at(-1 - tail)) tail++;
  const middle = aligned(old.slice(head, old.length - tail), fresh.slice(head, fresh.length - tail));
  if (middle.length === 0) return [];
  const all = signed(" ", old.slice(0, head)).concat(middle, signed(" ", old.slice(old.length - tail)));
  const isNear = all.map((_, at) =>
    all.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(([sign]) => sign !== " "),
  );
  return all.flatMap((line, at) => (isNear[at] ? [line] : at === 0 || isNear[at - 1] ? signed("…", [""]) : []));
}
