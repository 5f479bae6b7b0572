// A person follows one job through four failed tries and the death of its leader, which is the last broker.
//
// SCREENSHOTS=folder saves pictures, also at a phone's width.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, WAIT_MS, brokers, kontiki, launch } from "./_browser.js";

const MARKUP = "<img src=x onerror=alert(1)>";
const ERRORS = [
  "TimeoutError: no answer in 30 s",
  "BankUnreachable: 5003",
  `SyntaxError: ${MARKUP}`,
  "CardDeclined: 5000",
];

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url);
await tab.page.clock.install();
const region = (/** @type {string} */ name) => tab.page.getByRole("region", { name, exact: true });
const tries = region("Timeline").locator("li", { hasText: /^Try / });
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));

/** A worker repeats a request while there is no leader. @param {string} path @param {object} [body] */
async function post(path, body) {
  for (const end = Date.now() + WAIT_MS; ;) {
    const answer = await fetch(`${brokers[0].url}queues/billing/${path}`, {
      method: "POST",
      body: JSON.stringify(body),
    });
    const text = await answer.text();
    if (answer.status === 503 && Date.now() < end) continue;
    assert.equal(answer.status, 200, text);
    return JSON.parse(text);
  }
}

/** @param {string} worker @returns {Promise<string>} the receipt */
const take = async (worker) => (await post(`billing/take?max=1&wait=20s&worker=${worker}`)).messages[0].receipt;
const job = (/** @type {string} */ name, /** @type {string} */ to) => ({
  value: JSON.stringify({ name, data: { to } }),
});

/** The page fits a phone and a desktop. @param {string} name */
async function picture(name) {
  for (const width of [360, 1280]) {
    await tab.page.setViewportSize({ width, height: 800 });
    await tab.page.waitForFunction((most) => document.documentElement.scrollWidth <= most, width);
    const folder = process.env.SCREENSHOTS;
    if (folder) await tab.page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
  }
}

try {
  await step("finds the job by a part of its data", async () => {
    await post("add", {
      jobs: [
        job(MARKUP, "bob"),
        job("send-receipt", "eve"),
        { id: "order-17", ...job("charge-card", "ada@example.com") },
      ],
    });
    await post("billing/accept", { receipts: [await take("web-1"), await take("web-1")] });
    await tab.go("queues/billing");
    await tab.count("Ready", "1").waitFor();
    await tab.page.getByRole("searchbox").fill("ada@");
    await tab.page.keyboard.press("Enter");
    await tab.sees("Searched 3 jobs, to the end of the list.");
    assert.equal(await region("Jobs").locator("tbody tr").count(), 1);
    await tab.polls(region("By name").getByText(MARKUP));
    await picture("search");
    await tab.follow("order-17");
    await tab.sees("Waits for a worker");
  });

  await step("shows each failed try, though the leader dies during the third", async () => {
    for (const [index, reason] of ERRORS.entries()) {
      if (index > 0) await tab.press("Run now");
      const receipt = await take(`web-${index + 1}`);
      await tab.polls(tries.nth(index).getByText(/running for \d/));
      if (index === 2) process.kill(brokers[2].pid, "SIGKILL");
      await post("billing/release", { receipts: [receipt], reason });
      await tab.polls(tries.nth(index).getByText(reason));
    }
    await tab.page.reload();
    for (const [index, reason] of ERRORS.entries()) {
      await tab.polls(tries.nth(index).getByText(reason));
      await tab.sees(new RegExp(`ran for [\\d.]+ \\w+ on web-${index + 1}`), tries.nth(index));
    }
    assert.equal(await tab.page.locator("main img").count(), 0);
    await picture("retrying");
  });

  await step("shows the retry on a phone's list of queues", async () => {
    await tab.go("queues");
    await tab.page.setViewportSize({ width: 360, height: 800 });
    await tab.polls(tab.rows.getByText("1 retrying"));
    await picture("queues");
  });

  await step("shows the progress and the result at the address with the id", async () => {
    await tab.go("queues/billing/job?id=order-17");
    await tab.press("Run now");
    const receipt = await take("web-5");
    await post("billing/extend", { receipts: [{ receipt, progress: "40" }] });
    await tab.polls(region("Details").getByText("40%"));
    await tab.sees(/running for \d/, region("Details"));
    await picture("running");
    await post("billing/accept", { receipts: [{ receipt, result: '{"charge":"ch_1"}' }] });
    await tab.polls(region("Result").getByText("ch_1"));
    await tab.polls(tries.last().getByText("succeeded"));
    await picture("finished");
  });

  await step("shows the week by name, and says that a broker's tries are missing", async () => {
    await tab.follow("billing");
    await tab.press("Week");
    await tab.page.reload();
    await tab.sees("Jobs per hour");
    await tab.polls(region("History").getByText("A broker is down"));
    await picture("week");
    await tab.follow("charge-card");
    await tab.sees("ada@example.com", region("Jobs"));
  });

  await step("gives the jobs of a schedule a name", async () => {
    const value = async () => JSON.parse(await kontiki("schedule list --json"))[0].value;
    await tab.go("schedules?queue=billing");
    await tab.press("Create schedule");
    await tab.confirm("Create", {
      Name: "monthly",
      Times: "every",
      Interval: "30d",
      "Name of each job": "bill",
      "Value of each job": "[1]",
    });
    assert.equal(await value(), '{"name":"bill","data":[1]}');
    await tab.press("Change");
    await tab.confirm("Save", { "Name of each job": "remind" });
    assert.equal(await value(), '{"name":"remind","data":[1]}');
  });
} finally {
  await browser.close();
}
