// The console shows subjects with their differences, and messages as JSON.
//
// SCREENSHOTS=folder saves a picture of each step.
import assert from "node:assert/strict";
import { after, describe, it } from "node:test";
import { differences } from "../../src/console/differences.js";
import { brokers, inTab, kontiki, launch, produce } from "./_browser.js";

const MARKUP = "<img src=x onerror=alert(1)>";
const SHARED = "shop/größe?#";
const { url } = brokers[0];
const browser = await launch();

/** @param {string} subject @param {object} schema @param {object[]} references @returns {Promise<number>} */
async function register(subject, schema, references = []) {
  const answer = await fetch(`${url}subjects/${encodeURIComponent(subject)}/versions`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ schema: JSON.stringify(schema), references }),
  });
  assert.equal(answer.status, 200);
  return (await answer.json()).id;
}

/** @param {object[]} fields */
const order = (...fields) =>
  register("orders-value", { type: "record", name: "Order", fields: [{ name: "size", type: "Size" }, ...fields] }, [
    { name: "Size", subject: SHARED, version: 1 },
  ]);

await register(SHARED, { type: "enum", name: "Size", symbols: ["SMALL", "LARGE"] });
await order({ name: "cents", type: "int" });
const id = await order({ name: "cents", type: "long" });
await order({ name: "cents", type: "long" }, { name: "note", type: "string", default: MARKUP });

/** @param {string} hex */
const record = (hex) => ({
  value_base64: Buffer.from(id.toString(16).padStart(10, "0") + hex, "hex").toString("base64"),
});

/** @param {import("./_browser.js").Tab} tab @param {string} name */
async function picture({ page }, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
}

describe("schemas in the console", () => {
  after(() => browser.close());

  it("finds the changed lines", () => {
    assert.equal(
      differences([..."0123456abc"], [..."0123456bxc"])
        .flat()
        .join(""),
      "… 3 4 5 6-a b+x c",
    );
    assert.deepEqual(differences(["a"], ["a"]), []);
  });

  it("shows the versions of a subject and their differences", () =>
    inTab(browser, url, async (tab) => {
      await tab.go("schemas");
      await tab.sees(SHARED);
      await picture(tab, "subjects");
      await tab.page.getByRole("link", { name: "orders-value" }).click();
      await tab.sees(MARKUP, tab.page.locator("ins"));
      await tab.fill({ "Compare with": "1" });
      await tab.sees('"type": "int"', tab.page.locator("del"));
      await picture(tab, "subject");
      await tab.fill({ Version: "2" });
      await tab.sees("Changes from version 1 to 2");
      assert.equal(await tab.page.locator("ins").count(), 1);
      await tab.page.getByRole("link", { name: SHARED }).click();
      await tab.sees('"LARGE"');
    }));

  it("shows, searches and follows messages as JSON, and saves their bytes", () =>
    inTab(browser, url, async (tab) => {
      await kontiki("queue create orders --partitions 1");
      await produce("orders", [record("0002"), record("02feffffffffffffffff01"), record("08")]);
      await tab.go("topics/orders");
      await tab.sees('{"size":"SMALL","cents":1}');
      await tab.rows.first().click();
      await tab.sees("in the field 'size', no symbol has the number 4", tab.dialog);
      await picture(tab, "undecoded");
      await tab.go("topics/orders/messages?text=LARGE");
      await tab.sees("Found 1 message.");
      await tab.sees("9223372036854775807");
      const saved = JSON.parse(String(await tab.download("Save JSON")));
      await tab.press("Follow live");
      await tab.sees("New messages appear here.");
      await produce("orders", [saved]);
      await tab.sees("9223372036854775807");
      await tab.go("queues/orders");
      await tab.page.locator(".counts").waitFor();
      await tab.page.locator(".row-link").first().click();
      await tab.sees("Timeline");
      await tab.sees('"size": "SMALL"');
    }));
});
