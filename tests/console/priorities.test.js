// The console turns priorities on, adds a job with a level, and shows that level.
//
// SCREENSHOTS=folder saves a picture of the list.
import assert from "node:assert/strict";
import { after, it } from "node:test";
import { brokers, inTab, kontiki, launch } from "./_browser.js";

const browser = await launch();
after(() => browser.close());
await kontiki("queue create alerts");
await kontiki("produce alerts", { input: "digest\n" });

it("sets the rule, and adds and shows a job with a level", () =>
  inTab(browser, brokers[0].url, async (tab) => {
    await tab.go("queues/alerts");
    await tab.sees("digest");
    assert.equal(await tab.rows.filter({ hasText: "priority" }).count(), 0);
    await tab.press("Change settings");
    await tab.dialog.getByLabel("Jobs of a higher priority go first").check();
    await tab.confirm("Apply");
    await tab.sees("higher levels go first", tab.page.getByRole("region", { name: "Settings" }));
    await tab.press("Add job");
    await tab.confirm("Add", { Value: "fire", Id: "pager", Priority: "highest" });
    await tab.sees("highest", tab.rows.filter({ hasText: "fire" }));
    await tab.sees("normal", tab.rows.filter({ hasText: "digest" }));
    if (process.env.SCREENSHOTS) await tab.page.screenshot({ path: `${process.env.SCREENSHOTS}/priorities.png` });
    await tab.sees("fire", tab.rows.first());
    await tab.follow("pager");
    await tab.sees(/^Priority$/);
    assert.equal(JSON.parse(await kontiki("queue job show alerts pager --json")).priority, "highest");
  }));
