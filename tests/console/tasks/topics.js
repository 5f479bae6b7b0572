// Tasks with topics, their messages and their settings.
import assert from "node:assert/strict";
import { kontiki, produce } from "../_browser.js";
import { FIRST_ORDER_MS, MARKUP, MINUTE_MS, task } from "./setup.js";

const iso = (/** @type {number} */ ms) => new Date(ms).toISOString().slice(0, 16);
const inKolkata = (/** @type {number} */ ms) => iso(ms + 330 * MINUTE_MS);

await task("a message is found by text, key, time and offset", async (tab) => {
  await tab.go("topics");
  await tab.page.getByRole("link", { name: "orders" }).click();
  await tab.sees('{"id":299,', tab.rows.first());
  await tab.press("Search further");
  await tab.sees("Found 100 messages.");
  /** @type {{partition: number, offset: number}[]} */
  const saved = JSON.parse(
    `[${String(await tab.download("Save JSON"))
      .trim()
      .replaceAll("\n", ",")}]`,
  );
  const offsets = saved.filter((one) => one.partition === 1).map((one) => one.offset);
  assert.ok(offsets.length > 1 && offsets.every((offset, i) => offset === Math.min(...offsets) + i), String(offsets));

  await tab.fill({ "Start at": "beginning", "Value contains": "refunded" });
  await tab.press("Search");
  await tab.sees(/Found 1 message\. Read 300 messages .* whole range/);
  await tab.page.reload(); // the address holds the search
  await tab.page.getByText("refunded").click();
  for (const text of [
    '"status": "refunded"',
    "t-7",
    iso(FIRST_ORDER_MS + 7 * MINUTE_MS),
    inKolkata(FIRST_ORDER_MS + 7 * MINUTE_MS),
    "UTC+05:30",
  ]) {
    await tab.sees(text.replace(/(?<=\d)T/, " "), tab.dialog);
  }
  await tab.press("Close");

  await tab.fill({
    "Start at": "time",
    Time: inKolkata(FIRST_ORDER_MS + 100 * MINUTE_MS),
    Until: inKolkata(FIRST_ORDER_MS + 200 * MINUTE_MS),
    "Value contains": "",
    "Key contains": "customer-49",
  });
  await tab.press("Search");
  await tab.sees("Found 2 messages.");
  assert.deepEqual((await tab.rows.allInnerTexts()).map((row) => row.match(/"id":(\d+)/)?.[1]).sort(), ["149", "199"]);

  await tab.fill({ "Start at": "offset", Offset: "99", Partition: "1", "Key contains": "" });
  await tab.press("Search");
  await tab.sees("Found 1 message.");
  await tab.sees('{"id":298,');

  await tab.fill({ "Start at": "beginning", Partition: "", "Header contains": "trace: t-123" });
  await tab.press("Search");
  await tab.sees(/Found 1 message\. Read 300/);
  await tab.sees('{"id":123,');
});

await task("hostile keys, values and headers come back as text, also in files", async (tab) => {
  await tab.go("topics");
  await tab.press("Create topic");
  await tab.fill({ Name: MARKUP, "Keep messages for": "default" }, tab.dialog);
  await tab.press("Create", tab.dialog);
  await tab.dialog.locator(".notice.bad").waitFor();
  await tab.confirm("Create", { Name: "hostile", Partitions: "1" });
  await tab.polls(tab.page.getByRole("link", { name: "hostile" }));
  await tab.go("topics/hostile");

  const [key, value] = ['=HYPERLINK("x");-1', `@${MARKUP} \u202egnp.exe \u001b[2J`];
  await tab.press("Send message");
  await tab.confirm("Send", { Key: key, Value: value, Headers: `<b>: ${MARKUP}` });
  await tab.sees("Found 1 message.");
  const stored = await kontiki("consume hostile -e --json");
  assert.deepEqual(
    [JSON.parse(stored).key, JSON.parse(stored).value, JSON.parse(stored).headers],
    [key, value, [{ name: "<b>", value: MARKUP }]],
  );

  const lines = String(await tab.download("Save JSON"));
  assert.deepEqual(JSON.parse(lines), JSON.parse(stored));
  assert.match(lines, /^[ -~]+\n$/);
  const csv = String(await tab.download("Save CSV"));
  assert.ok(csv.includes('"\'=HYPERLINK(""x"");\'-1","","\'@<img') && csv.includes("\\u202egnp.exe \\u001b[2J"), csv);

  await tab.rows.click();
  assert.deepEqual(await tab.dialog.locator("pre").allTextContents(), [key, `@${MARKUP} U+202Egnp.exe U+001B[2J`]);
  assert.deepEqual(await tab.dialog.locator("td").allTextContents(), ["<b>", MARKUP]);
  assert.equal(await tab.page.locator(":is(main, dialog) :is(img, script, b)").count(), 0);
});

await task("new messages appear live, and a large one can be saved whole", async (tab) => {
  await tab.go("topics/hostile");
  await tab.press("Follow live");
  await tab.sees("New messages appear here.");
  const large = "0123456789".repeat(10_000);
  await produce("hostile", [
    { value_base64: Buffer.from("000000002a06666f6fff", "hex").toString("base64") },
    { value: large },
  ]);
  await tab.sees("Read 2 new messages.");
  await tab.page.getByText("Avro, schema 42").click();
  await tab.sees("00 00 00 00 2a 06 66 6f 6f ff", tab.dialog);
  await tab.press("Close");

  await tab.press("Search");
  await tab.sees("Found 3 messages.");
  await tab.rows.first().click();
  await tab.sees("These are the first 64 KiB.");
  assert.equal(String(await tab.download("Download", tab.dialog.getByRole("region", { name: "Value" }))), large);
});

await task("a setting changes after its effect is shown, and a topic is deleted", async (tab) => {
  const retention = async () => JSON.parse(await kontiki("topic describe hostile --json"))[0].settings["retention.ms"];
  const row = tab.rows.filter({ has: tab.page.getByText("retention.ms", { exact: true }) });
  await tab.go("topics/orders/settings");
  await tab.press("Change", row);
  await tab.fill({ Value: "1", Unit: "h" }, tab.dialog);
  await tab.press("Preview");
  await tab.sees(/from 7 d to 1 h\. Retention can then delete 2[1-4]\d messages/);

  await tab.go("topics/hostile/settings");
  await tab.dialog.waitFor({ state: "detached" });
  await tab.press("Change", row);
  await tab.fill({ Value: "30" }, tab.dialog);
  await tab.press("Preview");
  await tab.sees("This deletes no message now.");
  assert.equal(await retention(), undefined);
  await tab.confirm("Apply");
  await tab.polls(row.getByText("30 d"));
  assert.equal(await retention(), "2592000000");
  await tab.press("Reset", row);
  await tab.press("Preview");
  await tab.confirm("Apply");
  await tab.polls(row.getByText("7 d"));

  await tab.press("Delete topic");
  await tab.confirm("Delete", { "Type the name of the topic": "hostile" });
  assert.doesNotMatch(await kontiki("topic list"), /hostile/);
});
