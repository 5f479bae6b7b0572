// A payment service fails, and each error has its own ids. Each step uses the state of those before it.
// SCREENSHOTS=FOLDER saves pictures.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch, produce } from "./_browser.js";

const LAPTOP = { width: 1366, height: 900 };
const PHONE = { width: 375, height: 1700 };
const OUTAGE = "HTTPError: status 503 from http://*/invoices/*/pay (request *) at *";
const BOUNCE = "SMTPError: <b>mailbox</b> * is unknown";

const idOf = (/** @type {number} */ number) => createHash("md5").update(String(number)).digest("hex");

/** @param {string} verb @param {object} [body] */
async function work(verb, body) {
  const headers = { "Content-Type": "application/json" };
  const url = `${brokers[0].url}queues/billing/billing/${verb}`;
  const answer = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  assert.equal(answer.status, 200);
  return answer.json();
}

/**
 * Adds jobs, and ends one try of each.
 * @param {string} name @param {number} length @param {string} verb @param {(number: number) => string} [errorOf]
 */
async function play(name, length, verb, errorOf) {
  await produce(
    "billing",
    Array.from({ length }, (_, number) => ({
      key: `customer-${idOf(number % 7)}`,
      value: JSON.stringify({ name, data: { invoice: 5000 + number, cents: 1999, customer: "Müller & Söhne" } }),
      headers: [{ name: "x-opt-delivery-id", value: `${idOf(number)}-${name}` }],
    })),
  );
  for (let number = 0; number < length;) {
    /** @type {{messages: {receipt: string}[]}} */
    const { messages } = await work("take?max=20&wait=20s&worker=web-1:4711");
    assert.notEqual(messages.length, 0);
    const errors = messages.map((_, index) => errorOf?.(number + index));
    await Promise.all(messages.map(({ receipt }, index) => work(verb, { receipts: [receipt], reason: errors[index] })));
    number += messages.length;
  }
}

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url, { viewport: LAPTOP });
const region = (/** @type {string} */ name) => tab.page.getByRole("region", { name, exact: true });
const rowsOf = (/** @type {string} */ name) => region(name).locator("tbody tr");
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));

/** Nothing may need sideways scrolling, and the first job's data must be whole. @param {string} name */
async function checkLayout(name) {
  for (const size of [PHONE, LAPTOP]) {
    await tab.page.setViewportSize(size);
    if (process.env.SCREENSHOTS) {
      await tab.page.screenshot({ path: `${process.env.SCREENSHOTS}/outage-${name}-${size.width}.png` });
    }
    const fits = await tab.page.evaluate(() => {
      const data = document.querySelector(".jobs .wrapped");
      const boxes = [...document.querySelectorAll("html, .jobs .scroll")];
      return (
        boxes.every((box) => box.scrollWidth <= box.clientWidth) && (!data || data.scrollHeight <= data.clientHeight)
      );
    });
    assert.ok(fits, `${name} fits into ${size.width} pixels`);
  }
}

/** @param {Record<string, string>} values */
async function filterBy(values) {
  await tab.fill(values);
  await tab.page.keyboard.press("Enter");
}

try {
  await step("the first page shows the outage", async () => {
    await kontiki("queue create billing --backoff 2h --lock 1h");
    await play("charge-card", 100, "accept");
    await tab.go("");
    await tab.sees("100 succeeded · 0 failed");
    await tab.sees("The cluster is healthy.");
    await play("export", 60, "reject", (n) => `no column ${"xyzuvwqr"[n % 8]}${"ghijklmn"[n >> 3]}`);
    await play("send-receipt", 80, "reject", (n) => BOUNCE.replace("*", `user${n}@example.org`));
    await play(
      "charge-card",
      400,
      "release",
      (n) =>
        `HTTPError: status 503 from http://10.0.3.${n % 9}:8080/invoices/${5000 + n}/pay ` +
        `(request ${idOf(n)}) at ${new Date(1_900_000_000_000 + 731 * n).toISOString()}`,
    );
    await play("render-invoice", 5, "release", () => "KeyError: 'tax_number'");
    await tab.sees("100 succeeded · 545 failed");
    await tab.sees("The queue billing is failing.");
    assert.doesNotMatch(await tab.page.locator("main").innerText(), /is healthy/);
    await checkLayout("overview");
  });

  await step("Consumers knows a worker of the libraries", async () => {
    await work("take?worker=web-1:4711");
    await tab.go("consumers");
    await tab.sees("1 worker");
    await checkLayout("consumers");
    await tab.go("consumers/group?name=billing");
    await tab.sees("web-1:4711", region("Workers"));
  });

  await step("one row stands for all errors of the outage, and runs their jobs", async () => {
    await tab.go("");
    await tab.page.locator(".notice").getByRole("link", { name: "billing" }).first().click();
    await tab.sees(OUTAGE, rowsOf("Errors").first());
    assert.equal(await rowsOf("Errors").count(), 2);
    await tab.sees(/^\{"invoice":5000,"cents":1999,"customer":"Müller & Söhne"\}$/, rowsOf("Jobs").first());
    await checkLayout("retries");
    await filterBy({ "Only the name": "render-invoice" });
    await tab.sees("KeyError", rowsOf("Jobs").first());
    await tab.page.reload();
    await tab.press("Cancel all of these");
    await tab.confirm("Cancel 5 jobs");
    await tab.press("Run now", rowsOf("Errors").first());
    await tab.confirm("Run 400 jobs");
    await tab.count("Ready", "400").waitFor();
  });

  await step("the most frequent dead letters come first, and a filter chooses others", async () => {
    await tab.count("Dead", "140").click();
    await tab.sees(BOUNCE, rowsOf("Reasons").first());
    await checkLayout("dead");
    await tab.press("Redrive", rowsOf("Reasons").first());
    await tab.confirm("Redrive");
    await tab.sees("Sent back 80 dead letters.");
    await filterBy({ "Error contains": "column y" });
    await tab.sees("no column y", rowsOf("Jobs").first());
    await tab.press("Drop all of these");
    await tab.confirm("Drop");
    await tab.count("Dead", "52").waitFor();
  });

  await step("adds a job with a name", async () => {
    await tab.press("Add job");
    await tab.fill({ Name: 'say "hi"', Value: '1, "name": "other"' }, tab.dialog);
    await tab.press("Add", tab.dialog);
    await tab.sees("must be JSON", tab.dialog);
    await checkLayout("add");
    await tab.confirm("Add", { Value: "12345678901234567890" });
    const { jobs } = JSON.parse(await kontiki("queue job list billing --json --name", { words: ['say "hi"'] }));
    assert.equal(jobs[0].value, String.raw`{"name":"say \"hi\"","data":12345678901234567890}`);
  });
} finally {
  await browser.close();
}
