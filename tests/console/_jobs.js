// Adds and takes jobs over HTTP, and reads a queue's charts, for the tests of what the pages show.
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { POLL_MS, WAIT_MS, brokers, produce } from "./_browser.js";

/** @import {Tab} from "./_browser.js" */

const LOOK_MS = 500;

/** @param {string} what @param {() => Promise<unknown>} holds */
export async function until(what, holds, msMax = WAIT_MS) {
  for (const end = Date.now() + msMax; !(await holds()); await setTimeout(LOOK_MS)) assert.ok(Date.now() < end, what);
}

/** @param {string} path @param {object} [body] @param {string} [method] @returns {Promise<any>} */
export async function call(path, body, method = body ? "POST" : "GET") {
  const headers = { "Content-Type": "application/json" };
  const answer = await fetch(brokers[0].url + path, { method, headers, body: body && JSON.stringify(body) });
  const text = await answer.text();
  assert.equal(answer.status, 200, text);
  return JSON.parse(text);
}

/** @param {string} queue @param {number} count */
export function addJobs(queue, count) {
  return produce(
    queue,
    Array.from({ length: count }, (_, number) => ({ value: `${queue}-${number}` })),
  );
}

/** Adds jobs, and makes them dead letters. @param {string} queue @param {number} count */
export async function addDeadJobs(queue, count) {
  await addJobs(queue, count);
  for (let left = count; left > 0;) {
    /** @type {{messages: {receipt: string}[]}} */
    const { messages } = await call(`queues/${queue}/${queue}/take?max=${left}&wait=5s`, {});
    const receipts = messages.map(({ receipt }) => receipt);
    if (receipts.length > 0) await call(`queues/${queue}/${queue}/reject`, { receipts, reason: `${queue} has failed` });
    left -= receipts.length;
  }
}

/** The sum of a chart's line "Added". @param {import("playwright-core").Locator} chart */
async function chartedAdds(chart) {
  const top = Number(await chart.locator(".axis.y > *").first().innerText());
  const line = (await chart.locator(".line.colour-2").first().getAttribute("d")) ?? "";
  return Math.round([...line.matchAll(/ ([\d.]+)/g)].reduce((sum, [, y]) => sum + top * (1 - Number(y) / 1000), 0));
}

/** Waits for so many adds in the day and the week. @param {Tab} tab @param {string} queue @param {number} adds */
export async function seeAdds(tab, queue, adds) {
  for (const [span, title] of Object.entries({ day: "Jobs per 15 minutes", week: "Jobs per hour" })) {
    await tab.go(`queues/${queue}?span=${span}`);
    const chart = tab.page.locator(".chart", { hasText: title });
    await until(`the ${span} shows ${adds} adds`, async () => {
      if ((await chartedAdds(chart)) === adds) return true;
      await tab.page.clock.fastForward(POLL_MS);
      return false;
    });
  }
}
