// A person reads the steps of a job, sends its signal, and finds the failed child of a pipeline.
//
// SCREENSHOTS=folder saves pictures, also at a phone's width.
import assert from "node:assert/strict";
import { test } from "node:test";
import { brokers, inTab, launch } from "./_browser.js";

/** @import {Tab} from "./_browser.js" */

const MARKUP = "<img src=x onerror=alert(1)>";
const CHILDREN_MAX = 10_000;

/** @param {string} path @param {object} [body] */
async function post(path, body = {}) {
  const headers = { "Content-Type": "application/json" };
  const answer = await fetch(brokers[0].url + path, { method: "POST", headers, body: JSON.stringify(body) });
  const fields = await answer.json();
  assert.equal(answer.status, 200, JSON.stringify(fields));
  return fields;
}

/** A worker's requests for one delivery. @param {string} queue */
async function take(queue) {
  const [message] = (await post(`queues/${queue}/${queue}/take?wait=20s&lock=1h`)).messages;
  const { receipt } = message;
  const act = (/** @type {object} */ fields) => post(`queues/${queue}/steps`, { receipt, ...fields });
  const wait = (/** @type {object} */ step) => act({ action: "wait", for: [step] });
  return {
    hasSteps: message.has_steps === true,
    wait,
    /** @returns {Promise<import("#api").SavedStep[]>} */
    read: async () => (await act({ action: "read" })).steps,
    /** @param {string} name @param {unknown} value */
    save: (name, value) => act({ action: "save", name, value: JSON.stringify(value) }),
    /** @param {string} name @param {string} to a queue @param {number} length */
    async call(name, to, length) {
      const children = Array.from({ length }, (_, index) => ({ queue: to, value: String(index) }));
      await post(`queues/${queue}/call`, { receipt, name, children });
      await wait({ kind: "call", name });
    },
    /** @param {string} result */
    accept: (result) => post(`queues/${queue}/${queue}/accept`, { receipts: [{ receipt, result }] }),
    /** @param {string} reason @param {string} [call] that has failed */
    reject: (reason, call) =>
      post(`queues/${queue}/${queue}/reject`, {
        receipts: [{ receipt, reason, failed_step: call && { kind: "call", name: call } }],
      }),
  };
}

/** Adds a job, and takes it. @param {string} queue @param {string} id */
async function begin(queue, id) {
  await post(`queues/${queue}/add`, { jobs: [{ id, value: JSON.stringify({ name: queue.slice(0, -1), data: id }) }] });
  return take(queue);
}

/** The page fits each width. @param {Tab} tab @param {string} name */
async function picture(tab, name) {
  for (const width of [390, 1280]) {
    await tab.page.setViewportSize({ width, height: 800 });
    await tab.page.waitForFunction((most) => document.documentElement.scrollWidth <= most, width);
    const folder = process.env.SCREENSHOTS;
    if (folder) await tab.page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
  }
}

/** @param {Tab} tab */
const stepsIn = (tab) => tab.page.getByRole("region", { name: "Steps" });

/** @param {Tab} tab */
async function sendSignal(tab) {
  const order = await begin("orders", "order-17");
  await order.save("charge", { id: "ch_7", amount: 4200 });
  await order.save(MARKUP, `${MARKUP.repeat(20)} the end`);
  await order.wait({ kind: "signal", name: "approval", time: "1d" });
  await (await begin("orders", "order-18")).wait({ kind: "sleep", name: "cooling-off", time: "30d" });
  await tab.go("queues/orders?state=waiting");
  await tab.sees(/1 sleeping,\s1 for a signal/);
  await picture(tab, "waiting");
  await tab.fill({ "Waits for": "signal" });
  await tab.page.getByRole("link", { name: "order-18" }).waitFor({ state: "detached" });
  await tab.follow("order-17");
  await tab.sees('{"id":"ch_7","amount":4200}', stepsIn(tab));
  await picture(tab, "steps");
  await tab.press("Show value");
  await tab.sees(`${MARKUP} the end`, tab.dialog);
  await tab.press("Close", tab.dialog);

  await tab.press("Send signal");
  await tab.fill({ "Value, as JSON": "yes" }, tab.dialog);
  await tab.press("Send the signal", tab.dialog);
  await tab.sees("The value is not JSON.", tab.dialog);
  await tab.confirm("Send the signal", { "Value, as JSON": '{"by":"ada"}' });
  await tab.sees('{"by":"ada"}', stepsIn(tab));
  assert.equal((await (await take("orders")).read()).at(-1)?.value, '{"by":"ada"}');

  await tab.go("queues/orders/job?id=order-18");
  await tab.press("Run now");
  await tab.sees("1 job is due now.");
  const woken = await take("orders");
  assert.equal((await woken.read()).at(-1)?.state, "done");

  await woken.wait({ kind: "sleep", name: "again", time: "30d" });
  await tab.polls(stepsIn(tab).getByRole("listitem").filter({ hasText: "again" }).getByText("waiting"));
  await tab.page.route("**/jobs/run", async (route) => {
    // The job goes on to wait for a signal while the click is under way.
    await post("api/queues/orders/jobs/run", { ids: ["order-18"] });
    await (await take("orders")).wait({ kind: "signal", name: "approval" });
    await route.continue();
  });
  await tab.press("Run now");
  await tab.sees("No job has changed");
  await tab.page.unroute("**/jobs/run");
  await tab.press("Time out");
  await tab.confirm("Time out");
  assert.equal((await (await take("orders")).read()).at(-1)?.state, "timed_out");
}

/** @param {Tab} tab */
async function findFailedChild(tab) {
  const invoice = await begin("documents", "invoice-4");
  await invoice.save("download", "invoice-4.pdf");
  await invoice.call("pages", "scans", 2);
  await (await take("scans")).accept('"Total: 42 EUR"');
  const page = await take("scans");
  await page.save("rotate", 90);
  await page.call("tags", "models", 1);
  await tab.go("queues/documents/job?id=invoice-4");
  // Until its report has reached the parent, the first child has a button "Details" too.
  await tab.polls(stepsIn(tab).getByText("Total: 42 EUR"));
  await tab.press("Details");
  await tab.sees("in models", stepsIn(tab));
  await picture(tab, "running-pipeline");
  await tab.follow("Child 1");
  await tab.sees("as child 1 of the call pages");
  await tab.follow("documents 0:0");
  await tab.sees("Job invoice-4");

  await (await take("models")).reject(`ModelDown: ${MARKUP}`);
  await (await take("scans")).reject("ChildFailed: the call 'tags' has failed", "tags");
  await (await take("documents")).reject("ChildFailed: the call 'pages' has failed", "pages");
  await tab.polls(stepsIn(tab).getByText("a redrive repeats it"));
  await tab.press("Details");
  await stepsIn(tab).getByText(`ModelDown: ${MARKUP}`, { exact: true }).waitFor();
  await picture(tab, "pipeline");

  await tab.press("Redrive");
  await tab.dialog.getByLabel("Start from the top").check();
  await tab.confirm("Redrive");
  assert.equal((await take("documents")).hasSteps, false);
}

/** @param {Tab} tab */
async function readManyChildren(tab) {
  await (await begin("imports", "all")).call("rows", "rows", CHILDREN_MAX);
  await (await take("rows")).accept("1");
  await (await take("rows")).reject("BadRow: no date");
  await tab.go("queues/imports/job?id=all");
  await tab.polls(tab.page.getByRole("button", { name: "9,998 unfinished" }));
  await tab.sees("BadRow: no date", stepsIn(tab));
  await tab.press("10,000 children");
  await tab.sees("1 to 20 of 10,000");
  await picture(tab, "many-children");
  await tab.press("Last");
  await tab.follow("Child 9,999");
  await tab.sees("as child 9,999 of the call rows");
}

const browser = await launch();
try {
  for (const name of ["orders", "documents", "scans", "models", "imports", "rows"]) await post("api/queues", { name });
  await test("shows steps as text, and sends a signal", () => inTab(browser, brokers[0].url, sendSignal));
  await test("shows a pipeline as a tree, and redrives it", () => inTab(browser, brokers[0].url, findFailedChild));
  await test("shows ten thousand children by pages", () => inTab(browser, brokers[0].url, readManyChildren));
} finally {
  await browser.close();
}
