// An operator finds a failing subscription, and redrives it. SCREENSHOTS=FOLDER saves pictures.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab, brokers, kontiki, launch, produce } from "./_browser.js";

const BILLING = "queues/orders/orders.billing";

/** @param {string} method @param {string} path @param {object} [body] */
async function call(method, path, body) {
  const headers = { "Content-Type": "application/json" };
  const answer = await fetch(brokers[0].url + path, { method, headers, body: JSON.stringify(body) });
  assert.equal(answer.status, 200);
  return answer.json();
}

/** @param {number} count @returns {Promise<string[]>} */
async function take(count) {
  /** @type {string[]} */
  const receipts = [];
  while (receipts.length < count) {
    const query = `max=${count - receipts.length}&wait=5s&lock=1h&worker=billing-1`;
    for (const { receipt } of (await call("POST", `${BILLING}/take?${query}`)).messages) receipts.push(receipt);
  }
  return receipts;
}

await kontiki("queue create mail --results 1h");
await kontiki("topic create orders -p 1");
const yesterday = Date.now() - 86_400_000;
await produce(
  "orders",
  Array.from({ length: 30 }, (_, data) => ({
    value: JSON.stringify({ name: "placed", data }),
    timestamp_ms: yesterday,
  })),
);
await kontiki("consume orders -n 30 -g audit --from beginning");
for (const name of ["billing", "shipping"]) await call("PUT", `api/topics/orders/subscriptions/${name}`, {});

const browser = await launch();
const tab = await Tab.open(browser, brokers[0].url);
const step = (/** @type {string} */ promise, /** @type {() => Promise<void>} */ steps) =>
  test(promise, () => tab.check(steps));
const picture = (/** @type {string} */ name) =>
  process.env.SCREENSHOTS && tab.page.screenshot({ path: `${process.env.SCREENSHOTS}/subscription-${name}.png` });

try {
  await step("the first page names the trouble, and does not call a busy subscription unused", async () => {
    await call("POST", `${BILLING}/reject`, { receipts: await take(20), reason: "the tax service is down" });
    await take(2);
    await tab.go("");
    await tab.sees("The subscription orders.billing is failing.");
    await tab.sees("The subscription orders.billing has 20 dead letters.");
    await tab.sees("The subscription orders.billing is behind.");
    await tab.sees("The subscription orders.shipping has no workers.");
    assert.doesNotMatch(await tab.page.locator("main").innerText(), /healthy|no members|delete the group/);
    await picture("overview");
  });

  await step("its page has its workers, and it cannot be deleted", async () => {
    await tab.follow("orders.billing");
    await tab.sees("billing-1", tab.page.getByRole("region", { name: "Workers", exact: true }));
    await tab.figure("Dead letters", "20").waitFor();
    await picture("page");
    await tab.press("Delete group");
    await tab.dialog.getByLabel("Also give up unfinished events").check();
    await tab.press("Delete", tab.dialog);
    await tab.sees("stop them first", tab.dialog);
    await picture("deletion");
    await tab.page.keyboard.press("Escape");
  });

  await step("a redrive gives the events back, and names the consumer group", async () => {
    await tab.follow("Its dead letters");
    await tab.press("Redrive", tab.page.getByRole("region", { name: "the tax service is down" }));
    await tab.sees(/a second time: audit/, tab.dialog);
    await picture("redrive");
    await tab.confirm("Redrive");
    await tab.sees("Sent back 20 dead letters.");
    assert.equal((await take(28)).length, 28);
  });

  await step("the lists mark subscriptions and results", async () => {
    await tab.go("consumers");
    await tab.sees("1 worker", tab.rows.filter({ hasText: "subscription" }));
    await picture("list");
    await tab.go("topics");
    await tab.sees("results of mail", tab.rows.filter({ hasText: "results.mail" }));
  });
} finally {
  await browser.close();
}
