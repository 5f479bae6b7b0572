// A person's tasks on the page of a queue. Each task uses the queues of those before it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch, produce } from "./_browser.js";

const MARKUP = '<img src=x onerror="alert(1)"></td><script>alert(2)</script>';
const HOUR_MS = 3_600_000;

const browser = await launch();

/** @param {string} user @param {string} password */
async function logIn(user, password) {
  const tab = await Tab.open(browser, brokers[0].url);
  await tab.page.clock.install();
  await tab.go("");
  await tab.fill({ User: user, Password: password });
  await tab.press("Log in");
  await tab.sees("Brokers up");
  return tab;
}

/** @param {string} id @param {object} more @param {number} delayMs */
const job = (id, more = {}, delayMs = 0) => ({
  value: `value of ${id}`,
  headers: [
    { name: "x-opt-delivery-id", value: id },
    ...(delayMs > 0 ? [{ name: "x-opt-delivery-delay", value: String(delayMs) }] : []),
  ],
  ...more,
});

/** A worker's request. @param {string} queue @param {string} verb @param {object} [body] */
async function work(queue, verb, body) {
  const headers = { "Content-Type": "application/json", Authorization: `Basic ${btoa("admin:secret")}` };
  const url = `${brokers[0].url}queues/${queue}/${queue}/${verb}`;
  const answer = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  assert.equal(answer.status, 200);
  return answer.json();
}

/**
 * Takes one job, and gives this verdict.
 * @param {string} queue @param {string | null} verdict @param {string} [reason]
 */
async function take(queue, verdict, reason) {
  const { messages } = await work(queue, "take?max=1&wait=20s");
  assert.equal(messages.length, 1);
  if (verdict) await work(queue, verdict, { receipts: [messages[0].receipt], reason });
}

const described = async (/** @type {string} */ queue) => JSON.parse(await kontiki(`queue describe ${queue} --json`));
const shown = async (/** @type {string} */ queue, /** @type {string} */ id) =>
  JSON.parse(await kontiki(`queue job show ${queue} ${id} --json`));
const rowsOf = (/** @type {Tab} */ tab) =>
  tab.page.getByRole("region", { name: "Jobs", exact: true }).locator("tbody tr");
const rowOf = (/** @type {Tab} */ tab, /** @type {string} */ id) =>
  rowsOf(tab).filter({ has: tab.page.getByRole("link", { name: id, exact: true }) });
const toolsOf = (/** @type {Tab} */ tab) =>
  tab.page.getByRole("region", { name: "Jobs", exact: true }).locator("header");
const tick = (/** @type {Tab} */ tab, /** @type {string} */ id) => rowOf(tab, id).getByRole("checkbox").check();

/** @param {Tab} tab @param {string} state @param {number} jobs */
async function openState(tab, state, jobs) {
  await tab.polls(tab.count(state, String(jobs)));
  await tab.count(state, String(jobs)).click();
}

const admin = await logIn("admin", "secret");
const task = (/** @type {string} */ promise, /** @type {(tab: Tab) => Promise<void>} */ steps) =>
  test(promise, async () => {
    // A page stays until the next one is ready, and the pages of two queues have the same buttons.
    await admin.go("connect");
    await admin.sees("bootstrap.servers");
    await admin.check(steps);
  });

try {
  await task("lists the jobs of each state, with their reasons, errors and figures", async (tab) => {
    await kontiki("queue create mail --ordered --backoff 2h --lock 1h --keep 1d");
    await produce("mail", [
      job("done"),
      job("failing", { key: "ada" }),
      job("poison", { value: MARKUP }),
      job("running"),
      job("behind", { key: "ada" }),
      job("later", {}, 5 * HOUR_MS),
      job(MARKUP, { key: MARKUP, value: `${MARKUP}${"x".repeat(3000)}the end` }),
    ]);
    await take("mail", "accept");
    await take("mail", "release", `timeout ${MARKUP}`);
    await take("mail", "reject", "no such mailbox");
    await take("mail", null);

    await tab.go("queues/mail");
    await tab.polls(tab.figure("Succeeded", "1"));
    await tab.polls(tab.figure("Failed", "2"));
    await tab.polls(
      tab.page.getByRole("region", { name: "Keys with most jobs" }).locator("tr", { hasText: /ada\s*2/ }),
    );
    await tab.polls(tab.page.getByRole("region", { name: "Workers" }).getByRole("cell", { name: "1", exact: true }));
    await openState(tab, "Locked", 1);
    await tab.sees(/lock ends in [\d.]+ (min|h)/, rowOf(tab, "running"));
    await openState(tab, "Waiting", 3);
    await tab.sees(/back-off for [\d.]+ h until /, rowOf(tab, "failing"));
    await tab.sees(`timeout ${MARKUP}`, rowOf(tab, "failing"));
    await tab.sees("1 of 5", rowOf(tab, "failing"));
    await tab.sees(/delay for [\d.]+ h until /, rowOf(tab, "later"));
    await tab.sees("its key", rowOf(tab, "behind"));
    await openState(tab, "Dead", 1);
    await tab.polls(rowOf(tab, "poison").getByText("no such mailbox"));
    await tab.page.reload();
    await tab.follow("poison");
    await tab.sees("no such mailbox", tab.page.getByRole("region", { name: "Last error" }));
    await tab.follow("mail");
    await openState(tab, "Finished", 1);
    await tab.sees("succeeded", rowOf(tab, "done"));
    await openState(tab, "Ready", 1);
    await rowOf(tab, MARKUP).getByRole("link").click();
    await tab.sees("xthe end");
    assert.equal(await tab.page.locator(":is(main, dialog) :is(img, script)").count(), 0);
    await tab.follow("mail");
  });

  await task("fits a phone in each state", async (tab) => {
    await tab.page.setViewportSize({ width: 360, height: 740 });
    for (const state of ["ready", "locked", "waiting", "dead", "finished"]) {
      await tab.go(`queues/mail?state=${state}`);
      await tab.page.locator(`.counts [aria-current][href$=${state}]`).waitFor();
      await rowsOf(tab).first().waitFor();
      assert.equal(await tab.page.evaluate(() => document.documentElement.scrollWidth), 360, state);
    }
    await tab.page.setViewportSize({ width: 1280, height: 800 });
  });

  await test("shows a user only the jobs and buttons that the rules allow", async () => {
    await kontiki("user add bob", { input: "builder\n" });
    await kontiki("acl allow bob describe --topic * --group * --cluster");
    const bob = await logIn("bob", "builder");
    await bob.check(async (tab) => {
      const buttonsIn = async (/** @type {string} */ state, /** @type {string | RegExp} */ text) => {
        await tab.go(`queues/mail?state=${state}`);
        await tab.page.reload();
        await tab.sees(text, tab.page.getByRole("region", { name: "Jobs", exact: true }));
        return [...new Set(await tab.page.locator("main button:not([aria-pressed])").allInnerTexts())].sort();
      };
      assert.deepEqual(await buttonsIn("waiting", "kontiki acl allow"), []);
      assert.doesNotMatch(await tab.page.locator("main").innerText(), /value of|timeout|ada/);
      await tab.sees("One key holds up 1 job.");
      await kontiki("acl allow bob read --topic mail");
      assert.deepEqual(await buttonsIn("waiting", "value of later"), []);
      assert.equal(await tab.page.getByRole("checkbox").count(), 0);
      assert.deepEqual(await buttonsIn("dead", "kontiki acl allow"), []);
      await kontiki("acl allow bob write --topic mail");
      assert.deepEqual(await buttonsIn("waiting", "value of later"), ["Add job", "Run now"]);
      await kontiki("acl allow bob read --topic dlq.mail");
      assert.deepEqual(await buttonsIn("dead", "no such mailbox"), ["Add job"]);
    });
    await bob.close();
  });

  await task("finds a job by its id, and runs it now", async (tab) => {
    await tab.go("queues/mail");
    const search = tab.page.getByRole("searchbox");
    await search.fill("nobody");
    await search.press("Enter");
    await tab.sees("The queue has no such jobs.");
    await search.fill("0:0");
    await search.press("Enter");
    await tab.sees("value of done");
    await tab.follow("mail");
    await search.fill("later");
    await search.press("Enter");
    await tab.sees("Job later");
    await tab.press("Run now");
    await tab.sees("1 job is due now.");
    assert.equal((await shown("mail", "later")).state, "ready");
  });

  await task("turns pages, and runs and cancels just the selected jobs", async (tab) => {
    await kontiki("queue create many");
    await produce(
      "many",
      Array.from({ length: 45 }, (_, number) => job(`j${number}`, {}, HOUR_MS)),
    );
    await tab.go("queues/many");
    await openState(tab, "Waiting", 45);
    await rowOf(tab, "j19").waitFor();
    await tab.press("Next");
    await rowOf(tab, "j20").waitFor();
    await tab.press("Next");
    await rowOf(tab, "j44").waitFor();
    assert.equal(await rowsOf(tab).count(), 5);
    await tab.page.getByLabel("Select all jobs of this page").check();
    await rowOf(tab, "j42").getByRole("checkbox").uncheck();
    await tab.press("Run now", toolsOf(tab));
    await tab.sees("4 jobs are due now.");
    await tab.polls(tab.count("Ready", "4"));
    assert.equal(await tab.page.getByRole("checkbox", { checked: true }).count(), 0);

    await tab.press("First");
    await tick(tab, "j1");
    await tick(tab, "j3");
    await kontiki("queue job cancel many j0"); // the rows would move up
    await tab.polls(tab.count("Waiting", "40"));
    await tab.press("Cancel", toolsOf(tab));
    await tab.confirm("Cancel the jobs");
    await tab.sees("2 jobs are cancelled.");
    const states = await Promise.all(
      ["j1", "j2", "j3", "j4", "j42"].map(async (id) => (await shown("many", id)).state),
    );
    assert.deepEqual(states, ["finished", "waiting", "finished", "waiting", "waiting"]);
  });

  await task("redrives and drops single dead jobs", async (tab) => {
    await kontiki("queue create bills");
    await produce(
      "bills",
      ["a", "b", "c", "d"].map((id) => job(id)),
    );
    await kontiki("queue work bills -e --exec", { words: ["echo declined >&2; exit 65"] });
    await tab.go("queues/bills?state=dead");
    await tab.polls(rowOf(tab, "d").getByRole("checkbox"));
    await tab.press("Drop", rowOf(tab, "b"));
    await tab.confirm("Drop");
    await tab.polls(tab.count("Dead", "3"));
    await tick(tab, "a");
    await tick(tab, "d");
    await tab.press("Redrive", toolsOf(tab));
    await tab.confirm("Redrive");
    await tab.sees("Sent back 2 dead letters.");
    await tab.polls(tab.count("Dead", "1"));
    assert.equal(await kontiki("queue work bills -e --exec cat"), "value of a\nvalue of d\n");
  });

  await task("changes only the rules that the user has changed", async (tab) => {
    await tab.go("queues/bills");
    await tab.press("Change settings");
    await kontiki("queue alter bills --tries 9");
    await tab.fill({ "First wait between tries": "1", "First wait between tries: unit": "h" }, tab.dialog);
    await tab.press("Apply");
    await tab.sees("The first wait between tries is longer than the longest.", tab.dialog);
    await tab.fill({ "First wait between tries: unit": "min", "Lock of a job": "99999" }, tab.dialog);
    await tab.press("Apply");
    await tab.sees('"Lock of a job" must be from 0 ms to 12 h.', tab.dialog);
    await tab.dialog.getByLabel("Keys take turns").check();
    await tab.confirm("Apply", {
      "Rate of the queue": "30",
      "Rate of the queue: unit": "per minute",
      "Jobs of each key at once": "1",
      "Drop a repeated id within": "90",
      "Drop a repeated id within: unit": "s",
      "Lock of a job": "3600",
    });
    await tab.sees("30 jobs per minute", tab.page.getByRole("region", { name: "Settings" }));
    const { tries, backoff_ms, rate, key_concurrency, fair, unique_ms, keep_ms } = await described("bills");
    assert.deepEqual(
      [tries, backoff_ms, rate, key_concurrency, fair, unique_ms, keep_ms],
      [9, 60_000, "30/m", 1, true, 90_000, 60_000],
    );
    await tab.press("Change settings");
    await tab.confirm("Apply", { "Rate of the queue": "" });
    assert.equal((await described("bills")).rate, null);
  });

  await task("releases the job of a dead worker, and keeps an unusual period of a rate", async (tab) => {
    await kontiki("queue create stuck --lock 1h --rate 500/7s");
    await produce("stuck", [job("held")]);
    await take("stuck", null);
    await tab.go("queues/stuck?state=locked");
    await tab.sees("500 jobs per 7 seconds", tab.page.getByRole("region", { name: "Settings" }));
    await tick(tab, "held");
    await tab.press("Unlock", toolsOf(tab));
    await tab.confirm("Unlock the job");
    assert.equal((await shown("stuck", "held")).state, "ready");
    await tab.press("Change settings");
    await tab.confirm("Apply", { "Rate of each key": "1000", "Rate of each key: unit": "per day" });
    const { rate, key_rate } = await described("stuck");
    assert.deepEqual([rate, key_rate], ["500/7s", "1000/d"]);
  });

  await task("adds jobs, and tells of a repeat and of a key's limit", async (tab) => {
    await tab.go("queues/bills?state=waiting");
    for (const Id of ["first", "second"]) {
      await tab.press("Add job");
      await tab.confirm("Add", { Value: "hello", Id, Key: "ada" });
    }
    await tab.press("Add job");
    await tab.fill({ Id: "first" }, tab.dialog);
    await tab.press("Add", tab.dialog);
    await tab.sees("its id came before", tab.dialog);
    await tab.confirm("Add", { Id: "third", Delay: "2", "Delay: unit": "h" });
    await take("bills", null);
    await tab.polls(rowOf(tab, "second").getByText("its key's limit").locator("visible=true"));
    await tab.sees(/delay for [\d.]+ h until /, rowOf(tab, "third"));
  });

  await task("is reached from the overview, whose advice can be followed", async (tab) => {
    await kontiki("queue create old");
    await produce("old", [
      { value: "forgotten", timestamp_ms: Date.now() - 5 * HOUR_MS },
      { value: "too", timestamp_ms: Date.now() - 5 * HOUR_MS },
    ]);
    await kontiki("queue work old -n 1 --exec cat");
    await tab.go("");
    await tab.polls(tab.page.getByText("The queue many has no workers. It has 4 ready jobs"));
    await tab.polls(tab.page.getByText(/The queue old has (no workers|old ready jobs)/));
    assert.doesNotMatch(await tab.page.locator("main").innerText(), /delete the group|is healthy/);
    await tab.page.locator(".notice", { hasText: "The queue bills has 1 dead letter." }).getByRole("link").click();
    await rowOf(tab, "c").waitFor();
    await tab.press("Redrive all");
    await tab.confirm("Redrive");
    await tab.polls(tab.count("Dead", "0"));

    await tab.go("topics");
    await tab.rows.filter({ hasText: "dlq.mail" }).getByRole("link", { name: "dead letters of mail" }).click();
    await rowOf(tab, "poison").waitFor();
    await tab.go("consumers");
    await tab.rows.filter({ hasText: "old" }).getByRole("link", { name: "queue", exact: true }).waitFor();
    await tab.go("consumers/group?name=old");
    await tab.sees("This group belongs to the queue old");
    assert.equal(await tab.page.getByRole("button", { name: "Delete group" }).count(), 0);
  });

  await task("tells what holds old ready jobs back", async (tab) => {
    await kontiki("queue create slow --concurrency 1 --lock 1h");
    await produce("slow", [job("a"), job("b")]);
    await take("slow", null);
    await tab.go("queues/slow");
    await tab.polls(tab.page.getByText("The limit of 1 job at once holds ready jobs back."));

    // The broker counts the age from the job's arrival, so the test adds an hour to the real answer.
    await tab.page.route(/api\/queues\?/, async (route) => {
      /** @type {import("#api").Queues} */
      const { total, queues } = await (await route.fetch()).json();
      const aged = queues.filter(({ name }) => name === "slow").map((one) => ({ ...one, oldest_ready_ms: HOUR_MS }));
      await route.fulfill({ json: { total, queues: aged } });
    });
    await tab.go("");
    await tab.polls(
      tab.page.getByText(/slow has old ready jobs.*oldest for 1 h. Its concurrency limit holds them back/),
    );
    await kontiki("queue alter slow --concurrency unlimited");
    await tab.polls(tab.page.getByText(/slow has old ready jobs.*Start more workers/));
    await kontiki("queue pause slow");
    await tab.polls(tab.page.getByText(/slow is paused.*Resume it/));
    await tab.page.unrouteAll({ behavior: "wait" });
  });

  await task("deletes a queue with jobs only if the user says so", async (tab) => {
    await tab.go("queues/many");
    await tab.press("Delete queue");
    await tab.fill({ "Type the name of the queue": "many" }, tab.dialog);
    await tab.press("Delete", tab.dialog);
    await tab.sees(/is not empty.*tick "Also delete/, tab.dialog);
    await tab.dialog.getByRole("checkbox").check();
    await tab.confirm("Delete");
    await tab.page.getByRole("heading", { name: "Queues" }).waitFor();
    assert.doesNotMatch(await kontiki("topic list"), /many/);
  });
} finally {
  await browser.close();
}
