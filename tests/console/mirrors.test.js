// A person creates, watches, promotes and deletes a mirror. The second broker is its source.
//
// SCREENSHOTS=folder saves a picture of the mirror's page.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { brokers, inTab, launch } from "./_browser.js";

const browser = await launch();
after(() => browser.close());

await test("a mirror shows each topic's state, and is promoted", () =>
  inTab(browser, brokers[0].url, async (tab) => {
    const { page } = tab;
    await tab.go("mirrors");
    await tab.sees("There are no mirrors");
    await tab.press("Create mirror");
    await tab.confirm("Create", { Name: "old", "Brokers of the source": brokers[1].kafka });
    await tab.sees("trouble in 1 topic");
    await page.getByRole("link", { name: "old", exact: true }).click();
    await tab.sees("name taken", page.getByRole("row", { name: "taken" }));
    await tab.polls(page.getByRole("row", { name: "orders" }).getByText("copying"));
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/mirror.png` });
    await page.setViewportSize({ width: 360, height: 740 });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
    // A taken name refuses the promotion.
    const narrowed = await fetch(new URL("api/mirrors/old", brokers[0].url), {
      method: "PATCH",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ topic_pattern: "orders" }),
    });
    assert.ok(narrowed.ok);
    await tab.press("Promote");
    await tab.press("Preview");
    await tab.sees("The topic 'taken' stays behind");
    await tab.confirm("Promote");
    await tab.figure("State", "promoted").waitFor();
    await tab.sees("by partition: 0:1");
    await tab.press("Delete");
    await tab.confirm("Delete");
    await tab.sees("There are no mirrors");
  }));
