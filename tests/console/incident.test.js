// An operator's steps in an incident. Each uses the state of those before it. SCREENSHOTS=FOLDER saves pictures.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch, produce } from "./_browser.js";

const REFUSED = "SMTPSenderRefused: <shop@example.org> has sent too many mails";
const FRAME = '  File "/app/mail.py", line 12, in send\n    server.connect()\n';
const TRACE = `Traceback (most recent call last):\n${FRAME.repeat(5)}${REFUSED}`;

/** @param {string} verb @param {object} [body] */
async function work(verb, body) {
  const answer = await fetch(`${brokers[0].url}queues/mail/mail/${verb}`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  assert.equal(answer.status, 200);
  return answer.json();
}

await kontiki("queue create mail --backoff 2h --lock 1h");
await produce(
  "mail",
  Array.from({ length: 3050 }, (_, number) => ({
    key: number < 1500 ? "acme & söhne" : `shop-${number % 3}`,
    value: JSON.stringify({ name: number < 3000 ? "remind" : "send-invoice", data: number }),
    headers: number < 3000 ? [{ name: "x-opt-delivery-delay", value: String((4000 - number) * 60_000) }] : [],
  })),
);
/** @type {string[]} */
const receipts = [];
while (receipts.length < 50) {
  for (const { receipt } of (await work("take?max=50&wait=5s&worker=web-1.eu:4711")).messages) receipts.push(receipt);
}
await work("release", { receipts: receipts.slice(0, 42), reason: TRACE });
await work("release", { receipts: receipts.slice(42), reason: "the mailbox is full" });

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url);
const region = (/** @type {string} */ name) => tab.page.getByRole("region", { name, exact: true });
const rows = region("Jobs").locator("tbody tr");
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));
const picture = (/** @type {string} */ name) =>
  process.env.SCREENSHOTS && tab.page.screenshot({ path: `${process.env.SCREENSHOTS}/incident-${name}.png` });

try {
  await step("shows the retries by error, a whole trace, and the worker's name", async () => {
    await tab.go("queues");
    await tab.page.getByRole("link", { name: "50", exact: true }).click();
    await tab.count("Waiting", "3,050").waitFor();
    await tab.sees("42", region("Errors").locator("tr", { hasText: REFUSED }));
    await tab.sees("web-1.eu:4711", region("Workers"));
    await rows.first().getByText("send-invoice", { exact: true }).waitFor();
    await picture("retries");
    await tab.follow("0:3000");
    assert.equal(await region("Trace").locator("pre").innerText(), TRACE);
    await picture("trace");
    await tab.page.goBack();
    await tab.press("Show", region("Errors").locator("tr", { hasText: "is full" }));
    await tab.sees("0:3042", rows.first());
    assert.equal(await rows.count(), 8);
    await tab.page.setViewportSize({ width: 360, height: 1100 });
    await tab.page.waitForFunction(() => document.documentElement.scrollWidth === 360);
    await picture("phone");
    await tab.page.setViewportSize({ width: 1280, height: 800 });
  });

  await step("filters and sorts the waiting jobs, and keeps that in the address", async () => {
    await tab.count("Waiting", "3,050").click();
    await tab.fill({ "Waits for": "delay", Order: "due" });
    await tab.sees("0:2999", rows.first());
    await tab.fill({ "Only the key": "acme & söhne" });
    await tab.page.keyboard.press("Enter");
    await tab.sees("0:1499", rows.first());
    await tab.page.reload();
    await tab.press("Next");
    await tab.sees("0:1479", rows.first());
    assert.equal(await rows.first().locator(".narrow").first().isVisible(), false, "only a phone shows this line");
    await region("Jobs").locator("header").scrollIntoViewIfNeeded();
    await picture("waiting");
  });

  await step("runs all retries in three clicks", async () => {
    await tab.count("Retrying", "50").click();
    await tab.press("Run all retries now");
    await tab.confirm("Run 50 jobs");
    await tab.count("Ready", "50").waitFor();
    await tab.count("Waiting", "3,000").waitFor();
    await region("Errors").waitFor({ state: "detached" }); // it goes after the counts, and moves all below it
  });

  await step("cancels all jobs of a key, with a count before and progress during it", async () => {
    const second = new Promise((resolve) => {
      tab.page.route(/cancel-all/, (route) =>
        route.request().postDataJSON().cursor ? resolve(route) : route.continue(),
      );
    });
    await tab.press("Cancel all", region("Keys with most jobs").locator("tr", { hasText: "acme" }));
    await tab.press("Cancel 1,500 jobs");
    await tab.sees(/^[1-9][\d,]* of 1,500 jobs done/, tab.dialog);
    await picture("cancel");
    await (await second).continue();
    await tab.page.unrouteAll();
    await tab.sees("1,500 jobs are cancelled.");
    await tab.count("Waiting", "1,500").waitFor();
  });

  await step("lists and cancels the jobs of a binary key and of a long one", async () => {
    await kontiki("queue create odd");
    const keys = [{ key_base64: "+/8A" }, { key: "ü".repeat(512) }, { key: "x".repeat(2000) }];
    await produce(
      "odd",
      keys.map((key) => ({ ...key, value: "v" })),
    );
    await tab.go("queues/odd");
    await tab.sees("key too long");
    await tab.page.getByRole("link", { name: "0xfbff00" }).click();
    await tab.press("Cancel all of these");
    await tab.confirm("Cancel 1 job");
    await tab.count("Ready", "2").waitFor();
    await tab.page.getByRole("link", { name: "0xfbff00" }).waitFor({ state: "detached" }); // the keys come later
    await region("Keys with most jobs").scrollIntoViewIfNeeded();
    await picture("keys");
    await tab.press("Cancel all", region("Keys with most jobs").locator("tr", { hasText: "üü" }));
    await tab.confirm("Cancel 1 job");
    await tab.count("Ready", "1").waitFor();
  });

  await step("changes a schedule, and runs it now", async () => {
    await kontiki("schedule create monthly --queue mail --every 30d --value", { words: ["two\r\nlines"] });
    await tab.go("schedules");
    await tab.press("Change");
    await tab.dialog.getByRole("checkbox").check();
    await tab.confirm("Save", {
      Times: "cron",
      "Minute, hour, day, month and weekday": "0 9 L 2 ?",
      "Time zone": "europe/berlin",
    });
    await tab.sees("Europe/Berlin");
    await tab.press("Run now");
    await tab.sees("is added to the queue mail");
    await picture("schedule");
    assert.equal(JSON.parse(await kontiki("schedule list --json"))[0].skip_unfinished, true);
    assert.equal(JSON.parse(await kontiki("queue job list mail --key monthly --json")).jobs[0].value, "two\r\nlines");
  });
} finally {
  await browser.close();
}
