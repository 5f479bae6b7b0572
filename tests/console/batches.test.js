// A person turns batches on, watches one, repairs it, and decides about waiting followers.
//
// SCREENSHOTS=folder saves pictures: light, dark and at a phone's width.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch } from "./_browser.js";

const NAME = "<b>März</b>/1 +&state=dead#%41?";
const LONGEST_NAME = "w".repeat(256);

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url);
const { page } = tab;
await page.clock.install();
const region = (/** @type {string} */ name) => page.getByRole("region", { name, exact: true });
const batches = region("Batches").getByRole("listitem");
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));

/** @param {string} path @param {object} [body] */
async function post(path, body) {
  const answer = await fetch(`${brokers[0].url}queues/docs/${path}`, { method: "POST", body: JSON.stringify(body) });
  const text = await answer.text();
  assert.equal(answer.status, 200, text);
  return JSON.parse(text);
}

/** @param {{id: string, [field: string]: string | boolean}[]} added */
const add = (...added) => post("add", { jobs: added.map((job) => ({ value: "{}", ...job })) });

/** Ends the next ready job. @param {"accept" | "reject"} verb */
async function finish(verb) {
  const [{ receipt }] = (await post("docs/take?max=1&wait=20s")).messages;
  await post(`docs/${verb}`, { receipts: [receipt] });
}

/** Waits until the list has exactly these jobs. @param {string[]} ids */
async function lists(...ids) {
  let table = region("Jobs").locator(`tbody:has(tr:nth-child(${ids.length}):last-child)`);
  for (const name of ids) table = table.filter({ has: page.getByRole("link", { name, exact: true }) });
  await tab.polls(table);
}

/** @param {string} name */
async function find(name) {
  await page.getByLabel("Find a batch by its whole name").fill(name);
  await page.keyboard.press("Enter");
}

/** @param {string} id */
async function openJob(id) {
  await tab.go(`queues/docs/job?id=${id}`);
  await tab.sees(`Job ${id}`);
}

/** The page fits a phone and a desktop. @param {string} name */
async function picture(name) {
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.waitForFunction((most) => document.documentElement.scrollWidth <= most, width);
    const folder = process.env.SCREENSHOTS;
    if (!folder) continue;
    await page.emulateMedia({ colorScheme: width === 360 ? "dark" : "light" });
    await page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
  }
}

async function turnOn() {
  await kontiki("queue create docs --lock 1h --keep 1h --no-batches");
  await tab.go("queues/docs");
  await tab.press("Add job");
  assert.equal(await tab.dialog.getByLabel("Batch").count(), 0);
  await tab.press("Close");
  assert.equal(await page.locator(".counts a", { hasText: "Batches" }).count(), 0);
  await tab.follow("off");
  await tab.sees("Batches are off");
  await tab.press("Change settings");
  await tab.dialog.getByLabel("Jobs may join batches").check();
  await tab.confirm("Apply");
  await tab.polls(page.getByText("kontiki produce docs --after parts"));
  await tab.count("Batches", "0").waitFor();
  await picture("batches-empty");
}

async function addByForm() {
  await tab.press("Add job");
  await tab.fill({ Id: "part-1", Batch: NAME, When: "ended" }, tab.dialog);
  await tab.press("Add", tab.dialog);
  await tab.sees('"When" needs "After the batch"', tab.dialog);
  await picture("batches-add");
  await tab.confirm("Add", { When: "" });
  await tab.press("Add job");
  await tab.confirm("Add", { Id: "undo", "After the batch": NAME, When: "failed" });
  await tab.polls(batches.filter({ hasText: NAME }).getByText("1 unfinished"));
}

async function watchBar() {
  await add(...[2, 3, 4].map((part) => ({ id: `part-${part}`, batch: NAME })));
  await add({ id: "delete", after: NAME, batch: "last" }, { id: "later", delay: "1h" });
  for (const verb of /** @type {const} */ (["accept", "accept", "reject"])) await finish(verb);
  const row = batches.filter({ hasText: NAME });
  await tab.polls(row.filter({ hasText: /2 accepted.*1 failed.*1 unfinished/ }));
  const parts = await row.getByRole("img", { name: "3 of 4 members ended" }).locator("line").all();
  assert.deepEqual(await Promise.all(parts.map((part) => part.getAttribute("x2"))), ["50%", "75%", "100%"]);
  await tab.polls(tab.count("Waiting", "1 delayed, 2 followers"));
  await picture("batches");
}

async function followLinks() {
  await find(NAME);
  await batches.nth(1).waitFor({ state: "detached" });
  await page.reload();
  for (const [link, ...ids] of [
    ["4 members", "part-1", "part-2", "part-3", "part-4"],
    ["1 unfinished", "part-4"],
    ["Dead members", "part-3"],
    ["Followers", "undo", "delete"],
  ]) {
    await tab.follow(link);
    await lists(...ids);
    if (link === "Followers") {
      await tab.sees("waiting for a batch", region("Jobs"));
      await picture("batches-followers");
    }
    await tab.follow(NAME);
    await batches.getByText(NAME).waitFor();
    assert.equal(await batches.count(), 1);
  }
}

async function readFollower() {
  await openJob("delete");
  const details = await region("Details").innerText();
  assert.match(details, /Waits for\s+a batch until its members have ended/);
  assert.match(details, /Batch\s+last\s+0 accepted\s+0 failed\s+1 unfinished/);
  assert.ok(details.includes(`After the batch\n${NAME}\n2 accepted`), details);
  assert.match(details, /When\s+accepted: it runs if all members are accepted/);
  assert.equal(await page.locator("time.until").count(), 0);
  await picture("batches-job");
}

async function runOthers() {
  await tab.go("queues/docs?state=waiting&why=delay");
  await tab.press("Run all of these now");
  await tab.confirm("Run 1 job");
  await tab.fill({ "Waits for": "" });
  await lists("undo", "delete");
}

async function repair() {
  await finish("accept");
  await openJob("delete");
  await tab.polls(region("Last error").getByText("a member of its batch has failed"));
  // The jobs "later" and "undo" are ready now.
  await finish("accept");
  await finish("accept");
  await add({ id: "other" });
  await finish("reject");
  await tab.go("queues/docs?state=dead");
  await lists("part-3", "delete", "other");
  await tab.go(`queues/docs?state=dead&batch=${encodeURIComponent(NAME)}`);
  await tab.press("Redrive all of these");
  await tab.sees(NAME, tab.dialog);
  await tab.confirm("Redrive");
  // The later step "delete" returns with its member.
  await tab.sees(/Sent back 2 dead letters\./);
  await finish("accept");
  await finish("accept");
  await tab.count("Batches", "2").click();
  await tab.polls(batches.filter({ hasText: /4 accepted.*0 failed.*0 unfinished/ }));
}

async function runFollowers() {
  await add({ id: "slow", batch: "open", delay: "1h" }, ...["a", "b", "c"].map((id) => ({ id, after: "open" })));
  await openJob("a");
  await tab.press("Run now");
  await tab.sees("skips the wait for its batch", tab.dialog);
  await tab.confirm("Run without waiting");
  await tab.go("queues/docs?state=waiting");
  await lists("slow", "b", "c");
  await page.getByLabel("Select all jobs of this page").check();
  await tab.press("Run now", region("Jobs").locator("header"));
  await tab.sees("The selection has 2 followers.", tab.dialog);
  await tab.press("Close");
  await tab.fill({ "Waits for": "batch" });
  await tab.press("Run all of these now");
  await tab.sees("skips the wait for its batch", tab.dialog);
  await tab.confirm("Run 2 jobs");
  await tab.count("Ready", "3").click();
  await lists("a", "b", "c");
}

async function turnPages() {
  await add(...Array.from({ length: 100 }, (_, number) => ({ id: `job-${number}`, batch: `import-${number}` })));
  await add({ id: "alone", after: LONGEST_NAME, may_be_empty: true });
  await openJob("alone");
  await tab.sees("It has followers, and no members. So its followers do not wait.");
  await tab.go("queues/docs");
  await tab.polls(tab.count("Batches", "100+"));
  await tab.count("Batches", "100+").click();
  await tab.sees("It has followers, and no members.", batches.first());
  await tab.sees("import-99", batches.nth(1));
  assert.equal(await batches.count(), 20);
  await picture("batches-many");
  await tab.press("Next", region("Batches"));
  await tab.sees("import-80", batches.first());
  await tab.press("Previous", region("Batches"));
  await tab.sees(LONGEST_NAME, batches.first());
  await page.keyboard.press("/");
  await page.keyboard.type("import\n");
  await tab.sees("No batch is called import.");
  await find(`${LONGEST_NAME}w`);
  await tab.sees("256 bytes", region("Batches"));
}

async function lackCounts() {
  const message = "The queue has no leader.";
  await page.route(/\/batches\?/, (route) => route.fulfill({ status: 503, json: { message } }));
  await tab.press("Show all batches");
  await tab.sees(message, region("Batches"));
  await tab.count("Batches", "–").waitFor();
}

try {
  await step("says how to begin, with and without the setting", turnOn);
  await step("adds a member and a follower, and explains a refusal", addByForm);
  await step("draws a bar with numbers, and does not count followers as delayed", watchBar);
  await step("links a batch and its jobs, whatever its name", followLinks);
  await step("shows what a follower waits for, without a time", readFollower);
  await step("leaves followers waiting when it runs all delayed jobs", runOthers);
  await step("redrives only the dead members of one batch", repair);
  await step("warns before it runs followers", runFollowers);
  await step("lists the newest batches first, in pages, and finds one by its name", turnPages);
  await step("shows no number when the broker cannot count the batches", lackCounts);
} finally {
  await browser.close();
}
