// Each change takes what its dialog has shown, and only once. The browser uses the first broker, and all other changes
// go through the second. SCREENSHOTS=FOLDER saves pictures.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, WAIT_MS, brokers, kontiki, launch, produce } from "./_browser.js";

/** @param {string} method @param {string} path @param {object} [body] */
function request(method, path, body, login = "admin:secret", broker = brokers[1]) {
  const headers = { "Content-Type": "application/json", Authorization: `Basic ${btoa(login)}` };
  return fetch(broker.url + path, { method, headers, body: JSON.stringify(body) });
}

/** @param {string} method @param {string} path @param {object} [body] */
async function call(method, path, body) {
  const answer = await request(method, path, body);
  assert.equal(answer.status, 200, await answer.clone().text());
  return answer.json();
}

/** @param {string} queue @param {number} count @param {object} [fields] */
const add = (queue, count, fields) =>
  call("POST", `queues/${queue}/add`, { jobs: Array(count).fill({ value: "job", ...fields }) });

/** Takes jobs, and gives them a verdict. @param {string} topic @param {number} count @param {string} [verdict] */
async function work(topic, count, verdict, { group = topic, reason = "broken" } = {}) {
  /** @type {string[]} */
  const receipts = [];
  while (receipts.length < count) {
    const path = `queues/${topic}/${group}/take?max=${count - receipts.length}&wait=5s&lock=1h`;
    for (const { receipt } of (await call("POST", path)).messages) receipts.push(receipt);
  }
  const body = verdict === "accept" ? { receipts } : { receipts, reason };
  if (verdict) await call("POST", `queues/${topic}/${group}/${verdict}`, body);
}

/** @param {string} name */
const countsOf = (name) => call("GET", `api/queues/${name}`);

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url);
const { page, dialog } = tab;
const region = (/** @type {string} */ name) => page.getByRole("region", { name, exact: true });
const picture = (/** @type {string} */ name) =>
  process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/dialog-${name}.png` });
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));

/** The next such change reaches the broker, and its answer is lost. @param {RegExp} url */
async function loseAnswer(url) {
  await page.evaluate((pattern) => {
    const real = fetch;
    window.fetch = async (path, options) => {
      const answer = await real(path, options);
      if (options?.method !== "POST" || !new RegExp(pattern).test(String(path))) return answer;
      if (JSON.parse(String(options.body ?? "{}")).dry_run) return answer;
      window.fetch = real;
      if (!answer.ok) return answer;
      throw new TypeError("The answer is lost.");
    };
  }, url.source);
}

async function ofJobs() {
  await step("Cancel all of a key leaves the jobs that are added after its count", async () => {
    await kontiki("queue create keyed -p 3");
    await add("keyed", 3, { key: "acme" });
    await tab.go("queues/keyed");
    await tab.press("Cancel all", region("Keys with most jobs"));
    await tab.sees("Cancel 3 jobs of keyed", dialog);
    await add("keyed", 4, { key: "acme" });
    await picture("cancel-all");
    await tab.confirm("Cancel 3 jobs");
    await tab.sees("3 jobs are cancelled.");
    assert.equal((await countsOf("keyed")).ready, 4);
  });

  await step("it also leaves older jobs that fail only after its count", async () => {
    await kontiki("queue create failing --backoff 1h");
    await add("failing", 5);
    await work("failing", 2, "release");
    await tab.go("queues/failing?state=retrying");
    await tab.press("Cancel", region("Errors"));
    await tab.sees("Cancel 2 jobs of failing", dialog);
    await work("failing", 3, "release");
    await tab.confirm("Cancel 2 jobs");
    assert.equal((await countsOf("failing")).retrying, 3);
  });

  await step("a double click runs one job, and pauses once", async () => {
    await tab.go("queues/failing?state=waiting");
    const rows = region("Jobs").locator("tbody tr");
    await rows.nth(2).waitFor();
    await tab.clickTwice(rows.getByRole("button", { name: "Run now" }).first(), tab.count("Ready", "1"));
    await tab.clickTwice(page.getByRole("button", { name: "Pause" }), page.getByRole("button", { name: "Resume" }));
    const { ready, paused } = await countsOf("failing");
    assert.deepEqual({ ready, paused }, { ready: 1, paused: true });
  });

  await step("Unlock leaves the lock of a later delivery", async () => {
    await kontiki("queue create locks");
    await add("locks", 1);
    await work("locks", 1);
    await tab.go("queues/locks?state=locked");
    await tab.press("Unlock");
    await call("POST", "api/queues/locks/jobs/release", { jobs: [{ partition: 0, offset: 0 }] });
    await work("locks", 1);
    await tab.press("Unlock the job", dialog);
    await tab.sees("nothing has changed", dialog);
    assert.equal((await countsOf("locks")).locked, 1);
  });

  await step("one of two delayed messages with the same id is cancelled", async () => {
    await kontiki("queue create delayed");
    await add("delayed", 1, { id: "twin", delay: "1h" });
    await add("delayed", 1, { id: "twin", delay: "2h" });
    await tab.go("waiting/delayed");
    await tab.polls(page.getByText("holds 2 waiting messages"));
    await tab.press("Cancel", tab.rows.last());
    await tab.confirm("Cancel the message");
    const { messages } = await call("GET", "api/topics/delayed/waiting");
    assert.deepEqual(
      messages.map((/** @type {{offset: number}} */ one) => one.offset),
      [0],
    );
  });

  await step("a purge leaves the finished jobs that the queue keeps, and later adds", async () => {
    await kontiki("queue create kept --keep 1h");
    await add("kept", 5);
    await work("kept", 2, "accept");
    await tab.go("queues/kept");
    await tab.press("Purge");
    await tab.sees(/This cancels 3 unfinished jobs.*Finished jobs stay/, dialog);
    await picture("purge");
    await add("kept", 1);
    await tab.confirm("Purge", { "Type the name of the queue": "kept" });
    await tab.sees("purged of 3 jobs");
    assert.equal((await call("GET", "api/queues/kept/job?partition=0&offset=0")).outcome, "accepted");
    assert.equal((await countsOf("kept")).ready, 1);
  });

  await step("a shorter time for finished jobs warns first, and needs a unit after for ever", async () => {
    await kontiki("queue alter kept --keep forever");
    await page.reload();
    await tab.press("Change settings");
    await tab.fill({ "Keep finished jobs for": "1" }, dialog);
    await dialog.locator("select:invalid").waitFor();
    await tab.fill({ "Keep finished jobs for: unit": "ms" }, dialog);
    await tab.press("Apply", dialog);
    await tab.sees("Retention can then delete", dialog);
    await picture("rules");
    assert.equal((await countsOf("kept")).keep_ms, null);
    await tab.confirm("Apply");
    assert.equal((await countsOf("kept")).keep_ms, 1);
  });
}

async function ofLostAnswers() {
  await step("a job is added once, although its answer is lost and the dialog is opened again", async () => {
    await kontiki("queue create once -p 3");
    await tab.go("queues/once");
    await loseAnswer(/once\/messages/);
    await tab.press("Add job");
    await tab.fill({ Value: "hello" }, dialog);
    await tab.press("Add", dialog);
    await tab.sees("The request may have arrived.", dialog);
    await picture("lost");
    await tab.press("Close", dialog);
    for (const ready of [1, 2]) {
      await tab.press("Add job");
      await tab.confirm("Add", { Value: "hello" });
      assert.equal((await countsOf("once")).ready, ready);
    }
  });

  await step("so is a message, and the job of a schedule", async () => {
    await kontiki("topic create plain -p 3");
    await tab.go("topics/plain");
    await loseAnswer(/plain\/messages/);
    await tab.press("Send message");
    await tab.fill({ Value: "hello" }, dialog);
    await tab.press("Send", dialog);
    await tab.sees("The request may have arrived.", dialog);
    await tab.confirm("Send");
    assert.equal(await kontiki("consume plain -e"), "hello\n");

    await kontiki("schedule create nightly --queue once --every 30d --value go");
    await tab.go("schedules");
    await loseAnswer(/nightly\/run/);
    await tab.press("Run now");
    await tab.sees("The request may have arrived.");
    await tab.press("Run now");
    await tab.sees("A job of the schedule nightly is added");
    assert.equal((await countsOf("once")).ready, 3);
    await page.unrouteAll();
  });

  await step("a schedule that was deleted meanwhile is not saved", async () => {
    await tab.press("Change");
    await request("DELETE", "api/schedules/nightly", undefined, undefined, brokers[0]);
    await tab.press("Save", dialog);
    await tab.sees("There is no schedule 'nightly'.", dialog);
    assert.equal((await request("GET", "api/schedules/nightly", undefined, undefined, brokers[0])).status, 404);
  });

  await step("a schedule keeps another's change in the fields that the user has not edited", async () => {
    await kontiki("queue create ranked --priorities");
    await kontiki("schedule create monthly --queue ranked --every 30d --value old");
    await tab.go("schedules?queue=ranked");
    await tab.press("Change", tab.rows.filter({ hasText: "monthly" }));
    const others = { value: "new", priority: "high", skip_unfinished: true };
    const body = { queue: "ranked", every: "30d", ...others };
    assert.equal((await request("PUT", "api/schedules/monthly", body, undefined, brokers[0])).status, 200);
    await tab.confirm("Save", { Times: "cron", "Minute, hour, day, month and weekday": "0 3 1 1 *" });
    const answer = await request("GET", "api/schedules/monthly", undefined, undefined, brokers[0]);
    const { cron, value, priority, skip_unfinished } = await answer.json();
    assert.deepEqual({ cron, value, priority, skip_unfinished }, { cron: "0 3 1 1 *", ...others });
  });
}

async function ofLetters() {
  await step("Redrive and Drop of one reason take the count of their row", async () => {
    await kontiki("queue create dying");
    /** @param {number} count @param {string} reason */
    const bury = async (count, reason) => {
      await add("dying", count);
      await work("dying", count, "reject", { reason });
    };
    await bury(120, "status 503");
    await bury(7, "status 404");
    await tab.go("dead-letters/dlq.dying");
    await tab.sees("120 dead letters", region("status 503"));
    await bury(50, "status 503");
    await tab.press("Drop", region("status 503"));
    await tab.sees("This takes 120 dead letters.", dialog);
    await picture("drop");
    await bury(50, "status 503");
    await tab.confirm("Drop");
    await tab.sees("Dropped 120 dead letters.");

    await tab.press("Redrive all");
    await tab.sees("This takes 107 dead letters.", dialog);
    await bury(2, "status 404");
    await tab.confirm("Redrive");
    const { ready, dead } = await countsOf("dying");
    assert.deepEqual({ ready, dead }, { ready: 107, dead: 2 });
  });

  await step("a queue gives up its dead letters only after a warning", async () => {
    await tab.go("queues/dying");
    await tab.press("Change settings");
    await tab.fill({ "Dead letters go to": "" }, dialog);
    await tab.press("Apply", dialog);
    await tab.sees(/leaves no dead letter\. The topic dlq.dying keeps 2 dead letters, which the queue no/, dialog);
    assert.equal((await countsOf("dying")).dead_letters, "dlq.dying");
    await tab.confirm("Apply");
    await tab.sees("none: failed jobs are dropped");
  });
}

async function ofGroups() {
  const billing = { group: "orders.billing" };
  /** @param {number} count */
  const publish = (count) =>
    produce(
      "orders",
      Array.from({ length: count }, (_, index) => ({ partition: index % 3, value: "placed" })),
    );
  await kontiki("topic create orders -p 3");
  await publish(300);

  await step("a rewind counts the partitions without an offset, and skips no later message", async () => {
    await kontiki("group reset-offsets report -t orders:0 --to-offset 10");
    await tab.go("consumers/group?name=report");
    await tab.press("Rewind");
    await tab.fill({ To: "end" }, dialog);
    await tab.press("Preview", dialog);
    await tab.sees("reads 0 messages again, and skips 290.", dialog);
    await publish(30);
    await tab.confirm("Rewind");
    await tab.polls(tab.figure("Messages behind", "30"));
  });

  await step("the redrive of a subscription names the consumer group first", async () => {
    await call("PUT", "api/topics/orders/subscriptions/billing", {});
    await work("orders", 2, "reject", billing);
    await tab.go("dead-letters/dlq.orders.billing");
    await tab.press("Redrive all");
    await tab.sees(/get each redriven event a second time: report/, dialog);
    await picture("redrive");
  });

  await step("the rewind of a working subscription says so, and repeats no more than it has shown", async () => {
    await work("orders", 8, "accept", billing);
    await work("orders", 1, undefined, billing);
    await tab.go("consumers/group?name=orders.billing");
    await tab.press("Rewind");
    await tab.fill({ To: "beginning" }, dialog);
    await tab.press("Preview", dialog);
    await tab.sees("Its workers are running", dialog);
    await tab.sees("reads 10 messages again, and skips 0.", dialog);
    await picture("rewind");
    await work("orders", 5, "accept", billing);
    await tab.press("Rewind", dialog);
    await tab.sees("it would now read 15 messages again", dialog);
    await tab.press("Preview", dialog);
    await tab.confirm("Rewind");
    await tab.polls(tab.figure("Messages behind", "330"));
  });

  await step("a retention of for ever gets no unit by itself", async () => {
    await kontiki("topic alter orders --set retention.ms=-1");
    await tab.go("topics/orders/settings");
    const row = tab.rows.filter({ has: page.getByText("retention.ms", { exact: true }) });
    await tab.polls(row.getByText("no limit"));
    await tab.press("Change", row);
    await tab.fill({ Value: "30" }, dialog);
    await dialog.locator("select:invalid").waitFor();
    await picture("unit");
    await tab.fill({ Unit: "d" }, dialog);
    await tab.press("Preview", dialog);
    await tab.sees("from no limit to 30 d.", dialog);
    await tab.confirm("Apply");
  });

  await step("the deletion of a topic names its messages, its groups and its unfinished work first", async () => {
    await tab.press("Delete topic");
    await tab.sees("It has 330 messages now.", dialog);
    await tab.sees(/These groups lose .*: orders.billing, report\./, dialog);
    await tab.sees("unfinished messages of the group 'orders.billing': 330", dialog);
    await picture("delete-topic");
    await dialog.getByRole("checkbox").check();
    await tab.confirm("Delete", { "Type the name of the topic": "orders" });
    assert.doesNotMatch(await kontiki("topic list"), /^orders /m);
  });

  await step("the preview of compaction says that messages need a key", async () => {
    await tab.go("topics/plain/settings");
    await tab.press("Change", tab.rows.filter({ has: page.getByText("cleanup.policy", { exact: true }) }));
    await tab.fill({ Value: "compact" }, dialog);
    await tab.press("Preview", dialog);
    await tab.sees("From then on, the topic refuses messages without a key.", dialog);
    await tab.press("Close", dialog);
  });
}

async function ofAccess() {
  await step("a rule for shop.read* denies the groups that begin so, and a user is not added twice", async () => {
    await kontiki("group reset-offsets shop.readers -t plain --to-earliest");
    await kontiki("acl allow eve all --group * --topic *");
    await tab.go("access");
    await tab.press("Add user");
    await tab.confirm("Save", { Name: "eve", Password: "apple" });
    await tab.press("Add user");
    await tab.fill({ Name: "eve", Password: "pear" }, dialog);
    await tab.press("Save", dialog);
    await tab.sees("The user exists already.", dialog);
    await tab.go("access/rules");
    await tab.press("Add rule");
    await tab.confirm("Add", {
      User: "eve",
      Effect: "deny",
      Operation: "delete",
      Resource: "group",
      Name: "shop.read*",
    });
    await tab.polls(tab.rows.filter({ hasText: "group that begins with shop.read" }));
    for (const { url } of brokers.slice(1)) {
      const headers = { Authorization: `Basic ${btoa("admin:secret")}` };
      const hasRule = async () => (await (await fetch(`${url}api/rules`, { headers })).text()).includes("shop.read");
      for (const end = Date.now() + WAIT_MS; !(await hasRule());) assert.ok(Date.now() < end);
    }
    assert.equal((await request("DELETE", "api/group?name=shop.readers", undefined, "eve:apple")).status, 403);
  });
}

try {
  await page.clock.install();
  await tab.go("");
  await tab.fill({ User: "admin", Password: "secret" });
  await tab.press("Log in");
  await page.getByRole("button", { name: "Log out" }).waitFor();
  for (const part of [ofJobs, ofLostAnswers, ofLetters, ofGroups, ofAccess]) await part();
} finally {
  await browser.close();
}
