// A person creates, watches, promotes and deletes a mirror. The second broker is its source.
//
// SCREENSHOTS=folder saves a picture of the mirror's page.
import assert from "node:assert/strict";
import { test } from "node:test";
import { brokers, inTab, launch } from "./_browser.js";

const browser = await launch();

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
    await tab.polls(tab.figure("Lag", "0"));
    await tab.sees("`kontiki mirror alter old --exclude 'taken'`");
    await tab.picture("mirror");
    await tab.go("");
    await tab.polls(page.getByText("`kontiki mirror status old`"));

    await tab.go("topics/orders/messages");
    await tab.sees("Found 1 message.");
    assert.equal(await page.getByRole("button", { name: "Send message" }).count(), 0);

    await tab.go("mirrors/old");
    await page.setViewportSize({ width: 360, height: 740 });
    await tab.sees("name taken");
    await tab.picture("mirror-phone");
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
    await tab.press("Delete");
    await tab.press("Delete", tab.dialog);
    await tab.sees("The mirror has copies", tab.dialog);
    await tab.press("Close");
    // A taken name refuses the promotion.
    await tab.press("Change");
    await tab.confirm("Save", { "Leave out": "taken" });
    await tab.press("Promote");
    await tab.press("Preview");
    await tab.sees("The topic 'taken' stays behind");
    await tab.confirm("Promote");
    await tab.figure("State", "promoted").waitFor();
    await tab.sees("by partition: 0:1");
    await tab.press("Delete");
    await tab.confirm("Delete");
    await tab.sees("There are no mirrors");
    await tab.go("topics/orders/messages");
    await page.getByRole("button", { name: "Send message" }).waitFor();
  }));

await test("a mirror whose topics all clash can be deleted", () =>
  inTab(browser, brokers[0].url, async (tab) => {
    await tab.go("mirrors");
    await tab.press("Create mirror");
    const topics = { "Topics, as a regular expression": "taken" };
    await tab.confirm("Create", { Name: "clash", "Brokers of the source": brokers[1].kafka, ...topics });
    await tab.follow("clash");
    await tab.polls(tab.page.getByText("name taken"));
    await tab.press("Delete");
    await tab.confirm("Delete");
    await tab.sees("There are no mirrors");
  }));

await browser.close();
