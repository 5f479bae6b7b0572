// Each page shows what is so. SCREENSHOTS=FOLDER saves pictures.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch, produce } from "./_browser.js";
import { addDeadJobs, addJobs, call, seeAdds, until } from "./_jobs.js";

const HOUR_MS = 3_600_000;

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url);
const { page } = tab;
await page.clock.install();
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));
const region = (/** @type {string} */ name) => page.getByRole("region", { name, exact: true });
const row = (/** @type {string} */ name) => tab.rows.filter({ has: page.getByRole("link", { name, exact: true }) });
const buttons = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true });

/** @param {string} queue */
async function deadInMetrics(queue) {
  const pages = await Promise.all(brokers.map(async ({ url }) => (await fetch(`${url}metrics`)).text()));
  const series = pages.join("\n").matchAll(/^kontiki_queue_dead_jobs\{(.*)\} (\d+)$/gm);
  return [...series].reduce((sum, [, labels, jobs]) => sum + (labels.includes(`"${queue}"`) ? Number(jobs) : 0), 0);
}

await step("a worker that is busy with an earlier queue counts at the later one, under its name", async () => {
  for (const queue of ["urgent", "bulk", "lonely"]) {
    await kontiki(`queue create ${queue} --lock 1h`);
    await addJobs(queue, 2);
  }
  const { messages } = await call("queues/take?from=urgent,bulk&wait=20s&worker=web-1:4711", {});
  assert.equal(messages[0].topic, "urgent");
  await tab.go("queues/bulk");
  await tab.polls(region("Workers").getByText("web-1:4711"));
  await tab.go("");
  await tab.sees("The queue lonely has no workers.");
  assert.equal(await page.getByText("The queue bulk").count(), 0);
});

await step("the holder of a lock has the name of its worker, also if the take gave none", async () => {
  await call("queues/urgent/urgent/take?wait=20s", {});
  await tab.go("queues/urgent?state=locked");
  await tab.count("Locked", "2").waitFor();
  assert.deepEqual(await region("Jobs").locator(".wide .worker").allInnerTexts(), ["web-1:4711", "http"]);
  assert.deepEqual((await region("Workers").locator(".grow code").allInnerTexts()).sort(), ["http", "web-1:4711"]);
  await tab.picture("locks");
  await tab.go("consumers/group?name=urgent");
  await tab.press("Show locks");
  await tab.sees("web-1:4711", tab.dialog);
  assert.deepEqual(await tab.dialog.locator("tbody .grow").allInnerTexts(), ["web-1:4711", "http"]);
  await page.keyboard.press("Escape");
});

await step("queues with one dead-letter topic show their own letters, and a deleted one stops no redrive", async () => {
  await kontiki("queue create mail");
  for (const queue of ["gone", "sms"]) await kontiki(`queue create ${queue} --dead-letters dlq.mail`);
  await addDeadJobs("mail", 2);
  await addDeadJobs("gone", 1);
  await addDeadJobs("sms", 4);
  await addDeadJobs("mail", 1);
  await tab.go("queues");
  for (const [queue, dead] of Object.entries({ mail: "3", gone: "1", sms: "4" })) {
    await tab.polls(row(queue).locator(".badge.bad").getByText(dead, { exact: true }));
  }
  await until("the metrics count four letters", async () => (await deadInMetrics("sms")) === 4);
  await kontiki("queue delete gone --force --yes");
  await tab.go("dead-letters/dlq.mail");
  await tab.press("Redrive all");
  await tab.sees("1 letter stays, because there is no topic 'gone'", tab.dialog);
  await tab.picture("redrive");
  await tab.confirm("Redrive");
  await tab.sees("Sent back 7 dead letters.");
  for (const [queue, ready] of Object.entries({ mail: "3", sms: "4" })) {
    await tab.go(`queues/${queue}`);
    await tab.polls(tab.count("Ready", ready));
    await tab.polls(tab.count("Dead", "0"));
  }
});

await step("the first page names a group whose member is two hours behind", async () => {
  await kontiki("topic create events -p 1");
  // The consumer stops at its full pipe, before it has committed the last message.
  const value = "x".repeat(100_000);
  await produce(
    "events",
    Array.from({ length: 30 }, () => ({ value, timestamp_ms: Date.now() - 2 * HOUR_MS })),
  );
  const words = ["consume", "events", "-g", "billing", "-b", brokers[0].kafka];
  const consumer = spawn(process.env.KONTIKI ?? "kontiki", words, { stdio: ["ignore", "pipe", "ignore"] });
  try {
    await once(consumer.stdout, "readable");
    await tab.go("");
    await tab.polls(page.getByText(/The group billing is 2(\.\d+)? h behind\..*check its consumers/));
    await tab.picture("overview");
  } finally {
    consumer.kill("SIGKILL");
  }
});

await step("the day and the week show the first adds of a queue", async () => {
  await kontiki("queue create fresh");
  await addJobs("fresh", 120);
  await seeAdds(tab, "fresh", 120);
});

await step("Back returns to the page of a list", async () => {
  const jobs = region("Jobs");
  await tab.go("queues/fresh?state=ready");
  // The page before stays until this one has begun, and has a button "Next" too.
  await page.getByRole("figure", { name: "Jobs per second" }).waitFor();
  await tab.press("Next", jobs);
  await tab.sees("Page 2", jobs);
  await jobs.getByText("fresh-0", { exact: true }).waitFor({ state: "detached" });
  const first = await jobs.locator(".row-link").first().innerText();
  await tab.follow(first);
  await region("Details").waitFor();
  await page.goBack();
  await tab.sees("Page 2", jobs);
  assert.equal(await jobs.locator(".row-link").first().innerText(), first);

  await kontiki("topic create wide -p 101 -r 1");
  await tab.go("topics/wide/partitions");
  await tab.polls(page.getByText("1 to 100 of 101"));
  await tab.press("Next");
  await tab.sees("101 to 101 of 101");
  await tab.follow("100");
  await tab.sees("That is the whole range.");
  await page.goBack();
  await tab.sees("101 to 101 of 101");
});

await step("blanks around a pasted id or name do not count", async () => {
  await kontiki("produce fresh --id invoice-7", { input: "hello\n" });
  await tab.go("queues");
  await tab.fill({ "Filter queues": " fresh " });
  await row("urgent").waitFor({ state: "detached" });
  await tab.follow("fresh");
  await tab.fill({ "Find a job by id or data": " invoice-7\t" });
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Job invoice-7" }).waitFor();
  await tab.go("queues");
  await tab.press("Create queue");
  await tab.confirm("Create", { Name: " pasted " });
  await tab.polls(row("pasted"));
});

await step("a new schedule names the zone of its next times", async () => {
  await tab.go("schedules");
  await tab.press("Create schedule");
  await page.locator("dialog [name=cron]").fill("0 3 * * *");
  await tab.confirm("Create", { Name: "nightly", Queue: "pasted", "Time zone": "UTC" });
  await tab.sees(/Its next times are [\d-]+ 08:30:00 UTC\+05:30,/);
});

// truth.py has written three old messages, and then a batch of four old ones and a new one.
await step("the preview of retention counts only the batches that can go", async () => {
  await tab.go("topics/history/settings");
  await tab.press("Change", tab.rows.filter({ has: page.getByText("retention.ms", { exact: true }) }));
  await tab.fill({ Value: "1", Unit: String(24 * HOUR_MS) }, tab.dialog);
  await tab.press("Preview");
  await tab.sees(/delete (up to )?3 messages/, tab.dialog);
  await tab.press("Close");
});

await step("a phone shows the values of a topic's settings", async () => {
  await kontiki("topic alter history --set cleanup.policy=compact,delete --set max.message.bytes=1048589");
  await page.setViewportSize({ width: 390, height: 844 });
  await tab.polls(page.getByText("compact,delete", { exact: true }));
  const hiddenPixels = await page
    .locator("main .scroll")
    .evaluateAll((all) => all.map((one) => one.scrollWidth - one.clientWidth));
  await tab.picture("settings");
  assert.equal(Math.max(...hiddenPixels), 0);
  await page.setViewportSize({ width: 1280, height: 800 });
});

await step("a topic that does not exist offers no change", async () => {
  for (const path of ["messages", "settings"]) {
    await tab.go(`topics/none-${path}/${path}`);
    await tab.sees(`none-${path}`, page.getByRole("alert"));
    const offered = await page.locator("main").getByRole("button").allInnerTexts();
    assert.deepEqual(offered, path === "messages" ? ["Search"] : []);
  }
  await tab.picture("missing");
  await tab.go("topics/history/messages");
  await buttons("Send message").waitFor();
});

await browser.close();
