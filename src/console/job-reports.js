// The progress and the result of a job, as its worker has sent them.
import { h } from "./dom.js";
import { indentJson } from "./payload.js";
import { bar, copyButton, muted, named, notice, section } from "./widgets.js";

/** @import {Job} from "#api" */
/** @import {Child} from "./dom.js" */

const LISTED_CHARACTERS = 40;

/** Undefined for a text that is not JSON. @param {string} text @returns {unknown} */
function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** From a number, `percent`, or `done` and `total`. Null for any other progress. @param {unknown} value */
function percentIn(value) {
  /** @type {Record<string, unknown>} */
  const { percent = value, done, total } = Object(value);
  const found = typeof done === "number" && typeof total === "number" ? (100 * done) / total : percent;
  return typeof found === "number" && found >= 0 && found <= 100 ? found : null;
}

/** @param {Job} job @param {boolean} isWhole false: it has to fit into a row @returns {Child} */
export function progressOf({ progress }, isWhole) {
  if (!progress) return null;
  const value = parsed(progress);
  const percent = percentIn(value);
  const text = [...(typeof value === "string" ? value : progress)];
  if (!isWhole && text.length > LISTED_CHARACTERS) text.splice(LISTED_CHARACTERS, Infinity, "…");
  return h(
    "div",
    { class: "job-progress" },
    percent !== null && [bar(percent, 100, "Progress"), `${Math.floor(percent)}% `],
    (percent === null || (isWhole && typeof value !== "number")) && named(text.join("")),
  );
}

/** @param {Job} job @returns {Child} */
export function resultSection({ result, result_error: error, ended_ms: ended }) {
  if (error) return section("Result", null, notice("warn", error));
  if (!ended) return null;
  if (!result) return section("Result", null, muted(result === null ? "The worker has sent none." : "It is empty."));
  const pieces = parsed(result) ? indentJson(result).map(([, piece]) => piece) : [result];
  return section("Result", copyButton(result), h("pre", {}, pieces.join("")));
}
