// The browser and the topic "orders", which all tasks share.
import { test } from "node:test";
import { Tab, brokers, inTab, kontiki, launch, produce } from "../_browser.js";

const ORDERS = 300;
export const MINUTE_MS = 60_000;
export const FIRST_ORDER_MS = (Math.floor(Date.now() / MINUTE_MS) - ORDERS) * MINUTE_MS; // then one each minute
export const MARKUP = '<img src=x onerror="alert(1)"></td><script>alert(2)</script>';

await kontiki("topic create orders -p 3 -r 3");
const orders = Array.from({ length: ORDERS }, (_, id) => ({
  partition: id % 3,
  key: `customer-${id % 50}`,
  timestamp_ms: FIRST_ORDER_MS + id * MINUTE_MS,
  value: JSON.stringify({ id, status: id === 7 ? "refunded" : "paid" }),
  headers: [{ name: "trace", value: `t-${id}` }],
}));
// Retention takes only whole batches, so the old orders get their own.
await produce("orders", orders.slice(0, 210));
await produce("orders", orders.slice(210));
export const browser = await launch();
const shared = await Tab.open(browser, brokers[0].url);
await shared.page.clock.install();

/**
 * A test in the tab that all share, since a new one takes long.
 * @param {string} promise @param {(tab: Tab) => Promise<void>} steps
 */
export function task(promise, steps) {
  return test(promise, () => shared.check(steps));
}

/** The same for steps that alter their tab. @type {typeof task} */
export function taskInNewTab(promise, steps) {
  return test(promise, () => inTab(browser, brokers[0].url, steps));
}
