// The page of schedules shows their times, changes them, and offers a user only what the rules allow.
//
// SCREENSHOTS=folder saves a picture of each step.
import assert from "node:assert/strict";
import { after, describe, it } from "node:test";
import { brokers, inTab, kontiki, launch } from "./_browser.js";

/** @import {Tab} from "./_browser.js" */

const MARKUP = "<img src=x onerror=alert(1)>";
const TIME = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/;

const browser = await launch();
for (const queue of ["reports", "feeds", "payroll"]) await kontiki(`queue create ${queue}`);
await kontiki("schedule create poll --queue feeds --every 1s --value", { words: [MARKUP] });
await kontiki("schedule create wages --queue payroll --every 30d --value secret");
await kontiki("schedule create weekly --queue reports --zone America/New_York --value sales --cron", {
  words: ["0 8 * * mon"],
});
await kontiki("user add bob", { input: "builder\n" });
await kontiki("acl allow bob describe --topic reports --cluster");
await kontiki("acl allow bob read write --topic feeds");

/** @param {string} user @param {string} password @param {(tab: Tab) => Promise<void>} steps */
const as = (user, password, steps) =>
  inTab(browser, brokers[0].url, async (tab) => {
    await tab.go("schedules");
    await tab.fill({ User: user, Password: password });
    await tab.press("Log in");
    await tab.sees("every 1 s");
    await steps(tab);
  });

/** @param {Tab} tab @param {string} name */
const rowOf = (tab, name) => tab.rows.filter({ has: tab.page.getByText(name, { exact: true }) });

/** @param {Tab} tab @param {string} name */
async function picture({ page }, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
}

/** @returns {Promise<Record<string, import("#api").Schedule>>} */
async function stored() {
  /** @type {import("#api").Schedule[]} */
  const all = JSON.parse(await kontiki("schedule list --json"));
  return Object.fromEntries(all.map((one) => [one.name, one]));
}

describe("the page of schedules", () => {
  after(() => browser.close());

  it("shows the next and last times, and a value as text", () =>
    as("admin", "secret", async (tab) => {
      await tab.sees(MARKUP, rowOf(tab, "poll"));
      await tab.sees(/^in \d/, rowOf(tab, "weekly"));
      await tab.polls(rowOf(tab, "poll").getByRole("cell", { name: TIME }));
      await picture(tab, "schedules");
      const fits = await tab.page.locator(".scroll").evaluate((table) => table.scrollWidth <= table.clientWidth);
      assert.ok(fits, "the buttons are in sight");
      await tab.go("schedules?queue=payroll");
      await tab.sees("Schedules of payroll");
      await tab.sees("every 30 d");
      assert.equal(await tab.rows.count(), 1);
    }));

  it("creates, pauses, resumes and deletes a schedule", () =>
    as("admin", "secret", async (tab) => {
      const cron = "Minute, hour, day, month and weekday";
      await tab.press("Create schedule");
      await tab.fill({ Name: "nightly", Queue: "reports", [cron]: "30 25 * * *" }, tab.dialog);
      await tab.press("Create", tab.dialog);
      await tab.sees("the hour must be 0 to 23, not '25'", tab.dialog);
      await picture(tab, "create-schedule");
      await tab.confirm("Create", { [cron]: "30 2 * * *", "Time zone": "Europe/Berlin", "Value of each job": "go" });
      await tab.sees("The schedule nightly is created. Its next times are");
      await tab.press("Create schedule");
      await tab.confirm("Create", { Name: "often", Queue: "reports", Times: "every", Interval: "90m" });
      const { nightly, often } = await stored();
      assert.deepEqual(
        [nightly.cron, nightly.zone, nightly.value, often.every_ms],
        ["30 2 * * *", "Europe/Berlin", "go", 5_400_000],
      );

      await tab.press("Pause", rowOf(tab, "nightly"));
      await tab.sees("paused", rowOf(tab, "nightly"));
      assert.equal((await stored()).nightly.paused, true);
      await tab.press("Resume", rowOf(tab, "nightly"));
      await tab.sees("The schedule nightly is resumed.");
      for (const name of ["nightly", "often"]) {
        await tab.press("Delete", rowOf(tab, name));
        await tab.confirm("Delete");
        await rowOf(tab, name).waitFor({ state: "detached" });
      }
      assert.deepEqual(Object.keys(await stored()), ["poll", "wages", "weekly"]);
    }));

  it("shows a user only the schedules, values and buttons that the rules allow", () =>
    as("bob", "builder", async (tab) => {
      assert.equal(await tab.rows.count(), 2);
      await tab.sees("hidden", rowOf(tab, "weekly"));
      assert.deepEqual(await rowOf(tab, "weekly").getByRole("button").allInnerTexts(), []);
      assert.deepEqual(await rowOf(tab, "poll").getByRole("button").allInnerTexts(), ["Run now"]);
    }));
});
