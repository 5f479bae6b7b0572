// A chart shows no more adds than a queue has had.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

// Node warns about a module in a .js file unless a package.json names its type, and src/console has none.
const source = readFileSync(new URL("../../src/console/rates.js", import.meta.url), "base64");
/** @type {typeof import("../../src/console/rates.js")} */
const { growth } = await import(`data:text/javascript;base64,${source}`);

const MINUTE = 60_000;

/** @param {number} unitMs @param {Record<number, number | null>} counts by their minute */
function added(unitMs, counts) {
  /** @type {import("../../src/console/chart.js").Point[]} */
  const points = Object.entries(counts).map(([minute, count]) => [Number(minute) * MINUTE, count]);
  return growth(points, unitMs).map(([, value]) => value);
}

test("a period that is under way shows its adds so far", () => {
  assert.deepEqual(added(15 * MINUTE, { 15: 500, 16: 900 }), [400]);
  assert.deepEqual(added(60 * MINUTE, { 60: 0, 120: 500, 121: 900 }), [500, 400]);
});

test("the adds of several periods are spread over them", () => {
  assert.deepEqual(added(15 * MINUTE, { 15: 0, 60: 900 }), [300]);
});

test("the hour shows adds per second, and an unknown count leaves a gap", () => {
  assert.deepEqual(added(1000, { 1: 0, 2: 120, 3: null }), [2, null]);
});
