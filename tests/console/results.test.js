// A person watches the progress of jobs, and reads their results.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch } from "./_browser.js";

const MARKUP = "<img src=x onerror=alert(1)>";

/** @param {string} path @param {object} [body] */
async function post(path, body) {
  const answer = await fetch(`${brokers[0].url}queues/exports/${path}`, { method: "POST", body: JSON.stringify(body) });
  assert.equal(answer.status, 200);
  return answer.json();
}

/** Returns the receipt. @param {string} id @param {string} progress */
async function begin(id, progress) {
  await post("add", { jobs: [{ id, value: id }] });
  const [{ receipt }] = (await post("exports/take?wait=20s")).messages;
  await post("exports/extend", { receipts: [{ receipt, progress }] });
  return receipt;
}

/** @param {Tab} tab @param {string} id @param {string} text */
async function findsWith(tab, id, text) {
  await tab.page.getByLabel("Find a job by id or data").fill(id);
  await tab.page.keyboard.press("Enter");
  await tab.sees(`Job ${id}`);
  await tab.sees(text);
  await tab.follow("exports");
}

/** @param {Tab} tab */
async function watchJobs(tab) {
  await kontiki("queue create exports --results 1d --lock 1h");
  const first = await begin("counted", '{"done":1,"total":4}');
  const second = await begin("worded", MARKUP);
  await begin("percent", "70");
  await tab.go("queues/exports");
  await tab.count("Locked", "3").click();
  await tab.sees(MARKUP);
  const bars = await tab.page.getByRole("progressbar", { name: "Progress" }).all();
  assert.deepEqual(await Promise.all(bars.map((bar) => bar.getAttribute("value"))), ["25", "70"]);
  await findsWith(tab, "counted", "25%");

  const receipts = [
    { receipt: first, result: JSON.stringify({ url: MARKUP }) },
    { receipt: second, result_error: "it has a cycle" },
  ];
  await post("exports/accept", { receipts });
  await findsWith(tab, "counted", `"url": "${MARKUP}"`);
  await findsWith(tab, "worded", "it has a cycle");
}

const browser = await launch();
try {
  await test("shows bars for numbers, and any other progress and each result as text", async () => {
    await (await Tab.open(browser, brokers[0].url)).check(watchJobs);
  });
} finally {
  await browser.close();
}
