// The console warns before a change that loses or repeats messages, and offers a user only what the rules allow.
//
// SCREENSHOTS=folder saves a picture of each step.
import assert from "node:assert/strict";
import { after, describe, it } from "node:test";
import { brokers, inTab, kontiki, launch, produce } from "./_browser.js";

/** @import {Tab} from "./_browser.js" */

const MONTH_MS = 30 * 86_400_000;

const browser = await launch();
await kontiki("topic create dlq.jobs -c retention.ms=-1");
await produce("dlq.jobs", Array(5).fill({ value: "old", timestamp_ms: Date.now() - MONTH_MS }));
await kontiki("dlq drop dlq.jobs -n 3");
await kontiki("queue create mail");
await produce("mail", [{ value: "poison" }]);
await kontiki("queue work mail -e --exec", { words: ["echo bounced >&2; exit 65"] });
await kontiki("user add reader", { input: "glasses\n" });
await kontiki("acl allow reader describe describe-configs --topic * --group * --cluster");
await kontiki("acl allow reader read --topic dlq.mail");

/** @param {string} user @param {string} password @param {(tab: Tab) => Promise<void>} steps */
const as = (user, password, steps) =>
  inTab(browser, brokers[0].url, async (tab) => {
    await tab.go("");
    await tab.fill({ User: user, Password: password });
    await tab.press("Log in");
    await tab.sees("Brokers up");
    await steps(tab);
  });

/** @param {Tab} tab @param {string} name */
async function picture({ page }, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
}

describe("the console", () => {
  after(() => browser.close());

  it("counts what is open, and warns of a reset, and keeps the group of dead letters", () =>
    as("admin", "secret", async (tab) => {
      await tab.sees("1 internal");
      await picture(tab, "counts");
      await tab.go("dead-letters");
      await tab.rows.getByRole("cell", { name: "2", exact: true }).waitFor();
      await picture(tab, "open-letters");
      await tab.go("topics/dlq.jobs/settings");
      await tab.press("Reset");
      await tab.press("Preview");
      await tab.sees("Retention can then delete 5 messages at once.");
      await picture(tab, "reset");
      await tab.go("consumers/group?name=kontiki-dlq.dlq.jobs");
      await tab.press("Delete group");
      await tab.press("Delete");
      await tab.sees("it remembers which dead letters of 'dlq.jobs' are done");
      await picture(tab, "delete-group");
    }));

  it("deletes a topic with unfinished jobs only with a tick", () =>
    as("admin", "secret", async (tab) => {
      await kontiki("queue create bills");
      await produce("bills", [{ value: "unpaid" }]);
      await tab.go("topics/bills/settings");
      await tab.press("Delete topic");
      await tab.fill({ "Type the name of the topic": "bills" });
      await tab.press("Delete");
      await tab.sees("unfinished jobs: 1");
      await tab.page.getByLabel("Also delete unfinished jobs and dead letters").check();
      await tab.press("Delete");
      await tab.sees("The topic bills is deleted.");
    }));

  it("offers no change to a user who may only look", () =>
    as("reader", "glasses", async (tab) => {
      for (const [route, text] of [
        ["queues", "mail"],
        ["queues/mail", "bounced"],
        ["topics", "dlq.jobs"],
        ["topics/dlq.jobs/settings", "retention.ms"],
        ["consumers/group?name=kontiki-dlq.dlq.jobs", "Messages behind"],
        ["access", "--users"],
      ]) {
        await tab.go(route);
        await tab.sees(text);
        const buttons = await tab.page.locator("main button:not(.sort)").allInnerTexts();
        assert.deepEqual(
          buttons.filter((name) => !["Show locks", "Hour", "Day", "Week"].includes(name)),
          [],
          route,
        );
      }
    }));
});
