// These tasks check all pages: phone, themes, keyboard and polls.
//
// SCREENSHOTS=folder saves a picture of each page: light, dark and on a phone.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { POLL_MS, brokers, produce } from "../_browser.js";
import { MINUTE_MS, task, taskInNewTab } from "./setup.js";

/** The address of each page, and a text that it has once it has loaded. */
const PAGES = [
  ["", "3 of 3"],
  ["queues", "mail"],
  ["queues/mail", "Show examples"],
  ["topics", "orders"],
  ["topics/orders/messages", "Found 50"],
  ["topics/orders/consumers", "billing"],
  ["topics/orders/partitions", "leader"],
  ["topics/orders/settings", "cleanup.policy"],
  ["consumers", "billing"],
  ["consumers/group?name=billing", "No consumer of this group"],
  ["dead-letters", "dlq.jobs"],
  ["dead-letters/dlq.jobs", "letter-0"],
  ["waiting", "jobs-later"],
  ["waiting/jobs-later", "second"],
  ["clients", "kontiki-http"],
  ["access", "--users"],
  ["access/rules", "does not enforce rules"],
  ["connect", "bootstrap.servers"],
  ["connect/python-jobs", "kontiki.Worker"],
  ["connect/sqs", "takes any key"],
];

await taskInNewTab("each page fits a phone, and follows the system's light and dark", async (tab) => {
  const { page } = tab;
  const folder = process.env.SCREENSHOTS;
  const ground = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  for (const [route, text] of PAGES) {
    await page.setViewportSize({ width: 360, height: 740 });
    await tab.go(route);
    await tab.sees(text, page.locator("main"));
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, route);
    assert.equal(await page.getByRole("alert").innerText(), "", route);
    if (!folder) continue;
    const path = `${folder}/${route.replace(/\W+/g, "-") || "overview"}`;
    await page.screenshot({ path: `${path}.phone.png` });
    await page.setViewportSize({ width: 1280, height: 800 });
    for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${path}.${colorScheme}.png` });
    }
  }
  const light = await ground();
  await page.emulateMedia({ colorScheme: "dark" });
  assert.notEqual(await ground(), light);
  await tab.press("Theme: auto");
  await page.reload();
  await tab.sees("Theme: light");
  assert.equal(await ground(), light);
});

await task("the keyboard alone opens a message, and a poll keeps the focus", async (tab) => {
  const { keyboard } = tab.page;
  const focused = tab.page.locator(":focus");
  /** @param {RegExp} text */
  const tabTo = async (text) => {
    for (let presses = 0; presses < 40; presses++) {
      await keyboard.press("Tab");
      if (text.test(await focused.innerText())) return;
    }
    assert.fail(`Tab does not reach ${text}`);
  };
  await tab.page.goto(tab.url);
  await tab.sees("3 of 3");
  await tabTo(/^Topics$/);
  await keyboard.press("Enter");
  await tab.sees("jobs-later");
  await keyboard.press("/");
  await keyboard.type("ord");
  await tab.page.getByText("jobs-later").waitFor({ state: "detached" });
  await tabTo(/^orders$/);
  await produce("orders", [{ partition: 0, value: "by keyboard" }]);
  await tab.polls(tab.rows.getByText("331", { exact: true }));
  await keyboard.press("Enter");
  await tab.sees("Found 50");
  await tabTo(/^110$/);
  await keyboard.press("Enter");
  await tab.sees("by keyboard", tab.dialog);
  await keyboard.press("Escape");
  await tab.dialog.waitFor({ state: "detached" });
  assert.equal(await focused.innerText(), "110");
});

await taskInNewTab("a page polls every five seconds, and not while it is hidden", async (tab) => {
  const { page } = tab;
  await page.clock.pauseAt(Date.now() + MINUTE_MS);
  await tab.go("topics");
  await tab.sees("orders");
  // Headless Chromium has no hidden tabs, so the test sets the property and sends the event.
  const hide = (/** @type {boolean} */ value) =>
    page.evaluate((hidden) => {
      Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, value);
  const counter = await page.evaluateHandle(() => {
    const [calls, real] = [{ count: 0 }, fetch];
    window.fetch = (...words) => (calls.count++, real(...words));
    return calls;
  });
  const requests = () => counter.evaluate(({ count }) => count);
  await page.clock.runFor(POLL_MS - 1);
  assert.equal(await requests(), 0);
  await hide(true);
  await page.clock.runFor(10 * MINUTE_MS);
  assert.equal(await requests(), 0);
  await hide(false);
  assert.equal(await requests(), 1);
});

await task("the settings to copy reach the cluster", async (tab) => {
  const folder = mkdtempSync(`${tmpdir()}/kontiki-console-`);
  try {
    await tab.go("connect");
    const script = await tab.page.locator("pre").innerText();
    for (const { kafka } of brokers) assert.ok(script.includes(kafka), script);
    const output = execFileSync("sh", ["-ec", `kontiki() { "$KONTIKI" "$@"; }\n${script}`], {
      cwd: folder,
      encoding: "utf8",
    });
    assert.match(output, /^orders .*topic "orders" with 3 partitions/ms);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
