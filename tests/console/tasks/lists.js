// Tasks with the order of lists, the readers of a topic, and a group that nobody runs.
import assert from "node:assert/strict";
import { kontiki, produce } from "../_browser.js";
import { task } from "./setup.js";

await task("a new topic has the retention that was chosen", async (tab) => {
  await tab.go("topics");
  await tab.press("Create topic");
  await tab.fill({ Name: "archive" }, tab.dialog);
  await tab.press("Create", tab.dialog);
  await tab.dialog.locator("select:invalid").waitFor();
  await tab.confirm("Create", { "Keep messages for": "30 days" });
  assert.equal(JSON.parse(await kontiki("topic describe archive --json"))[0].settings["retention.ms"], "2592000000");
});

await task("a click on a title sorts the list, and the address keeps the order", async (tab) => {
  await tab.go("topics");
  await tab.polls(tab.rows.first().getByText("archive"));
  await tab.press("Messages");
  await tab.sees("orders", tab.rows.first());
  await tab.page.reload();
  await tab.sees("Messages", tab.page.locator("th[aria-sort=descending]"));
  await tab.sees("orders", tab.rows.first());
  await tab.press("Messages");
  await tab.sees("orders", tab.rows.last());
});

await task("a topic shows its readers, with their lag in that topic", async (tab) => {
  await produce("archive", [{ value: "a" }, { value: "b" }]);
  await kontiki("consume archive -g billing -n 1");
  await tab.go("topics/archive/consumers");
  await tab.sees(/^billing.*no members\s*0\s*1\s*\d/, tab.page.locator("tbody"));
  assert.equal(await tab.rows.count(), 1);
  await tab.go("topics/jobs-later/consumers");
  await tab.sees("No group reads this topic.");
});

await task("a group that is far behind without members is a problem", async (tab) => {
  await tab.go("");
  await tab.polls(tab.page.getByText(/The group billing has no members, and is 5(\.\d+)? h behind/));
  assert.equal(await tab.page.getByText("The cluster is healthy.").count(), 0);
  await kontiki("consume orders -g billing -e");
  await tab.polls(tab.page.getByText("The cluster is healthy."));
});
