// A person looks at the partitions of a tiered topic, of one without a leader, and of a plain one.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { brokers, inTab, launch } from "./_browser.js";

const browser = await launch();
after(() => browser.close());

await test("a tiered topic shows where its messages are", () =>
  inTab(browser, brokers[0].url, async (tab) => {
    const { page } = tab;
    const lastCells = async () => (await page.locator("tbody td").allInnerTexts()).slice(-3).join(" | ");
    await tab.go("topics/t/partitions");
    await tab.sees("In bucket");
    assert.match(await lastCells(), /^[\d.]+\sKiB \| [\d.]+\sKiB \| \d+, for [\d.]+\s?\w+$/);
    await page.setViewportSize({ width: 360, height: 740 });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
    await tab.go("topics/away/partitions");
    await tab.sees("no leader");
    assert.equal(await lastCells(), "– | – | –");
    await tab.go("topics/plain/partitions");
    await tab.sees("Size");
    assert.equal(await page.getByText("In bucket").count(), 0);
  }));
